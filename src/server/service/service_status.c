/* service_status.c -- the state of this server for its operators and for load balancers. */
#include <stdatomic.h>
#include <string.h>
#include <sys/param.h>

#include "base/clock.h"
#include "server/service/long_read.h"
#include "server/service/service_events.h"
#include "server/service/service_private.h"
#include "store/disk/file.h"
#include "store/kv/kv_store.h"
#include "store/log/log_store.h"

static const char *role_text(const struct shared *s, const struct raft_status *status)
{
    static const char *const roles[] = {[RAFT_FOLLOWER] = "follower",
                                        [RAFT_PRECANDIDATE] = "precandidate",
                                        [RAFT_CANDIDATE] = "candidate",
                                        [RAFT_LEADER] = "leader"};
    const struct member *self = membership_find(&s->membership, s->self.id);

    if (s->lifecycle.phase == PHASE_JOINING || self == NULL)
        return "joining";
    return status->role == RAFT_FOLLOWER && self->role == RAFT_LEARNER ? "learner" : roles[status->role];
}

void service_status(struct node *n, struct service_status *out)
{
    const uint64_t available = dir_free(n->options.datadir);
    const uint64_t disk = dir_disk_size(n->options.datadir);
    struct kv_stats stats = {};
    struct raft_status status;
    struct shared *s = NULL;

    memset(out, 0, sizeof *out);
    (void)kv_store_stats(n->kv, &stats); /* no keys if it cannot be read */
    out->backup_bytes = atomic_load(&n->backup_bytes);
    out->restore_percent = atomic_load(&n->restore_percent);
    out->log_file = log_store_disk_size(n->log);
    s = node_lock(n);
    status = raft_status(s->raft);
    out->version = PACKAGE_VERSION;
    out->role = role_text(s, &status);
    out->cluster = s->self.cluster;
    out->id = s->self.id;
    out->leader = status.leader;
    out->term = status.term;
    out->commit = status.commit;
    out->applied = status.applied;
    out->durable = status.durable;
    out->log_first = status.first;
    out->log_last = status.last;
    out->requests_waiting = s->requests.waiting;
    out->writes_waiting = s->requests.new_writes.count + s->requests.new_writes.under_way;
    out->countdowns = s->countdowns.count;
    long_reads_count(s, out);
    out->store_hash = s->integrity.last.hash;
    out->store_hash_index = s->integrity.last.index;
    out->store_quarantined = s->integrity.quarantined;
    out->full = space_budget(s).lacks_space;
    out->store_revision = s->store.metadata.store_revision;
    out->compact_revision = s->store.metadata.compact_revision;
    out->compact_time_ms = s->store.metadata.compact_time_ms;
    out->required_auth = s->self.required_auth;
    out->has_etcd_data = s->self.has_etcd_data;
    out->history_bytes = s->store.metadata.kept.bytes;
    out->records_scrubbed = s->integrity.scrubbed;
    out->scrub_passes = s->integrity.passes;
    out->records_corrupt = s->integrity.corrupt;
    out->counters = s->counters;
    for (unsigned i = 0; i < s->quotas.list.count; i++)
        out->quotas[i] = quotas_status(s, i);
    out->backups = backup_schedule_status(&s->backups, clock_now_ms());
    node_unlock(n, &s);
    out->disk_free = available != UINT64_MAX ? available : 0;
    out->disk_size = disk != UINT64_MAX ? disk : 0;
    out->keys = stats.applied_keys;
    out->store_used = stats.bytes_used;
    out->store_queued = stats.bytes_queued;
    out->store_file = stats.bytes_file;
    out->store_max = stats.bytes_max;
    out->store_quota = stats.bytes_for_sets;
    out->uptime_ms = clock_now_ms() - n->started_ms;
    out->cluster_token = n->options.cluster_token;
    out->forming = n->options.forming;
    out->peer = n->options.peer;
}

struct service_load service_load(struct node *n)
{
    struct service_load load = {.store_used = kv_store_used(n->kv)};
    struct shared *s = node_lock(n);
    const struct members *all = &s->membership.latest;
    const raft_time now = clock_now_ms();

    load.uptime_ms = now - n->started_ms;
    load.entries = s->counters.entries_written;
    load.syncs = histogram_total(&s->counters.log_syncs);
    load.sync_us = s->counters.log_syncs.sum_us;
    load.is_leader = raft_is_leader(s->raft);
    for (const struct member *m = all->list; m < all->list + all->count; m++) {
        struct raft_progress progress;

        if (raft_progress(s->raft, now, m->id, &progress) && progress.active && progress.match != 0)
            load.lag = MAX(load.lag, raft_last_index(s->raft) - progress.match);
    }
    node_unlock_unchanged(n, &s);
    return load;
}

struct service_events *service_events(struct node *n)
{
    struct shared *s = node_lock(n);
    struct service_events *events = timeline_copy(&s->timeline, clock_now_ms());

    node_unlock_unchanged(n, &s);
    return events;
}

unsigned service_peers(struct node *n, struct service_peer out[RAFT_MEMBERS_MAX])
{
    struct shared *s = node_lock(n);
    unsigned count = 0;

    for (const struct peer *p = s->peers; p < s->peers + RAFT_MEMBERS_MAX; p++)
        if (p->id != 0 && !p->non_member)
            out[count++] = (struct service_peer){.id = p->id, .counters = p->counters};
    node_unlock(n, &s);
    return count;
}

void service_record_iteration(struct node *n)
{
    atomic_store_explicit(&n->shared.stall.loop_has_run, true, memory_order_relaxed);
}

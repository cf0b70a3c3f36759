/* service_conditions.c -- this member's conditions: those of its state (server/state/conditions.h),
 * and those that follow from the store, the disk and service_cluster. */
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/address.h"
#include "base/check.h"
#include "base/clock.h"
#include "server/service/limits.h"
#include "server/service/service_auth.h"
#include "server/service/service_private.h"
#include "server/state/history_conditions.h"
#include "store/disk/file.h"
#include "store/kv/kv_store.h"

/* This runs every second, so it opens no read transaction. */
static void add_forecasts(struct node *n, const char *quota_remedy, struct conditions *out)
{
    const uint64_t available = dir_free(n->options.datadir);
    const uint64_t disk = dir_disk_size(n->options.datadir);
    const uint64_t used = kv_store_used(n->kv);
    const uint64_t max = kv_store_max_size(n->kv);

    if (condition_holds(out, CONDITION_NO_SPACE) || condition_holds(out, CONDITION_LITTLE_SPACE))
        return;
    if (100 * used > STORE_WARNING_PERCENT * max)
        conditions_raise(out, CONDITION_STORE_NEARLY_FULL, "the store is %" PRIu64 "%% full; %s", 100 * used / max,
                         quota_remedy);
    if (available < MIN(disk / 100 * DISK_WARNING_PERCENT, DISK_WARNING_BYTES))
        conditions_raise(out, CONDITION_DISK_NEARLY_FULL,
                         "the disk of DATADIR has only %" PRIu64 " MiB free; free disk space", available >> 20);
}

/* A member with -users does not start like this. But etcd's installers enable authentication at any
 * time, and would fail at a refusal. etcd also accepts a client CA without peer certificates. */
static void add_open_peer_port(struct node *n, struct conditions *out)
{
    const struct options *o = &n->options;
    const bool has_client_ca = o->tls_client_ca != NULL && !address_is_loopback(o->listen);

    if (node_secret(n).count > 0 || options_authenticate_by_peer_tls(o))
        return;
    if (has_client_ca || service_auth_status(n).is_on)
        conditions_raise(out, CONDITION_OPEN_PEER_PORT,
                         "clients are authenticated but peers are not, so anyone who reaches the peer port can act as "
                         "a member; restart the members one at a time with %s",
                         o->etcd.names_etcd_flags
                             ? "peer certificates and --peer-trusted-ca-file, or with the same RAFTD_SECRET"
                             : "the same -secret, or with -peer-cert");
}

/* Only a leader compares the members. Of several that differ, one is named. */
static void add_comparisons(struct node *n, struct conditions *out)
{
    struct service_cluster *c = xmalloc(sizeof *c);
    struct service_stamp stamp;

    service_stamp(n, &stamp);
    service_cluster(n, c);
    for (const struct service_member *m = c->members; m < c->members + c->count; m++) {
        if (c->leader != stamp.id || m->id == stamp.id)
            continue;
        if (m->store == SERVICE_STORE_DIFFERS)
            conditions_raise(out, CONDITION_STORES_DIFFER,
                             "the store of %s differs from this leader's; if this persists, see raftd-recovery(7), "
                             "DATA CORRUPTION",
                             m->name);
        if (m->users_compared && !m->users_agree)
            conditions_raise(out, CONDITION_USERS_DIFFER,
                             "%s has different users from this leader; give all members the same -users, and set "
                             "-tls-client-ca on all members or on none",
                             m->name);
    }
    free(c);
}

void service_conditions(struct node *n, struct conditions *out)
{
    struct shared *s = service_lock_with_space(n);
    const char *quota_remedy = conditions_quota_remedy(s);

    conditions_now(s, out);
    split_brain_add_conditions(s, clock_now_ms(), out);
    if (!bootstrap_is_complete(s) && clock_now_ms() >= n->started_ms + n->options.listen_ms + BOOTSTRAP_OVERDUE_MS)
        conditions_raise(out, CONDITION_BOOTSTRAP_INCOMPLETE, "%s", bootstrap_explain(s).text);
    voter_links_add_condition(s, clock_now_ms(), out);
    backup_schedule_add_condition(s, clock_now_ms(), out);
    archives_expire(&s->archives, s->self.cluster, clock_now_ms());
    if (n->options.expects_archive)
        archives_add_conditions(&s->archives, clock_now_ms(), out);
    history_conditions_add(s, clock_now_ms(), s->envelopes.wall_ms(s->envelopes.clock), out);
    node_unlock(n, &s);
    add_forecasts(n, quota_remedy, out);
    add_open_peer_port(n, out);
    add_comparisons(n, out);
}

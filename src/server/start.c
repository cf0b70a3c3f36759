#include "server/start.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/err.h"
#include "base/logger.h"
#include "base/text.h"
#include "server/limits.h"
#include "server/state/shared.h"
#include "server/tasks/limits.h"
#include "server/tasks/log_apply.h"
#include "store/kv/auth_mirror.h"
#include "store/kv/kv_store.h"
#include "store/kv/limits.h"
#include "store/log/log_store.h"

#define NO_MEMORY "out of memory: raise the limits (ulimit -v, ulimit -d)"

/* The store's configuration is the newest one applied. Of those in the log only the last two
 * matter: the latest, and the committed one before it. */
static enum err restore_configs(struct shared *s, struct log_store *log, const struct log_state *state, struct why *why)
{
    for (unsigned i = state->config_count > 2 ? state->config_count - 2 : 0; i < state->config_count; i++) {
        struct members members;
        struct raft_config config;
        enum err err;

        if (state->configs[i] <= s->membership.latest_index)
            continue; /* applied: the store has it */
        err = log_read_members(log, state->configs[i], &members, why);
        if (err != 0)
            return err;
        members_config(&members, &config);
        raft_recover_config(s->raft, state->configs[i], &config);
        membership_append(&s->membership, &members, state->configs[i]);
    }
    return 0;
}

static enum err recover_bump(struct shared *s, struct log_store *log, const struct log_state *state, raft_index applied,
                             struct why *why)
{
    struct entry *e = NULL;
    const enum err err = log_read_bump(log, applied, state->last, &e, why);

    if (e == NULL)
        return err;
    revision_bump_record_entry(s, e);
    entry_unref(e);
    return 0;
}

/* A crash came after a snapshot or a revision bump moved the store, before the log was reset to
 * follow it. Nothing was acknowledged in between that the store lacks; it must be as durable as the
 * log's new beginning first. */
enum err start_reset_log(struct log_store *log, struct kv_store *kv, struct raft_pos pos, struct log_state *state)
{
    struct log_write write = {
        .hard = state->hard, .reset = true, .base = pos, .first = pos.index + 1, .last = pos.index};
    raft_index settled = 0;
    enum err err = kv_store_sync(kv, &settled);

    if (err == 0)
        err = log_store_write(log, &write);
    return err == 0 ? log_store_state(log, state) : err;
}

/* Starts with a quarantined store. If the log goes back to the beginning, it rebuilds a store that
 * was set aside. Else there is no store, and nothing is applied until a leader sends a snapshot;
 * entries that the log has lost were applied once, so they were committed. */
static enum err recover_quarantined(struct shared *s, struct kv_store *kv, const struct log_state *log,
                                    struct kv_position *p)
{
    if (!log_holds(log, p->applied)) {
        s->integrity.empty = true;
        p->applied = log->base;
        p->hash = 0;
        return 0;
    }
    if (p->applied.index != 0)
        return 0;
    p->quarantined = false;
    log_info("the store is rebuilt from the log: last=%llu", (unsigned long long)log->last);
    return kv_store_end_quarantine(kv);
}

/* The log must have the entry at which the store is, to go on from there. */
static enum err refuse_stores(const struct log_state *log, struct raft_pos applied, struct why *why)
{
    unsigned long long first = log->base.index + 1, last = log->last;

    if (applied.index == 0)
        return why_set(why, ERR_CORRUPT,
                       "the store of this member (kv in its DATADIR) is missing, and its log, of entries %llu to %llu, "
                       "does not go back far enough to rebuild it: restore the store, or remove this member from its "
                       "cluster and join with another DATADIR",
                       first, last);
    return why_set(why, ERR_CORRUPT,
                   "the store is at entry %llu but the log has %llu to %llu: log and store belong to different "
                   "servers, or one is outdated or corrupt; restore both, or remove DATADIR and join again",
                   (unsigned long long)applied.index, first, last);
}

static enum err recover_users(struct shared *s, struct kv_store *kv, struct why *why)
{
    enum err err = 0;

    if (s->integrity.empty) /* nothing is known until a snapshot comes */
        return 0;
    err = auth_mirror_load(s->auth, kv);
    if (err == ERR_CORRUPT)
        integrity_found_user_corruption(s);
    else if (err != 0)
        return why_set(why, err, "the users cannot be read from the store: %s", err_text(err));
    return 0;
}

/* Makes up for a deferred commit that a crash prevented (tasks/commit_policy.h). Stale reads and
 * backups would otherwise lack acknowledged writes until there is a quorum. A store that lacks more
 * than that is left to the applier, which also handles a full disk and corruption. */
static enum err apply_deferred(struct log_store *log, struct kv_store *kv, struct kv_position *position,
                               struct why *why)
{
    struct log_state state;

    /* `restore` reads both again, and reports any error. */
    if (kv_store_position(kv, position) != 0)
        return 0;
    if (log_store_state(log, &state) != 0)
        return 0;
    if (position->quarantined || !log_holds(&state, position->applied))
        return 0;
    const struct log_apply deferred = {.log = log, .kv = kv, .last = log_store_applied(log, position->applied.index)};
    if (deferred.last > state.last)
        return refuse_stores(&state, (struct raft_pos){.index = deferred.last}, why);
    const uint64_t max_deferred_entries = COMMIT_DEFERRED_BYTES / COMMIT_PAGE_BYTES;
    if (deferred.last > position->applied.index + max_deferred_entries)
        return 0;
    const enum err err = log_apply(&deferred, position, why);
    return err == ERR_IO ? err : 0;
}

static enum err restore(struct shared *s, struct log_store *log, struct kv_store *kv, struct kv_position *position,
                        raft_time now, struct why *why)
{
    struct log_state state;
    struct raft_config config;
    enum err err = kv_store_position(kv, position);

    if (err == 0)
        err = log_store_state(log, &state);
    if (err != 0)
        return why_set(why, err, "the stores cannot be read: %s", err_text(err));
    if (position->installed && log_is_superseded(&state, position->applied)) {
        err = start_reset_log(log, kv, position->applied, &state);
        if (err != 0)
            return why_set(why, err, "the log cannot be reset after an installed snapshot: %s", err_text(err));
    }
    if (position->quarantined)
        err = recover_quarantined(s, kv, &state, position);
    if (err != 0)
        return why_set(why, err, "the quarantine marker cannot be removed: %s", err_text(err));
    if (!log_holds(&state, position->applied))
        return refuse_stores(&state, position->applied, why);
    members_config(&position->members, &config);
    membership_init(&s->membership, &position->members, position->config_index);
    raft_recover(s->raft, state.hard, state.base, &config, position->config_index);
    for (unsigned i = 0; i < state.run_count; i++)
        if (!raft_recover_run(s->raft, state.runs[i]))
            DIE(NO_MEMORY);
    err = restore_configs(s, log, &state, why);
    if (err == 0)
        err = recover_bump(s, log, &state, position->applied.index, why);
    if (err != 0)
        return err;
    tail_init(&s->tail, state.last);
    log_store_used(log, &s->log.bytes, &s->log.entries);
    s->store.applied = position->applied.index;
    s->store.readable = position->applied.index;
    s->store.restoring = position->restoring;
    s->store.metadata = position->metadata;
    shared_published(s);
    s->store.trim_at = position->metadata.dropped.bytes > 0 || position->has_queue ? 0 : RAFT_NEVER;
    s->format_upgrade = (struct format_upgrade){.wait_ms = FORMAT_UPGRADE_WAIT_MS};
    format_upgrade_record_format(s, position->metadata.format);
    s->log.last_snapshot = state.base.index;
    change_lists_reset(s, position->applied.index);
    integrity_begin(s, position);
    s->address.start_index = s->membership.latest_index;
    peers_assign(s);
    peers_announce_start(s);
    timeline_init(s, now, &position->members);
    raft_start(s->raft, now, state.last, position->applied.index);
    return 0;
}

enum err shared_recover(struct shared *s, const struct options *o, const struct identity *self, uint64_t seed,
                        struct log_store *log, struct kv_store *kv, raft_time now, struct why *why)
{
    struct kv_position *position = xmalloc(sizeof *position);
    uint64_t page = 0;
    enum err err = 0;

    memset(s, 0, sizeof *s);
    s->self.id = self->id;
    snprintf(s->self.name, sizeof s->self.name, "%s", self->name);
    snprintf(s->self.client, sizeof s->self.client, "%s", o->client);
    snprintf(s->self.peer, sizeof s->self.peer, "%s", o->peer);
    s->self.profile = o->profile;
    s->self.about = (struct about){
        .version = PACKAGE_VERSION,
        .store_format = KV_STORE_FORMAT,
        .tls = options_advertise_https(o),
        .leader_priority = (uint8_t)o->leader_priority,
        .options = {[ABOUT_HISTORY_MS] = o->history_ms,
                    [ABOUT_HISTORY_SIZE] = o->history_size,
                    [ABOUT_MAX_DB_SIZE] = o->max_db_size},
        .quotas = quota_list_checksum(&o->quotas),
    };
    if (o->full_name != NULL && !member_name_valid(o->full_name)) /* may be too long */
        (void)text_copy(s->self.about.full_name, sizeof s->self.about.full_name, view_of_text(o->full_name));
    s->self.has_peer_tls = options_use_peer_tls(o);
    s->self.has_verified_peers = options_authenticate_by_peer_tls(o);
    s->self.cluster = self->cluster;
    s->self.joined = self->joined;
    s->self.is_restored = self->is_restored;
    s->self.required_auth = self->required_auth;
    s->self.bootstrap_size = self->bootstrap_size;
    s->self.is_taking_over = self->is_taking_over;
    s->self.has_users_file = o->users != NULL;
    s->self.etcd = o->etcd;
    s->self.has_etcd_data = self->has_etcd_data;
    s->join_policy.initial_peers = o->initial_peers;
    s->join_policy.options_need_credentials = auth_mode_of_options(o) != AUTH_MODE_NONE;
    s->split_brain.cluster_token = o->is_token_unchecked ? 0 : o->cluster_token;
    s->split_brain.is_fenced = self->is_fenced;
    s->split_brain.recent_ms = MAX(CALL_RECENT_TIMEOUTS * o->election_ms, CALL_RECENT_MIN_MS);
    s->seeds = seeds_of_options(o);
    s->address.is_settled = !o->is_flag_peer_new;
    s->leader.heard_at = now;
    s->log.max_entries = o->log_max_entries;
    s->log.max_bytes = o->log_max_size;
    space_init(s, o->max_value_size + COMMAND_KEY_MAX);
    retention_init(s, o->history_ms, o->history_size);
    s->quotas.list = o->quotas;
    s->snapshot.response_ms = 2 * o->election_ms;
    s->snapshot.chunk_size = SNAPSHOT_CHUNK_BYTES_MAX;
    s->rejoin_after_ms = o->rejoin_after_ms;
    s->peer_review_at = now + PEER_REVIEW_MS;
    s->voter_links.broken_after_ms = LINK_BROKEN_MS + 2 * o->election_ms;
    s->report_ms = NODE_REPORT_MS;
    s->scrub_ms = NODE_SCRUB_MS;
    s->deferral_ms = COMMIT_DEFERRED_MS;
    s->short_ttl_ms = COUNTDOWNS_SHORT_MS;
    s->elapsed_period_ms = ELAPSED_PERIOD_MS;
    s->lifecycle.phase = self->cluster == 0 ? PHASE_JOINING : PHASE_SERVING;
    s->raft = raft_new(self->id, seed, o->election_ms, o->heartbeat_ms);
    if (s->raft == NULL)
        DIE(NO_MEMORY);
    s->auth = auth_mirror_new();
    const bool is_corrupt = kv_store_find_corrupt_page(kv, KV_STARTUP_CHECK_BYTES, &page);
    if (!is_corrupt)
        err = apply_deferred(log, kv, position, why);
    if (err == 0)
        err = restore(s, log, kv, position, now, why);
    if (err == 0 && is_corrupt)
        integrity_found_corrupt_page(s, page);
    if (err == 0)
        err = recover_users(s, kv, why);
    free(position);
    if (err != 0)
        shared_close(s);
    return err;
}

/* applier.c -- the task that applies committed entries to the store and finishes the requests that
 * wait for them.
 *
 * A request is answered when its result is known, before the store's transaction commits: the log
 * has the entry on a majority of disks, and a restart applies again what a crash took back. So one
 * transaction takes many batches. Reads of keys and ranges find unpublished changes at once
 * (store/kv/kv_recent.h), read transactions only after the commit (commit_policy.h).
 *
 * A commit takes many milliseconds. Meanwhile a second task, the decider, answers from memory
 * (kv_store_decide); the applier then applies those entries without answering again, and the
 * decider goes on during that, too. Without it, p99 of small writes is 3 to 4 times as long.
 *
 * Entries that left memory are read from the log in `work`, so a member that was away catches up at
 * disk speed. */
#include <stdlib.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/err.h"
#include "base/failpoint.h"
#include "base/logger.h"
#include "base/mutants.h"
#include "server/state/shared.h"
#include "server/state/space.h"
#include "server/task.h"
#include "server/tasks/audit.h"
#include "server/tasks/commit_policy.h"
#include "server/tasks/limits.h"
#include "server/tasks/log_apply.h"
#include "store/disk/dump_file.h"
#include "store/kv/auth_mirror.h"
#include "store/kv/kv_copy.h"
#include "store/kv/kv_store.h"
#include "store/log/log_store.h"

enum applier_step {
    APPLIER_APPLY,
    APPLIER_BUMP, /* one entry, with a commit of its own (state/revision_bump.h) */
    APPLIER_COMMIT,
    APPLIER_DEFER, /* records the position in place of a commit */
    APPLIER_TRIM,  /* a commit without entries */
    APPLIER_SWAP,  /* the copy of the store that an erasure has made (state/erasure.h) */
    APPLIER_LOAD,  /* a complete snapshot from a leader */
    APPLIER_DROP   /* a snapshot that is not needed any more */
};

struct applier_job {
    struct task_context c;
    struct auth_mirror *auth;
    enum applier_step step;
    bool again;             /* answered before: by the decider, or before a rollback */
    raft_index first, last; /* as requested; the entries applied end at first + count - 1 */
    raft_index last_due;    /* the last entry that was waiting when the batch was taken */
    uint64_t bytes_max;     /* of the entries, unless the first is larger */
    struct log_applied deferred;
    raft_index audited; /* the last entry that audit_entry has seen */
    unsigned count;
    struct entry *entries[APPLY_ENTRIES_MAX];
    bool awaited[APPLY_ENTRIES_MAX]; /* by a client of this member */
    struct command_result results[APPLY_ENTRIES_MAX];
    uint64_t hashes[APPLY_ENTRIES_MAX];
    struct changes *changes;
    uint64_t history_pending;
    struct metadata metadata;
    bool needs_trim, queue_can_shrink;
    struct kv_space space;
    struct paced_commit paced;
    uint64_t commit_us; /* that a commit took */
    uint64_t apply_us;  /* that the batch took */
    raft_index store_readable;
    uint64_t cluster;
    struct raft_pos offered;     /* the position at which the snapshot was offered */
    struct kv_position position; /* of the loaded snapshot */
    struct kv_store *copy;
    enum err mirror_err; /* of auth_mirror_load or _apply, after the step itself worked */
    enum err err;
    struct why why; /* of `err`, unless the step is about a snapshot */
    bool of_log;    /* it is about the log, not the store */
};

static void applier_clear(void *job)
{
    struct applier_job *j = job;

    tail_return(j->entries, &j->count);
    changes_unref(j->changes);
}

/* Limits the job's batch, which begins at j->first, to changes of about `size` bytes. */
static void limit_batch(struct applier_job *j, uint64_t size)
{
    j->last = MIN(j->last, j->first + MIN(size / COMMIT_PAGE_BYTES, APPLY_ENTRIES_MAX - 1));
    j->bytes_max = MIN(size / COMMIT_VALUE_COPIES, APPLY_BYTES_MAX);
}

/* Whether committed entries are applied at once: clients wait for them, or they are more than one
 * batch. */
static bool is_awaited(const struct shared *s, const struct raft_status *status)
{
    if (status->role == RAFT_LEADER || s->requests.waiting > 0)
        return true;
    if (s->store.has_backlog) /* a batch also ends at a size limit, or with full outputs */
        return true;
    return status->commit - status->applied >= APPLY_ENTRIES_MAX;
}

static raft_time apply_due(const struct shared *s)
{
    struct raft_status status;
    raft_time due = 0;

    /* Committed entries are in the log, so a stop need not apply them first. */
    if (shared_is_ending(s))
        return RAFT_NEVER;
    if (snapshot_has_come(s))
        return s->space.retry_apply_at;
    if (integrity_is_quarantined(s))
        return RAFT_NEVER;
    status = raft_status(s->raft);
    if (s->store.applied == status.applied) /* else the store lacks entries that are answered */
        due = raft_apply_due(s->raft);
    if (due == 0 && !is_awaited(s, &status))
        due = s->store.unpublished_last + APPLY_FOLLOWER_MS;
    return MAX(due, s->space.retry_apply_at);
}

/* Each commit deletes some rows below the history's compact revision, and merges some of the update
 * queue. If no entry brings one, or the store has no space for the next entry, a commit does only
 * that. */
static raft_time trim_due(const struct shared *s)
{
    if (shared_is_ending(s) || integrity_is_quarantined(s) || s->store.applied != s->store.published)
        return RAFT_NEVER;
    return s->store.trim_at;
}

/* After a rollback the copy may be ahead of the store. */
static bool swap_is_due(const struct shared *s)
{
    if (s->erasure.stage != ERASURE_SWAP || shared_is_ending(s) || integrity_is_quarantined(s))
        return false;
    return s->store.applied == s->store.published && s->store.applied >= s->erasure.copied;
}

static raft_time applier_due(const struct shared *s, unsigned)
{
    if (s->store.deciding)
        return RAFT_NEVER;
    if (swap_is_due(s))
        return 0;
    const raft_time commit = commit_due(s);
    const raft_time deferral = commit_deferral_due(s);
    const raft_time trim = trim_due(s);
    const raft_time apply = apply_due(s);

    return MIN(MIN(commit, deferral), MIN(trim, apply));
}

static void applier_take(struct shared *s, raft_time now, void *job)
{
    struct applier_job *j = job;
    struct raft_status status;
    uint64_t bytes = 0;
    unsigned wanted = 0;

    CHECK(!s->store.deciding);
    stall_job_begins(s, STALL_APPLIER);
    j->auth = s->auth;
    if (swap_is_due(s)) {
        j->step = APPLIER_SWAP;
        j->copy = s->erasure.copy;
        j->last = s->store.applied;
        s->erasure.is_swapping = true;
        s->store.may_decide = !space_budget(s).commits_early;
        return;
    }
    if (commit_due(s) <= now) {
        j->step = APPLIER_COMMIT;
        j->paced = (struct paced_commit){
            .began = now, .size = commit_size(s), .is_full = commit_is_full(s) && s->store.restoring == 0};
        s->store.may_decide = !space_budget(s).commits_early;
        return;
    }
    if (commit_deferral_due(s) <= now) {
        j->step = APPLIER_DEFER;
        j->deferred =
            (struct log_applied){{s->store.applied, raft_term_at(s->raft, s->store.applied)}, s->store.published};
        s->store.deferred = s->store.applied;
        return;
    }
    if (apply_due(s) > now) {
        j->step = APPLIER_TRIM;
        s->store.may_decide = !space_budget(s).commits_early;
        return;
    }
    status = raft_status(s->raft);
    if (snapshot_has_come(s)) {
        j->step = snapshot_replaces_store(s, &status) ? APPLIER_LOAD : APPLIER_DROP;
        j->cluster = s->self.cluster;
        j->offered = s->snapshot.incoming.id.pos;
        s->snapshot.incoming.state = SNAPSHOT_LOADING;
        return;
    }
    j->step = revision_bump_is_next(s) ? APPLIER_BUMP : APPLIER_APPLY;
    j->again = s->store.applied < status.applied;
    if (j->again) {
        j->first = s->store.applied + 1;
        j->last = status.applied;
        /* These entries change nothing for readers. */
        s->store.may_decide = !space_budget(s).commits_early;
    } else {
        raft_next_apply(s->raft, &j->first, &j->last);
    }
    CHECK(j->first == s->store.applied + 1);
    CHECK(j->first <= j->last);
    if (revision_bump_is_pending(s))
        j->last = MIN(j->last, j->step == APPLIER_BUMP ? j->first : s->bump.entry.index - 1);
    j->last_due = j->last;
    /* The transaction is not full, or its commit would be due. */
    limit_batch(j, commit_pace_limit(&s->store.pace) - commit_size(s));
    wanted = (unsigned)(j->last - j->first + 1);
    if (s->space.apply_max != 0 && s->space.apply_max < wanted)
        wanted = s->space.apply_max;
    j->last = j->first + wanted - 1;
    for (unsigned i = 0; i < wanted; i++)
        j->awaited[i] = requests_await(s, j->first + i);
    j->count = tail_borrow(&s->tail, j->first, wanted, j->bytes_max, j->entries, &bytes);
}

/* Whether the file is the snapshot that was offered: one that is older than the store must not
 * replace it. */
static enum err applier_check_file(const struct applier_job *j)
{
    struct raft_pos pos = {0, 0};
    uint64_t cluster = 0;
    enum err err = dump_file_peek(j->c.incoming_path, &cluster, &pos);

    if (err != 0)
        return err;
    return pos.index == j->offered.index && pos.term == j->offered.term ? 0 : ERR_CORRUPT;
}

static void applier_load(struct applier_job *j)
{
    j->err = applier_check_file(j);
    if (j->err == 0)
        j->err = kv_store_load(j->c.kv, j->cluster, j->c.incoming_path, j->c.cancel);
    FAILPOINT("map-installed");
    if (j->err == 0)
        j->err = kv_store_position(j->c.kv, &j->position);
    if (j->err == 0 && !BROKEN(USERS_WITHOUT_SNAPSHOT))
        j->mirror_err = auth_mirror_load(j->auth, j->c.kv);
    if (j->err != ERR_NO_SPACE && j->err != ERR_STOPPED)
        /* a file that stays is replaced by the next transfer or start */
        kv_store_remove_snapshot(j->c.kv, j->c.incoming_path);
}

static void applier_swap(struct applier_job *j)
{
    j->err = log_apply_to_copy(&(struct log_apply){.log = j->c.log, .kv = j->copy, .last = j->last}, &j->why);
    if (j->err != 0)
        return;
    j->err = kv_copy_swap(j->c.kv, j->copy);
    why_printf(&j->why, "the copy cannot replace the store: %s", err_text(j->err));
}

/* Each entry once, although a rollback has it applied again. */
static void audit_applied(struct applier_job *j)
{
    for (unsigned i = 0; i < j->count; i++)
        if (j->first + i > j->audited)
            audit_entry(j->entries[i], &j->results[i]);
    j->audited = MAX(j->audited, j->first + j->count - 1);
}

/* The next batch takes the other entries. */
static void keep_entries(struct applier_job *j, unsigned count)
{
    while (j->count > count)
        entry_unref(j->entries[--j->count]);
}

static void applier_apply(struct applier_job *j)
{
    const uint64_t began_us = clock_now_us(); /* for a metric alone */

    if (j->count == 0) {
        j->err = log_store_read(j->c.log, j->first, j->last, j->bytes_max, APPLY_ENTRIES_MAX, j->entries, &j->count);
        j->of_log = j->err != 0;
    }
    if (j->of_log) {
        why_printf(&j->why, "a committed entry cannot be read from the log, at entry %llu or later: %s",
                   (unsigned long long)j->first, err_text(j->err));
        return;
    }
    if (j->step == APPLIER_BUMP) {
        j->err = kv_store_bump(j->c.kv, j->entries[0], &j->hashes[0]);
        FAILPOINT("store-bumped");
    } else {
        j->err = kv_store_apply_for(j->c.kv, j->entries, j->count, j->awaited, j->results, j->hashes, &j->changes);
    }
    if (j->err != 0) {
        j->err = kv_store_explain(j->c.kv, j->err, &j->why);
        return;
    }
    if (j->step == APPLIER_APPLY)
        keep_entries(j, (unsigned)(j->changes->last + 1 - j->first));
    j->apply_us = clock_now_us() - began_us;
    audit_applied(j);
    /* The decider takes no entry that changes users, so the mirror has those that come again. */
    if (j->step == APPLIER_APPLY && !j->again)
        j->mirror_err = auth_mirror_apply(j->auth, j->c.kv, j->changes);
}

static void applier_commit(struct applier_job *j)
{
    const uint64_t began_us = clock_now_us(); /* for a metric alone */

    j->err = kv_store_commit(j->c.kv);
    if (j->err != 0)
        j->err = kv_store_explain(j->c.kv, j->err, &j->why);
    j->commit_us = clock_now_us() - began_us;
}

static void applier_work(void *job)
{
    struct applier_job *j = job;

    j->err = 0;
    j->mirror_err = 0;
    j->of_log = false;
    switch (j->step) {
    case APPLIER_APPLY:
    case APPLIER_BUMP:
        applier_apply(j);
        break;
    case APPLIER_COMMIT:
    case APPLIER_TRIM:
        applier_commit(j);
        break;
    case APPLIER_DEFER:
        log_store_record_applied(j->c.log, j->deferred);
        break;
    case APPLIER_SWAP:
        applier_swap(j);
        break;
    case APPLIER_LOAD:
        applier_load(j);
        break;
    case APPLIER_DROP:
        kv_store_remove_snapshot(j->c.kv, j->c.incoming_path);
        break;
    }
    j->space = kv_store_space(j->c.kv);
    j->history_pending = kv_store_history_pending(j->c.kv);
    j->metadata = kv_store_metadata(j->c.kv);
    j->needs_trim = kv_store_needs_trim(j->c.kv);
    j->queue_can_shrink = kv_queue_can_shrink(j->c.kv);
    j->store_readable = kv_store_readable(j->c.kv);
}

/* A member that is missing from an applied configuration was removed [thesis 4.2.2]. */
static void note_config(struct shared *s, raft_time now, const struct entry *e)
{
    const raft_index index = entry_pos(e).index;
    struct members *m = xmalloc(sizeof *m);

    CHECK(members_decode(entry_payload(e), m) == 0);
    timeline_record_config(s, now, m, index);
    if (index > s->self.joined && members_by_id(m, s->self.id) == NULL)
        s->lifecycle.removed = true; /* for good: ids are not used again */
    free(m);
}

/* Notes changes of users, the format upgrade, and whether a restore is under way: if its leader is
 * gone, the next leader's timer abandons it. */
static void note_command(struct shared *s, const struct entry *e, const struct command_result *result)
{
    CHECK(command_op_of(e) != COMMAND_BUMP);
    if (result->outcome == COMMAND_STAGED)
        s->store.restoring = result->restore_begin;
    if (result->outcome == COMMAND_RESTORED || result->outcome == COMMAND_ABANDONED)
        s->store.restoring = 0;
    /* After a restart stale reads are checked against the published store, until a leader tells
     * what else is committed. */
    if (command_op_of(e) == COMMAND_AUTH && result->outcome == COMMAND_DONE)
        s->store.wanted = MAX(s->store.wanted, entry_pos(e).index);
    if (command_op_of(e) == COMMAND_FORMAT && command_format(e) > s->format_upgrade.format) {
        format_upgrade_record_format(s, command_format(e));
        log_info("store format raised: format=%u index=%llu", s->format_upgrade.format,
                 (unsigned long long)entry_pos(e).index);
    }
}

/* A leader proposes no change of users before it has applied the first entry of its term. */
static void note_term(struct shared *s, raft_term term)
{
    const struct auth_metadata *auth = &s->store.metadata.auth;

    if (term <= s->leader.applied_term)
        return;
    s->leader.applied_term = term;
    s->leader.inherited_users = MAX(s->leader.inherited_users, auth_version(auth->revision, auth->is_on));
}

static void count_changes(struct change_counts *total, const struct change_counts *batch)
{
    total->puts += batch->puts;
    total->deletes += batch->deletes;
    total->leases_granted += batch->leases_granted;
    total->leases_revoked += batch->leases_revoked;
}

/* Tells the results to all that wait for them, once for each entry. */
static void announce(struct shared *s, raft_time now, const struct applier_job *j)
{
    s->counters.batches_applied++;
    s->store.announced_ms = j->metadata.latest_ms;
    count_changes(&s->counters.changes, &j->changes->counts);
    raft_applied(s->raft, now, j->first + j->count - 1);
    note_term(s, entry_pos(j->entries[j->count - 1]).term);
    for (unsigned i = 0; i < j->count; i++) {
        enum raft_entry_type type = entry_type(j->entries[i]);
        struct raft_pos pos = entry_pos(j->entries[i]);

        requests_applied(s, pos.index, pos.term, type == RAFT_COMMAND ? &j->results[i] : NULL, &j->changes->outputs);
        if (type == RAFT_COMMAND)
            note_command(s, j->entries[i], &j->results[i]);
        else if (type == RAFT_CONFIG)
            note_config(s, now, j->entries[i]);
    }
    bytes_clear(&j->changes->outputs);
    requests_changed(s, j->changes);
    countdowns_record_changes(s, now, j->changes);
    quotas_record_changes(s, j->changes);
    change_lists_add(s, j->changes);
}

/* Whether one of the entries had no room for its history. Such an entry is the compact revision and
 * its changes are not known, which otherwise holds only for a restore, an erasure and the format
 * upgrade. */
static bool has_lost_history(const struct applier_job *j)
{
    const raft_index compact_revision = j->metadata.compact_revision;
    const struct entry *e = NULL;

    if (j->metadata.first == compact_revision || compact_revision < j->first || compact_revision >= j->first + j->count)
        return false;
    if (j->metadata.erased == compact_revision)
        return false;
    e = j->entries[compact_revision - j->first];
    return entry_type(e) == RAFT_COMMAND && command_op_of(e) != COMMAND_RESTORE_END &&
           command_op_of(e) != COMMAND_FORMAT;
}

static bool has_auto_compaction(const struct applier_job *j)
{
    for (unsigned i = 0; i < j->count; i++)
        if (entry_type(j->entries[i]) == RAFT_COMMAND && command_op_of(j->entries[i]) == COMMAND_AUTO_COMPACT)
            return true;
    return false;
}

static uint64_t bytes_of_entries(const struct applier_job *j)
{
    uint64_t bytes = 0;

    for (unsigned i = 0; i < j->count; i++)
        bytes += j->entries[i]->size;
    return bytes;
}

static void applier_applied(struct shared *s, raft_time now, struct applier_job *j)
{
    const uint64_t bytes = bytes_of_entries(j);

    if (s->store.applied == s->store.published) {
        s->store.unpublished_since = now;
        s->store.unpublished_bytes = 0;
    }
    if (s->store.applied == s->store.deferred)
        s->store.undeferred_since = now;
    s->store.unpublished_last = now;
    s->store.unpublished_bytes += bytes;
    if (j->again) /* after a rollback these may be more than the decider's entries */
        s->store.decided_bytes -= MIN(bytes, s->store.decided_bytes);
    else
        s->store.decided_bytes = 0;
    s->store.applied = j->first + j->count - 1;
    if (j->changes->counts.of_leased_keys > 0)
        s->store.leased_keys_changed = s->store.applied;
    s->store.has_backlog = s->store.applied < j->last_due;
    integrity_applied(s, j->first, j->count, j->hashes);
    if (has_lost_history(j))
        retention_record_loss(s, now, j->metadata.compact_revision);
    if (!j->again)
        announce(s, now, j);
}

/* Entries that were applied but not published are applied again. */
static void applier_failed(struct shared *s, raft_time now, const struct applier_job *j)
{
    if (!BROKEN(APPLY_ON))
        s->store.applied = s->store.published;
    s->store.deferred = s->store.published;
    if ((j->step == APPLIER_APPLY || j->step == APPLIER_BUMP) && !j->again)
        raft_applied(s->raft, now, j->first - 1);
    if (j->err == ERR_AGAIN)
        return;
    if (j->err == ERR_CORRUPT && !j->of_log) {
        integrity_quarantine(s, j->why.text);
        if (integrity_is_quarantined(s))
            return;
    }
    if (j->err != ERR_NO_SPACE) {
        shared_fail_for(s, j->err, &j->why);
        return;
    }
    if (s->space.retry_apply_at == 0)
        log_error("no space for the store: clients get 507 until space is freed; member=%s", s->self.name);
    retention_record_stuck(s, now, &j->space);
    s->space.retry_apply_at = now + NO_SPACE_RETRY_MS;
    s->space.apply_max = 1; /* a delete may fit where a batch does not, and frees space */
    space_changed(s);
}

/* Read transactions show all applied entries. After a commit that found space, the next may have
 * twice as many entries. */
static void applier_published(struct shared *s)
{
    shared_published(s);
    s->space.apply_max *= 2;
    if (s->space.apply_max >= APPLY_ENTRIES_MAX)
        s->space.apply_max = 0; /* no limit */
    s->space.retry_apply_at = 0;
    space_record_freed(s);
    space_changed(s);
}

/* No key has changed at the indexes that were passed, so watches go on. */
static void applier_bumped(struct shared *s, raft_time now, struct applier_job *j)
{
    const struct raft_pos entry = entry_pos(j->entries[0]);
    const raft_index to = command_bump_of(j->entries[0]);

    log_info("the log leaps above the revisions of a backup: from=%llu to=%llu", (unsigned long long)entry.index,
             (unsigned long long)to);
    raft_bumped(s->raft, now, to);
    tail_reset(&s->tail, to);
    s->store.applied = to;
    s->store.has_backlog = false;
    applier_published(s);
    integrity_applied(s, to, 1, j->hashes);
    requests_applied(s, entry.index, entry.term, &(struct command_result){.outcome = COMMAND_DONE}, NULL);
    requests_superseded(s, to);
    j->changes = changes_new(entry.index);
    j->changes->last = to;
    j->changes->store_revision = j->metadata.store_revision;
    change_lists_add(s, j->changes);
}

/* No entry depends on this commit, so a lack of space only puts it off. */
static void applier_trimmed(struct shared *s, raft_time now, const struct applier_job *j)
{
    if (j->err == ERR_NO_SPACE) {
        s->store.trim_at = now + NO_SPACE_RETRY_MS;
        return;
    }
    if (j->err != 0) {
        applier_failed(s, now, j);
        return;
    }
    retention_record_freeing(s, now);
    space_record_freed(s);
}

static void applier_swapped(struct shared *s, raft_time now, const struct applier_job *j)
{
    s->erasure.is_swapping = false;
    if (j->err != 0) {
        erasure_fail(s, now, now - s->erasure.began_at, ERASURE_COPY, &j->why);
        return;
    }
    s->erasure.of_store = s->erasure.revision;
    erasure_enter(s, ERASURE_CUT);
    applier_published(s);
}

/* A file that is of no use is replaced by another transfer. */
static void applier_loaded(struct shared *s, raft_time now, const struct applier_job *j)
{
    s->snapshot.incoming.state = SNAPSHOT_IDLE;
    switch ((int)j->err) {
    case 0:
        if (j->step != APPLIER_LOAD)
            break;
        shared_installed(s, now, &j->position);
        s->space.retry_apply_at = 0;
        space_changed(s);
        break;
    case ERR_NO_SPACE:
        s->snapshot.incoming.state = SNAPSHOT_TOO_LARGE;
        break;
    case ERR_STOPPED:
        s->snapshot.incoming.state = SNAPSHOT_COMPLETE;
        break;
    case ERR_CORRUPT:
    case ERR_FORMAT:
    case ERR_INVALID:
    case ERR_NOT_FOUND:
        log_error("the snapshot from the leader is invalid, and another one will be sent: error=\"%s\"",
                  j->err == ERR_CORRUPT ? "the received file fails its checks" : err_text(j->err));
        break;
    default:
        shared_fail(s, j->err, "the snapshot from the leader cannot be loaded");
        break;
    }
}

static void end_round(struct shared *s, struct applier_job *j)
{
    if (j->store_readable > s->store.readable) /* else the other task was done first */
        s->store.readable = j->store_readable;
    tail_return(j->entries, &j->count);
    changes_unref(j->changes);
    j->changes = NULL;
}

/* The first compact revision is only the start of the history. */
static void count_batch(struct counters *c, const struct metadata *before, const struct applier_job *j)
{
    if (j->apply_us >= APPLY_SLOW_MS * UINT64_C(1000))
        c->slow_batches++;
    if (before->compact_revision != 0 && j->metadata.compact_revision != before->compact_revision)
        c->last_compaction_ms = j->metadata.latest_ms;
}

/* The update queue is merged more cheaply along with later writes, so it is drained only once they
 * have ceased. */
static raft_time next_trim(raft_time now, const struct applier_job *j)
{
    if (j->needs_trim)
        return now + COMMIT_TRIM_PAUSE_MS;
    if (j->space.queued == 0)
        return RAFT_NEVER;
    if (j->step == APPLIER_TRIM && j->queue_can_shrink)
        return now + COMMIT_TRIM_PAUSE_MS;
    return now + COMMIT_DRAIN_MS;
}

static void applier_done(struct shared *s, raft_time now, void *job)
{
    struct applier_job *j = job;
    const struct metadata before = s->store.metadata;
    const uint64_t bytes_before = s->store.bytes;

    stall_job_ends(s, STALL_APPLIER);
    s->store.bytes = j->space.used;
    s->space.txn_is_large = j->space.txn_is_large;
    s->store.may_decide = false;
    s->store.unpublished_history = j->history_pending;
    s->store.metadata = j->metadata;
    if (s->store.bytes < bytes_before) {
        space_record_measurement(s, &j->space);
        retention_record_deletion(s, now, bytes_before - s->store.bytes);
    }
    s->store.needs_trim = j->needs_trim;
    s->store.trim_at = next_trim(now, j);
    if (j->step == APPLIER_COMMIT || j->step == APPLIER_TRIM) {
        if (shared_scan_waits(s))
            s->store.scanning_until = now + COMMIT_SCANNING_PERIOD_MS;
        space_record_measurement(s, &j->space);
        histogram_count(&s->counters.store_commits, &histogram_disk_scale, j->commit_us);
    }
    if (j->step == APPLIER_LOAD || j->step == APPLIER_DROP) {
        applier_loaded(s, now, j);
    } else if (j->step == APPLIER_SWAP) {
        applier_swapped(s, now, j);
    } else if (j->step == APPLIER_TRIM) {
        applier_trimmed(s, now, j);
    } else if (j->err != 0) {
        applier_failed(s, now, j);
    } else if (j->step == APPLIER_COMMIT) {
        j->paced.ended = now;
        commit_pace_record(&s->store.pace, j->paced);
        applier_published(s);
    } else if (j->step == APPLIER_BUMP) {
        applier_bumped(s, now, j);
    } else if (j->step == APPLIER_APPLY) {
        if (j->metadata.compact_revision != before.compact_revision && has_auto_compaction(j))
            retention_record_compact_revision(s, &before);
        count_batch(&s->counters, &before, j);
        applier_applied(s, now, j);
    }
    if (j->mirror_err == ERR_CORRUPT)
        integrity_found_user_corruption(s);
    else if (j->mirror_err != 0)
        shared_fail(s, j->mirror_err, "the users cannot be read from the store");
    end_round(s, j);
}

const struct task_ops applier_ops = {
    .name = "applier",
    .job_size = sizeof(struct applier_job),
    .clear = applier_clear,
    .due = applier_due,
    .take = applier_take,
    .work = applier_work,
    .done = applier_done,
};

/* ---- the decider ---- */

static uint64_t decided_entries(const struct shared *s)
{
    return raft_applied_index(s->raft) - s->store.applied;
}

/* Returns the size of the changes by which the decider may extend its lead. The lead leaves space
 * in the next commit, for the entries that a waiting scan needs. */
static uint64_t lead_left(const struct shared *s)
{
    const uint64_t allowed = commit_pace_limit(&s->store.pace) * DECIDED_PERCENT / 100;

    return allowed - MIN(commit_size_of(decided_entries(s), s->store.decided_bytes), allowed);
}

/* It goes at most DECIDED_MAX entries beyond the applier, because scans wait for that one. Their
 * values stay in memory, and under a steady load a larger lead would answer no client sooner. */
static raft_time decider_due(const struct shared *s, unsigned)
{
    if (!s->store.may_decide || s->requests.waiting == 0 || apply_due(s) == RAFT_NEVER || snapshot_has_come(s))
        return RAFT_NEVER;
    if (decided_entries(s) >= DECIDED_MAX || s->store.decided_bytes >= DECIDED_BYTES_MAX || lead_left(s) == 0)
        return RAFT_NEVER;
    return raft_apply_due(s->raft);
}

static void decider_take(struct shared *s, raft_time, void *job)
{
    struct applier_job *j = job;
    uint64_t bytes = 0;

    CHECK(s->store.may_decide);
    stall_job_begins(s, STALL_DECIDER);
    s->store.deciding = true;
    /* After a rollback the store may still lack a format upgrade. */
    j->metadata.format = s->format_upgrade.format;
    j->metadata.latest_ms = decided_entries(s) > 0 ? s->store.announced_ms : s->store.metadata.latest_ms;
    raft_next_apply(s->raft, &j->first, &j->last);
    limit_batch(j, lead_left(s));
    j->count = tail_borrow(&s->tail, j->first, (unsigned)(j->last - j->first + 1), j->bytes_max, j->entries, &bytes);
}

static void decider_work(void *job)
{
    struct applier_job *j = job;
    unsigned decided = 0;

    if (j->count > 0) /* else the next entry has left the tail */
        decided = kv_store_decide(j->c.kv, &j->metadata, j->entries, j->count, j->results, &j->changes);
    keep_entries(j, decided);
    j->store_readable = kv_store_readable(j->c.kv);
}

static void decider_done(struct shared *s, raft_time now, void *job)
{
    struct applier_job *j = job;

    CHECK(s->store.deciding);
    stall_job_ends(s, STALL_DECIDER);
    s->store.deciding = false;
    if (j->count > 0) {
        s->store.decided_bytes += bytes_of_entries(j);
        announce(s, now, j);
    } else { /* the next entry has to wait for the applier */
        s->store.may_decide = false;
        raft_applied(s->raft, now, j->first - 1);
    }
    end_round(s, j);
}

const struct task_ops decider_ops = {
    .name = "decider",
    .job_size = sizeof(struct applier_job),
    .clear = applier_clear,
    .due = decider_due,
    .take = decider_take,
    .work = decider_work,
    .done = decider_done,
};

/* snapshotter.c -- the task that compacts the log, writes the snapshot file for members whose next
 * entry was compacted, and checks the free space: a leader without any hands over (housekeeping.c).
 *
 * The store is durable by itself, so compaction needs no snapshot file: the store is synced, and
 * then the older half of a log that has outgrown its limits is deleted.
 *
 * A file is written only for a peer that is too far behind, and removed when no member needs it. */
#include <sys/param.h>

#include "base/err.h"
#include "base/logger.h"
#include "base/mutants.h"
#include "server/state/shared.h"
#include "server/state/space.h"
#include "server/task.h"
#include "server/tasks/limits.h"
#include "store/disk/dump_file.h"
#include "store/disk/limits.h"
#include "store/kv/kv_store.h"

/* The most urgent first. */
enum snapshotter_step {
    SNAPSHOTTER_DROP,   /* an incoming snapshot that is too large, or no longer needed */
    SNAPSHOTTER_RECALL, /* one from before the start: checks how much of it is intact */
    SNAPSHOTTER_REMOVE, /* the snapshot file: no member needs it any more */
    SNAPSHOTTER_DUMP,
    SNAPSHOTTER_COMPACT,
    SNAPSHOTTER_NOTHING /* but the looks at peers and free space */
};

struct snapshotter_job {
    struct task_context c;
    enum snapshotter_step step;
    uint64_t cluster;
    raft_time began_at;
    raft_index target, synced;
    struct dump_id id;
    uint64_t good; /* intact bytes of an incoming snapshot */
    bool looks;    /* the free space is checked */
    struct kv_space space;
    enum err err;
};

/* ---- compaction: when, and how far ---- */

/* Whether the log is longer than its limits. */
static bool compaction_is_wanted(const struct shared *s, const struct raft_status *status)
{
    const struct space_budget b = space_budget(s);
    const uint64_t kept = status->last - status->base.index;

    /* The snapshot that replaces the store may need all of it. */
    if (integrity_is_quarantined(s))
        return false;
    return kept > s->log.max_entries || kept * b.entry_bytes > b.for_log;
}

/* Compaction waits until then for the transfer of the snapshot that is ready. */
static raft_time pinned_until(const struct shared *s)
{
    return s->snapshot.dump.offer_at + COMPACT_PIN_MS;
}

/* During a whole pause a fast client can write more than a small disk has, however low the limits
 * of the log are. */
static raft_time compaction_due(const struct shared *s)
{
    if (s->log.written < space_budget(s).log_burst)
        return s->log.compact_at;
    if (s->snapshot.dump.ready) /* growth ends the pause, but not the pin */
        return MIN(s->log.compact_at, pinned_until(s));
    return 0;
}

/* Whether log entries will be deleted for want of space: by the core, or by the writer, which
 * follows it. */
static bool space_comes(const struct shared *s)
{
    const struct raft_status status = raft_status(s->raft);
    const struct space_budget b = space_budget(s);
    const uint64_t leaving = s->log.entries - MIN(s->log.entries, status.last - status.base.index);

    return b.log_is_short && (compaction_is_wanted(s, &status) || leaving * b.entry_bytes > COMPACT_LEAVING_MIN);
}

/* Half of what the limits allow stays, for members that were away for a short time. The core keeps
 * RAFT_KEEP_TAIL entries before the target, too, which count towards the limit in bytes. */
static raft_index compaction_target(const struct shared *s, raft_index last)
{
    const struct space_budget b = space_budget(s);
    uint64_t keep = s->log.max_entries / 2;

    if (b.entry_bytes > 0) {
        const uint64_t fitting = b.for_log / 2 / b.entry_bytes;

        keep = MIN(keep, fitting - MIN(fitting, RAFT_KEEP_TAIL));
    }
    return last > keep ? last - keep : 0;
}

/* Whether a peer lacks more than so many entries, and can still get them from the log, maybe after
 * its snapshot. */
static bool peer_needs_more(const struct shared *s, raft_time now, uint64_t entries)
{
    const struct raft_status status = raft_status(s->raft);

    for (const struct peer *p = s->peers; p < s->peers + RAFT_MEMBERS_MAX; p++) {
        struct raft_progress state;

        if (p->id == 0 || !raft_progress(s->raft, now, p->id, &state) || state.match + entries >= status.last)
            continue;
        if (MAX(state.match, s->snapshot.dump.id.pos.index) >= status.base.index)
            return true;
    }
    return false;
}

/* How many entries may stay before the target. For a slow peer they are as many as take as long to
 * send as a snapshot, if the disk has space for them. */
static uint64_t entries_for_peers(const struct shared *s, raft_time now)
{
    const struct space_budget b = space_budget(s);
    uint64_t fitting = 0;

    if (b.entry_bytes == 0)
        return UINT64_MAX;
    fitting = b.for_log / 2 / b.entry_bytes;
    if (b.log_is_short || !peer_needs_more(s, now, fitting))
        return fitting;
    return MAX((s->snapshot.dump.id.size + s->log.max_bytes) / b.entry_bytes, 1);
}

/* Deletes entries up to `target`, as far as the store was synced. */
static void compaction_end(struct shared *s, raft_time now, raft_index target, raft_index store_synced)
{
    struct raft_status before = raft_status(s->raft), after;

    /* The store on disk may be ahead of the core: a snapshot that was just installed is not
     * known to it yet. */
    const raft_index allowed = MIN(before.applied, erasure_log_limit(s));
    raft_compact(s->raft, MIN(MIN(target, store_synced), allowed), entries_for_peers(s, now));
    after = raft_status(s->raft);
    if (after.base.index == before.base.index) {
        if (store_synced >= target) { /* nothing can be deleted, so sets need not wait for it */
            s->log.compact_at = now + COMPACT_MS;
            s->space.compacting_until = 0;
        }
        return;
    }
    log_debug("log compacted: first=%llu last=%llu", (unsigned long long)after.first, (unsigned long long)after.last);
    if (s->self.profile != PROFILE_RAFTEXAMPLE)
        return;
    /* The profile's log lines, for tools that read them. They speak of a snapshot because the store
     * is synced at this point. */
    log_info("start snapshot [applied index: %llu | last snapshot index: %llu]", (unsigned long long)store_synced,
             (unsigned long long)s->log.last_snapshot);
    log_info("compacted log at index %llu", (unsigned long long)after.base.index);
    s->log.last_snapshot = store_synced;
}

/* ---- due work ---- */

/* When each step is due. */
static void find_steps(const struct shared *s, raft_time due[SNAPSHOTTER_NOTHING])
{
    const struct snapshot_in *in = &s->snapshot.incoming;
    const struct dump *dump = &s->snapshot.dump;
    const struct raft_status status = raft_status(s->raft);
    const raft_index min = snapshot_min_index(s);
    const bool partial = (in->state == SNAPSHOT_RECEIVING || in->state == SNAPSHOT_LEFT) && !in->writing;
    const bool serves = dump->ready && dump->id.pos.index >= min && !snapshot_is_oversized(s);
    raft_time awaited = 0; /* by members that fell silent during the transfer */
    bool needed = false;

    for (unsigned i = 0; i < RAFT_MEMBERS_MAX; i++) {
        /* A quarantined store is not copied to others. */
        needed = needed || (s->peers[i].out.wanted && !integrity_is_quarantined(s));
        awaited = MAX(awaited, s->peers[i].out.awaits_it);
    }
    for (unsigned step = 0; step < SNAPSHOTTER_NOTHING; step++)
        due[step] = RAFT_NEVER;
    if (in->state == SNAPSHOT_TOO_LARGE || (partial && !snapshot_replaces_store(s, &status)))
        due[SNAPSHOTTER_DROP] = 0;
    if (in->state == SNAPSHOT_LEFT && in->offered_by != 0)
        due[SNAPSHOTTER_RECALL] = 0;
    if (dump->ready && !needed && !BROKEN(DUMP_STAYS))
        due[SNAPSHOTTER_REMOVE] = awaited;
    if (dump->ready && s->erasure.stage == ERASURE_FILES && dump->id.pos.index < s->erasure.index)
        due[SNAPSHOTTER_REMOVE] = 0;
    /* If the store has not published all that the dump must contain, the applier's next commit
     * makes the dump due. */
    if (needed && !serves && s->store.published >= min)
        due[SNAPSHOTTER_DUMP] = dump->retry_at;
    if (compaction_is_wanted(s, &status))
        due[SNAPSHOTTER_COMPACT] = compaction_due(s);
}

static raft_time snapshotter_due(const struct shared *s, unsigned)
{
    raft_time due[SNAPSHOTTER_NOTHING], first = s->space.check_at;

    if (shared_is_ending(s))
        return RAFT_NEVER;
    find_steps(s, due);
    for (unsigned i = 0; i < SNAPSHOTTER_NOTHING; i++)
        first = MIN(first, due[i]);
    return s->snapshot.dump.ready ? MIN(first, s->snapshot.dump.check_at) : first;
}

static void snapshotter_take(struct shared *s, raft_time now, void *job)
{
    struct snapshotter_job *j = job;
    raft_time due[SNAPSHOTTER_NOTHING];

    for (unsigned i = 0; i < RAFT_MEMBERS_MAX; i++)
        snapshot_poll(s, now, &s->peers[i]);
    if (s->snapshot.dump.failure != 0 && snapshot_blocked_member(s) == NULL) {
        s->snapshot.dump.failure = 0;
        s->snapshot.dump.retry_at = 0;
    }
    j->looks = s->space.check_at <= now;
    s->snapshot.dump.check_at = now + SNAPSHOTTER_FILE_POLL_MS;
    j->cluster = s->self.cluster;
    find_steps(s, due);
    j->step = SNAPSHOTTER_DROP;
    while (j->step < SNAPSHOTTER_NOTHING && due[j->step] > now)
        j->step++;
    if (j->step == SNAPSHOTTER_DROP || j->step == SNAPSHOTTER_RECALL) {
        s->snapshot.incoming.writing = true; /* no new transfer begins meanwhile */
    } else if (j->step == SNAPSHOTTER_REMOVE) {
        s->snapshot.dump.ready = false;
    } else if (j->step == SNAPSHOTTER_DUMP) {
        s->snapshot.dump.ready = false;
        s->snapshot.dump.store_bytes = s->store.published_bytes;
        j->began_at = now;
    } else if (j->step == SNAPSHOTTER_COMPACT) {
        const bool log_is_short = space_budget(s).log_is_short;

        j->target = compaction_target(s, raft_last_index(s->raft));
        s->log.compact_at = now + (log_is_short ? COMPACT_SHORT_MS : COMPACT_MS);
        s->log.written = 0;
        if (log_is_short)
            s->space.compacting_until = now + COMPACT_SPACE_MS;
    }
}

/* ---- work and its results ---- */

static enum err write_snapshot(struct snapshotter_job *j)
{
    /* The disk may not have space for both the old file and the new one. */
    (void)dump_file_remove(j->c.dump_path);
    j->id.size = 0;
    return kv_store_dump(j->c.kv, j->cluster, j->c.dump_fresh_path, j->c.dump_path, j->c.cancel, &j->id);
}

static void snapshotter_work(void *job)
{
    struct snapshotter_job *j = job;

    j->err = 0;
    if (j->looks)
        j->space = kv_store_measure_space(j->c.kv);
    switch (j->step) {
    case SNAPSHOTTER_NOTHING:
        break;
    case SNAPSHOTTER_COMPACT:
        if (BROKEN(COMPACT_UNSYNCED))
            j->synced = j->target;
        else
            j->err = kv_store_sync(j->c.kv, &j->synced);
        break;
    case SNAPSHOTTER_DUMP:
        j->err = write_snapshot(j);
        break;
    case SNAPSHOTTER_REMOVE:
        j->err = dump_file_remove(j->c.dump_path);
        break;
    case SNAPSHOTTER_DROP:
        j->err = dump_file_remove(j->c.incoming_path);
        break;
    case SNAPSHOTTER_RECALL:
        j->err = dump_file_valid_size(j->c.incoming_path, j->c.cancel, &j->good);
        break;
    }
}

static void snapshotter_synced(struct shared *s, raft_time now, const struct snapshotter_job *j)
{
    switch ((int)j->err) {
    case 0:
        compaction_end(s, now, j->target, j->synced);
        break;
    case ERR_NO_RESOURCES: /* a later round tries again */
    case ERR_CORRUPT:      /* the applier or the scrubber quarantines the store, with the cause */
        break;
    default:
        shared_fail(s, j->err, "the store cannot be synced");
        break;
    }
}

static void snapshotter_dump_failed(struct dump *dump, raft_time now, const struct snapshotter_job *j)
{
    dump->retry_at = now + snapshot_retry_delay(now - j->began_at);
    if (j->err == ERR_STOPPED)
        return;
    if (dump->failure != j->err)
        log_warn("the snapshot for members that fell behind cannot be written: error=\"%s\"", err_text(j->err));
    dump->failure = j->err;
    dump->required = (j->id.size != 0 ? j->id.size : dump->store_bytes) + DUMP_FILE_RESERVE;
}

static void snapshotter_dumped(struct shared *s, raft_time now, const struct snapshotter_job *j)
{
    if (j->err == 0) {
        s->snapshot.dump.ready = true;
        s->snapshot.dump.id = j->id;
        s->snapshot.dump.retry_at = 0;
        s->snapshot.dump.failure = 0;
        /* By then all members that respond have reported whether their stores differ. */
        s->snapshot.dump.offer_at = shared_has_other_voter(s) ? now + s->report_ms + s->report_ms / 4 : now;
        s->log.compact_at = pinned_until(s);
        log_info("snapshot written for members that fell behind: index=%llu bytes=%llu",
                 (unsigned long long)j->id.pos.index, (unsigned long long)j->id.size);
    } else if (j->err == ERR_CORRUPT) {
        integrity_quarantine(s, "corruption was found while a snapshot was written");
    } else if (j->err == ERR_IO) {
        shared_fail(s, j->err, "the snapshot file cannot be written");
    } else {
        snapshotter_dump_failed(&s->snapshot.dump, now, j);
    }
}

static void snapshotter_looked(struct shared *s, raft_time now, const struct snapshotter_job *j)
{
    s->space.check_at = now + SNAPSHOTTER_SPACE_POLL_MS;
    space_record_check(s, &j->space);
    s->space.compacting_until = space_comes(s) ? now + COMPACT_SPACE_MS : 0;
    /* A write of the log returns them too, but while sets are refused none may come. */
    if (space_budget(s).log_returns_pages)
        s->log.checkpoint_wanted = true;
    retention_review_reports(s, now);
}

static void snapshotter_done(struct shared *s, raft_time now, void *job)
{
    const struct snapshotter_job *j = job;

    if (j->looks)
        snapshotter_looked(s, now, j);
    switch (j->step) {
    case SNAPSHOTTER_NOTHING:
        break;
    case SNAPSHOTTER_COMPACT:
        snapshotter_synced(s, now, j);
        break;
    case SNAPSHOTTER_DUMP:
        snapshotter_dumped(s, now, j);
        break;
    case SNAPSHOTTER_REMOVE:
        if (j->err != 0)
            log_warn("the snapshot file cannot be removed: error=\"%s\"", err_text(j->err));
        break;
    case SNAPSHOTTER_DROP:
        snapshot_dropped(s, now);
        break;
    case SNAPSHOTTER_RECALL:
        snapshot_resumed(s, j->good, j->err);
        break;
    }
}

const struct task_ops snapshotter_ops = {
    .name = "snapshotter",
    .job_size = sizeof(struct snapshotter_job),
    .due = snapshotter_due,
    .take = snapshotter_take,
    .work = snapshotter_work,
    .done = snapshotter_done,
};

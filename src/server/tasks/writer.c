/* writer.c -- the task that makes the log durable: one write and one flush (log_store.h) for all
 * entries that wait, but at most WRITER_BYTES_MAX of large ones at a time. A longer write would
 * look like a disk that hangs, and delay responses.
 *
 * During a write, proposals and appended entries gather, and the next round takes them all (group
 * commit). One write is in flight at a time (raft.h, D4). */
#include "base/check.h"
#include "base/clock.h"
#include "base/err.h"
#include "base/failpoint.h"
#include "base/logger.h"
#include "base/mutants.h"
#include "server/state/shared.h"
#include "server/state/space.h"
#include "server/task.h"
#include "server/tasks/limits.h"
#include "store/log/log_store.h"

struct writer_job {
    struct task_context c;
    struct raft_write write;
    struct entry *entries[TAIL_ENTRIES_MAX]; /* references, of write.first .. write.last */
    unsigned count;
    uint64_t bytes; /* of those entries */
    bool frees_space, paced;
    unsigned format;
    uint64_t log_bytes, log_entries, took_us;
    bool wants_checkpoint;
    bool erases; /* the write is followed by the stage ERASURE_LOG */
    enum err erase_err;
    enum err err;
};

static void writer_clear(void *job)
{
    struct writer_job *j = job;

    tail_return(j->entries, &j->count);
}

/* Deleting half of the log at once stops all writes for tens of milliseconds. So unless space is
 * needed, each write deletes a little, and the rest goes when the log is idle. */
static bool paces_deletions(const struct shared *s)
{
    return !space_budget(s).log_deletes_at_once;
}

static bool erasure_waits(const struct shared *s)
{
    return s->erasure.stage == ERASURE_LOG && !shared_is_ending(s);
}

static raft_time writer_due(const struct shared *s, unsigned)
{
    raft_time due = raft_write_due(s->raft);
    raft_time retry_at = raft_saves_alone(s->raft) ? s->space.retry_save_at : s->space.retry_write_at;

    if (s->lifecycle.failure != 0)
        return RAFT_NEVER;
    if (due == 0 && raft_is_saved(s->raft) && paces_deletions(s))
        due = s->log.delete_at;
    if (erasure_waits(s))
        due = 0;
    return due > retry_at ? due : retry_at;
}

static void writer_take(struct shared *s, raft_time now, void *job)
{
    struct writer_job *j = job;
    struct raft_write *w = &j->write;

    stall_job_begins(s, STALL_WRITER);
    raft_next_write(s->raft, now, w);
    j->bytes = 0;
    j->erases = erasure_waits(s);
    j->frees_space = space_budget(s).is_full;
    j->paced = w->first <= w->last && paces_deletions(s);
    j->format = s->format_upgrade.format;
    if (w->first <= w->last) {
        /* All entries that are not on disk are in the tail. */
        j->count = tail_borrow(&s->tail, w->first, (unsigned)(w->last - w->first + 1), WRITER_BYTES_MAX, j->entries,
                               &j->bytes);
        CHECK(j->count > 0);
        w->last = w->first + j->count - 1;
    }
    if (j->bytes > WRITER_BYTES_MAX) /* an entry cannot be divided */
        raft_long_write(s->raft, (j->bytes - WRITER_BYTES_MAX) / WRITER_BYTES_A_MS);
    if (BROKEN(WROTE_TOO_SOON))
        raft_wrote(s->raft, now, w);
}

static void writer_work(void *job)
{
    struct writer_job *j = job;
    struct log_write write = {
        .hard = j->write.hard,
        .reset = j->write.reset,
        .base = j->write.base,
        .first = j->write.first,
        .last = j->write.last,
        .keep_from = j->write.keep_from,
        .frees_space = j->frees_space,
        .paced = j->paced,
        .format = j->format,
        .entries = j->entries,
    };
    uint64_t began_us = clock_now_us(); /* for a metric alone */

    FAILPOINT("log-write-begins");
    j->err = log_store_write(j->c.log, &write);
    j->took_us = clock_now_us() - began_us;
    FAILPOINT("log-write-done");
    if (j->err == 0 && j->erases)
        j->erase_err = log_store_erase(j->c.log, j->write.keep_from);
    /* A write deletes a limited number of compacted entries, and the core asks for more writes
     * until the rest is deleted. */
    if (j->err == 0)
        j->write.keep_from = log_store_kept_from(j->c.log, j->write.keep_from);
    log_store_used(j->c.log, &j->log_bytes, &j->log_entries);
    j->wants_checkpoint = log_store_wants_checkpoint(j->c.log);
}

/* The core compacts less than it is asked to if it has forgotten the term of an entry. */
static void writer_erased(struct shared *s, raft_time now, const struct writer_job *j)
{
    struct why why;

    if (j->erase_err == 0) {
        erasure_enter(s, j->write.keep_from > s->erasure.index ? ERASURE_FILES : ERASURE_CUT);
        return;
    }
    why_printf(&why, "the log cannot be copied: %s", err_text(j->erase_err));
    if (j->erase_err == ERR_IO || j->erase_err == ERR_CORRUPT)
        shared_fail_for(s, j->erase_err, &why);
    else
        erasure_fail(s, now, 0, ERASURE_CUT, &why);
}

static void writer_done(struct shared *s, raft_time now, void *job)
{
    struct writer_job *j = job;

    stall_job_ends(s, STALL_WRITER);
    s->counters.writes_to_disk++;
    histogram_count(&s->counters.log_syncs, &histogram_own_scale, j->took_us);
    histogram_count(&s->counters.log_syncs_for_etcd, &histogram_disk_scale, j->took_us);
    s->log.checkpoint_wanted = j->wants_checkpoint;
    if (BROKEN(IGNORE_NO_SPACE) && j->err == ERR_NO_SPACE)
        j->err = 0;
    if (BROKEN(IO_ERROR_COUNTS) && j->err == ERR_IO)
        j->err = 0;
    switch ((int)j->err) {
    case 0:
        s->counters.entries_written += j->count;
        s->log.delete_at = j->paced ? now + WRITER_IDLE_MS : 0;
        if (j->log_bytes < s->log.bytes)
            space_record_freed(s);
        s->log.bytes = j->log_bytes;
        s->log.entries = j->log_entries;
        s->log.written += j->bytes;
        s->space.retry_write_at = 0;
        space_changed(s);
        if (!BROKEN(WROTE_TOO_SOON))
            raft_wrote(s->raft, now, &j->write);
        tail_trim(&s->tail, raft_durable_index(s->raft));
        if (j->erases)
            writer_erased(s, now, j);
        break;
    case ERR_NO_SPACE:
        if (s->space.retry_write_at == 0)
            log_error("no space for the log: clients get 507 until space is freed; member=%s", s->self.name);
        s->space.retry_write_at = now + WRITER_NO_SPACE_RETRY_MS;
        s->space.retry_save_at = j->write.first <= j->write.last ? 0 : s->space.retry_write_at;
        space_changed(s);
        raft_write_failed(s->raft, now);
        break;
    default:
        shared_fail(s, j->err, "the log cannot be written");
        break;
    }
    tail_return(j->entries, &j->count);
}

const struct task_ops writer_ops = {
    .name = "writer",
    .job_size = sizeof(struct writer_job),
    .clear = writer_clear,
    .due = writer_due,
    .take = writer_take,
    .work = writer_work,
    .done = writer_done,
};

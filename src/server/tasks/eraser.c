/* eraser.c -- the task that erases old values from the data directory, with the help of the applier
 * and the writer. state/erasure.h describes the stages. */
#include <inttypes.h>
#include <stdcountof.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/failpoint.h"
#include "base/logger.h"
#include "base/options.h"
#include "server/state/shared.h"
#include "server/task.h"
#include "server/tasks/limits.h"
#include "server/tasks/log_apply.h"
#include "store/datadir.h"
#include "store/disk/dump_file.h"
#include "store/disk/file.h"
#include "store/kv/kv_copy.h"

enum eraser_step {
    ERASER_NOTHING,
    ERASER_BEGIN,
    ERASER_COPY,
    ERASER_FOLLOW,
    ERASER_CLOSE, /* the copy, after the swap or instead of it */
    ERASER_SYNC,  /* the store, so that the log can be compacted */
    ERASER_FINISH
};

struct eraser_job {
    struct task_context c;
    enum eraser_step step;
    raft_time began_at;
    raft_time last_round_ms; /* how long the previous ERASER_FOLLOW took */
    struct kv_store *copy;
    raft_index revision, index; /* as in struct erasure */
    raft_index reached;         /* by the copy, or by the sync */
    enum err err;
    struct why why;
};

/* ---- due work ---- */

/* A snapshot from the leader replaces the store anyway. */
static bool store_will_be_replaced(const struct shared *s)
{
    const enum snapshot_in_state incoming = s->snapshot.incoming.state;

    return integrity_is_quarantined(s) || incoming == SNAPSHOT_COMPLETE || incoming == SNAPSHOT_LOADING;
}

static bool copy_is_obsolete(const struct shared *s)
{
    const struct erasure *e = &s->erasure;

    if (!e->has_copy || e->is_swapping)
        return false;
    if (e->stage != ERASURE_FOLLOW && e->stage != ERASURE_SWAP)
        return true;
    return store_will_be_replaced(s) || shared_is_ending(s);
}

static enum eraser_step next_step(const struct shared *s)
{
    const struct erasure *e = &s->erasure;

    if (copy_is_obsolete(s))
        return ERASER_CLOSE;
    if (!erasure_is_pending(s) || shared_is_ending(s) || store_will_be_replaced(s))
        return ERASER_NOTHING;
    if (e->stage == ERASURE_IDLE)
        return ERASER_BEGIN;
    if (s->store.published < e->index)
        return ERASER_NOTHING;
    switch (e->stage) {
    case ERASURE_COPY:
        if (e->of_store >= e->revision)
            return ERASER_BEGIN;
        return erasure_has_space(s) ? ERASER_COPY : ERASER_NOTHING;
    case ERASURE_FOLLOW:
        return ERASER_FOLLOW;
    case ERASURE_CUT:
        return ERASER_SYNC;
    case ERASURE_FILES:
        return ERASER_FINISH;
    case ERASURE_IDLE:
    case ERASURE_SWAP:
    case ERASURE_LOG:
        break;
    }
    return ERASER_NOTHING;
}

static raft_time eraser_due(const struct shared *s, unsigned)
{
    const enum eraser_step step = next_step(s);

    if (step == ERASER_NOTHING)
        return RAFT_NEVER;
    return step == ERASER_CLOSE ? 0 : s->erasure.retry_at;
}

static void begin(struct shared *s, raft_time now)
{
    struct erasure *e = &s->erasure;

    e->revision = s->store.metadata.erased;
    e->index = s->store.applied;
    e->began_at = now;
    s->store.wanted = MAX(s->store.wanted, e->index);
    erasure_enter(s, e->of_store >= e->revision ? ERASURE_CUT : ERASURE_COPY);
    log_info("erasing old values: revision=%" PRIu64, e->revision);
}

static void eraser_take(struct shared *s, raft_time now, void *job)
{
    struct eraser_job *j = job;
    struct erasure *e = &s->erasure;

    j->step = next_step(s);
    j->began_at = now;
    j->revision = e->revision;
    j->index = e->index;
    j->reached = s->store.applied;
    if (j->step == ERASER_BEGIN)
        begin(s, now);
    if (j->step == ERASER_COPY) {
        e->has_copy = true;
        e->copied = s->store.published;
    }
    if (j->step == ERASER_CLOSE && e->stage <= ERASURE_SWAP)
        e->stage = ERASURE_COPY;
}

/* ---- work ---- */

static enum err open_copy(struct eraser_job *j)
{
    const enum err err = kv_copy_open(j->c.kv, datadir_path(j->c.datadir, DATADIR_SCRATCH), j->c.cancel, &j->copy);

    FAILPOINT("erasure-copied");
    return err == 0 ? 0 : why_set(&j->why, err, "the store cannot be copied: %s", err_text(err));
}

static bool is_old_snapshot(const char *path, raft_index index)
{
    struct raft_pos pos = {};
    uint64_t cluster = 0;
    const enum err err = dump_file_peek(path, &cluster, &pos);

    return err != ERR_NOT_FOUND && (err != 0 || pos.index < index);
}

/* The snapshotter and the applier remove these files. A new snapshot is renamed when it is
 * complete, so its first name is checked first. */
static enum err check_snapshots(struct eraser_job *j)
{
    const char *const paths[] = {j->c.dump_fresh_path, j->c.dump_path, j->c.incoming_path};

    for (unsigned i = 0; i < countof(paths); i++)
        if (is_old_snapshot(paths[i], j->index))
            return why_set(&j->why, ERR_AGAIN, "%.200s is an old snapshot; if it stays, restart the member", paths[i]);
    return 0;
}

/* raftd never removes these copies, because an operator may need them. */
static enum err check_kept_copies(const struct options *o, struct why *why)
{
    const struct {
        const char *top, *directory, *pattern;
    } places[] = {
        {o->datadir, "", "recover-*"},         {o->etcd_dir, "", "raftd-data.old-*"},
        {o->etcd_dir, "/member/snap", "*db*"}, {o->etcd_dir, "/member/wal", "*.wal*"},
        {o->etcd_wal_dir, "", "*.wal*"},
    };

    for (unsigned i = 0; i < countof(places); i++) {
        struct path found;

        if (places[i].top == NULL)
            continue;
        const struct path directory = path_add(places[i].top, places[i].directory);
        const enum err err = dir_find(directory.text, places[i].pattern, &found);
        if (err == 0)
            return why_set(why, ERR_EXISTS, "%.200s is an old copy of the data; delete it", found.text);
        if (err != ERR_NOT_FOUND)
            return why_set(why, err, "%.200s cannot be read: %s", directory.text, err_text(err));
    }
    return 0;
}

static enum err finish(struct eraser_job *j)
{
    enum err err = check_snapshots(j);

    if (err == 0)
        err = check_kept_copies(j->c.options, &j->why);
    if (err != 0)
        return err;
    FAILPOINT("erasure-finishing");
    err = datadir_record_erased(j->c.datadir, j->revision);
    return err == 0 ? 0 : why_set(&j->why, err, "the file \"erased\" cannot be written: %s", err_text(err));
}

static void eraser_work(void *job)
{
    struct eraser_job *j = job;

    j->err = 0;
    switch (j->step) {
    case ERASER_NOTHING:
    case ERASER_BEGIN:
        break;
    case ERASER_COPY:
        j->err = open_copy(j);
        break;
    case ERASER_FOLLOW:
        j->err = log_apply_to_copy(
            &(struct log_apply){.log = j->c.log, .kv = j->copy, .last = j->reached, .cancel = j->c.cancel}, &j->why);
        break;
    case ERASER_CLOSE:
        kv_copy_close(j->c.kv, j->copy);
        j->copy = NULL;
        break;
    case ERASER_SYNC:
        j->err = kv_store_sync(j->c.kv, &j->reached);
        why_printf(&j->why, "the store cannot be synced: %s", err_text(j->err));
        break;
    case ERASER_FINISH:
        j->err = finish(j);
        break;
    }
}

/* ---- results ---- */

/* The applier stops while it applies the rest, so the rounds go on as long as they get shorter. */
static void followed(struct shared *s, struct eraser_job *j, raft_time took)
{
    s->erasure.copied = MAX(s->erasure.copied, j->reached); /* a rollback may have come between */
    if (took <= ERASER_LAST_ROUND_MS || took >= j->last_round_ms)
        erasure_enter(s, ERASURE_SWAP);
    j->last_round_ms = took;
}

/* Returns the index up to which the leader can compact its log so that no responding peer needs a
 * snapshot. A peer that stays behind the erasure for long is not considered. */
static raft_index limit_for_peers(const struct shared *s, raft_time now)
{
    const bool is_patient = now < s->erasure.began_at + ERASER_PEER_WAIT_MS;
    raft_index limit = UINT64_MAX;

    for (const struct peer *p = s->peers; p < s->peers + RAFT_MEMBERS_MAX; p++) {
        struct raft_progress progress;

        if (p->id == 0 || !raft_progress(s->raft, now, p->id, &progress) || !progress.active)
            continue;
        const raft_index has = MAX(progress.match, p->out.begun ? p->out.id.pos.index : 0);
        if (has >= s->erasure.index || is_patient)
            limit = MIN(limit, has);
    }
    return limit;
}

/* The writer has to copy the entries that remain, so as few as possible do. */
static void cut_log(struct shared *s, raft_time now, raft_index synced)
{
    const raft_index limit = limit_for_peers(s, now);
    const raft_index target = MIN(MIN(synced, limit), raft_applied_index(s->raft));

    if (target < s->erasure.index) {
        s->erasure.retry_at = now + ERASER_POLL_MS;
        return;
    }
    raft_compact(s->raft, target, 0);
    erasure_enter(s, ERASURE_LOG);
}

static void finished(struct shared *s, const struct eraser_job *j)
{
    s->erasure.done = j->revision;
    erasure_enter(s, ERASURE_IDLE);
    log_info("old values erased: revision=%" PRIu64, j->revision);
}

static void eraser_failed(struct shared *s, raft_time now, const struct eraser_job *j)
{
    struct erasure *e = &s->erasure;

    if (j->step == ERASER_COPY)
        e->has_copy = false;
    if (j->step == ERASER_COPY && j->err == ERR_CORRUPT)
        integrity_quarantine(s, "corruption was found while the store was copied");
    if (j->err == ERR_STOPPED || (j->err == ERR_AGAIN && now < e->began_at + ERASER_SNAPSHOT_WAIT_MS))
        e->retry_at = now + ERASER_POLL_MS;
    else
        erasure_fail(s, now, now - j->began_at, j->step == ERASER_FOLLOW ? ERASURE_COPY : e->stage, &j->why);
}

static void eraser_done(struct shared *s, raft_time now, void *job)
{
    struct eraser_job *j = job;
    struct erasure *e = &s->erasure;

    if (j->err != 0) {
        eraser_failed(s, now, j);
        return;
    }
    switch (j->step) {
    case ERASER_NOTHING:
    case ERASER_BEGIN:
        break;
    case ERASER_COPY:
        e->copy = j->copy;
        j->last_round_ms = RAFT_NEVER;
        erasure_enter(s, ERASURE_FOLLOW);
        break;
    case ERASER_FOLLOW:
        followed(s, j, now - j->began_at);
        break;
    case ERASER_CLOSE:
        e->has_copy = false;
        e->copy = NULL;
        e->began_at = now;
        break;
    case ERASER_SYNC:
        cut_log(s, now, j->reached);
        break;
    case ERASER_FINISH:
        finished(s, j);
        break;
    }
}

/* The applier may have ended the swap after this task's last step. */
static void eraser_clear(void *job)
{
    struct eraser_job *j = job;

    if (j->copy != NULL)
        kv_copy_close(j->c.kv, j->copy);
}

const struct task_ops eraser_ops = {
    .name = "eraser",
    .job_size = sizeof(struct eraser_job),
    .clear = eraser_clear,
    .due = eraser_due,
    .take = eraser_take,
    .work = eraser_work,
    .done = eraser_done,
};

/* retainer.c -- the task of a leader that raises the compact revision, by
 * COMMAND_AUTO_COMPACT: for what is older than -history-time, beyond -history-size, or more than
 * the members have room for (state/retention.h).
 *
 * It has one entry in flight, and proposes none while there is nothing to drop. It asks the store
 * as of the last commit; what was applied since is left to the next look. */
#include <sys/param.h>

#include "base/check.h"
#include "base/err.h"
#include "base/logger.h"
#include "server/state/shared.h"
#include "server/task.h"
#include "server/tasks/limits.h"
#include "store/kv/history/kv_history.h"
#include "store/kv/kv_store.h"
#include "wire/command.h"

struct retainer_job {
    struct task_context c;
    uint64_t now_ms;  /* the cluster's time */
    bool is_steady;   /* that is fit to tell the age of changes */
    uint64_t time_ms; /* -history-time; 0: no limit */
    struct history_bound size, capacity;
    uint64_t oversize;           /* a revision of more bytes outlasts `size` for a while */
    raft_index compact_revision; /* at first the present one */
    bool is_wanted;              /* an entry with that compact revision */
    struct history_bound cause;  /* of that compact revision; no member: the options */
    bool wants_top_writer, has_top_writer;
    struct history_top_writer top_writer;
    struct entry *entry;
    enum err err;
};

static void retainer_clear(void *job)
{
    struct retainer_job *j = job;

    entry_unref(j->entry);
}

/* Whether the changes of the store's revision are not kept, so that no watch can begin there. An
 * entry with the present compact revision then makes an empty revision. */
static bool lacks_last_revision(const struct metadata *m)
{
    return m->first > m->store_revision;
}

static bool may_propose(const struct shared *s)
{
    const struct retention *r = &s->retention;

    if (!raft_is_leader(s->raft) || !metadata_has_history(&s->store.metadata))
        return false;
    if (shared_is_ending(s) || integrity_is_quarantined(s))
        return false;
    if (r->led_in != raft_current_term(s->raft))
        return false; /* the figures are those of an earlier term */
    return r->proposed_in != raft_current_term(s->raft) || r->proposed <= s->store.applied;
}

/* Whether another look may find more to drop than the last one. */
static bool may_find_more(const struct shared *s)
{
    const struct retention *r = &s->retention;

    if (s->store.published != r->checked)
        return true;
    return retention_capacity(s).bytes < r->checked_capacity || retention_size(s).bytes < r->checked_size;
}

static raft_time retainer_due(const struct shared *s, unsigned)
{
    const struct retention *r = &s->retention;
    const struct metadata *m = &s->store.metadata;

    if (!may_propose(s))
        return RAFT_NEVER;
    if (lacks_last_revision(m) || retention_is_displaced(s))
        return r->next_at;
    if (m->kept.bytes == 0)
        return RAFT_NEVER;
    if (retention_is_exceeded(s) && may_find_more(s))
        return r->next_at;
    return MAX(r->ages_at, r->next_at);
}

/* A clock that is ahead for a moment must not make the history old. */
static void read_time(struct shared *s, raft_time now, struct retainer_job *j)
{
    const uint64_t time_ms = s->retention.time_ms;
    const raft_time needed_ms = time_ms != 0 ? MIN(time_ms, RETAINER_STEADY_MS) : RETAINER_STEADY_MS;

    j->now_ms = clocks_time(&s->clocks, now, s->envelopes.wall_ms(s->envelopes.clock));
    j->is_steady = clocks_steady_ms(&s->clocks, now, j->now_ms) >= needed_ms;
}

static void retainer_take(struct shared *s, raft_time now, void *job)
{
    struct retainer_job *j = job;
    struct retention *r = &s->retention;

    CHECK(j->entry == NULL);
    retention_review_reports(s, now); /* a deletion may just have raised the ceilings */
    j->time_ms = r->time_ms;
    read_time(s, now, j);
    j->size = retention_size(s);
    j->oversize = r->size != 0 ? MIN(r->size, r->revision_max) : r->revision_max;
    j->capacity = retention_capacity(s);
    j->compact_revision = s->store.metadata.compact_revision;
    j->is_wanted = lacks_last_revision(&s->store.metadata);
    j->cause = (struct history_bound){};
    j->wants_top_writer = now >= r->top_writer_at;
    j->has_top_writer = false;
    r->checked = s->store.published;
    r->checked_capacity = j->capacity.bytes;
    r->checked_size = j->size.bytes;
    r->ages_at =
        now + (r->time_ms != 0 ? MIN(r->time_ms / RETAINER_AGE_POLLS, RETAINER_AGE_POLL_MS) : RETAINER_AGE_POLL_MS);
    if (retention_is_displaced(s))
        retention_begin_freeing(s, now);
    r->displaced_in = 0;
}

/* ---- which compact revision ---- */

/* A compact revision that leaves at most `bytes`. The slack costs no revision that reaches into
 * it. */
static enum err compact_revision_within(struct kv_read_txn *t, uint64_t bytes, raft_index *out)
{
    struct history_revision overhang;
    enum err err = kv_history_compact_revision_for_size(t, bytes, out);

    if (err != 0 || kv_read_txn_metadata(t)->kept.bytes <= bytes)
        return err;
    err = kv_history_overhang(t, bytes - bytes / RETAINER_SLACK_PART, &overhang);
    if (err == 0)
        *out = MAX(*out, overhang.revision);
    return err;
}

/* A time that is far ahead comes from a wrong clock, and must not keep a revision for ever. */
static bool is_recent(const struct retainer_job *j, uint64_t time_ms)
{
    return !j->is_steady || MAX(time_ms, j->now_ms) - MIN(time_ms, j->now_ms) < RETAINER_OVERSIZE_MS;
}

/* The oldest recent revision that is oversize; ERR_NOT_FOUND: there is none. Such a one
 * lies across a multiple of the size, counted from the history's end. */
static enum err find_oversize(const struct retainer_job *j, struct kv_read_txn *t, raft_index *out)
{
    const uint64_t size = j->oversize;

    for (uint64_t sizes = (kv_read_txn_metadata(t)->kept.bytes - 1) / size; sizes > 0; sizes--) {
        struct history_revision overhang;
        enum err err = kv_history_overhang(t, sizes * size, &overhang);

        if (err != 0)
            return err;
        if (overhang.bytes > size && is_recent(j, overhang.time_ms)) {
            *out = overhang.revision;
            return 0;
        }
    }
    return ERR_NOT_FOUND;
}

static enum err compact_revision_for_size(const struct retainer_job *j, struct kv_read_txn *t, raft_index *out)
{
    enum err err = 0;

    if (kv_read_txn_metadata(t)->kept.bytes <= j->size.bytes)
        return 0;
    err = find_oversize(j, t, out);
    return err == ERR_NOT_FOUND ? compact_revision_within(t, j->size.bytes, out) : err;
}

static enum err choose_compact_revision(struct retainer_job *j, struct kv_read_txn *t)
{
    raft_index by_time = 0, by_size = 0, by_space = 0;
    enum err err = compact_revision_within(t, j->capacity.bytes, &by_space);

    if (err == 0)
        err = compact_revision_for_size(j, t, &by_size);
    if (err == 0 && j->time_ms != 0 && j->is_steady)
        err = kv_history_compact_revision_for_age(t, (struct history_age){j->now_ms, j->time_ms}, &by_time);
    if (err != 0)
        return err;
    const raft_index by_bytes = MAX(by_size, by_space);
    if (MAX(by_time, by_bytes) <= j->compact_revision)
        return 0;
    j->compact_revision = MAX(by_time, by_bytes);
    j->is_wanted = true;
    if (by_bytes <= by_time)
        return 0;
    j->cause = by_space > by_size ? j->capacity : j->size;
    j->has_top_writer = j->wants_top_writer && kv_history_find_top_writer(t, &j->top_writer) == 0;
    return 0;
}

static enum err look(struct retainer_job *j)
{
    struct kv_read_txn *t = NULL;
    enum err err = kv_read_txn_open(j->c.kv, &t);

    /* The format upgrade may be applied, but not published yet. */
    if (err == 0 && metadata_has_history(kv_read_txn_metadata(t)))
        err = choose_compact_revision(j, t);
    kv_read_txn_close(t);
    return err;
}

static void retainer_work(void *job)
{
    struct retainer_job *j = job;

    j->err = look(j);
    if (j->is_wanted)
        j->entry = envelopes_entry(
            j->c.envelopes, &(struct command){.op = COMMAND_AUTO_COMPACT, .compact_revision = j->compact_revision});
}

/* ---- the proposal ---- */

static void log_want_of_space(struct shared *s, raft_time now, const struct retainer_job *j)
{
    struct retention *r = &s->retention;
    const struct member *poorest = membership_find(&s->membership, j->cause.member);

    if (now < r->space_logged_until)
        return;
    r->space_logged_until = now + RETAINER_SPACE_LOG_MS;
    log_warn("the history is shortened for want of space: member=%s floor=%llu affordable-bytes=%llu",
             poorest != NULL ? poorest->name : s->self.name, (unsigned long long)j->compact_revision,
             (unsigned long long)j->cause.bytes);
}

/* False: not now. */
static bool propose(struct shared *s, raft_time now, struct retainer_job *j)
{
    struct retention *r = &s->retention;
    const raft_index index = shared_propose(s, now, j->entry, NULL);

    if (index == 0)
        return false;
    j->entry = NULL;
    r->proposed = index;
    r->proposed_in = raft_current_term(s->raft);
    if (j->has_top_writer) {
        r->top_writer = j->top_writer;
        r->top_writer_at = now + RETAINER_TOP_WRITER_MS;
    }
    if (j->cause.member != 0) {
        r->shortened_for = j->cause.member;
        retention_begin_freeing(s, now);
        log_want_of_space(s, now, j);
    }
    return true;
}

static void retainer_done(struct shared *s, raft_time now, void *job)
{
    struct retainer_job *j = job;
    bool must_repeat = j->err != 0 && j->err != ERR_CORRUPT;

    if (j->err == ERR_CORRUPT)
        integrity_found_history_corruption(s, s->store.metadata.first);
    if (j->entry != NULL && !propose(s, now, j))
        must_repeat = true;
    entry_unref(j->entry);
    j->entry = NULL;
    s->retention.next_at = now + RETAINER_PAUSE_MS;
    if (must_repeat)
        s->retention.ages_at = 0;
}

const struct task_ops retainer_ops = {
    .name = "retainer",
    .job_size = sizeof(struct retainer_job),
    .clear = retainer_clear,
    .due = retainer_due,
    .take = retainer_take,
    .work = retainer_work,
    .done = retainer_done,
};

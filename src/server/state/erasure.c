#include "server/state/erasure.h"

#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#include "base/logger.h"
#include "server/state/shared.h"
#include "store/disk/limits.h"

/* If the store was lost, or replaced by an older one, the record proves nothing. */
void erasure_init(struct shared *s, raft_index recorded)
{
    s->erasure = (struct erasure){.done = recorded <= s->store.metadata.erased ? recorded : 0};
}

bool erasure_is_pending(const struct shared *s)
{
    return s->erasure.done < s->store.metadata.erased;
}

static uint64_t required_space(const struct shared *s)
{
    return 2 * (s->store.bytes + s->store.metadata.kept.bytes) + 2 * DUMP_FILE_RESERVE;
}

bool erasure_has_space(const struct shared *s)
{
    return s->space.measured.disk_left >= required_space(s);
}

/* Writes are more important than the copy, which fails without its entries and is repeated. */
raft_index erasure_log_limit(const struct shared *s)
{
    if (!s->erasure.has_copy || space_budget(s).log_is_short)
        return UINT64_MAX;
    return s->erasure.copied;
}

void erasure_enter(struct shared *s, enum erasure_stage stage)
{
    struct erasure *e = &s->erasure;

    e->stage = stage;
    e->retry_at = 0;
    if (stage > e->failed_stage || stage == ERASURE_IDLE) /* a retry is no progress yet */
        e->failure = (struct why){};
}

void erasure_fail(struct shared *s, raft_time now, raft_time took, enum erasure_stage stage, const struct why *why)
{
    struct erasure *e = &s->erasure;

    if (strcmp(why->text, e->failure.text) != 0)
        log_warn("the erasure cannot continue: revision=%" PRIu64 " reason=\"%s\"", e->revision, why->text);
    e->failed_stage = e->stage;
    e->stage = stage;
    e->retry_at = now + snapshot_retry_delay(took);
    e->failure = *why;
}

/* ---- reports ---- */

/* The result is empty unless the erasure needs an operator, or has just failed. */
static struct why find_obstacle(const struct shared *s)
{
    const struct erasure *e = &s->erasure;
    struct why why = {};

    if (!erasure_is_pending(s))
        return why;
    if (integrity_is_quarantined(s))
        why_printf(&why, "its store is quarantined");
    else if (e->stage == ERASURE_COPY && !e->has_copy && !erasure_has_space(s))
        why_printf(&why, "copying the store needs %" PRIu64 " MiB of free disk space; free disk space, or delete keys",
                   howmany(required_space(s), UINT64_C(1) << 20));
    else
        why = e->failure;
    return why;
}

/* Such a member may never learn of an erasure. */
static bool cannot_apply(const struct shared *s)
{
    return integrity_is_quarantined(s) || s->space.retry_apply_at != 0 || s->space.retry_write_at != 0;
}

void erasure_describe(const struct shared *s, struct about *about)
{
    about->erased = s->erasure.done;
    about->is_erasure_blocked = cannot_apply(s);
    if (erasure_is_pending(s) && find_obstacle(s).text[0] != '\0')
        about->is_erasure_blocked = true;
}

/* A member from which this leader has never heard may well have finished. */
static const struct member *find_laggard(const struct shared *s)
{
    const struct members *all = &s->membership.latest;

    for (const struct member *m = all->list; m < all->list + all->count; m++) {
        const struct peer *p = peer_find(s, m->id);

        if (p != NULL && p->about.store_format != 0 && p->about.erased < s->store.metadata.erased)
            return m;
    }
    return NULL;
}

void erasure_add_condition(const struct shared *s, struct conditions *out)
{
    const struct member *laggard = raft_is_leader(s->raft) ? find_laggard(s) : NULL;
    const raft_index revision = s->store.metadata.erased;
    const struct why obstacle = find_obstacle(s);

    if (obstacle.text[0] != '\0')
        conditions_raise(out, CONDITION_ERASURE_BLOCKED,
                         "this member cannot erase the values replaced up to revision %" PRIu64 ": %s", revision,
                         obstacle.text);
    if (laggard != NULL || erasure_is_pending(s))
        conditions_raise(out, CONDITION_ERASURE_PENDING,
                         "%s has not yet erased the values replaced up to revision %" PRIu64
                         "; it does so by itself while it runs",
                         laggard != NULL ? laggard->name : "this member", revision);
}

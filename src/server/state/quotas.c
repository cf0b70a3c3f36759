#include "server/state/quotas.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>

#include "base/check.h"
#include "server/state/limits.h"
#include "server/state/shared.h"

static bool is_current(const struct shared *s)
{
    if (s->quotas.term != raft_current_term(s->raft))
        return false;
    return raft_is_leader(s->raft);
}

quota_set quotas_full(const struct shared *s, quota_set wanted)
{
    const quota_set full = wanted & s->quotas.full;

    return full != 0 && is_current(s) ? full : 0;
}

quota_set quotas_reject(struct shared *s, quota_set wanted)
{
    struct quotas *q = &s->quotas;
    const quota_set full = quotas_full(s, wanted);

    for (unsigned i = 0; i < q->list.count; i++)
        if ((full & quota_bit(i)) != 0)
            q->rejections[i]++;
    return full;
}

quota_set quotas_reject_move(struct shared *s, quota_set wanted)
{
    struct quotas *q = &s->quotas;
    const quota_set full = quotas_full(s, wanted);
    quota_set grown = 0;

    for (unsigned i = 0; i < q->list.count; i++) {
        if ((full & quota_bit(i)) == 0)
            continue;
        if (q->ceiling[i] == 0)
            q->ceiling[i] = q->bytes[i];
        if (q->bytes[i] > q->ceiling[i])
            grown |= quota_bit(i);
    }
    return quotas_reject(s, grown);
}

/* ---- the bound ---- */

static uint64_t warning_bytes(const struct quota *quota)
{
    return howmany(quota->max_bytes * QUOTA_WARNING_PERCENT, 100);
}

static bool may_have_reached_threshold(const struct quotas *q, unsigned i)
{
    const struct quota *quota = &q->list.items[i];
    const uint64_t threshold = q->bytes[i] < warning_bytes(quota) ? warning_bytes(quota) : quota->max_bytes;

    return q->bytes[i] + q->growth[i] >= threshold;
}

bool quotas_may_reach(const struct shared *s, unsigned position, uint64_t added)
{
    const struct quotas *q = &s->quotas;
    const bool is_bounded = is_current(s) && (q->measured & ~q->in_round & quota_bit(position)) != 0;

    return !is_bounded || q->bytes[position] + q->growth[position] + added >= q->list.items[position].max_bytes;
}

static void find_urgent(struct quotas *q)
{
    quota_set doubtful = ~q->measured;

    for (unsigned i = 0; i < q->list.count; i++)
        if (may_have_reached_threshold(q, i))
            doubtful |= quota_bit(i);
    q->urgent = doubtful & q->changed;
}

/* Records that these prefixes may have any size. */
static void lose_track(struct quotas *q, quota_set lost)
{
    for (unsigned i = 0; i < q->list.count; i++) {
        if ((lost & quota_bit(i)) == 0)
            continue;
        q->growth[i] = q->list.items[i].max_bytes;
        q->changed |= quota_bit(i);
    }
}

static uint64_t growth_of(const struct key_change *change)
{
    const uint64_t size = record_plain_size(&change->record);

    if (change->kind != KEY_SET)
        return 0;
    if (!record_exists(&change->previous))
        return change->record.key.size + size;
    return size - MIN(size, record_plain_size(&change->previous));
}

static void add_change(struct quotas *q, const struct key_change *change)
{
    const quota_set matches = quota_list_match(&q->list, change->record.key);

    q->changed |= matches;
    for (unsigned i = 0; i < q->list.count; i++)
        if ((matches & quota_bit(i)) != 0)
            q->growth[i] += growth_of(change);
}

static void add_changes(struct quotas *q, const struct changes *changes)
{
    struct key_change change;
    size_t at = 0;

    while (changes_next(changes, &at, &change))
        if (!change.record.is_lease)
            add_change(q, &change);
}

void quotas_record_changes(struct shared *s, const struct changes *changes)
{
    struct quotas *q = &s->quotas;

    if (q->list.count == 0 || !is_current(s))
        return;
    if (changes->unlisted != 0 || changes->list.size > QUOTA_CHANGES_BYTES_MAX)
        lose_track(q, ~(quota_set)0);
    else
        add_changes(q, changes);
    find_urgent(q);
}

/* ---- rounds ---- */

static raft_time round_due(const struct shared *s)
{
    const struct quotas *q = &s->quotas;

    if (!is_current(s))
        return 0;
    if (q->in_round != 0)
        return s->store.published >= q->awaited ? 0 : RAFT_NEVER;
    if (q->urgent != 0)
        return q->rested_at - MIN(q->rested_at, QUOTA_CREDIT_MS);
    return q->changed != 0 ? q->routine_at : RAFT_NEVER;
}

raft_time quotas_due(const struct shared *s)
{
    if (!raft_is_leader(s->raft) || !availability_has_applied_own_term(s))
        return RAFT_NEVER;

    const raft_time due = round_due(s);
    if (due == RAFT_NEVER) /* each unlock asks, and the gate costs more than the rest */
        return RAFT_NEVER;
    return availability_for(s, USE_LOCAL_READ) == SERVICE_OK ? due : RAFT_NEVER;
}

static void begin_term(struct quotas *q, raft_term term)
{
    q->term = term;
    q->measured = 0;
    q->full = 0;
    q->in_round = 0;
    lose_track(q, ~(quota_set)0);
    find_urgent(q);
}

static void begin_round(struct shared *s, raft_time now)
{
    struct quotas *q = &s->quotas;

    q->is_routine = now >= q->routine_at;
    q->in_round = q->is_routine ? q->changed : q->urgent;
    CHECK(q->in_round != 0);
    for (unsigned i = 0; i < q->list.count; i++)
        if ((q->in_round & quota_bit(i)) != 0)
            q->growth[i] = 0;
    q->changed &= ~q->in_round;
    q->urgent = 0;
    q->awaited = raft_applied_index(s->raft);
    s->store.wanted = MAX(s->store.wanted, q->awaited);
}

quota_set quotas_advance(struct shared *s, raft_time now)
{
    struct quotas *q = &s->quotas;

    if (!is_current(s))
        begin_term(q, raft_current_term(s->raft));
    if (q->in_round == 0)
        begin_round(s, now);
    return s->store.published >= q->awaited ? q->in_round : 0;
}

static void record_size(struct quotas *q, unsigned i, uint64_t bytes)
{
    q->scans[i]++;
    q->bytes[i] = bytes;
    q->measured |= quota_bit(i);
    if ((q->full & quota_bit(i)) == 0)
        q->ceiling[i] = 0;
    if (bytes >= q->list.items[i].max_bytes)
        q->full |= quota_bit(i);
    else
        q->full &= ~quota_bit(i);
}

static void pace(struct quotas *q, raft_time now, raft_time scan_ms)
{
    if (q->is_routine) {
        const raft_time interval_ms = MAX(QUOTA_ROUTINE_MS, QUOTA_ROUTINE_FACTOR * scan_ms);

        q->routine_at = now + MIN(interval_ms, QUOTA_ROUTINE_MAX_MS);
    } else {
        const raft_time pause_ms = QUOTA_PAUSE_MS + QUOTA_PAUSE_FACTOR * scan_ms;

        q->rested_at = MIN(MAX(q->rested_at, now) + pause_ms, now + QUOTA_PAUSE_MAX_MS);
    }
}

void quotas_end_round(struct shared *s, raft_time now, const struct quota_round *round)
{
    struct quotas *q = &s->quotas;

    for (unsigned i = 0; i < q->list.count; i++)
        if ((round->measured & quota_bit(i)) != 0)
            record_size(q, i, round->bytes[i]);
    lose_track(q, q->in_round & ~round->measured);
    q->in_round = 0;
    find_urgent(q);
    pace(q, now, round->scan_ms);
}

/* ---- reports ---- */

struct quota_status quotas_status(const struct shared *s, unsigned position)
{
    const struct quotas *q = &s->quotas;

    CHECK(position < q->list.count);
    return (struct quota_status){.is_measured = is_current(s) && (q->measured & quota_bit(position)) != 0,
                                 .bytes = q->bytes[position],
                                 .scans = q->scans[position],
                                 .rejections = q->rejections[position]};
}

void quotas_add_condition(const struct shared *s, struct conditions *out)
{
    const struct quota_list *list = &s->quotas.list;
    const struct quota *fullest = NULL;
    uint64_t max_percent = 0;
    unsigned count = 0;
    char others[64] = "";

    for (unsigned i = 0; i < list->count; i++) {
        const struct quota_status status = quotas_status(s, i);
        const uint64_t percent = 100 * status.bytes / list->items[i].max_bytes;

        if (!status.is_measured || percent < QUOTA_WARNING_PERCENT)
            continue;
        count++;
        if (percent <= max_percent)
            continue;
        max_percent = percent;
        fullest = &list->items[i];
    }
    if (fullest == NULL)
        return;
    if (count > 1)
        snprintf(others, sizeof others, " (the fullest of %u from %u%%)", count, QUOTA_WARNING_PERCENT);
    conditions_raise(out, CONDITION_PREFIX_NEARLY_FULL,
                     "the prefix %.200s uses %" PRIu64 "%% of its quota%s%s; delete keys, or raise -max-prefix-size; "
                     "raftctl du shows all quotas",
                     quota_name(fullest).text, max_percent, others, max_percent >= 100 ? ", so it cannot grow" : "");
}

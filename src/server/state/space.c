#include "server/state/space.h"

#include <stdatomic.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/logger.h"
#include "server/state/limits.h"
#include "server/state/shared.h"

static const struct cost no_cost;

static uint64_t minus(uint64_t a, uint64_t b)
{
    return a > b ? a - b : 0;
}

/* ---- the budget ---- */

/* The log may have lost the entries of a promise. */
static struct cost still_promised(const struct shared *s, struct space_promise promise)
{
    return MIN(promise.last, raft_last_index(s->raft)) > s->store.applied ? promise.cost : no_cost;
}

struct cost space_in_flight(const struct shared *s)
{
    const uint64_t applied = minus(s->store.bytes, s->space.measured.used);
    struct cost sum = cost_sum(s->requests.new_writes.cost, (struct cost){.stored = applied, .written = applied});

    sum = cost_sum(sum, still_promised(s, s->space.promises.older));
    return cost_sum(sum, still_promised(s, s->space.promises.newer));
}

/* A member with less space is full. */
static uint64_t min_space(const struct space *space)
{
    return MAX(MIN(space->largest, space->measured.for_all_sets / SPACE_FULL_PART), SPACE_FULL_MIN_BYTES);
}

static void budget_member(const struct space *space, struct space_budget *b)
{
    const uint64_t wanted = min_space(space);

    b->is_full = space->was_full;
    b->is_exhausted = space->retry_write_at != 0 || space->retry_apply_at != 0;
    b->lacks_space = b->is_full || b->is_exhausted;
    b->lacks_ballast = space->measured.lacks_ballast;
    b->is_at_limit = space->measured.for_set < space->measured.on_disk;
    /* Near the limit the state must not change with each page that is freed. */
    b->full_below = space->was_full ? wanted + wanted / 2 : wanted;
}

/* New values need the disk more urgently than old entries. */
static void budget_log(const struct shared *s, struct space_budget *b)
{
    const bool write_failed = s->space.retry_write_at != 0;
    const uint64_t of_disk = write_failed ? SPACE_LOG_MIN_BYTES : MAX(s->space.log_share, SPACE_LOG_MIN_BYTES);
    const bool exceeds_option = s->log.bytes > s->log.max_bytes / 8 * 9; /* by an eighth */

    b->for_log = MIN(of_disk, s->log.max_bytes);
    b->log_is_short = b->for_log < s->log.max_bytes;
    b->log_burst = MAX(s->space.log_share / SPACE_BURST_PART, SPACE_BURST_MIN_BYTES);
    b->entry_bytes = s->log.entries == 0 ? 0 : s->log.bytes / s->log.entries;
    b->log_deletes_at_once = b->lacks_space || b->log_is_short || exceeds_option;
    b->log_returns_pages = s->space.measured.disk_left < SPACE_DISK_LOW_BYTES;
}

/* A short log that has half as much again as it may grows faster than its old entries are deleted.
 * Sets wait, to leave space for deletes. The log of a quarantined store is not compacted. */
static bool log_outruns_compaction(const struct shared *s, const struct space_budget *b)
{
    if (!b->log_is_short || integrity_is_quarantined(s))
        return false;
    return s->log.bytes > b->for_log + b->for_log / 2;
}

static void budget_writes(const struct shared *s, struct space_budget *b)
{
    const struct space *space = &s->space;

    /* Reads wait for a deletion that was answered, so it must be sure to find space. */
    b->takes_deletes = !b->is_exhausted && !b->lacks_ballast;
    b->takes_sets = b->takes_deletes && !log_outruns_compaction(s, b);
    b->for_set = space->measured.for_set;
    b->on_disk = space->measured.on_disk;
    b->commits_early = space->apply_max != 0 || space->txn_is_large;
}

/* One large entry makes the average far too high. But the entries from before the start have no
 * promise. */
static uint64_t unapplied_bytes(const struct shared *s, const struct space_budget *b)
{
    const uint64_t by_average = minus(raft_last_index(s->raft), s->store.applied) * b->entry_bytes;
    const bool are_promised = s->space.first_promised != 0 && s->space.first_promised <= s->store.applied + 1;

    return are_promised ? MIN(by_average, space_in_flight(s).logged) : by_average;
}

/* Each part may read those before it. */
struct space_budget space_budget(const struct shared *s)
{
    struct space_budget b = {};

    budget_member(&s->space, &b);
    budget_log(s, &b);
    budget_writes(s, &b);
    CHECK(b.takes_deletes || !b.takes_sets); /* S5 */
    CHECK(b.for_log <= s->log.max_bytes);    /* S7 */
    return b;
}

/* The history may take as much as is spare beside it, so it shrinks step by step while a disk
 * fills. Its growth does not depend on -max-db-size: old records take the place of live ones. */
static struct space_report budget_history(const struct shared *s)
{
    const struct space_budget b = space_budget(s);
    const uint64_t unapplied = unapplied_bytes(s, &b);
    const uint64_t spare = minus(b.on_disk, SPACE_SETS_RESERVED * s->space.largest + unapplied);
    /* on_disk is half of the free space, and may show some of these pages already. */
    const uint64_t coming = minus(space_in_flight(s).written / 2, unapplied);

    return (struct space_report){.capacity = MIN(spare, s->space.measured.beside_data),
                                 .growth = MAX(minus(spare, coming), MIN(spare, SPACE_SMALL_CHANGES_BYTES)) /
                                           SPACE_PAGE_OVERHEAD};
}

/* ---- the disks of a majority ---- */

/* As in struct kv_space. */
struct disk_space {
    uint64_t on_disk, for_delete;
};

static struct disk_space own_space(const struct shared *s)
{
    return (struct disk_space){s->space.measured.on_disk, s->space.measured.for_delete};
}

/* It follows from the growth that the follower reports (budget_history), which is 0 shortly before
 * its disk is full. One that has never reported counts as having room. */
static struct disk_space follower_space(const struct shared *s, const struct peer *p, const struct raft_progress *state)
{
    const uint64_t growth = p->space.counts_until != 0 ? p->space.theirs.growth : UINT64_MAX;
    const uint64_t spare = MIN(growth, UINT64_MAX / 8) * SPACE_PAGE_OVERHEAD;
    const uint64_t unreported = state->full ? 0 : min_space(&s->space) + SPACE_PEER_RESERVE_BYTES;

    return (struct disk_space){spare + unreported, 2 * spare + SPACE_PEER_BALLAST_BYTES};
}

/* Keeps the most room first. This runs for every write, and qsort is slow for so few items. */
static void insert_space(struct disk_space *sorted, unsigned count, struct disk_space room)
{
    for (; count > 0 && sorted[count - 1].on_disk < room.on_disk; count--)
        sorted[count] = sorted[count - 1];
    sorted[count] = room;
}

/* The least room among this leader and the followers that it needs for a majority. The disk of a
 * member that does not answer is of no use. */
static struct disk_space majority_space(const struct shared *s)
{
    const struct members *all = &s->membership.latest;
    const raft_time now = s->requests.clock.now_us / 1000;
    struct disk_space min = own_space(s), followers[RAFT_MEMBERS_MAX] = {};
    unsigned count = 0;

    for (const struct member *m = all->list; m < all->list + all->count; m++) {
        const struct peer *p = m->role == RAFT_VOTER && m->id != s->self.id ? peer_find(s, m->id) : NULL;
        struct raft_progress state;

        if (p != NULL && raft_progress(s->raft, now, m->id, &state) && state.active)
            insert_space(followers, count++, follower_space(s, p, &state));
    }
    count = MIN(count, member_voters(all) / 2);
    for (unsigned i = 0; i < count; i++) {
        min.on_disk = MIN(min.on_disk, followers[i].on_disk);
        min.for_delete = MIN(min.for_delete, followers[i].for_delete);
    }
    CHECK(min.on_disk <= own_space(s).on_disk); /* S4 */
    CHECK(min.for_delete <= own_space(s).for_delete);
    return min;
}

/* ---- the facts ---- */

void space_init(struct shared *s, uint64_t largest)
{
    s->space = (struct space){.largest = largest, .log_share = UINT64_MAX};
}

void space_record_measurement(struct shared *s, const struct kv_space *measured)
{
    CHECK(measured->for_set <= measured->on_disk); /* S2, S8: the quota can only lower the offer */
    s->space.measured = *measured;
    s->retention.own = budget_history(s);
    atomic_store_explicit(&s->space.negligible, majority_space(s).on_disk / SPACE_NEGLIGIBLE_PART,
                          memory_order_relaxed);
}

/* A leader admits no more than fits. A follower has to stop its leader while it can still apply
 * what it has logged. */
static uint64_t space_after_backlog(const struct shared *s)
{
    const struct kv_space *m = &s->space.measured;

    return raft_is_leader(s->raft) ? m->for_set : MIN(m->for_set, minus(m->on_disk, space_in_flight(s).written / 2));
}

void space_record_check(struct shared *s, const struct kv_space *measured)
{
    bool is_full = false;

    space_record_measurement(s, measured);
    s->space.unmeasured = 0;
    /* Half of what the log has and could have: that holds while it grows, until the next look. */
    s->space.log_share = measured->disk_left / 2 + s->log.bytes / 2;
    is_full = space_after_backlog(s) < space_budget(s).full_below;
    if (is_full == s->space.was_full)
        return;
    s->space.was_full = is_full;
    space_changed(s);
    if (is_full)
        log_warn("little space is left on the disk or in the store, so another member should lead: member=%s",
                 s->self.name);
    else
        log_info("the disk and the store have space again: member=%s", s->self.name);
}

void space_record_freed(struct shared *s)
{
    if (s->space.was_full)
        s->space.check_at = 0;
}

void space_changed(struct shared *s)
{
    raft_set_full(s->raft, space_budget(s).lacks_space);
}

void space_promise(struct shared *s, raft_index index, struct cost cost)
{
    struct space_promises *p = &s->space.promises;

    if (s->space.first_promised == 0)
        s->space.first_promised = index;
    if (still_promised(s, p->older).logged == 0)
        *p = (struct space_promises){.older = p->newer};
    p->newer.cost = cost_sum(p->newer.cost, cost);
    p->newer.last = MAX(p->newer.last, index);
    if (raft_is_leader(s->raft))
        return;
    s->space.unmeasured += cost_per_file(cost);
    if (s->space.unmeasured > MAX(s->space.measured.on_disk / RETENTION_NEWS_PART, SPACE_PEER_RESERVE_BYTES))
        s->space.check_at = 0; /* the leader must know before it admits much more */
}

/* ---- one write ---- */

/* The bytes that a disk lacks for a write, after those that are `ahead` of it. A delete may take
 * half of what is left, so that there is always space for a smaller one. */
static uint64_t disk_lacks(struct disk_space room, struct cost cost, struct cost ahead)
{
    if (cost.written > 0)
        return 2 * minus(cost_per_file(cost_sum(cost, ahead)), room.on_disk);
    return minus(2 * (cost.logged + cost.copied) + ahead.logged + ahead.written + ahead.copied, room.for_delete);
}

static bool exceeds_limit(const struct space_budget *b, struct cost cost, struct cost ahead)
{
    return cost.stored > 0 && b->is_at_limit && cost.stored + ahead.stored > b->for_set;
}

static bool fits(const struct shared *s, struct cost cost, struct cost ahead)
{
    const struct space_budget b = space_budget(s);

    CHECK(cost.stored <= cost.written); /* S1; otherwise a put could pass for a delete (S5) */
    if (!b.takes_deletes)
        return false;
    if (cost.stored > 0 && (!b.takes_sets || !raft_quorum_has_space(s->raft)))
        return false;
    return !exceeds_limit(&b, cost, ahead) && disk_lacks(majority_space(s), cost, ahead) == 0;
}

bool space_has(const struct shared *s, struct cost cost)
{
    return fits(s, cost, space_in_flight(s));
}

bool space_allows(struct shared *s, struct cost cost)
{
    if (space_has(s, cost))
        return true;
    if (!s->space.was_full)
        s->space.check_at = 0;
    return false;
}

bool space_would_have(const struct shared *s, struct cost cost, int64_t earlier)
{
    const struct space_budget b = space_budget(s);
    const uint64_t added = (uint64_t)MAX(earlier, 0), freed = (uint64_t)MAX(-earlier, 0);
    /* on_disk is half of the free space, but the log need not keep the earlier entries. */
    const struct cost ahead = {.stored = added, .written = added / 2};

    cost.stored = minus(cost.stored, freed);
    if (fits(s, cost, ahead))
        return true;
    return !exceeds_limit(&b, cost, ahead) && retention_can_displace(s, disk_lacks(own_space(s), cost, ahead));
}

bool space_is_coming(const struct shared *s, raft_time now, struct cost cost)
{
    const struct space_budget b = space_budget(s);

    if (now < s->space.compacting_until || fits(s, cost, no_cost))
        return true;
    if (b.on_disk < b.full_below && retention_is_short_alone(s))
        return true; /* this leader hands over */
    return !exceeds_limit(&b, cost, no_cost) && retention_frees_space(s, now);
}

bool space_take_from_history(struct shared *s, struct cost cost)
{
    const struct space_budget b = space_budget(s);

    return !exceeds_limit(&b, cost, no_cost) &&
           retention_displace(s, disk_lacks(own_space(s), cost, space_in_flight(s)));
}

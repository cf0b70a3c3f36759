#include "server/state/space.h"

#include <sys/param.h>

#include "base/logger.h"
#include "server/state/limits.h"
#include "server/state/shared.h"

static uint64_t minus(uint64_t a, uint64_t b)
{
    return a > b ? a - b : 0;
}

/* ---- the budget ---- */

/* The log may have lost the entries of a promise. */
static uint64_t still_promised(const struct shared *s, struct space_promise promise)
{
    return MIN(promise.last, raft_last_index(s->raft)) > s->store.applied ? promise.bytes : 0;
}

static void budget_member(const struct space *space, struct space_budget *b)
{
    const uint64_t wanted =
        MAX(MIN(space->largest, space->measured.for_all_sets / SPACE_FULL_PART), SPACE_FULL_MIN_BYTES);

    b->is_full = space->was_full;
    b->is_exhausted = space->retry_write_at != 0 || space->retry_apply_at != 0;
    b->lacks_room = b->is_full || b->is_exhausted;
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
    b->log_deletes_at_once = b->lacks_room || b->log_is_short || exceeds_option;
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
    const uint64_t promised = still_promised(s, space->promises.older) + still_promised(s, space->promises.newer);
    const uint64_t applied_since = minus(s->store.bytes, space->measured.used);

    /* Reads wait for a deletion that was answered, so it must be sure to find space. */
    b->takes_deletes = !b->is_exhausted && !b->lacks_ballast;
    b->takes_sets = b->takes_deletes && !log_outruns_compaction(s, b);
    b->for_set = space->measured.for_set;
    b->on_disk = space->measured.on_disk;
    b->in_flight = s->requests.batched_bytes + promised + applied_since;
    b->commits_early = space->apply_most != 0 || space->txn_is_large;
}

/* The history may take as much as is spare beside it, so it shrinks step by step while a disk
 * fills. Its growth does not depend on -max-db-size: old records take the place of live ones. */
static void budget_history(const struct shared *s, struct space_budget *b)
{
    const uint64_t unapplied = minus(raft_last_index(s->raft), s->store.applied) * b->entry_bytes;
    const uint64_t spare = minus(b->on_disk, SPACE_SETS_RESERVED * s->space.largest + unapplied);

    b->history.capacity = MIN(spare, s->space.measured.beside_data);
    b->history.growth = spare / SPACE_PAGE_OVERHEAD;
}

/* Each part may read those before it. */
struct space_budget space_budget(const struct shared *s)
{
    struct space_budget b = {.is_full = false};

    budget_member(&s->space, &b);
    budget_log(s, &b);
    budget_writes(s, &b);
    budget_history(s, &b);
    return b;
}

/* ---- the facts ---- */

void space_init(struct shared *s, uint64_t largest)
{
    s->space = (struct space){.largest = largest, .log_share = UINT64_MAX};
}

void space_note(struct shared *s, const struct kv_space *measured)
{
    s->space.measured = *measured;
    s->retention.own = space_budget(s).history;
}

void space_note_look(struct shared *s, const struct kv_space *measured)
{
    bool is_full = false;

    space_note(s, measured);
    /* Half of what the log has and could have: that holds while it grows, until the next look. */
    s->space.log_share = measured->disk_left / 2 + s->log.bytes / 2;
    is_full = measured->for_set < space_budget(s).full_below;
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

void space_note_freed(struct shared *s)
{
    if (s->space.was_full)
        s->space.look_at = 0;
}

void space_changed(struct shared *s)
{
    raft_set_full(s->raft, space_budget(s).lacks_room);
}

void space_promise(struct shared *s, raft_index index, uint64_t bytes)
{
    struct space_promises *p = &s->space.promises;

    if (bytes == 0)
        return;
    if (still_promised(s, p->older) == 0)
        *p = (struct space_promises){.older = p->newer};
    p->newer.bytes += bytes;
    p->newer.last = MAX(p->newer.last, index);
}

/* ---- one write ---- */

/* By how much `needed` exceeds `room`, together with the tail's entries that are not applied. */
static uint64_t bytes_lacking(const struct shared *s, uint64_t needed, uint64_t room)
{
    /* As a rule the whole tail fits, and they need not be added up. */
    if (needed + s->tail.bytes <= room)
        return 0;
    return minus(needed + tail_bytes_from(&s->tail, s->store.applied + 1), room);
}

bool space_has(const struct shared *s, uint64_t size)
{
    const struct space_budget b = space_budget(s);

    if (!b.takes_sets || !raft_quorum_has_room(s->raft))
        return false;
    return bytes_lacking(s, size + b.in_flight, b.for_set) == 0;
}

bool space_has_pages(const struct shared *s, uint64_t size, uint64_t page_bytes)
{
    const struct space_budget b = space_budget(s);

    return bytes_lacking(s, size + MIN(page_bytes, s->space.measured.used) + b.in_flight, b.on_disk) == 0;
}

bool space_allows(struct shared *s, uint64_t size)
{
    if (size == 0 ? space_budget(s).takes_deletes : space_has(s, size))
        return true;
    if (!s->space.was_full)
        s->space.look_at = 0;
    return false;
}

/* Whether the keys and values alone leave no space for the write within -max-db-size. */
static bool exceeds_limit(const struct space_budget *b, uint64_t size)
{
    return b->is_at_limit && size > b->for_set;
}

bool space_is_coming(const struct shared *s, raft_time now, uint64_t size)
{
    const struct space_budget b = space_budget(s);

    if (now < s->space.compacting_until)
        return true;
    if (b.on_disk < b.full_below && retention_is_short_alone(s))
        return true; /* this leader hands over */
    return !exceeds_limit(&b, size) && retention_frees_space(s, now);
}

bool space_take_from_history(struct shared *s, uint64_t size)
{
    const struct space_budget b = space_budget(s);

    if (exceeds_limit(&b, size))
        return false;
    /* A write goes to the log and to the store. */
    return retention_displace(s, 2 * bytes_lacking(s, size + b.in_flight, b.on_disk));
}

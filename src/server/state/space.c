#include "server/state/space.h"

#include <sys/param.h>

#include "server/state/shared.h"

#define LOG_LEAST (4u << 20) /* bytes: no shorter than that for want of room */

void space_changed(struct shared *s)
{
    s->space.exhausted = s->space.retry_write_at != 0 || s->space.retry_apply_at != 0;
    raft_set_full(s->raft, s->space.full || s->space.exhausted);
}

/* The log may have lost the entries of a promise. */
static uint64_t still_promised(const struct shared *s, struct space_promise promise)
{
    return MIN(promise.last, raft_last_index(s->raft)) > s->store.applied ? promise.bytes : 0;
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

/* By how much a write exceeds `room`, after all that is on its way to a store of `used` bytes. */
static uint64_t bytes_lacking(const struct shared *s, uint64_t size, uint64_t room, uint64_t used)
{
    size += s->requests.batched_bytes; /* not in the tail yet */
    size += still_promised(s, s->space.promises.older) + still_promised(s, s->space.promises.newer);
    if (s->store.bytes > used)
        size += s->store.bytes - used; /* applied since */
    /* The tail's size is more than what is in flight: as a rule that much fits, and nothing is to
     * be counted. */
    if (size + s->tail.bytes <= room)
        return 0;
    size += tail_bytes_from(&s->tail, s->store.applied + 1);
    return size > room ? size - room : 0;
}

bool space_has(const struct shared *s, uint64_t size, const struct kv_space *space)
{
    if (!raft_quorum_has_room(s->raft))
        return false;
    /* The log grows faster than its old entries are deleted. It must leave space for deletes. */
    if (space_is_short(s) && s->log.bytes / 3 > space_for_log(s) / 2 && !integrity_is_quarantined(s))
        return false;
    return bytes_lacking(s, size, space->for_set, space->used) == 0;
}

/* Reads wait for a deletion that was answered, so it must be sure to find space. */
static bool takes_deletes(const struct shared *s, const struct kv_space *space)
{
    return !s->space.exhausted && !space->lacks_ballast;
}

bool space_allows(struct shared *s, uint64_t size, const struct kv_space *space)
{
    retention_note_space(s, space);
    if (takes_deletes(s, space) && (size == 0 || space_has(s, size, space)))
        return true;
    if (!s->space.full)
        s->space.look_at = 0;
    return false;
}

/* Whether the keys and values alone leave no space for the write within -max-db-size. */
static bool exceeds_limit(uint64_t size, const struct kv_space *space)
{
    return space->for_set < space->on_disk && size > space->for_set;
}

bool space_is_coming(const struct shared *s, raft_time now, uint64_t size, const struct kv_space *space)
{
    if (now < s->space.compacting_until)
        return true;
    return !exceeds_limit(size, space) && retention_frees_space(s, now);
}

bool space_take_from_history(struct shared *s, uint64_t size, const struct kv_space *space)
{
    if (exceeds_limit(size, space))
        return false;
    /* A write goes to the log and to the store. */
    return retention_displace(s, 2 * bytes_lacking(s, size, space->on_disk, space->used));
}

uint64_t space_of_entry(const struct shared *s)
{
    return s->log.entries == 0 ? 0 : s->log.bytes / s->log.entries;
}

/* How many bytes the log may have: as many as the options say, but no more than the disk has left
 * beside it. New values need that room more urgently than old entries. */
uint64_t space_for_log(const struct shared *s)
{
    const bool write_failed = s->space.retry_write_at != 0;
    const uint64_t limit = write_failed ? LOG_LEAST : MAX(s->space.for_log, LOG_LEAST);

    return MIN(limit, s->log.max_bytes);
}

bool space_is_short(const struct shared *s)
{
    return space_for_log(s) < s->log.max_bytes;
}

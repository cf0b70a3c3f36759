/* tail.h -- the end of the log in memory: the entries that are not yet on disk, and a window of
 * recent entries for peers and the applier. */
#ifndef SERVER_STATE_TAIL_H
#define SERVER_STATE_TAIL_H

#include "raft/raft.h"
#include "wire/entry.h"

struct tail {
    raft_index first, last; /* the range of entries held; if it is empty, first = last + 1 */
    uint64_t bytes;         /* the total size of the entries held */
    struct entry **ring;    /* TAIL_ENTRIES_MAX slots, indexed by log index */
};

/* Initializes an empty tail that continues after the entry `last`. */
void tail_init(struct tail *t, raft_index last);
void tail_clear(struct tail *t);

/* Returns whether another entry of `size` bytes fits into the tail. `durable` is the last entry
 * that is on disk. */
bool tail_has_space(const struct tail *t, raft_index durable, uint32_t size);
/* Stores `e` at `index`, and consumes the reference to it. `index` is usually last + 1. After a
 * truncation it may be lower, and the entries from `index` onwards are then dropped. An index
 * before `first` drops all entries. */
void tail_put(struct tail *t, raft_index index, struct entry *e);
/* Empties the tail, which then continues after the entry `last`. */
void tail_reset(struct tail *t, raft_index last);
/* Drops the oldest entries that are on disk (those up to `durable`), until the remaining ones take
 * at most TAIL_WINDOW_BYTES. */
void tail_trim(struct tail *t, raft_index durable);
/* Fills `out` with new references to consecutive entries, starting with `first`, and sets *bytes to
 * their total size. It stops at the end of the tail, or before exceeding `max_count` or
 * `max_bytes`. The first entry is taken even if it is larger than `max_bytes`. Returns the number
 * of entries, which is 0 if the tail does not hold `first`. */
unsigned tail_borrow(const struct tail *t, raft_index first, unsigned max_count, uint64_t max_bytes, struct entry **out,
                     uint64_t *bytes);
/* Drops *count references from tail_borrow, and sets *count to 0. */
void tail_return(struct entry **borrowed, unsigned *count);

#endif

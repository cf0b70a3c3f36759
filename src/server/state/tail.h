/* tail.h -- the end of the log in memory: entries not yet on disk, and a window of recent ones for
 * peers and the applier. */
#ifndef SERVER_STATE_TAIL_H
#define SERVER_STATE_TAIL_H

#include <stdbool.h>

#include "raft/raft.h"
#include "wire/entry.h"

struct tail {
    raft_index first, last; /* entries held; first = last + 1: none */
    uint64_t bytes;         /* of all held */
    struct entry **ring;    /* TAIL_ENTRIES_MAX, by index */
};

void tail_init(struct tail *t, raft_index last); /* empty, after `last` */
void tail_clear(struct tail *t);

/* Whether another entry of this size fits, given what is durable. */
bool tail_has_room(const struct tail *t, raft_index durable, uint32_t size);
/* Bytes of the entries held from `from` on. */
uint64_t tail_bytes_from(const struct tail *t, raft_index from);
/* Stores e at `index` and takes over the reference. `index` is the one after the last or, after a
 * truncation, one that is held or follows the held ones; the entries at it and after it are
 * dropped. An index before the window empties it. */
void tail_put(struct tail *t, raft_index index, struct entry *e);
void tail_reset(struct tail *t, raft_index last); /* empty, after `last` */
/* Drops the oldest durable entries, down to the window. */
void tail_trim(struct tail *t, raft_index durable);
/* References to entries first, first + 1, ...: as many as are held, at most max_count and
 * max_bytes (but at least one). Returns how many; 0: `first` is not held. */
unsigned tail_borrow(const struct tail *t, raft_index first, unsigned max_count, uint64_t max_bytes, struct entry **out,
                     uint64_t *bytes);
/* Drops *count such references, and sets it to 0. */
void tail_return(struct entry **borrowed, unsigned *count);

#endif

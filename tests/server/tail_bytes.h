/* The total size of the entries in a tail, from the entry `from` onwards. */
#ifndef TESTS_SERVER_TAIL_BYTES_H
#define TESTS_SERVER_TAIL_BYTES_H

#include "server/state/limits.h"
#include "server/state/tail.h"

static inline uint64_t tail_bytes_from(const struct tail *t, raft_index from)
{
    uint64_t bytes = 0;

    for (raft_index i = from > t->first ? from : t->first; i <= t->last; i++)
        bytes += t->ring[i % TAIL_ENTRIES_MAX]->size;
    return bytes;
}

#endif

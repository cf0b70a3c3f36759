/* start.h -- a start: the state that the lock guards, recovered from the two stores. */
#ifndef SERVER_START_H
#define SERVER_START_H

#include "base/options.h"
#include "store/datadir.h"

struct shared;
struct log_store;
struct kv_store;

/* Recovers the core, the membership and the tail from the stores and starts the core at `now`. It
 * reads a few records, whatever the size of the stores, and finishes an installed snapshot that a
 * crash interrupted. ERR_CORRUPT: the stores do not belong together (*why says how); other errors
 * of the stores. shared_close frees what it made. */
int shared_recover(struct shared *s, const struct options *o, const struct identity *self, uint64_t seed,
                   struct log_store *log, struct kv_store *kv, raft_time now, struct why *why);

#endif

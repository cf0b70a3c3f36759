/* log_applied.h -- saves the applied position: how far the log was applied while the store's commit
 * is deferred. Private to store/log and verify.c.
 *
 * Saving it costs no flush. The file LOG.applied keeps it through kill -9, and the next record of
 * the journal keeps it through a power failure. Either copy may be old, torn or missing. */
#ifndef STORE_LOG_LOG_APPLIED_H
#define STORE_LOG_LOG_APPLIED_H

#include "store/log/log_store.h"

/* Four u64: the applied index and term, the store's published index, and their checksum. The
 * journal's salt seeds the checksum, which ties the position to one log. */
struct log_applied_bytes {
    uint8_t bytes[32];
};

struct log_applied_bytes log_applied_encode(uint64_t salt, struct log_applied applied);
/* `path` is the log's directory. Both functions ignore errors. */
void log_applied_save(const char *path, struct log_applied_bytes encoded);
/* Returns the higher index of the two copies, as log_store_applied describes it. */
raft_index log_applied_index(const char *path, uint64_t salt, struct log_applied_bytes journaled,
                             const struct log_state *log, raft_index published);

#endif

/* log_apply.h -- applies log entries to a store without the applier: at startup, and for raftd
 * recover and raftd convert. */
#ifndef SERVER_LOG_APPLY_H
#define SERVER_LOG_APPLY_H

#include "base/err.h"
#include "store/kv/kv_store.h"
#include "store/log/log_store.h"

struct log_apply {
    struct log_store *log;
    struct kv_store *kv;
    raft_index last; /* the last entry to apply */
    /* Receives the result of each entry; may be NULL. */
    void (*report)(void *context, const struct entry *e, const struct command_result *result);
    void *context;
};

/* Applies and commits the entries that follow position->applied. *position must be the store's
 * current position, and is updated after each commit. */
enum err log_apply(const struct log_apply *a, struct kv_position *position, struct why *why);

#endif

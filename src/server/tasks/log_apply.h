/* log_apply.h -- applies log entries to a store without the applier: at startup, for raftd
 * recover and raftd convert, and for the copy of a store. */
#ifndef SERVER_TASKS_LOG_APPLY_H
#define SERVER_TASKS_LOG_APPLY_H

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
    const atomic_bool *cancel; /* may be NULL; the result is then never ERR_STOPPED */
};

/* Applies and commits the entries that follow position->applied. *position must be the store's
 * current position, and is updated after each commit. */
enum err log_apply(const struct log_apply *a, struct kv_position *position, struct why *why);
/* Does the same for a copy (store/kv/kv_copy.h), and settles it. */
enum err log_apply_to_copy(const struct log_apply *a, struct why *why);

#endif

/* log_apply.h -- applies log entries to a store while no server is running, for raftd recover and
 * raftd convert. */
#ifndef CMD_OFFLINE_LOG_APPLY_H
#define CMD_OFFLINE_LOG_APPLY_H

#include "cmd/offline/salvage.h"
#include "store/kv/kv_store.h"
#include "store/log/log_store.h"

struct log_apply {
    struct log_store *log;
    struct kv_store *kv;
    raft_index last;               /* the last entry to apply */
    struct salvage_report *report; /* records the result of each entry; may be NULL */
};

/* Applies and commits the entries that follow position->applied. *position must be the store's
 * current position, and is updated after each commit. */
int log_apply(const struct log_apply *a, struct kv_position *position, struct why *why);

#endif

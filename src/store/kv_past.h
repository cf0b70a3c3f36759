/* kv_past.h -- the cursor of kv_history.h over the keys as of a revision, on any tables. */
#ifndef STORE_KV_PAST_H
#define STORE_KV_PAST_H

#include "store/kv_history.h"
#include "store/kv_tables.h"

/* As kv_past_open. Nothing else may use the tables' `find` until it is closed. */
struct kv_past *kv_past_new(const struct kv_tables *tables, raft_index revision, struct key_span keys);

#endif

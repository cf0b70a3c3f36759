/* kv_past.h -- the cursor of kv_history.h over the keys as of a revision, on any tables. */
#ifndef STORE_KV_PAST_H
#define STORE_KV_PAST_H

#include "store/kv_history.h"
#include "store/kv_tables.h"

/* As kv_past_open. Nothing else may use the tables' `find` until it is closed. */
struct kv_past *kv_past_new(const struct kv_tables *tables, raft_index revision, struct key_span keys);

/* In the place of kv_past_next: the next key whose record is not that of the revision, and that
 * record (all zero: it had none). Between these calls the caller may find any key, and change those
 * that it was given. */
int kv_past_next_changed(struct kv_past *p, struct view *key, struct record *then);

#endif

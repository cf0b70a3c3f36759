/* kv_catch_up.h -- reads the next changes for many watches in one scan of the history. */
#ifndef STORE_KV_HISTORY_KV_CATCH_UP_H
#define STORE_KV_HISTORY_KV_CATCH_UP_H

#include "base/budget.h"
#include "base/err.h"
#include "store/kv/kv_store.h"
#include "wire/catch_up.h"

/* Reads the next changes for the lagging watches that `e` lists, and fills in the result fields of
 * `e` (wire/catch_up.h). The caller then owns e->list, the list of those changes. The read
 * transaction must show the store as of the entry e->needed or later. The errors are those of
 * kv_history.h. After an error, e->list is NULL. */
enum err kv_catch_up_read(struct kv_read_txn *t, struct budget *budget, struct catch_up_batch *e);

#endif

/* kv_catch_up.h -- reads the next changes for many watches in one walk over the history. */
#ifndef STORE_KV_KV_CATCH_UP_H
#define STORE_KV_KV_CATCH_UP_H

#include "base/budget.h"
#include "store/kv/kv_store.h"
#include "wire/catch_up.h"

/* Sets the result of the catch-up batch, whose list the caller then owns. The transaction must show
 * the entry e->needed. Errors are those of kv_history.h; there is no list then. */
int kv_catch_up_read(struct kv_read_txn *t, struct budget *budget, struct catch_up_batch *e);

#endif

/* kv_excerpt.h -- reads the next changes for many watches in one walk over the history. */
#ifndef STORE_KV_KV_EXCERPT_H
#define STORE_KV_KV_EXCERPT_H

#include "base/budget.h"
#include "store/kv/kv_store.h"
#include "wire/excerpt.h"

/* Sets the result of the excerpt, whose list the caller then owns. The transaction must show the
 * entry e->needed. Errors are those of kv_history.h; there is no list then. */
int kv_excerpt_read(struct kv_read_txn *t, struct budget *budget, struct excerpt *e);

#endif

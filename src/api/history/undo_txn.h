/* undo_txn.h -- an undo that includes keys with a TTL. The entry of an undo skips such keys, so
 * this undo is written as an ordinary transaction, and has the limits of POST /txn. */
#ifndef API_HISTORY_UNDO_TXN_H
#define API_HISTORY_UNDO_TXN_H

#include "api/exchange/exchange.h"
#include "wire/history.h"

struct undo_txn {
    struct bytes conditions, changes; /* steps (wire/txn.h) */
    unsigned count, count_with_ttl;
};

/* Empties the transaction, which may be all zeros, and frees its memory. */
void undo_txn_clear(struct undo_txn *t);
/* Adds a key that the plan restores or deletes, on the condition that it has not changed since. */
void undo_txn_add(struct undo_txn *t, const struct undone_key *k);
/* Returns false, and answers the request, if the transaction is too large. */
bool undo_txn_check_size(const struct undo_txn *t, struct exchange *x);
/* Sets the exchange's result as service_undo does. Call it once, in a worker. */
void undo_txn_write(struct undo_txn *t, struct exchange *x);

#endif

/* kv_txn.h -- runs the steps of a client's transaction (wire/txn.h) on tables (kv_tables.h). */
#ifndef STORE_KV_KV_TXN_H
#define STORE_KV_KV_TXN_H

#include "base/bytes.h"
#include "base/err.h"
#include "raft/raft.h"
#include "store/kv/kv_tables.h"
#include "wire/command.h"

struct kv_applying;

/* Runs the steps of the transaction in a log entry, all or none of them, and appends their output
 * to a->output. The caller must have set a->result->outcome to COMMAND_DONE. The outcome changes
 * only if an executed comparison fails, or if a step needs a key, lease or revision that does not
 * exist. Passes on any error from a->tables. Returns ERR_CORRUPT if the steps cannot be decoded.
 * Returns ERR_INVALID if a READ needs data that these tables cannot provide: the effect of an
 * earlier step, or a past revision. */
enum err kv_txn_apply(struct kv_applying *a, struct view steps);

/* Runs a read-only transaction, which has no PUT or DELETE step and needs no log entry. Appends the
 * steps' output to *output, and sets all fields of *result. `metadata` must come from the same
 * store as `tables`. Returns the same errors as kv_txn_apply. */
enum err kv_txn_read(const struct kv_tables *tables, struct view steps, const struct metadata *metadata,
                     struct bytes *output, struct command_result *result);

#endif

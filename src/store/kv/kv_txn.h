/* kv_txn.h -- runs the steps of a client's transaction (wire/txn.h) on tables (kv_tables.h). */
#ifndef STORE_KV_KV_TXN_H
#define STORE_KV_KV_TXN_H

#include "base/bytes.h"
#include "raft/raft.h"
#include "store/kv/kv_tables.h"
#include "wire/command.h"

struct kv_applying;

/* Runs the steps of an entry, and appends their output to a->output, whole or not at all. The
 * outcome in a->result must be COMMAND_DONE, and stays so unless a comparison that runs fails, or a
 * step lacks something. Errors are those of the tables; ERR_CORRUPT: the steps do not decode;
 * ERR_INVALID: a READ needs a change or a past that the tables do not show. */
int kv_txn_apply(struct kv_applying *a, struct view steps);

/* The same for steps without PUT and DELETE, which need no entry, on tables of a store that has
 * this metadata. Sets all of *result. */
int kv_txn_read(const struct kv_tables *tables, struct view steps, const struct metadata *metadata,
                struct bytes *output, struct command_result *result);

#endif

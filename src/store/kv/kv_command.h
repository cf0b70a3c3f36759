/* kv_command.h -- applies commands to the keys. This is the logic of the state machine. The caller
 * provides the tables in which the keys are stored (kv_tables.h). */
#ifndef STORE_KV_KV_COMMAND_H
#define STORE_KV_KV_COMMAND_H

#include "base/err.h"
#include "raft/raft.h"
#include "store/kv/kv_tables.h"
#include "wire/changes.h"
#include "wire/command.h"
#include "wire/entry.h"

/* Applies the command `c` of the entry `e`, which must not be part of a restore. Adds its changes
 * to `changes`, and updates *metadata. Returns ERR_CORRUPT for a command that cannot be decoded,
 * and passes on any error from `tables`. After an error, some keys may have been written.
 *
 * A client's transaction (wire/txn.h) appends the records that it reads to *output. If no client
 * waits for the result, `output` is NULL. The effect on the keys is then the same, but the steps
 * that serve only the response are not evaluated: READ steps, and comparisons that the transaction
 * skips. */
enum err kv_command_apply(const struct kv_tables *tables, const struct entry *e, const struct command *c,
                          struct metadata *metadata, struct changes *changes, struct bytes *output,
                          struct command_result *result);

#endif

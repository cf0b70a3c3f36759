/* kv_command.h -- the effect of each command on the keys: the state machine without its tables,
 * which the caller provides (kv_tables.h). */
#ifndef STORE_KV_KV_COMMAND_H
#define STORE_KV_KV_COMMAND_H

#include "raft/raft.h"
#include "store/kv/kv_tables.h"
#include "wire/changes.h"
#include "wire/command.h"
#include "wire/entry.h"

/* Applies the command `c` of entry `e`, which is no part of a restore, and adds its changes to
 * `changes`. *metadata moves on with them. Errors are those of the tables, or ERR_CORRUPT for a
 * command that does not decode; some keys may have been written then.
 *
 * A transaction appends to *output. If no client waits for it, `output` is NULL: the effect is the
 * same, but its READs are not run, nor the comparisons that it skips. */
int kv_command_apply(const struct kv_tables *tables, const struct entry *e, const struct command *c,
                     struct metadata *metadata, struct changes *changes, struct bytes *output,
                     struct command_result *result);

#endif

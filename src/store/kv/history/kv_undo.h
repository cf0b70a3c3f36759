/* kv_undo.h -- applies a COMMAND_UNDO. Before the command is proposed, kv_history_plan_undo
 * (kv_history.h) finds the changes that it will undo. */
#ifndef STORE_KV_HISTORY_KV_UNDO_H
#define STORE_KV_HISTORY_KV_UNDO_H

#include "base/err.h"
#include "store/kv/kv_applying.h"
#include "wire/command.h"

/* Applies the undo. The caller must have set a->result->outcome to COMMAND_DONE. Passes on any
 * error from a->tables. */
enum err kv_undo_apply(struct kv_applying *a, const struct undo *undo);

#endif

/* kv_undo.h -- applies a COMMAND_UNDO. kv_history_plan_undo (kv_history.h) plans it. */
#ifndef STORE_KV_HISTORY_KV_UNDO_H
#define STORE_KV_HISTORY_KV_UNDO_H

#include "store/kv/kv_applying.h"
#include "wire/command.h"

/* Applies the undo. The outcome in a->result must be COMMAND_DONE on entry. Returns the tables'
 * errors. */
int kv_undo_apply(struct kv_applying *a, const struct undo *undo);

#endif

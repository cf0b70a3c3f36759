/* kv_undo.h -- applies a COMMAND_UNDO. kv_history.h has its plan. */
#ifndef STORE_KV_KV_UNDO_H
#define STORE_KV_KV_UNDO_H

#include "store/kv/kv_applying.h"
#include "wire/command.h"

/* The outcome in a->result must be COMMAND_DONE. Errors are those of the tables. */
int kv_undo_apply(struct kv_applying *a, const struct undo *undo);

#endif

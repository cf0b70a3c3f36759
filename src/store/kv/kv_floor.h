/* kv_floor.h -- the two commands that raise the floor of the history (wire/command.h). They only
 * move the metadata; each member deletes the rows later, by itself. Errors are those of the
 * tables. */
#ifndef STORE_KV_KV_FLOOR_H
#define STORE_KV_KV_FLOOR_H

#include "raft/raft.h"
#include "store/kv/kv_applying.h"

int kv_floor_apply(struct kv_applying *a, raft_index floor);   /* COMMAND_FLOOR */
int kv_floor_compact(struct kv_applying *a, raft_index floor); /* COMMAND_COMPACT */

/* The first row of the first revision with changes from `revision` on. */
int kv_floor_find_revision(const struct kv_rows *rows, raft_index revision, struct history_row *out);

#endif

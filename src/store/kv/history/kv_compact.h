/* kv_compact.h -- the two commands that raise the compact revision (wire/command.h).
 * They only move the metadata; each member deletes the rows later, by itself. Errors are those of
 * the tables. */
#ifndef STORE_KV_KV_COMPACT_H
#define STORE_KV_KV_COMPACT_H

#include "raft/raft.h"
#include "store/kv/kv_applying.h"

/* COMMAND_AUTO_COMPACT. */
int kv_compact_by_retention(struct kv_applying *a, raft_index compact_revision);
/* COMMAND_COMPACT. */
int kv_compact_by_request(struct kv_applying *a, raft_index compact_revision);

/* The first row of the first revision with changes from `revision` on. */
int kv_compact_find_revision(const struct kv_rows *rows, raft_index revision, struct history_row *out);

#endif

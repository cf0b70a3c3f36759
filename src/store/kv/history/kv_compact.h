/* kv_compact.h -- the two commands that raise the compact revision (wire/command.h). They only
 * update the metadata, and each member deletes the compacted history rows later, independently. The
 * functions pass on any error from the store's tables (kv_tables.h). */
#ifndef STORE_KV_HISTORY_KV_COMPACT_H
#define STORE_KV_HISTORY_KV_COMPACT_H

#include "base/err.h"
#include "raft/raft.h"
#include "store/kv/kv_applying.h"

/* Applies a COMMAND_AUTO_COMPACT, which the leader proposes to limit the history's age or size. */
enum err kv_compact_by_retention(struct kv_applying *a, raft_index compact_revision);
/* Applies a COMMAND_COMPACT, which a client has requested. */
enum err kv_compact_by_request(struct kv_applying *a, raft_index compact_revision);
/* Applies a COMMAND_ERASE. */
enum err kv_compact_for_erasure(struct kv_applying *a, raft_index revision);

/* Finds the first history row whose revision is at least `revision`. */
enum err kv_compact_find_revision(const struct kv_rows *rows, raft_index revision, struct history_row *out);

#endif

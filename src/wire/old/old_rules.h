/* old_rules.h -- the cases in which a command has a different effect on a store of format 3 or 4
 * than on a later store.
 *
 * No member proposes commands for such a store. However, a member applies the commands that release
 * 0.1.0 or 0.2.0 has left in the log, up to the format upgrade, and must produce the same results
 * and hashes as that release. Call these functions only for such a store. */
#ifndef WIRE_OLD_OLD_RULES_H
#define WIRE_OLD_OLD_RULES_H

#include "raft/raft.h"
#include "wire/metadata.h"
#include "wire/record.h"

/* Resets the attributes that the store's format cannot hold, in a record that is being set or
 * restored. */
void old_rules_limit_record(const struct metadata *m, struct record *r);
/* Returns whether a change of this record raises the store's revision. */
bool old_rules_raise_revision(const struct metadata *m, const struct record *changed);
/* Returns the oldest revision that a transaction's READ step may specify. Such a store has no
 * history, so this is its current revision. */
raft_index old_rules_compact_revision(const struct metadata *m);

#endif

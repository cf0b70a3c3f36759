/* old_rules.h -- where a command has another effect on a store of format 3 or 4 than on a later
 * one.
 *
 * No member proposes a command for such a store. But it applies those that release 0.1.0 or 0.2.0
 * has left in the log, up to the format upgrade, and must come to the results and the hashes that
 * the release would have. Every function here is for such a store alone. */
#ifndef WIRE_OLD_OLD_RULES_H
#define WIRE_OLD_OLD_RULES_H

#include <stdbool.h>

#include "raft/raft.h"
#include "wire/metadata.h"
#include "wire/record.h"

/* Takes from a record that is set or restored the attributes that the store cannot give it. */
void old_rules_limit_record(const struct metadata *m, struct record *r);
/* Whether a change of this record raises the store's revision. */
bool old_rules_raise_revision(const struct metadata *m, const struct record *changed);
/* The least revision that a READ may name. */
raft_index old_rules_compact_revision(const struct metadata *m);

#endif

/* history_conditions.h -- the conditions by which a leader tells that an undo may fail when it is
 * needed: the history is short or about to be shortened, or a clock is wrong. */
#ifndef SERVER_STATE_HISTORY_CONDITIONS_H
#define SERVER_STATE_HISTORY_CONDITIONS_H

#include <stdint.h>

#include "raft/raft.h"
#include "server/service/condition.h"

struct shared;

/* `wall_ms` is this member's clock. At a follower it adds nothing. */
void history_conditions_add(const struct shared *s, raft_time now, uint64_t wall_ms, struct conditions *out);

#endif

/* history_conditions.h -- the conditions by which a leader warns that an undo may fail when it is
 * needed: the history is short or about to be trimmed, or a clock is wrong. */
#ifndef SERVER_STATE_HISTORY_CONDITIONS_H
#define SERVER_STATE_HISTORY_CONDITIONS_H

#include <stdint.h>

#include "raft/raft.h"
#include "server/service/condition.h"

struct shared;

/* Adds these conditions to *out. `wall_ms` is this member's wall clock. On a follower it adds
 * nothing. */
void history_conditions_add(const struct shared *s, raft_time now, uint64_t wall_ms, struct conditions *out);

#endif

/* history_conditions.h -- the conditions that concern the history. A leader reports them to warn
 * that a later undo may fail, because the history is short, the history is about to be trimmed, or
 * a clock is wrong. */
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

/* successor.h -- the member that a leader asks to take over [thesis 3.10].
 *
 * A stalled member (stall.h) refuses, which the leader cannot know beforehand. So a leader that has
 * asked in vain asks the others in turn. All transfers begin here, so that it knows whom it has
 * asked. None of these functions does anything while a transfer is under way. */
#ifndef SERVER_STATE_SUCCESSOR_H
#define SERVER_STATE_SUCCESSOR_H

#include "raft/raft.h"
#include "server/state/timeline.h"

struct shared;

/* The active voter whose turn it is; 0: there is none that may succeed. */
raft_id successor_best(const struct shared *s, raft_time now);
/* A voter that has space for the snapshot file which this leader cannot write; 0: there is none, or
 * no member waits for that file. Each voter is chosen at most once in SNAPSHOT_RETRY_MAX_MS. */
raft_id successor_for_snapshot(const struct shared *s);

/* Asks that voter; with 0 the core chooses one. */
void successor_ask(struct shared *s, raft_time now, raft_id voter, enum timeline_cause cause);
/* Asks the core's choice, which takes over soonest. After a failed transfer it asks the best. */
void successor_ask_any(struct shared *s, raft_time now, enum timeline_cause cause);

#endif

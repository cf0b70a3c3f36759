/* successor.h -- chooses the member to which a leader transfers leadership [thesis 3.10].
 *
 * A member rejects a transfer if one of its threads is stalled (stall.h), which the leader cannot
 * know in advance. After a failed transfer, the leader therefore tries the other voters in turn.
 * All transfers begin here, so that the leader knows which voters it has tried. None of these
 * functions has any effect while a transfer is in progress. */
#ifndef SERVER_STATE_SUCCESSOR_H
#define SERVER_STATE_SUCCESSOR_H

#include "raft/raft.h"
#include "server/state/timeline.h"

struct shared;
struct peer;

/* Returns the responding voter to which the leader should try to transfer leadership next, or 0 if
 * no voter is eligible. */
raft_id successor_best(const struct shared *s, raft_time now);
/* Returns whether the peer is "sound", which means that it could take over from this leader at
 * once: it is a responding voter that is up to date, with free space and a usable store. A transfer
 * for the sake of priority asks more of it: the peer must also be "fit" (priority.h). */
bool successor_is_sound(const struct shared *s, raft_time now, const struct peer *p);
/* Chooses a successor for a leader that lacks the disk space to write a snapshot file. Returns a
 * voter that has enough space for the file. Returns 0 if there is no such voter, or if no member is
 * waiting for the snapshot. A voter is not chosen again until SNAPSHOT_RETRY_MAX_MS has passed. */
raft_id successor_for_snapshot(const struct shared *s);

/* Begins a leadership transfer to `voter`. If `voter` is 0, the core chooses one. */
void successor_transfer(struct shared *s, raft_time now, raft_id voter, enum timeline_cause cause);
/* Begins a leadership transfer to the sound voter of the highest priority, avoiding one that
 * flaps or has a broken link. If all are equal, the Raft core chooses the voter that can take over
 * soonest. If a transfer has already failed in this term, successor_best chooses instead. */
void successor_transfer_any(struct shared *s, raft_time now, enum timeline_cause cause);

#endif

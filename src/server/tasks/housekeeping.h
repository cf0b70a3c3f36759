/* housekeeping.h -- what a leader does without a request of a client: the no-op entry of a new
 * term, promotion of learners that have caught up, removal of replaced members, new addresses
 * of members that moved, and the end of a restore whose leader is gone. It also hands leadership
 * over where other members have disk space and this one has none.
 *
 * No housekeeping changes the voters so that the members that answer at that time are no quorum of
 * them: a learner that caught up and then died is not promoted [thesis 4.2.1]. */
#ifndef SERVER_TASKS_HOUSEKEEPING_H
#define SERVER_TASKS_HOUSEKEEPING_H

#include "server/state/shared.h"

#define HOUSEKEEPING_RETRY_MS 50

enum housekeeping {
    HOUSEKEEPING_NONE,
    HOUSEKEEPING_NOOP,
    HOUSEKEEPING_CONFIG,
    HOUSEKEEPING_HAND_OVER,
    HOUSEKEEPING_ABANDON,
    HOUSEKEEPING_FORMAT /* state/changeover.h */
};

/* The most urgent one, except the last two. */
enum housekeeping housekeeping_due(const struct shared *s);
/* Hands over if that is due. Else returns the entry to propose, with the next configuration in *out
 * if it is HOUSEKEEPING_CONFIG. */
enum housekeeping housekeeping_plan(struct shared *s, raft_time now, struct members *out);
/* Whether this leader must propose that a restore is abandoned. */
bool housekeeping_must_abandon(const struct shared *s);

#endif

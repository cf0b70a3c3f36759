/* clocks.h -- determines the cluster's time. That is normally the leader's wall clock. A majority
 * of the voters may agree that the leader's clock is ahead, or that it is behind. The cluster's
 * time is then taken from the voter in that majority whose clock is nearest to the leader's.
 *
 * Members send their wall clock times with their periodic reports of free space (retention.h). Each
 * clock is stored as an offset from this member's monotonic clock, so a member's time can still be
 * computed while that member is silent. The leader sends the cluster's time instead of its own, so
 * followers know that time too. */
#ifndef SERVER_STATE_CLOCKS_H
#define SERVER_STATE_CLOCKS_H

#include <stdint.h>

#include "raft/raft.h"

struct peer;
struct shared;

struct peer_clock {
    bool is_known;
    int64_t offset_ms; /* the peer's wall clock minus this member's monotonic clock */
    raft_term term;    /* this member's term when the report arrived */
};

struct clocks {
    /* True if this member knows the clocks of a majority of the voters, not counting its own clock.
     * Only then are the two offsets below valid. They are bounds on peer_clock.offset_ms: a
     * majority of the voters have an offset of at most `latest_offset_ms`, and a majority have an
     * offset of at least `earliest_offset_ms`. */
    bool has_majority;
    int64_t latest_offset_ms, earliest_offset_ms;

    /* The cluster's time minus the monotonic clock, at the last call of clocks_steady_ms. */
    int64_t watched_offset_ms;
    /* The time of the last jump in the cluster's time that clocks_steady_ms has seen. If there has
     * been no jump, it is the time of that function's first call. It is 0 before the first call. */
    raft_time steady_since;

    /* Like the previous two fields, for clocks_settled_time and the smaller CLOCKS_TOLERANCE_MS.
     * `settling_since` is 0 while the member does not know the cluster's time. */
    int64_t settling_offset_ms;
    raft_time settling_since;
};

/* Records `wall_ms`, the wall clock time in a report from the peer `p`. It is 0 if the report has
 * no time. */
void clocks_reported(struct shared *s, raft_time now, struct peer *p, uint64_t wall_ms);
/* On the leader, returns the cluster's time in ms since 1970, given that this member's wall clock
 * shows `own_ms`. */
uint64_t clocks_time(const struct clocks *c, raft_time now, uint64_t own_ms);
/* On any member, returns a time that the cluster has reached, or 0 if none is known. A follower
 * trusts neither of its clocks, and returns the time in its leader's last report. */
uint64_t clocks_time_of_leader(const struct shared *s, raft_time now, uint64_t own_ms);
/* On any member, returns the cluster's current time if it can be relied on, or else 0. A new leader
 * reports its own time until it knows the other clocks, so a time counts only if a second clock
 * confirms it, or if it has settled. Call this function several times per report interval. */
uint64_t clocks_settled_time(struct shared *s, raft_time now, uint64_t own_ms);
/* Returns for how long the cluster's time has been observed to run without jumping by more than
 * CLOCKS_STEP_MS. `time_ms` is the cluster's current time. */
raft_time clocks_steady_ms(struct clocks *c, raft_time now, uint64_t time_ms);
/* Returns how far the clock of member `id` is ahead of the cluster's time, or 0 if that is
 * unknown. */
int64_t clocks_lead_ms(const struct shared *s, raft_time now, uint64_t own_ms, raft_id id);

#endif

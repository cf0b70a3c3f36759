/* clocks.h -- the time of the cluster: the leader's wall clock, unless a majority of the voters
 * agree that it is ahead, or that it is behind. Then the nearest of their clocks counts.
 *
 * Members tell their clocks with their reports of space (retention.h). A clock is kept as its
 * distance from this member's monotonic one, so it stays of use while its member is silent. */
#ifndef SERVER_STATE_CLOCKS_H
#define SERVER_STATE_CLOCKS_H

#include <stdbool.h>
#include <stdint.h>

#include "raft/raft.h"

struct peer;
struct shared;

struct peer_clock {
    bool is_known;
    int64_t offset_ms; /* its wall clock minus this member's monotonic one */
};

struct clocks {
    /* A majority of the voters have clocks up to the first offset, and a majority from the second
     * on, without this member. */
    bool has_majority;
    int64_t latest_offset_ms, earliest_offset_ms;

    int64_t watched_offset_ms; /* of the cluster's time, at the last clocks_steady_ms */
    raft_time steady_since;    /* 0: there was none */
};

/* `wall_ms` is from p's report; 0: it does not tell. */
void clocks_reported(struct shared *s, raft_time now, struct peer *p, uint64_t wall_ms);
/* The cluster's time, in ms since 1970, while this member's wall clock shows `own_ms`. */
uint64_t clocks_time(const struct clocks *c, raft_time now, uint64_t own_ms);
/* For how long the cluster's time, which is `time_ms` now, was seen to run without a step. */
raft_time clocks_steady_ms(struct clocks *c, raft_time now, uint64_t time_ms);
/* By how much the clock of member `id` is ahead of the cluster's time; 0 if it is not known. */
int64_t clocks_lead_ms(const struct shared *s, raft_time now, uint64_t own_ms, raft_id id);

#endif

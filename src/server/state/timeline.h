/* timeline.h -- the most recent elections, outages, membership changes and conditions, in memory.
 *
 * An event states only what this member has observed itself. For example, only the winner of an
 * election records its cause. The console merges the timelines of all members. */
#ifndef SERVER_STATE_TIMELINE_H
#define SERVER_STATE_TIMELINE_H

#include <stdint.h>

#include "raft/raft.h"
#include "server/service/service_events.h"
#include "server/state/limits.h"
#include "wire/members.h"

struct shared;

enum timeline_cause {
    TIMELINE_START,
    TIMELINE_LEADER_SILENT,
    TIMELINE_CONNECTION_CLOSED,
    TIMELINE_TRANSFER,
    TIMELINE_NO_QUORUM,
    TIMELINE_DISK_HUNG,
    TIMELINE_HIGHER_TERM,
    TIMELINE_LEAVING,
    TIMELINE_REQUESTED,
    TIMELINE_PRIORITY,
    TIMELINE_STOPPING,
    TIMELINE_STALLED,
    TIMELINE_QUARANTINED,
    TIMELINE_NO_SPACE,
    TIMELINE_CAUGHT_UP,
    TIMELINE_REPLACED
};

struct timeline {
    struct timeline_item *items[TIMELINE_EVENTS_KEPT]; /* oldest first */
    unsigned count;
    uint64_t total; /* the number of events since startup */
    raft_time started_at;

    /* The fields of this group reflect the last Raft event (raft_next_event) that was recorded. The
     * core's current state may be newer. */
    raft_id leader; /* 0 if no leader is known */
    raft_term leader_term;
    enum timeline_cause vacancy; /* why no leader is known */
    /* When the last leader closed its connection, or 0 if it has not. */
    raft_time closed_at;

    struct members applied; /* the configuration that the store has applied */
    /* The index of the last configuration entry that needs no event when it is applied. The entries
     * up to this index were in the log at startup, or their events have already been recorded. */
    raft_index old_index;
    bool holds[CONDITIONS];
};

/* Initializes the timeline after recovery. `applied` is the configuration in the store. */
void timeline_init(struct shared *s, raft_time now, const struct members *applied);
void timeline_clear(struct timeline *t);

void timeline_record_core(struct shared *s, raft_time now, const struct raft_event *e);
void timeline_record_link_lost(struct shared *s, raft_time now, raft_id peer);
/* Records that the core has just begun a leadership transfer. */
void timeline_record_transfer(struct shared *s, raft_time now, enum timeline_cause cause);
/* Records the followers that this leader has lost or regained since the previous call. */
void timeline_record_followers(struct shared *s, raft_time now, raft_time election_ms);
/* Records that the configuration entry `index` has been applied. */
void timeline_record_config(struct shared *s, raft_time now, const struct members *next, raft_index index);
/* Records the conditions that have been raised or cleared since the previous call. */
void timeline_record_conditions(struct shared *s, raft_time now, const struct conditions *all);

/* Returns a copy of the events, which the caller frees. */
struct service_events *timeline_copy(const struct timeline *t, raft_time now);

#endif

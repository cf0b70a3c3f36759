/* retention.h -- how much history the members have room for. The task that raises the floor for
 * that, and for -history-time and -history-size, is tasks/retainer.c.
 *
 * The history gives way to data. Each member works out from its free space how much history it
 * has room for, and by how much that may grow at once (wire/space_report.h). Both figures reach 0
 * before the member is full. Followers report them to their leader, and the leader its own to them,
 * since a leader that is full hands over. The leader goes by the least figures: it raises the floor
 * to the first, and puts a bound from the second into each entry. A member that has fallen silent
 * does not count. If it returns with too little space, it waits as it would for data. */
#ifndef SERVER_STATE_RETENTION_H
#define SERVER_STATE_RETENTION_H

#include <stdbool.h>
#include <stdint.h>

#include "raft/raft.h"
#include "wire/space_report.h"

struct peer;
struct shared;

/* The reports that went each way between this member and a peer. */
struct peer_space {
    struct space_report theirs; /* receivers */
    raft_time counts_until;
    struct space_report ours; /* the sender */
    raft_term told_in;
    raft_time repeat_at;
};

struct retention {
    uint64_t time_ms, size; /* -history-time and -history-size; 0: no limit */

    struct space_report own;    /* from the budget, as of the last space_note */
    struct space_report others; /* the least figures of the reports that count */
    raft_id poorest;            /* the other member with the least capacity; 0: none has reported */
    /* The term in which a write needs the history's space; cleared by the retainer. */
    raft_term displaced_in;
    /* Until then the pages of a dropped history may still be on their way back to a disk. */
    raft_time freeing_until;
    raft_time loss_logged_until; /* no further line about an entry without history */

    /* The retainer's. */
    raft_index proposed; /* its last entry */
    raft_term proposed_in;
    raft_index looked;        /* store.published at its last look */
    uint64_t looked_capacity; /* retention_capacity at that time */
    raft_time next_at;        /* the earliest time of the next look */
    raft_time ages_at;        /* when it looks for what has become too old */
    raft_time space_logged_until;
};

void retention_init(struct shared *s, uint64_t time_ms, uint64_t size);

/* ---- this member's space, and that of the others ---- */

void retention_reported(struct shared *s, raft_time now, raft_id from, const struct space_report *r);
/* Forgets the reports of members that have fallen silent or have left. Call it every second. */
void retention_review_reports(struct shared *s, raft_time now);
/* When the sender has a report for p; RAFT_NEVER: none. */
raft_time retention_report_due(const struct shared *s, const struct peer *p);
void retention_next_report(struct shared *s, raft_time now, struct peer *p, struct bytes *frame);

/* ---- what a leader makes of it ---- */

/* Bytes of history that all members have room for. */
uint64_t retention_capacity(const struct shared *s);
/* For envelope.history_room of the next entry. */
uint64_t retention_room(const struct shared *s);
/* The history begins to give way, for want of space. */
void retention_begin_freeing(struct shared *s, raft_time now);
/* The store has deleted rows below the floor, or returned their pages. */
void retention_note_freeing(struct shared *s, raft_time now);
/* Whether the history is giving way, so that a write without space should wait. */
bool retention_frees_space(const struct shared *s, raft_time now);
/* A write lacks so many bytes on this member's disk. If the history has as many, has all of it
 * dropped, and returns true. */
bool retention_displace(struct shared *s, uint64_t lacking);
bool retention_is_displaced(const struct shared *s); /* until the retainer takes that up */
/* The store has applied entry `index`, whose changes exceeded its history_room. */
void retention_note_loss(struct shared *s, raft_time now, raft_index index);

#endif

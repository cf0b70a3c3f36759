/* retention.h -- how much history the members have room for. The task that raises the compact
 * revision for that, and for -history-time and -history-size, is tasks/retainer.c.
 *
 * The history gives way to data. Each member works out from its free space how much history it
 * has room for, and by how much that may grow at once (wire/space_report.h). Both figures reach 0
 * before the member is full. Followers report them to their leader, and the leader its own to them,
 * since a leader that is full hands over. The leader goes by the figures that a majority of the
 * voters reach: it raises the compact revision to the first, and puts a bound from the second into
 * each entry. A member that has fallen silent does not count.
 *
 * Any other member that is short goes on as far as it can, and then waits for space. The history
 * gives way to it in two cases only:
 *
 * - It has been short for RETENTION_WAIT_MS.
 * - The history outgrows its ceiling, which is what it had room for before it became short.
 *   It applies the log in order, so a later compact revision would lie beyond entries that never
 *   fit. */
#ifndef SERVER_STATE_RETENTION_H
#define SERVER_STATE_RETENTION_H

#include <stdbool.h>
#include <stdint.h>

#include "raft/raft.h"
#include "wire/history.h"
#include "wire/space_report.h"

struct kv_space;
struct peer;
struct shared;

/* A leader's record of the space of one member, or of its own, in its term. */
struct standing {
    raft_time short_since; /* 0: it has room for the history */
    uint64_t ceiling;      /* the most history that it had room for lately; 0: it never had */
    uint64_t ceiling_data; /* bytes of the store at that time */
    raft_time ceiling_at;
    /* After its wait, and for as long as it stays near its limit, the history is kept within its
     * allowance. */
    raft_time heeded_until;
    uint64_t allowance;
    raft_time step_at; /* the allowance does not fall before that */
};

/* A bound on the bytes of the history, and the member that sets it. */
struct history_bound {
    uint64_t bytes;
    raft_id member;
};

enum shortening { SHORTENED_NOT, SHORTENED_FOR_SIZE, SHORTENED_FOR_SPACE };

/* The reports that went each way between this member and a peer. */
struct peer_space {
    struct space_report theirs; /* receivers */
    raft_time counts_until;
    struct space_report ours; /* the sender */
    raft_term told_in;
    raft_time repeat_at;
    struct standing standing;
};

struct retention {
    uint64_t time_ms, size; /* -history-time and -history-size; 0: no limit */

    struct space_report own; /* from the budget, as of the last space_note */
    raft_time stuck_since;   /* when this member last began to find no space for an entry */

    /* As of the last review. */
    raft_term led_in; /* the term, if this member led; else 0 */
    raft_time led_since;
    struct standing standing;
    struct space_report with_self;    /* the figures that enough others reach for a majority */
    struct space_report without_self; /* those that a majority of others reach */
    raft_id poorest;                  /* the member with the capacity of `with_self` */
    /* The least of all members. */
    struct history_bound allowance;
    struct history_bound ceiling; /* less what keys and values have grown since */
    uint64_t revision_max;        /* dropping a larger revision would come too late */

    /* The term in which a write needs the history's space; cleared by the retainer. */
    raft_term displaced_in;
    /* Until then the pages of a dropped history may still be on their way back to a disk. */
    raft_time freeing_until;
    raft_time loss_logged_until; /* no further line about an entry without history */

    /* Why the compact revision last rose, if it was by a leader's doing; the applier. */
    enum shortening shortened;
    raft_index shortened_to;

    /* The largest recent deletion, which the others may not have applied when they reported. */
    uint64_t deleted_bytes;
    raft_time deleted_until;

    /* The retainer's. */
    raft_index proposed; /* its last entry */
    raft_term proposed_in;
    raft_index looked;        /* store.published at its last look */
    uint64_t looked_capacity; /* retention_capacity at that time */
    uint64_t looked_size;     /* retention_size */
    raft_time next_at;        /* the earliest time of the next look */
    raft_time ages_at;        /* when it looks for what has become too old */
    raft_time space_logged_until;

    /* The causes of the last rise of the compact revision for size or space. */
    raft_id shortened_for; /* the member that lacked space; 0: not known */
    struct history_top_writer top_writer;
    raft_time top_writer_at; /* when it looks at that again */
};

void retention_init(struct shared *s, uint64_t time_ms, uint64_t size);

/* ---- this member's space, and that of the others ---- */

void retention_reported(struct shared *s, raft_time now, raft_id from, const struct space_report *r);
/* Works out what the reports mean, without those of members that have fallen silent or have left.
 * Call it every second. */
void retention_review_reports(struct shared *s, raft_time now);
/* The same, if this leader has not done so in its term. */
void retention_begin_term(struct shared *s, raft_time now);
/* Whether this follower lacks room while its leader has some, so that the others go on without
 * it. */
bool retention_waits_for_space(const struct shared *s, raft_time now);
/* The applier has found no space, and has so much `left`. No compact revision helps it past a
 * deletion whose old values do not fit. So after RETENTION_WAIT_MS it quarantines the store to get
 * a snapshot, as soon as one fits. */
void retention_note_stuck(struct shared *s, raft_time now, const struct kv_space *left);
/* A step of the applier has deleted so many bytes of keys and values, which are history now. Call
 * it after space_note. */
void retention_note_deletion(struct shared *s, raft_time now, uint64_t bytes);
/* When the sender has a report for p; RAFT_NEVER: none. */
raft_time retention_report_due(const struct shared *s, const struct peer *p);
void retention_next_report(struct shared *s, raft_time now, uint64_t wall_ms, struct peer *p, struct bytes *frame);

/* ---- what a leader makes of it ---- */

/* Bytes of history that a majority has room for, and the members that have waited. */
struct history_bound retention_capacity(const struct shared *s);
/* -history-size, which has no member, or the least ceiling. */
struct history_bound retention_size(const struct shared *s);
/* Whether this member is short, and a majority without it is not. */
bool retention_is_short_alone(const struct shared *s);
/* How long member `id`, which is short, has yet to wait; 0: it does not wait. */
raft_time retention_wait_left(const struct shared *s, raft_time now, raft_id id);
/* For envelope.history_room of the next entry, whose cost_per_file is `cost`. */
uint64_t retention_room(const struct shared *s, uint64_t cost);
/* The history begins to give way, for want of space. */
void retention_begin_freeing(struct shared *s, raft_time now);
/* The store has deleted rows below the compact revision, or returned their pages. */
void retention_note_freeing(struct shared *s, raft_time now);
/* Whether the history is giving way, so that a write without space should wait. */
bool retention_frees_space(const struct shared *s, raft_time now);
/* A write lacks so many bytes on this member's disk. If the history has as many, has all of it
 * dropped, and returns true. */
bool retention_displace(struct shared *s, uint64_t lacking);
bool retention_is_displaced(const struct shared *s); /* until the retainer takes that up */
/* The store has applied entry `index`, whose changes exceeded its history_room. */
void retention_note_loss(struct shared *s, raft_time now, raft_index index);
/* The store has applied a COMMAND_AUTO_COMPACT, and had that metadata before its batch. */
void retention_note_compact_revision(struct shared *s, const struct metadata *before);
/* Why the history reaches back far less than -history-time, at that time of the cluster. */
enum shortening retention_why_far_shorter(const struct shared *s, uint64_t time_ms);

#endif

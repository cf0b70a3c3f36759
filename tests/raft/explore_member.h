/* explore_member.h -- the state of one member of a cluster of three as a number, for explore.c.
 *
 * Each possible state of a member has a number, and so has each message. The result of a state and
 * an event is computed once, by the core itself, and stored: the search then works on numbers. A
 * member calls itself 1, the next in the circle 2 and the one before it 3, so members in the same
 * situation have the same number.
 *
 * Simplifications, which allow more behaviour, never less:
 * - Time. Timeouts may end at any moment, and a pending or due message may be sent at any time as
 *   long as it is true: a vote that is on disk, the durable part of the leader's log, the current
 *   term, a request for votes.
 * - progress.c. A leader may send any part of its log after the match index of a peer.
 * - Pre-votes. They prevent useless elections and protect no safety property, so each request gets
 *   them.
 *
 * An action that the core takes at once without other members (begin a write, apply, propose the
 * no-op) is part of the step before.
 *
 * Not included: snapshots, reads, configuration changes, leadership transfer, disks that are full
 * or hang, and revision bumps (raft_bumped) with their voting rule in election.c. */
#ifndef TESTS_RAFT_EXPLORE_MEMBER_H
#define TESTS_RAFT_EXPLORE_MEMBER_H

#include <stdint.h>
#include <stdio.h>

#define TERMS_LIMIT   3
#define ENTRIES_LIMIT 3
#define SAYINGS_MAX   24 /* messages of one member to another at a time */

enum side { NEXT, BEFORE };

/* Steps of a member without a message. After a crash it starts again at once: while it was down it
 * only missed messages. */
enum step {
    STEP_TIMEOUT, /* the election timeout; of a leader: no quorum has answered for that long */
    STEP_WROTE,   /* the write in flight is on disk */
    STEP_PROPOSE,
    STEP_CRASH,                  /* the write in flight is lost */
    STEP_CRASH_WROTE,            /* it is not */
    STEP_CRASH_LOST_STORE,       /* the write is lost, and all that was applied to the store */
    STEP_CRASH_WROTE_LOST_STORE, /* only the store is lost */
    STEPS
};

/* The terms of the entries 1 .. last. */
struct short_log {
    uint8_t last, terms[ENTRIES_LIMIT];
};

/* A disk: the hard state and the log. */
struct short_disk {
    uint8_t term, vote;
    struct short_log log;
};

/* The disk now, and after the write in flight, which includes entries up to `until`. */
struct member_disk {
    struct short_disk now, after;
    uint8_t until;
};

/* The fields that the checks of a cluster use. */
struct member_view {
    uint8_t term, commit, disk_term;
    bool is_candidate, leads; /* in its term */
    struct short_log log, disk;
};

extern struct member_view *member_views; /* by number; the array moves when a member is added */

static inline const struct member_view *member_view(uint32_t member)
{
    return &member_views[member];
}

/* 0: the step is impossible, or leaves the bounds. */
void members_begin(unsigned terms, unsigned entries);
uint32_t member_new(void);
uint32_t member_step(uint32_t member, enum step step);
/* All messages that it can send to a neighbour, by number. Sending does not change its state. */
unsigned member_say(uint32_t member, enum side to, uint16_t said[SAYINGS_MAX]);
uint32_t member_hear(uint32_t member, enum side from, uint32_t message);
uint32_t member_mirrored(uint32_t member); /* with next and before exchanged */

/* The number of a real member with this disk, after its immediate actions. */
struct raft;
uint32_t member_of(struct raft *r, struct member_disk *d);
unsigned member_entries_limit(void);

/* This message can never have an effect again. */
bool message_is_void(uint32_t message, uint32_t member);

void member_tell(uint32_t member, FILE *out);
void message_tell(uint32_t message, FILE *out);
void members_count(uint32_t *member_count, uint32_t *message_count, uint64_t *steps);

/* Defined by the search: reports a broken rule. */
[[noreturn]]
void explore_failed(const char *rule);
[[noreturn]]
void explore_no_room(const char *what); /* not an error, but the search cannot continue */

#endif

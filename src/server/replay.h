/* replay.h -- repeats the inputs of a recorded member: with the same inputs the core must come to
 * the same states.
 *
 * Every invariant is checked after each input (raft_check); a violation ends the process. Events,
 * gaps and states that differ are printed to stdout. One thread at a time. */
#ifndef SERVER_REPLAY_H
#define SERVER_REPLAY_H

#include "base/bytes.h"
#include "base/err.h"
#include "raft/input.h"
#include "wire/members.h"

/* The printed names of inputs and of message types. */
extern const char *const replay_verbs[RAFT_VERB_END];
extern const char *const replay_messages[RAFT_TIMEOUT_NOW + 1];

/* All zero is a valid start. */
struct replay {
    const char *from, *to; /* prefixes of the times whose events are printed; NULL: no limit */
    bool debug, trace;     /* also print votes and commits; with that, each input */
    raft_index commit;     /* the last commit index printed */
    struct raft *raft;     /* NULL until a block with a state comes */
    /* the latest configuration, and members that it lacks from earlier ones */
    struct members members;
    uint64_t run;                                     /* of the recorded process: a random number */
    uint64_t next;                                    /* the number of the next input in this run */
    uint64_t wall_ns;                                 /* the time of the latest input */
    uint64_t inputs, runs, compared, missing, faults; /* compared: whole states */
    uint64_t clock_ns;                                /* the wall clock at the inputs' time 0 */
    const char *verb;                                 /* of the latest input */
};

/* Repeats all blocks of a recording; the next call may continue where this one ends. */
void replay_run(struct replay *p, struct view recording);
int replay_run_file(struct replay *p, const char *path, struct why *why);
uint64_t replay_hash(const struct replay *p); /* of the current state; 0: there is none */
void replay_clear(struct replay *p);          /* frees the current state */

#endif

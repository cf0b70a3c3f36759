/* replay.h -- replays the inputs of a member's Raft core, which raftd -record has written to a file
 * (a recording). Given the same inputs, the Raft core must reach the same states.
 *
 * Every invariant is checked after each input (raft_check), and a violation terminates the process.
 * Events, gaps in the recording and differing states are printed to stdout. Only one thread at a
 * time may use these functions. */
#ifndef SERVER_REPLAY_H
#define SERVER_REPLAY_H

#include "base/bytes.h"
#include "base/err.h"
#include "raft/input.h"
#include "wire/members.h"

/* The printed names of inputs and of message types. */
extern const char *const replay_verbs[RAFT_VERB_END];
extern const char *const replay_messages[RAFT_TIMEOUT_NOW + 1];

/* The state of a replay. A zeroed struct is a valid initial state. */
struct replay {
    /* The time range of the events to print, as timestamp prefixes. NULL means no limit. */
    const char *from, *to;
    /* If `debug` is true, votes and commits are also printed. If `trace` is true as well, each
     * input is printed. */
    bool debug, trace;
    raft_index commit; /* the last commit index printed */
    /* NULL until the replay has read a saved state of the core from the recording. */
    struct raft *raft;
    /* The latest configuration, plus any members that appear only in earlier configurations. */
    struct members members;
    uint64_t run;     /* a random number that identifies the recorded process */
    uint64_t next;    /* the sequence number of the next input that is expected from that process */
    uint64_t wall_ns; /* the time of the latest input */
    /* Counts of the inputs replayed, the recorded processes, the comparisons of the whole state,
     * the inputs that are missing from the recording, and the errors. */
    uint64_t inputs, runs, compared, missing, errors;
    uint64_t clock_ns; /* the wall clock time that corresponds to the inputs' time 0 */
    const char *verb;  /* the name of the latest input */
};

/* Replays all inputs in `recording`. A later call may continue with the data that follows. */
void replay_run(struct replay *p, struct view recording);
enum err replay_run_file(struct replay *p, const char *path, struct why *why);
/* Returns the hash of the replayed core's state, or 0 if `raft` is still NULL. */
uint64_t replay_hash(const struct replay *p);
void replay_clear(struct replay *p); /* frees the current state */

#endif

/* replay.h -- repeats the inputs of a recorded member: with the same inputs the core must come to
 * the same states.
 *
 * Every invariant is checked after each input (raft_check); a violation ends the process. Callbacks
 * report what happens, and may read the current state from struct replay. */
#ifndef SERVER_REPLAY_H
#define SERVER_REPLAY_H

#include "base/bytes.h"
#include "raft/input.h"
#include "wire/members.h"

struct replay;
typedef void replay_report(void *context, const struct replay *p, const char *text);

struct replay_watch {
    void *context;
    /* Called after an input took effect, then for each event that it caused. Each callback may be
     * NULL. */
    void (*input)(void *context, const struct replay *p, const struct raft_input *in);
    void (*event)(void *context, const struct replay *p, const struct raft_event *e);
    replay_report *fault;  /* a state differs from the recorded one */
    replay_report *remark; /* inputs are missing, after a full disk or a kill */
};

struct replay {
    struct replay_watch watch;
    struct raft *raft; /* NULL until a block with a state comes */
    /* the latest configuration, and members that it lacks from earlier ones */
    struct members members;
    uint64_t run;                                     /* of the recorded process: a random number */
    uint64_t next;                                    /* the number of the next input in this run */
    uint64_t wall_ns;                                 /* the time of the latest input */
    uint64_t inputs, runs, compared, missing, faults; /* compared: whole states */
    uint64_t clock_ns;                                /* the wall clock at the inputs' time 0 */
    enum raft_verb verb;                              /* of the latest input */
    struct recording_input *decoded;                  /* the current input */
    uint64_t *recorded, *replayed;                    /* states */
};

void replay_init(struct replay *p, const struct replay_watch *watch);
/* Repeats all blocks of a recording; the next call may continue where this one ends. */
void replay_run(struct replay *p, struct view recording);
uint64_t replay_hash(struct replay *p); /* of the current state; 0: there is none */
void replay_clear(struct replay *p);

#endif

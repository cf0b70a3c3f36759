/* stall.h -- notices that a thread which writes need makes no progress, as on a disk that hangs.
 *
 * The heartbeats of such a member go on, so no other member would notice. A stalled member logs
 * that, is not ready, hands leadership over, and takes it from no other member.
 *
 * The timer counts its looks at each thread, and not the time. So a pause of the whole process,
 * which stops the timer too, is no stall. */
#ifndef SERVER_STATE_STALL_H
#define SERVER_STATE_STALL_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "raft/raft.h"

struct shared;

/* The checkpointer and the snapshotter hold a write up only by holding up one of these. */
enum stall_thread { STALL_WRITER, STALL_APPLIER, STALL_DECIDER, STALL_EVENT_LOOP, STALL_THREADS };

struct stall {
    struct stall_watch {
        bool works;     /* it has a job */
        bool has_moved; /* it has made progress since the last look */
        unsigned looks; /* in a row that have found it at work without progress */
    } threads[STALL_THREADS];
    raft_time look_at;
    uint64_t store_steps; /* kv_store_steps at the last look */
    /* The event loop has made a turn since the last look. It sets this without the lock. */
    atomic_bool loop_has_turned;
    const char *reason; /* which thread is stalled, as a sentence; NULL: none */
};

/* A task calls these when it takes a job, and when it has done it. */
void stall_job_begins(struct shared *s, enum stall_thread thread);
void stall_job_ends(struct shared *s, enum stall_thread thread);

/* For the timer. `store_steps`: kv_store_steps, which shows the applier's progress within a job. */
raft_time stall_look_due(const struct shared *s);
void stall_look(struct shared *s, raft_time now, uint64_t store_steps);

bool stall_is_noticed(const struct shared *s);

#endif

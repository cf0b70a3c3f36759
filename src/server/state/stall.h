/* stall.h -- detects that a thread on which writes depend makes no progress, for example because a
 * disk hangs.
 *
 * A member with a stalled thread keeps sending heartbeats, so the other members cannot detect the
 * stall. The member therefore acts by itself: it logs the stall, reports that it is not ready,
 * transfers leadership, and accepts no leadership transfer.
 *
 * The timer task checks each thread periodically. It counts the checks that find no progress,
 * instead of measuring the elapsed time. A pause of the whole process also stops the checks, and is
 * therefore not a stall. */
#ifndef SERVER_STATE_STALL_H
#define SERVER_STATE_STALL_H

#include <stdatomic.h>
#include <stdint.h>

#include "raft/raft.h"

struct shared;

/* The monitored threads. The checkpointer and the snapshotter tasks need no monitoring, because
 * they can delay a write only by delaying one of these threads. */
enum stall_thread { STALL_WRITER, STALL_APPLIER, STALL_DECIDER, STALL_EVENT_LOOP, STALL_THREADS };

struct stall {
    struct stall_watch {
        bool works;     /* true if the thread has work in progress */
        bool has_moved; /* true if the thread has made progress since the last check */
        unsigned polls; /* the number of consecutive checks that found it busy without progress */
    } threads[STALL_THREADS];
    raft_time poll_at;
    /* The store's progress counter (kv_store_steps) at the last check. */
    uint64_t store_progress;
    /* True if the event loop has run an iteration since the last check. The event loop sets this
     * flag without the mutex. */
    atomic_bool loop_has_run;
    const char *reason; /* a sentence that names the stalled thread, or NULL if there is no stall */
};

/* A task calls these functions when it begins a piece of work, and when it has finished that
 * work. */
void stall_job_begins(struct shared *s, enum stall_thread thread);
void stall_job_ends(struct shared *s, enum stall_thread thread);

/* The timer calls stall_poll at the time that stall_poll_due returns. `store_progress` is the
 * store's progress counter (kv_store_steps), which also increases while the applier is in the
 * middle of a long piece of work. */
raft_time stall_poll_due(const struct shared *s);
void stall_poll(struct shared *s, raft_time now, uint64_t store_progress);

bool stall_is_noticed(const struct shared *s);

#endif

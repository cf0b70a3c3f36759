/* task.h -- defines a task, which is the main loop of one thread. A task consists of four callbacks
 * and a "job", its private working memory. task.c has the single loop that calls the callbacks.
 *
 * `due`, `take` and `done` run under the mutex, and see the member only as struct shared. `work`
 * runs without the mutex, and sees only the job. The types thus enforce the locking rules, and the
 * simulator can run the same tasks in virtual time. */
#ifndef SERVER_TASK_H
#define SERVER_TASK_H

#include <stdatomic.h>
#include <stdlib.h>

#include "base/check.h"
#include "raft/raft.h"

struct shared;
struct envelopes;
struct log_store;
struct kv_store;
struct options;

/* Resources for `work`: the stores of this member, and copies of options. */
struct task_context {
    struct log_store *log;
    struct kv_store *kv;
    const struct envelopes *envelopes; /* builds the entries for commands */
    raft_time election_ms;
    const struct options *options; /* NULL in the simulator */
    /* For a task that sends to a peer, that peer's slot in shared.peers. */
    unsigned which;
    /* A long-running `work` must return soon after this flag becomes true. */
    const atomic_bool *cancel;
    const char *dump_path, *dump_fresh_path, *incoming_path; /* see datadir.h */
};

struct task_ops {
    const char *name;
    /* The job is the only memory of a task that persists between iterations. Its first member is a
     * struct task_context, and the other members start zeroed. `init` and `clear` may be NULL. */
    size_t job_size;
    void (*init)(void *job);
    void (*clear)(void *job);
    /* Returns the time of the next work: 0 for now, RAFT_NEVER for none. It reads only state that
     * the mutex protects. */
    raft_time (*due)(const struct shared *s, unsigned which);
    void (*take)(struct shared *s, raft_time now, void *job);
    void (*work)(void *job);
    /* The non-blocking part of `work`, which any thread may run (task.c). Returns whether the work
     * is complete; if not, `work` continues it. May be NULL. */
    bool (*work_now)(void *job);
    void (*done)(struct shared *s, raft_time now, void *job);
    /* Makes a `work` that is waiting for another server return soon. Any thread may call it,
     * without the mutex. It is NULL if `work` never waits for another server. */
    void (*interrupt)(void *job);
};

static inline void *task_job_new(const struct task_ops *ops, const struct task_context *c)
{
    struct task_context *job = xcalloc(1, ops->job_size);

    *job = *c;
    if (ops->init != NULL)
        ops->init(job);
    return job;
}

static inline void task_job_free(const struct task_ops *ops, void *job)
{
    if (ops->clear != NULL)
        ops->clear(job);
    free(job);
}

/* A member runs one instance of each of these tasks. */
extern const struct task_ops timer_ops, writer_ops, checkpointer_ops, applier_ops, decider_ops, expirer_ops,
    retainer_ops, snapshotter_ops, scrubber_ops;
/* Runs only if inputs are recorded (recorder.h). */
extern const struct task_ops recorder_ops;
/* Runs only with -backup-dir. */
extern const struct task_ops backup_task_ops;
/* Runs once for each slot in shared.peers; `which` is the slot. */
extern const struct task_ops sender_ops;

#endif

/* task.h -- defines a task, which is the main loop of one thread. A task consists of four callbacks
 * and a "job", its private working memory. task.c has the single loop that calls the callbacks.
 *
 * `due` says when the task has work, `take` copies that work into the job, `work` performs it, and
 * `done` reports the result. `due`, `take` and `done` run under the mutex, and see the member only
 * as struct shared. `work` runs without the mutex, and sees only the job. The types thus enforce
 * the locking rules, and the simulator can run the same tasks in virtual time. */
#ifndef SERVER_TASK_H
#define SERVER_TASK_H

#include <stdatomic.h>
#include <stdlib.h>

#include "base/check.h"
#include "raft/raft.h"

struct shared;
struct datadir;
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
    const struct datadir *datadir; /* NULL in the simulator */
    /* For a task that sends to a peer, the index of that peer in the array shared.peers. */
    unsigned which;
    /* A long-running `work` must return soon after this flag becomes true. */
    const atomic_bool *cancel;
    /* The paths of three snapshot files: the finished one that is sent to peers, the one that is
     * being written, and the one that is being received. */
    const char *dump_path, *dump_fresh_path, *incoming_path;
};

struct task_ops {
    const char *name;
    /* The job is the only memory of a task that persists between iterations. Its first member is a
     * struct task_context, and the other members start zeroed. `init` and `clear` may be NULL. */
    size_t job_size;
    void (*init)(void *job);
    void (*clear)(void *job);
    /* Returns when the task next has work: 0 for now, RAFT_NEVER for none. It reads only state that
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
    retainer_ops, snapshotter_ops, scrubber_ops, eraser_ops;
/* This task writes the Raft core's inputs to a file (recorder.h). It runs only with -record. */
extern const struct task_ops recorder_ops;
/* This task measures the prefixes that have a quota. It runs only with -max-prefix-size. */
extern const struct task_ops meter_ops;
/* This task makes the scheduled backups. It runs only with -backup-dir. */
extern const struct task_ops backup_task_ops;
/* This task sends messages to one peer. It has one instance for each element of shared.peers, and
 * `which` is the index of that element. */
extern const struct task_ops sender_ops;

#endif

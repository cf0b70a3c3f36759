/* task.h -- a task: the loop of one thread, in four functions and a job. The loop that calls them
 * exists once (task.c).
 *
 * `due`, `take` and `done` run under the lock and see only struct shared. `work` runs without it
 * and sees only the job. So the lock rules are types, and the simulator runs the same tasks on
 * virtual time. */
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
    const struct envelopes *envelopes; /* makes the entries of commands */
    raft_time election_ms;
    const struct options *options; /* NULL in the simulator */
    /* A sender's slot of shared.peers. */
    unsigned which;
    /* When it becomes true, a long `work` ends soon. */
    const atomic_bool *cancel;
    const char *dump_path, *dump_fresh_path, *incoming_path; /* datadir.h */
};

struct task_ops {
    const char *name;
    /* The job is the only memory of a task that lasts from one round to the next. Its first member
     * is a struct task_context, and the others begin as zero. `init` and `clear` may be NULL. */
    size_t job_size;
    void (*init)(void *job);
    void (*clear)(void *job);
    /* When there is work: 0 now, RAFT_NEVER none. Reads only what the lock guards. */
    raft_time (*due)(const struct shared *s, unsigned which);
    void (*take)(struct shared *s, raft_time now, void *job);
    void (*work)(void *job);
    /* The non-blocking part of `work`, which any thread may run (task.c). Returns whether that was
     * all; if not, `work` continues. NULL: there is none. */
    bool (*work_now)(void *job);
    void (*done)(struct shared *s, raft_time now, void *job);
    /* Makes a `work` that waits for another server return soon; any thread, without the lock. NULL:
     * it never does. */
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

/* One of each. */
extern const struct task_ops timer_ops, writer_ops, checkpointer_ops, applier_ops, decider_ops, expirer_ops,
    retainer_ops, snapshotter_ops, scrubber_ops;
/* One, if there is something to record (recorder.h). */
extern const struct task_ops recorder_ops;
/* One, with -backup-dir. */
extern const struct task_ops backup_task_ops;
/* One for each slot of shared.peers; `which` is the slot. */
extern const struct task_ops sender_ops;

#endif

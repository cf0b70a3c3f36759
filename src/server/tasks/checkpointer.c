/* checkpointer.c -- the task that moves the entries of the log's journal to LMDB in the background
 * (log_store.h). On a disk with little space it also returns the free pages of an idle log. */
#include "base/err.h"
#include "server/state/shared.h"
#include "server/task.h"
#include "server/tasks/limits.h"
#include "store/log/log_store.h"

struct checkpointer_job {
    struct task_context c;
    enum err err;
};

static raft_time checkpointer_due(const struct shared *s, unsigned)
{
    if (!s->log.checkpoint_wanted || shared_is_ending(s))
        return RAFT_NEVER;
    return s->log.retry_checkpoint_at;
}

static void checkpointer_take(struct shared *s, raft_time, void *)
{
    s->log.checkpoint_wanted = false;
}

static void checkpointer_work(void *job)
{
    struct checkpointer_job *j = job;

    j->err = log_store_checkpoint(j->c.log);
}

/* Without space the checkpoint is tried again. As long as the journal has space, clients are not
 * affected. */
static void checkpointer_done(struct shared *s, raft_time now, void *job)
{
    const struct checkpointer_job *j = job;

    s->log.retry_checkpoint_at = j->err == ERR_NO_SPACE ? now + NO_SPACE_RETRY_MS : 0;
    if (j->err == ERR_NO_SPACE)
        s->log.checkpoint_wanted = true;
    else if (j->err != 0)
        shared_fail(s, j->err, "the log cannot be written");
}

const struct task_ops checkpointer_ops = {
    .name = "checkpointer",
    .job_size = sizeof(struct checkpointer_job),
    .due = checkpointer_due,
    .take = checkpointer_take,
    .work = checkpointer_work,
    .done = checkpointer_done,
};

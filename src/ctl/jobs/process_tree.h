/* process_tree.h -- a job and the processes that it has started, which have to end together.
 *
 * A process group does not hold them: timeout(1) and shells with job control make groups of their
 * own, and sudo makes a session. So the family is found in /proc. It is the job, the session that
 * the job leads, and all their descendants. A daemon, which has both left the session and lost its
 * parent, is outside it. */
#ifndef CTL_JOBS_PROCESS_TREE_H
#define CTL_JOBS_PROCESS_TREE_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/bytes.h"

struct process_tree {
    pid_t job;
    /* The processes that the last look found. They stay in the family if their parents end. */
    struct bytes processes;
};

void process_tree_init(struct process_tree *f, pid_t job);
void process_tree_clear(struct process_tree *f);

/* Sends the signal to each process, once. */
void process_tree_signal(struct process_tree *f, int signal);
/* Waits until all processes have ended, but for those that this user may not signal. False: some
 * still run after `limit_ms`. */
bool process_tree_await_end(struct process_tree *f, uint64_t limit_ms);
/* Sends SIGKILL until all have ended. False: some are still there after seconds, as in a read from
 * a disk that hangs. */
bool process_tree_kill(struct process_tree *f);

#endif

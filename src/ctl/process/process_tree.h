/* process_tree.h -- a job (the user's command) and the processes that it has started, which must
 * terminate together.
 *
 * A process group is not sufficient: timeout(1) and shells with job control create their own
 * groups, and sudo creates a session. The processes are therefore found in /proc. The tree consists
 * of the job, the processes in the job's session if it has its own, and all their descendants. It
 * excludes a daemon, which has both left the session and lost its parent. */
#ifndef CTL_PROCESS_PROCESS_TREE_H
#define CTL_PROCESS_PROCESS_TREE_H

#include <stdint.h>
#include <sys/types.h>

#include "base/bytes.h"

struct process_tree {
    pid_t job;
    /* The processes that the last scan of /proc found. They stay in the tree if their parents
     * exit. */
    struct bytes processes;
};

void process_tree_init(struct process_tree *f, pid_t job);
void process_tree_clear(struct process_tree *f);

/* Sends the signal to each process, once. */
void process_tree_signal(struct process_tree *f, int signal);
/* Sends the signal to each process outside raftctl's process group. */
void process_tree_signal_other_groups(struct process_tree *f, int signal);
/* Waits until all processes have exited, except those that this user may not signal. Returns false
 * if any are still running after `limit_ms`. */
bool process_tree_await_end(struct process_tree *f, uint64_t limit_ms);
/* Sends SIGKILL until all processes have exited. Returns false if any remain after
 * PROCESS_TREE_KILL_LIMIT_MS, for example because they are reading from a hung disk. */
bool process_tree_kill(struct process_tree *f);

/* Terminates the descendants of the calling process, which must be a subreaper, from the top down.
 * Each process gets `signal` once, when it is a child of the caller, that is, after its own parent
 * has exited. Returns false if a child that this user may signal remains after `limit_ms`. */
bool process_tree_reap_children(int signal, uint64_t limit_ms);

#endif

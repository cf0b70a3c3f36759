/* lock_guard.h -- the guard of raftctl lock. It kills the job (the user's command) before the lock
 * can expire. The guard is a separate process, so it acts even if raftctl hangs, is stopped or is
 * killed. */
#ifndef CTL_JOBS_LOCK_GUARD_H
#define CTL_JOBS_LOCK_GUARD_H

#include <stdint.h>
#include <sys/types.h>

/* The pipe through which raftctl sends new deadlines to the guard. */
struct lock_guard {
    int read_end, write_end;
};

/* Starts the guard, which sends SIGKILL to the job's process tree at `kill_at_ms` (a clock_now_ms
 * time), or as soon as raftctl exits. If the guard cannot be started, the job is killed and raftctl
 * exits. */
void lock_guard_open(struct lock_guard *guard, pid_t job, uint64_t kill_at_ms);
/* Replaces the guard's deadline. Returns false if the deadline could not be sent. */
bool lock_guard_set(const struct lock_guard *guard, uint64_t kill_at_ms);
/* Makes the guard kill the job's remaining processes, and exit. */
void lock_guard_close(struct lock_guard *guard);

#endif

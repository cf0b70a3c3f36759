/* lock_guard.h -- the guard of a lock kills the job before the lock can expire. It is a process of
 * its own, so that it does so even if raftctl hangs, is stopped or is killed. */
#ifndef CTL_JOBS_LOCK_GUARD_H
#define CTL_JOBS_LOCK_GUARD_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

/* The pipe through which raftctl sends new times to the guard. */
struct lock_guard {
    int read_end, write_end;
};

/* The guard sends SIGKILL to the family of `job` at `kill_at_ms` (of clock_now_ms), or as
 * soon as raftctl ends. If it cannot be started, the job is killed and raftctl ends. */
void lock_guard_open(struct lock_guard *guard, pid_t job, uint64_t kill_at_ms);
/* Replaces that time. False: it could not be sent. */
bool lock_guard_set(const struct lock_guard *guard, uint64_t kill_at_ms);
/* The guard kills what is left of the family, and ends. */
void lock_guard_close(struct lock_guard *guard);

#endif

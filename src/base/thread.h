/* thread.h -- starts threads with signals blocked, so that the main thread receives all signals. */
#ifndef BASE_THREAD_H
#define BASE_THREAD_H

#include <pthread.h>
#include <signal.h>

#include "base/err.h"

/* Blocks signals in the calling thread, so that the threads that it starts inherit the mask. Saves
 * the previous mask in `before`, for the caller to restore. */
void thread_block_signals(sigset_t *before);
/* Returns whether SIGTERM or SIGINT is pending. */
bool thread_stop_is_requested(void);
/* Starts a thread. `name` is shown by top -H, perf and gdb. If `stack_bytes` is 0, ulimit -s
 * determines the stack size. After ERR_NO_RESOURCES the caller may retry as often as it likes,
 * because calls within THREAD_RETRY_MS of a failure fail without a system call. */
enum err thread_start(pthread_t *t, const char *name, size_t stack_bytes, void *(*run)(void *), void *arg);
/* Waits for the end of a thread that may be blocked on a hung disk. After `ms` milliseconds, it
 * detaches the thread instead, and returns false. */
bool thread_join_within(pthread_t t, unsigned ms);
/* Returns whether any thread of this process has failed to start in the last THREAD_FAILING_MS. */
bool thread_starts_fail(void);
/* For the loop of a thread that sends much data. The kernel lets a busy thread run for
 * milliseconds, while the threads of short requests wait, so this yields the processor often. */
void thread_yield_if_due(void);

#endif

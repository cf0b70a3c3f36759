/* thread.h -- starts threads that leave signals to the main thread. */
#ifndef BASE_THREAD_H
#define BASE_THREAD_H

#include <pthread.h>
#include <signal.h>
#include <stdbool.h>

/* For the threads that the caller starts until it restores the mask `before`. */
void thread_block_signals(sigset_t *before);
/* `name` is shown by top -H, perf and gdb. `stack_bytes` 0: as ulimit -s says. ERR_NO_RESOURCES:
 * the caller may try again as often as it likes, since the kernel is asked only now and then. */
int thread_start(pthread_t *t, const char *name, size_t stack_bytes, void *(*run)(void *), void *arg);
/* Whether a start has failed in the last seconds, anywhere in this process. */
bool thread_starts_fail(void);

#endif

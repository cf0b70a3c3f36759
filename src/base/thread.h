/* thread.h -- starts threads that leave signals to the main thread. */
#ifndef BASE_THREAD_H
#define BASE_THREAD_H

#include <pthread.h>
#include <signal.h>

/* For the threads that the caller starts until it restores the mask `before`. */
void thread_block_signals(sigset_t *before);
/* `name` is shown by top -H, perf and gdb. `stack_bytes` 0: as ulimit -s says. ERR_NO_RESOURCES. */
int thread_start(pthread_t *t, const char *name, size_t stack_bytes, void *(*run)(void *), void *arg);

#endif

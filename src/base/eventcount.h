/* eventcount.h -- an eventcount: many threads wait, each for a condition of its own, and one system
 * call wakes them all.
 *
 * A waiting thread reads the counter, tests its condition, and then waits. The wait returns at once
 * if the counter has changed, so no wake-up is lost. The waking thread first makes the conditions
 * true. After that it may touch only the eventcount, because a waiting thread may already have seen
 * its condition and freed its own data.
 *
 * A semaphore per thread would cost a system call per thread. With few processors, each woken
 * thread could also preempt the waker, and so delay the remaining wake-ups. */
#ifndef BASE_EVENTCOUNT_H
#define BASE_EVENTCOUNT_H

#include <stdatomic.h>
#include <time.h>

struct eventcount {
    atomic_uint count; /* zero is a valid initial value */
};

unsigned eventcount_read(const struct eventcount *e);
/* Waits until the counter differs from `seen`. It may return earlier, so test the condition again.
 * Returns false if the deadline `until`, a CLOCK_MONOTONIC time, has passed. */
bool eventcount_wait(struct eventcount *e, unsigned seen, const struct timespec *until);
/* Increments the counter and wakes all waiting threads. Any thread may call it. */
void eventcount_advance(struct eventcount *e);

#endif

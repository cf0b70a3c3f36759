#include "yield.h"

#include <errno.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdlib.h>
#include <time.h>

/* A short sleep, not sched_yield: a thread that wakes runs soon, but after sched_yield it is the
 * last in the queue, which costs a tenth of a second each time on a busy machine. */
#define SLEEP_ONE_IN 64u
#define SLEEP_NS     50000u

static uint64_t next_state(void)
{
    static thread_local uint64_t state; /* 0: not set for this thread yet */
    static atomic_uint threads;

    if (state == 0) {
        const char *seed = getenv("YIELD_SEED");

        state = (seed == NULL ? 0 : strtoull(seed, NULL, 10)) * 1000003 + 2 * atomic_fetch_add(&threads, 1) + 1;
    }
    state = state * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return state >> 33;
}

void yield_perhaps(void)
{
    uint64_t random_state = next_state();
    int before = errno;

    if (random_state % SLEEP_ONE_IN != 0)
        return;
    nanosleep(&(struct timespec){.tv_nsec = (long)(random_state / SLEEP_ONE_IN % SLEEP_NS)}, NULL);
    errno = before;
}

#include "base/thread.h"

#include <sched.h>
#include <stdatomic.h>

#include "base/clock.h"
#include "base/err.h"
#include "base/limits.h"

static _Atomic uint64_t failed_at_ms; /* 0: never */

static bool has_failed_within(uint64_t ms)
{
    const uint64_t at_ms = atomic_load(&failed_at_ms);

    return at_ms != 0 && clock_now_ms() < at_ms + ms;
}

bool thread_starts_fail(void)
{
    return has_failed_within(THREAD_FAILING_MS);
}

void thread_block_signals(sigset_t *before)
{
    sigset_t all;

    sigfillset(&all);
    /* A corrupt store raises these. If blocked, they end the process without their handler. */
    sigdelset(&all, SIGBUS);
    sigdelset(&all, SIGSEGV);
    sigdelset(&all, SIGFPE);
    pthread_sigmask(SIG_SETMASK, &all, before);
}

bool thread_stop_is_requested(void)
{
    sigset_t pending;

    sigpending(&pending);
    return sigismember(&pending, SIGTERM) == 1 || sigismember(&pending, SIGINT) == 1;
}

enum err thread_start(pthread_t *t, const char *name, size_t stack_bytes, void *(*run)(void *), void *arg)
{
    pthread_attr_t attributes;
    sigset_t before;
    int error = 0;

    if (has_failed_within(THREAD_RETRY_MS))
        return ERR_NO_RESOURCES;
    pthread_attr_init(&attributes);
    (void)pthread_attr_setstacksize(&attributes, stack_bytes); /* if too small, the default stays */
    thread_block_signals(&before);
    error = pthread_create(t, &attributes, run, arg);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    pthread_attr_destroy(&attributes);
    if (error != 0) {
        atomic_store(&failed_at_ms, clock_now_ms());
        return ERR_NO_RESOURCES;
    }
    (void)pthread_setname_np(*t, name);
    return 0;
}

bool thread_join_within(pthread_t t, unsigned ms)
{
    const struct timespec until = clock_timespec(clock_wall_ns() / 1000 + ms * UINT64_C(1000));

    if (pthread_timedjoin_np(t, NULL, &until) == 0)
        return true;
    pthread_detach(t);
    return false;
}

/* On a busy machine a yield takes long, so the thread then runs for the same time without one. */
void thread_yield_if_due(void)
{
    static thread_local uint64_t due_us;
    const uint64_t before_us = clock_now_us();
    uint64_t after_us;

    if (before_us < due_us)
        return;
    sched_yield();
    after_us = clock_now_us();
    due_us = after_us + (after_us - before_us) + THREAD_YIELD_INTERVAL_US;
}

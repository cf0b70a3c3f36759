#include "base/thread.h"

#include "base/err.h"

void thread_block_signals(sigset_t *before)
{
    sigset_t all;

    sigfillset(&all);
    /* A damaged store raises these. If blocked, they end the process without their handler. */
    sigdelset(&all, SIGBUS);
    sigdelset(&all, SIGSEGV);
    sigdelset(&all, SIGFPE);
    pthread_sigmask(SIG_SETMASK, &all, before);
}

int thread_start(pthread_t *t, const char *name, size_t stack_bytes, void *(*run)(void *), void *arg)
{
    pthread_attr_t attributes;
    sigset_t before;
    int error = 0;

    pthread_attr_init(&attributes);
    (void)pthread_attr_setstacksize(&attributes, stack_bytes); /* if too small, the default stays */
    thread_block_signals(&before);
    error = pthread_create(t, &attributes, run, arg);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    pthread_attr_destroy(&attributes);
    if (error == 0)
        (void)pthread_setname_np(*t, name);
    return error == 0 ? 0 : ERR_NO_RESOURCES;
}

#include <sys/prctl.h>

#include "../suite.h"
#include "base/thread.h"

struct seen {
    pthread_barrier_t started;
    sigset_t blocked;
    char name[16];
};

static void *look(void *arg)
{
    struct seen *s = arg;

    pthread_sigmask(SIG_SETMASK, NULL, &s->blocked);
    pthread_barrier_wait(&s->started);
    prctl(PR_GET_NAME, s->name);
    return NULL;
}

static void run_thread(struct seen *s)
{
    pthread_t t;

    pthread_barrier_init(&s->started, NULL, 2);
    ck_assert_int_eq(thread_start(&t, "looker", 0, look, s), 0);
    pthread_barrier_wait(&s->started);
    pthread_join(t, NULL);
    pthread_barrier_destroy(&s->started);
}

START_TEST(a_thread_has_its_name)
{
    struct seen s;

    run_thread(&s);
    ck_assert_str_eq(s.name, "looker");
}
END_TEST

START_TEST(signals_are_left_to_the_caller)
{
    struct seen s;
    sigset_t ours;

    run_thread(&s);
    pthread_sigmask(SIG_SETMASK, NULL, &ours);
    ck_assert(sigismember(&s.blocked, SIGTERM) && sigismember(&s.blocked, SIGHUP));
    ck_assert(!sigismember(&ours, SIGTERM) && !sigismember(&ours, SIGHUP));
}
END_TEST

/* Those that store/lmdb/guard.c handles. */
START_TEST(signals_of_a_corrupt_store_are_not_blocked)
{
    struct seen s;

    run_thread(&s);
    ck_assert(!sigismember(&s.blocked, SIGBUS));
    ck_assert(!sigismember(&s.blocked, SIGSEGV));
    ck_assert(!sigismember(&s.blocked, SIGFPE));
}
END_TEST

TEST_MAIN("thread", a_thread_has_its_name, signals_are_left_to_the_caller, signals_of_a_corrupt_store_are_not_blocked)

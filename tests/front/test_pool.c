/* When the threads of a pool start and end. The test's thread stands for the event loop. */
#include <errno.h>
#include <stdatomic.h>
#include <string.h>
#include <unistd.h>

#include "../suite.h"
#include "base/notifier.h"
#include "base/thread.h"
#include "front/pool.h"

#define THREADS 3u

static struct notifier notifier;
static struct pool pool;
static struct job jobs[THREADS + 1];
static atomic_uint begun;
static atomic_bool is_held;
static unsigned started, done;
static bool is_refused;
static char order[16];

typedef int create(pthread_t *t, const pthread_attr_t *attributes, void *(*run)(void *), void *arg);
create real_create __asm__("__real_pthread_create");
create refusable_create __asm__("__wrap_pthread_create");

int refusable_create(pthread_t *t, const pthread_attr_t *attributes, void *(*run)(void *), void *arg)
{
    if (is_refused)
        return EAGAIN;
    started++;
    return real_create(t, attributes, run, arg);
}

static void work(void *)
{
    begun++;
    while (is_held)
        usleep(1000);
}

static void count_done(void *)
{
    done++;
}

static void begin(uint64_t idle_ms)
{
    begun = 0;
    started = 0;
    done = 0;
    ck_assert_int_eq(notifier_open(&notifier), 0);
    pool_init(&pool, "test", THREADS, &notifier);
    pool.idle_ms = idle_ms;
}

static void end(void)
{
    pool_stop(&pool);
    notifier_close(&notifier);
}

static void add(unsigned i)
{
    jobs[i] = (struct job){.work = work, .done = count_done};
    pool_add(&pool, &jobs[i]);
}

static bool has_running_thread(void)
{
    bool runs = false;

    pthread_mutex_lock(&pool.lock);
    for (unsigned i = 0; i < THREADS; i++)
        runs |= pool.threads[i].state == POOL_THREAD_RUNS;
    pthread_mutex_unlock(&pool.lock);
    return runs;
}

#define SERVE_UNTIL(condition)                                                                                         \
    for (unsigned turns = 0; !(condition); turns++) {                                                                  \
        ck_assert_msg(turns < 60000, "never: %s", #condition);                                                         \
        usleep(1000);                                                                                                  \
        pool_serve(&pool);                                                                                             \
    }

START_TEST(a_thread_starts_only_for_a_job_that_finds_none_free)
{
    begin(3600000);
    for (unsigned i = 1; i <= 5; i++) {
        add(0);
        SERVE_UNTIL(done == i);
    }
    ck_assert_uint_eq(started, 1);

    is_held = true;
    for (unsigned i = 0; i < THREADS + 1; i++)
        add(i);
    SERVE_UNTIL(begun == 5 + THREADS);
    is_held = false;
    SERVE_UNTIL(done == 5 + THREADS + 1);
    ck_assert_uint_eq(started, THREADS);
    end();
}
END_TEST

START_TEST(an_idle_thread_ends_and_the_next_job_gets_another)
{
    begin(1);
    for (unsigned i = 1; i <= 3; i++) {
        add(0);
        SERVE_UNTIL(done == i && !has_running_thread());
        ck_assert_uint_eq(started, i);
    }
    end();
}
END_TEST

START_TEST(a_job_waits_until_a_thread_can_be_started)
{
    begin(3600000);
    is_refused = true;
    add(0);
    pool_serve(&pool);
    ck_assert(thread_starts_fail());
    ck_assert_uint_eq(done, 0);
    is_refused = false;
    SERVE_UNTIL(done == 1);
    ck_assert_uint_eq(begun, 1);
    end();
}
END_TEST

static void note_letter(void *letter)
{
    order[strlen(order)] = *(char *)letter;
}

/* A job's tenant is the case of its letter. No thread starts until all jobs are queued. */
START_TEST(tenants_take_turns)
{
    static char letters[] = "abcdeABC";
    struct job many[sizeof letters - 1];

    begin(3600000);
    pool.threads_max = 1;
    is_refused = true;
    for (size_t i = 0; letters[i] != '\0'; i++) {
        many[i] =
            (struct job){.tenant = letters[i] < 'a', .owner = &letters[i], .work = note_letter, .done = count_done};
        pool_add(&pool, &many[i]);
    }
    ck_assert(pool_withdraw(&pool, &many[2]));
    ck_assert(pool_withdraw(&pool, &many[5]));
    ck_assert(!pool_withdraw(&pool, &many[2]));
    is_refused = false;
    SERVE_UNTIL(done == 6);
    ck_assert_str_eq(order, "aBbCde");
    end();
}
END_TEST

TEST_MAIN("pool", a_thread_starts_only_for_a_job_that_finds_none_free,
          an_idle_thread_ends_and_the_next_job_gets_another, a_job_waits_until_a_thread_can_be_started,
          tenants_take_turns)

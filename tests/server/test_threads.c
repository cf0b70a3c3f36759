/* A node that lacks threads, or descriptors for them, when it needs them. */
#include <errno.h>
#include <limits.h>
#include <pthread.h>
#include <stdatomic.h>

#include "../suite.h"
#include "base/clock.h"
#include "node_test.h"
#include "server/service/condition.h"

static atomic_uint started, started_max = UINT_MAX;

typedef int create(pthread_t *t, const pthread_attr_t *attributes, void *(*run)(void *), void *arg);
create real_create __asm__("__real_pthread_create");
create limited_create __asm__("__wrap_pthread_create");

int limited_create(pthread_t *t, const pthread_attr_t *attributes, void *(*run)(void *), void *arg)
{
    if (started >= started_max)
        return EAGAIN;
    started++;
    return real_create(t, attributes, run, arg);
}

static thread_local bool is_test_thread;
static atomic_uint eventfds_of_others;

int real_eventfd(unsigned count, int flags) __asm__("__real_eventfd");
int counted_eventfd(unsigned count, int flags) __asm__("__wrap_eventfd");

int counted_eventfd(unsigned count, int flags)
{
    if (!is_test_thread)
        eventfds_of_others++;
    return real_eventfd(count, flags);
}

static bool lacks_threads(struct server *s)
{
    static struct conditions conditions;
    struct service_invitation invitation;
    struct why failure = {};

    ck_assert_int_eq(node_news(s->node, &failure, &invitation), NODE_NOTHING);
    service_conditions(s->node, &conditions);
    return condition_holds(&conditions, CONDITION_NO_THREADS);
}

#define AWAIT(condition)                                                                                               \
    for (const uint64_t until = clock_now_ms() + TIMEOUT_MS; !(condition); sleep_ms(5))                                \
    ck_assert_msg(clock_now_ms() < until, "never: %s", #condition)

START_TEST(a_sender_that_cannot_start_is_reported_and_starts_later)
{
    struct server *leader = &servers[0];

    begin_test();
    bootstrap(new_server(0));
    set_until_accepted(leader, "before", "1");
    ck_assert(!lacks_threads(leader));

    started_max = 2 * started; /* enough for a second member, and for no link between them */
    join(leader, new_server(1));
    AWAIT(lacks_threads(leader));
    ck_assert_int_eq(set(leader, "meanwhile", "2"), SERVICE_OK);
    ck_assert_uint_eq(voters_of(leader), 1);

    started_max = UINT_MAX;
    AWAIT(voters_of(leader) == 2 && leader_of(&servers[1]) != 0);
    ck_assert_value(&servers[1], "meanwhile", "2");
    AWAIT(!lacks_threads(leader));
    close_server(&servers[1]);
    close_server(leader);
    end_test();
}
END_TEST

/* A connection may take the last descriptor, and a link without its own cannot be interrupted. */
START_TEST(a_receiver_that_starts_later_needs_no_descriptor)
{
    is_test_thread = true;
    eventfds_of_others = 0;
    start_three();
    for (unsigned i = 0; i < 3; i++)
        close_server(&servers[i]);
    end_test();
    ck_assert_uint_eq(eventfds_of_others, 0);
}
END_TEST

TEST_MAIN("threads", a_sender_that_cannot_start_is_reported_and_starts_later,
          a_receiver_that_starts_later_needs_no_descriptor)

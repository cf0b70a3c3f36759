/* The memory budget on virtual time: the order of claims, their timeouts, and the refusals. */
#include <sched.h>

#include "../suite.h"
#include "base/clock.h"
#include "front/limits.h"
#include "front/memory.h"

#define UNTIL_MS 1000

static struct memory m;
static struct memory_claim a, b, c;

static void ended(void *owner, enum memory_verdict verdict)
{
    const struct memory_claim *claim = owner;

    ck_assert((verdict == MEMORY_GRANTED) == (claim->bytes > 0));
}

static void begin(void)
{
    memory_init(&m, 100);
    a = b = c = (struct memory_claim){};
}

static void await(struct memory_claim *claim, uint64_t bytes)
{
    ck_assert(!memory_try(&m, claim, bytes));
    memory_await(&m, claim, (struct memory_wait){.bytes = bytes, .until_ms = UNTIL_MS, .ended = ended, .owner = claim});
    memory_serve(&m, 1);
}

START_TEST(a_claim_beyond_the_budget_leaves_room_for_smaller_ones)
{
    begin();
    ck_assert(memory_try(&m, &a, 5000));
    await(&b, 5000);
    ck_assert(memory_try(&m, &c, 25));
}
END_TEST

START_TEST(later_claims_do_not_starve_one_that_waits)
{
    begin();
    ck_assert(memory_try(&m, &a, 30));
    await(&b, 5000);
    ck_assert(!memory_try(&m, &c, 26));
    ck_assert(memory_try(&m, &c, 25));
    memory_release(&m, &a);
    memory_serve(&m, 1);
    ck_assert_uint_eq(b.bytes, 75);
}
END_TEST

START_TEST(claims_that_grow_do_not_deadlock_and_keep_their_place)
{
    begin();
    ck_assert(memory_try(&m, &a, 50));
    ck_assert(memory_try(&m, &b, 50));
    await(&c, 70);
    await(&a, 70);
    memory_release(&m, &b);
    memory_serve(&m, 1);
    ck_assert_uint_eq(a.bytes, 70);
    ck_assert(c.is_waiting);
}
END_TEST

static void *raise_in_worker(void *claim)
{
    (void)memory_raise(&m, claim, (struct memory_wait){.bytes = 70, .until_ms = clock_now_ms() + 10000});
    return NULL;
}

START_TEST(of_two_workers_that_need_the_memory_of_each_other_one_is_served)
{
    pthread_t worker;

    begin();
    ck_assert(memory_try(&m, &a, 50));
    ck_assert(memory_try(&m, &b, 50));
    ck_assert_int_eq(pthread_create(&worker, NULL, raise_in_worker, &a), 0);
    while (m.waiting == 0 && m.refused == 0)
        sched_yield();
    raise_in_worker(&b);
    ck_assert_uint_lt(clock_now_ms(), a.wait.until_ms);
    ck_assert_uint_eq(m.refused, 1);
    memory_release(&m, &b);
    memory_serve(&m, 1);
    pthread_join(worker, NULL);
    ck_assert_uint_eq(a.bytes, 70);
}
END_TEST

START_TEST(a_holder_is_overdue_only_until_the_wait_of_another_times_out)
{
    begin();
    ck_assert(memory_try(&m, &a, 70));
    ck_assert(!memory_is_overdue(&m, &a, 10, 1));
    await(&b, 70);
    memory_serve(&m, UNTIL_MS - 1);
    ck_assert(!memory_is_overdue(&m, &a, 10, 10));
    ck_assert(memory_is_overdue(&m, &a, 10, 11));
    memory_serve(&m, UNTIL_MS);
    ck_assert_uint_eq(m.refused, 1);
    ck_assert(!memory_is_overdue(&m, &a, 10, UNTIL_MS));
}
END_TEST

START_TEST(only_refusals_that_go_on_are_reported)
{
    const uint64_t later_ms = MEMORY_REFUSALS_PERSIST_MS, gap_ms = MEMORY_REFUSALS_GAP_MS;

    begin();
    memory_record_refusal(&m, 0);
    ck_assert(!memory_refusals_persist(&m, later_ms));
    memory_record_refusal(&m, later_ms);
    ck_assert(memory_refusals_persist(&m, later_ms + gap_ms - 1));
    ck_assert(!memory_refusals_persist(&m, later_ms + gap_ms));
    memory_record_refusal(&m, later_ms + gap_ms);
    ck_assert(!memory_refusals_persist(&m, later_ms + gap_ms));
}
END_TEST

TEST_MAIN("memory", a_claim_beyond_the_budget_leaves_room_for_smaller_ones, later_claims_do_not_starve_one_that_waits,
          claims_that_grow_do_not_deadlock_and_keep_their_place,
          of_two_workers_that_need_the_memory_of_each_other_one_is_served,
          a_holder_is_overdue_only_until_the_wait_of_another_times_out, only_refusals_that_go_on_are_reported)

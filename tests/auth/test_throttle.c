/* The rate limits of each user, on virtual time. */
#include <stdio.h>

#include "../suite.h"
#include "auth/limits.h"
#include "auth/throttle.h"

#define START_MS 5000u

static unsigned take_all(struct throttle *t, struct throttled_user user, uint64_t now_ms, struct exceeded_limit *excess)
{
    unsigned taken = 0;

    while (taken < 100000 && throttle_take_request(t, user, now_ms, excess))
        taken++;
    return taken;
}

START_TEST(a_flood_gets_the_rate_and_a_pause_saves_up_one_second)
{
    struct throttle *t = throttle_new();
    const struct throttled_user web = {"web", {.requests = 100}};
    struct exceeded_limit excess;
    unsigned taken = 0;

    ck_assert_uint_eq(take_all(t, web, START_MS, &excess), 100);
    ck_assert_int_eq(excess.kind, LIMIT_REQUESTS);
    ck_assert_uint_eq(excess.limit, 100);
    ck_assert_uint_eq(excess.retry_after_s, 1);
    for (unsigned ms = 7; ms <= 10003; ms += 7)
        taken += take_all(t, web, START_MS + ms, &excess);
    ck_assert_uint_eq(taken, 1000);
    ck_assert_uint_eq(take_all(t, web, START_MS + 3600000, &excess), 100);
    throttle_free(t);
}
END_TEST

START_TEST(users_do_not_share_a_limit_and_one_without_has_no_meter)
{
    struct throttle *t = throttle_new();
    struct exceeded_limit excess;

    ck_assert_uint_eq(take_all(t, (struct throttled_user){"a", {.requests = 1}}, START_MS, &excess), 1);
    ck_assert_uint_eq(take_all(t, (struct throttled_user){"b", {.requests = 2}}, START_MS, &excess), 2);
    ck_assert_uint_eq(take_all(t, (struct throttled_user){.name = "c"}, START_MS, &excess), 100000);
    ck_assert_uint_eq(throttle_meter_count(t), 2);
    throttle_free(t);
}
END_TEST

START_TEST(a_write_above_the_limit_passes_and_later_writes_wait_as_long_as_they_are_told)
{
    struct throttle *t = throttle_new();
    const struct throttled_user web = {"web", {.requests = 2, .write_bytes = 1000}};
    struct exceeded_limit excess;

    ck_assert(throttle_take_write(t, web, 4000, START_MS, &excess));
    throttle_add_written(t, web, 6500, START_MS);
    ck_assert(!throttle_take_write(t, web, 1, START_MS, &excess));
    ck_assert_int_eq(excess.kind, LIMIT_WRITE_BYTES);
    ck_assert_uint_eq(excess.retry_after_s, 10);
    ck_assert_msg(take_all(t, web, START_MS, &excess) == 1, "reads go on, and the refused write has not counted");
    ck_assert(!throttle_take_write(t, web, 1, START_MS + 9000, &excess));
    ck_assert(throttle_take_write(t, web, 1, START_MS + 10000, &excess));
    throttle_free(t);
}
END_TEST

START_TEST(a_higher_limit_ends_a_long_wait)
{
    struct throttle *t = throttle_new();
    struct throttled_user web = {"web", {.write_bytes = 1}};
    struct exceeded_limit excess;

    ck_assert(throttle_take_write(t, web, 1000000, START_MS, &excess));
    ck_assert(!throttle_take_write(t, web, 1, START_MS + 1000, &excess));
    web.limits.write_bytes = 1000000;
    ck_assert(throttle_take_write(t, web, 1, START_MS + 1001, &excess));
    throttle_free(t);
}
END_TEST

START_TEST(watches_from_before_the_limit_count)
{
    struct throttle *t = throttle_new();
    struct throttled_user web = {.name = "web"};
    struct meter *first, *second, *third;
    struct exceeded_limit excess;

    ck_assert(throttle_open_watch(t, web, START_MS, &first, &excess));
    ck_assert(throttle_open_watch(t, web, START_MS, &second, &excess));
    web.limits.watches = 2;
    ck_assert(!throttle_open_watch(t, web, START_MS, &third, &excess));
    ck_assert_int_eq(excess.kind, LIMIT_WATCHES);
    throttle_close_watch(first);
    ck_assert(throttle_open_watch(t, web, START_MS, &third, &excess));
    throttle_close_watch(second);
    throttle_close_watch(third);
    throttle_free(t);
}
END_TEST

START_TEST(idle_meters_are_freed_but_none_with_a_watch_or_a_full_bucket)
{
    struct throttle *t = throttle_new();
    const struct throttled_user watcher = {"watcher", {.watches = 1}}, writer = {"writer", {.write_bytes = 1}};
    struct meter *watch, *refused;
    struct exceeded_limit excess;
    uint64_t now_ms = START_MS;

    ck_assert(throttle_open_watch(t, watcher, now_ms, &watch, &excess));
    ck_assert(throttle_take_write(t, writer, 1000000, now_ms, &excess));
    for (unsigned i = 0; i < 10 * THROTTLE_IDLE_METERS; i++) {
        char name[32];

        snprintf(name, sizeof name, "tenant-%u", i);
        now_ms += 1000;
        ck_assert(throttle_take_request(t, (struct throttled_user){name, {.requests = 1}}, now_ms, &excess));
    }
    ck_assert_uint_lt(throttle_meter_count(t), THROTTLE_IDLE_METERS + 10);
    ck_assert(!throttle_open_watch(t, watcher, now_ms, &refused, &excess));
    ck_assert(!throttle_take_write(t, writer, 1, now_ms, &excess));
    throttle_close_watch(watch);
    throttle_free(t);
}
END_TEST

START_TEST(copies_of_one_release_do_not_escape_the_limit)
{
    const struct throttled_user web = {"web", {.requests = 1}};
    struct throttled_release release = {.key = view_of_text("lock"), .revision = 5};
    struct throttle *t = throttle_new();
    unsigned passed = 0;

    for (unsigned i = 0; i < 100; i++)
        passed += throttle_take_release(t, web, release, START_MS);
    ck_assert_uint_eq(passed, THROTTLE_RELEASE_TRIES);
    ck_assert(throttle_take_release(t, web, release, START_MS + THROTTLE_RELEASE_MS));
    while (++release.revision < 10000)
        ck_assert(throttle_take_release(t, web, release, START_MS + THROTTLE_RELEASE_MS));
    throttle_free(t);
}
END_TEST

TEST_MAIN("throttle", copies_of_one_release_do_not_escape_the_limit,
          a_flood_gets_the_rate_and_a_pause_saves_up_one_second,
          users_do_not_share_a_limit_and_one_without_has_no_meter,
          a_write_above_the_limit_passes_and_later_writes_wait_as_long_as_they_are_told,
          a_higher_limit_ends_a_long_wait, watches_from_before_the_limit_count,
          idle_meters_are_freed_but_none_with_a_watch_or_a_full_bucket)

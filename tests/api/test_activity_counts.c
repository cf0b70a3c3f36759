/* The counts of the last minute by client, user and prefix, on a clock of the test's own. */
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>

#include "../suite.h"
#include "api_common/activity.h"

#define SECOND_US UINT64_C(1000000)
#define START_US  (1000 * SECOND_US)
#define CROWD     2000000u /* of light clients, each with a prefix of its own */

static const struct load light = {.requests = 1, .bytes_in = 100, .bytes_out = 200, .time_us = 500};

static struct activity *activity;
static struct activity_sums sums;

static void begin(uint64_t seed)
{
    activity = activity_new(START_US, seed);
}

static void send_at(uint64_t us, const char *client, const char *user, const char *key, struct load load)
{
    const struct counted_request request = {view_of_text(client), view_of_text(user), view_of_text(key), load};

    activity_count(activity, START_US + us, &request);
}

static void look_at(uint64_t us)
{
    activity_sum_up(activity, START_US + us, &sums);
}

static struct load load_of(enum activity_tally by, const char *name)
{
    for (const struct tally_sum *sum = sums.by[by].list; sum < sums.by[by].list + sums.by[by].count; sum++)
        if (view_equal(view_of(sum->name, sum->name_size), view_of_text(name)))
            return sum->load;
    return (struct load){};
}

START_TEST(a_few_names_are_counted_exactly)
{
    begin(1);
    send_at(0, "10.0.0.1", "web", "orders/7", (struct load){1, 0, 1, 10, 20, 30, 1});
    send_at(0, "10.0.0.2", "web", "orders/8", (struct load){1, 1, 0, 100, 200, 300, 0});
    send_at(25 * SECOND_US, "10.0.0.2", "", "", light);
    look_at(30 * SECOND_US);

    const struct load web = load_of(BY_USER, "web");
    ck_assert_mem_eq(&web, (&(struct load){2, 1, 1, 110, 220, 330, 1}), sizeof web);
    ck_assert_uint_eq(sums.without_user.requests, 1);
    ck_assert_uint_eq(load_of(BY_CLIENT, "10.0.0.2").requests, 2);
    ck_assert_uint_eq(sums.by[BY_FIRST_PREFIX].count, 1); /* the last request names no key */
    ck_assert_uint_eq(sums.total.requests, 3);
    ck_assert_uint_eq(sums.window_ms / 1000, 30);
    activity_free(activity);
}
END_TEST

START_TEST(a_key_counts_for_its_first_two_prefixes)
{
    static const struct {
        const char *key, *first, *second;
    } cases[] = {
        {"/registry/pods/default/web", "/registry/", "/registry/pods/"},
        {"orders/7/items", "orders/", "orders/7/"},
        {"config/colour", "config/", "config/colour"},
        {"config/", "config/", NULL},
        {"flat", "flat", NULL},
        {"/", "/", NULL},
        {"a//b", "a/", "a//"},
        {"k/345678901234567890123456789012345678901234567890123456789012345678/9", "k/",
         "k/34567890123456789012345678901234567890123456789012345678901234"},
    };

    for (size_t i = 0; i < countof(cases); i++) {
        begin(1);
        send_at(0, "c", "u", cases[i].key, light);
        look_at(0);
        ck_assert_msg(load_of(BY_FIRST_PREFIX, cases[i].first).requests == 1, "%s", cases[i].key);
        ck_assert_uint_eq(sums.by[BY_SECOND_PREFIX].count, cases[i].second != NULL);
        if (cases[i].second != NULL)
            ck_assert_msg(load_of(BY_SECOND_PREFIX, cases[i].second).requests == 1, "%s", cases[i].key);
        activity_free(activity);
    }
}
END_TEST

START_TEST(steady_load_shows_as_one_minute_of_it_at_any_moment)
{
    begin(1);
    for (uint64_t ms = 0; ms < 200000; ms += 10) {
        send_at(ms * 1000, "c", "u", "k", light);
        if (ms < 60000 || ms % 1370 != 0)
            continue;
        look_at(ms * 1000);
        ck_assert_uint_eq(sums.window_ms, 60000);
        ck_assert_double_eq_tol((double)sums.total.requests, 6000, 2);
        ck_assert_uint_eq(load_of(BY_CLIENT, "c").requests, sums.total.requests);
    }
    activity_free(activity);
}
END_TEST

START_TEST(load_leaves_after_a_minute)
{
    begin(1);
    send_at(SECOND_US, "c", "u", "k", (struct load){.requests = 1000});
    look_at(60 * SECOND_US);
    ck_assert_uint_eq(load_of(BY_CLIENT, "c").requests, 1000);
    look_at(70 * SECOND_US);
    ck_assert_uint_eq(sums.total.requests, 0);
    ck_assert_uint_eq(sums.by[BY_CLIENT].count, 0);

    send_at(71 * SECOND_US, "c", "u", "k", light);
    send_at(86400 * SECOND_US, "c", "u", "k", light);
    look_at(86400 * SECOND_US);
    ck_assert_uint_eq(load_of(BY_CLIENT, "c").requests, 1);
    activity_free(activity);
}
END_TEST

static void assert_nearly_all(uint64_t counted, uint64_t sent)
{
    ck_assert_uint_le(counted, sent);
    ck_assert_uint_ge(counted, sent * 95 / 100);
}

/* Each heavy one has about 1 % of the weight. One of them begins late, and one ends early. */
START_TEST(heavy_names_are_found_among_millions_of_light_ones)
{
    const struct load large = {.requests = 1, .bytes_out = 1 << 20}, slow = {.requests = 1, .time_us = SECOND_US};

    begin(2);
    for (unsigned i = 0; i < CROWD; i++) {
        const uint64_t us = (uint64_t)i * 50 * SECOND_US / CROWD;
        char name[32];

        snprintf(name, sizeof name, "light-%u/x", i);
        send_at(us, name, "crowd", name, light);
        if (i % 100 == 0)
            send_at(us, "often", "", "often/a/b", light);
        if (i % 50000 == 0) {
            send_at(us, "large", "", "large/a/b", large);
            send_at(us, "slow", "", "slow/a/b", slow);
        }
        if (i < CROWD / 100)
            send_at(us, "early", "", "early/", light);
        if (i >= CROWD - CROWD / 100)
            send_at(us, "late", "", "late/", light);
    }
    look_at(55 * SECOND_US);
    assert_nearly_all(load_of(BY_CLIENT, "often").requests, CROWD / 100);
    assert_nearly_all(load_of(BY_FIRST_PREFIX, "often/").requests, CROWD / 100);
    assert_nearly_all(load_of(BY_SECOND_PREFIX, "often/a/").requests, CROWD / 100);
    assert_nearly_all(load_of(BY_CLIENT, "large").requests, CROWD / 50000);
    assert_nearly_all(load_of(BY_FIRST_PREFIX, "slow/").requests, CROWD / 50000);
    assert_nearly_all(load_of(BY_CLIENT, "early").requests, CROWD / 100);
    assert_nearly_all(load_of(BY_CLIENT, "late").requests, CROWD / 100);
    ck_assert_uint_eq(load_of(BY_USER, "crowd").requests, CROWD);
    for (const struct tally_sum *sum = sums.by[BY_CLIENT].list;
         sum < sums.by[BY_CLIENT].list + sums.by[BY_CLIENT].count; sum++)
        if (view_starts_with(view_of(sum->name, sum->name_size), view_of_text("light-")))
            ck_assert_uint_eq(sum->load.requests, 1); /* it has not inherited counts */
    activity_free(activity);
}
END_TEST

TEST_MAIN("activity counts", a_few_names_are_counted_exactly, a_key_counts_for_its_first_two_prefixes,
          steady_load_shows_as_one_minute_of_it_at_any_moment, load_leaves_after_a_minute,
          heavy_names_are_found_among_millions_of_light_ones)

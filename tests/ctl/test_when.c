/* The spellings that raftctl takes for -at and -to. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "../suite.h"
#include "base/clock.h"
#include "base/timestamp.h"
#include "ctl/args/when.h"

#define BERLIN "CET-1CEST,M3.5.0,M10.5.0/3"

static void move_to(const char *zone)
{
    setenv("TZ", zone, 1);
    tzset();
}

static struct when parse(const char *typed)
{
    struct when when = {"refused"};
    struct why why;

    (void)when_parse(typed, &when, &why);
    return when;
}

static uint64_t now_ms(void)
{
    return clock_wall_ns() / 1000000;
}

START_TEST(revisions_and_times_with_a_date)
{
    static const char *const cases[][2] = {
        {"4711", "4711"},
        {" 010 ", "10"},
        {"2026-12-26T13:30:05.25Z", "2026-12-26T13:30:05.250Z"},
        {"2026-12-26T13:30:05+05:30", "2026-12-26T08:00:05.000Z"},
        {"2026-12-26 14:30:05.5", "2026-12-26T13:30:05.500Z"},
        {"2026-07-01T14:30", "2026-07-01T12:30:00.000Z"},
        {"2026-12-26", "2026-12-25T23:00:00.000Z"},
        {"2026-10-25 01:59", "2026-10-24T23:59:00.000Z"},
        {"2026-10-25 03:00", "2026-10-25T02:00:00.000Z"},
        {"2026-02-30", "refused"},
        {"26.12.2026", "refused"},
        {"0", "refused"},
        {"1.5", "refused"},
        {"10 ago", "refused"},
        {"10m ago&stale", "refused"},
        {"9999999w", "refused"},
        {"99999999999999999999", "refused"},
        {"25:00", "refused"},
        {"ago", "refused"},
        {"", "refused"},
    };

    move_to(BERLIN);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const struct when got = parse(cases[i][0]);

        ck_assert_msg(strcmp(got.text, cases[i][1]) == 0, "\"%s\" gives %s", cases[i][0], got.text);
    }
}
END_TEST

START_TEST(a_local_time_that_came_twice_or_never_is_refused)
{
    struct when when;
    struct why why;

    move_to(BERLIN);
    ck_assert_int_ne(when_parse("2026-10-25 02:30", &when, &why), 0);
    ck_assert_ptr_nonnull(strstr(why.text, "2026-10-25T00:30:00.000Z or 2026-10-25T01:30:00.000Z"));
    ck_assert_int_ne(when_parse("2026-03-29 02:30", &when, &why), 0);
    ck_assert_ptr_nonnull(strstr(why.text, "skipped"));
}
END_TEST

START_TEST(a_number_with_a_unit_is_so_long_ago)
{
    static const char *const spellings[] = {"90m", "1h30m", "1.5h ago", "90 min AGO"};
    const uint64_t length_ms = UINT64_C(90) * 60 * 1000;

    for (size_t i = 0; i < sizeof spellings / sizeof spellings[0]; i++) {
        const struct timestamp earliest = timestamp_of(now_ms() - length_ms);
        const struct when got = parse(spellings[i]);
        const struct timestamp latest = timestamp_of(now_ms() - length_ms);

        ck_assert_str_ge(got.text, earliest.text);
        ck_assert_str_le(got.text, latest.text);
    }
}
END_TEST

START_TEST(a_time_of_day_is_of_today_and_must_have_passed)
{
    const uint64_t hour_ms = UINT64_C(3600) * 1000;
    const uint64_t hours = now_ms() / hour_ms;
    char zone[32];

    /* A zone in which it is between 12:00 and 13:00. */
    snprintf(zone, sizeof zone, "NOON%d", (int)(hours % 24) - 12);
    move_to(zone);
    const struct timestamp nine = timestamp_of((hours - 3) * hour_ms);
    const struct when short_form = parse("9:00"), long_form = parse("09:00:00"), evening = parse("18:00");

    ck_assert_str_eq(short_form.text, nine.text);
    ck_assert_str_eq(long_form.text, nine.text);
    ck_assert_str_eq(evening.text, "refused");
}
END_TEST

START_TEST(a_time_of_the_table_can_be_typed)
{
    move_to(BERLIN);
    const struct when shown = when_in_local_time("2026-07-01T22:30:05.999Z");
    const struct when typed = parse(shown.text), missing = when_in_local_time("-");

    ck_assert_str_eq(shown.text, "2026-07-02 00:30:05");
    ck_assert_str_eq(typed.text, "2026-07-01T22:30:05.000Z");
    ck_assert_str_eq(missing.text, "-");
}
END_TEST

TEST_MAIN("when", revisions_and_times_with_a_date, a_local_time_that_came_twice_or_never_is_refused,
          a_number_with_a_unit_is_so_long_ago, a_time_of_day_is_of_today_and_must_have_passed,
          a_time_of_the_table_can_be_typed)

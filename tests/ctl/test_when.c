/* The spellings that raftctl takes for -at and -to. */
#include <stdcountof.h>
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
    for (size_t i = 0; i < countof(cases); i++) {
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

    for (size_t i = 0; i < countof(spellings); i++) {
        const struct timestamp earliest = timestamp_of(clock_wall_ms() - length_ms);
        const struct when got = parse(spellings[i]);
        const struct timestamp latest = timestamp_of(clock_wall_ms() - length_ms);

        ck_assert_str_ge(got.text, earliest.text);
        ck_assert_str_le(got.text, latest.text);
    }
}
END_TEST

START_TEST(a_time_of_day_is_of_today_and_must_have_passed)
{
    const uint64_t hour_ms = UINT64_C(3600) * 1000;
    const uint64_t hours = clock_wall_ms() / hour_ms;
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

START_TEST(zones_seconds_and_the_output_of_date)
{
    static const char *const cases[][2] = {
        {"Sat Dec 26 14:30:05 CET 2026", "2026-12-26T13:30:05.000Z"},
        {"Sat Dec  5 14:30:05 UTC 2026\r\n", "2026-12-05T14:30:05.000Z"},
        {"Sat Dec 26 02:30:05 PM CET 2026", "2026-12-26T13:30:05.000Z"},
        {"Sat 26 Dec 2026 12:30:05 AM EST", "2026-12-26T05:30:05.000Z"},
        {"Sat 26 Dec 14:30:05 GMT 2026", "2026-12-26T14:30:05.000Z"},
        {"Sat Dec 26 14:30:05 -03 2026", "2026-12-26T17:30:05.000Z"},
        {"Sat Dec 26 14:30:05 2026", "2026-12-26T13:30:05.000Z"},
        {"Sat, 26 Dec 2026 14:30:05 +0545", "2026-12-26T08:45:05.000Z"},
        {"Sat 2026-12-26 14:30:05 CET", "2026-12-26T13:30:05.000Z"},
        {"Sun Oct 25 02:30:00 CEST 2026", "2026-10-25T00:30:00.000Z"},
        {"Sun Oct 25 02:30:00 CET 2026", "2026-10-25T01:30:00.000Z"},
        {"2026-12-26 14:30 UTC", "2026-12-26T14:30:00.000Z"},
        {"2026-12-26 14:30 JST", "2026-12-26T05:30:00.000Z"},
        {"2026-12-26 utc", "2026-12-26T00:00:00.000Z"},
        {"@1798291805", "2026-12-26T13:30:05.000Z"},
        {"@1798291805.123456789", "2026-12-26T13:30:05.123Z"},
        {"@1798291805123", "refused"},
        {"@", "refused"},
        {"@-1", "refused"},
        {"@1.x", "refused"},
        {"UTC", "refused"},
        {"Mon Feb 30 14:30:05 CET 2026", "refused"},
        {"Sat Dec 26 14:30:05 CST 2026", "refused"},
        {"Sat Dec 26 14:30:05 +99 2026", "refused"},
        {"Sat Dec 26 14:30:05 Europe 2026", "refused"},
    };

    move_to(BERLIN);
    for (size_t i = 0; i < countof(cases); i++) {
        const struct when got = parse(cases[i][0]);

        ck_assert_msg(strcmp(got.text, cases[i][1]) == 0, "\"%s\" gives %s", cases[i][0], got.text);
    }
}
END_TEST

START_TEST(a_name_of_several_zones_is_that_of_this_machine)
{
    move_to("CST-8");
    const struct when china = parse("Sat Dec 26 14:30:05 CST 2026");
    move_to("CST6CDT,M3.2.0,M11.1.0");
    const struct when chicago = parse("Sat Dec 26 14:30:05 CST 2026");

    ck_assert_str_eq(china.text, "2026-12-26T06:30:05.000Z");
    ck_assert_str_eq(chicago.text, "2026-12-26T20:30:05.000Z");
}
END_TEST

START_TEST(a_time_of_day_in_utc_is_of_the_day_there)
{
    const uint64_t day_ms = UINT64_C(24) * 3600 * 1000;
    const struct timestamp earliest = timestamp_of(clock_wall_ms() / day_ms * day_ms);

    move_to("FAR-14");
    const struct when east = parse("0:00 UTC");
    move_to("FAR12");
    const struct when west = parse("00:00 UTC");
    const struct timestamp latest = timestamp_of(clock_wall_ms() / day_ms * day_ms);

    ck_assert(strcmp(east.text, earliest.text) == 0 || strcmp(east.text, latest.text) == 0);
    ck_assert(strcmp(west.text, earliest.text) == 0 || strcmp(west.text, latest.text) == 0);
}
END_TEST

START_TEST(a_zone_that_is_not_found_refuses_the_times_that_need_it)
{
    static const char *const missing[] = {"Europe/Berlim", ":Nowhere", "CEST", "Europe", "/dev/null", "Berlin time"};
    static const char *const found[] = {"", "UTC", "Etc/UTC", ":UTC", "UTC0", "<+00>0", "GMT0BST,M3.5.0/1,M10.5.0"};
    struct when when;
    struct why why;

    for (size_t i = 0; i < countof(missing); i++) {
        move_to(missing[i]);
        ck_assert_msg(when_parse("2026-12-26 14:30", &when, &why) != 0, "%s", missing[i]);
        ck_assert_ptr_nonnull(strstr(why.text, "TZ"));
        ck_assert_int_ne(when_parse("0:00", &when, &why), 0);
        ck_assert_int_eq(when_parse("2026-12-26 14:30 UTC", &when, &why), 0);
        ck_assert_int_eq(when_parse("10m", &when, &why), 0);
    }
    for (size_t i = 0; i < countof(found); i++) {
        move_to(found[i]);
        ck_assert_msg(when_parse("2026-12-26 14:30", &when, &why) == 0, "%s", found[i]);
        ck_assert_str_eq(when.text, "2026-12-26T14:30:00.000Z");
    }
}
END_TEST

START_TEST(a_preview_names_time_and_zone)
{
    move_to(BERLIN);
    const struct when_words summer = when_with_zone("2026-07-01T22:30:05.999Z"), revision = when_with_zone("4711");
    move_to("UTC");
    const struct when_words utc = when_with_zone("2026-07-01T22:30:05.999Z");

    ck_assert_str_eq(summer.text, "2026-07-02 00:30:05 CEST (UTC+0200)");
    ck_assert_str_eq(utc.text, "2026-07-01 22:30:05 UTC");
    ck_assert_str_eq(revision.text, "");
}
END_TEST

TEST_MAIN("when", revisions_and_times_with_a_date, a_local_time_that_came_twice_or_never_is_refused,
          a_number_with_a_unit_is_so_long_ago, a_time_of_day_is_of_today_and_must_have_passed,
          a_time_of_the_table_can_be_typed, zones_seconds_and_the_output_of_date,
          a_name_of_several_zones_is_that_of_this_machine, a_time_of_day_in_utc_is_of_the_day_there,
          a_zone_that_is_not_found_refuses_the_times_that_need_it, a_preview_names_time_and_zone)

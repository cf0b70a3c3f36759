#include "base/timestamp.h"

#include <stdcountof.h>
#include <string.h>

#include "../suite.h"

#define MOMENT_MS UINT64_C(1795226820000) /* 2026-11-21T02:07:00Z, by date(1) */

static uint64_t parsed(const char *text)
{
    struct why why = {};
    uint64_t ms = 0;

    ck_assert_msg(timestamp_parse(view_of_text(text), &ms, &why) == 0, "%s: %s", text, why.text);
    return ms;
}

static void expect_refusal(const char *text, const char *cause)
{
    struct why why = {};
    uint64_t ms = 777;

    ck_assert_msg(timestamp_parse(view_of_text(text), &ms, &why) == ERR_INVALID, "%s was taken", text);
    ck_assert_msg(strstr(why.text, cause) != NULL, "%s: %s", text, why.text);
    ck_assert_uint_eq(ms, 777);
}

START_TEST(a_time_is_written_in_utc_with_milliseconds)
{
    ck_assert_int_eq(strcmp(timestamp_of(0).text, "1970-01-01T00:00:00.000Z"), 0);
    ck_assert_int_eq(strcmp(timestamp_of(MOMENT_MS + 45).text, "2026-11-21T02:07:00.045Z"), 0);
    ck_assert_int_eq(strcmp(timestamp_of(UINT64_MAX).text, "9999-12-31T23:59:59.999Z"), 0);
    ck_assert_uint_eq(parsed(timestamp_of(MOMENT_MS + 45).text), MOMENT_MS + 45);
}
END_TEST

START_TEST(all_spellings_of_one_moment_are_equal)
{
    static const char *const spellings[] = {
        "2026-11-21T02:07:00Z",      "2026-11-21t02:07:00z",       "2026-11-21 02:07:00Z",
        "2026-11-21T02:07Z",         "2026-11-21T02:07:00.000Z",   "2026-11-21 02:07:00 UTC",
        "2026-11-21T02:07:00-00:00", "2026-11-21T03:07:00+01:00",  "2026-11-21T03:07:00 01:00",
        "2026-11-21 03:07:00 +0100", "2026-11-21 03:07:00  0100",  "2026-11-21 03:07:00+01",
        "2026-11-21T07:52:00+05:45", "2026-11-20T22:37:00-03:30",  " 2026-11-21T02:07:00Z ",
        "2026-11-21T03:07 01:00",    "2026-11-21T02:07:00,000999Z"};

    for (size_t i = 0; i < countof(spellings); i++)
        ck_assert_msg(parsed(spellings[i]) == MOMENT_MS, "%s", spellings[i]);
}
END_TEST

START_TEST(fractions_are_cut_to_milliseconds)
{
    ck_assert_uint_eq(parsed("2026-11-21T02:07:00.5Z"), MOMENT_MS + 500);
    ck_assert_uint_eq(parsed("2026-11-21T02:07:00.123999999999999999999999Z"), MOMENT_MS + 123);
}
END_TEST

START_TEST(the_ends_of_the_calendar_are_times)
{
    ck_assert_uint_eq(parsed("2026-11-21T02:06:60.5Z"), MOMENT_MS - 1);
    ck_assert_uint_eq(parsed("2024-02-29T00:00:00Z"), UINT64_C(1709164800000));
    ck_assert_uint_eq(parsed("1969-12-31T23:59:59.999Z"), 0);
    ck_assert_uint_eq(parsed("0001-01-01T00:00:00Z"), 0);
    ck_assert_uint_eq(parsed("9999-12-31T23:59:59.999Z"), UINT64_C(253402300799999));
}
END_TEST

START_TEST(a_refusal_names_its_cause)
{
    expect_refusal("", "is written as");
    expect_refusal("21.11.2026 02:07", "is written as");
    expect_refusal("2026-11-21", "needs a time of day");
    expect_refusal("2026-11-21T2:07:00Z", "needs a time of day");
    expect_refusal("2026-11-21T02:07:00.Z", "needs a time of day");
    expect_refusal("2026-11-21T02:07:00", "has no zone");
    expect_refusal("2026-11-21T02:07:00 CET", "ends with Z");
    expect_refusal("2026-11-21T02:07:0001:00", "ends with Z");
    expect_refusal("2026-11-21T02:07:00+24:00", "ends with Z");
    expect_refusal("2026-11-21T02:07:00+01:60", "ends with Z");
    expect_refusal("2026-11-21T02:07:00+01:00Z", "ends with Z");
    expect_refusal("2026-02-29T02:07:00Z", "no such day");
    expect_refusal("2026-21-11T02:07:00Z", "no such day");
    expect_refusal("2026-11-00T02:07:00Z", "no such day");
    expect_refusal("2026-11-21T24:00:00Z", "no such day");
    expect_refusal("2026-11-21T02:60:00Z", "no such day");
    expect_refusal("2026-11-21T02:07:61Z", "no such day");
}
END_TEST

TEST_MAIN("timestamp", a_time_is_written_in_utc_with_milliseconds, all_spellings_of_one_moment_are_equal,
          fractions_are_cut_to_milliseconds, the_ends_of_the_calendar_are_times, a_refusal_names_its_cause)

#include "base/timestamp.h"

#include <ctype.h>
#include <stdio.h>
#include <sys/param.h>
#include <time.h>

#include "base/check.h"
#include "base/text.h"

#define LAST_MS     UINT64_C(253402300799999) /* of the year 9999 */
#define BUMP_SECOND 60
#define EXAMPLE     "2026-11-21T02:07:00Z"

struct timestamp timestamp_of(uint64_t wall_ms)
{
    const uint64_t ms = MIN(wall_ms, LAST_MS);
    const time_t seconds = (time_t)(ms / 1000);
    struct timestamp out = {};
    struct tm parts = {};
    size_t size = 0;

    CHECK(gmtime_r(&seconds, &parts) != NULL);
    size = strftime(out.text, sizeof out.text, "%Y-%m-%dT%H:%M:%S", &parts);
    snprintf(out.text + size, sizeof out.text - size, ".%03uZ", (unsigned)(ms % 1000));
    return out;
}

/* ---- parsing: each take_ function removes its part from the front of *rest ---- */

struct fields {
    int year, month, day, hour, minute, second, ms;
    int offset_minutes; /* east of UTC */
};

static bool begins_with_digit(struct view text)
{
    return text.size > 0 && isdigit(text.data[0]);
}

static int take_digit(struct view *rest)
{
    const int digit = rest->data[0] - '0';

    *rest = view_of(rest->data + 1, rest->size - 1);
    return digit;
}

static bool take_number(struct view *rest, unsigned digits, int *out)
{
    *out = 0;
    for (unsigned i = 0; i < digits; i++) {
        if (!begins_with_digit(*rest))
            return false;
        *out = 10 * *out + take_digit(rest);
    }
    return true;
}

static bool take_date(struct view *rest, struct fields *f)
{
    if (!take_number(rest, 4, &f->year) || !text_skip(rest, "-"))
        return false;
    if (!take_number(rest, 2, &f->month) || !text_skip(rest, "-"))
        return false;
    return take_number(rest, 2, &f->day);
}

static bool take_fraction(struct view *rest, struct fields *f)
{
    if (!text_skip(rest, ".") && !text_skip(rest, ","))
        return true;
    if (!begins_with_digit(*rest))
        return false;
    for (int weight = 100; begins_with_digit(*rest); weight /= 10)
        f->ms += weight * take_digit(rest);
    return true;
}

static bool take_time_of_day(struct view *rest, struct fields *f)
{
    if (!text_skip(rest, "T") && !text_skip(rest, " "))
        return false;
    if (!take_number(rest, 2, &f->hour) || !text_skip(rest, ":"))
        return false;
    if (!take_number(rest, 2, &f->minute))
        return false;
    if (!text_skip(rest, ":"))
        return true;
    return take_number(rest, 2, &f->second) && take_fraction(rest, f);
}

/* `text` is all that follows the time of day. */
static bool parse_offset(struct view text, struct fields *f)
{
    const bool follows_space = view_starts_with(text, view_of_text(" "));
    int sign = 1, hours = 0, minutes = 0;

    text = text_trim(text, " ");
    if (text_equals_in_any_case(text, "Z") || text_equals_in_any_case(text, "UTC"))
        return true;
    if (text_skip(&text, "-"))
        sign = -1;
    else if (!text_skip(&text, "+") && !follows_space)
        return false;
    if (!take_number(&text, 2, &hours))
        return false;
    if (text.size > 0) {
        (void)text_skip(&text, ":");
        if (!take_number(&text, 2, &minutes))
            return false;
    }
    f->offset_minutes = sign * (60 * hours + minutes);
    return text.size == 0 && hours < 24 && minutes < 60;
}

/* The seconds since 1970, without the offset. False: the calendar has no such day or time. */
static bool to_seconds(const struct fields *f, int64_t *out)
{
    struct tm parts = {.tm_year = f->year - 1900,
                       .tm_mon = f->month - 1,
                       .tm_mday = f->day,
                       .tm_hour = f->hour,
                       .tm_min = f->minute,
                       .tm_sec = f->second};

    if (f->hour >= 24 || f->minute >= 60 || f->second >= 60)
        return false;
    *out = timegm(&parts);
    return parts.tm_mon == f->month - 1; /* timegm makes a day of March of 30 February */
}

enum err timestamp_parse(struct view text, uint64_t *wall_ms, struct why *why)
{
    struct view rest = text_trim(text, " ");
    struct fields f = {};
    int64_t seconds = 0;

    if (!take_date(&rest, &f))
        return why_set(why, ERR_INVALID, "a time is written as " EXAMPLE);
    if (!take_time_of_day(&rest, &f))
        return why_set(why, ERR_INVALID, "the date needs a time of day, as in " EXAMPLE);
    if (rest.size == 0)
        return why_set(why, ERR_INVALID, "the time has no zone: end it with Z for UTC, or with an offset like +01:00");
    if (!parse_offset(rest, &f))
        return why_set(why, ERR_INVALID, "a time ends with Z for UTC, or with an offset like +01:00");
    if (f.second == BUMP_SECOND) {
        f.second = BUMP_SECOND - 1;
        f.ms = 999;
    }
    if (!to_seconds(&f, &seconds))
        return why_set(why, ERR_INVALID, "there is no such day or time of day: the order is year, month, day");
    seconds -= INT64_C(60) * f.offset_minutes;
    *wall_ms = seconds < 0 ? 0 : 1000 * (uint64_t)seconds + (uint64_t)f.ms;
    return 0;
}

/* Revisions, times and "so long ago". base/timestamp.h reads times with a zone; those of this
 * machine's zone are first read as if they were in UTC. */
#include "ctl/args/when.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

#include "base/clock.h"
#include "base/text.h"
#include "base/timestamp.h"

#define NS_PER_MS 1000000
#define TYPED_MAX 64

static struct tm local_time_of(uint64_t wall_ms)
{
    const time_t seconds = (time_t)(wall_ms / 1000);
    struct tm local = {0};

    (void)localtime_r(&seconds, &local);
    return local;
}

/* A local time, read as if it were in UTC. */
static bool read_wall_clock(const char *date, const char *time_of_day, uint64_t *as_utc_ms)
{
    char text[2 * TYPED_MAX + sizeof "Z"];

    snprintf(text, sizeof text, "%s%sZ", date, time_of_day);
    return timestamp_parse(view_of_text(text), as_utc_ms, NULL) == 0;
}

/* False: the local clocks never showed that time with, or without, summer time. */
static bool find_moment(uint64_t as_utc_ms, bool in_summer, uint64_t *wall_ms)
{
    const time_t as_utc = (time_t)(as_utc_ms / 1000);
    struct tm local;

    if (gmtime_r(&as_utc, &local) == NULL)
        return false;
    local.tm_isdst = in_summer;
    const time_t seconds = mktime(&local);
    if (seconds < 0 || timegm(&local) != as_utc)
        return false;
    *wall_ms = (uint64_t)seconds * 1000 + as_utc_ms % 1000;
    return true;
}

static int place_in_local_zone(uint64_t as_utc_ms, uint64_t *wall_ms, struct why *why)
{
    uint64_t winter_ms = 0, summer_ms = 0;
    const bool in_winter = find_moment(as_utc_ms, false, &winter_ms);
    const bool in_summer = find_moment(as_utc_ms, true, &summer_ms);

    if (!in_winter && !in_summer)
        return why_set(why, ERR_INVALID, "takes a local time that the clocks have not skipped");
    if (in_winter && in_summer && winter_ms != summer_ms)
        return why_set(why, ERR_INVALID, "takes %s or %s for a local time that the clocks showed twice",
                       timestamp_of(MIN(summer_ms, winter_ms)).text, timestamp_of(MAX(summer_ms, winter_ms)).text);
    *wall_ms = in_winter ? winter_ms : summer_ms;
    return 0;
}

static bool read_time_with_date(const char *text, uint64_t *as_utc_ms)
{
    return read_wall_clock(text, "", as_utc_ms) || read_wall_clock(text, " 00:00", as_utc_ms);
}

static bool read_time_of_today(const char *text, uint64_t now_ms, uint64_t *as_utc_ms)
{
    const struct tm now = local_time_of(now_ms);
    const bool hour_has_one_digit = strcspn(text, ":") == 1;
    char today[WHEN_TEXT_SIZE] = "";

    strftime(today, sizeof today, hour_has_one_digit ? "%F 0" : "%F ", &now);
    return read_wall_clock(today, text, as_utc_ms);
}

static struct view without_ago(const char *text)
{
    const char *ago = strcasestr(text, "ago");

    if (ago == NULL || strlen(ago) > strlen("ago"))
        return view_of_text(text);
    return view_of(text, (size_t)(ago - text));
}

/* It needs a unit, for a number alone is a revision. */
static bool read_time_ago(const char *text, uint64_t now_ms, uint64_t *wall_ms)
{
    const struct view length = text_trim(without_ago(text), " ");
    char length_text[TYPED_MAX];
    uint64_t length_ms = 0;

    if (length.size == 0 || !isalpha(length.data[length.size - 1]))
        return false;
    if (text_copy(length_text, sizeof length_text, length) != 0)
        return false;
    if (text_ms(length_text, now_ms, &length_ms) != 0)
        return false;
    *wall_ms = now_ms - length_ms;
    return true;
}

static int refuse(struct why *why)
{
    return why_set(why, ERR_INVALID,
                   "takes a revision (4711), a time ago (10m, 1h30m) or a time (14:30, \"2026-12-26 14:30:05\", "
                   "2026-12-26T13:30:05Z)");
}

static int parse_time(const char *text, uint64_t *wall_ms, struct why *why)
{
    const uint64_t now_ms = clock_wall_ns() / NS_PER_MS;
    uint64_t as_utc_ms = 0;

    if (read_time_ago(text, now_ms, wall_ms) || timestamp_parse(view_of_text(text), wall_ms, NULL) == 0)
        return 0;
    if (read_time_with_date(text, &as_utc_ms))
        return place_in_local_zone(as_utc_ms, wall_ms, why);
    if (!read_time_of_today(text, now_ms, &as_utc_ms))
        return refuse(why);
    if (place_in_local_zone(as_utc_ms, wall_ms, why) != 0)
        return ERR_INVALID;
    /* It is probably meant as yesterday, and a member would take it for the present. */
    if (*wall_ms > now_ms)
        return why_set(why, ERR_INVALID, "takes a time with its date, or one that has passed today");
    return 0;
}

int when_parse(const char *typed, struct when *out, struct why *why)
{
    char text[TYPED_MAX];
    uint64_t revision = 0;
    uint64_t wall_ms = 0;

    if (text_copy(text, sizeof text, text_trim(view_of_text(typed), " ")) != 0)
        return refuse(why);
    if (text_u64(text, INT64_MAX, &revision) == 0 && revision > 0) {
        snprintf(out->text, sizeof out->text, "%" PRIu64, revision);
        return 0;
    }
    if (parse_time(text, &wall_ms, why) != 0)
        return ERR_INVALID;
    snprintf(out->text, sizeof out->text, "%s", timestamp_of(wall_ms).text);
    return 0;
}

struct when when_in_local_time(const char *rfc_3339)
{
    struct when shown = {"-"};
    uint64_t wall_ms = 0;

    if (timestamp_parse(view_of_text(rfc_3339), &wall_ms, NULL) != 0)
        return shown;
    const struct tm local = local_time_of(wall_ms);
    strftime(shown.text, sizeof shown.text, "%F %T", &local);
    return shown;
}

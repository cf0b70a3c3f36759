/* Revisions, times and "so long ago". base/timestamp.h reads the times of RFC 3339. Others are
 * first taken as a local time, which zone.h then converts to UTC. */
#include "ctl/args/when.h"

#include <ctype.h>
#include <err.h>
#include <inttypes.h>
#include <langinfo.h>
#include <locale.h>
#include <stdcountof.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "base/text.h"
#include "base/timestamp.h"
#include "ctl/args/zone.h"

#define TYPED_MAX    256
#define SECONDS_LAST UINT64_C(253402300799) /* of the year 9999 */

/* The output of date in the C locale and the English ones, and with -R; and systemd's form. */
static const char *const english_formats[] = {
    "%a %b %e %T %Z %Y", "%a %b %e %r %Z %Y", "%a %e %b %T %Z %Y",  "%a %e %b %Y %T %Z",
    "%a %e %b %Y %r %Z", "%a %b %e %T %Y",    "%a, %e %b %Y %T %Z", "%a %F %T %Z",
};

/* ---- local times ---- */

static bool read_clock(const char *date, const char *time_of_day, uint64_t *local_ms)
{
    char text[2 * TYPED_MAX + sizeof "Z"];

    snprintf(text, sizeof text, "%s%sZ", date, time_of_day);
    return timestamp_parse(view_of_text(text), local_ms, NULL) == 0;
}

static bool read_time_with_date(const char *text, uint64_t *local_ms)
{
    return read_clock(text, "", local_ms) || read_clock(text, " 00:00", local_ms);
}

static bool read_time_of_today(const char *text, struct view zone, uint64_t *local_ms)
{
    const bool hour_has_one_digit = strcspn(text, ":") == 1;
    char today[WHEN_TEXT_SIZE] = "";

    snprintf(today, sizeof today, "%.10s %s", timestamp_of(zone_utc_to_local(zone, clock_wall_ms())).text,
             hour_has_one_digit ? "0" : "");
    return read_clock(today, text, local_ms);
}

/* strptime takes any word for %Z, and any day up to 31. */
static bool read_format(const char *text, const char *format, uint64_t *local_ms)
{
    struct tm parts = {.tm_year = -1, .tm_hour = -1};
    char plain[TYPED_MAX] = "";
    const char *rest = strptime(text, format, &parts);

    if (rest == NULL || rest[0] != '\0')
        return false;
    if (strstr(format, "%Z") != NULL && zone_find_word(text).size == 0)
        return false;
    if (parts.tm_year < 0 || parts.tm_hour < 0)
        return false; /* the date of some locales has no year, or no time */
    strftime(plain, sizeof plain, "%F %T", &parts);
    return read_clock(plain, "", local_ms);
}

static bool read_date_of_users_locale(const char *text, uint64_t *local_ms)
{
    const locale_t users = newlocale(LC_TIME_MASK, "", (locale_t)0);

    if (users == (locale_t)0)
        return false;
    const locale_t before = uselocale(users);
    const char *format = nl_langinfo(_DATE_FMT);
    const bool has_half_days = strstr(format, "%I") != NULL || strstr(format, "%r") != NULL;
    const bool is_ambiguous = has_half_days && nl_langinfo(PM_STR)[0] == '\0';
    const bool is_read = !is_ambiguous && read_format(text, format, local_ms);
    uselocale(before);
    freelocale(users);
    return is_read;
}

static bool read_output_of_date(const char *text, uint64_t *local_ms)
{
    for (size_t i = 0; i < countof(english_formats); i++)
        if (read_format(text, english_formats[i], local_ms))
            return true;
    return read_date_of_users_locale(text, local_ms);
}

/* ---- moments ---- */

static struct view without_ago(const char *text)
{
    const char *ago = strcasestr(text, "ago");

    if (ago == NULL || strlen(ago) > strlen("ago"))
        return view_of_text(text);
    return view_of(text, (size_t)(ago - text));
}

/* It needs a unit, for a number alone is a revision. */
static bool read_time_ago(const char *text, uint64_t *utc_ms)
{
    const struct view length = text_trim(without_ago(text), " ");
    char length_text[TYPED_MAX];
    uint64_t length_ms = 0;

    if (length.size == 0 || !isalpha(length.data[length.size - 1]))
        return false;
    if (text_copy(length_text, sizeof length_text, length) != 0)
        return false;
    if (text_ms(length_text, clock_wall_ms(), &length_ms) != 0)
        return false;
    *utc_ms = clock_wall_ms() - length_ms;
    return true;
}

/* "@1798291805", perhaps with a fraction. */
static bool read_seconds(const char *text, uint64_t *utc_ms)
{
    struct view fraction = view_of_text(text);
    uint64_t seconds = 0, ms = 0, weight = 100;

    if (!text_skip(&fraction, "@"))
        return false;
    if (text_digits(text_cut(&fraction, '.'), SECONDS_LAST, &seconds) != 0)
        return false;
    for (size_t i = 0; i < fraction.size; i++, weight /= 10) {
        if (!isdigit(fraction.data[i]))
            return false;
        ms += weight * (uint64_t)(fraction.data[i] - '0');
    }
    *utc_ms = 1000 * seconds + ms;
    return true;
}

static enum err refuse(struct why *why)
{
    return why_set(why, ERR_INVALID,
                   "takes a revision (4711), a time ago (10m, 1h30m) or a time (14:30, \"14:30 UTC\", "
                   "\"2026-12-26 14:30:05\", 2026-12-26T13:30:05Z, @SECONDS, the output of date)");
}

static enum err parse_local_time(const char *text, uint64_t *utc_ms, struct why *why)
{
    const struct view zone = zone_find_word(text);
    char without_zone[TYPED_MAX];
    uint64_t local_ms = 0;
    struct view before_zone = view_of_text(text);

    if (zone.size > 0 && zone.data + zone.size == before_zone.data + before_zone.size)
        before_zone.size -= zone.size;
    (void)text_copy(without_zone, sizeof without_zone, text_trim(before_zone, " "));
    if (read_time_with_date(without_zone, &local_ms) || read_output_of_date(text, &local_ms))
        return zone_local_to_utc(zone, local_ms, utc_ms, why);
    if (!read_time_of_today(without_zone, zone, &local_ms))
        return refuse(why);
    if (zone_local_to_utc(zone, local_ms, utc_ms, why) != 0)
        return ERR_INVALID;
    /* It is probably meant as yesterday, and a member would take it for the present. */
    if (*utc_ms > clock_wall_ms())
        return why_set(why, ERR_INVALID, "takes a time with its date, or a time earlier today");
    return 0;
}

static enum err parse_time(const char *text, uint64_t *utc_ms, struct why *why)
{
    if (read_time_ago(text, utc_ms) || read_seconds(text, utc_ms))
        return 0;
    if (timestamp_parse(view_of_text(text), utc_ms, NULL) == 0)
        return 0;
    return parse_local_time(text, utc_ms, why);
}

enum err when_parse(const char *input, struct when *out, struct why *why)
{
    char text[TYPED_MAX];
    uint64_t revision = 0;
    uint64_t utc_ms = 0;

    if (text_copy(text, sizeof text, text_trim(view_of_text(input), " \t\r\n")) != 0)
        return refuse(why);
    if (text_u64(text, INT64_MAX, &revision) == 0 && revision > 0) {
        snprintf(out->text, sizeof out->text, "%" PRIu64, revision);
        return 0;
    }
    if (parse_time(text, &utc_ms, why) != 0)
        return ERR_INVALID;
    snprintf(out->text, sizeof out->text, "%s", timestamp_of(utc_ms).text);
    return 0;
}

/* ---- to the user ---- */

/* False: it is a revision, or nothing. */
static bool time_of(const char *rfc_3339, uint64_t *utc_ms)
{
    return timestamp_parse(view_of_text(rfc_3339), utc_ms, NULL) == 0;
}

/* The first time that is shown brings the warning. */
static struct tm shown_time_of(uint64_t utc_ms)
{
    static bool has_warned = false;
    const time_t seconds = (time_t)(utc_ms / 1000);
    struct tm shown = {};

    if (!has_warned && !zone_is_found()) {
        warnx("the time zone in TZ is not installed, so times are shown in UTC");
        has_warned = true;
    }
    if (has_warned) {
        (void)gmtime_r(&seconds, &shown);
        shown.tm_zone = "UTC";
    } else {
        (void)localtime_r(&seconds, &shown);
    }
    return shown;
}

struct when when_in_local_time(const char *rfc_3339)
{
    struct when shown = {"-"};
    uint64_t utc_ms = 0;

    if (!time_of(rfc_3339, &utc_ms))
        return shown;
    const struct tm local = shown_time_of(utc_ms);
    strftime(shown.text, sizeof shown.text, "%F %T", &local);
    return shown;
}

struct when_words when_with_zone(const char *rfc_3339)
{
    struct when_words words = {};
    uint64_t utc_ms = 0;

    if (!time_of(rfc_3339, &utc_ms))
        return words;
    const struct tm local = shown_time_of(utc_ms);
    strftime(words.text, sizeof words.text, "%F %T %Z (UTC%z)", &local);
    if (strcmp(local.tm_zone, "UTC") == 0 && local.tm_gmtoff == 0)
        strftime(words.text, sizeof words.text, "%F %T UTC", &local);
    return words;
}

void when_print_understood(const struct when *when)
{
    const struct when_words words = when_with_zone(when->text);

    if (words.text[0] != '\0')
        printf("The time is taken as %s.\n", words.text);
}

bool when_is_future(const struct when *when)
{
    uint64_t utc_ms = 0;

    return time_of(when->text, &utc_ms) && utc_ms > clock_wall_ms();
}

void when_warn_if_future(const struct when *when)
{
    if (when_is_future(when))
        warnx("%s is in the future, so the current time is used", when_with_zone(when->text).text);
}

#include "ctl/args/zone.h"

#include <limits.h>
#include <regex.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

#include "base/check.h"
#include "base/text.h"
#include "base/timestamp.h"

#define ZONE_FILES  "/usr/share/zoneinfo"
#define ZONE_MAGIC  "TZif"
#define RULE_NAME   "([A-Za-z]{3,}|<[-+A-Za-z0-9]{3,}>)"
#define RULE_OFFSET "[-+]?[0-9]{1,2}(:[0-9]{1,2}){0,2}"
/* UTC needs no file, and neither does a rule of POSIX, such as CET-1CEST,M3.5.0,M10.5.0/3. */
#define WITHOUT_FILE "^((Etc/)?(UTC|GMT)|" RULE_NAME RULE_OFFSET "(" RULE_NAME "(" RULE_OFFSET ")?(,.+)?)?)$"
#define OFFSET_WORD  "^[-+][0-9]{2}(:?[0-9]{2})?$"
#define NAME_WORD    "^([A-Z]{3,5}|ChST|utc|gmt|Z)$"
#define WORD_BYTES   "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+-:"

#define MINUTE_MS INT64_C(60000)

/* Abbreviations that have one meaning in the world. CST, CDT, IST and PST have several. */
static const struct {
    const char *name;
    int minutes_east;
} known_zones[] = {
    {"UTC", 0},    {"GMT", 0},    {"Z", 0},      {"WET", 0},    {"WEST", 60},  {"BST", 60},   {"CET", 60},
    {"CEST", 120}, {"EET", 120},  {"SAST", 120}, {"EEST", 180}, {"MSK", 180},  {"HKT", 480},  {"AWST", 480},
    {"JST", 540},  {"KST", 540},  {"AEST", 600}, {"AEDT", 660}, {"NZST", 720}, {"NZDT", 780}, {"EDT", -240},
    {"EST", -300}, {"MDT", -360}, {"MST", -420}, {"PDT", -420},
};

static bool matches(const char *pattern, struct view text)
{
    char copy[NAME_MAX];
    regex_t compiled;

    if (text_copy(copy, sizeof copy, text) != 0)
        return false;
    CHECK(regcomp(&compiled, pattern, REG_EXTENDED | REG_NOSUB) == 0);
    const bool is_match = regexec(&compiled, copy, 0, NULL, 0) == 0;
    regfree(&compiled);
    return is_match;
}

/* ---- TZ ---- */

static bool has_file(const char *name)
{
    const char *directory = getenv("TZDIR");
    char path[PATH_MAX], magic[sizeof ZONE_MAGIC] = "";

    if (directory == NULL || directory[0] == '\0')
        directory = ZONE_FILES;
    snprintf(path, sizeof path, "%s/%s", name[0] == '/' ? "" : directory, name);
    FILE *file = fopen(path, "re");
    if (file == NULL)
        return false;
    const bool is_zone = fgets(magic, sizeof magic, file) != NULL && strcmp(magic, ZONE_MAGIC) == 0;
    (void)fclose(file);
    return is_zone;
}

bool zone_is_found(void)
{
    const char *name = getenv("TZ");

    if (name == NULL)
        return true;
    if (name[0] == ':')
        name++;
    return name[0] == '\0' || has_file(name) || matches(WITHOUT_FILE, view_of_text(name));
}

/* ---- words ---- */

struct view zone_find_word(const char *text)
{
    struct view found = view_of_text("");

    while (*text != '\0') {
        const struct view word = view_of(text, strspn(text, WORD_BYTES));

        if (matches(NAME_WORD, word) || matches(OFFSET_WORD, word))
            found = word;
        text += MAX(word.size, 1);
    }
    return found;
}

static int two_digits(const uint8_t *digits)
{
    return 10 * (digits[0] - '0') + (digits[1] - '0');
}

/* False: the word alone does not tell. */
static bool find_offset(struct view word, int64_t *east_ms)
{
    for (size_t i = 0; i < countof(known_zones); i++) {
        if (text_equals_in_any_case(word, known_zones[i].name)) {
            *east_ms = known_zones[i].minutes_east * MINUTE_MS;
            return true;
        }
    }
    if (!matches(OFFSET_WORD, word))
        return false;
    const int hours = two_digits(word.data + 1);
    const int minutes = word.size > strlen("+01") ? two_digits(word.data + word.size - 2) : 0;
    if (hours >= 24 || minutes >= 60)
        return false;
    *east_ms = (word.data[0] == '-' ? -MINUTE_MS : MINUTE_MS) * (60 * hours + minutes);
    return true;
}

/* ---- local times ---- */

static struct tm local_time_of(int64_t utc_ms)
{
    const time_t seconds = (time_t)(utc_ms / 1000);
    struct tm local = {.tm_zone = ""};

    (void)localtime_r(&seconds, &local);
    return local;
}

/* Tries the offset that the local clocks had at `near_ms`. False: they never showed that time with
 * it, under that name. */
static bool find_local_moment(struct view word, uint64_t local_ms, int64_t near_ms, uint64_t *utc_ms)
{
    const long east_s = local_time_of(near_ms).tm_gmtoff;
    const int64_t moment_ms = (int64_t)local_ms - 1000 * (int64_t)east_s;
    const struct tm then = local_time_of(moment_ms);

    if (then.tm_gmtoff != east_s)
        return false;
    if (word.size > 0 && !text_equals_in_any_case(word, then.tm_zone))
        return false;
    *utc_ms = (uint64_t)MAX(moment_ms, 0);
    return true;
}

/* The offsets of the day before and of the day after are all that the local time can have. */
static enum err local_moment_of(struct view word, uint64_t local_ms, uint64_t *utc_ms, struct why *why)
{
    const int64_t day_ms = MINUTE_MS * 60 * 24;
    uint64_t first_ms = 0, second_ms = 0;

    if (!zone_is_found())
        return why_set(why, ERR_INVALID,
                       "needs the local time zone, but the zone in TZ is not installed; correct TZ, as in "
                       "TZ=Europe/Berlin, or install tzdata. Without it, it takes a time with UTC or an offset");
    const bool has_first = find_local_moment(word, local_ms, (int64_t)local_ms - day_ms, &first_ms);
    const bool has_second = find_local_moment(word, local_ms, (int64_t)local_ms + day_ms, &second_ms);

    if (!has_first && !has_second && word.size > 0)
        return why_set(
            why, ERR_INVALID,
            "cannot tell which zone %.*s is, because it was not the local zone at that time; set TZ. It also "
            "takes UTC, or an offset like +05:30",
            (int)word.size, (const char *)word.data);
    if (!has_first && !has_second)
        return why_set(why, ERR_INVALID, "takes a local time that is not skipped by a daylight saving change");
    if (has_first && has_second && first_ms != second_ms)
        return why_set(why, ERR_INVALID, "takes %s or %s for a local time that a daylight saving change repeats",
                       timestamp_of(first_ms).text, timestamp_of(second_ms).text);
    *utc_ms = has_first ? first_ms : second_ms;
    return 0;
}

enum err zone_local_to_utc(struct view word, uint64_t local_ms, uint64_t *utc_ms, struct why *why)
{
    int64_t east_ms = 0;

    if (!find_offset(word, &east_ms))
        return local_moment_of(word, local_ms, utc_ms, why);
    *utc_ms = (uint64_t)MAX((int64_t)local_ms - east_ms, 0);
    return 0;
}

uint64_t zone_utc_to_local(struct view word, uint64_t utc_ms)
{
    int64_t east_ms = 0;

    if (!find_offset(word, &east_ms))
        east_ms = 1000 * (int64_t)local_time_of((int64_t)utc_ms).tm_gmtoff;
    return (uint64_t)((int64_t)utc_ms + east_ms);
}

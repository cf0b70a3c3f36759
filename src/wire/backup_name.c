#include "wire/backup_name.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "base/timestamp.h"
#include "wire/members.h"

#define BEGINNING "raftd-"
#define ENDING    ".dump"
#define TIME_SIZE (sizeof "20261227T101300Z" - 1)

/* The time is without colons, which some file systems refuse, and scp and rclone take for the end
 * of a host's name. */
struct backup_file_name backup_name_format(const struct backup_name *name)
{
    const struct timestamp time = timestamp_of(name->time_ms);
    const char *t = time.text;
    struct backup_file_name out;

    snprintf(out.text, sizeof out.text,
             BEGINNING "%.4s%.2s%.5s%.2s%.2sZ-c%" PRIu64 "-n%" PRIu64 "-r%" PRIu64 "-k%" PRIu64 "-%s" ENDING, t, t + 5,
             t + 8, t + 14, t + 17, name->cluster, name->serial, name->revision, name->keys, name->member);
    return out;
}

static bool take_time(struct view *rest, uint64_t *time_ms)
{
    const struct view field = text_cut(rest, '-');
    const char *t = (const char *)field.data;
    struct timestamp time;

    if (field.size != TIME_SIZE)
        return false;
    snprintf(time.text, sizeof time.text, "%.4s-%.2s-%.5s:%.2s:%.2sZ", t, t + 4, t + 6, t + 11, t + 13);
    return timestamp_parse(view_of_text(time.text), time_ms, NULL) == 0;
}

static bool take_number(struct view *rest, const char *letter, uint64_t *out)
{
    struct view field = text_cut(rest, '-');

    if (!text_skip(&field, letter))
        return false;
    return text_digits(field, INT64_MAX, out) == 0;
}

static bool take_member(struct view rest, char member[MEMBER_NAME_MAX])
{
    if (rest.size < strlen(ENDING))
        return false;
    rest.size -= strlen(ENDING);
    return text_copy(member, MEMBER_NAME_MAX, rest) == 0 && member_name_valid(member);
}

bool backup_name_parse(const char *text, struct backup_name *out)
{
    struct view rest = view_of_text(text);
    struct backup_name name = {};

    if (!text_skip(&rest, BEGINNING) || !take_time(&rest, &name.time_ms))
        return false;
    if (!take_number(&rest, "c", &name.cluster) || !take_number(&rest, "n", &name.serial))
        return false;
    if (!take_number(&rest, "r", &name.revision) || !take_number(&rest, "k", &name.keys))
        return false;
    if (!take_member(rest, name.member))
        return false;
    if (strcmp(backup_name_format(&name).text, text) != 0) /* capitals, zeros, another ending */
        return false;
    *out = name;
    return true;
}

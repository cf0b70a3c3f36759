#include "ctl/archive_files/archive_name.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/bytes.h"
#include "base/text.h"
#include "base/timestamp.h"

#define BASE_SUFFIX   ".dump"
#define CLOSED_SUFFIX ".jsonl"
#define OPEN_SUFFIX   "open.jsonl"

/* ---- formatting ---- */

/* As in 20270103T115500.000Z. Some file systems and object stores reject colons. */
static struct timestamp compact_time(uint64_t ms)
{
    const struct timestamp full = timestamp_of(ms);
    struct timestamp compact = {};
    size_t size = 0;

    for (const char *c = full.text; *c != '\0'; c++) {
        if (*c != '-' && *c != ':')
            compact.text[size++] = *c;
    }
    return compact;
}

/* Sixteen digits suffice for every revision that JSON can hold. */
struct archive_file_name archive_name_format(const struct archive_name *name)
{
    struct archive_file_name out;
    const size_t size = (size_t)snprintf(out.text, sizeof out.text, "%.15sZ-c%" PRIu64 "-r%016" PRIu64 "-",
                                         compact_time(name->series_ms).text, name->cluster, name->first);

    if (name->kind == ARCHIVE_OPEN)
        snprintf(out.text + size, sizeof out.text - size, OPEN_SUFFIX);
    else
        snprintf(out.text + size, sizeof out.text - size, "r%016" PRIu64 "-%s-k%" PRIu64 "%s", name->last.revision,
                 compact_time(name->last.time_ms).text, name->count,
                 name->kind == ARCHIVE_BASE ? BASE_SUFFIX : CLOSED_SUFFIX);
    return out;
}

struct path archive_name_path(const char *directory, const struct archive_name *name)
{
    return path_add(path_add(directory, "/").text, archive_name_format(name).text);
}

/* ---- parsing ---- */

static bool parse_time(struct view field, uint64_t *ms)
{
    const char *c = (const char *)field.data;
    const size_t seconds_at = strlen("20270103T1155");
    char text[2 * sizeof(struct timestamp)];

    if (field.size <= seconds_at || field.size >= sizeof(struct timestamp))
        return false;
    snprintf(text, sizeof text, "%.4s-%.2s-%.5s:%.2s:%.*s", c, c + 4, c + 6, c + 11, (int)(field.size - seconds_at),
             c + seconds_at);
    return timestamp_parse(view_of_text(text), ms, NULL) == 0;
}

/* The field is a letter, followed by digits. */
static bool parse_number(struct view field, const char *letter, uint64_t *out)
{
    if (!text_skip(&field, letter))
        return false;
    return text_digits(field, INT64_MAX, out) == 0;
}

/* Parses the fields that follow the first revision. */
static bool parse_rest(struct view rest, struct archive_name *name)
{
    if (view_equal(rest, view_of_text(OPEN_SUFFIX))) {
        name->kind = ARCHIVE_OPEN;
        name->last.revision = name->first;
        return true;
    }
    if (!parse_number(text_cut(&rest, '-'), "r", &name->last.revision))
        return false;
    if (!parse_time(text_cut(&rest, '-'), &name->last.time_ms))
        return false;
    if (!parse_number(text_cut(&rest, '.'), "k", &name->count))
        return false;
    name->kind = view_equal(rest, view_of_text("dump")) ? ARCHIVE_BASE : ARCHIVE_CLOSED;
    return name->first <= name->last.revision;
}

bool archive_name_parse(const char *text, struct archive_name *out)
{
    struct view rest = view_of_text(text);
    struct archive_name name = {};

    if (!parse_time(text_cut(&rest, '-'), &name.series_ms))
        return false;
    if (!parse_number(text_cut(&rest, '-'), "c", &name.cluster))
        return false;
    if (!parse_number(text_cut(&rest, '-'), "r", &name.first))
        return false;
    if (!parse_rest(rest, &name))
        return false;
    if (strcmp(archive_name_format(&name).text, text) != 0)
        return false;
    *out = name;
    return true;
}

static int compare_numbers(uint64_t a, uint64_t b)
{
    return (a > b) - (a < b);
}

int archive_name_compare(const struct archive_name *a, const struct archive_name *b)
{
    if (a->series_ms != b->series_ms)
        return compare_numbers(a->series_ms, b->series_ms);
    if (a->cluster != b->cluster)
        return compare_numbers(a->cluster, b->cluster);
    if (a->first != b->first)
        return compare_numbers(a->first, b->first);
    if (a->last.revision != b->last.revision)
        return compare_numbers(a->last.revision, b->last.revision);
    if (a->last.time_ms != b->last.time_ms)
        return compare_numbers(a->last.time_ms, b->last.time_ms);
    return compare_numbers(a->kind, b->kind);
}

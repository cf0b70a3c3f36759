#include "ctl/cluster/status_archive.h"

#include <stdio.h>

#include "base/text.h"
#include "ctl/args/when.h"
#include "ctl/client/fields.h"
#include "ctl/io/output.h"
#include "ctl/io/visible.h"
#include "ctl/members/archive_reports.h"

static void print_moment(const char *words, const json_t *moment)
{
    printf("%s %s (revision %ld)", words, when_in_local_time(field_text(moment, "time")).text,
           field_number(moment, "revision"));
}

static void print_count(const json_t *object, const char *name, const char *noun)
{
    const long count = field_number(object, name);

    if (count > 0)
        printf(", %ld %s%s", count, noun, text_plural((uint64_t)count));
}

static void print_reach(const json_t *archiver)
{
    const json_t *newest = json_object_get(archiver, "newest");

    if (json_is_object(newest))
        print_moment("reaches", newest);
    else
        fputs("has no base yet", stdout);
    if (field_has_text(archiver, "oldest_time"))
        printf(", from %s", when_in_local_time(field_text(archiver, "oldest_time")).text);
    print_count(archiver, "gaps", "gap");
    print_count(archiver, "base_failures", "failed base");
}

static void print_uploads(const json_t *uploads)
{
    const json_t *newest = json_object_get(uploads, "newest");

    if (!json_is_object(uploads))
        return;
    if (json_is_object(newest))
        print_moment("; uploaded up to", newest);
    else
        fputs("; no moment is uploaded", stdout);
    print_count(uploads, "waiting", "waiting file");
    if (field_is_true(uploads, "failing"))
        fputs(", uploads fail", stdout);
    else if (field_is_true(uploads, "late"))
        fputs(", uploads are late", stdout);
}

static void print_proof(const json_t *archiver)
{
    const json_t *proven = json_object_get(archiver, "proven");

    if (json_is_object(proven))
        printf("; last proven %s (revision %ld)", when_in_local_time(field_text(archiver, "proof_time")).text,
               field_number(proven, "revision"));
    else
        fputs("; no proof yet", stdout);
}

/* The problems come first, because the line is long. */
static void print_archiver(const json_t *archiver)
{
    fputs("archive: ", stdout);
    if (field_number(archiver, "disproved_revision") != 0)
        printf("DISPROVED at revision %ld; ", field_number(archiver, "disproved_revision"));
    if (field_is_true(archiver, "silent"))
        printf("its archiver has been silent for %s; ",
               output_time((uint64_t)field_number(archiver, "report_age_ms") / 1000).text);
    else if (field_is_true(archiver, "late"))
        fputs("late; ", stdout);
    print_reach(archiver);
    print_uploads(json_object_get(archiver, "uploads"));
    print_proof(archiver);
    if (field_has_text(archiver, "location")) {
        fputs("; in ", stdout);
        visible_print_text(field_text(archiver, "location"));
    }
    putchar('\n');
}

void status_print_archives(const json_t *members)
{
    json_auto_t *merged = archive_reports_merge(members);
    bool is_expected = false;

    for (size_t i = 0; i < json_array_size(members); i++)
        if (field_is_true(archive_reports_of(json_array_get(members, i)), "expected"))
            is_expected = true;
    for (size_t i = 0; i < json_array_size(merged); i++)
        print_archiver(json_array_get(merged, i));
    if (is_expected && json_array_size(merged) == 0)
        puts("archive: expected, but no archiver has reported since the members started");
}

#include "ctl/members/archive_reports.h"

#include "ctl/client/fields.h"

const json_t *archive_reports_of(const json_t *member)
{
    return json_object_get(json_object_get(member, "status"), "archive");
}

/* An archiver is silent only if no member hears it. A member that has just started cannot know yet
 * that it is late. */
static int weight_of(const json_t *archiver)
{
    if (field_is_true(archiver, "silent"))
        return 0;
    return 1 + field_is_true(archiver, "late") + field_is_true(json_object_get(archiver, "uploads"), "late");
}

static bool tells_more(const json_t *a, const json_t *b)
{
    if (weight_of(a) != weight_of(b))
        return weight_of(a) > weight_of(b);
    return field_number(a, "report_age_ms") < field_number(b, "report_age_ms");
}

static void merge(json_t *merged, json_t *archiver)
{
    for (size_t i = 0; i < json_array_size(merged); i++) {
        const json_t *known = json_array_get(merged, i);

        if (field_number(known, "id") != field_number(archiver, "id"))
            continue;
        if (tells_more(archiver, known))
            json_array_set(merged, i, archiver);
        return;
    }
    json_array_append(merged, archiver);
}

json_t *archive_reports_merge(const json_t *members)
{
    json_t *merged = json_array();

    for (size_t i = 0; i < json_array_size(members); i++) {
        const json_t *archivers = json_object_get(archive_reports_of(json_array_get(members, i)), "reports");

        for (size_t k = 0; k < json_array_size(archivers); k++)
            merge(merged, json_array_get(archivers, k));
    }
    return merged;
}

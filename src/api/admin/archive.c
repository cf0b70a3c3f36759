/* POST /archive/reports, by which raftctl archive tells this member how far its archive reaches,
 * and the same figures in GET /status. openapi.json.in lists the fields. Unknown fields are
 * ignored, because raftctl may be of a later release. */
#include "api/admin/archive.h"

#include <inttypes.h>

#include "api/exchange/access.h"
#include "api/exchange/json_body.h"
#include "api/exchange/json_fields.h"
#include "api/handlers.h"
#include "auth/users.h"
#include "base/text.h"
#include "base/timestamp.h"

/* ---- reading a report: an absent or null field is zero, and *wrong names an invalid one ---- */

static const json_t *field_of(const json_t *object, const char *name)
{
    const json_t *value = json_object_get(object, name);

    return json_is_null(value) ? NULL : value;
}

static uint64_t read_number(const json_t *object, const char *name, const char **wrong)
{
    const json_t *value = field_of(object, name);

    if (json_is_integer(value) && json_integer_value(value) >= 0)
        return (uint64_t)json_integer_value(value);
    if (value != NULL)
        *wrong = name;
    return 0;
}

static bool read_flag(const json_t *object, const char *name, const char **wrong)
{
    const json_t *value = field_of(object, name);

    if (value != NULL && !json_is_boolean(value))
        *wrong = name;
    return json_is_true(value);
}

static uint64_t read_time(const json_t *object, const char *name, const char **wrong)
{
    const json_t *value = field_of(object, name);
    uint64_t time_ms = 0;

    if (value != NULL && timestamp_parse(json_view_of(value), &time_ms, NULL) != 0)
        *wrong = name;
    return time_ms;
}

static const json_t *read_object(const json_t *object, const char *name, const char **wrong)
{
    const json_t *value = field_of(object, name);

    if (value != NULL && !json_is_object(value))
        *wrong = name;
    return value;
}

static struct archive_moment read_moment(const json_t *object, const char *name, const char **wrong)
{
    const json_t *moment = read_object(object, name, wrong);
    const uint64_t revision = read_number(moment, "revision", wrong);

    return (struct archive_moment){.revision = revision, .time_ms = read_time(moment, "time", wrong)};
}

/* Returns the name of a field that is missing or invalid, or NULL. */
static const char *read_report(const json_t *object, struct archive_report *r)
{
    const char *wrong = NULL;
    const json_t *uploads = read_object(object, "uploads", &wrong);
    const struct view location = json_view_of(field_of(object, "location"));

    r->cluster = read_number(object, "cluster", &wrong);
    r->id = read_number(object, "id", &wrong);
    r->is_following = read_flag(object, "following", &wrong);
    r->newest = read_moment(object, "newest", &wrong);
    r->oldest_ms = read_time(object, "oldest_time", &wrong);
    r->oldest_revision = read_number(object, "oldest_revision", &wrong);
    r->gaps = read_number(object, "gaps", &wrong);
    r->base_failures = read_number(object, "base_failures", &wrong);
    r->proven = read_moment(object, "proven", &wrong);
    r->proof_ms = read_time(object, "proof_time", &wrong);
    r->disproved_revision = read_number(object, "disproved_revision", &wrong);
    r->uploads.has_command = uploads != NULL;
    r->uploads.newest = read_moment(uploads, "newest", &wrong);
    r->uploads.waiting = read_number(uploads, "waiting", &wrong);
    r->uploads.waiting_revision = read_number(uploads, "waiting_revision", &wrong);
    r->uploads.is_failing = read_flag(uploads, "failing", &wrong);
    if (r->cluster == 0)
        return "cluster";
    if (r->id == 0)
        return "id";
    if (location.size == 0 || text_copy(r->location, sizeof r->location, location) != 0)
        return "location";
    return wrong;
}

/* A successful access_may would record each report as a read for -audit-reads. */
static bool may_report(struct exchange *x)
{
    const struct view all_keys = view_of_text("");

    if (users_may(x->api->users, &x->user, PERMISSION_READ, all_keys))
        return true;
    return access_may(x, PERMISSION_READ, all_keys);
}

void api_archive_report(struct exchange *x)
{
    struct archive_report report = {};

    if (!may_report(x))
        return;

    json_auto_t *object = json_body_object(x, NULL);
    if (object == NULL)
        return;

    const char *wrong = read_report(object, &report);
    if (wrong != NULL) {
        response_send_invalid(x->request, "the field \"%s\" is missing or invalid", wrong);
        return;
    }

    const enum err err = service_report_archive(x->api->node, &report);
    if (err == ERR_INVALID)
        response_send_error(x->request, 409, "conflict", "this server is not a member of cluster %" PRIu64,
                            report.cluster);
    else if (err != 0)
        response_send_error(x->request, 409, "conflict", "%u other archives are already being reported", ARCHIVES_MAX);
    else
        response_send(x->request, &(struct response){.status = 204});
}

/* ---- the status ---- */

static json_t *time_of(uint64_t time_ms)
{
    return time_ms != 0 ? json_string(timestamp_of(time_ms).text) : json_null();
}

static json_t *moment_of(struct archive_moment moment)
{
    if (moment.revision == 0)
        return json_null();
    return json_pack("{s:s, s:I}", "time", timestamp_of(moment.time_ms).text, "revision", (json_int_t)moment.revision);
}

static json_t *uploads_of(const struct service_archive *a)
{
    const struct archive_report *r = &a->report;

    if (!r->uploads.has_command)
        return json_null();
    return json_pack("{s:o, s:I, s:b, s:b}", "newest", moment_of(r->uploads.newest), "waiting",
                     (json_int_t)r->uploads.waiting, "failing", r->uploads.is_failing, "late", a->are_uploads_late);
}

static json_t *archive_of(const struct service_archive *a)
{
    const struct archive_report *r = &a->report;
    json_t *object = json_object();

    json_add_number(object, "id", r->id);
    json_add_number(object, "report_age_ms", a->age_ms);
    json_add_flag(object, "silent", a->is_silent);
    json_add_flag(object, "late", a->is_late);
    json_object_set_new(object, "newest", moment_of(r->newest));
    json_object_set_new(object, "oldest_time", time_of(r->oldest_ms));
    json_add_number(object, "oldest_revision", r->oldest_revision);
    json_add_number(object, "gaps", r->gaps);
    json_add_number(object, "base_failures", r->base_failures);
    json_object_set_new(object, "proven", moment_of(r->proven));
    json_object_set_new(object, "proof_time", time_of(r->proof_ms));
    json_add_number(object, "disproved_revision", r->disproved_revision);
    json_object_set_new(object, "uploads", uploads_of(a));
    return object;
}

/* The location leads to an unencrypted copy of all keys, so only administrators learn it. */
json_t *archive_status_of(struct exchange *x)
{
    const bool is_admin = users_may(x->api->users, &x->user, PERMISSION_ADMIN, NO_KEY);
    struct service_archives all;
    json_t *list = json_array();

    service_archives(x->api->node, &all);
    for (const struct service_archive *a = all.list; a < all.list + all.count; a++) {
        json_t *archive = archive_of(a);

        if (is_admin)
            json_add_text(archive, "location", a->report.location);
        json_array_append_new(list, archive);
    }
    return json_pack("{s:b, s:o}", "expected", all.is_expected, "reports", list);
}

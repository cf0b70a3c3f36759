/* GET /activity: the member that is asked surveys all members, and merges their responses
 * (activity_response.c). So a client needs to reach only one, as a browser often does. */
#include <jansson.h>

#include "api/exchange/json_fields.h"
#include "api/handlers.h"
#include "api/limits.h"
#include "api/monitoring/activity_rows.h"
#include "server/service/service_survey.h"

struct merged {
    uint64_t window_ms, watch_count, waiting;
    struct load total;
    json_t *members, *watches, *slow;   /* lists */
    json_t *clients, *users, *prefixes; /* objects, with each row under its name */
    json_t *of_leader;                  /* the response that has leases and locks; NULL: none has */
};

/* ---- one response ---- */

static const char *state_without_response(enum survey_outcome outcome)
{
    switch (outcome) {
    case SURVEY_UNREACHABLE:
        return "unreachable";
    case SURVEY_NO_RESPONSE:
    case SURVEY_RESPONDED:
        break;
    }
    return "no_answer";
}

static void add_up_by_name(json_t *sums, const json_t *rows, const char *field)
{
    for (size_t i = 0; i < json_array_size(rows); i++) {
        json_t *row = json_array_get(rows, i);
        const char *name = json_string_value(json_object_get(row, field));
        json_t *earlier = name != NULL ? json_object_get(sums, name) : NULL;

        if (earlier != NULL) {
            struct load sum = row_load(earlier);
            const struct load more = row_load(row);

            load_add(&sum, &more);
            row_add_load(earlier, &sum);
            if (row_number(row, "waiting") > 0)
                row_add_waiting(earlier, row_number(row, "waiting"));
        } else if (name != NULL) {
            json_object_set(sums, name, row);
        }
    }
}

static void append_with_member(json_t *all, json_t *rows, const char *member)
{
    for (size_t i = 0; i < json_array_size(rows); i++)
        json_object_set_new(json_array_get(rows, i), "member", json_string(member));
    json_array_extend(all, rows);
}

static void merge_response(struct merged *m, json_t *response, const char *member)
{
    const struct load total = row_load(json_object_get(response, "total"));

    if (row_number(response, "window_ms") > m->window_ms)
        m->window_ms = row_number(response, "window_ms");
    load_add(&m->total, &total);
    m->waiting += row_number(json_object_get(response, "total"), "waiting");
    add_up_by_name(m->clients, json_object_get(response, "clients"), "client");
    add_up_by_name(m->users, json_object_get(response, "users"), "user");
    add_up_by_name(m->prefixes, json_object_get(response, "prefixes"), "prefix");
    m->watch_count += row_number(response, "watch_count");
    append_with_member(m->watches, json_object_get(response, "watches"), member);
    append_with_member(m->slow, json_object_get(response, "slow"), member);
    if (m->of_leader == NULL && json_object_get(response, "leases") != NULL)
        m->of_leader = json_incref(response);
}

static void merge_member(struct merged *m, const struct service_survey *survey, unsigned which)
{
    const struct service_member *member = &survey->cluster.members[which];
    json_auto_t *response = rows_of_response(&survey->responses[which]);
    const char *state = response != NULL ? "ok" : state_without_response(survey->responses[which].outcome);
    json_t *row = json_pack("{s:I, s:s, s:b, s:s}", "id", (json_int_t)member->id, "name", member->name, "leader",
                            member->id == survey->cluster.leader, "state", state);

    if (member->version[0] != '\0')
        row_add_name(row, "version", view_of_text(member->version));
    if (response != NULL) {
        const struct load load = row_load(json_object_get(response, "total"));

        row_add_load(row, &load);
        json_add_number(row, "watches", row_number(response, "watch_count"));
        merge_response(m, response, member->name);
    }
    json_array_append_new(m->members, row);
}

/* ---- the response ---- */

/* Takes the reference. */
static json_t *heaviest_of(json_t *sums)
{
    json_t *rows = json_array();

    for (void *item = json_object_iter(sums); item != NULL; item = json_object_iter_next(sums, item))
        json_array_append(rows, json_object_iter_value(item));
    json_decref(sums);
    return rows_keep_heaviest(rows);
}

static int64_t by_lag(const json_t *row)
{
    return (int64_t)row_number(row, "lag");
}

static int64_t by_youth(const json_t *row)
{
    return -(int64_t)row_number(row, "age_ms");
}

static void add_list_of_leader(json_t *response, const json_t *of_leader, const char *count_field, const char *field)
{
    json_t *rows = json_object_get(of_leader, field);

    json_add_number(response, count_field, row_number(of_leader, count_field));
    json_object_set_new(response, field, rows != NULL ? json_incref(rows) : json_array());
}

/* Takes all references of *m. */
static void add_merged(json_t *response, struct merged *m)
{
    json_t *total = json_object();

    row_add_load(total, &m->total);
    row_add_waiting(total, m->waiting);
    json_add_number(response, "window_ms", m->window_ms);
    json_object_set_new(response, "total", total);
    json_object_set_new(response, "members", m->members);
    json_object_set_new(response, "clients", heaviest_of(m->clients));
    json_object_set_new(response, "users", heaviest_of(m->users));
    json_object_set_new(response, "prefixes", heaviest_of(m->prefixes));
    json_add_number(response, "watch_count", m->watch_count);
    json_object_set_new(response, "watches", rows_keep_first(m->watches, by_lag, ACTIVITY_ROWS_MAX));
    json_add_flag(response, "leases_known", m->of_leader != NULL);
    add_list_of_leader(response, m->of_leader, "lease_count", "leases");
    add_list_of_leader(response, m->of_leader, "lock_count", "locks");
    json_object_set_new(response, "slow", rows_keep_first(m->slow, by_youth, ACTIVITY_ROWS_MAX));
    json_decref(m->of_leader);
}

void api_activity_get(struct exchange *x)
{
    struct service_survey *survey = service_survey(x->api->node);
    struct merged merged = {
        .window_ms = 1, /* clients divide by it */
        .members = json_array(),
        .watches = json_array(),
        .slow = json_array(),
        .clients = json_object(),
        .users = json_object(),
        .prefixes = json_object(),
    };
    struct service_stamp stamp;
    json_t *response = NULL;

    for (unsigned i = 0; i < survey->cluster.count; i++)
        merge_member(&merged, survey, i);
    service_survey_free(survey);
    service_stamp(x->api->node, &stamp);
    response = json_pack("{s:s}", "member", stamp.node);
    add_merged(response, &merged);
    response_send_json(x->request, 200, response, &stamp);
}

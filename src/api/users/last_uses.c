/* A member's response to the activity survey has these fields:
 *
 * - "last_uses" maps the checksum of each user's name to the seconds since its last request. Thus
 *   neither the members' clocks nor the lengths of the names matter.
 * - "last_uses_cut" is true if the oldest uses were omitted.
 * - "old_token_uses" and "new_token_uses" are the same map for the two tokens of each rotation,
 *   with null for a token that was not used. */
#include "api/users/last_uses.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "api/exchange/json_fields.h"
#include "api/limits.h"
#include "api/monitoring/activity_rows.h"
#include "auth/users.h"
#include "base/checksum.h"
#include "base/clock.h"
#include "server/service/service_survey.h"

struct use {
    uint64_t name_sum;
    int64_t time_s;
    bool is_rotating;
    int64_t old_token_time_s, new_token_time_s;
};

struct field {
    char text[sizeof "0123456789abcdef"];
};

static uint64_t sum_of(struct view name)
{
    return checksum(name.data, name.size, 0);
}

static struct field field_of(uint64_t name_sum)
{
    struct field field;

    snprintf(field.text, sizeof field.text, "%016" PRIx64, name_sum);
    return field;
}

/* ---- this member's part ---- */

static void collect(void *uses, const struct user_info *facts)
{
    if (facts->last_use_s == 0)
        return;
    const struct use use = {sum_of(facts->name), facts->last_use_s, facts->is_rotating, facts->old_token_use_s,
                            facts->new_token_use_s};
    bytes_append(uses, &use, sizeof use);
}

static int latest_first(const void *a, const void *b)
{
    const struct use *x = a, *y = b;

    return (x->time_s < y->time_s) - (x->time_s > y->time_s);
}

static json_t *age_of(int64_t time_s, int64_t now_s)
{
    return time_s != 0 ? json_integer(MAX(now_s - time_s, 0)) : json_null();
}

void last_uses_add_to_response(struct users *users, json_t *response)
{
    bytes_auto_t collected = {.limit = BYTES_NO_LIMIT};
    json_t *ages = json_object(), *old_token_ages = json_object(), *new_token_ages = json_object();

    users_visit(users, collect, &collected);
    const int64_t now_s = (int64_t)(clock_wall_ns() / 1000000000);
    struct use *uses = (void *)collected.data;
    const size_t count = collected.size / sizeof *uses;
    if (count > LAST_USES_MAX)
        qsort(uses, count, sizeof *uses, latest_first);
    for (size_t i = 0; i < MIN(count, LAST_USES_MAX); i++) {
        const struct field field = field_of(uses[i].name_sum);

        json_object_set_new(ages, field.text, age_of(uses[i].time_s, now_s));
        if (uses[i].is_rotating && json_object_size(old_token_ages) < ROTATION_USES_MAX) {
            json_object_set_new(old_token_ages, field.text, age_of(uses[i].old_token_time_s, now_s));
            json_object_set_new(new_token_ages, field.text, age_of(uses[i].new_token_time_s, now_s));
        }
    }
    json_object_set_new(response, "old_token_uses", old_token_ages);
    json_object_set_new(response, "new_token_uses", new_token_ages);
    json_object_set_new(response, "last_uses", ages);
    json_add_flag(response, "last_uses_cut", count > LAST_USES_MAX);
}

/* ---- those of all members ---- */

static void keep_least(json_t *min, json_t *ages)
{
    for (void *at = json_object_iter(ages); at != NULL; at = json_object_iter_next(ages, at)) {
        const char *field = json_object_iter_key(at);
        const uint64_t age_s = row_number(ages, field);

        if (json_is_null(json_object_iter_value(at)))
            continue;
        if (json_object_get(min, field) == NULL || age_s < row_number(min, field))
            json_add_number(min, field, age_s);
    }
}

/* If a member does not tell a user's tokens apart, every request counts as a use of both. */
static void keep_least_of_token(json_t *min, json_t *response, const char *field)
{
    json_auto_t *ages = json_object();

    json_object_update(ages, json_object_get(response, "last_uses"));
    json_object_update(ages, json_object_get(response, field));
    keep_least(min, ages);
}

static void add_response(const struct last_uses *uses, json_t *response, const char *member)
{
    json_t *ages = json_object_get(response, "last_uses");
    const bool is_complete = ages != NULL && !json_is_true(json_object_get(response, "last_uses_cut"));

    if (!is_complete)
        json_array_append_new(uses->unheard, json_string(member));
    keep_least(uses->ages, ages);
    keep_least_of_token(uses->old_token_ages, response, "old_token_uses");
    keep_least_of_token(uses->new_token_ages, response, "new_token_uses");
}

struct last_uses last_uses_gather(struct node *node)
{
    struct service_survey *survey = service_survey(node);
    const struct last_uses uses = {.ages = json_object(),
                                   .old_token_ages = json_object(),
                                   .new_token_ages = json_object(),
                                   .unheard = json_array()};

    for (unsigned i = 0; i < survey->cluster.count; i++) {
        json_auto_t *response = rows_of_response(&survey->responses[i]);

        add_response(&uses, response, survey->cluster.members[i].name);
    }
    service_survey_free(survey);
    return uses;
}

json_t *last_uses_of(const json_t *ages, struct view name)
{
    const struct field field = field_of(sum_of(name));

    if (json_object_get(ages, field.text) == NULL)
        return json_null();
    return json_integer((json_int_t)(1000 * row_number(ages, field.text)));
}

void last_uses_clear(struct last_uses *uses)
{
    json_decref(uses->ages);
    json_decref(uses->old_token_ages);
    json_decref(uses->new_token_ages);
    json_decref(uses->unheard);
}

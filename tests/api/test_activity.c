/* GET /activity: the merging of the members' replies, and the list of watches in a response. */
#include <jansson.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../suite.h"
#include "api/limits.h"
#include "api/monitoring/activity_rows.h"
#include "api/monitoring/activity_watches.h"
#include "client.h"
#include "fake_survey.h"
#include "wire/txn.h"

static json_t *get_activity(void)
{
    struct world *w = start_world(2, &patient);
    const struct response *a = send_request(w, "GET", "/activity", NULL, NULL);
    json_t *activity = json_loads(a->body, 0, NULL);

    ck_assert_int_eq(a->status, 200);
    ck_assert(json_is_object(activity));
    end_world(w);
    return activity;
}

/* `expected` has, for each row of the list, these fields with a space after each; "-": missing. */
static void assert_rows(const json_t *object, const char *list, const char *const *fields, const char *expected)
{
    const json_t *rows = json_object_get(object, list);
    struct bytes text = {.limit = BYTES_NO_LIMIT};

    ck_assert_msg(json_is_array(rows), "%s", list);
    for (size_t i = 0; i < json_array_size(rows); i++) {
        for (const char *const *name = fields; *name != NULL; name++) {
            const json_t *value = json_object_get(json_array_get(rows, i), *name);

            if (json_is_integer(value))
                bytes_printf(&text, "%lld ", json_integer_value(value));
            else
                bytes_printf(&text, "%s ", json_is_string(value) ? json_string_value(value) : "-");
        }
    }
    bytes_append_char(&text, '\0');
    ck_assert_str_eq((const char *)text.data, expected);
    bytes_clear(&text);
}
#define FIELDS(...) ((const char *const[]){__VA_ARGS__, NULL})

START_TEST(responses_are_added_up_by_name)
{
    fake_survey_set(0, SURVEY_RESPONDED,
                    "{\"window_ms\":5000,\"total\":{\"requests\":7,\"time_us\":70},"
                    "\"clients\":[{\"client\":\"a\",\"requests\":4,\"bytes_in\":1},{\"client\":\"b\",\"requests\":3,"
                    "\"waiting\":4}],"
                    "\"prefixes\":[{\"prefix\":\"p/\",\"depth\":1,\"requests\":2}],"
                    "\"watch_count\":500,\"watches\":[{\"lag\":1}],\"slow\":[{\"age_ms\":9}]}");
    fake_survey_set(1, SURVEY_RESPONDED,
                    "{\"window_ms\":60000,\"total\":{\"requests\":5,\"time_us\":50},"
                    "\"clients\":[{\"client\":\"b\",\"requests\":5,\"bytes_in\":2,\"waiting\":3}],"
                    "\"prefixes\":[{\"prefix\":\"p/\",\"depth\":1,\"requests\":1}],"
                    "\"watch_count\":2,\"watches\":[{\"lag\":8},{\"lag\":0}],\"slow\":[{\"age_ms\":3}],"
                    "\"lease_count\":900,\"leases\":[{\"key\":\"k\"}],\"lock_count\":0,\"locks\":[]}");
    fake_survey_set(2, SURVEY_UNREACHABLE, NULL);

    json_auto_t *activity = get_activity();
    ck_assert_uint_eq(row_number(activity, "window_ms"), 60000);
    ck_assert_uint_eq(row_load(json_object_get(activity, "total")).time_us, 120);
    assert_rows(activity, "members", FIELDS("state", "requests", "watches"), "ok 7 500 ok 5 2 unreachable - - ");
    assert_rows(activity, "clients", FIELDS("client", "requests", "bytes_in", "waiting"), "b 8 2 7 a 4 1 - ");
    assert_rows(activity, "prefixes", FIELDS("prefix", "depth", "requests"), "p/ 1 3 ");
    ck_assert_uint_eq(row_number(activity, "watch_count"), 502);
    assert_rows(activity, "watches", FIELDS("member", "lag"), "two 8 one 1 two 0 ");
    assert_rows(activity, "slow", FIELDS("member", "age_ms"), "two 3 one 9 ");
    ck_assert(json_is_true(json_object_get(activity, "leases_known")));
    ck_assert_uint_eq(row_number(activity, "lease_count"), 900);
    assert_rows(activity, "leases", FIELDS("key"), "k ");
}
END_TEST

START_TEST(members_without_a_response_are_named_with_the_reason)
{
    fake_survey_set(0, SURVEY_NO_RESPONSE, NULL);
    fake_survey_set(1, SURVEY_UNREACHABLE, NULL);
    fake_survey_set(2, SURVEY_RESPONDED, "{\"window_ms\":");

    json_auto_t *activity = get_activity();
    assert_rows(activity, "members", FIELDS("id", "state"), "1 no_answer 2 unreachable 3 no_answer ");
    ck_assert(json_is_false(json_object_get(activity, "leases_known")));
    assert_rows(activity, "locks", FIELDS("name"), "");
    ck_assert_uint_gt(row_number(activity, "window_ms"), 0);
}
END_TEST

START_TEST(the_heaviest_by_bytes_and_by_time_stay_despite_few_requests)
{
    json_t *rows = json_array();

    for (json_int_t i = 0; i < 300; i++)
        json_array_append_new(rows, json_pack("{s:I, s:I, s:I}", "requests", 10 + i, "bytes_in", i, "time_us", i));
    json_array_append_new(rows, json_pack("{s:i, s:i}", "requests", 2, "bytes_out", 9999));
    json_array_append_new(rows, json_pack("{s:i, s:i}", "requests", 1, "time_us", 9999));

    json_auto_t *kept = rows_keep_heaviest(rows);
    ck_assert_uint_eq(json_array_size(kept), ACTIVITY_HEAVIEST_MAX + 2);
    ck_assert_uint_eq(row_number(json_array_get(kept, 0), "requests"), 309);
    ck_assert_uint_eq(row_number(json_array_get(kept, ACTIVITY_HEAVIEST_MAX), "bytes_out"), 9999);
    ck_assert_uint_eq(row_number(json_array_get(kept, ACTIVITY_HEAVIEST_MAX + 1), "time_us"), 9999);
}
END_TEST

START_TEST(a_name_that_was_cut_within_a_character_is_still_text)
{
    json_auto_t *row = json_object();

    row_add_name(row, "user", view_of_text("Zo\xc3\xab\xc3"));
    ck_assert_str_eq(json_string_value(json_object_get(row, "user")), "Zo\xc3\xab");
}
END_TEST

/* ---- watches ---- */

static struct watch_client some_client(const struct watch *)
{
    return (struct watch_client){.api = "etcd", .ip = "10.0.0.1", .user = "web"};
}

static json_t *response_for(struct watch *watches, size_t count)
{
    struct feed feed = {};
    json_t *response = json_object();

    for (size_t i = count; i > 0; i--)
        LIST_INSERT_HEAD(&feed.watches, &watches[i - 1], link);
    activity_add_watches(response, &feed);
    return response;
}

START_TEST(of_many_watches_those_with_the_greatest_lag_are_listed)
{
    enum { COUNT = 10000 };
    struct watch *watches = calloc(COUNT, sizeof *watches);

    for (size_t i = 0; i < COUNT; i++)
        watches[i] = (struct watch){.client = some_client, .index = 100000 - i * 7919 % COUNT, .until = 100000};
    watches[0] = (struct watch){.until = 100000}; /* of a lock, and not of a client */

    json_auto_t *response = response_for(watches, COUNT);
    const json_t *rows = json_object_get(response, "watches");
    ck_assert_uint_eq(row_number(response, "watch_count"), COUNT - 1);
    ck_assert_uint_eq(json_array_size(rows), ACTIVITY_ROWS_MAX);
    for (size_t i = 0; i < ACTIVITY_ROWS_MAX; i++)
        ck_assert_uint_eq(row_number(json_array_get(rows, i), "lag"), COUNT - 1 - i);
    free(watches);
}
END_TEST

START_TEST(a_watch_shows_as_a_prefix_a_key_or_a_range)
{
    const struct watched_keys keys[] = {
        {view_of_text("plain/"), KEY_SPAN_ALL},
        {view_of_text("a/"), {view_of_text("a/"), view_of_text("a0")}},
        {view_of_text(""), {view_of("", 1), TXN_END_OF_KEYS}},
        {view_of_text("one key"), {view_of_text("one key"), view_of_text("")}},
        {view_of_text("r/"), {view_of_text("r/a"), view_of_text("r/m")}},
        {view_of_text(""), {view_of_text("from"), TXN_END_OF_KEYS}},
    };
    struct watch watches[countof(keys)];

    for (size_t i = 0; i < countof(keys); i++)
        watches[i] = (struct watch){.client = some_client, .keys = keys[i], .index = 9, .until = 5};

    json_auto_t *response = response_for(watches, countof(keys));
    assert_rows(response, "watches", FIELDS("prefix", "key", "end", "lag"),
                "plain/ - - 0 a/ - - 0  - - 0 one%20key one%20key - 0 r/ r/a r/m 0  from %00 0 ");
}
END_TEST

TEST_MAIN("activity", responses_are_added_up_by_name, members_without_a_response_are_named_with_the_reason,
          the_heaviest_by_bytes_and_by_time_stay_despite_few_requests,
          a_name_that_was_cut_within_a_character_is_still_text, of_many_watches_those_with_the_greatest_lag_are_listed,
          a_watch_shows_as_a_prefix_a_key_or_a_range)

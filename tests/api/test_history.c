/* at=, /history and /undo: their parameters, refusals and answers. A real store is behind
 * them in tests/e2e/api/history.sh and undo.sh; test_users.c has the permissions. */
#include <stdcountof.h>
#include <stdio.h>
#include <string.h>

#include "../suite.h"
#include "client.h"
#include "fake_history.h"

#define JSON      "Accept: application/json\r\n"
#define MOMENT_MS UINT64_C(1795226820000) /* 2026-11-21T02:07:00Z */
#define V(text)   {(const uint8_t *)(text), sizeof(text) - 1}

static struct world *w;

static void begin(void)
{
    fake_history = (struct fake_history){};
    w = start_world(4, &patient);
    fake_set(w->node, view_of_text("k"), view_of_text("v"));
}

static const struct response *ask(const char *method, const char *path, int status)
{
    const struct response *a = send_request(w, method, path, NULL, NULL);

    ck_assert_msg(a->status == status, "%s %s: %d %s", method, path, a->status, a->body);
    return a;
}

static void expect_text(const struct response *a, const char *part)
{
    ck_assert_msg(strstr(a->body, part) != NULL, "no '%s' in: %s", part, a->body);
}

static void expect_refusal(const char *method, const char *path, const char *part)
{
    expect_text(ask(method, path, 400), part);
}

/* ---- at= ---- */

START_TEST(a_response_for_a_revision_names_it)
{
    static const char *const paths[] = {"/db/k?at=42", "/db/?at=42", "/db?prefix=k&at=42&after=a&limit=1&stale"};

    begin();
    for (size_t i = 0; i < countof(paths); i++) {
        ck_assert_str_eq(field(ask("GET", paths[i], 200), "Raftd-At"), "42");
        ck_assert_str_eq(field(ask("HEAD", paths[i], 200), "Raftd-At"), "42");
        ck_assert_int_eq(fake_history.at.kind, AS_OF_REVISION);
    }
    ck_assert_int_eq(w->fake->consistency, SERVICE_STALE);
    ck_assert_str_eq(field(ask("GET", "/db/none?at=0", 404), "Raftd-At"), "0");
    ck_assert_str_eq(field(ask("GET", "/db/k?at=42", 200), "ETag"), "\"101\"");
    ck_assert_int_eq(send_request(w, "GET", "/db/k?at=42", "If-None-Match: \"101\"\r\n", NULL)->status, 304);
    ck_assert_str_eq(field(ask("GET", "/db/k", 200), "Raftd-At"), "");
    ck_assert_str_eq(field(ask("GET", "/db/", 200), "Raftd-At"), "");
    end_world(w);
}
END_TEST

START_TEST(a_time_survives_the_ways_into_a_query)
{
    static const char *const times[] = {"2026-11-21T02:07:00Z",      "2026-11-21t02:07:00.000999z",
                                        "2026-11-21T03:07:00+01:00", "2026-11-21T03%3A07%3A00%2B01%3A00",
                                        "2026-11-21+03:07:00+01:00", "2026-11-21%2003:07:00%20+0100",
                                        "2026-11-20T21:07-05:00"};
    char path[100];

    begin();
    for (size_t i = 0; i < countof(times); i++) {
        snprintf(path, sizeof path, "/db/k?at=%s", times[i]);
        fake_history.at.time_ms = 0;
        ck_assert_str_eq(field(ask("GET", path, 200), "Raftd-At"), "77");
        ck_assert_int_eq(fake_history.at.kind, AS_OF_TIME);
        ck_assert_uint_eq(fake_history.at.time_ms, MOMENT_MS);
    }
    end_world(w);
}
END_TEST

START_TEST(what_is_no_moment_is_refused_with_its_cause)
{
    begin();
    expect_refusal("GET", "/db/k?at", "at takes a revision or a time: a time is written as 2026-");
    expect_refusal("GET", "/db/k?at=10m", "a time is written as");
    expect_refusal("GET", "/db/?at=-1", "a time is written as");
    expect_refusal("GET", "/db/?at=99999999999999999999", "at takes a revision");
    expect_refusal("GET", "/db/k?at=%2242%22", "leave out the quotes");
    expect_refusal("GET", "/db/k?at=4%2", "two hexadecimal digits");
    expect_refusal("GET", "/db/k?at=42%00", "at takes a revision");
    expect_refusal("GET", "/db/k?at=2026-11-21", "needs a time of day");
    expect_refusal("GET", "/db/?at=2026-11-21T02:07:00", "has no zone");
    expect_refusal("GET", "/db/?at=2026-02-30T02:07:00Z", "no such day");
    end_world(w);
}
END_TEST

/* The present must never pass for the past, nor a write for one in the past. */
START_TEST(at_is_never_ignored)
{
    begin();
    expect_refusal("GET", "/db/k?at=42&wait=1s", "omit one of them");
    expect_refusal("GET", "/db/k?at=42&watch", "GET /db/?prefix=KEY&watch");
    expect_refusal("GET", "/db/?at=42&watch", "since=N");
    expect_refusal("GET", "/db/k?at=42&at=43", "at is given more than once");
    expect_refusal("GET", "/db/k?at=42&stal", "did you mean stale?");
    expect_refusal("GET", "/db/k?rev=42", "did you mean at?");
    expect_refusal("GET", "/db/k?AT=42", "did you mean at?");
    expect_refusal("GET", "/db/?rev=42", "did you mean at?");
    expect_refusal("GET", "/history/?rev=42", "did you mean revision?");
    expect_refusal("POST", "/undo?rev=42", "did you mean revision?");
    expect_refusal("GET", "/backup?at=42", "GET /db/?at=AT");
    expect_refusal("GET", "/history/k?at=42", "GET /db/KEY?at=AT");
    expect_refusal("PUT", "/db/k?at=42", "POST /undo");
    expect_refusal("DELETE", "/db/k?at=42", "POST /undo");
    expect_refusal("DELETE", "/db/?prefix=k&at=42", "POST /undo");
    expect_refusal("POST", "/txn?at=42", "POST /undo");
    ck_assert_uint_eq(w->fake->writes, 0);
    end_world(w);
}
END_TEST

START_TEST(gone_names_the_compact_revision_and_its_time)
{
    static const char *const requests[][2] = {
        {"GET", "/db/k?at=1"}, {"GET", "/db/?at=1"}, {"GET", "/history/?revision=1"}, {"POST", "/undo?revision=1"}};
    const struct response *a;

    begin();
    w->fake->response = SERVICE_COMPACTED;
    snprintf(w->fake->text, sizeof w->fake->text, "too old");
    fake_history.metadata = (struct metadata){.compact_revision = 50, .compact_time_ms = MOMENT_MS};
    for (size_t i = 0; i < countof(requests); i++) {
        a = send_request(w, requests[i][0], requests[i][1], JSON, NULL);
        ck_assert_int_eq(a->status, 410);
        ck_assert_str_eq(field(a, "Raftd-At"), "");
        ck_assert_str_eq(a->body, "{\"error\":\"gone\",\"message\":\"raftd: too old\",\"floor\":50,"
                                  "\"floor_time\":\"2026-11-21T02:07:00.000Z\"}\n");
    }
    fake_history.metadata.compact_time_ms = 0;
    expect_text(send_request(w, "GET", "/db/k?at=1", JSON, NULL), "\"floor\":50}");
    end_world(w);
}
END_TEST

/* ---- /history ---- */

#define BY_ANN {.time_ms = MOMENT_MS, .user = V("ann"), .client = V("::1")}

static const struct history_change changes[] = {
    {.position = {9, 0},
     .kind = KEY_EXPIRED,
     .record = {.key = V("t"), .revision = 9},
     .previous = {.value = V("up"), .revision = 4, .ttl_ms = 1500},
     .origin = {.time_ms = MOMENT_MS + 1}},
    {.position = {8, 2},
     .kind = KEY_DELETED,
     .record = {.key = V("c"), .revision = 8},
     .previous = {.value = V("\xff"), .revision = 3},
     .origin = BY_ANN},
    {.position = {8, 1},
     .kind = KEY_SET,
     .record = {.key = V("b"), .value = V("new"), .revision = 8},
     .previous = {.value = V("old"), .revision = 2},
     .origin = BY_ANN},
    {.position = {8, 0},
     .kind = KEY_SET,
     .record = {.key = V("a \0"), .value = V(""), .revision = 8},
     .origin = BY_ANN},
    {.position = {7, 0},
     .kind = KEY_SET,
     .record = {.key = V("x"), .value = V("\"}\n\x1b"), .revision = 7},
     .origin = {.user = V("\"}\n\x1b\xff")}},
};

#define ANN "\"time\":\"2026-11-21T02:07:00.000Z\",\"user\":\"ann\",\"client\":\"::1\""

static void begin_with_changes(void)
{
    begin();
    fake_history.changes = changes;
    fake_history.change_count = countof(changes);
}

START_TEST(changes_are_the_lines_of_a_watch_with_their_origin)
{
    const struct response *a;

    begin_with_changes();
    a = ask("GET", "/history/", 200);
    ck_assert_str_eq(field(a, "Content-Type"), "application/x-ndjson");
    ck_assert_str_eq(
        a->body, "{\"key\":\"t\",\"etag\":9,\"time\":\"2026-11-21T02:07:00.001Z\",\"deleted\":true,\"expired\":true}\n"
                 "{\"key\":\"c\",\"etag\":8," ANN ",\"deleted\":true}\n"
                 "{\"key\":\"b\",\"etag\":8," ANN ",\"value\":\"new\"}\n"
                 "{\"key\":\"a%20%00\",\"etag\":8," ANN ",\"value\":\"\"}\n"
                 "{\"key\":\"x\",\"etag\":7,\"user\":\"\\\"}\\n\\u001b\xef\xbf\xbd\",\"value\":\"\\\"}\\n\\u001b\"}\n");
    end_world(w);
}
END_TEST

START_TEST(previous_adds_the_old_record_and_keys_leaves_values_out)
{
    const struct response *a;

    begin_with_changes();
    a = ask("GET", "/history?previous", 200);
    expect_text(a, "\"previous\":{\"key\":\"t\",\"etag\":4,\"ttl\":2,\"value\":\"up\"},\"deleted\":true,");
    expect_text(a, "\"previous\":{\"key\":\"c\",\"etag\":3,\"value_base64\":\"/w==\"},\"deleted\":true}\n");
    expect_text(a, "\"previous\":{\"key\":\"b\",\"etag\":2,\"value\":\"old\"},\"value\":\"new\"}\n");
    expect_text(a, "{\"key\":\"a%20%00\",\"etag\":8," ANN ",\"value\":\"\"}\n");
    a = ask("GET", "/history?previous&keys", 200);
    expect_text(a, "{\"key\":\"b\",\"etag\":8," ANN ",\"previous\":{\"key\":\"b\",\"etag\":2}}\n");
    ck_assert_ptr_null(strstr(a->body, "value"));
    ck_assert(!fake_history.query.with_values);
    end_world(w);
}
END_TEST

START_TEST(a_summary_has_a_line_for_each_revision)
{
    begin_with_changes();
    ck_assert_str_eq(ask("GET", "/history/?summary&limit=2", 200)->body,
                     "{\"revision\":9,\"time\":\"2026-11-21T02:07:00.001Z\","
                     "\"created\":0,\"changed\":0,\"deleted\":0,\"expired\":1,\"key\":\"t\"}\n"
                     "{\"revision\":8," ANN
                     ",\"created\":1,\"changed\":1,\"deleted\":1,\"expired\":0,\"key\":\"a%20%00\"}\n"
                     "{\"next\":\"7.3\"}\n");
    ck_assert(!fake_history.query.with_values);
    end_world(w);
}
END_TEST

START_TEST(next_comes_only_if_more_changes_follow)
{
    begin_with_changes();
    expect_text(ask("GET", "/history/k?limit=2", 200), "\"deleted\":true}\n{\"next\":\"8.3\"}\n");
    ck_assert_ptr_null(strstr(ask("GET", "/history/k?limit=5&before=8.3", 200)->body, "next"));
    ck_assert_uint_eq(fake_history.query.page.revision, 8);
    ck_assert_uint_eq(fake_history.query.page.passed, 3);
    ask("GET", "/history/k?before=8", 200);
    ck_assert_uint_eq(fake_history.query.page.passed, PAGE_ALL_PASSED);
    fake_history.change_count = 0;
    ck_assert_str_eq(ask("GET", "/history/k", 200)->body, "");
    end_world(w);
}
END_TEST

START_TEST(changes_that_end_early_do_not_pass_for_all)
{
    begin_with_changes();
    w->fake->scan_breaks = 2;
    expect_text(ask("GET", "/history/?summary", 503), "limit= and before=");
    end_world(w);
}
END_TEST

START_TEST(the_history_refuses_what_it_does_not_understand)
{
    begin();
    expect_refusal("GET", "/history/k?prefix=a", "GET /history/?prefix=P");
    expect_refusal("GET", "/history/?revison=5", "did you mean revision?");
    expect_refusal("GET", "/history/?revision=0", "revision takes a revision from 1");
    expect_refusal("GET", "/history/?revision=%225%22", "without quotes");
    expect_refusal("GET", "/history/?limit=0", "limit takes a number from 1");
    expect_refusal("GET", "/history/?before=5.", "before takes");
    expect_refusal("GET", "/history/?before=.5", "before takes");
    expect_refusal("GET", "/history/?before=0", "before takes");
    expect_refusal("GET", "/history/?before=5.1.2", "before takes");
    expect_refusal("GET", "/history/?before=5.18446744073709551615", "before takes");
    expect_refusal("GET", "/history/?summary&previous", "omit summary or previous");
    expect_refusal("GET", "/history/%zz", "two hexadecimal digits");
    ck_assert_str_eq(field(ask("DELETE", "/history/k", 405), "Allow"), "GET, HEAD, OPTIONS");
    end_world(w);
}
END_TEST

/* ---- /undo ---- */

static void begin_with_undo(void)
{
    static const struct fake_undone_key keys[] = {
        {UNDO_RESTORE, V("a")}, {UNDO_RESTORE, V("b \"")}, {UNDO_DELETE, V("c")}, {UNDO_SKIP, V("lock")}};

    begin();
    fake_history.undone = keys;
    fake_history.undone_count = countof(keys);
}

START_TEST(an_undo_counts_its_keys_and_names_those_that_it_skips)
{
    const struct response *a;

    begin_with_undo();
    ck_assert_str_eq(ask("POST", "/undo?revision=42&skip-ttl", 200)->body,
                     "{\"revision\":200,\"restored\":2,\"deleted\":1,\"skipped\":1,\"skipped_keys\":[\"lock\"]}\n");
    ck_assert_int_eq(fake_history.undo.scope, UNDO_REVISION);
    ck_assert_uint_eq(fake_history.undo.revision, 42);
    a = ask("POST", "/undo?all&to=2026-11-21T03:07:00+01:00&seen=99&skip-ttl", 200);
    expect_text(a, "{\"revision\":200,\"to\":77,\"restored\":2,");
    ck_assert_str_eq(field(a, "Raftd-At"), "77");
    ck_assert_uint_eq(fake_history.undo.to.time_ms, MOMENT_MS);
    ck_assert_uint_eq(fake_history.undo.seen, 99);
    ck_assert_uint_eq(fake_history.undos, 2);
    end_world(w);
}
END_TEST

START_TEST(a_dry_run_names_all_keys_and_checks_the_space)
{
    begin_with_undo();
    ck_assert_str_eq(ask("POST", "/undo?prefix=p&to=42&dry-run&skip-ttl", 200)->body,
                     "{\"revision\":101,\"to\":42,\"restored\":2,\"deleted\":1,\"skipped\":1,"
                     "\"restored_keys\":[\"a\",\"b%20%22\"],\"deleted_keys\":[\"c\"],\"skipped_keys\":[\"lock\"]}\n");
    fake_history.is_full = true;
    ask("POST", "/undo?revision=42&dry-run&skip-ttl", 507);
    ask("POST", "/undo?revision=42&skip-ttl", 507);
    ck_assert_uint_eq(fake_history.undos, 0);
    end_world(w);
}
END_TEST

START_TEST(an_undo_skips_no_key_without_consent)
{
    const struct response *a;

    begin_with_undo();
    expect_text(ask("POST", "/undo?revision=42", 409), "a TTL or a lease: \"lock\"; add skip-ttl");
    expect_text(ask("POST", "/undo?revision=42&include-ttl", 409), "a lease cannot be restored");
    ck_assert_int_eq(fake_history.undo.ttls, UNDO_INCLUDES_TTLS);
    a = send_request(w, "POST", "/undo?prefix=p&to=42&dry-run", JSON, NULL);
    ck_assert_int_eq(a->status, 409);
    expect_text(a, "{\"error\":\"has_ttl\",");
    expect_text(a, "\"skipped\":1,\"skipped_keys\":[\"lock\"]");
    ck_assert_uint_eq(fake_history.undos, 0);
    end_world(w);
}
END_TEST

START_TEST(an_undo_with_nothing_to_do_makes_no_entry)
{
    begin();
    ck_assert_str_eq(ask("POST", "/undo?revision=42", 200)->body,
                     "{\"revision\":101,\"restored\":0,\"deleted\":0,\"skipped\":0,\"skipped_keys\":[]}\n");
    ck_assert_uint_eq(fake_history.undos, 0);
    end_world(w);
}
END_TEST

START_TEST(changed_keys_are_counted_and_the_first_are_named)
{
    struct fake_undone_key keys[150];
    const struct response *a;

    begin();
    for (size_t i = 0; i < countof(keys); i++)
        keys[i] = (struct fake_undone_key){i == 0 ? UNDO_RESTORE : UNDO_CHANGED, view_of_text(i <= 100 ? "k" : "late")};
    fake_history.undone = keys;
    fake_history.undone_count = countof(keys);
    ck_assert_str_eq(
        ask("POST", "/undo?revision=42", 409)->body,
        "raftd: nothing was undone, as 149 keys have changed since revision 42: "
        "\"k\",\"k\",\"k\",\"k\",\"k\" and more; POST /undo?prefix=P&to=41 undoes the later changes, too\n");
    a = send_request(w, "POST", "/undo?prefix=k&to=5&seen=9&dry-run", JSON, NULL);
    ck_assert_int_eq(a->status, 409);
    expect_text(a, "{\"error\":\"changed\",");
    expect_text(a, "since revision 9");
    expect_text(a, "\"changed\":149,\"changed_keys\":[\"k\",");
    ck_assert_ptr_null(strstr(a->body, "late"));
    expect_text(send_request(w, "POST", "/undo?revision=42", JSON, NULL), "],\"to\":41");

    /* No undo leads back to before the compact revision, so none is advised. */
    fake_history.metadata.compact_revision = 42;
    a = send_request(w, "POST", "/undo?revision=42", JSON, NULL);
    expect_text(
        a, "the history begins at that revision, and GET /history/?revision=42&previous returns the previous values");
    ck_assert_ptr_null(strstr(a->body, "41"));
    ck_assert_uint_eq(fake_history.undos, 0);
    end_world(w);
}
END_TEST

START_TEST(an_outdated_plan_is_made_again_but_not_for_ever)
{
    begin_with_undo();
    fake_history.outdated_plans = 1;
    expect_text(ask("POST", "/undo?revision=42&skip-ttl", 200), "\"skipped_keys\":[\"lock\"]}");
    ck_assert_uint_eq(fake_history.plans, 2);
    fake_history.outdated_plans = 1000;
    expect_text(ask("POST", "/undo?revision=42&skip-ttl", 429), "nothing was changed");
    ck_assert_uint_eq(fake_history.undos, 1);
    end_world(w);
}
END_TEST

START_TEST(an_undo_that_is_not_clear_is_refused)
{
    begin_with_undo();
    expect_refusal("POST", "/undo", "specify what to undo");
    expect_refusal("POST", "/undo?prefix=a", "specify what to undo");
    expect_refusal("POST", "/undo?to=5", "specify the keys");
    expect_refusal("POST", "/undo?prefix=&to=5&all=0", "specify the keys");
    expect_refusal("POST", "/undo?revision=5&prefix=a", "revision takes no prefix");
    expect_refusal("POST", "/undo?revision=5&to=4", "revision takes no to");
    expect_refusal("POST", "/undo?revision=5&seen=6", "revision takes no seen");
    expect_refusal("POST", "/undo?revision=", "revision takes a revision");
    expect_refusal("POST", "/undo?revision=5&revision=6", "is given more than once");
    expect_refusal("POST", "/undo?revision=5&dryrun", "did you mean dry-run?");
    expect_refusal("POST", "/undo?revision=5&dry-run=maybe", "dry-run takes");
    expect_refusal("POST", "/undo?prefix=a&at=5", "POST /undo?prefix=P&to=AT");
    expect_refusal("POST", "/undo?prefix=a&to=yesterday", "to takes a revision or a time");
    expect_refusal("POST", "/undo?prefix=a&to=5&seen=0", "seen takes a revision");
    expect_text(send_request(w, "POST", "/undo?revision=5", NULL, "dry-run"), "takes no body");
    expect_text(send_request(w, "POST", "/undo?revision=5", "If-Match: \"5\"\r\n", NULL), "seen=N");
    ck_assert_int_eq(send_request(w, "POST", "/undo?revision=5", "Origin: http://evil.example\r\n", NULL)->status, 403);
    ck_assert_str_eq(field(ask("GET", "/undo?revision=5", 405), "Allow"), "POST, OPTIONS");
    ck_assert_uint_eq(fake_history.plans, 0);
    end_world(w);
}
END_TEST

START_TEST(a_follower_redirects_an_undo)
{
    begin_with_undo();
    w->fake->response = SERVICE_NOT_LEADER;
    ck_assert_str_eq(field(ask("POST", "/undo?revision=5&dry-run", 307), "Location"),
                     "http://two.example:4002/undo?revision=5&dry-run");
    end_world(w);
}
END_TEST

TEST_MAIN("history", a_response_for_a_revision_names_it, a_time_survives_the_ways_into_a_query,
          what_is_no_moment_is_refused_with_its_cause, at_is_never_ignored,
          gone_names_the_compact_revision_and_its_time, changes_are_the_lines_of_a_watch_with_their_origin,
          previous_adds_the_old_record_and_keys_leaves_values_out, a_summary_has_a_line_for_each_revision,
          next_comes_only_if_more_changes_follow, changes_that_end_early_do_not_pass_for_all,
          the_history_refuses_what_it_does_not_understand, an_undo_counts_its_keys_and_names_those_that_it_skips,
          an_undo_skips_no_key_without_consent, a_dry_run_names_all_keys_and_checks_the_space,
          an_undo_with_nothing_to_do_makes_no_entry, changed_keys_are_counted_and_the_first_are_named,
          an_outdated_plan_is_made_again_but_not_for_ever, an_undo_that_is_not_clear_is_refused,
          a_follower_redirects_an_undo)

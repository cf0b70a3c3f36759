/* The service Watch.
 *
 * A test shows that an event is not sent by the next message, which must be a later one. */
#include <stdarg.h>
#include <stdcountof.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "../suite.h"
#include "etcd/message/message_json.h"
#include "etcd/watch/watch_encoding.h"
#include "etcd_test.h"

#define WATCH       "/etcdserverpb.Watch/Watch"
#define A_TO_Z      "'key':<a>, 'range_end':<z>"
#define EVENT(key)  "{'kv':{'key':<" key ">}}" /* of a put with an empty value */
#define NO_WATCH_ID (-1)

/* Opens a stream with one watch, whose id is 0. */
#define watch(...)                                                                                                     \
    do {                                                                                                               \
        open_stream(WATCH);                                                                                            \
        create(__VA_ARGS__);                                                                                           \
        expect("{'created':true}");                                                                                    \
    } while (0)

/* Sends a create_request with these fields, and receives the next message. */
[[gnu::format(printf, 1, 2)]]
static void create(const char *format, ...)
{
    char fields[1000];
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(fields, sizeof fields, format, arguments);
    va_end(arguments);
    send_message("{'create_request':{%s}}", fields);
    receive_message();
}

#define expect_refusal(reason)                                                                                         \
    expect("{'watch_id':%d, 'created':true, 'canceled':true, 'cancel_reason':'%s'}", NO_WATCH_ID, reason)

/* ---- events ---- */

START_TEST(a_watch_gets_the_later_changes_of_its_key)
{
    long created = 0, revision = 0;

    start_member();
    created = put("a", "before");
    watch("'key':<a>");
    expect("{'header':{'revision':%ld}, 'created':true}", created);
    put("ab", "");
    revision = put("a", "1");
    expect_message("{'header':{'revision':%ld}, 'events':[{'kv':"
                   " {'key':<a>, 'value':<1>, 'create_revision':%ld, 'mod_revision':%ld, 'version':2}}]}",
                   revision, created, revision);
    revision = erase("a");
    expect_message("{'events':[{'type':'DELETE', 'kv':{'key':<a>, 'mod_revision':%ld}}]}", revision);
    ck_assert_ptr_null(field_at("events.0.kv.create_revision"));
    ck_assert_ptr_null(field_at("events.0.kv.version"));
    stop_member();
}
END_TEST

/* The feed knows only prefixes, so the handler has to find one for each kind of range. */
START_TEST(a_watch_gets_its_range_and_nothing_else)
{
    static const struct {
        const char *range, *outside, *inside;
    } cases[] = {
        {"'key':<b/>, 'range_end':<b0>", "b0", "b/x"},   {"'key':<bb>, 'range_end':<bd>", "ba", "bc"},
        {"'key':<bb>, 'range_end':<d>", "d", "c"},       {"'key':<b>, 'range_end':<bb>", "bb", "ba"},
        {"'key':<b>, 'range_end':" ZERO_BYTE, "a", "z"},
    };

    start_member();
    for (size_t i = 0; i < countof(cases); i++) {
        watch("%s", cases[i].range);
        put(cases[i].outside, "");
        put(cases[i].inside, "");
        expect_message("{'events':[{'kv':{'key':<%s>}}]}", cases[i].inside);
    }
    stop_member();
}
END_TEST

START_TEST(a_watch_of_all_keys_does_not_show_leases)
{
    start_member();
    watch("'range_end':" ZERO_BYTE);
    post("lease/grant", "{'ID':7, 'TTL':600}");
    post("kv/put", "{'key':<a>, 'lease':7}");
    expect_message("{'events':[{'kv':{'key':<a>, 'lease':7}}]}");
    post("lease/revoke", "{'ID':7}");
    expect_message("{'events':[{'type':'DELETE', 'kv':{'key':<a>}}]}");
    stop_member();
}
END_TEST

START_TEST(an_expiry_is_a_deletion)
{
    start_member();
    watch("'key':<a>, 'filters':['NOPUT']");
    put_with_ttl("a", "", 1);
    expect_message("{'events':[{'type':'DELETE', 'kv':{'key':<a>}}]}");
    stop_member();
}
END_TEST

START_TEST(a_filter_leaves_out_deletions)
{
    start_member();
    put("a", "");
    watch(A_TO_Z ", 'filters':['NODELETE']");
    erase("a");
    put("b", "");
    expect_message("{'events':[" EVENT("b") "]}");
    stop_member();
}
END_TEST

START_TEST(an_event_has_the_previous_record_if_asked)
{
    start_member();
    watch("'key':<a>, 'prev_kv':true");
    put("a", "1");
    expect_message("{'events':[{'kv':{'key':<a>, 'value':<1>}}]}");
    put("a", "2");
    expect_message("{'events':[{'kv':{'key':<a>, 'value':<2>}, 'prev_kv':{'key':<a>, 'value':<1>}}]}");
    erase("a");
    expect_message("{'events':[{'type':'DELETE', 'kv':{'key':<a>}, 'prev_kv':{'key':<a>, 'value':<2>}}]}");
    stop_member();
}
END_TEST

/* Deletes two keys with 1 MiB each in one revision. */
static void delete_large_keys(const char *options)
{
    put("a", letters(VALUE_MAX));
    put("b", letters(VALUE_MAX));
    watch(A_TO_Z ", 'prev_kv':true, %s", options);
    post("kv/deleterange", "{" A_TO_Z "}");
    receive_message();
}

START_TEST(a_revision_is_split_only_if_the_client_takes_fragments)
{
    start_member();
    delete_large_keys("'fragment':false");
    ck_assert_uint_eq(json_array_size(field_at("events")), 2);
    ck_assert_ptr_null(field_at("fragment"));

    delete_large_keys("'fragment':true");
    ck_assert_uint_eq(json_array_size(field_at("events")), 1);
    ck_assert(json_is_true(field_at("fragment")));
    receive_message();
    ck_assert_uint_eq(json_array_size(field_at("events")), 1);
    ck_assert_ptr_null(field_at("fragment"));
    stop_member();
}
END_TEST

enum { LARGE_KEYS = 24 }; /* more than the sockets take, and than a list has of previous records */

static void put_many_large_keys(void)
{
    char key[] = "a?";

    for (int i = 0; i < LARGE_KEYS; i++) {
        key[1] = (char)('a' + i);
        put(key, letters(VALUE_MAX));
    }
}

/* The watches share a stream, so each waits for the responses of those before it. */
START_TEST(a_revision_that_takes_many_turns_comes_whole_to_each_watch)
{
    enum { WATCHES = 6 };
    bool has_it[WATCHES] = {false};
    char path[40];

    start_member();
    put_many_large_keys();
    watch(A_TO_Z ", 'prev_kv':true");
    for (int i = 1; i < WATCHES; i++)
        create(A_TO_Z ", 'prev_kv':true");
    post("kv/deleterange", "{" A_TO_Z "}");
    for (int i = 0; i < WATCHES; i++) {
        receive_message();
        ck_assert_uint_eq(json_array_size(field_at("events")), LARGE_KEYS);
        for (int k = 0; k < LARGE_KEYS; k++) {
            snprintf(path, sizeof path, "events.%d.prev_kv.value", k);
            ck_assert_uint_gt(json_string_length(field_at(path)), VALUE_MAX);
        }
        ck_assert(!has_it[number_at("watch_id")]);
        has_it[number_at("watch_id")] = true;
    }
    ck_assert_uint_gt(counted_response_bytes(), (uint64_t)WATCHES * LARGE_KEYS * VALUE_MAX);
    stop_member();
}
END_TEST

/* Deletes the large keys, and returns when the watch 0 has sent its first fragment. */
static long begin_fragments(void)
{
    long revision = 0;

    put_many_large_keys();
    watch(A_TO_Z ", 'prev_kv':true, 'fragment':true");
    create("'key':<z>");
    post("kv/deleterange", "{" A_TO_Z "}");
    revision = number_at("header.revision");
    receive_message();
    ck_assert(json_is_true(field_at("fragment")));
    return revision;
}

START_TEST(no_other_response_comes_between_fragments)
{
    long revision = 0;

    start_member();
    revision = begin_fragments();
    send_message("{'create_request':{'key':<y>}}");
    put("z", "");
    for (int i = 1; i < LARGE_KEYS; i++) {
        receive_message();
        ck_assert_int_eq(number_at("header.revision"), revision);
        ck_assert_int_eq(number_at("events.0.kv.mod_revision"), revision);
        ck_assert_int_eq(json_is_true(field_at("fragment")), i < LARGE_KEYS - 1);
    }
    receive_message();
    if (number_at("watch_id") == 1)
        receive_message();
    expect("{'watch_id':2, 'created':true}");
    stop_member();
}
END_TEST

static long raise_compact_revision(void)
{
    const long compact_revision = put("zz", "");

    post("kv/compaction", "{'revision':%ld}", compact_revision);
    post("kv/range", "{" A_TO_Z "}"); /* it waits until the store shows the compact revision */
    return compact_revision;
}

START_TEST(a_watch_is_cancelled_between_fragments_if_the_compact_revision_passes_them)
{
    long compact_revision = 0;

    start_member();
    (void)begin_fragments();
    compact_revision = raise_compact_revision();
    do
        receive_message();
    while (json_is_true(field_at("fragment")));
    expect("{'canceled':true, 'compact_revision':%ld}", compact_revision);
    stop_member();
}
END_TEST

/* Reads until the text has come; NULL: to the end. */
static void read_until(int fd, struct bytes *in, const char *text)
{
    while (text == NULL || in->size == 0 || memmem(in->data, in->size, text, strlen(text)) == NULL) {
        const ssize_t size = read(fd, bytes_reserve(in, 65536), 65536);

        ck_assert_int_ge(size, text != NULL ? 1 : 0);
        if (size == 0)
            return;
        in->size += (size_t)size;
    }
}

/* Within a response the member cannot say that the watch is cancelled. */
START_TEST(a_stream_is_broken_off_if_the_compact_revision_passes_a_response_that_has_begun)
{
    static const char body[] = "{\"create_request\":{\"key\":\"YQ==\",\"range_end\":\"eg==\",\"prev_kv\":true}}";
    struct bytes in = {.limit = BYTES_NO_LIMIT};
    int fd = -1;

    start_member();
    put_many_large_keys();
    fd = connect_to_member();
    ck_assert_int_gt(
        dprintf(fd, "POST /v3/watch HTTP/1.1\r\nHost: localhost\r\nContent-Length: %zu\r\n\r\n%s", strlen(body), body),
        0);
    read_until(fd, &in, "created");
    post("kv/deleterange", "{" A_TO_Z "}");
    read_until(fd, &in, "events");
    (void)raise_compact_revision();
    read_until(fd, &in, NULL);
    ck_assert_uint_lt(in.size, LARGE_KEYS * VALUE_MAX);
    ck_assert_int_ne(in.data[in.size - 1], '\n'); /* neither a line nor the last chunk */
    close(fd);
    bytes_clear(&in);
    stop_member();
}
END_TEST

static struct bytes response_in_windows(const struct watch_encoding *encoding, const struct watch_event *event,
                                        size_t window_bytes)
{
    struct bytes fields = {.limit = BYTES_NO_LIMIT}, out = {.limit = BYTES_NO_LIMIT};
    const uint64_t size = encoding->append_event(event, (struct event_window){.out = &out});

    ck_assert_uint_eq(out.size, 0);
    pb_encode(&fields, etcd_watch_response, &(struct etcd_watch_response){.watch_id = 1});
    encoding->append_head(bytes_view(&fields), &out);
    for (int i = 0; i < 2; i++)
        for (uint64_t begin = 0; begin < size; begin += window_bytes)
            (void)encoding->append_event(event, (struct event_window){&out, begin, begin + window_bytes, i == 0});
    bytes_append_text(&out, encoding->tail);
    bytes_clear(&fields);
    return out;
}

START_TEST(the_windows_of_an_event_add_up_to_it_in_both_encodings)
{
    static const char expected_event[] =
        "{\"type\":\"DELETE\",\"kv\":{\"key\":\"YQ==\",\"mod_revision\":\"9\",\"value\":\"b25lIHR3bw==\"},"
        "\"prev_kv\":{\"key\":\"YQ==\",\"mod_revision\":\"8\",\"value\":\"dGhyZWUgZm91ciE=\"}}";
    const struct watch_event event = {
        .type = ETCD_EVENT_DELETE,
        .record = {.key = view_of_text("a"), .value = view_of_text("one two"), .revision = 9},
        .previous = {.key = view_of_text("a"), .value = view_of_text("three four!"), .revision = 8}};
    char expected[500];

    snprintf(expected, sizeof expected, "{\"result\":{\"watch_id\":\"1\",\"events\":[%s,%s]}}\n", expected_event,
             expected_event);
    for (size_t window_bytes = 1; window_bytes <= sizeof expected_event; window_bytes++) {
        struct bytes json = response_in_windows(&watch_in_json, &event, window_bytes);
        struct bytes protobuf = response_in_windows(&watch_in_protobuf, &event, window_bytes);

        ck_assert(view_equal(bytes_view(&json), view_of_text(expected)));
        bytes_reset(&json);
        bytes_append_text(&json, JSON_LINE_BEGIN);
        message_to_json(etcd_watch_response, bytes_view(&protobuf), &json);
        bytes_append_text(&json, JSON_LINE_END);
        ck_assert(view_equal(bytes_view(&json), view_of_text(expected)));
        bytes_clear(&json);
        bytes_clear(&protobuf);
    }
}
END_TEST

/* ---- the start revision ---- */

START_TEST(a_watch_can_begin_in_the_history)
{
    long start = 0, last = 0;

    start_member();
    put("a", "");
    start = put("b", "");
    last = put("c", "");
    watch(A_TO_Z ", 'start_revision':%ld", start);
    expect_message("{'header':{'revision':%ld}, 'events':[" EVENT("b") "," EVENT("c") "]}", last);
    stop_member();
}
END_TEST

START_TEST(a_long_history_comes_in_several_responses_without_a_gap)
{
    enum { CHANGES = 150 };
    long start = 0, version = 0;
    int responses = 0;

    start_member();
    start = put("a", "");
    for (int i = 1; i < CHANGES; i++)
        put("a", "");
    watch(A_TO_Z ", 'start_revision':%ld", start);
    for (; version < CHANGES && responses < CHANGES; responses++) {
        receive_message();
        for (size_t i = 0; i < json_array_size(field_at("events")); i++) {
            char path[40];

            snprintf(path, sizeof path, "events.%zu.kv.version", i);
            version++;
            ck_assert_int_eq(number_at(path), version);
        }
    }
    ck_assert_int_eq(version, CHANGES);
    ck_assert_int_gt(responses, 1);
    stop_member();
}
END_TEST

START_TEST(a_watch_can_begin_in_the_future)
{
    long present = 0;

    start_member();
    present = put("a", "");
    watch(A_TO_Z ", 'start_revision':%ld", present + 2);
    ck_assert_int_eq(put("b", ""), present + 1);
    put("c", "");
    expect_message("{'events':[" EVENT("c") "]}");
    stop_member();
}
END_TEST

START_TEST(a_watch_begins_in_the_history_after_a_restart)
{
    long start = 0, last = 0;

    start_member();
    put("a", "0");
    start = put("a", "1");
    put("zz", "");
    put("a", "2");
    last = erase("a");
    restart_member();
    watch(A_TO_Z ", 'prev_kv':true, 'start_revision':%ld", start);
    expect_message("{'header':{'revision':%ld}, 'events':["
                   "{'kv':{'key':<a>, 'value':<1>, 'version':2}, 'prev_kv':{'key':<a>, 'value':<0>}},"
                   "{'kv':{'key':<a>, 'value':<2>, 'version':3}, 'prev_kv':{'key':<a>, 'value':<1>}},"
                   "{'type':'DELETE', 'kv':{'key':<a>}, 'prev_kv':{'key':<a>, 'value':<2>}}]}",
                   last);
    put("b", "");
    expect_message("{'events':[" EVENT("b") "]}");
    stop_member();
}
END_TEST

/* Patroni watches from the revision of its last read. */
START_TEST(a_watch_begins_at_the_latest_change_after_a_restart)
{
    long latest = 0;

    start_member();
    latest = put("a", "");
    restart_member();
    watch(A_TO_Z ", 'start_revision':%ld", latest);
    expect_message("{'header':{'revision':%ld}, 'events':[" EVENT("a") "]}", latest);
    stop_member();
}
END_TEST

START_TEST(a_watch_below_the_compact_revision_is_cancelled_although_memory_has_its_changes)
{
    long old = 0, compact_revision = 0;

    start_member();
    old = put("a", "");
    compact_revision = put("b", "");
    post("kv/compaction", "{'revision':%ld}", compact_revision);
    watch(A_TO_Z ", 'start_revision':%ld", old);
    expect_message("{'canceled':true, 'compact_revision':%ld}", compact_revision);
    ck_assert_int_eq(number_at("header.revision"), 0);

    watch(A_TO_Z ", 'start_revision':%ld", compact_revision);
    expect_message("{'events':[" EVENT("b") "]}");
    stop_member();
}
END_TEST

START_TEST(a_previous_record_is_known_although_no_watch_has_asked_for_it)
{
    long start = 0;

    start_member();
    put("a", "1");
    start = put("a", "2");
    watch(A_TO_Z ", 'prev_kv':true, 'start_revision':%ld", start);
    expect_message("{'events':[{'kv':{'key':<a>, 'value':<2>}, 'prev_kv':{'key':<a>, 'value':<1>}}]}");
    stop_member();
}
END_TEST

/* ---- the stream ---- */

START_TEST(a_watch_has_the_given_id_or_the_next_free_one)
{
    start_member();
    watch("'key':<a>");
    create("'key':<b>, 'watch_id':1");
    expect("{'watch_id':1, 'created':true}");
    create("'key':<c>");
    expect("{'watch_id':2, 'created':true}");
    put("b", "");
    expect_message("{'watch_id':1, 'events':[" EVENT("b") "]}");
    stop_member();
}
END_TEST

START_TEST(a_wrong_watch_is_refused_and_its_stream_goes_on)
{
    start_member();
    watch("'key':<a>");
    create("'key':<b>, 'watch_id':5");
    create("'key':<c>, 'watch_id':5");
    expect_refusal("mvcc: duplicate watch ID provided on the WatchStream");
    create("'key':<b>, 'range_end':<b>");
    expect_refusal("mvcc: watcher range is empty");
    create("'key':<b>, 'start_revision':-1");
    expect_refusal("etcdserver: " COMPACTED);
    put("a", "");
    expect_message("{'events':[" EVENT("a") "]}");
    stop_member();
}
END_TEST

START_TEST(a_cancelled_watch_gets_no_more_events)
{
    start_member();
    watch("'key':<a>");
    create("'key':<b>");
    send_message("{'cancel_request':{'watch_id':9}}"); /* an unknown id gets no response */
    send_message("{}");
    send_message("{'cancel_request':{'watch_id':1}}");
    expect_message("{'watch_id':1, 'canceled':true}");
    put("b", "");
    put("a", "");
    expect_message("{'events':[" EVENT("a") "]}");
    stop_member();
}
END_TEST

START_TEST(a_progress_request_is_answered_after_the_events)
{
    long revision = 0;

    start_member();
    watch("'key':<a>");
    put("a", "");
    revision = put("other", "");
    send_message("{'progress_request':{}}");
    expect_message("{'events':[" EVENT("a") "]}");
    expect_message("{'header':{'revision':%ld}, 'watch_id':%d}", revision, NO_WATCH_ID);
    stop_member();
}
END_TEST

START_TEST(a_watch_in_the_future_holds_back_the_response_to_a_progress_request)
{
    start_member();
    watch("'key':<a>, 'start_revision':1000");
    send_message("{'progress_request':{}}");
    send_message("{'cancel_request':{}}");
    expect_message("{'canceled':true}");
    stop_member();
}
END_TEST

START_TEST(a_quiet_watch_is_notified_of_the_revision_if_it_asks)
{
    long revision = 0;

    start_member();
    revision = put("other", "");
    watch("'key':<a>");
    create("'key':<a>, 'progress_notify':true");
    expect_message("{'header':{'revision':%ld}, 'watch_id':1}", revision);
    expect_message("{'header':{'revision':%ld}, 'watch_id':1}", revision);
    stop_member();
}
END_TEST

/* The inner message of each is a tag without its number. */
START_TEST(a_malformed_request_ends_the_stream)
{
    static const uint8_t requests[][3] = {{0x0a, 1, 0x18}, {0x12, 1, 0x08}};

    start_member();
    for (size_t i = 0; i < countof(requests); i++) {
        watch("'key':<a>");
        send_protobuf(view_of(requests[i], sizeof requests[i]));
        receive_message();
        expect_error(INTERNAL, "the request is not valid protobuf");
    }
    stop_member();
}
END_TEST

/* Patroni does not look at `canceled`, and would wait for ever. */
START_TEST(the_gateway_ends_its_response_with_the_watch)
{
    start_member();
    post("watch", "{'create_request':{'key':<a>}}");
    expect("{'created':true}");
    ck_assert_int_eq(set(member, "a", ""), SERVICE_OK);
    ck_assert(receive_line());
    expect("{'events':[" EVENT("a") "]}");

    post("watch", "{'create_request':{'key':<b>, 'range_end':<a>}}");
    expect_refusal("mvcc: watcher range is empty");
    ck_assert(!receive_line());
    stop_member();
}
END_TEST

/* ---- bursts ---- */

static uint64_t linearizable_reads(void)
{
    struct service_status status;

    service_status(member->node, &status);
    return status.counters.reads;
}

/* The requests fit one frame of HTTP/2, so they come together. */
START_TEST(creations_that_come_together_share_one_round)
{
    const int count = 600;
    uint64_t reads;
    long revision;

    start_member();
    (void)put("a", "");
    revision = put("b", "");
    reads = linearizable_reads();
    open_stream(WATCH);
    hold_messages();
    for (int id = 1; id < count; id++)
        send_message("{'create_request':{'key':<other>, 'watch_id':%d}}", id);
    send_message("{'create_request':{'key':<b>, 'watch_id':%d, 'start_revision':%ld}}", count, revision);
    for (int id = 1; id <= count; id++)
        expect_message("{'header':{'revision':%ld}, 'created':true, 'watch_id':%d}", revision, id);
    expect_message("{'watch_id':%d, 'events':[" EVENT("b") "]}", count);
    ck_assert_uint_eq(linearizable_reads(), reads + 1);

    /* That round is too early for a request that comes after it. */
    revision = put("c", "");
    create("'key':<c>");
    expect("{'header':{'revision':%ld}, 'created':true}", revision);
    ck_assert_uint_eq(linearizable_reads(), reads + 2);
    stop_member();
}
END_TEST

/* 6 MB, which is more than the member takes ahead. It has to stop, since the client reads late. */
START_TEST(a_burst_of_creations_is_held_back_and_ends_no_stream)
{
    const int count = 6000;
    const char *long_end = NULL;

    start_member();
    long_end = letters(1000);
    open_stream(WATCH);
    hold_messages();
    for (int id = 1; id <= count; id++)
        send_message("{'create_request':{'key':<a>, 'range_end':<%s>, 'watch_id':%d}}", long_end, id);
    for (int id = 1; id <= count; id++)
        expect_message("{'created':true, 'watch_id':%d}", id);
    stop_member();
}
END_TEST

TEST_MAIN("etcd watch", a_watch_gets_the_later_changes_of_its_key, a_watch_gets_its_range_and_nothing_else,
          a_watch_of_all_keys_does_not_show_leases, an_expiry_is_a_deletion, a_filter_leaves_out_deletions,
          an_event_has_the_previous_record_if_asked, a_revision_is_split_only_if_the_client_takes_fragments,
          a_revision_that_takes_many_turns_comes_whole_to_each_watch, no_other_response_comes_between_fragments,
          a_watch_is_cancelled_between_fragments_if_the_compact_revision_passes_them,
          a_stream_is_broken_off_if_the_compact_revision_passes_a_response_that_has_begun,
          the_windows_of_an_event_add_up_to_it_in_both_encodings, a_watch_can_begin_in_the_history,
          a_long_history_comes_in_several_responses_without_a_gap, a_watch_can_begin_in_the_future,
          a_watch_below_the_compact_revision_is_cancelled_although_memory_has_its_changes,
          a_watch_begins_in_the_history_after_a_restart, a_watch_begins_at_the_latest_change_after_a_restart,
          a_previous_record_is_known_although_no_watch_has_asked_for_it, a_watch_has_the_given_id_or_the_next_free_one,
          a_wrong_watch_is_refused_and_its_stream_goes_on, a_cancelled_watch_gets_no_more_events,
          a_progress_request_is_answered_after_the_events,
          a_watch_in_the_future_holds_back_the_response_to_a_progress_request,
          a_quiet_watch_is_notified_of_the_revision_if_it_asks, a_malformed_request_ends_the_stream,
          creations_that_come_together_share_one_round, a_burst_of_creations_is_held_back_and_ends_no_stream,
          the_gateway_ends_its_response_with_the_watch)

/* POST /db/ with lines: writes, errors, and their texts; and the JSON parser compared with
 * jansson. */
#include <jansson.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../suite.h"
#include "base/check.h"
#include "base/err.h"
#include "client.h"
#include "wire/jsonl/json_line.h"

#define LINES "Content-Type: application/x-ndjson\r\n"

static const struct response *post(struct world *w, const char *lines)
{
    return send_request(w, "POST", "/db/", LINES, lines);
}

static void expect_value(struct world *w, const char *path, const char *value)
{
    const struct response *a = send_request(w, "GET", path, NULL, NULL);

    ck_assert_int_eq(a->status, value != NULL ? 200 : 404);
    if (value != NULL)
        ck_assert_str_eq(a->body, value);
}

/* When the server has closed the connection, its handlers have returned and freed all that they
 * used. */
static void expect_closed(struct world *w)
{
    apis_stop(w->apis);
    w->apis = NULL;
    ck_assert_uint_eq(w->fake->bulks_open, 0);
}

START_TEST(lines_are_written_in_their_order)
{
    struct world *w = start_world(4, &http_limits_default);
    const struct response *a = post(w, "{\"key\":\"b\",\"etag\":7,\"value\":\"1\"}\n"
                                       " { \"value_base64\" : \"/w==\", \"key\" : \"a%2Fb%20c\" } \r\n"
                                       "{\"key\":\"\\u0062\",\"value\":\"\\u00e9\\ud83d\\ude00\\n\",\"more\":null}\n"
                                       /* An empty line counts, too. */
                                       "{\"key\":\"c\",\"value\":\"\"}");

    ck_assert_int_eq(a->status, 200);
    ck_assert_str_eq(a->body, "{\"written\":4,\"index\":104}\n");
    ck_assert_str_eq(field(a, "Raftd-Written"), "4");
    expect_value(w, "/db/b", "\xc3\xa9\xf0\x9f\x98\x80\n");
    expect_value(w, "/db/a/b%20c", "\xff");
    expect_value(w, "/db/c", "");
    ck_assert_str_eq(post(w, "")->body, "{\"written\":0,\"index\":104}\n");
    expect_closed(w);
    end_world(w);
}
END_TEST

START_TEST(a_listing_can_be_written_elsewhere)
{
    struct world *from = start_world(4, &http_limits_default), *to = start_world(4, &http_limits_default);
    char key[16], *listing = NULL;
    uint8_t value[64];
    const struct response *a;

    for (unsigned i = 0; i < 5000; i++) {
        snprintf(key, sizeof key, "k%06u", i);
        for (unsigned k = 0; k < sizeof value; k++)
            value[k] = (uint8_t)(i * k);
        fake_set(from->node, view_of_text(key), view_of(value, i % sizeof value));
    }
    a = send_request(from, "GET", "/db/", "Accept: application/x-ndjson\r\n", NULL);
    ck_assert(!a->broken);
    listing = strdup(a->body);
    a = post(to, listing);
    ck_assert_int_eq(a->status, 200);
    ck_assert_str_eq(field(a, "Raftd-Written"), "5000");
    a = send_request(to, "GET", "/db/", "Accept: application/x-ndjson\r\n", NULL);
    ck_assert_str_eq(a->body, listing); /* the ETags, too: both began at the same index */
    free(listing);
    end_world(from);
    end_world(to);
}
END_TEST

START_TEST(a_bad_line_is_named_and_those_before_it_are_written)
{
    struct world *w = start_world(4, &http_limits_default);
    const struct response *a =
        post(w, "{\"key\":\"a\",\"value\":\"1\"}\n{\"key\":\"b\",\"value\":\"2\"}\n{\"key\":\"c\"}\n"
                "{\"key\":\"d\",\"value\":\"4\"}\n");
    char *large = malloc(MAX_VALUE + 100);

    ck_assert_int_eq(a->status, 400);
    ck_assert_str_eq(
        a->body, "raftd: bad request: line 3: a pair must have either \"value\" or \"value_base64\", as a string; the "
                 "lines before it were written\n");
    ck_assert_str_eq(field(a, "Raftd-Written"), "2");
    expect_value(w, "/db/b", "2");
    expect_value(w, "/db/d", NULL);
    ck_assert_ptr_nonnull(strstr(post(w, "\nnothing\n")->body, "line 2: it is not a JSON object"));
    ck_assert_int_eq(post(w, "{\"key\":\"\",\"value\":\"\"}")->status, 400);
    ck_assert_int_eq(post(w, "{\"key\":\"x\",\"value\":\"")->status, 400);

    strcpy(large, "{\"key\":\"x\",\"value\":\"");
    memset(large + strlen(large), 'v', MAX_VALUE + 1);
    strcpy(large + strlen("{\"key\":\"x\",\"value\":\"") + MAX_VALUE, "\"}\n");
    ck_assert_int_eq(post(w, large)->status, 200);
    strcpy(large + strlen("{\"key\":\"x\",\"value\":\"") + MAX_VALUE, "v\"}\n");
    a = post(w, large);
    ck_assert_int_eq(a->status, 413);
    ck_assert_str_eq(a->body,
                     "raftd: line 1: the value is longer than 4096 bytes, the limit set by -max-value-size; the "
                     "lines before it were written\n");
    free(large);
    expect_closed(w);
    end_world(w);
}
END_TEST

#define A "{\"key\":\"a\",\"value\":\"1\"}"
#define B "{\"key\":\"b\",\"value\":\"2\"}"

/* Byte-order marks, line ends and blanks that editors and other tools add do not matter. */
START_TEST(lines_may_have_a_bom_crlf_and_blanks)
{
    static const struct {
        const char *lines, *written; /* the last line with a key */
    } forms[] = {
        {"\xef\xbb\xbf" A "\n" B "\n", "2"},                /* a byte-order mark */
        {A "\n\xef\xbb\xbf" B "\n", "2"},                   /* two such files in a row */
        {A "\r\n" B "\r\n", "2"},                           /* CRLF */
        {"\n" A "\n\r\n  \n" B "\n\n", "5"},                /* empty lines */
        {A "\n" B, "2"},                                    /* no last newline */
        {"{\"\\u006bey\":\"a\",\"value\":\"1\"}\n" B, "2"}, /* an escaped name */
        {"{\"more\":{\"x\":[1,{}]},\"key\":\"a\",\"value\":\"1\",\"etag\":\"5\",\"count\":1}\n" B,
         "2"}, /* ignored fields */
    };
    struct world *w = start_world(4, &http_limits_default);

    for (size_t i = 0; i < countof(forms); i++) {
        const struct response *a = post(w, forms[i].lines);

        ck_assert_msg(a->status == 200, "%s: %s", forms[i].lines, a->body);
        ck_assert_ptr_nonnull(strstr(a->body, "{\"written\":2,"));
        ck_assert_str_eq(field(a, "Raftd-Written"), forms[i].written);
        expect_value(w, "/db/a", "1");
        expect_value(w, "/db/b", "2");
        ck_assert_int_eq(request_status(w, "DELETE", "/db/a"), 204);
        ck_assert_int_eq(request_status(w, "DELETE", "/db/b"), 204);
    }
    end_world(w);
}
END_TEST

START_TEST(empty_lines_count_where_a_request_fails)
{
    struct world *w = start_world(4, &http_limits_default);
    const struct response *a = post(w, A "\n\n\n" B "\n\n{\"key\":1}\n");

    ck_assert_str_eq(field(a, "Raftd-Written"), "4");
    ck_assert_ptr_nonnull(strstr(a->body, "line 6: "));
    w->fake->bulk_breaks = 4;
    w->fake->bulk_code = SERVICE_LOST;
    a = post(w, "\n" A "\n\n" B "\n" A "\n");
    ck_assert_str_eq(field(a, "Raftd-Written"), "4");
    ck_assert_ptr_nonnull(strstr(a->body, "from line 5 on: "));
    end_world(w);
}
END_TEST

/* Other formats are refused with their name or the expected one, and nothing is written. */
START_TEST(other_formats_are_refused_by_name)
{
#define FORM(text, fault)                                                                                              \
    {                                                                                                                  \
        text, sizeof(text) - 1, fault                                                                                  \
    }
    static const struct {
        const char *body;
        size_t size;
        const char *fault;
    } forms[] = {
        FORM("[" A "," B "]\n", "it is a JSON array: jq -c '.[]' FILE"),
        FORM("[\n  {\n", "it is a JSON array: jq -c '.[]' FILE"),
        FORM("{\n  \"key\": \"a\",\n  \"value\": \"1\"\n}\n", "the object does not end in its line: jq -c . FILE"),
        FORM(A B, "objects follow each other without a newline. curl -d removes them: use --data-binary @FILE; if the "
                  "file lacks them, jq -c . FILE adds them"),
        FORM("key,value\r\na,1\r\n", "it is not a JSON object"),
        FORM(A ",\n" B "\n", "there is a comma after the object, as in an array: sed"),
        FORM("{\"Key\":\"a\",\"value\":\"1\"}\n", "there is no \"key\""),
        FORM("{\"a\":\"1\"}\n", "a pair is {\"key\":\"K\",\"value\":\"V\"}"),
        FORM("\x1f\x8b\x08\0\0\0\0\0\n", "it is not a JSON object"),
        FORM("\0\0\0\0\0\0\0\0\4\0\0\0\0\0\0\0\xed\xda\x0c\xed", "it is an etcd snapshot"),
        FORM("\0\0\0\0\0\0\0\0\0\0\x08\0\0\0\0\0\xde\xc0\xef\xbe", "it is an LMDB file"),
        FORM("RFDDUMP1\4\0\0\0", "it is a backup"),
        FORM("\xff\xfe{\0\"\0k\0\n\0", "it is not a JSON object in UTF-8"),
        FORM("{\0\"\0k\0\n\0", "it is not a JSON object in UTF-8"),
        FORM("{\"key\":\"a\",\"value\":\"\xfc\"}\n", "it is not UTF-8 text"),
        FORM("{\"header\":{},\"kvs\":[{\"key\":\"YQ==\",\"value\":\"MQ==\"}],\"count\":1}\n", "it holds base64"),
        FORM("{\"key\":\"YQ==\",\"create_revision\":2,\"value\":\"MQ==\"}\n", "it holds base64"),
        FORM("[\n\t{\n\t\t\"key\": \"a\",\n\t\t\"flags\": 0,\n", "it holds base64"),
        FORM("{\"key\":\"a\",\"flags\":0,\"value\":\"MQ==\"}\n", "it holds base64"),
        FORM("{\"raftd_backup\":1}\n" A "\n{\"count\":1}\n", "it is a backup, which PUT /backup restores"),
        FORM("{\"key\":\"a\",\"value\":{\"x\":1}}\n", "jq -c '.value|=tostring' FILE"),
        FORM("{\"key\":\"a\",\"value\":\"1\n2\"}\n", "a newline in a string must be written \\n"),
        FORM("{\"key\":\"a\",\"value\":\"C:\\dir\"}\n", "string contains an invalid escape"),
    };
#undef FORM
    struct world *w = start_world(4, &http_limits_default);

    for (size_t i = 0; i < countof(forms); i++) {
        struct client *c = connect_client(w);
        const struct response *a = NULL;

        send_format(c, "POST /db/ HTTP/1.1\r\nHost: x\r\n" LINES "Content-Length: %zu\r\n\r\n", forms[i].size);
        send_bytes(c, forms[i].body, forms[i].size);
        a = receive(c, false);
        ck_assert_int_eq(a->status, 400);
        ck_assert_msg(strstr(a->body, "line 1: ") != NULL && strstr(a->body, forms[i].fault) != NULL, "%zu: %s", i,
                      a->body);
        ck_assert_str_eq(field(a, "Raftd-Written"), "0");
        close_client(c);
    }
    ck_assert_str_eq(send_request(w, "GET", "/db/", NULL, NULL)->body, "");
    end_world(w);
}
END_TEST

/* A line without an end is not buffered beyond the limit. */
START_TEST(an_endless_line_is_refused)
{
    struct world *w = start_world(4, &http_limits_default);
    size_t size = 8 * MAX_VALUE + (1 << 17);
    char *endless = malloc(size + 1);

    memset(endless, ' ', size);
    endless[size] = '\0';
    ck_assert_int_eq(post(w, endless)->status, 413);
    memcpy(endless, A A, strlen(A A)); /* many lines, from which curl -d has removed the newlines */
    ck_assert_ptr_nonnull(strstr(post(w, endless)->body, "--data-binary"));
    free(endless);
    end_world(w);
}
END_TEST

/* The same for such a line that came completely: else a part of it would be written and reported as
 * success. */
START_TEST(a_line_longer_than_any_value_is_refused)
{
    static const char begin[] = "{\"key\":\"k\",\"value\":\"ab\\n";
    struct world *w = start_world(4, &http_limits_default);
    size_t size = 6 * MAX_VALUE + 5000;
    char *line = malloc(size + 1);

    memset(line, 'x', size);
    memcpy(line, begin, sizeof begin - 1);
    memcpy(line + size - 3, "\"}\n", 4);
    ck_assert_int_eq(post(w, line)->status, 413);
    expect_value(w, "/db/k", NULL);
    free(line);
    end_world(w);
}
END_TEST

START_TEST(a_failure_on_the_way_names_the_first_line_that_was_not_written)
{
    static const struct {
        enum service_code code;
        int status;
        const char *text;
    } failures[] = {
        {SERVICE_NO_SPACE, 507, "no space left on the disk or within -max-db-size: nothing was changed"},
        {SERVICE_LOST, 503, "the leader changed and the request was not applied: try again"},
        {SERVICE_UNKNOWN, 504,
         "timed out waiting for a quorum: the request may have been applied, may be applied later, or may never be "
         "applied"},
        {SERVICE_STOPPING, 503, "this server is stopping: nothing was changed"},
    };
    struct world *w = start_world(4, &http_limits_default);
    char expected[200];

    w->fake->bulk_breaks = 2;
    for (size_t i = 0; i < countof(failures); i++) {
        const struct response *a = NULL;

        w->fake->bulk_code = failures[i].code;
        a = post(w, "{\"key\":\"a\",\"value\":\"\"}\n{\"key\":\"b\",\"value\":\"\"}\n{\"key\":\"c\",\"value\":\"\"}\n");
        ck_assert_int_eq(a->status, failures[i].status);
        snprintf(expected, sizeof expected, "raftd: from line 3 on: %s\n", failures[i].text);
        ck_assert_str_eq(a->body, expected);
        ck_assert_str_eq(field(a, "Raftd-Written"), "2");
    }
    expect_closed(w);
    end_world(w);
}
END_TEST

/* A client that waits for "100 Continue" sends the lines once. */
START_TEST(a_follower_redirects_before_the_body_is_read)
{
    static const char head[] = "POST /db/ HTTP/1.1\r\nHost: x\r\n" LINES "Expect: 100-continue\r\n"
                               "Transfer-Encoding: chunked\r\n\r\n";
    struct world *w = start_world(4, &http_limits_default);
    struct client *c = connect_client(w);
    const struct response *a;

    w->fake->response = SERVICE_NOT_LEADER;
    send_text(c, head);
    a = receive(c, false);
    ck_assert_int_eq(a->status, 307);
    ck_assert_str_eq(field(a, "Location"), "http://two.example:4002/db/");
    close_client(c);
    w->fake->response = SERVICE_OK;
    c = connect_client(w);
    send_text(c, head);
    ck_assert_int_eq(receive(c, false)->status, 100);
    send_text(c, "e\r\n{\"key\":\"a\",\"va\r\n9\r\nlue\":\"1\"}\r\n0\r\n\r\n");
    a = receive(c, false);
    ck_assert_int_eq(a->status, 200);
    ck_assert_str_eq(field(a, "Raftd-Written"), "1");
    close_client(c);
    end_world(w);
}
END_TEST

/* Without Content-Type it is a write without a key, and the error explains how lines are
 * written. */
START_TEST(bulk_writes_need_their_content_type)
{
    static const char line[] = "{\"key\":\"a\",\"value\":\"1\"}\n";
    struct world *w = start_world(4, &http_limits_default);

    ck_assert_int_eq(send_request(w, "POST", "/db/", NULL, line)->status, 400);
    ck_assert_ptr_nonnull(
        strstr(send_request(w, "POST", "/db/", NULL, line)->body, "-H 'Content-Type: application/x-ndjson'"));
    ck_assert_int_eq(send_request(w, "POST", "/db/", "Content-Type: application/json\r\n", line)->status, 400);
    ck_assert_int_eq(send_request(w, "PUT", "/db/", LINES, line)->status, 400);
    expect_value(w, "/db/a", NULL);
    ck_assert_int_eq(
        send_request(w, "POST", "/db/", "content-type: Application/X-NDJSON; charset=utf-8\r\n", line)->status, 200);
    ck_assert_int_eq(send_request(w, "POST", "/db/", "Content-Type: application/jsonl\r\n", line)->status, 200);
    ck_assert_str_eq(send_request(w, "POST", "/db/b", LINES, line)->body, "");
    expect_value(w, "/db/b", line);
    end_world(w);
}
END_TEST

/* curl -T one.jsonl .../db/ appends the file name. The value is written, because that may be
 * intended. */
START_TEST(a_file_of_lines_written_to_one_key_gets_a_hint)
{
    struct world *w = start_world(4, &http_limits_default);
    char *large = malloc(MAX_VALUE + 2);
    const struct response *a = send_request(w, "PUT", "/db/one.jsonl", NULL, A "\n");

    ck_assert_int_eq(a->status, 201);
    ck_assert_ptr_nonnull(strstr(a->body, "To write one key per line, use: curl"));
    expect_value(w, "/db/one.jsonl", A "\n");
    ck_assert_str_eq(send_request(w, "PUT", "/db/two.jsonl", NULL, "1")->body, "");
    memset(large, 'x', MAX_VALUE + 1);
    large[MAX_VALUE + 1] = '\0';
    a = send_request(w, "PUT", "/db/large.ndjson", NULL, large);
    ck_assert_int_eq(a->status, 413);
    ck_assert_ptr_nonnull(strstr(a->body, "To write one key per line, use: curl"));
    ck_assert_ptr_null(strstr(send_request(w, "PUT", "/db/large", NULL, large)->body, "curl"));
    free(large);
    end_world(w);
}
END_TEST

START_TEST(a_body_that_breaks_off_says_what_was_written)
{
    struct world *w = start_world(4, &quick);
    struct client *c = connect_client(w);
    const struct response *a;

    send_text(c, "POST /db/ HTTP/1.1\r\nHost: x\r\n" LINES "Content-Length: 1000\r\n\r\n"
                 "{\"key\":\"a\",\"value\":\"1\"}\n{\"key\":\"b\",\"val");
    a = receive(c, false);
    ck_assert_int_eq(a->status, 408);
    ck_assert_str_eq(field(a, "Raftd-Written"), "1");
    close_client(c);
    expect_closed(w);
    end_world(w);
}
END_TEST

START_TEST(empty_lines_are_not_read_without_end)
{
    struct world *w = start_world(4, &http_limits_default);
    const size_t most = 1 << 20;
    char *lines = xmalloc(most + 1 + sizeof A);
    struct client *c = connect_client(w);

    memset(lines, '\n', most + 1);
    memcpy(lines + most + 1, A, sizeof A);
    ck_assert_int_eq(post(w, lines + 1)->status, 200);
    ck_assert_int_eq(post(w, lines)->status, 400);
    ck_assert_ptr_nonnull(strstr(send_request(w, "POST", "/txn", LINES, lines)->body, "empty lines"));
    send_text(c, "POST /txn HTTP/1.1\r\nHost: x\r\nContent-Length: 536870913\r\n\r\n");
    ck_assert_int_eq(receive(c, false)->status, 413);
    close_client(c);
    free(lines);
    end_world(w);
}
END_TEST

/* ---- the parser of lines ---- */

static unsigned random_state;

static unsigned random_below(unsigned n)
{
    random_state = random_state * 1103515245u + 12345u;
    return (random_state >> 8) % n;
}

/* A line that is almost always JSON, and often an object. */
static void make_line(struct bytes *out)
{
    static const char *const pieces[] = {
        "\"a\"",
        "\"b\"",
        "\"a\":1",
        "\"b\":\"x\"",
        "\"a\":-0.5e+3",
        "\"b\":\"\\u0041\\ud83d\\ude00\"",
        "\"c\":null",
        "true",
        ":",
        ",",
        " ",
        "\"a\":\"\\\"\\\\\\/\\b\\f\\n\\r\\t\"",
        "\"b\":01",
        "\\",
        "\"a\":1e",
        "\"\xc3\xa9\"",
        "\"\xff\"",
        "\"b\":\"\\ud83d\"",
        "\"a\":[1]",
        "\"d\":{}",
        "\"d\":{\"a\":[1,{\"x\":\"}\"},[[]]],\"b\":null}",
        "\"d\":[{},",
        "\"d\":[1,]",
        "\"d\":{\"x\" 1}",
        "\"d\":{\"x\":[}]",
        "\"\\u0061\":2",
        "\"\\u0061\\u0062\":2",
        "\"\\/\":2",
        "\"b\":1.",
        "\"a\":9223372036854775807",
        "\"a\":\"0123456789abcdef0123456789abcdef\xe2\x82\xac\"",
    };

    bytes_reset(out);
    bytes_append_char(out, '{');
    for (unsigned i = random_below(4); i > 0; i--) {
        bytes_append_text(out, pieces[random_below(countof(pieces))]);
        if (i > 1 && random_below(8) != 0)
            bytes_append_char(out, ',');
    }
    bytes_append_text(out, random_below(16) == 0 ? "}}" : "}");
    if (random_below(8) == 0)
        out->data[random_below((unsigned)out->size)] =
            (uint8_t)(1 + random_below(255)); /* jansson ignores a NUL after a number */
}

/* The texts get no more room than the parser may ask for. They are valid until the next call. */
static enum err parse(struct view line, const char *const *names, unsigned count, struct json_line_field *fields)
{
    static uint8_t room[10000];
    struct json_line json = {.names = names, .fields = fields, .count = count, .texts = room + sizeof room - line.size};
    bool valid = false;

    memset(fields, 0, count * sizeof *fields);
    valid = json_line_parse(&json, line);
    CHECK(json.texts <= room + sizeof room);
    return valid ? 0 : ERR_MALFORMED;
}

static void compare_field(const json_t *expected, const struct json_line_field *f)
{
    uint64_t number = 0;

    if (json_is_string(expected)) {
        ck_assert_int_eq(f->kind, LINE_STRING);
        ck_assert(view_equal(f->text, view_of(json_string_value(expected), json_string_length(expected))));
    } else if (json_is_integer(expected) && json_integer_value(expected) >= 0 && f->text.data[0] != '-') {
        ck_assert(json_line_number(f, &number));
        ck_assert_int_eq((json_int_t)number, json_integer_value(expected));
    } else if (json_is_object(expected) || json_is_array(expected)) {
        ck_assert_int_eq(f->kind, LINE_NESTED);
    } else {
        ck_assert(!json_line_number(f, &number));
    }
}

/* Both parsers accept the same lines and return the same fields. */
START_TEST(json_lines_are_parsed_as_jansson_parses_them)
{
    static const char *const names[] = {"a", "b", "c", "d", "ab", "/"};
    struct json_line_field fields[6];
    unsigned taken = 0;
    struct bytes line;

    bytes_init(&line, 10000);
    for (random_state = 1; taken < 20000;) {
        json_t *object = NULL;
        json_error_t why;
        enum err err = 0;

        make_line(&line);
        object = json_loadb((const char *)line.data, line.size, JSON_ALLOW_NUL | JSON_REJECT_DUPLICATES, &why);
        if (object == NULL && json_error_code(&why) == json_error_numeric_overflow)
            continue; /* numbers are checked only when they are read */
        err = parse(bytes_view(&line), names, 6, fields);
        ck_assert_msg((err == 0) == json_is_object(object), "%.*s", (int)line.size, (const char *)line.data);
        for (unsigned i = 0; err == 0 && i < 6; i++) {
            const json_t *value = json_object_get(object, names[i]);

            ck_assert_int_eq(value == NULL, fields[i].kind == LINE_ABSENT);
            if (value != NULL)
                compare_field(value, &fields[i]);
        }
        taken += err == 0;
        json_decref(object);
    }
    bytes_clear(&line);
}
END_TEST

/* The parser limits the nesting, and so its stack. */
START_TEST(nesting_has_a_limit)
{
    struct json_line_field field;
    struct bytes line;

    bytes_init(&line, 1000);
    for (unsigned depth = 60; depth < 70; depth++) {
        bytes_reset(&line);
        bytes_append_text(&line, "{\"more\":");
        for (unsigned i = 0; i < depth; i++)
            bytes_append_char(&line, '[');
        for (unsigned i = 0; i < depth; i++)
            bytes_append_char(&line, ']');
        bytes_append_char(&line, '}');
        ck_assert_int_eq(parse(bytes_view(&line), NULL, 0, &field), depth <= 64 ? 0 : ERR_MALFORMED);
    }
    bytes_clear(&line);
}
END_TEST

TEST_MAIN("bulk", lines_are_written_in_their_order, a_listing_can_be_written_elsewhere,
          lines_may_have_a_bom_crlf_and_blanks, empty_lines_count_where_a_request_fails,
          other_formats_are_refused_by_name, a_file_of_lines_written_to_one_key_gets_a_hint,
          a_bad_line_is_named_and_those_before_it_are_written, an_endless_line_is_refused,
          a_line_longer_than_any_value_is_refused, a_failure_on_the_way_names_the_first_line_that_was_not_written,
          a_follower_redirects_before_the_body_is_read, bulk_writes_need_their_content_type,
          empty_lines_are_not_read_without_end, a_body_that_breaks_off_says_what_was_written,
          json_lines_are_parsed_as_jansson_parses_them, nesting_has_a_limit)

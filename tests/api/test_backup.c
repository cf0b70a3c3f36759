/* /backup: contents, headers, and interruptions; and the parser of backups in lines. */
#include <inttypes.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../pieces.h"
#include "../suite.h"
#include "base/checksum.h"
#include "base/err.h"
#include "client.h"
#include "wire/jsonl/jsonl.h"

static void fill(struct world *w, unsigned count)
{
    char key[16];

    for (unsigned i = 0; i < count; i++) {
        snprintf(key, sizeof key, "k%06u", i);
        fake_set(w->node, view_of_text(key), view_of_text("v"));
    }
}

/* When the server has closed the connection, its handlers have returned. */
static void expect_closed(struct world *w)
{
    apis_stop(w->apis);
    w->apis = NULL;
    ck_assert_uint_eq(w->fake->backups_open, 0);
}

/* ---- GET ---- */

START_TEST(a_backup_names_its_cluster_and_index)
{
    struct world *w = start_world(4, &patient);
    const struct response *a;

    fill(w, 5000); /* sent in several pieces */
    a = send_request(w, "GET", "/backup", NULL, NULL);
    ck_assert_int_eq(a->status, 200);
    ck_assert(!a->chunked && !a->broken);
    ck_assert_uint_eq(a->size, 5000 * FAKE_DUMP_LINE);
    ck_assert_str_eq(field(a, "Content-Type"), "application/octet-stream");
    ck_assert_str_eq(field(a, "Raftd-Index"), "5100");
    ck_assert_str_eq(field(a, "Raftd-Cluster"), "123456789");
    ck_assert_str_eq(field(a, "Content-Disposition"), "attachment; filename=\"raftd-123456789-5100.dump\"");
    a = send_request(w, "HEAD", "/backup", NULL, NULL);
    ck_assert_int_eq(a->status, 200);
    ck_assert_str_eq(field(a, "Content-Length"), "500000");
    expect_closed(w);
    end_world(w);
}
END_TEST

START_TEST(a_backup_is_linearizable_unless_it_may_be_stale)
{
    struct world *w = start_world(4, &patient);

    ck_assert_int_eq(request_status(w, "GET", "/backup?stale"), 200);
    ck_assert_int_eq(w->fake->consistency, SERVICE_STALE);
    ck_assert_int_eq(request_status(w, "GET", "/backup"), 200);
    ck_assert_int_eq(w->fake->consistency, SERVICE_LINEARIZABLE);
    ck_assert_int_eq(request_status(w, "GET", "/backup?stale=perhaps"), 400);
    w->fake->response = SERVICE_BUSY;
    ck_assert_int_eq(request_status(w, "GET", "/backup"), 429);
    w->fake->response = SERVICE_NO_SPACE;
    ck_assert_int_eq(request_status(w, "GET", "/backup"), 507);
    ck_assert_int_eq(request_status(w, "DELETE", "/backup"), 405);
    end_world(w);
}
END_TEST

/* An interrupted backup must not look complete. */
START_TEST(a_backup_that_breaks_off_ends_with_an_error)
{
    struct world *w = start_world(4, &patient);
    const struct response *a;

    fill(w, 5000);
    w->fake->scan_breaks = 3000;
    ck_assert(send_request(w, "GET", "/backup", NULL, NULL)->broken);
    a = send_request(w, "GET", "/backup", "Accept: application/x-ndjson\r\n", NULL);
    ck_assert(a->broken);
    ck_assert_ptr_null(strstr(a->body, "\"count\""));
    expect_closed(w);
    end_world(w);
}
END_TEST

/* ---- lines ---- */

struct lines_read {
    enum err err;
    bool end;
    unsigned pairs;
    uint64_t cluster;
    struct raft_pos position;
    uint8_t key[COMMAND_KEY_MAX], value[4096]; /* of the last pair */
    size_t key_size, value_size;
    char fault[400];
};

static void append_item(struct lines_read *o, const struct record *pair)
{
    o->pairs++;
    o->key_size = pair->key.size;
    o->value_size = pair->value.size;
    ck_assert_uint_le(pair->value.size, sizeof o->value);
    memcpy(o->key, pair->key.data, pair->key.size);
    if (pair->value.size > 0)
        memcpy(o->value, pair->value.data, pair->value.size);
}

static struct lines_read read_lines(struct view in, size_t piece)
{
    struct reader *r = reader_of_pieces(&(struct pieces){in, piece});
    struct lines_read o = {};
    struct record pair;

    reader_begin_backup(r);
    while (reader_next(r, &pair))
        append_item(&o, &pair);
    o.err = r->err;
    o.end = r->ended;
    o.cluster = r->header.cluster;
    o.position = r->header.position;
    snprintf(o.fault, sizeof o.fault, "%s", r->why.text);
    reader_free(r);
    return o;
}

START_TEST(a_backup_in_lines_can_be_read_again)
{
    struct world *w = start_world(4, &patient);
    const struct response *a;
    struct lines_read o;

    fill(w, 5000);
    a = send_request(w, "GET", "/backup", "Accept: application/x-ndjson\r\n", NULL);
    ck_assert_int_eq(a->status, 200);
    ck_assert(a->chunked && !a->broken);
    ck_assert_str_eq(field(a, "Content-Type"), "application/x-ndjson");
    ck_assert_str_eq(field(a, "Content-Disposition"), "attachment; filename=\"raftd-123456789-5100.ndjson\"");
    for (size_t piece = 1; piece <= a->size; piece = piece * 7 + 1) {
        o = read_lines(view_of(a->body, a->size), piece);
        ck_assert_msg(o.err == 0 && o.end, "%s", o.fault);
        ck_assert_uint_eq(o.pairs, 5000);
        ck_assert_uint_eq(o.cluster, 123456789);
        ck_assert_uint_eq(o.position.index, 5100);
        ck_assert_uint_eq(o.position.term, 7);
    }
    end_world(w);
}
END_TEST

/* Keys and values can have any bytes. */
START_TEST(lines_carry_any_bytes)
{
    uint8_t key[COMMAND_KEY_MAX], value[256];
    static const char *const texts[] = {"", "plain", "\"\\\n\t\x01", "\xc3\xa9\xe2\x82\xac", "\xff"};
    struct bytes out;
    struct lines_read o;

    bytes_init(&out, 1 << 20);
    for (unsigned i = 0; i < 256; i++)
        value[i] = (uint8_t)i;
    for (unsigned i = 0; i < sizeof key; i++)
        key[i] = (uint8_t)(i * 7);
    for (unsigned size = 0; size <= 256 + countof(texts); size++) {
        struct view v = size <= 256 ? view_of(value, size) : view_of_text(texts[size - 257]);
        struct view k = view_of(key, 1 + size % sizeof key);

        bytes_reset(&out);
        jsonl_append_header(&out, JSONL_FORMAT, 1, 2, 3, AUTH_MODE_UNKNOWN);
        jsonl_append(&out, &(struct record){.key = k, .value = v, .revision = 9});
        bytes_append_text(&out, "{\"count\":1}\n");
        o = read_lines(bytes_view(&out), 1000);
        ck_assert_msg(o.err == 0 && o.end && o.pairs == 1, "size %u: %s", size, o.fault);
        ck_assert(view_equal(view_of(o.key, o.key_size), k));
        ck_assert(view_equal(view_of(o.value, o.value_size), v));
    }
    bytes_clear(&out);
}
END_TEST

static void expect_fault(const char *text, const char *fault)
{
    struct lines_read o = read_lines(view_of_text(text), 1000);

    ck_assert_msg(o.err == ERR_MALFORMED, "%s", text);
    ck_assert_msg(strstr(o.fault, fault) != NULL, "\"%s\" for %s", o.fault, text);
}

#define HEAD "{\"raftd_backup\":1}\n"

START_TEST(malformed_backups_are_refused_with_their_line)
{
    struct lines_read o = read_lines(view_of_text(HEAD "{\"key\":\"a\",\"value\":\"1\"}\n{\"count\":1}\n"), 1000);

    ck_assert_int_eq(o.err, 0); /* the minimum that other tools must write */
    ck_assert(o.end);
    expect_fault("{\"key\":\"a\",\"value\":\"\"}\n", "line 1: it does not begin with");
    expect_fault("{\"raftd_backup\":3}\n", "line 1: this version of raftd does not support its format");
    expect_fault("nothing of the kind\n", "line 1: it is not a backup");
    expect_fault(HEAD "[[[[[[1]]]]]]\n", "line 2: it is a JSON array");
    expect_fault(HEAD "\n", "line 3: it ends before the last line");
    expect_fault(HEAD "{\"key\":\"a\",\"value\":\"1\"",
                 "line 2: it ends before the last line of a backup, {\"count\":..}: the file is truncated");
    expect_fault(HEAD "{\"key\":\"a\",\"val", "line 2: it ends before the last line");
    expect_fault(HEAD "{\"key\":\"\",\"value\":\"\"}\n", "line 2: \"key\"");
    expect_fault(HEAD "{\"key\":\"%\",\"value\":\"\"}\n", "line 2: \"key\"");
    expect_fault(HEAD "{\"value\":\"\"}\n", "line 2: there is no \"key\"");
    expect_fault(HEAD "{\"key\":\"a\"}\n", "must have either \"value\" or");
    expect_fault(HEAD "{\"key\":\"a\",\"value\":1}\n", "\"value\" must be a string");
    expect_fault(HEAD "{\"key\":\"a\",\"value\":\"\",\"etag\":\"1\"}\n", "\"etag\" must be a whole number");
    expect_fault(HEAD "{\"key\":\"a\",\"value\":\"\",\"value_base64\":\"\"}\n", "must have either \"value\" or");
    expect_fault(HEAD "{\"key\":\"a\",\"value_base64\":\"a\"}\n", "not valid base64");
    expect_fault(HEAD "{\"key\":\"a\",\"value_base64\":\"ab==\"}\n", "not valid base64");
    expect_fault(HEAD "{\"key\":\"a\",\"value_base64\":\"=bcd\"}\n", "not valid base64");
    expect_fault(HEAD "{\"key\":\"a\",\"value_base64\":\"YQ==YQ==\"}\n", "not valid base64");
    expect_fault(HEAD "{\"key\":\"a\",\"value_base64\":\"    YQ==\"}\n", "not valid base64");
    expect_fault(HEAD "{\"key\":\"a\",\"value_base64\":\"====\"}\n", "not valid base64");
    expect_fault(HEAD "{\"key\":\"a\",\"ttl\":1,\"lease\":1,\"value\":\"\"}\n", "are invalid");
    expect_fault(HEAD "{\"key\":\"b\",\"value\":\"\"}\n{\"key\":\"a\",\"value\":\"\"}\n",
                 "line 3: the key is not greater");
    expect_fault(HEAD "{\"key\":\"a\",\"value\":\"\"}\n{\"key\":\"a\",\"value\":\"\"}\n",
                 "line 3: the key is not greater");
    expect_fault(HEAD "{\"key\":\"a\",\"value\":\"\"}\n{\"count\":2}\n", "line 3: \"count\"");
    expect_fault(HEAD "{\"count\":0,\"xxh3\":\"0000000000000000\"}\n", "line 2: \"xxh3\"");
    expect_fault(HEAD "{\"count\":0}\n{}\n", "line 3: there is trailing data after");
}
END_TEST

#define NEW_HEAD "{\"raftd_backup\":2}\n"
#define LEASE_7  "{\"lease_id\":7,\"ttl\":5,\"value\":\"\"}\n"

/* Format 1 is that of release 0.2.0, which has a lease under 480 bytes 0xff and its id. */
static void expect_line_of_lease(enum jsonl_format format)
{
    uint8_t id[RECORD_LEASE_KEY_SIZE];
    const struct record lease = {
        .key = record_lease_key(7, id), .is_lease = true, .value = view_of_text("ann"), .revision = 3, .ttl_ms = 5000};
    struct bytes lines = {.limit = BYTES_NO_LIMIT}, expected = {.limit = BYTES_NO_LIMIT};
    struct reader *r = NULL;
    struct record read;

    bytes_printf(&expected, "{\"raftd_backup\":%d,\"cluster\":1,\"index\":9,\"term\":2}\n", (int)format);
    bytes_append_text(&expected, format == JSONL_FORMAT ? "{\"lease_id\":7" : "{\"key\":\"");
    if (format == JSONL_FORMAT_OLD) {
        for (unsigned i = 0; i < 480; i++)
            bytes_append_text(&expected, "%FF");
        bytes_append_text(&expected, "%07%00%00%00%00%00%00%00\"");
    }
    bytes_append_text(&expected, ",\"etag\":3,\"ttl\":5,\"value\":\"ann\"}\n");
    jsonl_append_header(&lines, format, 1, 9, 2, AUTH_MODE_UNKNOWN);
    jsonl_append_backup(&lines, format, &lease);
    ck_assert(view_equal(bytes_view(&lines), bytes_view(&expected)));

    r = reader_of_view(bytes_view(&lines));
    ck_assert(reader_begin_backup(r));
    ck_assert(reader_next(r, &read));
    ck_assert_int_eq(record_name_compare(record_name_of(&read), record_name_of(&lease)), 0);
    ck_assert_uint_eq(read.ttl_ms, 5000);
    ck_assert_uint_eq(r->keys, 0);
    reader_free(r);
    bytes_clear(&lines);
    bytes_clear(&expected);
}

START_TEST(a_lease_has_a_line_of_its_own_in_format_2)
{
    expect_line_of_lease(JSONL_FORMAT_OLD);
    expect_line_of_lease(JSONL_FORMAT);
}
END_TEST

START_TEST(in_format_2_the_old_key_of_a_lease_is_a_key)
{
    struct bytes lines = {.limit = BYTES_NO_LIMIT};

    bytes_append_text(&lines, NEW_HEAD "{\"key\":\"");
    for (unsigned i = 0; i < 480; i++)
        bytes_append_text(&lines, "%FF");
    bytes_append_text(&lines, "12345678\",\"value\":\"\"}\n{\"count\":1}\n");
    ck_assert_uint_eq(read_lines(bytes_view(&lines), 1000).key_size, 488);
    bytes_clear(&lines);
}
END_TEST

START_TEST(wrong_lines_of_leases_are_refused)
{
    expect_fault(HEAD LEASE_7, "line 2: there is no \"key\"");
    expect_fault(NEW_HEAD LEASE_7 LEASE_7, "line 3: the lease is out of order");
    expect_fault(NEW_HEAD LEASE_7 "{\"key\":\"a\",\"value\":\"\"}\n", "before all leases");
    expect_fault(NEW_HEAD "{\"lease_id\":0,\"ttl\":5,\"value\":\"\"}\n", "\"lease_id\" must be");
    expect_fault(NEW_HEAD "{\"lease_id\":\"7\",\"ttl\":5,\"value\":\"\"}\n", "\"lease_id\" must be");
    expect_fault(NEW_HEAD "{\"lease_id\":7,\"value\":\"\"}\n", "a lease needs \"ttl\"");
    expect_fault(NEW_HEAD "{\"lease_id\":7,\"key\":\"a\",\"ttl\":5,\"value\":\"\"}\n", "it has \"key\" and");
    expect_fault(NEW_HEAD "{\"lease_id\":7,\"lease\":8,\"ttl\":5,\"value\":\"\"}\n", "are invalid");
}
END_TEST

/* The checksum is valid whatever editors have added around the lines. */
START_TEST(a_backup_may_have_a_bom_crlf_and_empty_lines)
{
    static const char first[] = "{\"raftd_backup\":1,\"cluster\":1,\"index\":2,\"term\":3}";
    static const char second[] = "{\"key\":\"a\",\"etag\":2,\"value\":\"x\"}";
    static const struct {
        const char *before, *between, *after;
    } forms[] = {{"", "\n", "\n"}, {"", "\n", ""}, {"\xef\xbb\xbf", "\r\n", "\r\n"}, {"\n\n", "\n \r\n\n", "\n\n\n"}};
    char text[400], last[60];
    struct lines_read o;
    int size = snprintf(text, sizeof text, "%s\n%s\n", first, second);

    snprintf(last, sizeof last, "{\"count\":1,\"xxh3\":\"%016" PRIx64 "\"}", checksum(text, (size_t)size, 0));
    for (size_t i = 0; i < countof(forms); i++) {
        snprintf(text, sizeof text, "%s%s%s%s%s%s%s", forms[i].before, first, forms[i].between, second,
                 forms[i].between, last, forms[i].after);
        for (size_t piece = 1; piece < 400; piece += 57) {
            o = read_lines(view_of_text(text), piece);
            ck_assert_msg(o.err == 0 && o.end && o.pairs == 1, "form %zu: %s", i, o.fault);
        }
    }
    strchr(text, 'x')[0] = 'y';
    ck_assert_int_eq(read_lines(view_of_text(text), 1000).err, ERR_MALFORMED);

    /* The format defines it over all bytes before the last line. */
    size = snprintf(text, sizeof text, "%s\r\n%s\r\n", first, second);
    snprintf(text + size, sizeof text - (size_t)size, "{\"count\":1,\"xxh3\":\"%016" PRIx64 "\"}\r\n",
             checksum(text, (size_t)size, 0));
    ck_assert(read_lines(view_of_text(text), 1000).end);
}
END_TEST

/* ---- PUT ---- */

#define DUMP "RFDDUMP1"

#define MEANT "If-Match: \"123456789\"\r\n"

START_TEST(a_restore_names_the_cluster)
{
    struct world *w = start_world(4, &patient);
    const struct response *a = send_request(w, "PUT", "/backup", NULL, DUMP);

    ck_assert_int_eq(a->status, 428);
    ck_assert_ptr_nonnull(strstr(a->body, "If-Match"));
    a = send_request(w, "PUT", "/backup", "If-Match: \"5\"\r\n", DUMP);
    ck_assert_int_eq(a->status, 412);
    ck_assert_str_eq(a->body, "raftd: this is cluster 123456789, not 5: nothing was changed\n");
    ck_assert_int_eq(send_request(w, "PUT", "/backup", "If-Match: *\r\n", DUMP)->status, 400);
    ck_assert_int_eq(send_request(w, "PUT", "/backup", "If-Match: 123456789\r\n", DUMP)->status, 400);
    ck_assert_int_eq(send_request(w, "POST", "/backup", MEANT, DUMP)->status, 405);
    ck_assert_uint_eq(w->fake->uploaded, 0);
    a = send_request(w, "PUT", "/backup", MEANT, DUMP);
    ck_assert_int_eq(a->status, 200);
    ck_assert_str_eq(a->body, "{\"keys\":0,\"index\":101}\n");
    ck_assert_str_eq(field(a, "Raftd-Index"), "101");
    ck_assert_uint_eq(w->fake->uploaded, strlen(DUMP));
    end_world(w);
}
END_TEST

START_TEST(the_leader_alone_restores)
{
    struct world *w = start_world(4, &patient);
    const struct response *a;

    w->fake->response = SERVICE_NOT_LEADER;
    a = send_request(w, "PUT", "/backup", MEANT, DUMP);
    ck_assert_int_eq(a->status, 307);
    ck_assert_str_eq(field(a, "Location"), "http://two.example:4002/backup");
    w->fake->response = SERVICE_CONFLICT;
    ck_assert_int_eq(send_request(w, "PUT", "/backup", MEANT, DUMP)->status, 409);
    w->fake->response = SERVICE_NO_SPACE;
    ck_assert_int_eq(send_request(w, "PUT", "/backup", MEANT, DUMP)->status, 507);
    ck_assert_uint_eq(w->fake->uploaded, 0);
    end_world(w);
}
END_TEST

/* An invalid backup ends the request before the whole body was sent, and the handler frees all that
 * it uses. */
START_TEST(a_body_is_taken_in_pieces_and_looked_at)
{
    struct http_limits limits = patient;
    struct world *w = NULL;
    char *large = malloc(FAKE_UPLOAD_LIMIT + 2);
    struct client *c;

    limits.stall_ms = PAUSE_MAX_MS;
    w = start_world(4, &limits);
    memset(large, 'x', FAKE_UPLOAD_LIMIT + 1);
    memcpy(large, DUMP, strlen(DUMP));
    large[FAKE_UPLOAD_LIMIT + 1] = '\0';
    ck_assert_int_eq(send_request(w, "PUT", "/backup", MEANT, large)->status, 413);
    ck_assert_ptr_nonnull(strstr(send_request(w, "PUT", "/backup", MEANT, large)->body, "-max-db-size"));
    large[FAKE_UPLOAD_LIMIT] = '\0';
    ck_assert_int_eq(send_request(w, "PUT", "/backup", MEANT, large)->status, 200);
    ck_assert_uint_eq(w->fake->uploaded, FAKE_UPLOAD_LIMIT);
    /* -max-value-size does not apply. */
    ck_assert_uint_gt(FAKE_UPLOAD_LIMIT, w->apis->context->options.max_value_size);
    memcpy(large, "bad", 3);
    ck_assert_int_eq(send_request(w, "PUT", "/backup", MEANT, large)->status, 400);
    ck_assert_int_eq(send_request(w, "PUT", "/backup", MEANT, NULL)->status, 400);
    free(large);
    c = connect_client(w);
    send_text(c, "PUT /backup HTTP/1.1\r\nHost: x\r\n" MEANT "Transfer-Encoding: chunked\r\n\r\n8\r\n" DUMP
                 "\r\n0\r\n\r\n");
    ck_assert_int_eq(receive(c, false)->status, 200);
    close_client(c);
    c = connect_client(w); /* the client stalls */
    send_text(c, "PUT /backup HTTP/1.1\r\nHost: x\r\n" MEANT "Content-Length: 100\r\n\r\n" DUMP);
    ck_assert_int_eq(receive(c, false)->status, 408);
    close_client(c);
    apis_stop(w->apis);
    w->apis = NULL;
    ck_assert_uint_eq(w->fake->uploads_open, 0);
    ck_assert_uint_eq(w->fake->uploaded, strlen(DUMP));
    end_world(w);
}
END_TEST

START_TEST(lines_are_restored_too)
{
    struct world *w = start_world(4, &patient);
    const struct response *a;

    fill(w, 10);
    a = send_request(w, "PUT", "/backup", MEANT, HEAD "{\"key\":\"a%20b\",\"value\":\"1\"}\n{\"count\":2}\n");
    ck_assert_int_eq(a->status, 400);
    ck_assert_str_eq(a->body,
                     "raftd: the backup is invalid: line 3: \"count\" is not the number of pairs before it; nothing "
                     "was changed\n");
    a = send_request(w, "PUT", "/backup", MEANT, HEAD "{\"key\":\"a%20b\",\"value\":\"1\"}\n");
    ck_assert_int_eq(a->status, 400);
    ck_assert_int_eq(request_status(w, "GET", "/db/k000001"), 200);
    a = send_request(w, "PUT", "/backup", MEANT, HEAD "{\"key\":\"a%20b\",\"value\":\"1\"}\n{\"count\":1}\n");
    ck_assert_int_eq(a->status, 200);
    ck_assert_str_eq(a->body, "{\"keys\":1,\"index\":111}\n");
    ck_assert_int_eq(request_status(w, "GET", "/db/k000001"), 404);
    ck_assert_str_eq(send_request(w, "GET", "/db/a%20b", NULL, NULL)->body, "1");
    end_world(w);
}
END_TEST

TEST_MAIN("backup", a_backup_names_its_cluster_and_index, a_backup_is_linearizable_unless_it_may_be_stale,
          a_backup_that_breaks_off_ends_with_an_error, a_backup_in_lines_can_be_read_again, lines_carry_any_bytes,
          malformed_backups_are_refused_with_their_line, a_backup_may_have_a_bom_crlf_and_empty_lines,
          a_restore_names_the_cluster, the_leader_alone_restores, a_body_is_taken_in_pieces_and_looked_at,
          lines_are_restored_too, a_lease_has_a_line_of_its_own_in_format_2,
          in_format_2_the_old_key_of_a_lease_is_a_key, wrong_lines_of_leases_are_refused)

/* POST /txn and DELETE /db/: changes of many keys at one revision, as one entry (wire/txn.h). */
#include <inttypes.h>
#include <stdlib.h>

#include "api/exchange/access.h"
#include "api/exchange/body.h"
#include "api/exchange/query.h"
#include "api/exchange/refusal.h"
#include "api/handlers.h"
#include "api/kv/dry_run.h"
#include "api/limits.h"
#include "base/check.h"
#include "front/body.h"
#include "front/http_response.h"
#include "server/service/limits.h"
#include "server/service/service_range.h"
#include "wire/jsonl/jsonl.h"
#include "wire/reader.h"
#include "wire/txn.h"

/* The place of the key of a line, in struct lines. */
struct line_key {
    uint32_t at, size;
    uint64_t line;
};

/* The lines of a body so far. Their conditions are in x->txn_conditions. */
struct lines {
    struct bytes changes; /* steps */
    struct bytes keys;    /* one after the other */
    struct bytes places;  /* a struct line_key for each line */
    unsigned count, count_with_ttl;
};

static bool check_headers(struct exchange *x)
{
    if (!exchange_has_condition(x))
        return true;
    response_send_invalid(x->request,
                          "If-Match and If-None-Match are for one key: a line of POST /txn takes \"etag\":N");
    return false;
}

/* ---- POST /txn: the lines ---- */

static bool check_permissions(struct exchange *x, const struct jsonl_item *item)
{
    if ((item->sets || item->deletes) && !access_may_key(x, PERMISSION_WRITE, item->pair.key))
        return false;
    return !item->checks || access_may_key(x, PERMISSION_READ, item->pair.key);
}

static void add_line(struct exchange *x, struct lines *lines, const struct jsonl_item *item)
{
    const struct record *r = &item->pair;
    const struct line_key place = {(uint32_t)lines->keys.size, (uint32_t)r->key.size, item->line};

    if (lines->count == 0 && x->txn_seen == 0) {
        bytes_append(&x->txn_key, r->key.data, r->key.size);
        x->key = bytes_view(&x->txn_key);
    }
    bytes_append(&lines->keys, r->key.data, r->key.size);
    bytes_append(&lines->places, &place, sizeof place);
    lines->count++;
    if (r->ttl_ms != 0)
        lines->count_with_ttl++;
    if (item->checks)
        txn_append(
            &x->txn_conditions,
            &(struct txn_step){.kind = TXN_COMPARE, .key = r->key, .operand = r->revision, .skip = TXN_SKIP_REST});
    if (item->sets)
        txn_append(&lines->changes,
                   &(struct txn_step){.kind = TXN_PUT, .key = r->key, .value = r->value, .ttl_ms = r->ttl_ms});
    if (item->deletes)
        txn_append(&lines->changes, &(struct txn_step){.kind = TXN_DELETE, .key = r->key});
}

static bool check_limits(struct exchange *x, const struct lines *lines)
{
    const size_t size = x->txn_conditions.size + lines->changes.size;

    if (lines->count > TXN_LINES_MAX) {
        response_send_invalid(x->request,
                              "a transaction is limited to %u lines: POST /db/ writes more, but not at one revision",
                              TXN_LINES_MAX);
        return false;
    }
    if (lines->count_with_ttl > TXN_TTL_LINES_MAX) {
        response_send_invalid(x->request, "a transaction is limited to %u lines with a TTL: POST /db/ writes more",
                              TXN_TTL_LINES_MAX);
        return false;
    }
    if (size > TXN_BYTES_MAX) {
        response_send_error(
            x->request, 413, "too_large",
            "a transaction is limited to %d MiB, counting %u bytes and the key for each condition and each "
            "change: POST /db/ writes more, but not at one revision",
            TXN_BYTES_MAX_MIB, TXN_STEP_BYTES);
        return false;
    }
    return true;
}

static struct view key_of_line(const struct lines *lines, const struct line_key *place)
{
    return view_of(lines->keys.data + place->at, place->size);
}

static int compare_lines(const void *first, const void *second, void *lines)
{
    const struct line_key *a = first, *b = second;
    const int order = view_compare(key_of_line(lines, a), key_of_line(lines, b));

    return order != 0 ? order : (a->line > b->line) - (a->line < b->line);
}

static bool check_keys_differ(struct exchange *x, struct lines *lines)
{
    struct line_key *places = (void *)lines->places.data;

    qsort_r(places, lines->count, sizeof *places, compare_lines, lines);
    for (unsigned i = 1; i < lines->count; i++) {
        if (view_equal(key_of_line(lines, &places[i - 1]), key_of_line(lines, &places[i]))) {
            response_send_invalid(x->request,
                                  "line %" PRIu64 ": duplicate key: put the condition and the change in one line",
                                  places[i].line);
            return false;
        }
    }
    return true;
}

/* False: it is answered. `stream` is the source of the reader, if that has one. */
static bool read_lines(struct exchange *x, struct reader *body, const struct body_stream *stream, struct lines *lines)
{
    const uint64_t max_value_size = x->api->options.max_value_size;
    struct jsonl_item item;

    while (jsonl_read_step(body, (size_t)max_value_size, &item)) {
        if (!check_permissions(x, &item))
            return false;
        add_line(x, lines, &item);
        if (!check_limits(x, lines))
            return false;
    }
    if (body->err == ERR_CLOSED)
        body_stream_refuse(stream);
    else if (body->err == ERR_TOO_LONG)
        response_send_error(x->request, 413, "too_large",
                            "line %" PRIu64 ": the value is longer than %" PRIu64
                            " bytes, the limit set by -max-value-size",
                            body->line, max_value_size);
    else if (body->err != 0)
        refuse_unknown(x, body->why.text);
    else if (lines->count == 0)
        response_send_invalid(x->request, "the body has no line such as {\"key\":\"K\",\"value\":\"V\"}");
    else
        return check_keys_differ(x, lines);
    return false;
}

/* No key of the prefix has been written after the revision `seen`, unless it has a time. */
static void append_condition_on_prefix(const struct exchange *x, struct bytes *steps)
{
    uint8_t end_bytes[COMMAND_KEY_MAX];

    txn_append(steps, &(struct txn_step){.kind = TXN_COMPARE,
                                         .key = x->key,
                                         .end = txn_prefix_end(x->key, end_bytes),
                                         .target = TXN_LASTING_REVISION,
                                         .relation = TXN_LESS,
                                         .operand = x->txn_seen + 1,
                                         .skip = TXN_SKIP_REST});
}

/* All conditions, and then all changes, which it takes from the lines. */
static struct bytes make_steps(const struct exchange *x, struct lines *lines)
{
    struct bytes steps = {.limit = BYTES_NO_LIMIT};

    bytes_append(&steps, x->txn_conditions.data, x->txn_conditions.size);
    if (x->txn_seen != 0)
        append_condition_on_prefix(x, &steps);
    bytes_append_and_discard(&steps, bytes_view(&lines->changes));
    return steps;
}

/* ---- POST /txn: the response ---- */

/* False: the read has failed, not just found nothing. */
static bool read_key(struct exchange *x, struct view key, enum service_consistency consistency)
{
    struct service_result *result = &x->scratch->result;

    service_get(x->api->node, key, consistency, SERVICE_DEADLINE_MS, &x->scratch->value, result);
    return result->code == SERVICE_OK || result->code == SERVICE_NOT_FOUND;
}

/* The full time to live of a lease; 0: there is none. False: the read has failed. */
static bool read_lease_ttl(struct exchange *x, uint64_t lease, uint64_t *ttl_ms)
{
    bytes_auto_t owner = {.limit = BYTES_NO_LIMIT};
    struct service_result result;

    *ttl_ms = 0;
    if (lease == 0)
        return true;
    service_get_lease(x->api->node, lease, SERVICE_STALE, SERVICE_DEADLINE_MS, &owner, &result);
    if (result.code == SERVICE_OK)
        *ttl_ms = result.found.ttl_ms;
    return result.code == SERVICE_OK || result.code == SERVICE_NOT_FOUND;
}

/* Sends the line of the key that was just read. False: the client has gone, or a read has
 * failed. */
static bool send_key(struct exchange *x, struct view key)
{
    const struct service_result *result = &x->scratch->result;
    struct bytes *line = &x->scratch->text;
    uint64_t lease_ttl_ms = 0;

    if (!read_lease_ttl(x, result->found.lease, &lease_ttl_ms))
        return false;
    bytes_reset(line);
    jsonl_append_head(line, &(struct record){.key = key, .revision = result->revision, .ttl_ms = result->found.ttl_ms});
    jsonl_append_lease_ttl(line, lease_ttl_ms);
    if (result->code == SERVICE_OK)
        jsonl_append_value(line, &(struct jsonl_value){.value = bytes_view(&x->scratch->value)}, SIZE_MAX);
    else
        bytes_append_text(line, "}\n");
    return http_response_write(x->request, bytes_view(line));
}

struct failed_keys {
    struct view conditions; /* those that are left */
    unsigned passed;
};

static bool next_failed_key(const struct exchange *x, struct failed_keys *keys, struct view *key)
{
    struct txn_step step;

    while (txn_take(&keys->conditions, &step)) {
        if (command_failures_has(&x->txn_failed, keys->passed++)) {
            *key = step.key;
            return true;
        }
    }
    return false;
}

/* A permission may have been taken away while the request waited for its worker. False: it is
 * answered. */
static bool may_read_failed_keys(struct exchange *x)
{
    struct failed_keys keys = {.conditions = bytes_view(&x->txn_conditions)};
    struct view key = NO_KEY;

    while (next_failed_key(x, &keys, &key))
        if (!access_may_key(x, PERMISSION_READ, key))
            return false;
    return true;
}

static void refuse_changed_prefix(struct exchange *x)
{
    response_send_error(x->request, 409, "changed",
                        "nothing was changed, because a key with the prefix has been written since revision %" PRIu64,
                        x->txn_seen);
}

/* 412, with the keys whose conditions did not hold. Only the first read has to ask a quorum. */
static void send_failed_keys(struct exchange *x)
{
    struct failed_keys keys = {.conditions = bytes_view(&x->txn_conditions)};
    struct view key = NO_KEY;
    const bool has_failed_key = next_failed_key(x, &keys, &key);
    bool goes_well;

    if (!has_failed_key) {
        CHECK(x->txn_seen != 0);
        refuse_changed_prefix(x);
        return;
    }
    if (!may_read_failed_keys(x))
        return;
    if (!read_key(x, key, SERVICE_LINEARIZABLE)) {
        refuse_result(x, OPERATION_WRITE);
        return;
    }
    response_add_headers(x->request, TYPE_NDJSON, &x->scratch->result.stamp);
    http_response_begin(x->request, 412);
    goes_well = send_key(x, key);
    while (goes_well && next_failed_key(x, &keys, &key))
        goes_well = read_key(x, key, SERVICE_STALE) && send_key(x, key);
    if (goes_well)
        http_response_end(x->request);
    else
        http_response_break_off(x->request);
}

static void respond_to_txn(struct exchange *x)
{
    const struct service_result *result = &x->scratch->result;

    if (result->code == SERVICE_CONDITION_FAILED) {
        x->txn_failed = result->applied.failed;
        exchange_in_worker(x, send_failed_keys);
    } else if (result_is_ok(x, OPERATION_WRITE)) {
        response_send_json(x->request, 200, json_pack("{s:I}", "revision", (json_int_t)result->stamp.index),
                           &result->stamp);
    }
}

/* ---- POST /txn: the request ---- */

static void predict(struct exchange *x, struct view steps)
{
    struct service_result *result = &x->scratch->result;
    struct dry_run_query dry_run;

    if (!dry_run_take(x, &dry_run))
        return;
    service_txn_dry_run(x->api->node, steps, &dry_run.growth, result);
    if (result->code != SERVICE_OK) {
        respond_to_txn(x);
        return;
    }
    response_send_json(x->request, 200,
                       json_pack("{s:I, s:o}", "revision", (json_int_t)result->store_revision, "growth",
                                 dry_run_describe(x, &dry_run)),
                       &result->stamp);
}

/* Frees the reader. */
static void write_lines(struct exchange *x, struct reader *body, const struct body_stream *stream)
{
    struct lines lines = {
        .changes.limit = BYTES_NO_LIMIT, .keys.limit = BYTES_NO_LIMIT, .places.limit = BYTES_NO_LIMIT};
    const bool is_valid = read_lines(x, body, stream, &lines);
    bytes_auto_t steps = {.limit = BYTES_NO_LIMIT};

    reader_free(body);
    bytes_clear(&lines.keys);
    bytes_clear(&lines.places);
    if (is_valid)
        steps = make_steps(x, &lines);
    bytes_clear(&lines.changes);
    if (is_valid && x->txn_is_dry_run)
        predict(x, bytes_view(&steps));
    else if (is_valid)
        exchange_write(x, &(struct service_write){.op = SERVICE_TXN, .steps = bytes_view(&steps)}, respond_to_txn);
}

/* A client that sends all before it reads might miss an error that comes early. So a body is
 * received whole if that takes little memory. */
static void write_whole_body(struct exchange *x)
{
    if (body_receive(x, (struct body_limit){.bytes = TXN_SMALL_MAX_BYTES}))
        write_lines(x, reader_of_view(x->request->body.received), NULL);
}

static void write_streamed_body(struct exchange *x)
{
    struct body_stream stream = {.x = x, .limit.bytes = TXN_BODY_MAX_BYTES};

    if (x->head->fields.is_chunked)
        stream.claim = exchange_claim_txn;
    write_lines(x, body_stream_reader(&stream), &stream);
}

static bool may_be_large(const struct exchange *x)
{
    /* In a worker the body may have ended meanwhile, but its size is still unknown. */
    if (x->head->fields.is_chunked && (http_body_is_pending(x->request) || http_request_is_in_worker(x->request)))
        return true;
    return http_body_exceeds(x->request, TXN_SMALL_MAX_BYTES);
}

/* Sets x->txn_seen, and x->key to the prefix. */
static bool take_condition_on_prefix(struct exchange *x)
{
    const struct view query = x->head->query;

    if (query_has(query, "prefix") != query_has(query, "seen")) {
        response_send_invalid(x->request,
                              "prefix and seen must be used together: they require that no key with the prefix is "
                              "newer than revision seen");
        return false;
    }
    if (query_number(query, "seen", JSON_NUMBER_MAX, &x->txn_seen) != 0) {
        response_send_invalid(x->request, "seen takes a revision, from 1");
        return false;
    }
    if (x->txn_seen == 0)
        return true;
    return exchange_prefix(x) && access_may(x, PERMISSION_READ, x->key);
}

void api_txn_post(struct exchange *x)
{
    struct dry_run_query dry_run;

    if (!check_headers(x) || !dry_run_take(x, &dry_run) || !take_condition_on_prefix(x))
        return;
    x->txn_is_dry_run = dry_run.is_requested;
    if (may_be_large(x))
        exchange_in_worker(x, write_streamed_body);
    else if (x->txn_is_dry_run || http_body_exceeds(x->request, TXN_LOOP_BODY_MAX_BYTES))
        exchange_in_worker(x, write_whole_body);
    else
        write_whole_body(x);
}

/* ---- DELETE /db/ ---- */

static void respond_deleted(struct exchange *x, uint64_t count)
{
    const struct service_stamp *stamp = &x->scratch->result.stamp;

    response_send_json(x->request, 200,
                       json_pack("{s:I, s:I}", "deleted", (json_int_t)count, "revision", (json_int_t)stamp->index),
                       stamp);
}

static void count_keys(struct exchange *x)
{
    uint8_t end_bytes[COMMAND_KEY_MAX];
    const struct service_range_query query = {.keys = {x->key, txn_prefix_end(x->key, end_bytes)}, .is_counted = true};
    struct service_range *range = service_range_open(x->api->node, SERVICE_LINEARIZABLE, &query, &x->scratch->result);
    const uint64_t count = range != NULL ? service_range_count(range) : 0;

    service_range_close(range);
    if (!access_still_holds(x))
        return;
    if (x->scratch->result.code == SERVICE_TOO_LONG)
        response_send_error(x->request, 503, "interrupted", "counting the keys took too long: try a longer prefix");
    else if (result_is_ok(x, OPERATION_WRITE))
        respond_deleted(x, count);
}

static void after_deletion(struct exchange *x)
{
    if (result_is_ok(x, OPERATION_WRITE))
        respond_deleted(x, x->scratch->result.applied.deleted);
}

static void delete_keys(struct exchange *x)
{
    uint8_t end_bytes[COMMAND_KEY_MAX];
    const struct txn_step step = {.kind = TXN_DELETE, .key = x->key, .end = txn_prefix_end(x->key, end_bytes)};
    bytes_auto_t steps = {.limit = BYTES_NO_LIMIT};

    txn_append(&steps, &step);
    exchange_write(x, &(struct service_write){.op = SERVICE_TXN, .steps = bytes_view(&steps)}, after_deletion);
}

void api_txn_delete_prefix(struct exchange *x)
{
    bool all = false, dry_run = false;

    if (!check_headers(x) || !exchange_prefix(x))
        return;
    if (!exchange_flag(x, "all", &all) || !exchange_flag(x, "dry-run", &dry_run))
        return;
    if (!access_may(x, PERMISSION_WRITE, x->key))
        return;
    if (x->key.size == 0 && !all)
        response_send_invalid(x->request,
                              "specify a key after /db/, or ?prefix=P for the keys that begin with P, or ?all");
    else if (body_is_announced(x)) /* "curl -d dry-run" must not delete */
        response_send_invalid(x->request, "DELETE /db/ takes no body: parameters follow the ?");
    else if (dry_run)
        count_keys(x);
    else
        delete_keys(x);
}

/* /db/KEY: reads, writes, increments and renewals of one key.
 *
 * - POST answers 200 and PUT 201 or 204, with the ETag of the new value.
 * - POST with increment= takes no body, and answers with the new number.
 * - GET and HEAD evaluate If-None-Match (304) and If-Match (412). A write takes one of the two;
 *   with If-None-Match: "N" it fails only if the key has the tag N. DELETE and PATCH take
 *   the same conditions.
 * - The body of GET, HEAD and DELETE is ignored.
 * - ?stale can be written stale=1, true or yes; 0, false and no mean linearizable; any other value
 *   is 400.
 * - GET with wait= and If-None-Match: "N" is answered when the key has another tag than N ("0":
 *   there is no key), else with 304 or 404 when the time is over.
 * - GET with at= reads the key as it was, in a worker. */
#include "api/exchange/access.h"
#include "api/exchange/body.h"
#include "api/exchange/etag.h"
#include "api/exchange/query.h"
#include "api/exchange/refusal.h"
#include "api/handlers.h"
#include "api/history/past.h"
#include "api/kv/bulk.h"
#include "api/limits.h"
#include "base/check.h"
#include "base/text.h"
#include "wire/counter.h"

/* ---- reads ---- */

static void respond_to_read(struct exchange *x)
{
    struct service_result *result = &x->scratch->result;
    const char *if_match = http_request_header(x->request, HEADER_IF_MATCH);
    const char *if_none_match = http_request_header(x->request, HEADER_IF_NONE_MATCH);
    enum tag_match required = TAG_MATCHES, known = TAG_OTHER;
    struct response a = {.etag = result->revision, .stamp = &result->stamp};

    if (!result_is_ok(x, OPERATION_READ))
        return;
    if (if_match != NULL)
        required = etag_list_match(if_match, result->revision);
    if (if_none_match != NULL)
        known = etag_list_match(if_none_match, result->revision);
    if (required == TAG_MALFORMED || known == TAG_MALFORMED) {
        response_send_invalid(x->request, "If-Match and If-None-Match take * or quoted ETags");
    } else if (required == TAG_OTHER) {
        result->code = SERVICE_CONDITION_FAILED;
        refuse_result(x, OPERATION_READ);
    } else if (known == TAG_MATCHES) {
        a.status = 304;
        response_send(x->request, &a);
    } else {
        a.status = 200;
        a.type = TYPE_BYTES;
        a.body = bytes_view(&x->scratch->value);
        response_send(x->request, &a);
    }
}

static void wait_for_change(struct exchange *x, struct view time)
{
    const char *tag = http_request_header(x->request, HEADER_IF_NONE_MATCH);
    uint64_t revision = 0, ms = 0;

    if (tag == NULL || etag_parse(tag, &revision) != 0 || query_time(time, KEY_WAIT_MAX_MS, &ms) != 0) {
        response_send_invalid(
            x->request, "wait takes a duration of up to 10m, and requires If-None-Match: \"N\" (\"0\": no such key)");
        return;
    }
    exchange_wait(x, revision, (unsigned)ms, respond_to_read);
}

static void read_past(struct exchange *x)
{
    enum service_consistency consistency;

    if (query_has(x->head->query, "wait"))
        response_send_invalid(x->request, "at and wait are mutually exclusive: omit one of them");
    else if (past_take_as_of(x, "at", &x->at) && exchange_consistency(x, &consistency))
        exchange_get(x, consistency, respond_to_read);
}

void api_kv_get(struct exchange *x)
{
    enum service_consistency consistency;
    struct view time;

    if (!exchange_key_of_path(x) || !access_may_key(x, PERMISSION_READ, x->key))
        return;
    if (query_has(x->head->query, "at"))
        read_past(x);
    else if (text_query(x->head->query, "wait", &time))
        wait_for_change(x, time);
    else if (exchange_consistency(x, &consistency))
        exchange_get(x, consistency, respond_to_read);
}

/* ---- writes ---- */

static int status_of_write(const struct exchange *x)
{
    if (x->head->method == METHOD_POST)
        return 200;
    if (x->head->method == METHOD_PUT && x->scratch->result.created)
        return 201;
    return 204;
}

/* "" unless a file of lines for a bulk write seems to have been stored as one value. */
static const char *hint_for_value(const struct exchange *x)
{
    if (!view_starts_with(x->request->body.received, view_of_text("{\"key\":")))
        return "";
    return bulk_hint(x->head->path);
}

static void respond_to_write_call(struct exchange *x)
{
    struct service_result *result = &x->scratch->result;
    struct response a = {.status = status_of_write(x), .stamp = &result->stamp};
    const char *hint = hint_for_value(x);

    if (x->head->method != METHOD_DELETE)
        a.etag = result->revision;
    if (hint[0] != '\0' && http_status_has_body(a.status)) {
        bytes_reset(&x->scratch->text);
        bytes_printf(&x->scratch->text, "raftd: stored%s\n", hint);
        a.type = TYPE_TEXT;
        a.body = bytes_view(&x->scratch->text);
    }
    response_send(x->request, &a);
}

static void respond_to_increment(struct exchange *x)
{
    struct service_result *result = &x->scratch->result;
    struct response a = {.status = 200, .type = TYPE_TEXT, .etag = result->revision, .stamp = &result->stamp};

    bytes_reset(&x->scratch->text);
    bytes_printf(&x->scratch->text, "%s\n", counter_text_of(result->applied.sum).text);
    a.body = bytes_view(&x->scratch->text);
    response_send(x->request, &a);
}

static void end_increment(struct exchange *x)
{
    static const char *const causes[] = {
        [COUNTER_NOT_A_NUMBER] = "not_a_number", [COUNTER_OVERFLOW] = "overflow", [COUNTER_OLD_FORMAT] = "old_format"};
    const struct service_result *result = &x->scratch->result;

    if (result->code == SERVICE_CONFLICT)
        response_add_cause(x->request, causes[result->applied.counter]);
    if (result_is_ok(x, OPERATION_WRITE))
        respond_to_increment(x);
}

static enum service_op op_of(const struct exchange *x)
{
    if (x->head->method == METHOD_DELETE)
        return SERVICE_DELETE;
    if (x->head->method == METHOD_PATCH)
        return SERVICE_RENEW;
    return query_has(x->head->query, "increment") ? SERVICE_INCREMENT : SERVICE_SET;
}

/* An empty parameter is no shorthand for 1, since it may come from an unset shell variable. */
static bool take_delta(struct exchange *x, int64_t *delta)
{
    uint8_t buffer[COUNTER_VALUE_MAX_BYTES];
    struct view raw, text;

    CHECK(text_query(x->head->query, "increment", &raw));
    if (query_decode(raw, buffer, sizeof buffer, &text) != 0 || counter_parse(text, delta) != 0) {
        response_send_invalid(x->request,
                              "increment takes a signed 64-bit integer, such as increment=1 or increment=-5");
        return false;
    }
    if (x->request->body.received.size > 0) {
        response_send_invalid(x->request, "an increment takes no body: give the amount as increment=N");
        return false;
    }
    return true;
}

/* Leaves *ttl_ms as it is without the parameter. */
static bool take_ttl(struct exchange *x, uint64_t *ttl_ms)
{
    struct view ttl;

    if (!text_query(x->head->query, "ttl", &ttl))
        return true;
    if (query_time(ttl, RECORD_TTL_MAX_MS, ttl_ms) == 0 && *ttl_ms >= RECORD_TTL_MIN_MS)
        return true;
    response_send_invalid(x->request,
                          "ttl takes a duration of 1 s to 9000000000 s, such as ttl=30s, 1.5s, 1h30m or 7d");
    return false;
}

static void after_write(struct exchange *x);

static void write_if(struct exchange *x, enum command_condition condition, uint64_t expected)
{
    const struct view body = x->request->body.received;
    struct service_write w = {.op = op_of(x), .key = x->key, .condition = condition, .expected = expected};

    if (!take_ttl(x, &w.ttl_ms))
        return;
    if (w.op == SERVICE_RENEW && body.size > 0) {
        response_send_invalid(x->request, "PATCH renews a key and takes no body: PUT writes a value");
        return;
    }
    if (w.op == SERVICE_INCREMENT && !take_delta(x, &w.delta))
        return;
    if (w.op == SERVICE_SET)
        w.value = body;
    exchange_write(x, &w, after_write);
}

/* The service compares with one revision, but a header may have several. */
static bool failed_by_another_tag(const struct exchange *x)
{
    const struct service_result *result = &x->scratch->result;

    if (result->code != SERVICE_CONDITION_FAILED)
        return false;
    return etag_conditions_hold(http_request_header(x->request, HEADER_IF_MATCH),
                                http_request_header(x->request, HEADER_IF_NONE_MATCH), result->revision);
}

static void repeat_write(struct exchange *x)
{
    struct service_result *result = &x->scratch->result;

    x->write_tries++;
    if (x->write_tries == KEY_WRITE_TRIES_MAX) {
        result->code = SERVICE_BUSY;
        refuse_result(x, OPERATION_WRITE);
    } else if (result->revision == 0) {
        write_if(x, COMMAND_IF_ABSENT, 0);
    } else {
        write_if(x, COMMAND_IF_REVISION, result->revision);
    }
}

static void after_write(struct exchange *x)
{
    if (failed_by_another_tag(x))
        repeat_write(x);
    else if (op_of(x) == SERVICE_INCREMENT)
        end_increment(x);
    else if (result_is_ok(x, OPERATION_WRITE))
        respond_to_write_call(x);
}

static bool take_body(struct exchange *x)
{
    if (x->head->method == METHOD_DELETE)
        return body_receive(x, (struct body_limit){.bytes = IGNORED_BODY_MAX_BYTES});
    return body_receive_value(x);
}

/* A condition needs the permission to read, as in etcd. */
static bool reveals_key(const struct exchange *x)
{
    return exchange_has_condition(x) || op_of(x) == SERVICE_INCREMENT;
}

void api_kv_write(struct exchange *x)
{
    const char *if_match = http_request_header(x->request, HEADER_IF_MATCH);
    const char *if_none_match = http_request_header(x->request, HEADER_IF_NONE_MATCH);
    enum command_condition condition;
    uint64_t expected = 0;

    if (!exchange_key_of_path(x) || !access_may_key(x, PERMISSION_WRITE, x->key))
        return;
    if (reveals_key(x) && !access_may_key(x, PERMISSION_READ, x->key))
        return;
    if (etag_write_condition(if_match, if_none_match, &condition, &expected) != 0) {
        response_send_invalid(x->request, "a write takes one of If-Match or If-None-Match, with * or ETags \"N\"");
        return;
    }
    if (take_body(x))
        write_if(x, condition, expected);
}

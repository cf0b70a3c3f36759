/* /db/KEY: reads, writes and renewals of one key.
 *
 * - POST answers 200 and PUT 201 or 204, with the ETag of the new value.
 * - GET and HEAD evaluate If-None-Match (304) and If-Match (412). A write takes one of the two;
 *   with If-None-Match: "N" it fails only if the key has the tag N. DELETE and PATCH take
 *   the same conditions.
 * - The body of GET, HEAD and DELETE is ignored.
 * - ?stale can be written stale=1, true or yes; 0, false and no mean linearizable; any other value
 *   is 400.
 * - GET with wait= and If-None-Match: "N" is answered when the key has another tag than N ("0":
 *   there is no key), else with 304 or 404 when the time is over. */
#include "front/routes.h"
#include "wire/key.h"

#define IGNORED_BODY 65536
#define WAIT_MAX_MS  600000
#define TRIES        16 /* of a write with a list of tags, if other clients change the key */

static bool take_key(struct exchange *x, uint8_t buffer[SERVICE_KEY_MAX], struct view *key)
{
    return exchange_key(x, NULL, buffer, key) &&
           exchange_may(x, (METHOD_BIT(x->method) & READS) != 0 ? RIGHT_READ : RIGHT_WRITE, *key);
}

bool kv_may_wait(struct exchange *x)
{
    return take_key(x, (uint8_t[SERVICE_KEY_MAX]){0}, &(struct view){0});
}

static void answer_read(struct exchange *x)
{
    struct service_result *result = x->worker->result;
    const char *match = x->headers[HEADER_IF_MATCH], *none_match = x->headers[HEADER_IF_NONE_MATCH];
    enum tag_match m = match != NULL ? parse_tag_list(match, result->revision) : TAG_MATCHES;
    enum tag_match n = none_match != NULL ? parse_tag_list(none_match, result->revision) : TAG_OTHER;
    struct reply r = {200, "application/octet-stream", result->revision, .body = bytes_view(&x->worker->value)};

    if (result->code == SERVICE_OK && m == TAG_OTHER && n != TAG_MALFORMED)
        result->code = SERVICE_CONDITION_FAILED;
    if ((x->waits && !kv_may_wait(x)) || !exchange_succeeded(x, REQUEST_READ))
        return;
    if (m == TAG_MALFORMED || n == TAG_MALFORMED)
        exchange_invalid(x, "If-Match and If-None-Match take * or tags in quotes");
    else
        exchange_send(x, n == TAG_MATCHES ? &(struct reply){.status = 304, .etag = r.etag} : &r, &result->stamp);
}

static void answer_write(struct exchange *x)
{
    struct service_result *result = x->worker->result;
    struct reply r = {.status = 204, .etag = x->method != METHOD_DELETE ? result->revision : 0};
    const char *hint = "";

    if (x->method == METHOD_POST)
        r.status = 200;
    else if (x->method == METHOD_PUT && result->created)
        r.status = 201;
    if (r.status != 204 && view_starts_with(x->body, view_of_text("{\"key\":")))
        hint = bulk_hint(x->path);
    if (hint[0] != '\0') {
        bytes_reset(&x->worker->text);
        bytes_printf(&x->worker->text, "raftd: stored%s\n", hint);
        r.type = "text/plain; charset=utf-8";
        r.body = bytes_view(&x->worker->text);
    }
    exchange_send(x, &r, &result->stamp);
}

static void get(struct exchange *x, struct view key)
{
    const char *tag = x->headers[HEADER_IF_NONE_MATCH];
    enum service_consistency consistency;
    struct view time;
    uint64_t etag = 0, ms = 0;
    bool watch, waits = text_query(x->query, "wait", &time);

    /* Other systems stream changes then, and one value could pass for that. */
    if (parse_flag(x->query, "watch", &watch) != 0 || watch)
        exchange_invalid(x, "a read of one key takes no watch: GET /db/?prefix=KEY&watch streams changes");
    else if (waits && (tag == NULL || parse_tag(tag, &etag) != 0 || parse_time(time, WAIT_MAX_MS, &ms) != 0))
        exchange_invalid(x, "wait takes a time up to 10m, and If-None-Match: \"N\" (\"0\": no such key)");
    else if (waits)
        exchange_wait(x, key, etag, (unsigned)ms, answer_read);
    else if (exchange_consistency(x, &consistency))
        exchange_get(x, key, consistency, answer_read);
}

static void answer_or_repeat(struct exchange *x);

static void write_if(struct exchange *x, struct view key, enum command_condition condition, uint64_t expected)
{
    struct service_write w = {.key = key, .condition = condition, .expected = expected};
    struct view ttl;

    w.op = x->method == METHOD_DELETE ? SERVICE_DELETE : x->method == METHOD_PATCH ? SERVICE_RENEW : SERVICE_SET;
    if (w.op == SERVICE_SET)
        w.value = x->body;
    if (text_query(x->query, "ttl", &ttl) &&
        (parse_time(ttl, RECORD_TTL_MAX_MS, &w.ttl_ms) != 0 || w.ttl_ms < RECORD_TTL_MIN_MS))
        exchange_invalid(x, "ttl takes a time of 1 s to 9000000000 s: digits and ms, s, m or h, such as ttl=30s");
    else if (w.op == SERVICE_RENEW && x->body.size > 0)
        exchange_invalid(x, "PATCH renews a key and takes no body: PUT writes a value");
    else
        exchange_write(x, &w, answer_or_repeat);
}

/* The service compares with one tag, but a header may have several. */
static void answer_or_repeat(struct exchange *x)
{
    struct service_result *result = x->worker->result;
    uint8_t buffer[SERVICE_KEY_MAX];
    struct view key;

    if (result->code != SERVICE_CONDITION_FAILED ||
        !parse_condition_holds(x->headers[HEADER_IF_MATCH], x->headers[HEADER_IF_NONE_MATCH], result->revision)) {
        if (exchange_succeeded(x, REQUEST_WRITE))
            answer_write(x);
    } else if (++x->tries == TRIES) {
        result->code = SERVICE_BUSY;
        exchange_refuse(x, REQUEST_WRITE);
    } else {
        (void)key_decode(x->rest, buffer, &key);
        write_if(x, key, result->revision != 0 ? COMMAND_IF_REVISION : COMMAND_IF_ABSENT, result->revision);
    }
}

void kv_handle(struct exchange *x)
{
    bool sets = x->method != METHOD_DELETE;
    uint8_t buffer[SERVICE_KEY_MAX];
    enum command_condition condition;
    uint64_t tag;
    struct view key;

    if (!take_key(x, buffer, &key))
        return;
    if (x->method == METHOD_GET || x->method == METHOD_HEAD)
        get(x, key);
    else if (parse_write_condition(x->headers[HEADER_IF_MATCH], x->headers[HEADER_IF_NONE_MATCH], &condition, &tag) !=
             0)
        exchange_invalid(x, "a write takes one of If-Match or If-None-Match, with * or tags \"N\"");
    else if (exchange_body(x, sets ? x->http->max_value_size : IGNORED_BODY, sets ? "-max-value-size" : NULL))
        write_if(x, key, condition, tag);
}

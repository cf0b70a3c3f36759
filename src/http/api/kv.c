/* /db/KEY and /db/: values and listings.
 *
 * - POST answers 200 and PUT 201 or 204, with the ETag of the new value.
 * - GET and HEAD evaluate If-None-Match (304) and If-Match (412). A write takes one of the two;
 *   with If-None-Match: "N" it fails only if the key has the tag N. DELETE takes the same
 *   conditions.
 * - The body of GET, HEAD and DELETE is ignored.
 * - ?stale can be written stale=1, true or yes; 0, false and no mean linearizable; any other value
 *   is 400.
 * - In a listing, prefix= and after= are percent-decoded once, with "+" as a space; limit= is a
 *   number from 1. Keys are percent-encoded in all three formats (key.h), so that they can be used
 *   after /db/, prefix= or after= as they are. JSON: {"items":[{"key":..,"etag":N},..],"next":KEY},
 *   with "next" only if the limit ended the listing: after=KEY continues it. NDJSON: a line
 *   {"key":..,"etag":N,"value":..} for each key, with "value_base64" if the value is not UTF-8.
 * - GET with wait= and If-None-Match: "N" is answered when the key has another tag than N ("0":
 *   there is no key), else with 304 or 404 when the time is over.
 * - A listing up to 64 KiB has a Content-Length, a longer one is chunked. If it cannot be completed
 *   (after 30 s, or because the server stops), the connection ends without the last chunk. */
#include <string.h>

#include "base/err.h"
#include "base/text.h"
#include "http/front/http_parse.h"
#include "http/front/routes.h"
#include "wire/key.h"
#include "wire/pairs.h"

#define OPTION_VALUE "-max-value-size"
#define IGNORED_BODY 65536
#define WAIT_MAX_MS  600000
#define TRIES        16 /* of a write with a list of tags, if other clients change the key */

/* ---- keys and values ---- */

/* False, and answered, if decoding the key or parameter `what` has failed with `err`. */
static bool check_decoded(struct exchange *x, int err, const char *what)
{
    if (err == 0)
        return true;
    if (err == ERR_TOO_LONG)
        return exchange_error(x, 414, "key_too_long", "%s is longer than %d bytes, the limit of a key", what,
                              SERVICE_KEY_MAX);
    return exchange_error(x, 400, "bad_request", "bad request: %s has a %% without two hexadecimal digits", what);
}

/* Whether the condition of a GET or HEAD has ended it, with 304, 412 or 400. */
static bool answer_condition(struct exchange *x, const struct service_result *result)
{
    const char *match = x->headers[HEADER_IF_MATCH], *none_match = x->headers[HEADER_IF_NONE_MATCH];
    enum tag_match m = match != NULL ? parse_tag_list(match, result->etag) : TAG_MATCHES;
    enum tag_match n = none_match != NULL ? parse_tag_list(none_match, result->etag) : TAG_OTHER;

    if (m == TAG_MALFORMED || n == TAG_MALFORMED) {
        exchange_error(x, 400, "bad_request", "bad request: If-Match and If-None-Match take * or tags in quotes");
        return true;
    }
    if (m == TAG_OTHER) {
        x->worker->result->code = SERVICE_CONDITION_FAILED;
        exchange_refuse(x, REQUEST_READ);
        return true;
    }
    if (n == TAG_MATCHES) {
        exchange_send(x, &(struct reply){.status = 304, .etag = result->etag}, &result->stamp);
        return true;
    }
    return false;
}

static void answer_read(struct exchange *x)
{
    struct service_result *result = x->worker->result;
    struct reply r = {.status = 200, .type = "application/octet-stream", .etag = result->etag};

    if ((x->headers[HEADER_IF_MATCH] != NULL || x->headers[HEADER_IF_NONE_MATCH] != NULL) &&
        answer_condition(x, result)) {
        return;
    }
    r.body = bytes_view(&x->worker->value);
    exchange_send(x, &r, &result->stamp);
}

static void answer_write(struct exchange *x)
{
    struct service_result *result = x->worker->result;
    struct reply r = {.status = 204, .etag = x->method != METHOD_DELETE ? result->etag : 0};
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

static void answer(struct exchange *x)
{
    bool reads = x->method == METHOD_GET || x->method == METHOD_HEAD;

    if (!exchange_succeeded(x, reads ? REQUEST_READ : REQUEST_WRITE))
        return;
    if (reads)
        answer_read(x);
    else
        answer_write(x);
}

static void get_changed(struct exchange *x, struct view key, struct view time)
{
    const char *tag = x->headers[HEADER_IF_NONE_MATCH];
    uint64_t etag, ms;

    if (tag == NULL || parse_tag(tag, &etag) != 0 || parse_time(time, WAIT_MAX_MS, &ms) != 0)
        exchange_error(x, 400, "bad_request",
                       "bad request: wait takes a time up to 10m, and If-None-Match: \"N\" (\"0\": no such key)");
    else
        exchange_wait(x, key, etag, (unsigned)ms, answer);
}

static void get(struct exchange *x, struct view key)
{
    enum service_consistency consistency;
    struct view time;
    bool watch;

    /* Other systems stream changes then, and one value could pass for that. */
    if (parse_flag(x->query, "watch", &watch) != 0 || watch)
        exchange_error(x, 400, "bad_request", "bad request: a read of one key takes no watch");
    else if (text_query(x->query, "wait", &time))
        get_changed(x, key, time);
    else if (exchange_consistency(x, &consistency))
        exchange_get(x, key, consistency, answer);
}

static void answer_or_repeat(struct exchange *x);

static void write_if(struct exchange *x, struct view key, enum service_condition condition, uint64_t expected)
{
    struct service_write w = {.key = key, .condition = condition, .expected = expected};

    w.op = x->method != METHOD_DELETE ? SERVICE_SET : SERVICE_DELETE;
    if (w.op == SERVICE_SET)
        w.value = x->body;
    exchange_write(x, &w, answer_or_repeat);
}

/* The service compares with one tag, but a header may have several. */
static void answer_or_repeat(struct exchange *x)
{
    struct service_result *result = x->worker->result;
    uint8_t buffer[SERVICE_KEY_MAX];
    struct view key;

    if (result->code != SERVICE_CONDITION_FAILED ||
        !parse_condition_holds(x->headers[HEADER_IF_MATCH], x->headers[HEADER_IF_NONE_MATCH], result->etag)) {
        answer(x);
    } else if (++x->tries == TRIES) {
        result->code = SERVICE_BUSY;
        answer(x);
    } else {
        (void)key_decode(x->rest, buffer, &key);
        write_if(x, key, result->etag != 0 ? SERVICE_IF_INDEX : SERVICE_IF_ABSENT, result->etag);
    }
}

void kv_handle(struct exchange *x)
{
    bool sets = x->method != METHOD_DELETE;
    uint8_t buffer[SERVICE_KEY_MAX];
    enum service_condition condition;
    uint64_t expected;
    struct view key;

    if (!check_decoded(x, key_decode(x->rest, buffer, &key), "the key"))
        return;
    if (x->method == METHOD_GET || x->method == METHOD_HEAD) {
        get(x, key);
        return;
    }
    if (parse_write_condition(x->headers[HEADER_IF_MATCH], x->headers[HEADER_IF_NONE_MATCH], &condition, &expected) !=
        0) {
        exchange_error(x, 400, "bad_request",
                       "bad request: a write takes one of If-Match or If-None-Match, with * or tags \"N\"");
        return;
    }
    if (exchange_body(x, sets ? x->http->max_value_size : IGNORED_BODY, sets ? OPTION_VALUE : NULL))
        write_if(x, key, condition, expected);
}

/* ---- listings ---- */

#define STREAM_PIECE 65536 /* bytes sent at a time */

enum form { FORM_TEXT, FORM_JSON, FORM_PAIRS };

struct listing {
    struct exchange *x;
    enum form form;
    struct service_scan *scan;
    struct bytes *out; /* not sent yet */
    bool streaming;    /* the head has been sent */
    bool cut;          /* the limit ended the listing; `last` is the key to continue after */
    uint64_t limit, count;
    uint8_t last[SERVICE_KEY_MAX];
    size_t last_size;
};

static const char *const form_types[] = {
    [FORM_TEXT] = "text/plain; charset=utf-8",
    [FORM_JSON] = "application/json",
    [FORM_PAIRS] = "application/x-ndjson",
};

static void append_item(struct listing *l, const struct record *r)
{
    struct bytes *out = l->out;

    if (l->form == FORM_TEXT) {
        key_encode(out, r->key);
        bytes_append_char(out, '\n');
        return;
    }
    if (l->form == FORM_PAIRS) {
        pairs_append(out, r);
        return;
    }
    if (l->count > 0)
        bytes_append_char(out, ',');
    pairs_append_head(out, r);
    bytes_append_char(out, '}');
}

/* Sends the buffer if it is large enough. False: the connection has ended, or the request is
 * HEAD. */
static bool flush_if_large(struct listing *l)
{
    if (l->out->size < STREAM_PIECE)
        return true;
    if (!l->streaming)
        exchange_stream_begin(l->x, &(struct stream){.type = form_types[l->form]}, &l->x->worker->result->stamp);
    l->streaming = true;
    return exchange_stream_write(l->x, l->out) && l->x->method != METHOD_HEAD;
}

static void append_items(struct listing *l)
{
    struct record r;

    if (l->form == FORM_JSON)
        bytes_append_text(l->out, "{\"items\":[");
    while (service_scan_next(l->scan, &r)) {
        if (l->count == l->limit) {
            l->cut = true;
            break;
        }
        append_item(l, &r);
        l->count++;
        if (l->count == l->limit) {
            memcpy(l->last, r.key.data, r.key.size);
            l->last_size = r.key.size;
        }
        if (!flush_if_large(l))
            break;
    }
    if (l->form != FORM_JSON)
        return;
    bytes_append_char(l->out, ']');
    if (l->cut) {
        bytes_append_text(l->out, ",\"next\":\"");
        key_encode(l->out, view_of(l->last, l->last_size));
        bytes_append_char(l->out, '"');
    }
    bytes_append_text(l->out, "}\n");
}

static void send_listing(struct listing *l)
{
    struct exchange *x = l->x;
    const struct service_stamp *stamp = &x->worker->result->stamp;
    bool complete = false;

    append_items(l);
    service_scan_close(l->scan, &complete);
    complete = complete || l->cut || x->method == METHOD_HEAD;
    if (l->streaming) {
        complete = exchange_stream_write(x, l->out) && complete;
        exchange_stream_end(x, complete);
    } else if (complete) {
        struct reply r = {.status = 200, .type = form_types[l->form], .body = bytes_view(l->out)};

        exchange_send(x, &r, stamp);
    } else {
        exchange_error(x, 503, "interrupted", "the listing took too long: read it in parts with limit= and after=");
    }
}

static enum form form_of(const struct exchange *x)
{
    const char *accept = x->headers[HEADER_ACCEPT];

    if (parse_prefers(accept, "application/x-ndjson", "application/json") &&
        parse_prefers(accept, "application/x-ndjson", "text/plain"))
        return FORM_PAIRS;
    return x->wants_json ? FORM_JSON : FORM_TEXT;
}

static bool take_query_key(struct exchange *x, const char *name, uint8_t buffer[SERVICE_KEY_MAX], struct view *key)
{
    struct view raw;

    *key = view_of(NULL, 0);
    return !text_query(x->query, name, &raw) ||
           check_decoded(x, parse_query_value(raw, buffer, SERVICE_KEY_MAX, key), name);
}

void kv_list(struct exchange *x)
{
    uint8_t prefix_buffer[SERVICE_KEY_MAX], after_buffer[SERVICE_KEY_MAX];
    struct listing l = {.x = x, .form = form_of(x), .out = &x->worker->text, .limit = UINT64_MAX};
    enum service_consistency consistency;
    struct view prefix, after;

    if (x->method == METHOD_POST || x->method == METHOD_PUT) {
        bulk_handle(x);
        return;
    }
    if (x->method != METHOD_GET && x->method != METHOD_HEAD) {
        exchange_error(x, 400, "bad_request", "bad request: a key has 1 to %d bytes", SERVICE_KEY_MAX);
        return;
    }
    if (!take_query_key(x, "prefix", prefix_buffer, &prefix) || !take_query_key(x, "after", after_buffer, &after) ||
        !exchange_consistency(x, &consistency)) {
        return;
    }
    if (parse_number(x->query, "limit", JSON_NUMBER_MAX, &l.limit) != 0) {
        exchange_error(x, 400, "bad_request", "bad request: limit takes a number from 1");
        return;
    }
    service_scan_open(x->http->node, prefix, after, consistency, SERVICE_DEADLINE_MS, &l.scan, x->worker->result);
    if (!exchange_succeeded(x, REQUEST_READ))
        return;
    bytes_reset(l.out);
    send_listing(&l);
}

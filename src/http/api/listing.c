/* /db/: listings, and the beginning of watches, which front/watch.c continues.
 *
 * - In a listing, prefix= and after= are percent-decoded once, with "+" as a space; limit= is a
 *   number from 1. Keys are percent-encoded in all three formats (key.h), so that they can be used
 *   after /db/, prefix= or after= as they are. JSON: {"items":[{"key":..,"etag":N},..],"next":KEY},
 *   with "next" only if the limit ended the listing: after=KEY continues it. NDJSON: a line
 *   {"key":..,"etag":N,"value":..} for each key, with "value_base64" if the value is not UTF-8.
 * - A listing up to 64 KiB has a Content-Length, a longer one is chunked. If it cannot be completed
 *   (after 30 s, or because the server stops), the connection ends without the last chunk. */
#include <inttypes.h>
#include <string.h>

#include "http/front/routes.h"
#include "wire/key.h"
#include "wire/pairs.h"

#define STREAM_PIECE 65536 /* bytes sent at a time */

enum form { FORM_TEXT, FORM_JSON, FORM_PAIRS };

struct listing {
    struct exchange *x;
    enum form form;
    struct service_scan *scan;
    struct bytes *out; /* not sent yet */
    bool streaming;    /* the head has been sent */
    bool watches;      /* changes follow */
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
    if (l->watches) {
        bytes_printf(l->out, "{\"revision\":%" PRIu64 "}\n", stamp->index);
        x->since = stamp->index;
        x->watches = complete && exchange_stream_write(x, l->out) && x->method != METHOD_HEAD;
    } else if (l->streaming) {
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

/* X-Accel-Buffering: nginx would hold the lines back. */
static void begin_watch(struct exchange *x)
{
    const struct stream head = {.type = form_types[FORM_PAIRS], .extra = view_of_text("X-Accel-Buffering: no\r\n")};

    x->close = true;
    exchange_stream_begin(x, &head, &x->worker->result->stamp);
}

/* In a worker, which may wait for the client. */
static void list(struct exchange *x, struct listing *l, enum service_consistency consistency)
{
    uint8_t prefix_buffer[SERVICE_KEY_MAX], after_buffer[SERVICE_KEY_MAX];
    struct view prefix, after;

    x->to_worker = x->connection == NULL;
    if (x->to_worker || !exchange_key(x, "prefix", prefix_buffer, &prefix) ||
        !exchange_key(x, "after", after_buffer, &after) || !exchange_may(x, RIGHT_READ, prefix))
        return;
    service_scan_open(x->http->node, prefix, after, consistency, SERVICE_DEADLINE_MS, &l->scan, x->worker->result);
    if (!exchange_succeeded(x, REQUEST_READ))
        return;
    if (l->watches)
        begin_watch(x);
    l->x = x;
    l->streaming = l->watches;
    l->out = &x->worker->text;
    bytes_reset(l->out);
    send_listing(l);
}

/* The event loop has made the read, so thousands of watches without a quorum hold no worker. */
static void watch_all(struct exchange *x)
{
    x->confirmed = true;
    if (exchange_succeeded(x, REQUEST_READ))
        list(x, &(struct listing){.form = FORM_PAIRS, .limit = UINT64_MAX, .watches = true}, SERVICE_STALE);
}

static void watch_since(struct exchange *x)
{
    struct feed_source source = service_feed(x->http->node);
    struct changes *next = NULL;
    uint64_t last = 0;

    if (!exchange_succeeded(x, REQUEST_READ))
        return;
    next = source.changes(source.context, x->since, &last);
    if (next == NULL && x->since < last) {
        exchange_error(x, 410, "gone",
                       "this member does not know the changes behind revision %" PRIu64
                       ": ask another member, or again without since",
                       x->since);
        return;
    }
    changes_unref(next);
    begin_watch(x);
    x->watches = x->method != METHOD_HEAD;
}

static void watch(struct exchange *x, enum service_consistency consistency)
{
    uint8_t buffer[SERVICE_KEY_MAX];
    struct view since, other;
    bool resumes = text_query(x->query, "since", &since);

    if (text_query(x->query, "after", &other) || text_query(x->query, "limit", &other))
        exchange_error(x, 400, "bad_request", "bad request: a watch takes prefix, since and stale, not after or limit");
    else if (resumes && !view_equal(since, view_of_text("0")) &&
             parse_number(x->query, "since", INT64_MAX, &x->since) != 0)
        exchange_error(x, 400, "bad_request", "bad request: since takes a revision, in digits without quotes");
    else if (exchange_key(x, "prefix", buffer, &other) && exchange_may(x, RIGHT_READ, other))
        exchange_get(x, view_of_text(""), x->confirmed ? SERVICE_STALE : consistency,
                     resumes ? watch_since : watch_all);
}

void kv_list(struct exchange *x)
{
    struct listing l = {.form = form_of(x), .limit = UINT64_MAX};
    enum service_consistency consistency;
    struct view since;
    bool watches;

    if (x->method == METHOD_POST || x->method == METHOD_PUT)
        bulk_handle(x);
    else if (x->method == METHOD_DELETE)
        txn_delete_prefix(x);
    else if (!exchange_consistency(x, &consistency) || !exchange_flag(x, "watch", &watches))
        return;
    else if (watches)
        watch(x, consistency);
    else if (text_query(x->query, "since", &since))
        exchange_error(x, 400, "bad_request", "bad request: since is for a stream of changes: add &watch");
    else if (parse_number(x->query, "limit", JSON_NUMBER_MAX, &l.limit) != 0)
        exchange_error(x, 400, "bad_request", "bad request: limit takes a number from 1");
    else
        list(x, &l, consistency);
}

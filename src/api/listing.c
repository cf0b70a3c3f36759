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

#include "front/routes.h"
#include "wire/key.h"
#include "wire/pairs.h"

enum form { FORM_TEXT, FORM_JSON, FORM_PAIRS };
static const char *const form_types[] = {"text/plain; charset=utf-8", "application/json", "application/x-ndjson"};

/* Sends worker->text if it is large enough. False: the connection has ended, or the request is
 * HEAD. */
static bool flush_if_large(struct exchange *x, enum form form)
{
    if (x->worker->text.size < STREAM_PIECE)
        return true;
    if (x->status == 0)
        exchange_stream_begin(x, &(struct stream){.type = form_types[form]}, &x->worker->result->stamp);
    return exchange_stream_write(x, &x->worker->text) && x->method != METHOD_HEAD;
}

/* Closes the scan, and leaves what is not sent yet in worker->text. False: it is incomplete. */
static bool append_items(struct exchange *x, struct service_scan *scan, enum form form, uint64_t limit)
{
    struct bytes *out = &x->worker->text, *last = &x->worker->extra;
    bool cut = false, complete = false;
    uint64_t count = 0;
    struct record r;

    bytes_reset(out);
    bytes_reset(last);
    bytes_append_text(out, form == FORM_JSON ? "{\"items\":[" : "");
    while (count < limit && flush_if_large(x, form) && service_scan_next(scan, &r)) {
        if (form == FORM_PAIRS) {
            pairs_append(out, &r);
        } else if (form == FORM_TEXT) {
            key_encode(out, r.key);
            bytes_append_char(out, '\n');
        } else {
            bytes_append_text(out, count > 0 ? "," : "");
            pairs_append_head(out, &r);
            bytes_append_char(out, '}');
        }
        if (++count == limit)
            key_encode(last, r.key);
    }
    cut = count == limit && flush_if_large(x, form) && service_scan_next(scan, &r);
    if (form == FORM_JSON && cut)
        bytes_printf(out, "],\"next\":\"%.*s\"}\n", (int)last->size, (const char *)last->data);
    else if (form == FORM_JSON)
        bytes_append_text(out, "]}\n");
    service_scan_close(scan, &complete);
    return complete || cut || x->method == METHOD_HEAD;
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

/* In a worker, which may wait for the client. NULL: answered, or left to a worker. */
static struct service_scan *open_scan(struct exchange *x, enum service_consistency consistency)
{
    uint8_t prefix_buffer[SERVICE_KEY_MAX], after_buffer[SERVICE_KEY_MAX];
    struct service_scan *scan = NULL;
    struct view prefix, after;

    x->to_worker = x->connection == NULL;
    if (x->to_worker || !exchange_key(x, "prefix", prefix_buffer, &prefix) ||
        !exchange_key(x, "after", after_buffer, &after) || !exchange_may(x, RIGHT_READ, prefix))
        return NULL;
    service_scan_open(x->http->node, prefix, after, consistency, SERVICE_DEADLINE_MS, &scan, x->worker->result);
    return exchange_succeeded(x, REQUEST_READ) ? scan : NULL;
}

static void list(struct exchange *x, struct service_scan *scan, enum form form, uint64_t limit)
{
    bool complete = append_items(x, scan, form, limit);
    struct reply r = {.status = 200, .type = form_types[form], .body = bytes_view(&x->worker->text)};

    if (x->status != 0)
        exchange_stream_end(x, exchange_stream_write(x, &x->worker->text) && complete);
    else if (complete)
        exchange_send(x, &r, &x->worker->result->stamp);
    else
        exchange_error(x, 503, "interrupted", "the listing took too long: read it in parts with limit= and after=");
}

/* The event loop has made the read, so thousands of watches without a quorum hold no worker. */
static void watch_all(struct exchange *x)
{
    struct service_scan *scan = exchange_succeeded(x, REQUEST_READ) ? open_scan(x, SERVICE_STALE) : NULL;

    x->confirmed = true;
    if (scan == NULL)
        return;
    begin_watch(x);
    if (!append_items(x, scan, FORM_PAIRS, UINT64_MAX))
        return;
    x->since = x->worker->result->stamp.index;
    bytes_printf(&x->worker->text, "{\"revision\":%" PRIu64 "}\n", x->since);
    x->watches = exchange_stream_write(x, &x->worker->text) && x->method != METHOD_HEAD;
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
        exchange_invalid(x, "a watch takes prefix, since and stale, not after or limit");
    else if (resumes && !view_equal(since, view_of_text("0")) &&
             parse_number(x->query, "since", INT64_MAX, &x->since) != 0)
        exchange_invalid(x, "since takes a revision, in digits without quotes");
    else if (exchange_key(x, "prefix", buffer, &other) && exchange_may(x, RIGHT_READ, other))
        exchange_get(x, view_of_text(""), x->confirmed ? SERVICE_STALE : consistency,
                     resumes ? watch_since : watch_all);
}

void kv_list(struct exchange *x)
{
    struct service_scan *scan = NULL;
    uint64_t limit = UINT64_MAX;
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
        exchange_invalid(x, "since is for a stream of changes: add &watch");
    else if (parse_number(x->query, "limit", JSON_NUMBER_MAX, &limit) != 0)
        exchange_invalid(x, "limit takes a number from 1");
    else if ((scan = open_scan(x, consistency)) != NULL)
        list(x, scan, form_of(x), limit);
}

/* Writes answers: the head, and a short body with it in one send.
 *
 * Every answer has a Date, and Raftd-Leader, which is empty if no leader is known. Answers to GET
 * and HEAD have "Cache-Control: no-cache", because a cache would make reads stale. */
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/logger.h"
#include "front/loop.h"

#define KEPT         (64U << 10) /* a larger buffer is freed after the request */
#define BUFFERED_MAX (32U << 20) /* bytes of answers that the event loop keeps for slow readers */
#define HEAD_MAX     1280        /* without the extra lines: fixed text, names, numbers, Origin */

#define PUT(p, literal) mempcpy(p, literal, sizeof(literal) - 1)

static char *put_number(char *p, uint64_t number)
{
    char digits[20];
    size_t n = sizeof digits;

    do {
        digits[--n] = (char)('0' + number % 10);
        number /= 10;
    } while (number > 0);
    return mempcpy(p, digits + n, sizeof digits - n);
}

static char *put_line(char *p, const char *name, const char *value)
{
    return PUT(stpcpy(stpcpy(p, name), value), "\r\n");
}

static char *put_count(char *p, const char *name, uint64_t value)
{
    return PUT(put_number(stpcpy(p, name), value), "\r\n");
}

const char *reply_status_line(int status)
{
    static const char *const lines[] = {
        [200] = "200 OK",
        [201] = "201 Created",
        [204] = "204 No Content",
        [304] = "304 Not Modified",
        [307] = "307 Temporary Redirect",
        [400] = "400 Bad Request",
        [401] = "401 Unauthorized",
        [403] = "403 Forbidden",
        [404] = "404 Not Found",
        [405] = "405 Method Not Allowed",
        [408] = "408 Request Timeout",
        [409] = "409 Conflict",
        [410] = "410 Gone",
        [412] = "412 Precondition Failed",
        [413] = "413 Content Too Large",
        [414] = "414 URI Too Long",
        [417] = "417 Expectation Failed",
        [421] = "421 Misdirected Request",
        [428] = "428 Precondition Required",
        [429] = "429 Too Many Requests",
        [431] = "431 Request Header Fields Too Large",
        [501] = "501 Not Implemented",
        [503] = "503 Service Unavailable",
        [504] = "504 Gateway Timeout",
        [505] = "505 HTTP Version Not Supported",
        [507] = "507 Insufficient Storage",

    };
    const char *line = (size_t)status < sizeof lines / sizeof lines[0] ? lines[status] : NULL;

    return line != NULL ? line : "500 Internal Server Error";
}

/* Formatted once a second. raftd sets no locale, so the names are English. */
static const char *date(struct worker *w)
{
    time_t now = time(NULL);
    struct tm tm;

    if (w->date_s == now)
        return w->date;
    strftime(w->date, sizeof w->date, "%a, %d %b %Y %T GMT", gmtime_r(&now, &tm));
    w->date_s = now;
    return w->date;
}

/* The header lines that all answers have. */
static char *put_head(char *p, struct exchange *x, int status, const char *type, const struct service_stamp *stamp)
{
    p = put_line(p, "HTTP/1.1 ", reply_status_line(status));
    p = put_line(p, "Date: ", date(x->worker));
    p = put_line(p, "Raftd-Node: ", stamp->node);
    p = put_line(p, "Raftd-Leader: ", stamp->leader);
    p = put_count(p, "Raftd-Term: ", stamp->term);
    p = put_count(p, "Raftd-Index: ", stamp->index);
    if (x->bulk)
        p = put_count(p, "Raftd-Written: ", x->written);
    if (x->method == METHOD_GET || x->method == METHOD_HEAD)
        p = PUT(p, "Cache-Control: no-cache\r\n");
    if (x->headers[HEADER_ORIGIN] != NULL && page_may_read(x))
        p = PUT(put_line(p, "Access-Control-Allow-Origin: ", x->headers[HEADER_ORIGIN]),
                "Access-Control-Allow-Headers: Authorization\r\nVary: Origin\r\n");
    if (x->close)
        p = PUT(p, "Connection: close\r\n");
    else if (x->http_1_0)
        p = PUT(p, "Connection: keep-alive\r\n");
    if (type != NULL)
        p = put_line(p, "Content-Type: ", type);
    return p;
}

static bool write_all(struct exchange *x, const void *data, size_t size)
{
    if (x->connection != NULL)
        return worker_write(x, data, size);
    client_write(x->http->loop, x->client, data, size);
    return true;
}

/* A client that does not read has much memory of the event loop, but only one worker. */
static bool is_left_to_worker(struct exchange *x, const struct reply *r)
{
    x->to_worker = x->connection == NULL && r->body.size > SMALL_MAX && (METHOD_BIT(x->method) & READS) != 0 &&
                   x->http->loop->buffered > BUFFERED_MAX;
    return x->to_worker;
}

void exchange_send(struct exchange *x, const struct reply *r, const struct service_stamp *stamp)
{
    struct bytes *out = &x->worker->out;
    bool body = r->body.size > 0 && x->method != METHOD_HEAD;
    bool together = body && r->body.size <= SMALL_MAX;
    struct service_stamp present;
    char *begin, *p;

    CHECK(x->status == 0);
    if (is_left_to_worker(x, r))
        return;
    x->status = r->status;
    x->close = x->close || !x->body_taken;
    if (stamp == NULL) {
        service_stamp(x->http->node, &present);
        stamp = &present;
    }
    bytes_reset(out);
    begin = p = (char *)bytes_reserve(out, HEAD_MAX + r->extra.size + (together ? r->body.size : 0));
    p = put_head(p, x, r->status, r->type, stamp);
    if (r->etag != 0) {
        p = PUT(p, "ETag: \"");
        p = put_number(p, r->etag);
        p = PUT(p, "\"\r\n");
    }
    if (r->extra.size > 0)
        p = mempcpy(p, r->extra.data, r->extra.size);
    if (r->status != 204 && r->status != 304)
        p = put_count(p, "Content-Length: ", r->body.size);
    p = PUT(p, "\r\n");
    if (together)
        p = mempcpy(p, r->body.data, r->body.size);
    if (write_all(x, begin, (size_t)(p - begin)) && body && !together)
        write_all(x, r->body.data, r->body.size);
}

void exchange_send_json(struct exchange *x, int status, json_t *value, const struct service_stamp *stamp)
{
    char *text = json_dumps(value, JSON_COMPACT);
    struct bytes *out = &x->worker->text;

    CHECK(text != NULL);
    bytes_reset(out);
    bytes_append_text(out, text);
    bytes_append_char(out, '\n');
    free(text);
    json_decref(value);
    exchange_send(x, &(struct reply){.status = status, .type = "application/json", .body = bytes_view(out)}, stamp);
}

void exchange_stream_begin(struct exchange *x, const struct stream *head, const struct service_stamp *stamp)
{
    struct bytes *out = &x->worker->out;
    char *begin, *p;

    CHECK(x->status == 0);
    x->status = head->status != 0 ? head->status : 200;
    x->has_length = head->has_length;
    x->close = x->close || !x->body_taken || (x->http_1_0 && !x->has_length);
    bytes_reset(out);
    begin = p = (char *)bytes_reserve(out, HEAD_MAX + head->extra.size);
    p = put_head(p, x, x->status, head->type, stamp);
    if (head->extra.size > 0)
        p = mempcpy(p, head->extra.data, head->extra.size);
    if (x->has_length)
        p = put_count(p, "Content-Length: ", head->size);
    else if (!x->http_1_0)
        p = PUT(p, "Transfer-Encoding: chunked\r\n");
    p = PUT(p, "\r\n");
    write_all(x, begin, (size_t)(p - begin));
}

struct view stream_chunk(struct worker *w, struct view data)
{
    bytes_reset(&w->out);
    bytes_printf(&w->out, "%zx\r\n", data.size);
    bytes_append(&w->out, data.data, data.size);
    bytes_append_text(&w->out, "\r\n");
    return bytes_view(&w->out);
}

bool exchange_stream_write(struct exchange *x, struct bytes *data)
{
    struct view piece = x->http_1_0 || x->has_length ? bytes_view(data) : stream_chunk(x->worker, bytes_view(data));
    bool ok = data->size == 0 || x->method == METHOD_HEAD || write_all(x, piece.data, piece.size);

    bytes_reset(data);
    return ok;
}

void exchange_stream_end(struct exchange *x, bool complete)
{
    if (!complete)
        x->close = true;
    else if (!x->http_1_0 && !x->has_length && x->method != METHOD_HEAD)
        write_all(x, "0\r\n\r\n", 5);
}

static void release_if_large(struct bytes *b)
{
    if (b->capacity > KEPT)
        bytes_clear(b);
}

void exchange_close(struct exchange *x)
{
    struct worker *w = x->worker;

    CHECK(x->status != 0);
    release_if_large(&w->out);
    release_if_large(&w->body);
    release_if_large(&w->value);
    release_if_large(&w->text);
    metrics_count(&w->counts, x->method, x->status, clock_now_us() - x->started_us);
    log_trace("request answered: status=%d path=\"%.*s\"", x->status, (int)(x->path.size < 200 ? x->path.size : 200),
              (const char *)x->path.data);
}

/* Receives a request of HTTP/1.1 up to the point at which its first callback can run.
 *
 * That is when the whole body is there, so that a slow sender holds no worker. A long body, or one
 * that the client announces with "Expect: 100-continue", is left for a worker to receive piece by
 * piece (relay.c), or for a deferred request to gather (body.h). */
#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/chunks.h"
#include "front/body.h"
#include "front/http1.h"
#include "front/limits.h"
#include "net/http_head.h"

#define HTTP2_PREFACE "PRI * HTTP/2.0\r\n"
#define EMPTY_LINE    "\r\n"

static_assert(HTTP_HEAD_MAX_BYTES == 40960, "the error of take_head names the limit");

/* ---- the head ---- */

static void begin_request(struct client *c)
{
    struct bytes *input = &c->request->input;

    request_reset(c);
    c->arrival = (struct arrival){.began_ms = c->loop->now_ms, .bytes = input->size};
    /* An empty line before a request is ignored [RFC 9112 2.2]. */
    if (view_starts_with(bytes_view(input), view_of_text(EMPTY_LINE)))
        bytes_consume(input, strlen(EMPTY_LINE));
    c->arrival.awaits = input->size > 0 ? ARRIVAL_HEAD : ARRIVAL_NOTHING;
}

static bool has_preface(const struct client *c)
{
    if (c->listener->http2.protocol == NULL || c->request->lacks_tls)
        return false;
    return view_starts_with(bytes_view(&c->request->input), view_of_text(HTTP2_PREFACE));
}

static void choose_protocol(struct client *c)
{
    struct http_request *r = c->request;
    const struct http_binding *binding = c->listener->http1;

    while (binding->protocol->claims != NULL && !binding->protocol->claims(r->head.path)) {
        binding++;
        CHECK(binding < c->listener->http1 + HTTP_PROTOCOLS_MAX);
    }
    r->protocol = binding->protocol;
    r->context = binding->context;
}

/* The head is parsed, or has a fault. After a fault it is not known where the next request begins,
 * so the connection is closed. */
static void end_head(struct client *c)
{
    struct http_request *r = c->request;
    const struct http_head *fields = &r->head.fields;

    c->arrival.awaits = ARRIVAL_BODY;
    choose_protocol(c);
    if (r->head.error.text != NULL) {
        r->response.closes = true;
        return;
    }
    r->response.closes = fields->says_close || (r->head.is_http_1_0 && !fields->says_keep_alive);
    r->body.is_whole = !fields->is_chunked && fields->content_length == 0;
}

static void refuse_head(struct client *c, int status, const char *text)
{
    c->request->head.error = (struct http_head_error){status, text};
    end_head(c);
}

/* Moves the head out of the input, if it is whole. */
static void take_head(struct client *c)
{
    struct http_request *r = c->request;
    const size_t size = http_head_size(bytes_view(&r->input), &c->arrival.searched);
    const size_t least_size = size != 0 ? size : r->input.size;

    if (r->input.data[0] < 'A' || r->input.data[0] > 'Z') {
        refuse_head(c, 400, "a request must begin with a method, such as GET");
    } else if (least_size > HTTP_HEAD_MAX_BYTES) {
        refuse_head(c, 431, "the request line and headers are longer than 40960 bytes");
    } else if (size != 0) {
        bytes_append(&r->head.text, r->input.data, size);
        bytes_consume(&r->input, size);
        http1_parse_head(
            &r->head, (struct http1_origin){.tls = c->socket.tls != NULL || r->lacks_tls, .port = c->listener->port});
        end_head(c);
    }
}

/* ---- the body ---- */

/* How much of this body the event loop keeps in memory. */
static uint64_t gather_limit(const struct http_request *r)
{
    const uint64_t share = BODY_GATHERED_ALL_BYTES / MAX(atomic_load(&r->http->clients), 1);
    const uint64_t wanted = r->protocol->body_max(r);

    return MIN(wanted, MIN(share, BODY_GATHERED_MAX_BYTES));
}

/* Decodes in place: the input is then the body so far, followed by bytes of the next request. */
static void decode_chunks(struct client *c)
{
    struct http_request *r = c->request;
    uint8_t *raw = r->input.data + r->body.received.size;
    const size_t raw_size = r->input.size - r->body.received.size;
    size_t used = 0;
    const size_t decoded = chunks_decode(&c->arrival.chunks, raw, raw_size, &used);

    memmove(raw + decoded, raw + used, raw_size - used);
    r->input.size -= used - decoded;
    r->body.received = view_of(r->input.data, r->body.received.size + decoded);
    r->body.is_whole = c->arrival.chunks.state == CHUNKS_DONE;
    if (c->arrival.chunks.state == CHUNKS_MALFORMED)
        atomic_store(&r->shared.body_end, BODY_BROKEN);
}

static void take_body(struct client *c)
{
    struct http_request *r = c->request;
    const uint64_t length = r->head.fields.content_length;

    if (r->head.fields.is_chunked) {
        decode_chunks(c);
        return;
    }
    r->body.is_whole = r->input.size >= length;
    r->body.received = view_of(r->input.data, MIN(r->input.size, length));
}

/* Takes what has come of the body. False: more is to be received. */
static bool gather_body(struct client *c, uint64_t limit)
{
    struct http_request *r = c->request;

    if (r->head.error.text != NULL)
        return true;
    take_body(c);
    if (r->body.is_whole || atomic_load(&r->shared.body_end) != BODY_NOT_ENDED)
        return true;
    if (r->head.expects_continue) /* nothing comes until a callback asks for it */
        return true;
    return MAX(r->head.fields.content_length, r->body.received.size) > limit;
}

/* ---- the whole request ---- */

static enum http1_input examine_input(struct client *c)
{
    /* One byte alone could be half of an empty line. */
    if (c->arrival.awaits == ARRIVAL_NOTHING && c->request->input.size >= strlen(EMPTY_LINE))
        begin_request(c);
    if (c->arrival.awaits == ARRIVAL_HEAD && has_preface(c))
        return HTTP1_PREFACE;
    if (c->arrival.awaits == ARRIVAL_HEAD)
        take_head(c);
    if (c->arrival.awaits == ARRIVAL_BODY && gather_body(c, gather_limit(c->request)))
        return HTTP1_REQUEST;
    return HTTP1_NOTHING_YET;
}

static size_t next_read_size(const struct client *c)
{
    const struct bytes *input = &c->request->input;

    if (c->arrival.awaits == ARRIVAL_BODY && c->request->head.fields.content_length > input->size)
        return (size_t)c->request->head.fields.content_length - input->size;
    if (input->capacity > input->size)
        return input->capacity - input->size;
    return HTTP_FIRST_READ_BYTES;
}

/* As client_receive. */
static int receive_more(struct client *c)
{
    struct bytes *input = &c->request->input;
    const size_t size = next_read_size(c);
    const int received = client_receive(c, bytes_reserve(input, size), size);

    if (received > 0)
        input->size += (size_t)received;
    return received;
}

void http1_give_up(struct client *c, enum body_end why)
{
    struct http_request *r = c->request;

    CHECK(c->arrival.awaits != ARRIVAL_NOTHING);
    atomic_store(&r->shared.body_end, why);
    r->body.received.data = r->input.data; /* the input has moved if room was made for more */
    if (c->arrival.awaits == ARRIVAL_HEAD)
        refuse_head(c, why == BODY_TIMED_OUT ? 408 : 400, "the request headers are incomplete");
}

enum http1_input http1_receive(struct client *c)
{
    int received;

    CHECK(c->state == CLIENT_RECEIVING);
    request_acquire(c);
    do {
        enum http1_input found = examine_input(c);

        if (found != HTTP1_NOTHING_YET)
            return found;
        received = receive_more(c);
    } while (received > 0);

    if (received < 0 && c->arrival.awaits == ARRIVAL_NOTHING)
        return HTTP1_END;
    if (received < 0) {
        http1_give_up(c, BODY_BROKEN);
        return HTTP1_REQUEST;
    }
    if (c->arrival.awaits == ARRIVAL_NOTHING && c->request->input.size == 0)
        request_release(c);
    return HTTP1_NOTHING_YET;
}

void http_body_request(struct http_request *r)
{
    if (r->is_gathering)
        return;
    r->is_gathering = true;
    r->client->awaited_ms = r->client->loop->now_ms;
    if (r->head.expects_continue)
        client_write(r->client, view_of_text(HTTP_CONTINUE));
    r->head.expects_continue = false;
    http_request_restart_timeouts(r);
    http_request_wake(r);
}

bool http_body_gather(struct http_request *r, uint64_t limit)
{
    struct client *c = r->client;

    if (!r->is_gathering)
        return false;
    while (!gather_body(c, limit)) {
        const int received = receive_more(c);

        r->body.received.data = r->input.data; /* the input may have moved */
        if (received == 0)
            return false;
        if (received < 0)
            http1_give_up(c, BODY_BROKEN);
    }
    r->is_gathering = false;
    c->arrival.gathered = r->body.received.size;
    return true;
}

void http1_await_next(struct client *c)
{
    struct bytes *input = &c->request->input;

    c->state = CLIENT_RECEIVING;
    c->awaited_ms = c->loop->now_ms;
    c->arrival.awaits = ARRIVAL_NOTHING;
    bytes_consume(input, c->arrival.gathered);
    if (input->size == 0)
        request_release(c);
}

/* Ends the connections of clients that are too slow, or idle for too long (struct http_limits),
 * or whose certificates have lapsed. */
#include <poll.h>
#include <sys/epoll.h>
#include <sys/param.h>
#include <sys/socket.h>

#include "front/client.h"
#include "front/http1.h"
#include "front/http2_private.h"
#include "front/limits.h"
#include "front/relay.h"
#include "front/stream_private.h"
#include "net/socket.h"

static bool is_silent_for(const struct client *c, unsigned ms)
{
    return c->loop->now_ms >= c->socket.progress_ms + ms;
}

bool client_is_dispensable(const struct client *c, unsigned silent_ms)
{
    const bool is_idle_http2 = c->state == CLIENT_HTTP2 && !http2_has_streams(c);

    if (c->state != CLIENT_RECEIVING && c->state != CLIENT_LINGERING && !is_idle_http2)
        return false;
    return is_silent_for(c, silent_ms);
}

static bool is_awaited(const struct client *c)
{
    if (c->state == CLIENT_DEFERRED)
        return c->request->is_gathering;
    if (c->state == CLIENT_HTTP2)
        return http2_awaits_request(c);
    return c->state == CLIENT_RECEIVING || c->state == CLIENT_LINGERING;
}

static bool is_overdue(const struct client *c, unsigned grace_ms)
{
    if (!is_awaited(c))
        return client_is_dispensable(c, grace_ms);
    if (is_silent_for(c, grace_ms))
        return true;
    return c->loop->now_ms >= c->awaited_ms + grace_ms + c->arrival.bytes / HTTP_BYTES_A_MS;
}

/* Unread input shows that the delay is the event loop's own. */
bool client_keeps_waiting(const struct client *c, unsigned grace_ms)
{
    return is_overdue(c, grace_ms) && socket_await(c->socket.fd, POLLIN, socket_wait_for(0, -1)) == ERR_TIMEOUT;
}

/* The reset frees the unread response, which the kernel would keep after an ordinary close. */
static void cut(struct client *c)
{
    const struct linger reset = {.l_onoff = 1, .l_linger = 0};

    (void)setsockopt(c->socket.fd, SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
    atomic_fetch_add(&c->loop->http->cut, 1);
    client_close(c);
}

/* Clients get less time while others wait for a worker. */
static unsigned stall_ms(const struct client *c)
{
    const struct http_limits *limits = &c->loop->http->limits;

    return relay_is_contended(c) ? limits->pressed_ms : limits->stall_ms;
}

static bool carries_streams(const struct client *c)
{
    if (c->state == CLIENT_DEFERRED)
        return c->request->deferral->is_stream;
    if (c->state == CLIENT_HTTP2)
        return http2_has_streams(c);
    return c->state == CLIENT_STREAMING;
}

/* A successful send says little about the client, because the kernel buffers megabytes. Even
 * acknowledgements pause for seconds while a slow client reads, because its receive window reopens
 * only after much of its buffer is free. So the client gets the time to read all delivered bytes.
 * With TLS the kernel's queue includes the overhead of records, which only delays the count. */
static void note_delivery(struct client *c)
{
    const struct http_limits *limits = &c->loop->http->limits;
    const uint64_t now_ms = c->loop->now_ms;
    struct client_socket *s = &c->socket;
    const uint64_t pending = s->written_bytes - s->delivered_bytes;
    uint64_t queued, delivered, left_ms;

    if (pending == 0)
        return;
    queued = socket_queued_bytes(s->fd);
    if (queued >= pending)
        return;
    delivered = pending - queued;
    s->delivered_bytes += delivered;
    left_ms = MAX(s->reading_until_ms, now_ms) - now_ms + delivered / HTTP_READ_BYTES_A_MS;
    s->reading_until_ms = now_ms + MIN(MAX(left_ms, limits->pressed_ms), limits->stream_stall_ms);
}

static bool has_stopped_reading(const struct client *c)
{
    if (c->socket.output.size == 0)
        return false;
    if (carries_streams(c))
        return is_silent_for(c, c->loop->http->limits.stream_stall_ms);
    return is_silent_for(c, stall_ms(c));
}

static bool sends_too_slowly(const struct client *c, unsigned pause_ms)
{
    const uint64_t allowed_ms = c->loop->http->limits.body_ms + c->arrival.bytes / HTTP_BYTES_A_MS;

    return is_silent_for(c, pause_ms) || c->loop->now_ms >= c->arrival.began_ms + allowed_ms;
}

static bool is_closing(const struct client *c)
{
    return c->loop->stage >= HTTP_CLOSING;
}

static unsigned idle_ms(const struct client *c)
{
    if (!is_closing(c))
        return c->loop->http->limits.keep_alive_ms;
    return c->socket.has_received ? HTTP_PARTING_MS : HTTP_LAST_REQUEST_MS;
}

static void tick_receiving(struct client *c)
{
    const unsigned pause_ms = is_closing(c) ? HTTP_LAST_REQUEST_MS : c->loop->http->limits.stall_ms;

    if (c->arrival.awaits == ARRIVAL_NOTHING) {
        if (is_silent_for(c, idle_ms(c)))
            client_close(c);
    } else if (sends_too_slowly(c, pause_ms)) {
        http1_give_up(c, BODY_TIMED_OUT);
        request_serve(c);
        client_advance(c);
    }
}

static void tick_deferred(struct client *c)
{
    const struct http_deferral *deferral = c->request->deferral;

    if (c->request->is_gathering && sends_too_slowly(c, c->loop->http->limits.stall_ms)) {
        http1_give_up(c, BODY_TIMED_OUT);
        client_wake(c);
    }
    if (deferral->tick != NULL && !deferral->tick(c->request))
        cut(c);
}

static bool sender_holds_up_memory(struct client *c)
{
    const struct http *h = c->loop->http;
    struct memory_claim *claim = &c->request->claim;

    if (memory_is_overdue(&h->memory, claim, h->limits.stall_ms + c->arrival.bytes / MEMORY_BYTES_A_MS,
                          c->loop->now_ms))
        return true;
    return memory_is_contended(&h->memory, claim) && is_silent_for(c, h->limits.pressed_ms);
}

/* A worker may change the claim until its response begins. The claim stands for the response's
 * size. */
static bool reader_holds_up_memory(struct client *c)
{
    const struct http *h = c->loop->http;
    struct http_request *r = c->request;

    if (r == NULL || c->socket.output.size == 0 || atomic_load(&r->shared.status) == 0)
        return false;
    return memory_is_overdue(&h->memory, &r->claim, h->limits.stream_stall_ms + r->claim.bytes / MEMORY_BYTES_A_MS,
                             c->loop->now_ms);
}

static void tick_relaying(struct client *c)
{
    const bool needs_body = !http_request_reads(c->request);

    if (!relay_awaits_client(c->relay))
        return;
    if (sends_too_slowly(c, stall_ms(c)) || (needs_body && sender_holds_up_memory(c)))
        relay_give_up(c->relay);
}

static void tick_http2(struct client *c)
{
    const struct http *h = c->loop->http;
    const bool is_idle = !http2_has_streams(c) && is_silent_for(c, h->limits.keep_alive_ms);

    if (c->loop->stage != HTTP_SERVING || c->is_dismissed)
        http2_retire(c);
    if (!http2_tick(c))
        cut(c);
    else if (is_idle)
        http2_go_away(c);
}

static void tick_lingering(struct client *c)
{
    const bool is_over = c->loop->now_ms >= c->awaited_ms + c->loop->http->limits.body_ms;
    const unsigned pause_ms = is_closing(c) ? MIN(c->linger_pause_ms, HTTP_PARTING_MS) : c->linger_pause_ms;

    if (is_over || is_silent_for(c, pause_ms))
        client_close(c);
}

static void tick_by_state(struct client *c)
{
    switch (c->state) {
    case CLIENT_RECEIVING:
        tick_receiving(c);
        break;
    case CLIENT_DEFERRED:
        tick_deferred(c);
        break;
    case CLIENT_RELAYING:
        tick_relaying(c);
        break;
    case CLIENT_STREAMING:
    case CLIENT_LENT:
        stream_tick(c->stream);
        break;
    case CLIENT_HTTP2:
        tick_http2(c);
        break;
    case CLIENT_LINGERING:
        tick_lingering(c);
        break;
    case CLIENT_HANDLING:
    case CLIENT_QUEUED:
    case CLIENT_RESPONDED:
    case CLIENT_CLOSED:
    case CLIENT_FREED:
        break;
    }
}

/* A socket that is lent is closed when the pusher gives it back. */
static void disconnect(struct client *c)
{
    if (c->state == CLIENT_LENT)
        stream_record_events(c->stream, EPOLLHUP);
    else
        client_close(c);
}

/* The kernel reports room only when a third of its buffer is free, which can take a slow reader
 * longer than stall_ms. So each tick tries to send. A stream has a small buffer (stream.c). */
static void try_to_send(struct client *c)
{
    if (c->stream != NULL || c->socket.output.size == 0)
        return;
    if (c->relay != NULL && relay_schedule_retry(c->relay))
        return;
    client_wake(c);
}

static void tick(struct client *c)
{
    if (client_certificate_has_lapsed(c)) {
        disconnect(c);
        return;
    }
    if (c->stream == NULL && c->socket.fd >= 0)
        note_delivery(c);
    try_to_send(c);
    if (c->state != CLIENT_LENT && (has_stopped_reading(c) || reader_holds_up_memory(c)))
        cut(c);
    else
        tick_by_state(c);
}

void clients_tick(struct clients *all)
{
    struct client *c = TAILQ_FIRST(&all->all);

    while (c != NULL) {
        struct client *next = TAILQ_NEXT(c, link);

        tick(c);
        c = next;
    }
}

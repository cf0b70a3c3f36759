#include "front/client.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include "base/check.h"
#include "front/http1.h"
#include "front/http2.h"
#include "front/http2_private.h"
#include "front/limits.h"
#include "front/relay.h"
#include "front/stream_private.h"
#include "net/certificate.h"
#include "net/socket.h"
#include "net/tls.h"

struct clients *clients_new(void)
{
    struct clients *all = xcalloc(1, sizeof *all);

    TAILQ_INIT(&all->all);
    return all;
}

void clients_close_all(struct clients *all)
{
    while (!TAILQ_EMPTY(&all->all))
        client_close(TAILQ_FIRST(&all->all));
}

void clients_free(struct clients *all)
{
    CHECK(TAILQ_EMPTY(&all->all));
    CHECK(LIST_EMPTY(&all->tenants.all));
    requests_free_spares(all);
    free(all);
}

/* ---- events ---- */

/* A client that only waits cannot show in any other way that it has gone. */
static bool ends_with_input(const struct client *c)
{
    if (c->state == CLIENT_DEFERRED)
        return c->request->deferral->ends_with_input;
    return c->state == CLIENT_STREAMING;
}

bool clients_only_wait(const struct clients *all)
{
    for (const struct client *c = TAILQ_FIRST(&all->all); c != NULL; c = TAILQ_NEXT(c, link)) {
        /* A stream ends at a tick, but only a shutdown of the member ends a long poll. */
        const bool is_long_poll = c->state == CLIENT_DEFERRED && ends_with_input(c) && !c->request->deferral->is_stream;

        if (!is_long_poll)
            return false;
    }
    return true;
}

static bool has_gone(const struct client *c, uint32_t events)
{
    if ((events & (EPOLLERR | EPOLLHUP)) != 0)
        return true;
    return (events & EPOLLRDHUP) != 0 && ends_with_input(c);
}

static void on_event(void *client, uint32_t events)
{
    struct client *c = client;

    if (c->state == CLIENT_CLOSED || c->state == CLIENT_FREED)
        return; /* an earlier event of this iteration has closed it */
    if (c->state == CLIENT_LENT) {
        stream_record_events(c->stream, events);
        return;
    }
    if (has_gone(c, events) || client_certificate_has_lapsed(c)) {
        client_close(c);
        return;
    }
    client_record_events(c, events);
    client_advance(c);
}

static struct client *client_new(struct loop *l, const struct listener *listener, int fd)
{
    struct client *c = xcalloc(1, sizeof *c);

    c->loop = l;
    c->listener = listener;
    c->state = CLIENT_RECEIVING;
    c->socket.fd = fd;
    c->socket.progress_ms = l->now_ms;
    c->awaited_ms = l->now_ms;
    bytes_init(&c->socket.output, BYTES_NO_LIMIT);
    c->source = (struct event_source){.ready = on_event, .owner = c};
    TAILQ_INSERT_TAIL(&l->clients->all, c, link);
    return c;
}

void client_open(struct loop *l, const struct listener *listener, int fd)
{
    struct client *c = client_new(l, listener, fd);

    atomic_fetch_add(&l->http->clients, 1);
    socket_find_peer(fd, &c->peer);
    tenants_assign(&l->clients->tenants, c, "");
    if (!loop_poll(l, fd, &c->source))
        client_close(c);
}

void http_inject(struct http *h, const struct listener *listener, const char *ip, struct bytes *encoded,
                 struct http_injection *injection)
{
    struct client *c = client_new(h->loop, listener, -1);

    snprintf(c->peer.ip, sizeof c->peer.ip, "%s", ip);
    snprintf(c->peer.address, sizeof c->peer.address, "%s", ip);
    c->socket.injection = injection;
    tenants_assign(&h->loop->clients->tenants, c, "");
    c->socket.is_exhausted = true;
    request_acquire(c);
    bytes_clear(&c->request->input);
    c->request->input = bytes_move(encoded);
    c->request->input.limit = BYTES_NO_LIMIT; /* other clients will reuse the buffer */
    client_wake(c);
}

void client_wake(struct client *c)
{
    if (c->is_woken || c->state == CLIENT_CLOSED || c->state == CLIENT_FREED)
        return;
    LIST_INSERT_HEAD(&c->loop->clients->woken, c, woken);
    c->is_woken = true;
}

static void unwake(struct client *c)
{
    if (c->is_woken)
        LIST_REMOVE(c, woken);
    c->is_woken = false;
}

void clients_advance_woken(struct clients *all)
{
    while (!LIST_EMPTY(&all->woken)) {
        struct client *c = LIST_FIRST(&all->woken);

        unwake(c);
        client_advance(c);
    }
}

/* ---- the end ---- */

/* Tells whoever works for the client that it has gone. */
static void abandon_work(struct client *c)
{
    switch (c->state) {
    case CLIENT_RECEIVING:
    case CLIENT_LINGERING:
        return;
    case CLIENT_HTTP2:
        http2_end(c);
        return;
    case CLIENT_DEFERRED:
        if (c->request->deferral->abandon != NULL)
            c->request->deferral->abandon(c->request);
        break;
    case CLIENT_QUEUED:
    case CLIENT_RELAYING:
        relay_abandon(c);
        break;
    case CLIENT_STREAMING:
        stream_end(c);
        break;
    case CLIENT_RESPONDED:
        break;
    case CLIENT_HANDLING:
    case CLIENT_LENT:
    case CLIENT_CLOSED:
    case CLIENT_FREED:
        check_failed("a client in this state cannot be closed", __FILE__, __LINE__);
    }
    atomic_fetch_sub(&c->loop->http->in_flight, 1);
}

void client_close(struct client *c)
{
    abandon_work(c);
    c->state = CLIENT_CLOSED;
    unwake(c);
    client_close_socket(c);
    TAILQ_REMOVE(&c->loop->clients->all, c, link);
    tenants_remove_client(&c->loop->clients->tenants, c);
    if (c->socket.injection == NULL)
        atomic_fetch_sub(&c->loop->http->clients, 1);
    client_advance(c);
}

/* A close with unread input resets the connection, and the client may lose the response. So the
 * connection is closed for output, and its input is discarded until it pauses. */
static void begin_lingering(struct client *c, unsigned pause_ms)
{
    request_release(c);
    c->state = CLIENT_LINGERING;
    c->awaited_ms = c->loop->now_ms;
    c->linger_pause_ms = pause_ms;
    c->socket.progress_ms = c->loop->now_ms;
    if (c->socket.tls != NULL)
        tls_finish(c->socket.tls);
    shutdown(c->socket.fd, SHUT_WR);
}

/* ---- one function for each state: true if the client can go on at once, in its new state ---- */

static void leave_http2(struct client *c)
{
    http2_end(c);
    begin_lingering(c, c->loop->http->limits.linger_ms);
}

static void switch_to_http2(struct client *c)
{
    const struct http2_binding *binding = &c->listener->http2;

    /* A gRPC client reconnects after GOAWAY, and repeats a refused call only once. */
    if (c->loop->stage != HTTP_SERVING || !binding->protocol->accepts(binding->context)) {
        begin_lingering(c, c->loop->http->limits.linger_ms);
        return;
    }
    c->state = CLIENT_HTTP2;
    if (http2_begin(c, bytes_view(&c->request->input)))
        request_release(c);
    else
        leave_http2(c);
}

static bool go_on_receiving(struct client *c)
{
    switch (http1_receive(c)) {
    case HTTP1_REQUEST:
        request_serve(c);
        return true;
    case HTTP1_PREFACE:
        switch_to_http2(c);
        return true;
    case HTTP1_END:
        client_close(c);
        return false;
    case HTTP1_NOTHING_YET:
        break;
    }
    return false;
}

/* The next request waits until the kernel has taken all of this response. */
static bool go_on_responded(struct client *c)
{
    const struct http_limits *limits = &c->loop->http->limits;
    struct http_request *r = c->request;

    if (!client_flush(c))
        return false;
    request_finish(c);
    if (r->response.stream != NULL && !c->socket.is_half_closed) {
        stream_begin(c); /* it stays in flight */
        request_release(c);
        return true;
    }
    atomic_fetch_sub(&c->loop->http->in_flight, 1);
    TAILQ_REMOVE(&c->loop->clients->all, c, link);
    TAILQ_INSERT_TAIL(&c->loop->clients->all, c, link);
    if (!r->body.is_whole) /* a body that was refused may pause for as long as one that is wanted */
        begin_lingering(c, limits->stall_ms);
    else if (r->response.closes)
        begin_lingering(c, limits->linger_ms);
    else
        http1_await_next(c);
    return true;
}

static bool go_on_streaming(struct client *c)
{
    if (!client_flush(c))
        return false;
    if (stream_request_more(c->stream))
        return false;
    stream_end(c);
    atomic_fetch_sub(&c->loop->http->in_flight, 1);
    begin_lingering(c, c->loop->http->limits.linger_ms);
    return true;
}

static bool go_on_http2(struct client *c)
{
    if (http2_advance(c))
        return false;
    leave_http2(c);
    return true;
}

static bool go_on_lingering(struct client *c)
{
    struct clients *all = c->loop->clients;
    int received = client_receive(c, all->scratch, sizeof all->scratch);

    if (received < 0)
        client_close(c);
    return received > 0;
}

static bool go_on_closed(struct client *c)
{
    if (c->relay != NULL)
        relay_advance(c->relay);
    if (c->relay != NULL)
        return false;
    request_finish(c);
    request_release(c);
    certificate_free(c->certificate);
    c->certificate = NULL;
    c->state = CLIENT_FREED;
    if (c->socket.injection != NULL)
        c->socket.injection->ended(c->socket.injection->owner);
    loop_free_later(c->loop, &c->garbage, c);
    return false;
}

static bool go_on(struct client *c)
{
    switch (c->state) {
    case CLIENT_RECEIVING:
        return go_on_receiving(c);
    case CLIENT_DEFERRED:
        request_advance(c);
        return c->state != CLIENT_DEFERRED;
    case CLIENT_RELAYING:
        relay_advance(c->relay);
        return c->state != CLIENT_RELAYING;
    case CLIENT_RESPONDED:
        return go_on_responded(c);
    case CLIENT_STREAMING:
        return go_on_streaming(c);
    case CLIENT_HTTP2:
        return go_on_http2(c);
    case CLIENT_LINGERING:
        return go_on_lingering(c);
    case CLIENT_CLOSED:
        return go_on_closed(c);
    case CLIENT_HANDLING:
    case CLIENT_QUEUED:
    case CLIENT_LENT:
    case CLIENT_FREED:
        break;
    }
    return false;
}

void client_advance(struct client *c)
{
    for (unsigned step = 0; step < LOOP_CLIENT_STEPS_MAX; step++)
        if (!go_on(c))
            return;
    (void)loop_poll(c->loop, c->socket.fd, &c->source); /* it goes on in the next iteration */
}

/* A client's connection: receives requests, runs their handlers, sends the answers in order.
 *
 * - A handler runs when the body has been received, or 64 KB of it: so a slow sender holds no
 *   worker. A long body, or one that the client announces with "Expect: 100-continue", goes to a
 *   worker piece by piece.
 * - The next request waits until the client has read the answer before.
 * - After its last answer a connection is closed for output and read on for a moment. To close it
 *   while the client is still sending would reset it, and the client might never see the answer. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/check.h"
#include "front/loop.h"
#include "front/routes.h"
#include "net/socket.h"

#define HEAD_MAX       16384
#define INPUT_FIRST    1000       /* bytes: most requests fit */
#define SPARES_MAX     256        /* exchanges kept for the next requests */
#define TLS_HANDSHAKE  0x16       /* first byte of a client's record [RFC 8446, 5.1] */
#define STEPS_MAX      100        /* two or three a request; then others have their turn */
#define GATHERED_ALL   (1U << 28) /* bytes of all clients' bodies together, about */
#define GATEWAY_SHARES 16         /* few clients send large values at a time */

/* ---- the socket ---- */

/* The first byte says whether a client speaks TLS. */
static void detect_tls(struct loop *l, struct client *c)
{
    uint8_t first = 0;

    if (c->begun || recv(c->fd, &first, 1, MSG_PEEK) != 1 || first != TLS_HANDSHAKE)
        return;
    pthread_mutex_lock(&l->http->lock);
    c->tls = tls_accept(l->http->tls, c->fd);
    pthread_mutex_unlock(&l->http->lock);
}

/* As tls_read. */
static int receive_plain(struct client *c, void *data, size_t size)
{
    ssize_t n = recv(c->fd, data, size, 0);

    /* Less than asked for: the next byte is announced by an event, but the end may have been. */
    c->readable = n == (ssize_t)size || (n > 0 && c->half_closed) || (n < 0 && errno == EINTR);
    if (n > 0)
        return (int)n;
    return n < 0 && (errno == EAGAIN || errno == EINTR) ? ERR_TIMEOUT : ERR_CLOSED;
}

static int receive_tls(struct client *c, void *data, size_t size)
{
    int n = tls_read(c->tls, data, size);

    c->readable = n > 0; /* only ERR_TIMEOUT says that the next byte is announced by an event */
    return n;
}

int client_receive(struct loop *l, struct client *c, void *data, size_t size)
{
    int n;

    if (c->ended)
        return ERR_CLOSED;
    if (!c->readable)
        return 0;
    n = c->tls != NULL ? receive_tls(c, data, size) : receive_plain(c, data, size);
    if (n == ERR_TIMEOUT)
        return 0;
    c->ended = n < 0;
    if (c->ended)
        return ERR_CLOSED;
    c->received += (uint64_t)n;
    c->progress_ms = l->now;
    return n;
}

/* Sends without waiting; 0 if the socket takes nothing, or is dead and will tell by an event. */
static size_t send_now(struct client *c, const uint8_t *data, size_t size, uint64_t now)
{
    ssize_t n = 0;

    if (c->tls != NULL)
        n = tls_write(c->tls, data, size);
    else if (c->fd >= 0)
        n = send(c->fd, data, size, MSG_NOSIGNAL);
    if (n <= 0)
        return 0;
    c->progress_ms = now;
    return (size_t)n;
}

void client_queue(struct loop *l, struct client *c, const void *data, size_t size)
{
    bytes_append(&c->output, data, size);
    l->buffered += size;
}

void client_write(struct loop *l, struct client *c, const void *data, size_t size)
{
    size_t sent = c->output.size == 0 ? send_now(c, data, size, l->now) : 0;

    if (sent < size && c->state != CLIENT_GONE)
        client_queue(l, c, (const uint8_t *)data + sent, size - sent);
}

bool client_send(struct client *c, uint64_t now)
{
    while (c->sent < c->output.size) {
        size_t n = send_now(c, c->output.data + c->sent, c->output.size - c->sent, now);

        if (n == 0)
            return false;
        c->sent += n;
    }
    return true;
}

static void drop_output(struct loop *l, struct client *c)
{
    l->buffered -= c->output.size;
    bytes_clear(&c->output);
    c->sent = 0;
}

bool client_flush(struct loop *l, struct client *c)
{
    if (!client_send(c, l->now))
        return false;
    if (c->sent > 0)
        drop_output(l, c);
    return true;
}

/* ---- beginning and end ---- */

static void on_event(struct loop *l, struct watched *w, uint32_t events)
{
    struct client *c = (struct client *)w;

    if (c->state == CLIENT_PUSHING) { /* noted for the time when it is back */
        c->half_closed = c->half_closed || (events & (EPOLLERR | EPOLLHUP | EPOLLRDHUP)) != 0;
        c->readable = true;
    }
    if (c->state == CLIENT_GONE || c->state == CLIENT_PUSHING)
        return;
    if ((events & (EPOLLERR | EPOLLHUP)) != 0 ||
        ((events & EPOLLRDHUP) != 0 && (c->watcher != NULL || (c->state == CLIENT_RUNNING && c->x->waits)))) {
        client_close(l, c);
        return;
    }
    if (l->http->speaks_tls && c->tls == NULL)
        detect_tls(l, c);
    /* A handshake may wait for output. */
    c->readable = c->readable || (events & (EPOLLIN | EPOLLRDHUP)) != 0 || c->tls != NULL;
    c->half_closed = (events & EPOLLRDHUP) != 0;
    client_advance(l, c);
}

void client_accept(struct loop *l, const struct listener *from, int fd)
{
    struct client *c = xcalloc(1, sizeof *c + (users_in_use() ? ADDRESS_MAX : 1));

    if (users_in_use())
        socket_peer(fd, c->address);
    c->watched.ready = on_event;
    c->loop = l;
    c->listener = from;
    c->fd = fd;
    c->progress_ms = l->now;
    bytes_init(&c->output, SIZE_MAX / 2);
    TAILQ_INSERT_TAIL(&l->clients, c, link);
    atomic_fetch_add(&l->http->clients, 1);
    if (!loop_watch(l, fd, &c->watched))
        client_close(l, c);
}

static void free_exchange(struct exchange *x)
{
    bytes_clear(&x->head);
    bytes_clear(&x->input);
    call_free(x->call);
    free(x);
}

/* Idle connections have no exchange: thousands of them share a few. */
static void release_exchange(struct loop *l, struct client *c)
{
    struct exchange *x = c->x;

    c->x = NULL;
    if (x == NULL)
        return;
    if (l->spare_count == SPARES_MAX || x->input.capacity > SMALL_MAX) {
        free_exchange(x);
        return;
    }
    bytes_reset(&x->input);
    x->next = l->spares;
    l->spares = x;
    l->spare_count++;
}

static struct exchange *take_exchange(struct loop *l)
{
    struct exchange *x = l->spares;

    if (x == NULL) {
        x = xcalloc(1, sizeof *x);
        x->call = call_new(x, exchange_call_ended, &l->self->value);
        bytes_init(&x->head, HEAD_MAX);
        bytes_init(&x->input, SIZE_MAX / 2);
        return x;
    }
    l->spares = x->next;
    l->spare_count--;
    return x;
}

void client_free_spares(struct loop *l)
{
    while (l->spares != NULL)
        free_exchange(take_exchange(l));
}

static void free_if_idle(struct loop *l, struct client *c)
{
    if (c->relay != NULL)
        return;
    release_exchange(l, c);
    loop_free_later(l, &c->watched);
}

static void stop_request(struct loop *l, struct client *c)
{
    if (c->state == CLIENT_RUNNING && c->x->then != NULL)
        call_abandon(l, c->x->call);
    else if (c->state == CLIENT_RUNNING && c->relay == NULL && LIST_EMPTY(&c->rpcs))
        STAILQ_REMOVE(&l->waiting, c, client, waiting);
    grpc_end(c);
    if (c->is_woken)
        LIST_REMOVE(c, woken);
    if (c->watcher != NULL)
        watch_end(l, c);
    if (c->relay != NULL)
        atomic_store(&c->x->abandoned, true);
    if (c->state == CLIENT_RUNNING || c->state == CLIENT_ANSWERED)
        atomic_fetch_sub(&l->http->in_flight, 1);
}

void client_close(struct loop *l, struct client *c)
{
    stop_request(l, c);
    c->state = CLIENT_GONE;
    tls_free(c->tls);
    c->tls = NULL;
    loop_close(l, c->fd);
    c->fd = -1;
    TAILQ_REMOVE(&l->clients, c, link);
    atomic_fetch_sub(&l->http->clients, 1);
    drop_output(l, c);
    client_advance(l, c);
}

/* A close with unread input resets the connection, and the client may lose the answer. */
static void linger(struct loop *l, struct client *c)
{
    c->state = CLIENT_LINGERING;
    c->began_ms = c->progress_ms = l->now;
    if (c->tls != NULL)
        tls_finish(c->tls);
    shutdown(c->fd, SHUT_WR);
}

/* True: there may be more. */
static bool discard_input(struct loop *l, struct client *c)
{
    int n = client_receive(l, c, l->room, sizeof l->room);

    if (n < 0)
        client_close(l, c);
    return n > 0;
}

/* ---- receiving a request ---- */

static void begin_request(struct loop *l, struct client *c)
{
    struct exchange *x = c->x;

    *x = (struct exchange){.http = l->http,
                           .listener = c->listener,
                           .worker = l->self,
                           .client = c,
                           .call = x->call,
                           .head = x->head,
                           .input = x->input};
    bytes_reset(&x->head);
    x->plain = l->http->speaks_tls && c->tls == NULL;
    c->chunks = (struct chunks){0};
    c->began_ms = l->now;
    c->received = c->x->input.size;
    c->looked = 0;
    if (memcmp(c->x->input.data, "\r\n", 2) == 0) /* is ignored [RFC 9112 2.2] */
        bytes_consume(&c->x->input, 2);
    c->begun = c->x->input.size > 0;
}

/* Whether the head is there, or too long. It moves to c->x->head. */
static bool take_head(struct client *c)
{
    const char *text = (const char *)c->x->input.data;
    size_t size = head_find_end(text, c->x->input.size, &c->looked);

    if (c->x->input.size > 0 && (text[0] < 'A' || text[0] > 'Z'))
        return !head_refuse(c->x, 400, "a request begins with a method, such as GET");
    if (size > HEAD_MAX || (size == 0 && c->x->input.size > HEAD_MAX))
        return !head_refuse(c->x, 431, "the request line and headers are longer than 16384 bytes");
    if (size == 0)
        return false;
    bytes_reset(&c->x->head);
    bytes_append(&c->x->head, c->x->input.data, size);
    bytes_consume(&c->x->input, size);
    (void)head_parse(c->x, (char *)c->x->head.data, size);
    return true;
}

/* Decodes the chunks that have come, in place: x->input is the body so far, and what follows. */
static bool take_chunks(struct client *c, uint64_t enough)
{
    uint8_t *raw = c->x->input.data + c->x->body.size;
    size_t size = c->x->input.size - c->x->body.size, used = 0;
    size_t decoded = chunks_decode(&c->chunks, raw, size, &used);

    memmove(raw + decoded, raw + used, size - used);
    c->x->input.size -= used - decoded;
    c->x->body = view_of(c->x->input.data, c->x->body.size + decoded);
    c->x->body_taken = c->chunks.state == CHUNKS_DONE;
    if (c->chunks.state == CHUNKS_MALFORMED)
        atomic_store(&c->x->ended, BODY_MALFORMED);
    return c->x->body_taken || c->x->body.size > enough;
}

/* Whether there is enough of the body to run the handler. */
static bool take_body(struct loop *l, struct client *c)
{
    struct exchange *x = c->x;
    uint64_t share = GATHERED_ALL / atomic_load(&l->http->clients), most = share < GATHERED_MAX ? share : GATHERED_MAX,
             enough = l->http->max_value_size < most ? l->http->max_value_size : most;

    if (x->fault != NULL)
        return true;
    /* No worker takes the rest of a request of etcd's API, whose values are in base64. */
    if (gateway_has(x)) {
        enough = MIN(2 * rpc_request_max(l->http), GATEWAY_SHARES * share);
        if (x->expects && x->content_length <= enough)
            client_write(l, c, HTTP_CONTINUE, strlen(HTTP_CONTINUE));
        x->expects = false;
    }
    if (x->chunked)
        return take_chunks(c, enough) || x->expects || x->ended != BODY_MORE;
    x->body_taken = c->x->input.size >= x->content_length;
    x->body = view_of(c->x->input.data, x->body_taken ? (size_t)x->content_length : c->x->input.size);
    return x->body_taken || x->expects || x->content_length > enough;
}

static size_t wanted(const struct client *c)
{
    if (c->begun && c->x->head.size > 0 && c->x->content_length > c->x->input.size)
        return (size_t)c->x->content_length - c->x->input.size;
    return c->x->input.capacity > c->x->input.size ? c->x->input.capacity - c->x->input.size : INPUT_FIRST;
}

/* The rest does not come: the handler runs with what there is. */
static bool break_off(struct client *c, enum body_end why)
{
    atomic_store(&c->x->ended, why);
    c->x->body.data = c->x->input.data; /* there was room made for more */
    if (c->x->head.size == 0)
        head_refuse(c->x, why == BODY_TIMEOUT ? 408 : 400, "the head of the request is incomplete");
    return true;
}

static bool is_http2(const struct client *c)
{
    return c->begun && c->x->head.size == 0 && !c->x->plain && c->listener->routes == &raftd_routes &&
           view_starts_with(bytes_view(&c->x->input), view_of_text("PRI * HTTP/2.0\r\n"));
}

static void begin_http2(struct loop *l, struct client *c)
{
    c->state = CLIENT_HTTP2;
    if (!grpc_begin(c, bytes_view(&c->x->input))) {
        grpc_end(c);
        linger(l, c);
    }
    release_exchange(l, c);
}

/* Whether a request is ready for its handler. */
static bool receive(struct loop *l, struct client *c)
{
    for (;;) {
        size_t size;
        int n;

        if (c->x == NULL)
            c->x = take_exchange(l);
        if (c->x->input.size > 1 && !c->begun)
            begin_request(l, c);
        if (is_http2(c) || (c->begun && (c->x->head.size > 0 || take_head(c)) && take_body(l, c)))
            return true;
        size = wanted(c);
        n = client_receive(l, c, bytes_reserve(&c->x->input, size), size);
        if (n == 0 && !c->begun && c->x->input.size == 0)
            release_exchange(l, c);
        if (n == 0)
            return false;
        if (n < 0 && !c->begun) {
            client_close(l, c);
            return false;
        }
        if (n < 0)
            return break_off(c, BODY_MALFORMED);
        c->x->input.size += (size_t)n;
    }
}

/* ---- answering it ---- */

void client_handled(struct loop *l, struct client *c)
{
    struct exchange *x = c->x;

    if (x->to_worker) {
        relay_begin(l, c);
    } else if (x->status != 0) {
        exchange_close(x);
        c->state = CLIENT_ANSWERED;
    }
}

static void run(struct loop *l, struct client *c)
{
    c->state = CLIENT_RUNNING;
    c->taken = c->x->body.size;
    /* Before the stage is looked at: http_drain does it in the opposite order. */
    atomic_fetch_add(&l->http->in_flight, 1);
    atomic_store(&l->http->last_arrival_ms, l->now);
    exchange_serve(c->x);
    client_handled(l, c);
}

/* The answer has been sent. */
static void end_request(struct loop *l, struct client *c)
{
    struct exchange *x = c->x;

    if (x->watches && !c->half_closed) {
        watch_begin(l, c);
        release_exchange(l, c);
        c->state = CLIENT_WATCHING;
        return;
    }
    atomic_fetch_sub(&l->http->in_flight, 1);
    TAILQ_REMOVE(&l->clients, c, link);
    TAILQ_INSERT_TAIL(&l->clients, c, link);
    c->begun = false;
    if (x->close || !x->body_taken) {
        linger(l, c);
        return;
    }
    bytes_consume(&c->x->input, c->taken);
    if (c->x->input.size == 0)
        release_exchange(l, c);
    c->state = CLIENT_RECEIVING;
}

void client_advance(struct loop *l, struct client *c)
{
    for (unsigned step = 0; step < STEPS_MAX; step++) {
        switch (c->state) {
        case CLIENT_RECEIVING:
            if (!receive(l, c))
                return;
            (is_http2(c) ? begin_http2 : run)(l, c);
            break;
        case CLIENT_RUNNING:
            if (c->relay != NULL)
                relay_advance(l, c->relay);
            else if (!LIST_EMPTY(&c->rpcs))
                gateway_advance(l, c);
            if (c->state == CLIENT_RUNNING)
                return;
            break;
        case CLIENT_ANSWERED:
            if (!client_flush(l, c))
                return;
            end_request(l, c);
            break;
        case CLIENT_WATCHING:
            if (!client_flush(l, c) || watch_resume(l, c->watcher))
                return;
            watch_end(l, c);
            linger(l, c);
            break;
        case CLIENT_PUSHING:
            return;
        case CLIENT_HTTP2:
            if (grpc_advance(l, c))
                return;
            grpc_end(c);
            linger(l, c);
            break;
        case CLIENT_LINGERING:
            if (!discard_input(l, c))
                return;
            break;
        case CLIENT_GONE:
            if (c->relay != NULL)
                relay_advance(l, c->relay);
            free_if_idle(l, c);
            return;
        }
    }
    (void)loop_watch(l, c->fd, &c->watched); /* goes on in the next turn */
}

void client_wake(struct loop *l, struct client *c)
{
    if (!c->is_woken)
        LIST_INSERT_HEAD(&l->woken, c, woken);
    c->is_woken = true;
}

/* ---- time ---- */

static void cut(struct loop *l, struct client *c)
{
    const struct linger reset = {.l_onoff = 1}; /* else the kernel keeps the unread answer */

    (void)setsockopt(c->fd, SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
    atomic_fetch_add(&l->http->cut, 1);
    client_close(l, c);
}

/* Whether the client sends a request too slowly, or not at all. */
static bool is_late(const struct loop *l, const struct client *c, uint64_t stall_ms)
{
    return l->now >= c->progress_ms + stall_ms || l->now >= c->began_ms + l->http->limits.body_ms + c->received / 64;
}

/* A refused body may pause as long as one that is wanted. */
static bool has_lingered(const struct loop *l, const struct client *c)
{
    const struct http_limits *limits = &l->http->limits;
    unsigned pause_ms = c->x != NULL && !c->x->body_taken ? limits->stall_ms : limits->linger_ms;

    return l->now >= c->progress_ms + pause_ms || l->now >= c->began_ms + limits->body_ms;
}

void client_tick(struct loop *l, struct client *c)
{
    const struct http_limits *limits = &l->http->limits;
    uint64_t stall_ms = STAILQ_EMPTY(&l->waiting) ? limits->stall_ms : limits->idle_ms;
    uint64_t idle_ms = c->state != CLIENT_PUSHING ? l->now - c->progress_ms : 0;
    bool streams = c->watcher != NULL || !LIST_EMPTY(&c->rpcs);

    /* The kernel reports room only when a third of its buffer is free, which can take a slow reader
     * longer than stall_ms. The buffer of a watch is small (UNSENT_BYTES). */
    if (c->output.size > 0 && c->watcher == NULL)
        client_wake(l, c);
    if (c->state == CLIENT_LINGERING && has_lingered(l, c)) {
        client_close(l, c);
    } else if (!rpcs_tick(l, &c->rpcs) ||
               (c->output.size > 0 && idle_ms >= (streams ? limits->watch_stall_ms : stall_ms))) {
        cut(l, c);
    } else if (c->state == CLIENT_HTTP2) {
        if (atomic_load(&l->http->stage) != HTTP_SERVING || (!streams && idle_ms >= limits->keep_alive_ms))
            grpc_go_away(l, c);
    } else if (c->watcher != NULL) {
        watch_tick(l, c->watcher);
    } else if (c->relay != NULL && relay_awaits_client(c->relay) && is_late(l, c, stall_ms)) {
        relay_give_up(l, c->relay);
    } else if (c->state == CLIENT_RECEIVING && !c->begun) {
        if (idle_ms >= limits->keep_alive_ms)
            client_close(l, c);
    } else if (c->state == CLIENT_RECEIVING && is_late(l, c, limits->stall_ms)) {
        break_off(c, BODY_TIMEOUT);
        run(l, c);
        client_advance(l, c);
    }
}

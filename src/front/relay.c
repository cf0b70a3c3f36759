#include "front/relay.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/check.h"
#include "base/chunks.h"
#include "front/http1.h"
#include "front/worker_queue.h"
#include "front/workers.h"

/* The way of the body from the client to the worker. */
struct upload {
    struct bytes piece; /* the worker's socket has taken `sent` bytes of it */
    size_t sent;
    uint64_t left;   /* of a body with a Content-Length: bytes that have not been received */
    bool has_more;   /* more is to come from the client */
    bool is_blocked; /* the worker did not take the last piece at once */
    bool is_over;    /* the worker has been shown the end, or needs none */
};

struct relay {
    struct relays *all;
    struct client *client;
    int fd; /* -1: the relay has ended */
    bool may_read;
    struct upload upload;
    struct bytes next_request; /* what the client has sent after a body in chunks */
    struct event_source source;
    struct garbage garbage;
    LIST_ENTRY(relay) link;
    bool awaits_retry;
    TAILQ_ENTRY(relay) retry;
};

struct relays {
    struct loop *loop;
    LIST_HEAD(relay_list, relay) open;
    TAILQ_HEAD(relay_retries, relay) retries; /* the oldest first */
    uint64_t next_retry_ms;
    struct worker_queue queue;
};

static void connect_queued(struct relays *all);

struct relays *relays_new(struct loop *l)
{
    struct relays *all = xcalloc(1, sizeof *all);

    all->loop = l;
    TAILQ_INIT(&all->retries);
    worker_queue_init(&all->queue, l->http->worker_count);
    return all;
}

void relays_free(struct relays *all)
{
    CHECK(LIST_EMPTY(&all->open));
    free(all);
}

bool relay_is_contended(const struct client *c)
{
    const struct tenant *t = c->relay != NULL ? c->queued_for : c->tenant;

    return worker_queue_least_share(&c->loop->relays->queue) <= t->workers;
}

static void return_worker(struct relays *all, struct client *c)
{
    worker_queue_done(&all->queue, c->queued_for);
    tenants_free_if_unused(&all->loop->clients->tenants, c->queued_for);
    atomic_store(&all->loop->http->busy_workers, all->queue.busy);
}

/* ---- the body, to the worker ---- */

static void end_body(struct relay *r, enum body_end why)
{
    atomic_store(&r->client->request->shared.body_end, why);
    r->upload.has_more = false;
}

static void take_chunks(struct relay *r, uint8_t *input, size_t size)
{
    struct chunks *chunks = &r->client->arrival.chunks;
    size_t used = 0;

    bytes_append(&r->upload.piece, input, chunks_decode(chunks, input, size, &used));
    bytes_append(&r->next_request, input + used, size - used);
    if (chunks->state == CHUNKS_MALFORMED)
        end_body(r, BODY_BROKEN);
    else if (chunks->state == CHUNKS_DONE)
        end_body(r, BODY_COMPLETE);
}

static void take_bytes(struct relay *r, const uint8_t *input, size_t size)
{
    bytes_append(&r->upload.piece, input, size);
    r->upload.left -= size;
    if (r->upload.left == 0)
        end_body(r, BODY_COMPLETE);
}

/* Replaces the piece, which is sent, by the next one. False: nothing has come yet. */
static bool receive_piece(struct relay *r)
{
    struct clients *clients = r->all->loop->clients;
    const bool is_chunked = r->client->request->head.fields.is_chunked;
    const size_t size = is_chunked ? sizeof clients->scratch : MIN(r->upload.left, sizeof clients->scratch);
    const int received = client_receive(r->client, clients->scratch, size);

    bytes_reset(&r->upload.piece);
    r->upload.sent = 0;
    if (received == 0)
        return false;
    if (received < 0)
        end_body(r, BODY_BROKEN);
    else if (is_chunked)
        take_chunks(r, clients->scratch, (size_t)received);
    else
        take_bytes(r, clients->scratch, (size_t)received);
    return true;
}

/* False: the worker takes no more at present. */
static bool send_piece(struct relay *r)
{
    struct upload *u = &r->upload;

    while (u->sent < u->piece.size) {
        ssize_t sent = send(r->fd, u->piece.data + u->sent, u->piece.size - u->sent, MSG_NOSIGNAL);

        if (sent <= 0) {
            u->is_blocked = true;
            return false;
        }
        if (u->is_blocked) { /* the time that the worker took does not count against the client */
            r->client->socket.progress_ms = r->all->loop->now_ms;
            r->client->arrival.began_ms = r->all->loop->now_ms;
        }
        u->is_blocked = false;
        u->sent += (size_t)sent;
    }
    return true;
}

static bool body_is_wanted(const struct relay *r)
{
    const bool is_response_sent = atomic_load(&r->client->request->shared.status) != 0;

    return !is_response_sent && r->client->state != CLIENT_CLOSED;
}

/* Sends what there is of the body, and closes this side after its last byte. */
static void send_body(struct relay *r)
{
    struct upload *u = &r->upload;

    if (!body_is_wanted(r)) {
        u->has_more = false;
        u->sent = u->piece.size;
    }
    for (;;) {
        if (!send_piece(r))
            return;
        if (!u->has_more)
            break;
        if (!receive_piece(r))
            return;
    }
    if (!u->is_over)
        shutdown(r->fd, SHUT_WR);
    u->is_over = true;
}

bool relay_awaits_client(const struct relay *r)
{
    return r->upload.has_more && r->upload.sent == r->upload.piece.size;
}

void relay_give_up(struct relay *r)
{
    end_body(r, BODY_TIMED_OUT);
    send_body(r);
}

/* ---- retries ---- */

bool relay_schedule_retry(struct relay *r)
{
    if (r->awaits_retry)
        return false;
    TAILQ_INSERT_TAIL(&r->all->retries, r, retry);
    r->awaits_retry = true;
    return true;
}

static void cancel_retry(struct relay *r)
{
    if (r->awaits_retry)
        TAILQ_REMOVE(&r->all->retries, r, retry);
    r->awaits_retry = false;
}

uint64_t relays_due_us(const struct relays *all)
{
    return TAILQ_EMPTY(&all->retries) ? LOOP_NEVER : 1000 * all->next_retry_ms;
}

void relays_retry_next(struct relays *all)
{
    struct relay *r = TAILQ_FIRST(&all->retries);

    if (r == NULL || all->loop->now_ms < all->next_retry_ms)
        return;
    all->next_retry_ms = all->loop->now_ms + RELAY_RETRY_INTERVAL_MS;
    cancel_retry(r);
    client_wake(r->client);
}

/* ---- the response, to the client ---- */

static void end_relay(struct relay *r)
{
    struct relays *all = r->all;
    struct client *c = r->client;

    loop_close(all->loop, r->fd);
    r->fd = -1;
    if (!atomic_load(&c->request->shared.is_served)) { /* so the client gets no response */
        workers_withdraw(all->loop->http->workers, c->request);
        c->request->response.closes = true;
    }
    return_worker(all, c);
    bytes_append(&c->request->input, r->next_request.data, r->next_request.size);
    bytes_clear(&r->next_request);
    bytes_clear(&r->upload.piece);
    cancel_retry(r);
    LIST_REMOVE(r, link);
    loop_free_later(all->loop, &r->garbage, r);
    c->relay = NULL;
    if (c->state == CLIENT_RELAYING)
        c->state = CLIENT_RESPONDED;
    connect_queued(all);
}

static void pass_response_on(struct relay *r)
{
    struct clients *clients = r->all->loop->clients;

    for (unsigned pieces = 0; r->may_read && client_flush(r->client); pieces++) {
        if (pieces == RELAY_PIECES_MAX && loop_poll(r->all->loop, r->fd, &r->source)) {
            r->may_read = false; /* it goes on in the next iteration */
            return;
        }

        const ssize_t received = recv(r->fd, clients->scratch, sizeof clients->scratch, 0);
        if (received > 0) {
            client_write(r->client, view_of(clients->scratch, (size_t)received));
        } else if (received < 0 && errno == EAGAIN) {
            r->may_read = false;
        } else {
            end_relay(r);
            return;
        }
    }
}

void relay_advance(struct relay *r)
{
    send_body(r);
    pass_response_on(r);
}

void relay_abandon(struct client *c)
{
    if (c->state == CLIENT_QUEUED)
        worker_queue_remove(&c->loop->relays->queue, c);
    else
        atomic_store(&c->request->shared.is_abandoned, true);
}

void relays_end_all(struct relays *all)
{
    while (!LIST_EMPTY(&all->open)) {
        struct client *c = LIST_FIRST(&all->open)->client;

        CHECK(c->state == CLIENT_CLOSED);
        atomic_store(&c->request->shared.is_served, true); /* no worker is left to take it */
        end_relay(c->relay);
        client_advance(c);
    }
}

/* ---- the beginning ---- */

static void on_event(void *relay, uint32_t events)
{
    struct relay *r = relay;

    if (r->fd < 0)
        return; /* an earlier event of this iteration has ended it */
    if ((events & ~(uint32_t)EPOLLOUT) != 0)
        r->may_read = true;
    client_advance(r->client);
}

static struct relay *relay_new(struct relays *all, struct client *c)
{
    struct http_request *request = c->request;
    struct relay *r = xcalloc(1, sizeof *r);

    r->all = all;
    r->client = c;
    r->source = (struct event_source){.ready = on_event, .owner = r};
    bytes_init(&r->upload.piece, BYTES_NO_LIMIT);
    bytes_init(&r->next_request, BYTES_NO_LIMIT);
    if (request->body.is_whole)
        atomic_store(&request->shared.body_end, BODY_COMPLETE);
    if (!request->head.fields.is_chunked)
        r->upload.left = request->head.fields.content_length - request->body.received.size;
    r->upload.has_more = atomic_load(&request->shared.body_end) == BODY_NOT_ENDED;
    /* Without an upload the worker closes first, so that no port stays in TIME_WAIT. */
    r->upload.is_over = request->body.is_whole;
    return r;
}

/* False: there is no descriptor for it. */
static bool connect_relay(struct relay *r)
{
    struct loop *l = r->all->loop;

    r->fd = workers_connect(l->http->workers, r->client->request, &r->upload.piece);
    if (r->fd < 0)
        return false;
    if (loop_poll(l, r->fd, &r->source))
        return true;
    close(r->fd);
    workers_withdraw(l->http->workers, r->client->request);
    r->client->request->response.closes = true;
    return false;
}

static void give_to_worker(struct relays *all, struct client *c)
{
    struct relay *r = relay_new(all, c);

    if (!connect_relay(r)) {
        bytes_clear(&r->upload.piece);
        free(r);
        return_worker(all, c);
        request_run(c, c->request->protocol->refuse_busy);
        return;
    }
    atomic_store(&all->loop->http->busy_workers, all->queue.busy);
    LIST_INSERT_HEAD(&all->open, r, link);
    c->relay = r;
    c->state = CLIENT_RELAYING;
}

void relay_begin(struct client *c)
{
    struct relays *all = c->loop->relays;

    CHECK(c->state == CLIENT_HANDLING);
    c->state = CLIENT_QUEUED;
    worker_queue_add(&all->queue, c, c->request->standing);
    connect_queued(all);
}

void relay_refuse(struct client *c)
{
    CHECK(c->state == CLIENT_QUEUED);
    worker_queue_remove(&c->loop->relays->queue, c);
    request_run(c, c->request->protocol->refuse_busy);
}

static void connect_queued(struct relays *all)
{
    while (!atomic_load(&all->loop->stopping)) {
        struct client *c = worker_queue_take(&all->queue);

        if (c == NULL)
            return;
        give_to_worker(all, c);
        client_wake(c);
    }
}

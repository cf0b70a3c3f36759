/* Passes requests to worker threads, each over a connection of its own, and their answers to the
 * clients, byte for byte.
 *
 * The worker finds the request's head, and what has come of its body, in the exchange. The
 * connection carries the rest of the body, without chunks, until the loop ends its side; x->ended
 * then says why. The answer ends when the worker closes the connection. A client that reads slowly
 * slows down its worker alone. */
#include <errno.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/check.h"
#include "front/loop.h"

struct relay {
    struct watched watched;
    LIST_ENTRY(relay) link;
    struct client *client;
    int fd;
    bool readable;
    bool uploading;      /* more of the body will come */
    bool complete;       /* all of it has been sent */
    bool blocked;        /* the worker has not taken what was sent before */
    struct bytes upload; /* not accepted by the socket yet: from `sent` on */
    size_t sent;
    struct bytes rest; /* what the client sent behind a body in chunks */
    uint64_t left;     /* of a body with a Content-Length */
};

static void on_event(struct loop *l, struct watched *w, uint32_t events)
{
    struct relay *r = (struct relay *)w;

    if (r->fd < 0)
        return;
    r->readable = r->readable || (events & ~(uint32_t)EPOLLOUT) != 0;
    client_advance(l, r->client);
}

/* ---- the body, to the worker ---- */

static void end_body(struct relay *r, enum body_end why)
{
    atomic_store(&r->client->x->ended, why);
    r->uploading = false;
}

bool relay_awaits_client(const struct relay *r)
{
    return r->uploading && r->sent == r->upload.size;
}

/* Receives the next piece into r->upload. False: there is none at present. */
static bool receive_piece(struct loop *l, struct relay *r)
{
    struct client *c = r->client;
    size_t size = c->x->chunked || r->left > sizeof l->room ? sizeof l->room : (size_t)r->left, used = 0;
    int n = client_receive(l, c, l->room, size);

    if (n == 0)
        return false;
    if (n < 0) {
        end_body(r, BODY_MALFORMED);
        return true;
    }
    size = (size_t)n;
    if (c->x->chunked) {
        size = chunks_decode(&c->chunks, l->room, (size_t)n, &used);
        bytes_append(&r->rest, l->room + used, (size_t)n - used);
    } else {
        r->left -= size;
    }
    bytes_append(&r->upload, l->room, size);
    if (c->chunks.state == CHUNKS_MALFORMED)
        end_body(r, BODY_MALFORMED);
    else if (c->x->chunked ? c->chunks.state == CHUNKS_DONE : r->left == 0)
        end_body(r, BODY_COMPLETE);
    return true;
}

/* Sends what there is of the body, and ends this side behind its last byte. */
static void send_body(struct loop *l, struct relay *r)
{
    struct client *c = r->client;

    if (atomic_load(&c->x->status) != 0 || c->state == CLIENT_GONE) { /* nobody reads the rest */
        r->uploading = false;
        r->sent = r->upload.size;
    }
    while (r->sent < r->upload.size || r->uploading) {
        ssize_t n;

        if (r->sent == r->upload.size) {
            bytes_reset(&r->upload);
            r->sent = 0;
            if (!receive_piece(l, r))
                return;
            continue;
        }
        n = send(r->fd, r->upload.data + r->sent, r->upload.size - r->sent, MSG_NOSIGNAL);
        if (n > 0 && r->blocked) /* the time that the worker took does not count for the client */
            c->progress_ms = c->began_ms = l->now;
        r->blocked = n <= 0;
        if (n <= 0)
            return;
        r->sent += (size_t)n;
    }
    if (!r->complete)
        shutdown(r->fd, SHUT_WR);
    r->complete = true;
}

void relay_give_up(struct loop *l, struct relay *r)
{
    end_body(r, BODY_TIMEOUT);
    send_body(l, r);
}

/* ---- the answer, to the client ---- */

static void connect_waiting(struct loop *l);

static void end(struct loop *l, struct relay *r)
{
    struct client *c = r->client;

    loop_close(l, r->fd);
    workers_disconnect(l->http->pool, c->x);
    r->fd = -1;
    c->relay = NULL;
    LIST_REMOVE(r, link);
    atomic_fetch_sub(&l->http->working, 1);
    bytes_append(&c->x->input, r->rest.data, r->rest.size);
    bytes_clear(&r->upload);
    bytes_clear(&r->rest);
    loop_free_later(l, &r->watched);
    if (c->state == CLIENT_RUNNING)
        c->state = CLIENT_ANSWERED;
    connect_waiting(l);
}

static void send_answer(struct loop *l, struct relay *r)
{
    while (r->readable && client_flush(l, r->client)) {
        ssize_t n = recv(r->fd, l->room, sizeof l->room, 0);

        if (n > 0) {
            client_write(l, r->client, l->room, (size_t)n);
        } else if (n < 0 && errno == EAGAIN) {
            r->readable = false;
        } else {
            end(l, r);
            return;
        }
    }
}

void relay_advance(struct loop *l, struct relay *r)
{
    send_body(l, r);
    send_answer(l, r);
}

void relay_end_all(struct loop *l)
{
    while (!LIST_EMPTY(&l->relays)) {
        struct client *c = LIST_FIRST(&l->relays)->client;

        atomic_store(&c->x->served, true); /* or no worker ever takes it */
        end(l, c->relay);
        client_advance(l, c);
    }
}

/* ---- beginning ---- */

static void connect_worker(struct loop *l, struct client *c)
{
    struct exchange *x = c->x;
    struct relay *r = xcalloc(1, sizeof *r);

    r->watched.ready = on_event;
    r->client = c;
    r->left = x->content_length - x->body.size;
    bytes_init(&r->upload, SIZE_MAX / 2);
    bytes_init(&r->rest, SIZE_MAX / 2);
    if (x->body_taken)
        atomic_store(&x->ended, BODY_COMPLETE);
    r->complete = x->body_taken; /* the worker ends first, so no port stays in TIME_WAIT */
    r->uploading = atomic_load(&x->ended) == BODY_MORE;
    r->fd = workers_connect(l->http->pool, x, &r->upload);
    if (r->fd >= 0 && loop_watch(l, r->fd, &r->watched)) {
        atomic_fetch_add(&l->http->working, 1);
        LIST_INSERT_HEAD(&l->relays, r, link);
        c->relay = r;
        return;
    }
    if (r->fd >= 0) {
        close(r->fd);
        workers_disconnect(l->http->pool, x);
    }
    bytes_clear(&r->upload);
    free(r);
    exchange_error(x, 503, "busy", "no descriptor is left for this request (ulimit -n)");
    exchange_close(x);
    c->state = CLIENT_ANSWERED;
}

void relay_begin(struct loop *l, struct client *c)
{
    c->x->to_worker = false;
    if (atomic_load(&l->http->working) < l->http->threads)
        connect_worker(l, c);
    else
        STAILQ_INSERT_TAIL(&l->waiting, c, waiting);
}

static void connect_waiting(struct loop *l)
{
    struct client *c;

    while ((c = STAILQ_FIRST(&l->waiting)) != NULL && atomic_load(&l->http->working) < l->http->threads &&
           !atomic_load(&l->stopping)) {
        STAILQ_REMOVE_HEAD(&l->waiting, waiting);
        connect_worker(l, c);
        client_advance(l, c);
    }
}

#include "front/stream.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <sys/sysinfo.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/thread.h"
#include "front/client.h"
#include "front/http_response.h"
#include "front/limits.h"
#include "front/pool.h"
#include "front/stream_private.h"

struct stream {
    struct client *client;
    const struct stream_protocol *protocol;
    void *state;
    bool is_chunked;
    bool is_finished;     /* the last piece has been queued */
    bool client_has_gone; /* while it was lent */
};

/* Clients in CLIENT_LENT. */
struct batch {
    struct job job;
    uint64_t began_ms;
    unsigned count;
    struct client *clients[PUSHER_BATCH_CLIENTS];
};

struct pushers {
    struct pool pool;
    struct batch *open; /* the batch that is being filled; NULL: none is */
};

/* ---- batches ---- */

/* In a pusher. Without yields, p99 of a writer beside the watches is a quarter longer. */
static void send_batch(void *batch)
{
    const struct batch *b = batch;

    for (unsigned i = 0; i < b->count; i++) {
        thread_yield_if_due();
        (void)client_send_output(b->clients[i], b->began_ms);
    }
}

/* In the event loop, which sends whatever no pusher has sent. */
static void take_back(void *batch)
{
    struct batch *b = batch;

    for (unsigned i = 0; i < b->count; i++) {
        struct client *c = b->clients[i];

        CHECK(c->state == CLIENT_LENT);
        c->state = CLIENT_STREAMING;
        if (c->stream->client_has_gone)
            client_close(c);
        else
            client_advance(c);
    }
    free(b);
}

void pushers_send_here(struct pushers *all)
{
    struct batch *b = all->open;

    all->open = NULL;
    if (b != NULL)
        take_back(b);
}

void pushers_send(struct pushers *all)
{
    struct batch *b = all->open;

    if (b == NULL)
        return;
    all->open = NULL;
    pool_add(&all->pool, &b->job);
    if (thread_starts_fail() && pool_withdraw(&all->pool, &b->job))
        take_back(b); /* the event loop is slower, but needs no further thread */
}

static void add_to_batch(struct client *c)
{
    struct pushers *all = c->loop->pushers;

    if (all->open == NULL) {
        all->open = xcalloc(1, sizeof *all->open);
        all->open->job = (struct job){.owner = all->open, .work = send_batch, .done = take_back};
        all->open->began_ms = c->loop->now_ms;
    }
    c->state = CLIENT_LENT;
    all->open->clients[all->open->count++] = c;
    if (all->open->count == PUSHER_BATCH_CLIENTS)
        pushers_send(all);
}

bool pushers_have_capacity(const struct pushers *all)
{
    return all->pool.pending < PUSHER_BATCHES * all->pool.threads_max;
}

struct pushers *pushers_new(struct loop *l)
{
    struct pushers *all = xcalloc(1, sizeof *all);
    const unsigned half_of_processors = (unsigned)get_nprocs() / 2;

    pool_init(&all->pool, "watch-pusher", MAX(half_of_processors, PUSHERS_MIN), l->notifier);
    return all;
}

void pushers_take_back(struct pushers *all)
{
    pool_serve(&all->pool);
}

void pushers_stop(struct pushers *all)
{
    CHECK(all->open == NULL);
    pool_stop(&all->pool);
}

void pushers_free(struct pushers *all)
{
    free(all);
}

/* ---- a stream ---- */

void http_response_continue(struct http_request *r, const struct stream_protocol *protocol)
{
    CHECK(http_response_status(r) != 0);
    CHECK(r->response.closes); /* no request can follow, and the head has said so */
    r->response.stream = protocol;
}

void stream_begin(struct client *c)
{
    struct stream *s = xcalloc(1, sizeof *s);
    const int unsent_max = STREAM_UNSENT_MAX_BYTES;

    CHECK(c->state == CLIENT_RESPONDED);
    (void)setsockopt(c->socket.fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &unsent_max, sizeof unsent_max);
    c->state = CLIENT_STREAMING;
    c->stream = s;
    s->client = c;
    s->protocol = c->request->response.stream;
    s->is_chunked = c->request->response.framing == FRAMING_CHUNKS;
    s->state = s->protocol->begin(c->request, s);
}

bool stream_is_ready(const struct stream *s)
{
    if (s->client->state == CLIENT_LENT || s->is_finished)
        return false;
    return s->client->socket.output.size == 0;
}

static void queue_piece(struct stream *s, struct view piece)
{
    CHECK(stream_is_ready(s));
    if (piece.size == 0)
        return;
    if (s->is_chunked)
        piece = http_chunk(&s->client->loop->http->threads[0].out, piece);
    client_queue(s->client, piece);
}

void stream_send(struct stream *s, struct view piece)
{
    queue_piece(s, piece);
    add_to_batch(s->client);
}

void stream_send_last(struct stream *s, struct view piece)
{
    queue_piece(s, piece);
    if (s->is_chunked)
        client_queue(s->client, view_of_text(HTTP_LAST_CHUNK));
    s->is_finished = true;
    add_to_batch(s->client);
}

void stream_abort(struct stream *s)
{
    CHECK(stream_is_ready(s));
    client_close(s->client);
}

bool stream_request_more(struct stream *s)
{
    if (s->is_finished)
        return false;
    s->protocol->drained(s->state);
    return true;
}

void stream_record_events(struct stream *s, uint32_t events)
{
    if ((events & (EPOLLERR | EPOLLHUP | EPOLLRDHUP)) != 0)
        s->client_has_gone = true;
    s->client->socket.may_read = true; /* for the time when it lingers */
}

void stream_tick(struct stream *s)
{
    s->protocol->tick(s->state);
}

void stream_end(struct client *c)
{
    CHECK(c->state == CLIENT_STREAMING);
    c->stream->protocol->end(c->stream->state);
    free(c->stream);
    c->stream = NULL;
}

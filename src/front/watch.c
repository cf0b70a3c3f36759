/* The stream of a watch, behind its head and its listing (api/listing.c).
 *
 * The event loop makes one piece of a stream at a time, and only when the socket has taken the one
 * before. It serves a few watches in each turn, so that other clients come between them.
 *
 * A send costs several times as much as its piece. So if many watches are due, the event loop lends
 * their sockets to other threads, the pushers, which send in parallel. */
#include <inttypes.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "front/loop.h"
#include "wire/pairs.h"

#define PIECE_BYTES 16384
#define LISTS_MAX   16  /* of changes that the feed looks at in one turn */
#define TURN_US     200 /* for watches in one turn ... */
#define EVENT_US    20  /* ... and for each event of the last one, to keep up with writers */
/* The kernel would take megabytes, and show progress only when a third of them is read. */
#define UNSENT_BYTES 65536

#define PUSH_CLIENTS 32 /* in one job of the pushers; the event loop sends to fewer itself */
#define PUSHES_EACH  4  /* jobs for each pusher, so that none waits for the event loop */
#define YIELD_US     50 /* at least, between two yields of a pusher */

struct watcher {
    struct watch watch; /* first, so that one of the feed is a watcher */
    struct client *client;
    struct user user;
    bool chunked, ends, ended;
    uint64_t revision_at;     /* when {"revision":N} is sent without a change */
    struct pairs_value value; /* of a line that goes on in the next piece ... */
    struct changes *changes;  /* ... and what holds it; NULL: there is no such line */
    struct entry *entry;
    uint8_t prefix[];
};

void watch_begin(struct loop *l, struct client *c)
{
    uint8_t buffer[SERVICE_KEY_MAX];
    struct watcher *w = NULL;
    struct view prefix;

    CHECK(exchange_key(c->x, "prefix", buffer, &prefix));
    c->watcher = w = xcalloc(1, sizeof *w + prefix.size);
    w->watch.prefix = view_of(memcpy(w->prefix, prefix.data, prefix.size), prefix.size);
    w->watch.index = c->x->since;
    w->client = c;
    w->user = c->x->user;
    w->chunked = !c->x->http_1_0;
    w->revision_at = l->now + l->http->limits.revision_ms;
    (void)setsockopt(c->fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &(int){UNSENT_BYTES}, sizeof(int));
    feed_add(&l->feed, &w->watch);
    atomic_store(&l->http->watches, l->feed.count);
}

static void release_value(struct watcher *w)
{
    changes_unref(w->changes);
    entry_unref(w->entry);
    w->changes = NULL;
    w->entry = NULL;
}

void watch_end(struct loop *l, struct client *c)
{
    feed_remove(&l->feed, &c->watcher->watch);
    atomic_store(&l->http->watches, l->feed.count);
    atomic_fetch_sub(&l->http->in_flight, 1);
    release_value(c->watcher);
    free(c->watcher);
    c->watcher = NULL;
}

bool watch_resume(struct loop *l, struct watcher *w)
{
    feed_make_due(&l->feed, &w->watch);
    return !w->ended;
}

void watch_tick(struct loop *l, struct watcher *w)
{
    w->ends = atomic_load(&l->http->stage) != HTTP_SERVING || l->now >= l->followed_at + l->http->limits.leaderless_ms;
    if (w->ends || l->now >= w->revision_at || !users_may(&w->user, RIGHT_READ, w->watch.prefix))
        feed_make_due(&l->feed, &w->watch);
}

static void append_change(struct loop *l, struct watcher *w, const struct key_change *change, struct bytes *out)
{
    pairs_append_head(out, &change->record);
    w->value = (struct pairs_value){.value = change->record.value};
    if (change->kind != KEY_SET) {
        bytes_append_text(out, change->kind == KEY_EXPIRED ? ",\"deleted\":true,\"expired\":true}\n"
                                                           : ",\"deleted\":true}\n");
    } else if (!pairs_append_value(out, &w->value, PIECE_BYTES)) {
        w->changes = changes_ref(l->feed.changes);
        w->entry = change->value_at != 0 ? entry_ref(l->feed.entries[0]) : NULL;
    }
}

/* Returns whether the watch is up to date behind this piece. */
static bool make_piece(struct loop *l, struct watcher *w, uint64_t until, struct bytes *out)
{
    enum feed_step step = FEED_SKIPPED;
    struct key_change change;

    if (w->changes != NULL && pairs_append_value(out, &w->value, PIECE_BYTES))
        release_value(w);
    w->ended = w->changes == NULL && !users_may(&w->user, RIGHT_READ, w->watch.prefix);
    for (bool late = false; out->size < PIECE_BYTES && !late && step != FEED_IDLE && !w->ended;) {
        step = feed_next(&l->feed, &w->watch, &change);
        late = step != FEED_CHANGE && clock_now_us() >= until;
        if (step == FEED_CHANGE) {
            append_change(l, w, &change, out);
        } else if (step == FEED_GONE) {
            bytes_append_text(out, "{\"gone\":true}\n");
            w->ended = true;
        } else if (step == FEED_REVISION || (w->watch.open == 0 && (w->ends || l->now >= w->revision_at))) {
            bytes_printf(out, "{\"revision\":%" PRIu64 "}\n", w->watch.index);
            w->revision_at = l->now + l->http->limits.revision_ms;
            w->ended = w->ends;
        }
    }
    return step == FEED_IDLE;
}

/* Queues the next piece at the client. False: the watch is up to date, or resumes when its last
 * piece is sent. */
static bool queue_piece(struct loop *l, struct watcher *w, uint64_t until)
{
    struct bytes *out = &l->self->text;
    struct view piece;

    if (w->client->state == CLIENT_PUSHING || w->client->output.size > 0 || w->ended)
        return false;
    bytes_reset(out);
    if (make_piece(l, w, until, out) && out->size == 0 && !w->ended)
        return false;
    piece = w->chunked && out->size > 0 ? stream_chunk(l->self, bytes_view(out)) : bytes_view(out);
    client_queue(l, w->client, piece.data, piece.size);
    if (w->ended && w->chunked)
        client_queue(l, w->client, "0\r\n\r\n", 5);
    return true;
}

/* ---- sending the pieces ---- */

/* Clients in CLIENT_PUSHING. */
struct push {
    struct job job;
    uint64_t began_ms;
    unsigned count;
    struct client *clients[PUSH_CLIENTS];
};

/* The kernel lets a busy thread run for milliseconds, while those of other requests wait. But on a
 * busy machine a yield takes as long, so the pusher then sends for the same time without one. */
static void push_work(void *push)
{
    static _Thread_local uint64_t yield_at;
    const struct push *p = push;

    for (unsigned i = 0; i < p->count; i++) {
        uint64_t now = clock_now_us();

        if (now >= yield_at && sched_yield() == 0)
            yield_at = 2 * clock_now_us() - now + YIELD_US;
        (void)client_send(p->clients[i], p->began_ms);
    }
}

/* Takes the clients back, and sends what no pusher has sent. */
static void push_done(void *push)
{
    struct push *p = push;

    for (unsigned i = 0; i < p->count; i++) {
        struct client *c = p->clients[i];

        c->state = CLIENT_WATCHING;
        (c->half_closed ? client_close : client_advance)(c->loop, c);
    }
    free(p);
}

/* `p`: NULL for a new one. */
static struct push *push_add(struct push *p, struct client *c)
{
    if (p == NULL) {
        p = xmalloc(sizeof *p);
        *p = (struct push){.job = {.owner = p, .work = push_work, .done = push_done}, .began_ms = c->loop->now};
    }
    c->state = CLIENT_PUSHING;
    p->clients[p->count++] = c;
    return p;
}

/* Until then a piece is not made: it would only take memory, and lack later changes. */
static bool pushers_have_room(const struct loop *l)
{
    return l->pushers.pending < PUSHES_EACH * l->pushers.threads_max;
}

bool watches_have_more(const struct loop *l, unsigned notified)
{
    return l->fed != notified || (!TAILQ_EMPTY(&l->feed.due) && pushers_have_room(l));
}

void watches_serve(struct loop *l, unsigned notified, unsigned events)
{
    uint64_t until = l->feed.count > 0 ? clock_now_us() + TURN_US + (uint64_t)EVENT_US * events : 0;
    struct watcher *w = NULL;
    struct push *p = NULL;

    pool_serve(&l->pushers);
    for (unsigned i = 0; i < LISTS_MAX && l->fed != notified; i++)
        l->fed = feed_advance(&l->feed) ? l->fed : notified;
    for (bool late = false; !late && pushers_have_room(l) && (w = (struct watcher *)feed_take_due(&l->feed)) != NULL;) {
        if (w->watch.owner != NULL)
            rpc_watch_serve(&w->watch);
        else if (queue_piece(l, w, until + TURN_US))
            p = push_add(p, w->client);
        late = clock_now_us() >= until;
        if (p == NULL || (p->count < PUSH_CLIENTS && !late && !TAILQ_EMPTY(&l->feed.due)))
            continue;
        if ((p->count < PUSH_CLIENTS && TAILQ_EMPTY(&l->feed.due)) || !pool_add(&l->pushers, &p->job))
            push_done(p);
        p = NULL;
    }
}

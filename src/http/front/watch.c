/* The stream of a watch, behind its head and its listing (api/listing.c).
 *
 * The event loop makes one piece of a stream at a time, and only when the socket has taken the one
 * before. It serves a few watches in each turn, so that other clients come between them. */
#include <inttypes.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "http/front/loop.h"
#include "wire/pairs.h"

#define PIECE_BYTES 16384
#define LISTS_MAX   16  /* of changes that the feed looks at in one turn */
#define TURN_US     200 /* for watches in one turn ... */
#define EVENT_US    20  /* ... and for each event of the last one, to keep up with writers */
/* The kernel would take megabytes, and show progress only when a third of them is read. */
#define UNSENT_BYTES 65536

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

static void serve(struct loop *l, struct watcher *w, uint64_t until)
{
    struct bytes *out = &l->self->text;
    struct view piece;
    bool idle;

    bytes_reset(out);
    idle = make_piece(l, w, until + TURN_US, out);
    piece = w->chunked ? stream_chunk(l->self, bytes_view(out)) : bytes_view(out);
    if (out->size > 0)
        client_write(l, w->client, piece.data, piece.size);
    if (w->ended && w->chunked)
        client_write(l, w->client, "0\r\n\r\n", 5);
    if (!idle || w->ended || w->client->output.size > 0)
        client_advance(l, w->client);
}

bool watches_serve(struct loop *l, unsigned notified, unsigned events)
{
    uint64_t until = l->feed.count > 0 ? clock_now_us() + TURN_US + (uint64_t)EVENT_US * events : 0;
    struct watcher *w = NULL;

    for (unsigned i = 0; i < LISTS_MAX && l->fed != notified; i++)
        l->fed = feed_advance(&l->feed) ? l->fed : notified;
    while ((w = (struct watcher *)feed_take_due(&l->feed)) != NULL) {
        if (w->watch.owner != NULL)
            rpc_watch_serve(&w->watch);
        else if (w->client->output.size == 0 && !w->ended) /* else the socket's event resumes it */
            serve(l, w, until);
        if (clock_now_us() >= until)
            return true;
    }
    return l->fed != notified;
}

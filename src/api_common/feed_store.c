/* The watches that wait for a catch-up batch of the store's history, and the orders for them.
 *
 * A catch-up batch serves each waiting watch whose place it covers, and all of those go on from its
 * end. Every second one begins at the earliest place. That walk takes the other watches along as it
 * reaches them, so ten thousand that resume together cost at most two walks of the history. The
 * catch-up batches in between begin with the watch that has waited longest, so none starves. */
#include <stdlib.h>
#include <string.h>

#include "api_common/feed_private.h"
#include "api_common/limits.h"
#include "base/check.h"
#include "base/mutants.h"

struct order {
    struct catch_up_batch batch;
    struct watch **watches; /* one for each reader; NULL: it does not wait any more */
    uint8_t keys[];         /* of the readers, since a watch may end at any time */
};

/* ---- waiting ---- */

bool feed_await_batch(struct feed *f, struct watch *w)
{
    const struct feed_reach reach = feed_reach(f);

    CHECK(!w->is_waiting);
    CHECK(w->hold == NULL);
    w->prefers_store = metadata_can_follow(&reach.metadata, w->index);
    if (!w->prefers_store)
        return false;
    w->is_waiting = true;
    TAILQ_INSERT_TAIL(&f->waiting, w, waiting);
    return true;
}

void feed_stop_waiting(struct feed *f, struct watch *w)
{
    if (!w->is_waiting)
        return;
    TAILQ_REMOVE(&f->waiting, w, waiting);
    w->is_waiting = false;
    if (w->ordered != NULL)
        *w->ordered = NULL;
    w->ordered = NULL;
}

/* ---- the order ---- */

bool feed_wants_batch(const struct feed *f)
{
    return f->order == NULL && !TAILQ_EMPTY(&f->waiting);
}

/* With room for the watches that have waited longest. */
static struct order *order_new(const struct feed *f)
{
    size_t count = 0, key_bytes = 0;
    struct order *o = NULL;

    for (const struct watch *w = TAILQ_FIRST(&f->waiting); w != NULL; w = TAILQ_NEXT(w, waiting)) {
        key_bytes += w->keys.prefix.size + w->keys.span.key.size + w->keys.span.end.size;
        count++;
        if (count == CATCH_UP_WATCHES_MAX || key_bytes >= CATCH_UP_KEY_BYTES_MAX)
            break;
    }
    CHECK(count > 0);
    o = xmalloc(sizeof *o + key_bytes);
    o->watches = xcalloc(count, sizeof(struct watch *));
    o->batch = (struct catch_up_batch){.readers = xcalloc(count, sizeof(struct catch_up_reader)),
                                       .reader_count = count,
                                       .begin = watch_position(TAILQ_FIRST(&f->waiting)),
                                       .rows_max = f->limits.batch_rows,
                                       .bytes_max = f->limits.batch_bytes};
    return o;
}

static void order_free(struct order *o)
{
    changes_unref(o->batch.list);
    free(o->batch.readers);
    free(o->watches);
    free(o);
}

static struct view copy_view(uint8_t **room, struct view v)
{
    const struct view copy = view_of(*room, v.size);

    if (v.size > 0)
        *room = mempcpy(*room, v.data, v.size);
    return copy;
}

static void add_readers(struct order *o, struct watch *w)
{
    struct catch_up_batch *e = &o->batch;
    uint8_t *room = o->keys;

    for (size_t i = 0; i < e->reader_count; i++) {
        struct catch_up_reader *reader = &e->readers[i];

        reader->keys.prefix = copy_view(&room, w->keys.prefix);
        reader->keys.span.key = copy_view(&room, w->keys.span.key);
        reader->keys.span.end = copy_view(&room, w->keys.span.end);
        reader->from = watch_position(w);
        if (w->wants_previous)
            e->with_previous = true;
        o->watches[i] = w;
        w->ordered = &o->watches[i];
        w = TAILQ_NEXT(w, waiting);
    }
}

static void begin_at_earliest(struct catch_up_batch *e)
{
    for (size_t i = 0; i < e->reader_count; i++)
        if (history_position_compare(e->readers[i].from, e->begin) < 0)
            e->begin = e->readers[i].from;
}

struct catch_up_batch *feed_order_batch(struct feed *f)
{
    struct catch_up_batch *e = NULL;

    if (!feed_wants_batch(f) || !feed_make_space(f, f->limits.batch_bytes))
        return NULL;
    f->order = order_new(f);
    e = &f->order->batch;
    add_readers(f->order, TAILQ_FIRST(&f->waiting));
    if (f->order_count++ % 2 == 0)
        begin_at_earliest(e);
    e->needed = e->begin.revision;
    return e;
}

/* ---- the result ---- */

static void wake(struct feed *f, struct watch *w)
{
    feed_stop_waiting(f, w);
    feed_make_due(f, w);
}

static bool covers(const struct catch_up_batch *e, struct history_position place)
{
    if (e->list == NULL)
        return false;
    if (history_position_compare(place, e->begin) < 0 && !BROKEN(CATCH_UP_FOR_ALL))
        return false;
    return history_position_compare(place, e->end) < 0;
}

static void hand_over(struct feed *f, const struct catch_up_batch *e, const struct catch_up_reader *reader,
                      struct watch *w)
{
    /* A watch with an open revision learns from the list where that ends. */
    const bool needs_list = history_position_compare(reader->first_change, e->end) < 0 || w->open != 0;

    w->prefers_store = !e->is_at_end;
    if (needs_list) {
        feed_hold(f, w, e->list, NULL, e->end);
        w->held_from = reader->from;
        w->list = 0;
        w->offset = 0;
        wake(f, w);
        return;
    }
    watch_move_to(w, e->end);
    if (e->is_at_end || watch_has_had_all(w)) {
        wake(f, w);
        return;
    }
    /* It has nothing to send, so it needs no time slice before the next catch-up batch. */
    TAILQ_REMOVE(&f->waiting, w, waiting);
    TAILQ_INSERT_TAIL(&f->waiting, w, waiting);
}

void feed_take_batch(struct feed *f)
{
    const struct catch_up_batch *e = &f->order->batch;

    for (size_t i = 0; i < e->reader_count; i++) {
        const struct catch_up_reader *reader = &e->readers[i];
        struct watch *w = f->order->watches[i];

        if (w == NULL)
            continue;
        w->ordered = NULL;
        if (covers(e, reader->from))
            hand_over(f, e, reader, w);
        else if (reader->from.revision < e->first)
            wake(f, w); /* it tries the lists in memory, and else is gone */
    }
    order_free(f->order);
    f->order = NULL;
}

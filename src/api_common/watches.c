#include "api_common/watches.h"

#include <malloc.h>
#include <sys/param.h>

#include "api_common/limits.h"
#include "base/check.h"
#include "base/clock.h"
#include "front/http.h"
#include "front/stream.h"

void watches_add(struct watches *all, struct watch *w)
{
    CHECK(loop_is_this_thread(all->loop));
    CHECK(w->serve != NULL);
    feed_add(&all->feed, w);
    atomic_store(&all->count, all->feed.count);
}

void watches_remove(struct watches *all, struct watch *w)
{
    CHECK(loop_is_this_thread(all->loop));
    feed_remove(&all->feed, w);
    atomic_store(&all->count, all->feed.count);
}

bool watches_are_cut_off(const struct watches *all)
{
    const uint64_t since_ms = all->leaderless_since_ms;

    return since_ms != 0 && all->loop->now_ms >= since_ms + all->loop->http->limits.leaderless_ms;
}

/* ---- catch-up batches ---- */

/* In the thread of the pool. */
static void read_batch(void *watches)
{
    struct watches *all = watches;

    all->has_failed = !service_read_catch_up(all->node, &all->loop->stopping, all->batch);
}

static void take_batch(void *watches)
{
    struct watches *all = watches;

    feed_take_batch(&all->feed);
    if (all->has_failed)
        all->read_at_us = clock_now_us() + CATCH_UP_RETRY_US;
}

static void order_batch(struct watches *all)
{
    if (!feed_wants_batch(&all->feed) || clock_now_us() < all->read_at_us)
        return;
    all->batch = feed_order_batch(&all->feed);
    if (all->batch == NULL)
        return;
    all->has_failed = true; /* unless the thread gets to it */
    pool_add(&all->pool, &all->job);
}

/* ---- as a part of the event loop ---- */

/* The applier notifies the event loop of each new list of changes. */
static bool feed_may_lag(const struct watches *all)
{
    return all->fed_at != all->loop->notified;
}

static void advance_feed(struct watches *all)
{
    for (unsigned lists = 0; lists < WATCHES_LISTS_MAX && feed_may_lag(all); lists++) {
        bool has_more = feed_advance(&all->feed);

        if (!has_more)
            all->fed_at = all->loop->notified;
    }
}

static void serve_due(struct watches *all, uint64_t until_us)
{
    struct pushers *pushers = all->loop->pushers;

    while (pushers_have_capacity(pushers)) {
        struct watch *w = feed_take_due(&all->feed);

        if (w == NULL)
            break;
        w->serve(w, until_us + WATCHES_OVERRUN_US);
        if (!feed_has_due(&all->feed))
            pushers_send_here(pushers);
        if (clock_now_us() >= until_us)
            break;
    }
    pushers_send(pushers);
}

/* Holds and watches that have ended leave gaps in the heap, which free() does not return to the
 * kernel. */
static void trim_heap(struct watches *all)
{
    all->max_watches = MAX(all->max_watches, all->feed.count);
    if (all->feed.held_bytes >= FEED_TRIMMED_MIN_BYTES || all->max_watches - all->feed.count >= WATCHES_TRIMMED_MIN)
        all->has_held_much = true;
    if (!all->has_held_much || all->feed.held_bytes > 0 || all->feed.order != NULL)
        return;
    all->has_held_much = false;
    all->max_watches = all->feed.count;
    (void)malloc_trim(0);
}

static void run_iteration(void *watches)
{
    struct watches *all = watches;
    const uint64_t allowed_us = WATCHES_ITERATION_US + (uint64_t)WATCHES_EVENT_US * all->loop->event_count;

    pool_serve(&all->pool);
    if (all->feed.count == 0) {
        all->fed_at = all->loop->notified;
    } else {
        const uint64_t until_us = clock_now_us() + allowed_us;

        advance_feed(all);
        serve_due(all, until_us);
        order_batch(all);
    }
    trim_heap(all);
}

static uint64_t due_us(const void *watches)
{
    const struct watches *all = watches;

    if (feed_may_lag(all))
        return LOOP_AT_ONCE;
    /* Pushers that have no room notify the event loop when they have. */
    if (feed_has_due(&all->feed))
        return pushers_have_capacity(all->loop->pushers) ? LOOP_AT_ONCE : LOOP_NEVER;
    if (feed_wants_batch(&all->feed))
        return all->read_at_us;
    return LOOP_NEVER;
}

/* Time in which the process was paused does not count: afterwards it soon hears from its leader. */
static void tick(void *watches)
{
    struct watches *all = watches;

    if (all->feed.count == 0 || service_allows(all->node, USE_WATCH, NULL))
        all->leaderless_since_ms = 0;
    else if (all->leaderless_since_ms == 0)
        all->leaderless_since_ms = all->loop->now_ms;
}

static void stop(void *watches)
{
    struct watches *all = watches;

    pool_stop(&all->pool);
}

void watches_init(struct watches *all, struct node *node, struct loop *loop)
{
    static const struct loop_part part = {.run = run_iteration, .due_us = due_us, .tick = tick, .stop = stop};

    all->node = node;
    all->loop = loop;
    feed_init(&all->feed, service_feed(node));
    pool_init(&all->pool, "watch-history", 1, loop->notifier);
    all->job = (struct job){.owner = all, .work = read_batch, .done = take_batch};
    loop_add_part(loop, &part, all);
}

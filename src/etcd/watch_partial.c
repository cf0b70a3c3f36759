#include "etcd/watch_partial.h"

#include "api_common/feed.h"
#include "base/check.h"
#include "etcd/transport.h"
#include "etcd/watch_stream.h"

void watch_partials_init(struct watch_partials *all)
{
    *all = (struct watch_partials){.privileged = NULL};
    TAILQ_INIT(&all->waiting);
}

static struct watch_partials *partials_of(const struct range_watch *w)
{
    return &w->stream->rpc->etcd->partials;
}

bool watch_partial_must_finish(const struct range_watch *w)
{
    return partials_of(w)->privileged == w && w->partial.events.size > 0;
}

static struct bytes take_events(struct range_watch *w)
{
    partials_of(w)->bytes -= w->partial.counted_bytes;
    w->partial.counted_bytes = 0;
    return bytes_move(&w->partial.events);
}

void watch_partial_take(struct range_watch *w, struct bytes *out)
{
    CHECK(out->size == 0);
    if (w->partial.events.size == 0)
        return;
    bytes_clear(out);
    *out = take_events(w);
}

static void stop_waiting(struct range_watch *w)
{
    TAILQ_REMOVE(&partials_of(w)->waiting, w, partial.link);
    w->partial.awaits_privilege = false;
}

void watch_partial_wake_privileged(struct watch_partials *all)
{
    if (all->privileged != NULL)
        feed_make_due(watch_stream_feed(all->privileged->stream), &all->privileged->in_feed);
}

void watch_partial_pass_privilege(struct range_watch *w)
{
    struct watch_partials *all = partials_of(w);

    if (all->privileged != w)
        return;
    all->privileged = TAILQ_FIRST(&all->waiting);
    if (all->privileged == NULL)
        return;
    stop_waiting(all->privileged);
    watch_partial_wake_privileged(all);
}

void watch_partial_keep(struct range_watch *w, struct bytes events)
{
    struct watch_partials *all = partials_of(w);

    CHECK(w->partial.events.size == 0);
    if (w->in_feed.index >= w->partial.revision)
        watch_partial_pass_privilege(w);
    w->partial.events = events;
    if (events.size == 0 || all->privileged == w)
        return;
    if (all->bytes + events.capacity <= WATCH_PARTIALS_BYTES_MAX) {
        w->partial.counted_bytes = events.capacity;
        all->bytes += events.capacity;
        return;
    }
    w->partial.revision = w->in_feed.open;
    if (all->privileged == NULL) {
        all->privileged = w;
        return;
    }
    bytes_clear(&w->partial.events);
    feed_rewind(watch_stream_feed(w->stream), &w->in_feed);
    w->partial.awaits_privilege = true;
    TAILQ_INSERT_TAIL(&all->waiting, w, partial.link);
}

void watch_partial_free(struct range_watch *w)
{
    struct bytes events = take_events(w);

    bytes_clear(&events);
    if (w->partial.awaits_privilege)
        stop_waiting(w);
    watch_partial_pass_privilege(w);
}

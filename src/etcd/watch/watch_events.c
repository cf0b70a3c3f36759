/* The events of a time slice are collected in the buffer r->response, and sent as one message. A
 * revision that does not fit there is left to watch_large.c. */
#include "etcd/watch/watch_events.h"

#include <sys/param.h>

#include "base/check.h"
#include "etcd/limits.h"
#include "etcd/rpc/rpc_permissions.h"
#include "etcd/watch/watch_encoding.h"
#include "etcd/watch/watch_large.h"
#include "wire/changes.h"

#define REVISION_TOO_LARGE "a response is limited to 2 GiB: read the keys again, or watch with fragment"

/* Without events the response is a progress notification. */
static void send_gathered(struct range_watch *w)
{
    struct watch_stream *s = w->stream;
    /* The watch may stand at an entry that changed no key, whose index is no revision. */
    const uint64_t revision = MIN(w->in_feed.index, watch_stream_feed(s)->store_revision);

    watch_stream_record_response(w);
    watch_stream_respond(s, revision, &(struct etcd_watch_response){.watch_id = w->id});
}

/* ---- the end of a watch ---- */

void watch_events_cancel(struct range_watch *w, struct etcd_watch_response why)
{
    why.watch_id = w->id;
    why.canceled = true;
    watch_large_end(w);
    watch_stream_respond(w->stream, watch_stream_feed(w->stream)->store_revision, &why);
    watch_stream_remove(w);
}

/* In etcd a watch from compact_revision works, so that is after the revision which the watch cannot
 * have. The header has no revision there. */
static void cancel_with_compact_revision(struct range_watch *w, struct view reason)
{
    const uint64_t first = MAX(feed_reach(watch_stream_feed(w->stream)).first, w->in_feed.index + 2);
    const struct etcd_watch_response response = {
        .watch_id = w->id, .canceled = true, .compact_revision = (int64_t)first, .cancel_reason = reason};

    watch_large_end(w);
    watch_stream_respond(w->stream, 0, &response);
    watch_stream_remove(w);
}

void watch_events_cancel_as_compacted(struct range_watch *w)
{
    cancel_with_compact_revision(w, view_of(NULL, 0));
}

/* ---- time slices ---- */

struct slice {
    enum feed_result last_result;
    unsigned steps, changes;
    size_t whole_bytes; /* of the response, up to the end of its last revision */
    bool is_overfull;   /* the open revision has an event that does not fit */
};

static bool slice_is_over(const struct range_watch *w, const struct slice *t)
{
    if (t->last_result == FEED_IDLE || t->last_result == FEED_WAITING || t->last_result == FEED_COMPACTED)
        return true;
    if (w->in_feed.open == 0)
        return t->steps >= WATCH_SLICE_REVISIONS_MAX || w->stream->rpc->response.size >= RPC_UNSENT_MAX_BYTES;
    return t->steps >= WATCH_SLICE_REVISIONS_MAX || t->changes >= WATCH_SLICE_CHANGES_MAX || t->is_overfull;
}

static void gather_event(struct range_watch *w, const struct key_change *change, struct slice *t)
{
    struct bytes *response = &w->stream->rpc->response;
    const size_t partial_bytes = response->size - t->whole_bytes;
    struct watch_event event;

    if (!watch_stream_event(w, change, &event))
        return;
    if (partial_bytes == 0) {
        w->first_event = change->number;
        w->partial_events = 0;
    }
    w->partial_events++;
    t->is_overfull = partial_bytes + watch_event_size(&event) > watch_stream_slice_bytes(w->stream);
    if (!t->is_overfull)
        (void)watch_in_protobuf.append_event(&event, (struct event_window){.out = response, .end = UINT64_MAX});
}

static struct slice gather_events(struct range_watch *w)
{
    struct bytes *response = &w->stream->rpc->response;
    struct feed *feed = watch_stream_feed(w->stream);
    struct slice t = {.last_result = FEED_SKIPPED};

    CHECK(response->size == 0);
    bytes_clear(response);
    *response = watch_stream_take_partial(w);
    while (!slice_is_over(w, &t)) {
        struct key_change change;

        t.last_result = feed_next(feed, &w->in_feed, &change);
        if (t.last_result == FEED_CHANGE) {
            /* The watch may be ahead of the feed. */
            feed->store_revision = MAX(feed->store_revision, change.record.revision);
            gather_event(w, &change, &t);
            t.changes += watch_stream_work_of(&change);
        } else {
            t.steps++;
        }
        if (t.last_result == FEED_REVISION && response->size > t.whole_bytes) {
            t.whole_bytes = response->size;
            w->stream->rpc->api->counts->watch_events += w->partial_events;
        }
    }
    return t;
}

/* Takes the events of the open revision out of the response. */
static struct bytes take_partial(struct bytes *response, size_t whole_bytes)
{
    struct bytes partial = {.limit = response->limit};

    if (whole_bytes == response->size)
        return partial;
    if (whole_bytes == 0)
        return bytes_move(response);
    bytes_append(&partial, response->data + whole_bytes, response->size - whole_bytes);
    response->size = whole_bytes;
    return partial;
}

/* After a progress response a client resumes from the revision in it. For a watch that begins in
 * the future, that would be before its start. */
static bool may_be_told_progress(const struct range_watch *w, const struct feed *feed)
{
    const bool begins_in_future = (uint64_t)w->start_revision > feed->store_revision + 1;

    return w->in_feed.index >= feed->store_revision && !begins_in_future;
}

static bool is_due_a_notification(const struct range_watch *w)
{
    return w->stream->rpc->api->loop->now_ms >= w->notify_at_ms;
}

/* A watch with nothing to send stays out of the queue, so that it counts as current. */
static bool needs_room(const struct range_watch *w)
{
    const bool lags = w->in_feed.open != 0 || w->in_feed.index < w->in_feed.until;

    return w->is_queued || lags || is_due_a_notification(w);
}

static bool gets_slice(struct range_watch *w)
{
    if (w->stream->sender == NULL && !needs_room(w))
        return true;
    return watch_stream_begin_slice(w);
}

/* While another watch is the sender, this one can neither send nor be cancelled. */
static bool is_denied(const struct range_watch *w)
{
    const struct watch_stream *s = w->stream;

    if (s->sender != NULL && s->sender != w)
        return false;
    return !watch_stream_may_read(s, w->in_feed.keys.span);
}

static void continue_large(struct range_watch *w)
{
    switch (watch_large_continue(w)) {
    case LARGE_GOES_ON:
        feed_make_due(watch_stream_feed(w->stream), &w->in_feed);
        break;
    case LARGE_WAITING:
        break;
    case LARGE_COMPACTED:
        watch_events_cancel_as_compacted(w);
        break;
    case LARGE_TOO_LARGE:
        cancel_with_compact_revision(w, view_of_text(REVISION_TOO_LARGE));
        break;
    }
}

/* Returns whether the watch is current. Its client gets the whole revisions in any case. */
static bool gather_and_send(struct range_watch *w)
{
    struct rpc *r = w->stream->rpc;
    struct feed *feed = watch_stream_feed(w->stream);
    const struct slice slice = gather_events(w);
    const bool is_current = slice.last_result == FEED_IDLE && may_be_told_progress(w, feed);
    struct bytes partial = take_partial(&r->response, slice.whole_bytes);
    bool has_more = slice.last_result != FEED_IDLE && slice.last_result != FEED_WAITING;

    if (r->response.size > 0 || (is_current && is_due_a_notification(w)))
        send_gathered(w);
    if (slice.last_result == FEED_COMPACTED) {
        bytes_clear(&partial);
        watch_events_cancel_as_compacted(w);
        return false;
    }
    if (slice.is_overfull || !watch_stream_keep_partial(w, &partial)) {
        bytes_clear(&partial);
        watch_large_begin(w);
        has_more = true;
    }
    if (has_more)
        feed_make_due(feed, &w->in_feed);
    return is_current;
}

bool watch_events_send(struct range_watch *w)
{
    if (is_denied(w)) {
        const struct view reason = view_of_text(rpc_refusal_reason(w->stream->rpc));

        if (!rpc_end_for_login(w->stream->rpc))
            watch_events_cancel(w, (struct etcd_watch_response){.cancel_reason = reason});
        return false;
    }
    if (!gets_slice(w))
        return false;
    if (w->stream->rpc->status != GRPC_OK) /* it sends nothing more, and its watches end */
        return false;
    if (w->large == NULL)
        return gather_and_send(w);
    continue_large(w);
    return false;
}

/* A time slice has its own limits, so it does not look at the time. */
void watch_events_serve(struct watch *in_feed, uint64_t)
{
    struct range_watch *w = in_feed->owner;
    struct rpc *r = w->stream->rpc;

    (void)watch_events_send(w);
    rpc_advance(r);
}

/* The events of a turn are gathered in the `answer` of the rpc, and then leave as one response. */
#include "etcd/watch_events.h"

#include <sys/param.h>

#include "base/check.h"
#include "etcd/kv_response.h"
#include "etcd/lease.h"
#include "wire/changes.h"

#define FRAGMENT_BYTES (1536u << 10) /* as in etcd */
/* A turn takes so many revisions, or runs of other keys, and then lets other clients in. */
#define TURN_STEPS_MAX 64u

/* ---- single events ---- */

static bool is_wanted(const struct range_watch *w, const struct key_change *change)
{
    const enum etcd_watch_filter filter = change->kind == KEY_SET ? ETCD_FILTER_NOPUT : ETCD_FILTER_NODELETE;

    return (w->filters & INT64_C(1) << filter) == 0;
}

/* A revision can be larger than a client takes in one message. If the client allows it, the events
 * so far leave before one that would make the response too large. */
static void send_fragment_if_full(struct range_watch *w, const struct key_change *next, const struct record *previous)
{
    const size_t gathered = w->stream->rpc->answer.size;
    const struct etcd_watch_response fragment = {.watch_id = w->id, .fragment = true};

    if (!w->takes_fragments || gathered == 0)
        return;
    if (gathered + next->record.value.size + previous->value.size > FRAGMENT_BYTES)
        watch_stream_respond(w->stream, next->record.revision, &fragment);
}

static void append_event(struct bytes *out, const struct key_change *change, const struct record *previous)
{
    const size_t opened = pb_open(out, pb_field(etcd_watch_response, "events"));
    struct etcd_event event = {.type = ETCD_EVENT_PUT};
    struct record shown = change->record;

    /* To etcd an expiry is a deletion, too. Either shows only the key and the revision. */
    if (change->kind != KEY_SET) {
        event.type = ETCD_EVENT_DELETE;
        shown = (struct record){.key = change->record.key, .revision = change->record.revision};
    }
    pb_encode(out, etcd_event, &event);
    kv_response_append_record(out, pb_field(etcd_event, "kv"), &shown);
    if (record_exists(previous))
        kv_response_append_record(out, pb_field(etcd_event, "prev_kv"), previous);
    pb_close(out, opened);
}

/* False: the event needs the record before the change, which the applier has not kept. */
static bool gather_event(struct range_watch *w, const struct key_change *change)
{
    const struct record previous = w->wants_previous ? change->previous : (struct record){.revision = 0};

    if (!is_wanted(w, change))
        return true;
    if (w->wants_previous && change->lacks_previous)
        return false;
    send_fragment_if_full(w, change, &previous);
    append_event(&w->stream->rpc->answer, change, &previous);
    return true;
}

bool watch_events_send_put(struct range_watch *w, const struct record *record)
{
    const struct key_change put = {.kind = KEY_SET, .record = *record, .lacks_previous = record->version > 1};

    if (!gather_event(w, &put))
        return false;
    if (w->stream->rpc->answer.size > 0)
        watch_stream_respond(w->stream, record->revision, &(struct etcd_watch_response){.watch_id = w->id});
    return true;
}

/* ---- the end of a watch ---- */

void watch_events_cancel(struct range_watch *w, struct etcd_watch_response why)
{
    why.watch_id = w->id;
    why.canceled = true;
    watch_stream_respond(w->stream, watch_stream_feed(w->stream)->store_revision, &why);
    watch_stream_remove(w);
}

/* The watch cannot have its next change. Its client will read the keys again, and watch anew. */
static void cancel_as_compacted(struct range_watch *w)
{
    struct rpc *r = w->stream->rpc;
    const uint64_t present = watch_stream_feed(w->stream)->store_revision;
    const uint64_t missing = w->in_feed.index + 1;

    /* Patroni watches from the very revision of its last read. If this member does not know that
     * change, as after its start, Patroni would read and watch without a pause until another change
     * comes. So the member makes one. A watch with prev_kv may lack only the previous record. */
    if (missing == present && !w->wants_previous)
        lease_raise_revision(r);

    /* The client must not get a part of a revision. */
    bytes_clear(&r->answer);
    /* In etcd a watch from compact_revision works, so that has to be after the missing change. */
    watch_events_cancel(w, (struct etcd_watch_response){.compact_revision = (int64_t)MAX(present, missing + 1)});
}

/* ---- turns ---- */

enum gathered {
    GATHERED_ALL,  /* the feed has no more for the watch */
    GATHERED_SOME, /* its turn is over */
    GATHERED_GAP   /* its next change, or the record before that, is not known */
};

static bool is_within_revision(const struct range_watch *w)
{
    return w->in_feed.open != 0;
}

static enum gathered gather_events(struct range_watch *w)
{
    const struct bytes *answer = &w->stream->rpc->answer;
    struct feed *feed = watch_stream_feed(w->stream);
    unsigned steps = 0;

    /* A turn ends only between two revisions. */
    while (is_within_revision(w) || (steps < TURN_STEPS_MAX && answer->size < RPC_UNSENT_MAX_BYTES)) {
        struct key_change change;

        if (!is_within_revision(w))
            steps++;
        switch (feed_next(feed, &w->in_feed, &change)) {
        case FEED_CHANGE:
            /* The feed has not looked at a change that came while it had no watches. */
            feed->store_revision = MAX(feed->store_revision, change.record.revision);
            if (!gather_event(w, &change))
                return GATHERED_GAP;
            break;
        case FEED_REVISION:
        case FEED_SKIPPED:
            break;
        case FEED_IDLE:
            return GATHERED_ALL;
        case FEED_GONE:
            return GATHERED_GAP;
        }
    }
    return GATHERED_SOME;
}

/* After a progress response a client resumes from the revision in it. For a watch that begins in
 * the future, that would be before its start. */
static bool may_be_told_progress(const struct range_watch *w, const struct feed *feed)
{
    const bool begins_in_future = (uint64_t)w->start_revision > feed->store_revision + 1;

    return w->in_feed.index >= feed->store_revision && !begins_in_future;
}

/* Without events the response is a progress notification. */
static void send_gathered(struct range_watch *w, const struct feed *feed)
{
    /* The watch may stand at an entry that changed no key, whose index is no revision. */
    const uint64_t revision = MIN(w->in_feed.index, feed->store_revision);

    watch_stream_respond(w->stream, revision, &(struct etcd_watch_response){.watch_id = w->id});
    watch_stream_note_response(w);
}

static bool is_due_a_notification(const struct range_watch *w)
{
    return w->stream->rpc->api->loop->now_ms >= w->notify_at_ms;
}

/* A watch with nothing to send stays out of the queue, so that it counts as current. */
static bool needs_room(const struct range_watch *w)
{
    return w->is_queued || w->in_feed.index < w->in_feed.until || is_due_a_notification(w);
}

bool watch_events_send(struct range_watch *w)
{
    struct watch_stream *s = w->stream;
    struct rpc *r = s->rpc;
    struct feed *feed = watch_stream_feed(s);
    enum gathered gathered = GATHERED_SOME;
    bool is_current = false;

    CHECK(!rpc_is_offloaded(r));
    if (!watch_stream_may_read(s, &w->range)) {
        watch_events_cancel(w, (struct etcd_watch_response){.cancel_reason = view_of_text(WATCH_DENIED)});
        return false;
    }
    if (needs_room(w) && !watch_stream_take_turn(w))
        return false;

    gathered = gather_events(w);
    if (gathered == GATHERED_GAP) {
        cancel_as_compacted(w);
        return false;
    }
    is_current = gathered == GATHERED_ALL && may_be_told_progress(w, feed);
    if (r->answer.size > 0 || (is_current && is_due_a_notification(w)))
        send_gathered(w, feed);
    if (gathered == GATHERED_SOME)
        feed_make_due(feed, &w->in_feed);
    return is_current;
}

/* TURN_STEPS_MAX bounds the turn, so it does not look at the time. */
void watch_events_serve(struct watch *in_feed, uint64_t until_us)
{
    struct range_watch *w = in_feed->owner;
    struct rpc *r = w->stream->rpc;

    (void)until_us;
    (void)watch_events_send(w);
    rpc_advance(r);
}

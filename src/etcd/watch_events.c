/* The events of a turn are gathered in the `answer` of the rpc, and then leave as one response. */
#include "etcd/watch_events.h"

#include <sys/param.h>

#include "base/check.h"
#include "etcd/kv_response.h"
#include "etcd/transport.h"
#include "etcd/watch_partial.h"
#include "wire/changes.h"

#define FRAGMENT_BYTES     (1536u << 10) /* as in etcd */
#define REVISION_BYTES_MAX (512u << 20)  /* of the events of one revision for one watch */
#define REVISION_TOO_LARGE "raftd sends at most 512 MiB of events for one revision: read the keys again"

/* A turn lets other clients in after so many revisions, or runs of other keys. Within a revision it
 * also ends after so many changes, or bytes of events. */
#define TURN_STEPS_MAX   64u
#define TURN_CHANGES_MAX 4096u
#define TURN_BYTES_MAX   (4u << 20)

/* ---- single events ---- */

static bool is_wanted(const struct range_watch *w, const struct key_change *change)
{
    const enum etcd_watch_filter filter = change->kind == KEY_SET ? ETCD_FILTER_NOPUT : ETCD_FILTER_NODELETE;

    return (w->filters & INT64_C(1) << filter) == 0;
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

static void gather_event(struct range_watch *w, const struct key_change *change)
{
    static const struct record none = {.revision = 0};

    if (is_wanted(w, change))
        append_event(&w->stream->rpc->answer, change, w->in_feed.wants_previous ? &change->previous : &none);
}

/* ---- responses ---- */

/* Takes as many events as fit a fragment, and at least one. */
static struct view take_fragment(struct view *events)
{
    struct view fragment = view_of(events->data, 0);
    struct view rest = *events;
    struct pb_item event;

    while (pb_next(&rest, &event)) {
        const size_t size = (size_t)(rest.data - fragment.data);

        if (size > FRAGMENT_BYTES && fragment.size > 0)
            break;
        fragment.size = size;
    }
    *events = view_of(events->data + fragment.size, events->size - fragment.size);
    return fragment;
}

/* A revision can be larger than a client takes in one message. Any thread. */
static void send_large(struct rpc *r)
{
    const struct watch_stream *s = r->kept;
    struct bytes all;
    struct view rest;

    if (!s->large.in_fragments) {
        rpc_answer(r, &(struct etcd_watch_response){.watch_id = s->large.watch_id});
        rpc_send(r);
        return;
    }
    all = bytes_move(&r->answer);
    rest = bytes_view(&all);
    while (rest.size > 0) {
        const struct view fragment = take_fragment(&rest);

        bytes_append(&r->answer, fragment.data, fragment.size);
        rpc_answer(r, &(struct etcd_watch_response){.watch_id = s->large.watch_id, .fragment = rest.size > 0});
        rpc_send(r);
    }
    bytes_clear(&all);
}

/* The stream's other watches are in its queue, and are woken when the client has room. */
static void after_large(struct rpc *r)
{
    watch_partial_wake_privileged(&r->etcd->partials);
}

/* The JSON for a million events takes seconds. */
static void send_large_in_pool(struct rpc *r)
{
    send_large(r);
    rpc_continue_in_loop(r, after_large);
}

enum sending { SEND_ANYWHERE, SEND_HERE /* another response follows at once */ };

/* Without events the response is a progress notification. The rpc may be offloaded afterwards. */
static void send_gathered(struct range_watch *w, enum sending where)
{
    struct watch_stream *s = w->stream;
    struct rpc *r = s->rpc;
    /* The watch may stand at an entry that changed no key, whose index is no revision. */
    const uint64_t revision = MIN(w->in_feed.index, watch_stream_feed(s)->store_revision);

    watch_stream_note_response(w);
    if (r->answer.size <= FRAGMENT_BYTES) {
        watch_stream_respond(s, revision, &(struct etcd_watch_response){.watch_id = w->id});
        return;
    }
    r->header.revision = (int64_t)revision;
    s->large.watch_id = w->id;
    s->large.in_fragments = w->takes_fragments;
    if (where == SEND_HERE || !rpc_offload_longer(r, send_large_in_pool))
        send_large(r);
}

/* ---- the end of a watch ---- */

void watch_events_cancel(struct range_watch *w, struct etcd_watch_response why)
{
    why.watch_id = w->id;
    why.canceled = true;
    watch_stream_respond(w->stream, watch_stream_feed(w->stream)->store_revision, &why);
    watch_stream_remove(w);
}

/* In etcd a watch from compact_revision works, so that is after the revision which the watch cannot
 * have. The header has no revision there. */
static void cancel_with_floor(struct range_watch *w, struct view reason)
{
    const uint64_t first = MAX(feed_reach(watch_stream_feed(w->stream)).first, w->in_feed.index + 2);
    const struct etcd_watch_response response = {
        .watch_id = w->id, .canceled = true, .compact_revision = (int64_t)first, .cancel_reason = reason};

    watch_stream_respond(w->stream, 0, &response);
    watch_stream_remove(w);
}

void watch_events_cancel_as_compacted(struct range_watch *w)
{
    cancel_with_floor(w, view_of(NULL, 0));
}

/* ---- turns ---- */

struct turn {
    enum feed_step last_step;
    unsigned steps, changes;
    size_t kept_bytes;  /* of the answer, from earlier turns */
    size_t whole_bytes; /* of the answer, up to the end of its last revision */
};

static bool turn_is_over(const struct range_watch *w, const struct turn *t)
{
    const size_t gathered = w->stream->rpc->answer.size;

    if (t->last_step == FEED_IDLE || t->last_step == FEED_WAITING || t->last_step == FEED_GONE)
        return true;
    if (w->in_feed.open == 0)
        return t->steps >= TURN_STEPS_MAX || gathered >= RPC_UNSENT_MAX_BYTES;
    return t->steps >= TURN_STEPS_MAX || t->changes >= TURN_CHANGES_MAX || gathered - t->kept_bytes >= TURN_BYTES_MAX;
}

static struct turn gather_events(struct range_watch *w)
{
    struct bytes *answer = &w->stream->rpc->answer;
    struct feed *feed = watch_stream_feed(w->stream);
    struct turn t = {.last_step = FEED_SKIPPED};

    watch_partial_take(w, answer);
    t.kept_bytes = answer->size;
    while (!turn_is_over(w, &t)) {
        struct key_change change;

        t.last_step = feed_next(feed, &w->in_feed, &change);
        if (t.last_step == FEED_CHANGE) {
            /* The watch may be ahead of the feed. */
            feed->store_revision = MAX(feed->store_revision, change.record.revision);
            gather_event(w, &change);
            t.changes++;
        } else {
            t.steps++;
        }
        if (t.last_step == FEED_REVISION)
            t.whole_bytes = answer->size;
    }
    return t;
}

/* Takes the events of the open revision out of the answer. */
static struct bytes take_partial(struct bytes *answer, size_t whole_bytes)
{
    struct bytes partial = {.limit = answer->limit};

    if (whole_bytes == answer->size)
        return partial;
    if (whole_bytes == 0)
        return bytes_move(answer);
    bytes_append(&partial, answer->data + whole_bytes, answer->size - whole_bytes);
    answer->size = whole_bytes;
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

static bool gets_turn(struct range_watch *w)
{
    const bool is_offloaded = rpc_is_offloaded(w->stream->rpc);

    if (w->partial.awaits_privilege)
        return false;
    if (watch_partial_must_finish(w))
        return !is_offloaded;
    if (!is_offloaded && !needs_room(w))
        return true;
    if (watch_stream_take_turn(w))
        return true;
    watch_partial_pass_privilege(w); /* no watch is to wait for the client of another */
    return false;
}

/* The client gets the whole revisions first. */
static void give_up(struct range_watch *w, const char *reason)
{
    if (w->stream->rpc->answer.size > 0)
        send_gathered(w, SEND_HERE);
    cancel_with_floor(w, view_of_text(reason));
}

bool watch_events_send(struct range_watch *w)
{
    struct watch_stream *s = w->stream;
    struct rpc *r = s->rpc;
    struct feed *feed = watch_stream_feed(s);
    struct bytes partial;
    struct turn turn;
    bool is_current = false;

    if (!rpc_is_offloaded(r) && !watch_stream_may_read(s, &w->range)) {
        watch_events_cancel(w, (struct etcd_watch_response){.cancel_reason = view_of_text(WATCH_DENIED)});
        return false;
    }
    if (!gets_turn(w))
        return false;
    if (r->status != GRPC_OK) /* it sends nothing more, and its watches are about to end */
        return false;

    turn = gather_events(w);
    partial = take_partial(&r->answer, turn.whole_bytes);
    if (turn.last_step == FEED_GONE || partial.size > REVISION_BYTES_MAX) {
        bytes_clear(&partial);
        give_up(w, turn.last_step == FEED_GONE ? "" : REVISION_TOO_LARGE);
        return false;
    }
    is_current = turn.last_step == FEED_IDLE && may_be_told_progress(w, feed);
    if (r->answer.size > 0 || (is_current && is_due_a_notification(w)))
        send_gathered(w, SEND_ANYWHERE);
    watch_partial_keep(w, partial);
    if (turn.last_step != FEED_IDLE && turn.last_step != FEED_WAITING)
        feed_make_due(feed, &w->in_feed);
    return is_current && !rpc_is_offloaded(r);
}

/* A turn has its own limits, so it does not look at the time. */
void watch_events_serve(struct watch *in_feed, uint64_t until_us)
{
    struct range_watch *w = in_feed->owner;
    struct rpc *r = w->stream->rpc;

    (void)until_us;
    (void)watch_events_send(w);
    if (!rpc_is_offloaded(r))
        rpc_advance(r);
}

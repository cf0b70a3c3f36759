#include "etcd/watch/watch_large.h"

#include <stdlib.h>
#include <string.h>

#include "api_common/feed.h"
#include "base/check.h"
#include "etcd/limits.h"
#include "etcd/rpc/rpc_fail.h"
#include "etcd/rpc/rpc_output.h"
#include "etcd/rpc/transport.h"
#include "etcd/watch/watch_encoding.h"

#define BROKEN_OFF "the rest of this response is not available: resume the watches after their last events"

struct large_revision {
    /* For each response a uint64_t: the size of its events, as the client gets them. */
    struct bytes sizes;
    uint64_t protobuf_bytes; /* of the events of the last one, while it is measured */

    size_t begun_count;    /* of responses */
    uint64_t left_bytes;   /* of the events of the response that has begun; 0: none has */
    uint64_t event_offset; /* so much of the next event is sent */
};

static const struct watch_encoding *encoding_of(const struct range_watch *w)
{
    return w->stream->rpc->caller.transport->has_json ? &watch_in_json : &watch_in_protobuf;
}

static size_t response_count(const struct large_revision *l)
{
    return l->sizes.size / sizeof(uint64_t);
}

static uint64_t *size_of_response(const struct large_revision *l, size_t number)
{
    uint64_t *sizes = (void *)l->sizes.data;

    CHECK(number < response_count(l));
    return &sizes[number];
}

static void rewind_to_first_event(struct range_watch *w)
{
    feed_rewind(watch_stream_feed(w->stream), &w->in_feed, w->first_event);
}

void watch_large_begin(struct range_watch *w)
{
    CHECK(w->large == NULL);
    w->large = xcalloc(1, sizeof *w->large);
    bytes_init(&w->large->sizes, BYTES_NO_LIMIT);
    rewind_to_first_event(w);
}

void watch_large_end(struct range_watch *w)
{
    if (w->large == NULL)
        return;
    if (w->large->left_bytes > 0 && !rpc_has_ended(w->stream->rpc))
        rpc_fail(w->stream->rpc, GRPC_UNAVAILABLE, BROKEN_OFF);
    bytes_clear(&w->large->sizes);
    free(w->large);
    w->large = NULL;
    watch_stream_release(w);
}

/* ---- measuring ---- */

/* False: the response is too large. */
static bool measure_event(struct range_watch *w, const struct watch_event *event)
{
    struct large_revision *l = w->large;
    const uint64_t protobuf_bytes = watch_event_size(event);
    const bool exceeds_fragment = w->takes_fragments && l->protobuf_bytes + protobuf_bytes > WATCH_FRAGMENT_BYTES;
    uint64_t *size = NULL;

    if (response_count(l) == 0 || exceeds_fragment) {
        bytes_append(&l->sizes, &(uint64_t){0}, sizeof(uint64_t));
        l->protobuf_bytes = 0;
    }
    l->protobuf_bytes += protobuf_bytes;
    size = size_of_response(l, response_count(l) - 1);
    *size += encoding_of(w)->append_event(event, (struct event_window){.out = &w->stream->rpc->response});
    return *size <= WATCH_EVENTS_BYTES_MAX;
}

static enum large_result measure(struct range_watch *w)
{
    struct feed *feed = watch_stream_feed(w->stream);
    unsigned steps = 0, changes = 0;

    while (steps < WATCH_SLICE_REVISIONS_MAX && changes < WATCH_SLICE_CHANGES_MAX) {
        struct key_change change;
        struct watch_event event;

        switch (feed_next(feed, &w->in_feed, &change)) {
        case FEED_CHANGE:
            changes += watch_stream_work_of(&change);
            if (watch_stream_event(w, &change, &event) && !measure_event(w, &event))
                return LARGE_TOO_LARGE;
            break;
        case FEED_SKIPPED:
            steps++;
            break;
        case FEED_REVISION:
            rewind_to_first_event(w);
            watch_stream_claim(w);
            return LARGE_GOES_ON;
        case FEED_WAITING:
            return LARGE_WAITING;
        case FEED_IDLE: /* never within a revision */
        case FEED_COMPACTED:
            return LARGE_COMPACTED;
        }
    }
    return LARGE_GOES_ON;
}

/* ---- sending ---- */

static void begin_response(struct range_watch *w)
{
    const struct watch_encoding *encoding = encoding_of(w);
    struct large_revision *l = w->large;
    struct rpc *r = w->stream->rpc;
    bytes_auto_t head = {.limit = BYTES_NO_LIMIT};

    l->left_bytes = *size_of_response(l, l->begun_count);
    l->begun_count++;
    r->header.revision = (int64_t)w->in_feed.open;
    rpc_respond(r, &(struct etcd_watch_response){.watch_id = w->id, .fragment = l->begun_count < response_count(l)});
    encoding->append_head(bytes_view(&r->response), &head);
    bytes_clear(&r->response);
    rpc_begin_encoded(r, head.size + l->left_bytes + strlen(encoding->tail));
    bytes_append(rpc_encoded_output(r), head.data, head.size);
    watch_stream_record_response(w);
}

/* Appends up to `room` further bytes of the event. False: it is not the one that was measured. */
static bool send_event(struct range_watch *w, const struct watch_event *event, size_t room)
{
    struct large_revision *l = w->large;
    struct event_window window = {
        .out = rpc_encoded_output(w->stream->rpc), .begin = l->event_offset, .end = l->event_offset + room};
    uint64_t size = 0;
    size_t size_before = 0;

    if (l->left_bytes == 0)
        begin_response(w);
    window.is_first = l->left_bytes == *size_of_response(l, l->begun_count - 1);
    size_before = window.out->size;
    size = encoding_of(w)->append_event(event, window);
    if (size > l->left_bytes) {
        window.out->size = size_before;
        return false;
    }
    if (size > window.end) {
        l->event_offset = window.end;
        return true;
    }
    l->event_offset = 0;
    l->left_bytes -= size;
    w->stream->rpc->api->counts->watch_events++;
    if (l->left_bytes == 0)
        bytes_append_text(window.out, encoding_of(w)->tail);
    return true;
}

static bool has_sent_all(const struct large_revision *l)
{
    return l->begun_count == response_count(l) && l->left_bytes == 0;
}

/* A time slice that has had enough puts its last change back, which keeps that in memory. */
static enum large_result send_part(struct range_watch *w)
{
    struct feed *feed = watch_stream_feed(w->stream);
    const struct bytes *out = rpc_encoded_output(w->stream->rpc);
    const size_t full_size = out->size + watch_stream_slice_bytes(w->stream);
    unsigned steps = 0, changes = 0;

    while (steps < WATCH_SLICE_REVISIONS_MAX && !has_sent_all(w->large)) {
        struct key_change change;
        struct watch_event event;
        const enum feed_result result = feed_next(feed, &w->in_feed, &change);
        const bool has_room = out->size < full_size && changes < WATCH_SLICE_CHANGES_MAX;

        if (result == FEED_WAITING)
            return LARGE_WAITING;
        if (result == FEED_SKIPPED) {
            steps++;
            continue;
        }
        if (result != FEED_CHANGE)
            return LARGE_COMPACTED;
        changes++;
        if (has_room && watch_stream_event(w, &change, &event) && !send_event(w, &event, full_size - out->size))
            return LARGE_COMPACTED;
        if (!has_room || w->large->event_offset > 0) {
            feed_put_back(feed, &w->in_feed);
            break;
        }
    }
    if (has_sent_all(w->large))
        watch_large_end(w);
    return LARGE_GOES_ON;
}

enum large_result watch_large_continue(struct range_watch *w)
{
    return w->stream->sender == w ? send_part(w) : measure(w);
}

#include "etcd/watch/watch_stream.h"

#include <stdlib.h>
#include <string.h>

#include "api_common/watches.h"
#include "auth/users.h"
#include "base/check.h"
#include "base/search_tree.h"
#include "etcd/limits.h"
#include "etcd/message/key_range.h"
#include "etcd/rpc/rpc_output.h"
#include "etcd/rpc/transport.h"

#define NEVER UINT64_MAX

struct feed *watch_stream_feed(const struct watch_stream *s)
{
    return &s->rpc->api->watches.feed;
}

bool watch_stream_may_read(const struct watch_stream *s, struct key_span range)
{
    const struct user *user = &s->rpc->caller.user;

    if (key_span_is_single(range))
        return users_may_key(s->rpc->api->users, user, PERMISSION_READ, range.key);
    return users_may_range(s->rpc->api->users, user, PERMISSION_READ, range.key, range.end);
}

void watch_stream_respond(struct watch_stream *s, uint64_t revision, const struct etcd_watch_response *response)
{
    struct rpc *r = s->rpc;

    r->header.revision = (int64_t)revision;
    rpc_respond(r, response);
    rpc_send(r);
}

bool watch_stream_event(const struct range_watch *w, const struct key_change *change, struct watch_event *out)
{
    const enum etcd_watch_filter filter = change->kind == KEY_SET ? ETCD_FILTER_NOPUT : ETCD_FILTER_NODELETE;

    if ((w->filters & INT64_C(1) << filter) != 0)
        return false;
    *out = watch_event_of(change);
    if (!w->in_feed.wants_previous)
        out->previous = (struct record){};
    return true;
}

/* ---- memory ---- */

size_t watch_stream_slice_bytes(const struct watch_stream *s)
{
    return atomic_load(&s->rpc->etcd->held_bytes) < WATCH_AMPLE_HELD_BYTES ? WATCH_LONG_SLICE_BYTES
                                                                           : WATCH_SHORT_SLICE_BYTES;
}

bool watch_stream_keep_partial(struct range_watch *w, struct bytes *events)
{
    struct etcd *e = w->stream->rpc->etcd;

    CHECK(w->partial.capacity == 0);
    if (e->partial_bytes + events->capacity > WATCH_PARTIAL_BYTES_MAX)
        return false;
    e->partial_bytes += events->capacity;
    w->partial = bytes_move(events);
    return true;
}

struct bytes watch_stream_take_partial(struct range_watch *w)
{
    w->stream->rpc->etcd->partial_bytes -= w->partial.capacity;
    return bytes_move(&w->partial);
}

/* ---- the watches ---- */

static int compare_ids(const void *first, const void *second)
{
    const struct range_watch *a = first;
    const struct range_watch *b = second;

    return (a->id > b->id) - (a->id < b->id);
}

struct range_watch *watch_stream_find(const struct watch_stream *s, int64_t id)
{
    const struct range_watch wanted = {.id = id};
    struct range_watch **found = tfind(&wanted, &s->by_id, compare_ids);

    return found != NULL ? *found : NULL;
}

/* The first id that is chosen is 0, as in etcd. */
static int64_t choose_id(struct watch_stream *s)
{
    while (watch_stream_find(s, s->next_id) != NULL)
        s->next_id++;
    return s->next_id++;
}

static void schedule_notification(struct range_watch *w)
{
    const struct api_context *api = w->stream->rpc->api;

    w->notify_at_ms = w->wants_progress ? api->loop->now_ms + api->options.progress_notify_ms : NEVER;
}

/* The views of the range are of the request, which the next one on the stream replaces. */
static struct watched_keys copy_keys(struct range_watch *w, const struct txn_step *range)
{
    uint8_t *key = w->bounds;
    uint8_t *end = w->bounds + range->key.size;

    memcpy(key, range->key.data, range->key.size);
    if (range->end.size > 0)
        memcpy(end, range->end.data, range->end.size);
    return (struct watched_keys){.prefix = view_of(key, key_range_prefix(range).size),
                                 .span = {view_of(key, range->key.size), view_of(end, range->end.size)}};
}

static struct watch_client client_of(const struct watch *in_feed)
{
    const struct range_watch *w = in_feed->owner;
    const struct rpc_caller *caller = &w->stream->rpc->caller;

    return (struct watch_client){.api = "etcd", .ip = caller->ip, .user = caller->user.name};
}

struct range_watch *watch_stream_add(struct watch_stream *s, const struct etcd_watch_create *q,
                                     const struct txn_step *range, raft_index index,
                                     void (*serve)(struct watch *w, uint64_t until_us))
{
    struct range_watch *w = xcalloc(1, sizeof *w + range->key.size + range->end.size);

    w->stream = s;
    bytes_init(&w->partial, BYTES_NO_LIMIT);
    w->id = q->watch_id != 0 ? q->watch_id : choose_id(s);
    w->start_revision = q->start_revision;
    w->filters = q->filters;
    w->wants_progress = q->progress_notify;
    w->takes_fragments = q->fragment;
    w->in_feed =
        (struct watch){.owner = w, .serve = serve, .client = client_of, .wants_previous = q->prev_kv, .index = index};
    w->in_feed.keys = copy_keys(w, range);
    schedule_notification(w);

    CHECK(watch_stream_find(s, w->id) == NULL);
    if (tsearch(w, &s->by_id, compare_ids) == NULL)
        DIE("out of memory");
    TAILQ_INSERT_TAIL(&s->watches, w, link);
    watches_add(&s->rpc->api->watches, &w->in_feed);
    return w;
}

void watch_stream_wake_next(struct watch_stream *s)
{
    struct range_watch *next = s->sender != NULL ? s->sender : TAILQ_FIRST(&s->queue);

    if (next != NULL)
        feed_make_due(watch_stream_feed(s), &next->in_feed);
}

static void leave_queue(struct range_watch *w)
{
    if (!w->is_queued)
        return;
    TAILQ_REMOVE(&w->stream->queue, w, queue_link);
    w->is_queued = false;
    watch_stream_wake_next(w->stream);
}

bool watch_stream_begin_slice(struct range_watch *w)
{
    struct watch_stream *s = w->stream;
    const bool is_next = TAILQ_EMPTY(&s->queue) || TAILQ_FIRST(&s->queue) == w;

    if (s->sender == w) /* a request that was taken before the claim gets its response first */
        return rpc_is_idle(s->rpc) && rpc_may_send(s->rpc);
    if (is_next && s->sender == NULL && rpc_may_send(s->rpc)) {
        leave_queue(w);
        return true;
    }
    if (!w->is_queued)
        TAILQ_INSERT_TAIL(&s->queue, w, queue_link);
    w->is_queued = true;
    return false;
}

void watch_stream_claim(struct range_watch *w)
{
    CHECK(w->stream->sender == NULL);
    CHECK(!w->is_queued);
    w->stream->sender = w;
}

void watch_stream_release(struct range_watch *w)
{
    if (w->stream->sender != w)
        return;
    w->stream->sender = NULL;
    watch_stream_wake_next(w->stream);
}

void watch_stream_remove(struct range_watch *w)
{
    struct watch_stream *s = w->stream;
    struct bytes partial = watch_stream_take_partial(w);

    CHECK(w->large == NULL);
    bytes_clear(&partial);
    leave_queue(w);
    watches_remove(&s->rpc->api->watches, &w->in_feed);
    throttle_close_watch(w->meter);
    TAILQ_REMOVE(&s->watches, w, link);
    tdelete(w, &s->by_id, compare_ids);
    free(w);
}

void watch_stream_record_response(struct range_watch *w)
{
    schedule_notification(w);
}

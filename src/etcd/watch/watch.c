/* The three requests on a stream of watches: create, cancel, and the request for progress, by which
 * a client asks up to which revision all its watches have had their events. */
#include "etcd/watch/watch.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "api_common/feed.h"
#include "auth/users.h"
#include "base/check.h"
#include "etcd/limits.h"
#include "etcd/message/key_range.h"
#include "etcd/rpc/rpc_errors.h"
#include "etcd/rpc/rpc_fail.h"
#include "etcd/rpc/rpc_permissions.h"
#include "etcd/rpc/rpc_stats.h"
#include "etcd/rpc/rpc_waits.h"
#include "etcd/watch/watch_events.h"
#include "etcd/watch/watch_large.h"
#include "etcd/watch/watch_stream.h"

#define NO_WATCH_ID (-1) /* in a response that is about no single watch */

/* ---- the hooks of the rpc ---- */

/* The feed makes a watch due when a change for it comes, but knows neither of these reasons. */
static bool needs_a_slice(const struct range_watch *w)
{
    if (!w->is_queued && w->stream->rpc->api->loop->now_ms >= w->notify_at_ms)
        return true;
    return !watch_stream_may_read(w->stream, w->in_feed.keys.span);
}

static void wake_watches(struct rpc *r)
{
    struct watch_stream *s = r->kept;

    for (struct range_watch *w = TAILQ_FIRST(&s->watches); w != NULL; w = TAILQ_NEXT(w, link))
        if (needs_a_slice(w))
            feed_make_due(watch_stream_feed(s), &w->in_feed);
    watch_stream_wake_next(s); /* it may have waited for memory */
}

static void wake_for_room(struct rpc *r)
{
    watch_stream_wake_next(r->kept);
}

static bool has_watches(const struct rpc *r)
{
    const struct watch_stream *s = r->kept;

    return !TAILQ_EMPTY(&s->watches);
}

static bool has_sender(const struct rpc *r)
{
    const struct watch_stream *s = r->kept;

    return s->sender != NULL;
}

static void free_stream(struct rpc *r)
{
    struct watch_stream *s = r->kept;
    struct range_watch *w = TAILQ_FIRST(&s->watches);

    while (w != NULL) {
        struct range_watch *next = TAILQ_NEXT(w, link);

        watch_large_end(w);
        watch_stream_remove(w);
        w = next;
    }
    CHECK(s->by_id == NULL);
    free(s);
}

/* It is made at the first request, and freed when the rpc ends. */
static struct watch_stream *stream_of(struct rpc *r)
{
    static const struct rpc_hooks hooks = {.tick = wake_watches,
                                           .drained = wake_for_room,
                                           .goes_on = has_watches,
                                           .is_full = has_sender,
                                           .end = free_stream};
    struct watch_stream *s = r->kept;

    if (s != NULL)
        return s;
    s = xcalloc(1, sizeof *s);
    s->rpc = r;
    TAILQ_INIT(&s->watches);
    TAILQ_INIT(&s->queue);
    rpc_keep(r, &hooks, s);
    return s;
}

/* ---- create ---- */

/* An empty key stands for the first of all keys. */
static struct txn_step range_of(const struct etcd_watch_create *q)
{
    return key_range_step(TXN_READ, q->key.size > 0 ? q->key : KEY_RANGE_FIRST_KEY, q->range_end);
}

/* The cancel_reason, in etcd's words. NULL: the watch can be created. */
static const char *find_fault(const struct watch_stream *s, const struct etcd_watch_create *q,
                              const struct txn_step *range)
{
    if (key_range_is_empty(range))
        return "mvcc: watcher range is empty";
    if (q->watch_id != 0 && watch_stream_find(s, q->watch_id) != NULL)
        return "mvcc: duplicate watch ID provided on the WatchStream";
    if (q->start_revision < 0)
        return "etcdserver: " ETCD_COMPACTED;
    if (watch_stream_feed(s)->count >= WATCHES_MAX)
        return "etcdserver: too many requests";
    return NULL;
}

/* An error would end the other watches of the stream, too. So etcd answers that the watch is
 * created and cancelled at once. */
static void refuse(struct watch_stream *s, struct view key, enum outcome outcome, const char *reason)
{
    const struct etcd_watch_response refusal = {
        .watch_id = NO_WATCH_ID, .created = true, .canceled = true, .cancel_reason = view_of_text(reason)};

    rpc_stats_record_refused_watch(s->rpc, key, outcome);
    watch_stream_respond(s, (uint64_t)s->rpc->header.revision, &refusal);
}

/* False: the watch is refused. */
static bool take_from_limit(struct watch_stream *s, struct view key, struct meter **meter)
{
    const struct rpc *r = s->rpc;
    char reason[RPC_ERROR_SIZE + sizeof(struct why)];
    struct exceeded_limit excess;

    if (throttle_open_watch(r->api->throttle, throttled_user_of(r->api->users, &r->caller.user), r->api->loop->now_ms,
                            meter, &excess))
        return true;
    snprintf(reason, sizeof reason, "rpc error: code = ResourceExhausted desc = etcdserver: %s",
             exceeded_limit_explain(&excess).text);
    refuse(s, key, OUTCOME_LIMITED, reason);
    return false;
}

/* The entry after which the watch begins. */
static raft_index start_index(const struct rpc *r, int64_t start_revision)
{
    const raft_index start = (raft_index)start_revision;

    if (start_revision == 0)
        return r->read_index;
    /* The entries after the store's revision, up to the barrier, have changed no key. A watch that
     * begins among them can pass over them, wherever the compact revision is. */
    if (start_revision > r->header.revision && start <= r->read_index)
        return r->read_index;
    return start - 1;
}

static void create(struct watch_stream *s, const struct etcd_watch_create *q)
{
    struct rpc *r = s->rpc;
    const struct txn_step range = range_of(q);
    struct range_watch *w = NULL;
    struct meter *meter = NULL;
    const char *fault = NULL;

    if (!watch_stream_may_read(s, (struct key_span){range.key, range.end})) {
        if (rpc_end_for_login(r))
            return;
        rpc_note_denial(r, PERMISSION_READ, q->key);
        refuse(s, q->key, OUTCOME_REFUSED, rpc_refusal_reason(r));
        return;
    }
    fault = find_fault(s, q, &range);
    if (fault != NULL) {
        refuse(s, q->key, OUTCOME_REFUSED, fault);
        return;
    }
    if (!take_from_limit(s, q->key, &meter))
        return;
    w = watch_stream_add(s, q, &range, start_index(r, q->start_revision), watch_events_serve);
    w->meter = meter;
    rpc_stats_record_watch(r, (struct key_span){range.key, range.end});
    r->execution.is_resumable = true;
    watch_stream_respond(s, (uint64_t)r->header.revision,
                         &(struct etcd_watch_response){.watch_id = w->id, .created = true});
    if (q->start_revision != 0 && !feed_admits(watch_stream_feed(s), w->in_feed.index))
        watch_events_cancel_as_compacted(w);
}

/* ---- progress and cancel ---- */

/* As in etcd, the request gets no response if a watch lags. The client asks again. */
static void respond_with_progress(struct watch_stream *s)
{
    struct feed *feed = watch_stream_feed(s);
    struct range_watch *w = NULL;
    bool all_are_current = true;
    bool feed_has_more = true;

    while (feed_has_more)
        feed_has_more = feed_advance(feed);

    /* A time slice may free its watch. */
    w = TAILQ_FIRST(&s->watches);
    while (w != NULL) {
        struct range_watch *next = TAILQ_NEXT(w, link);

        if (!watch_events_send(w))
            all_are_current = false;
        w = next;
    }
    if (all_are_current)
        watch_stream_respond(s, feed->store_revision, &(struct etcd_watch_response){.watch_id = NO_WATCH_ID});
}

/* As in etcd, an unknown id gets no response. */
static void cancel(struct watch_stream *s, int64_t id)
{
    struct range_watch *w = watch_stream_find(s, id);

    if (w != NULL)
        watch_events_cancel(w, (struct etcd_watch_response){.canceled = true});
}

/* ---- the barrier before a create or a request for progress ---- */

static bool is_create(const struct rpc *r)
{
    return r->request.watch.create_request.data != NULL;
}

static bool needs_barrier(const struct rpc *r)
{
    return is_create(r) || r->request.watch.progress_request.data != NULL;
}

/* All zero if the request is of another kind. */
static struct etcd_watch_create create_request_of(const struct rpc *r)
{
    struct etcd_watch_create q;

    /* watch_handle_request has decoded it before. */
    CHECK(pb_decode(etcd_watch_create, r->request.watch.create_request, &q));
    return q;
}

static void respond_as_of_barrier(struct watch_stream *s)
{
    struct rpc *r = s->rpc;
    const struct etcd_watch_create q = create_request_of(r);

    r->header.revision = (int64_t)s->barrier_revision; /* each response changes it */
    if (is_create(r))
        create(s, &q);
    else
        respond_with_progress(s);
}

static void after_barrier(struct rpc *r)
{
    struct watch_stream *s = stream_of(r);
    struct feed *feed = watch_stream_feed(s);

    if (!rpc_check_result(r))
        return;
    /* The feed does not follow the store's revision while it has no watches. */
    feed->store_revision = MAX(feed->store_revision, r->result->store_revision);
    s->barrier_revision = r->result->store_revision;
    s->barrier_ms = r->api->loop->now_ms;
    respond_as_of_barrier(s);
}

static void after_linearizable_barrier(struct rpc *r)
{
    if (r->result->code == SERVICE_NO_QUORUM)
        rpc_barrier(r, SERVICE_STALE, after_barrier);
    else
        after_barrier(r);
}

/* A new watch must not send a write that was acknowledged before it, and progress should include
 * that write, so the barrier is linearizable. But clients of etcd expect to get a watch even from a
 * member without a quorum, which begins it where its own store is.
 *
 * An unauthenticated client gets no watch, and has had its inquiry. Its requests must not cost the
 * leader more. */
static void await_present(struct rpc *r)
{
    if (!users_may(r->api->users, &r->caller.user, PERMISSION_STATUS, NO_KEY)) {
        rpc_barrier(r, SERVICE_STALE, after_barrier);
        return;
    }
    rpc_mark_input(r);
    if (service_allows(r->api->node, USE_WATCH, NULL))
        rpc_barrier(r, SERVICE_CAUGHT_UP, after_linearizable_barrier);
    else
        rpc_barrier(r, SERVICE_STALE, after_barrier);
}

/* The request came before the last round to the majority began, so it needs no other. It still has
 * a stale barrier if the last one is old: the compact revision may have moved on while the client
 * was slow. A request for progress always has one. It visits every watch of the stream, and the
 * barrier lets other clients come between two such requests. */
static void share_round(struct watch_stream *s)
{
    const bool is_fresh = s->barrier_ms == s->rpc->api->loop->now_ms;

    if (is_fresh && is_create(s->rpc))
        respond_as_of_barrier(s);
    else
        rpc_barrier(s->rpc, SERVICE_STALE, after_barrier);
}

void watch_handle_request(struct rpc *r)
{
    const struct etcd_watch_request *q = &r->request.watch;
    struct watch_stream *s = stream_of(r);
    struct etcd_watch_create to_create;
    struct etcd_watch_cancel to_cancel;

    if (!rpc_decode(r, etcd_watch_create, q->create_request, &to_create))
        return;
    if (!rpc_decode(r, etcd_watch_cancel, q->cancel_request, &to_cancel))
        return;

    if (needs_barrier(r) && rpc_request_is_marked(r))
        share_round(s);
    else if (needs_barrier(r))
        await_present(r);
    else if (q->cancel_request.data != NULL)
        cancel(s, to_cancel.watch_id);
}

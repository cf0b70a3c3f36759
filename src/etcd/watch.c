/* The service Watch. Each watch of a stream is one of the feed (wire/feed.h), for the prefix that
 * all keys of its range have. It makes a response only when the client has taken the earlier
 * ones. */
#define entry hsearch_entry /* libc has a struct of that name, too */
#include <search.h>
#undef entry
#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "etcd/rpc.h"

#define FRAGMENT_BYTES (1536u << 10)
#define STEPS_MAX      64 /* revisions, or runs of other keys, in one turn */
#define WATCHES_MAX    1000000

struct rpc_watch {
    struct watch watch; /* first, so that one of the feed is an rpc_watch */
    TAILQ_ENTRY(rpc_watch) link;
    struct etcd_watch_create q; /* without its views */
    struct txn_step range;
    uint64_t notify_at;
    uint8_t bytes[];
};

static void respond(struct rpc *r, uint64_t revision, struct etcd_watch_response response)
{
    r->header.revision = (int64_t)revision;
    rpc_answer(r, &response);
    rpc_send(r);
}

static int compare_ids(const void *first, const void *second)
{
    const struct rpc_watch *a = first, *b = second;

    return (a->q.watch_id > b->q.watch_id) - (a->q.watch_id < b->q.watch_id);
}

static void end(struct rpc *r, struct rpc_watch *w)
{
    feed_remove(&r->loop->feed, &w->watch);
    atomic_store(&r->loop->http->watches, r->loop->feed.count);
    TAILQ_REMOVE(&r->watches, w, link);
    tdelete(w, &r->watch_ids, compare_ids);
    free(w);
}

void rpc_watches_end(struct rpc *r)
{
    for (struct rpc_watch *w = TAILQ_FIRST(&r->watches), *next = NULL; w != NULL; w = next) {
        next = TAILQ_NEXT(w, link);
        end(r, w);
    }
    if (r->wants_previous)
        changes_want_previous--;
    r->wants_previous = false;
}

static bool is_allowed(const struct rpc *r, const struct txn_step *range)
{
    return range->end.size > 0 ? users_may_range(&r->user, RIGHT_READ, range->key, range->end)
                               : users_may(&r->user, RIGHT_READ, range->key);
}

void rpc_watches_tick(struct rpc *r)
{
    for (struct rpc_watch *w = TAILQ_FIRST(&r->watches); w != NULL; w = TAILQ_NEXT(w, link))
        if (w->watch.index < w->watch.until || r->loop->now >= w->notify_at || !is_allowed(r, &w->range))
            feed_make_due(&r->loop->feed, &w->watch);
    r->blocked = false;
}

/* ---- events ---- */

/* False: the event needs the previous record, which was not kept. */
static bool add_event(struct rpc *r, const struct rpc_watch *w, struct key_change *c)
{
    const struct etcd_event event = {.type = c->kind != KEY_SET};
    struct record previous = {.revision = 0};
    size_t opened = 0;

    if (!range_has(&w->range, c->record.key) || (w->q.filters >> event.type & 1) != 0)
        return true;
    if (w->q.prev_kv && c->record.version != 1 && !record_take(&c->previous, &previous))
        return false;
    if (w->q.fragment && r->answer.size > 0 &&
        r->answer.size + c->record.value.size + previous.value.size > FRAGMENT_BYTES)
        respond(r, c->record.revision, (struct etcd_watch_response){.watch_id = w->q.watch_id, .fragment = true});
    c->record.created = c->kind == KEY_SET ? c->record.created : 0;
    opened = pb_open(&r->answer, pb_field(etcd_watch_response, "events"));
    pb_encode(&r->answer, etcd_event, &event);
    key_value_nest(&r->answer, pb_field(etcd_event, "kv"), &c->record);
    if (previous.revision != 0)
        key_value_nest(&r->answer, pb_field(etcd_event, "prev_kv"), &previous);
    pb_close(&r->answer, opened);
    return true;
}

static void cancel(struct rpc *r, struct rpc_watch *w, struct etcd_watch_response why)
{
    why.watch_id = w->q.watch_id;
    why.canceled = true;
    respond(r, r->loop->feed.revision, why);
    end(r, w);
}

/* Patroni watches from the revision of its last read. If this member does not know that change,
 * as after a start, Patroni would try without a pause until there is another one. */
static void cancel_compacted(struct rpc *r, struct rpc_watch *w)
{
    uint64_t revision = r->loop->feed.revision;

    if (w->watch.index + 1 == revision && !w->q.prev_kv)
        lease_raise_revision(r);
    bytes_clear(&r->answer);
    cancel(r, w, (struct etcd_watch_response){.compact_revision = (int64_t)MAX(revision, w->watch.index + 2)});
}

/* Sends whole revisions. Returns whether the watch has had all up to that of the feed. */
static bool serve(struct rpc *r, struct rpc_watch *w)
{
    struct loop *l = r->loop;
    enum feed_step step = FEED_SKIPPED;
    struct key_change change;
    bool current = false;

    if (!is_allowed(r, &w->range)) {
        cancel(r, w, (struct etcd_watch_response){.cancel_reason = view_of_text("etcdserver: permission denied")});
        return false;
    }
    r->blocked = r->blocked || r->framed.size >= SMALL_MAX || l->rpcs->held >= RPC_HELD_MAX;
    for (unsigned n = 0;
         !r->blocked && step != FEED_IDLE && (w->watch.open != 0 || (n++ < STEPS_MAX && r->answer.size < SMALL_MAX));) {
        step = feed_next(&l->feed, &w->watch, &change);
        if (step == FEED_CHANGE) /* it may have come before the feed had watches */
            l->feed.revision = MAX(l->feed.revision, change.record.revision);
        if (step == FEED_GONE || (step == FEED_CHANGE && !add_event(r, w, &change))) {
            cancel_compacted(r, w);
            return false;
        }
    }
    current = step == FEED_IDLE && w->watch.index >= l->feed.revision &&
              (uint64_t)w->q.start_revision <= l->feed.revision + 1;
    if (r->answer.size > 0 || (current && l->now >= w->notify_at)) {
        respond(r, MIN(w->watch.index, l->feed.revision), (struct etcd_watch_response){.watch_id = w->q.watch_id});
        TAILQ_REMOVE(&r->watches, w, link); /* the others go first when the client has room again */
        TAILQ_INSERT_TAIL(&r->watches, w, link);
        w->notify_at = w->q.progress_notify ? l->now + l->http->limits.revision_ms : UINT64_MAX;
    }
    if (step != FEED_IDLE && !r->blocked)
        feed_make_due(&l->feed, &w->watch);
    return current;
}

void rpc_watch_serve(struct watch *w)
{
    struct rpc *r = w->owner;

    serve(r, (struct rpc_watch *)w);
    rpc_advance(r);
}

/* ---- requests ---- */

static struct rpc_watch *find(const struct rpc *r, int64_t id)
{
    struct rpc_watch **found = tfind(&(struct rpc_watch){.q.watch_id = id}, &r->watch_ids, compare_ids);

    return found != NULL ? *found : NULL;
}

static struct view common_prefix(const struct txn_step *range)
{
    struct view prefix = view_of(range->key.data, MIN(range->key.size, SERVICE_KEY_MAX));
    uint8_t buffer[SERVICE_KEY_MAX];

    if (range->end.size == 0 || view_equal(txn_prefix_end(prefix, buffer), range->end))
        return prefix;
    while (prefix.size > 0 && (range->end.size == 1 || !view_starts_with(range->end, prefix)))
        prefix.size--;
    return prefix;
}

static void add(struct rpc *r, const struct etcd_watch_create *q, struct txn_step range)
{
    struct rpc_watch *w = xcalloc(1, sizeof *w + range.key.size + range.end.size);
    struct loop *l = r->loop;

    range.key.data = memcpy(w->bytes, range.key.data, range.key.size);
    if (range.end.size > 0)
        range.end.data = memcpy(w->bytes + range.key.size, range.end.data, range.end.size);
    w->range = range;
    w->q = *q;
    w->notify_at = q->progress_notify ? l->now + l->http->limits.revision_ms : UINT64_MAX;
    w->watch = (struct watch){.owner = r, .prefix = common_prefix(&range), .index = r->index};
    /* No key has changed between the revision and r->index, which the history need not have. */
    if (q->start_revision > 0 && (q->start_revision <= r->header.revision || (uint64_t)q->start_revision > r->index))
        w->watch.index = (uint64_t)q->start_revision - 1;
    TAILQ_INSERT_TAIL(&r->watches, w, link);
    if (tsearch(w, &r->watch_ids, compare_ids) == NULL)
        DIE("out of memory");
    feed_add(&l->feed, &w->watch);
    atomic_store(&l->http->watches, l->feed.count);
}

/* A key that has not changed behind the start needs no history. So the watches of locks and
 * elections go on at a member that has just started. */
static void skip_history(struct rpc *r, struct rpc_watch *w)
{
    struct key_change last = {.kind = KEY_SET, .record = r->result->found};

    if (w->range.end.size > 0 || !key_holds_since(r, w->watch.index + 1) || !view_equal(last.record.key, w->range.key))
        return;
    if (last.record.revision <= w->watch.index || add_event(r, w, &last))
        w->watch.index = MAX(w->watch.index, r->index);
    if (r->answer.size > 0)
        respond(r, last.record.revision, (struct etcd_watch_response){.watch_id = w->q.watch_id});
}

static void create(struct rpc *r, struct etcd_watch_create *q)
{
    struct txn_step range = range_step(TXN_READ, q->key.size > 0 ? q->key : view_of("", 1), q->range_end);
    struct etcd_watch_response a = {.created = true};
    const char *fault = "";

    if (!is_allowed(r, &range)) {
        rpc_log_refusal(r);
        fault = "etcdserver: permission denied";
    } else if (range.end.size > 0 && !view_equal(range.end, view_of("", 1)) &&
               view_compare(range.key, range.end) >= 0) {
        fault = "mvcc: watcher range is empty";
    } else if (q->watch_id != 0 && find(r, q->watch_id) != NULL) {
        fault = "mvcc: duplicate watch ID provided on the WatchStream";
    } else if (q->start_revision < 0 || r->loop->feed.count >= WATCHES_MAX) {
        fault = q->start_revision < 0 ? "etcdserver: " ETCD_COMPACTED : "etcdserver: too many requests";
    } else {
        for (bool chooses = q->watch_id == 0; chooses; chooses = find(r, q->watch_id) != NULL)
            q->watch_id = r->next_watch++;
        add(r, q, range);
    }
    a.cancel_reason = view_of_text(fault);
    a.canceled = *fault != '\0';
    a.watch_id = a.canceled ? -1 : q->watch_id;
    respond(r, (uint64_t)r->header.revision, a);
    if (!a.canceled)
        skip_history(r, TAILQ_LAST(&r->watches, rpc_watch_list));
}

static void report_progress(struct rpc *r)
{
    bool current = true;

    while (feed_advance(&r->loop->feed))
        ;
    for (struct rpc_watch *w = TAILQ_FIRST(&r->watches), *next = NULL; w != NULL; w = next) {
        next = TAILQ_NEXT(w, link);
        current = serve(r, w) && current;
    }
    if (current)
        respond(r, r->loop->feed.revision, (struct etcd_watch_response){.watch_id = -1});
}

/* A watch begins behind all writes that were acknowledged, but it also begins without a quorum. */
static void after_barrier(struct rpc *r)
{
    struct etcd_watch_create q;

    if (r->result->code == SERVICE_NO_QUORUM && r->tries++ == 0) {
        handle_watch(r);
    } else if (rpc_succeeded(r) && pb_decode(etcd_watch_create, r->q.watch.create_request, &q)) {
        r->loop->feed.revision = MAX(r->loop->feed.revision, r->result->store_revision);
        if (r->q.watch.create_request.data != NULL)
            create(r, &q);
        else
            report_progress(r);
    }
    bytes_clear(&r->report);
}

void handle_watch(struct rpc *r)
{
    const struct etcd_watch_request *q = &r->q.watch;
    struct rpc_watch *w = NULL;
    struct etcd_watch_create c;
    struct etcd_watch_cancel which;

    if (!rpc_decode(r, etcd_watch_create, q->create_request, &c) ||
        !rpc_decode(r, etcd_watch_cancel, q->cancel_request, &which))
        return;
    /* Before the barrier: entries that are applied behind it then keep the previous records. */
    if (c.prev_kv && !r->wants_previous) {
        r->wants_previous = true;
        changes_want_previous++;
    }
    if (q->create_request.data != NULL || q->progress_request.data != NULL)
        rpc_get(r, c.key.size <= SERVICE_KEY_MAX ? c.key : NO_KEY,
                r->tries == 0 && service_follows(r->loop->http->node) ? SERVICE_LINEARIZABLE : SERVICE_STALE,
                after_barrier);
    else if (q->cancel_request.data != NULL && (w = find(r, which.watch_id)) != NULL)
        cancel(r, w, (struct etcd_watch_response){.canceled = true});
}

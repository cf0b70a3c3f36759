#include "etcd/lock/key_watch.h"

#include "base/check.h"
#include "etcd/limits.h"
#include "etcd/message/key_range.h"

static void serve(struct watch *in_feed, uint64_t)
{
    struct key_watch *w = in_feed->owner;

    w->on_due(w);
}

void key_watch_open(struct key_watch *w, struct view key, struct view range_end, raft_index index)
{
    struct bytes bounds = {.limit = BYTES_NO_LIMIT};
    struct txn_step range;

    CHECK(key.size > 0);
    bytes_append(&bounds, key.data, key.size);
    bytes_append(&bounds, range_end.data, range_end.size);
    key_watch_close(w);
    w->bounds = bounds;
    range = key_range_step(TXN_READ, view_of(bounds.data, key.size), view_of(bounds.data + key.size, range_end.size));
    w->in_feed = (struct watch){.owner = w, .serve = serve, .index = index};
    w->in_feed.keys = (struct watched_keys){key_range_prefix(&range), {range.key, range.end}};
    w->is_open = true;
    watches_add(w->watches, &w->in_feed);
}

void key_watch_close(struct key_watch *w)
{
    if (!w->is_open)
        return;
    watches_remove(w->watches, &w->in_feed);
    bytes_clear(&w->bounds);
    w->is_open = false;
}

void key_watch_make_due(struct key_watch *w)
{
    if (w->is_open)
        feed_make_due(&w->watches->feed, &w->in_feed);
}

static enum key_watch_result take_change(struct key_watch *w, const struct key_change *change, struct record *out)
{
    if (change->kind != KEY_SET) {
        key_watch_close(w);
        return KEY_WATCH_DELETED;
    }
    *out = change->record;
    key_watch_make_due(w);
    return KEY_WATCH_SET;
}

enum key_watch_result key_watch_next(struct key_watch *w, struct record *out)
{
    CHECK(w->is_open);
    for (unsigned steps = 0; steps < WATCH_SLICE_REVISIONS_MAX; steps++) {
        struct key_change change;

        switch (feed_next(&w->watches->feed, &w->in_feed, &change)) {
        case FEED_CHANGE:
            return take_change(w, &change, out);
        case FEED_COMPACTED:
            key_watch_close(w);
            return KEY_WATCH_UNKNOWN;
        case FEED_IDLE:
        case FEED_WAITING:
            return KEY_WATCH_NONE;
        case FEED_REVISION:
        case FEED_SKIPPED:
            break;
        }
    }
    key_watch_make_due(w);
    return KEY_WATCH_NONE;
}

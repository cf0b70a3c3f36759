#include "store/kv/kv_bookmarks.h"

#include <pthread.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/queue.h>

#include "base/check.h"
#include "store/kv/kv_private.h"
#include "store/kv/limits.h"

struct item {
    TAILQ_ENTRY(item) link;
    struct key_span keys; /* views of `bounds` */
    struct bytes bounds;
    struct bookmark bookmark;
    size_t bytes;
};

TAILQ_HEAD(items, item);

struct kv_bookmarks {
    pthread_mutex_t lock; /* guards what follows */
    struct items items;   /* the oldest first */
    unsigned count;
    size_t bytes;
};

struct kv_version kv_version_of(const struct kv_read_txn *t)
{
    return (struct kv_version){.file = t->file, .store_revision = t->state.metadata.store_revision};
}

/* Each file has the old records at other places, and an earlier state lacks some. */
bool kv_version_has_same_rows(struct kv_version before, struct kv_version after)
{
    return after.file != 0 && after.file == before.file && after.store_revision >= before.store_revision;
}

static void free_item(struct item *item)
{
    kv_past_close(item->bookmark.cursor);
    kv_replay_close(item->bookmark.replay);
    bytes_clear(&item->bounds);
    free(item);
}

static void free_items(struct items *list)
{
    struct item *next = NULL;

    for (struct item *item = TAILQ_FIRST(list); item != NULL; item = next) {
        next = TAILQ_NEXT(item, link);
        free_item(item);
    }
}

/* A cursor may have thousands of keys, so it is freed later, without the lock. */
static void discard(struct kv_bookmarks *all, struct item *item, struct items *discarded)
{
    TAILQ_REMOVE(&all->items, item, link);
    all->count--;
    all->bytes -= item->bytes;
    TAILQ_INSERT_TAIL(discarded, item, link);
}

static bool is_for(const struct item *item, struct key_span keys)
{
    return view_equal(item->keys.key, keys.key) && view_equal(item->keys.end, keys.end);
}

static void discard_replaced(struct kv_bookmarks *all, struct key_span keys, struct items *discarded)
{
    for (struct item *item = TAILQ_FIRST(&all->items); item != NULL; item = TAILQ_NEXT(item, link)) {
        if (item->bookmark.cursor == NULL && is_for(item, keys)) {
            discard(all, item, discarded);
            return;
        }
    }
}

void kv_bookmarks_add(struct kv_bookmarks *all, struct key_span keys, struct bookmark b)
{
    struct items discarded = TAILQ_HEAD_INITIALIZER(discarded);
    struct item *item = xcalloc(1, sizeof *item);

    bytes_init(&item->bounds, BYTES_NO_LIMIT);
    item->keys = key_span_copy(keys, &item->bounds);
    item->bookmark = b;
    item->bytes = sizeof *item + item->bounds.capacity + (b.cursor != NULL ? kv_past_bytes(b.cursor) : 0);
    if (b.replay != NULL)
        item->bytes += kv_replay_bytes(b.replay);

    pthread_mutex_lock(&all->lock);
    if (b.cursor == NULL)
        discard_replaced(all, keys, &discarded);
    TAILQ_INSERT_TAIL(&all->items, item, link);
    all->count++;
    all->bytes += item->bytes;
    while (all->count > KV_BOOKMARKS_MAX || all->bytes > KV_BOOKMARKS_BYTES_MAX)
        discard(all, TAILQ_FIRST(&all->items), &discarded);
    pthread_mutex_unlock(&all->lock);
    free_items(&discarded);
}

/* A file that a snapshot has replaced may have differed from those of the other members. */
static bool is_usable(const struct bookmark *b, unsigned file, const struct metadata *metadata)
{
    if (file == 0 || b->made_in.file != file)
        return false;
    return metadata_can_show(metadata, b->count.revision);
}

static uint64_t distance(const struct item *item, raft_index revision)
{
    const raft_index own = item->bookmark.count.revision;

    return MAX(own, revision) - MIN(own, revision);
}

bool kv_bookmarks_take(struct kv_bookmarks *all, struct key_span keys, raft_index revision, unsigned file,
                       const struct metadata *metadata, struct bookmark *out)
{
    struct items discarded = TAILQ_HEAD_INITIALIZER(discarded);
    struct item *best = NULL;

    pthread_mutex_lock(&all->lock);
    for (struct item *item = TAILQ_FIRST(&all->items); item != NULL; item = TAILQ_NEXT(item, link)) {
        if (!is_for(item, keys) || !is_usable(&item->bookmark, file, metadata))
            continue;
        if (best == NULL || distance(item, revision) <= distance(best, revision))
            best = item;
    }
    if (best != NULL)
        *out = best->bookmark;
    if (best != NULL && best->bookmark.cursor != NULL) {
        best->bookmark.cursor = NULL;
        discard(all, best, &discarded);
    }
    pthread_mutex_unlock(&all->lock);
    free_items(&discarded);
    return best != NULL;
}

void kv_bookmarks_add_named(struct kv_bookmarks *all, struct view name, struct bookmark b)
{
    kv_bookmarks_add(all, (struct key_span){.key = name}, b);
}

struct bookmark kv_bookmarks_take_named(struct kv_bookmarks *all, struct view name, struct kv_version version)
{
    struct items discarded = TAILQ_HEAD_INITIALIZER(discarded);
    struct bookmark b = {};
    struct item *item = NULL;

    pthread_mutex_lock(&all->lock);
    discard_replaced(all, (struct key_span){.key = name}, &discarded);
    pthread_mutex_unlock(&all->lock);
    item = TAILQ_FIRST(&discarded);
    if (item != NULL && kv_version_has_same_rows(item->bookmark.made_in, version)) {
        b = item->bookmark;
        item->bookmark.replay = NULL;
    }
    free_items(&discarded);
    return b;
}

struct kv_bookmarks *kv_bookmarks_new(void)
{
    struct kv_bookmarks *all = xcalloc(1, sizeof *all);

    CHECK(pthread_mutex_init(&all->lock, NULL) == 0);
    TAILQ_INIT(&all->items);
    return all;
}

void kv_bookmarks_free(struct kv_bookmarks *all)
{
    if (all == NULL)
        return;
    free_items(&all->items);
    pthread_mutex_destroy(&all->lock);
    free(all);
}

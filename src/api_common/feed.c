#include "api_common/feed.h"

#include <string.h>
#include <sys/param.h>

#include "api_common/feed_private.h"
#include "base/check.h"
#include "base/mutants.h"
#include "wire/record.h"

static const struct feed_limits limits = {.held_bytes = FEED_HELD_BYTES,
                                          .batch_bytes = CATCH_UP_BYTES,
                                          .batch_rows = CATCH_UP_ROWS,
                                          .entries_behind = FEED_ENTRIES_BEHIND};

void feed_init(struct feed *f, struct feed_source source)
{
    memset(f, 0, sizeof *f);
    f->source = source;
    f->limits = limits;
    TAILQ_INIT(&f->due);
    TAILQ_INIT(&f->holds);
    TAILQ_INIT(&f->waiting);
}

struct feed_reach feed_reach(const struct feed *f)
{
    return f->source.reach(f->source.context);
}

bool feed_admits(const struct feed *f, raft_index index)
{
    return index + 1 >= feed_reach(f).first || BROKEN(WATCH_BELOW_COMPACT_REVISION);
}

/* ---- watch positions ---- */

struct history_position watch_position(const struct watch *w)
{
    return w->next.revision > w->index ? w->next : (struct history_position){w->index + 1, 0};
}

void watch_move_to(struct watch *w, struct history_position position)
{
    if (history_position_compare(position, watch_position(w)) <= 0)
        return;
    w->index = position.revision - 1;
    w->next = position;
}

bool watch_has_had_all(const struct watch *w)
{
    return w->open == 0 && w->index >= w->until;
}

uint64_t watch_lag(const struct watch *w)
{
    return w->until > w->index ? w->until - w->index : 0;
}

/* Returns whether the watch has no pending changes, and if so advances it to the feed's index. */
static bool catch_up(struct feed *f, struct watch *w)
{
    if (!watch_has_had_all(w))
        return false;
    feed_release(f, w);
    w->prefers_store = false;
    w->index = MAX(w->index, f->index);
    return true;
}

/* ---- the watches ---- */

void feed_add(struct feed *f, struct watch *w)
{
    /* The feed's index is outdated while there are no watches. No change list follows UINT64_MAX,
     * so this call only updates the index. */
    if (f->count == 0)
        (void)f->source.changes(f->source.context, UINT64_MAX, &f->index);
    f->count++;
    LIST_INSERT_HEAD(&f->watches, w, link);
    w->by_prefix = (struct prefix_item){.prefix = w->keys.prefix, .owner = w};
    prefix_table_add(&f->by_prefix, &w->by_prefix);
    w->until = f->index;
    /* A watch that is far behind uses catch-up batches: one thread reads them for all watches,
     * whereas each watch scans the change lists separately, in the event loop. */
    w->prefers_store = w->index + f->limits.entries_behind < f->index;
    feed_make_due(f, w);
}

void feed_remove(struct feed *f, struct watch *w)
{
    f->count--;
    LIST_REMOVE(w, link);
    prefix_table_remove(&f->by_prefix, &w->by_prefix);
    if (w->is_due)
        TAILQ_REMOVE(&f->due, w, due);
    feed_stop_waiting(f, w);
    feed_release(f, w);
    if (f->count == 0)
        feed_drop_cache(f);
}

void feed_make_due(struct feed *f, struct watch *w)
{
    if (!w->is_due)
        TAILQ_INSERT_TAIL(&f->due, w, due);
    w->is_due = true;
}

bool feed_has_due(const struct feed *f)
{
    return !TAILQ_EMPTY(&f->due);
}

struct watch *feed_take_due(struct feed *f)
{
    struct watch *w = TAILQ_FIRST(&f->due);

    if (w == NULL) {
        feed_drop_cache(f);
        return NULL;
    }
    TAILQ_REMOVE(&f->due, w, due);
    w->is_due = false;
    return w;
}

/* ---- new changes ---- */

/* Wakes all watches with the prefix of `first`, which matches the change at `offset`. */
static void wake_prefix(struct feed *f, const struct prefix_item *first, const struct changes *list, size_t offset)
{
    for (const struct prefix_item *item = first; item != NULL; item = prefix_table_next(item)) {
        struct watch *w = item->owner;

        if (w->until == list->last)
            return; /* an earlier change of the list has woken them all */
        if (BROKEN(WATCH_SKIPS) && !w->is_waiting)
            w->until = w->index;
        if (catch_up(f, w)) {
            w->list = list->first;
            w->offset = offset;
        }
        w->until = list->last;
        feed_make_due(f, w);
    }
}

static void wake_for_key(struct feed *f, struct view key, const struct changes *list, size_t offset)
{
    const struct prefix_item *item = prefix_table_find(&f->by_prefix, key, 0);

    while (item != NULL) {
        wake_prefix(f, item, list, offset);
        item = prefix_table_find(&f->by_prefix, key, item->prefix.size + 1);
    }
}

static void wake_for_list(struct feed *f, const struct changes *list)
{
    struct key_change change;
    size_t offset = 0, next_offset = 0;

    while (changes_next(list, &next_offset, &change)) {
        if (!change.record.is_lease)
            wake_for_key(f, change.record.key, list, offset);
        offset = next_offset;
    }
}

/* Wakes every watch, because the changes up to `last` are not in memory and may match it. */
static void wake_for_gap(struct feed *f, raft_index last)
{
    for (struct watch *w = LIST_FIRST(&f->watches); w != NULL; w = LIST_NEXT(w, link)) {
        (void)catch_up(f, w);
        w->until = last;
        feed_make_due(f, w);
    }
}

static void pass_gap(struct feed *f)
{
    const struct feed_reach reach = feed_reach(f);

    if (!BROKEN(WATCH_OVER_GAP))
        wake_for_gap(f, reach.last);
    f->index = reach.last;
    f->store_revision = MAX(f->store_revision, reach.metadata.store_revision);
}

bool feed_advance(struct feed *f)
{
    raft_index last = f->index;
    struct changes *list;

    if (f->count == 0)
        return false;
    list = f->source.changes(f->source.context, f->index, &last);
    if (list == NULL) {
        if (last <= f->index)
            return false;
        pass_gap(f);
        return true;
    }
    wake_for_list(f, list);
    f->index = list->last;
    f->store_revision = MAX(f->store_revision, list->store_revision);
    changes_unref(list);
    return f->index < last;
}

/* ---- the changes of one watch ---- */

static bool has_key(const void *keys, struct view key)
{
    return watched_keys_have(keys, key);
}

static struct key_interval interval_of(const struct watched_keys *keys)
{
    const struct view min = view_compare(keys->span.key, keys->prefix) > 0 ? keys->span.key : keys->prefix;

    return (struct key_interval){.lower_bound = min, .has = has_key, .context = keys};
}

static struct history_position position_of(const struct key_change *change)
{
    return (struct history_position){change->record.revision, change->number};
}

static bool is_for(const struct watch *w, const struct key_change *change)
{
    if (change->record.is_lease || !watched_keys_have(&w->keys, change->record.key))
        return false;
    return history_position_compare(position_of(change), watch_position(w)) >= 0 || BROKEN(WATCH_REPEATS);
}

static struct history_position end_of(const struct changes *list)
{
    return (struct history_position){list->last + 1, 0};
}

/* Requests the watch's next change from the history, because it is not complete in memory. */
static enum feed_result fall_back_to_store(struct feed *f, struct watch *w)
{
    feed_release(f, w);
    return feed_await_batch(f, w) ? FEED_WAITING : FEED_COMPACTED;
}

static enum feed_result end_revision(struct watch *w)
{
    w->index = w->open;
    w->open = 0;
    return FEED_REVISION;
}

static enum feed_result end_list(struct feed *f, struct watch *w, struct history_position end)
{
    const bool ends_revision = w->open < end.revision || BROKEN(WATCH_SPLITS_REVISION);

    if (w->open != 0 && ends_revision)
        return end_revision(w);
    watch_move_to(w, end);
    feed_release(f, w);
    return FEED_SKIPPED;
}

/* The entry cache is dropped whenever all sockets are full. Reloading a large entry after each such
 * pause would take quadratic time, so the watch continues from the history. */
static bool has_lost_large_entry(const struct feed *f, const struct watch *w, raft_index index)
{
    return w->large_entry == index && w->hold == NULL && !feed_has_entry(f, index);
}

/* Delivers the change at w->offset, and advances the watch to `next_offset`. */
static enum feed_result give_change(struct feed *f, struct watch *w, size_t next_offset, struct key_change *change)
{
    struct entry *e = NULL;

    watch_move_to(w, position_of(change));
    if (w->wants_previous && change->lacks_previous && !BROKEN(WATCH_WITHOUT_PREVIOUS))
        return fall_back_to_store(f, w);
    if (change->value_at != 0) {
        if (has_lost_large_entry(f, w, change->record.revision) && feed_await_batch(f, w))
            return FEED_WAITING;
        e = feed_load_entry(f, w, change->record.revision);
        if (e == NULL)
            return fall_back_to_store(f, w);
        if (e->size > f->limits.batch_bytes)
            w->large_entry = change->record.revision;
        changes_find_value(change, e);
    }
    feed_expand(f, w, change);
    f->given.offset = w->offset;
    f->given.entry = e;
    w->offset = next_offset;
    w->open = change->record.revision;
    w->next = (struct history_position){w->open, change->number + 1};
    return FEED_CHANGE;
}

static enum feed_result next_of_list(struct feed *f, struct watch *w, struct changes *list, struct history_position end,
                                     struct key_change *out)
{
    const size_t first_offset = w->offset;
    struct key_interval keys;

    for (unsigned skipped = 0; skipped < FEED_SKIPPED_MAX; skipped++) {
        size_t next_offset = w->offset;

        if (!changes_next(list, &next_offset, out))
            return end_list(f, w, end);
        if (w->open != 0 && out->record.revision > w->open)
            return end_revision(w);
        if (is_for(w, out))
            return give_change(f, w, next_offset, out);
        w->offset = next_offset;
    }
    keys = interval_of(&w->keys);
    w->offset = changes_skip(list, first_offset, w->offset, &keys);
    return FEED_SKIPPED;
}

enum feed_result feed_next(struct feed *f, struct watch *w, struct key_change *out)
{
    if (w->is_waiting)
        return FEED_WAITING;
    if (catch_up(f, w))
        return FEED_IDLE;
    if (w->hold != NULL) {
        feed_use_hold(f, w->hold);
        return next_of_list(f, w, w->hold->list, w->hold->end, out);
    }
    if (w->prefers_store && feed_await_batch(f, w))
        return FEED_WAITING;
    if (!feed_load_changes(f, w->index))
        return fall_back_to_store(f, w);
    if (w->list != f->changes->first) {
        w->list = f->changes->first;
        w->offset = 0;
    }
    return next_of_list(f, w, f->changes, end_of(f->changes), out);
}

void feed_put_back(struct feed *f, struct watch *w)
{
    CHECK(w->open == w->next.revision);
    CHECK(w->next.number > 0);
    w->next.number--;
    w->offset = f->given.offset;
    if (w->hold != NULL) {
        feed_hold(f, w, w->hold->list, f->given.entry, w->hold->end);
        return;
    }
    feed_hold(f, w, f->changes, f->given.entry, end_of(f->changes));
    w->held_from = (struct history_position){w->open, 0};
}

void feed_rewind(struct feed *f, struct watch *w, uint64_t number)
{
    CHECK(number <= w->next.number);
    feed_stop_waiting(f, w);
    w->index = w->next.revision - 1;
    w->open = w->next.revision;
    w->next.number = number;
    if (history_position_compare(w->next, w->held_from) < 0)
        feed_release(f, w);
    w->list = 0;
    w->offset = 0;
}

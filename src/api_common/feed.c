#include "api_common/feed.h"

#include <string.h>
#include <sys/param.h>

#include "base/mutants.h"
#include "wire/record.h"

#define SKIPPED_MAX      256u /* changes in one call of feed_next */
#define CACHED_MAX_BYTES (32u << 20)

void feed_init(struct feed *f, struct feed_source source)
{
    memset(f, 0, sizeof *f);
    f->source = source;
    TAILQ_INIT(&f->due);
}

/* ---- the list and the entries that are kept ---- */

/* Drops the entries that no watch uses, as far as they exceed `kept_bytes` together. */
static void trim_entries(struct feed *f, uint64_t kept_bytes)
{
    uint64_t bytes = 0;

    for (unsigned i = 0; i < FEED_ENTRIES; i++) {
        struct entry *e = f->entries[i];

        if (e == NULL)
            continue;
        if (e->refs > 1 && f->count > 0) /* a watch may have the other reference */
            continue;
        bytes += e->size;
        if (bytes > kept_bytes) {
            entry_unref(e);
            f->entries[i] = NULL;
        }
    }
}

static void drop_cache(struct feed *f)
{
    changes_unref(f->changes);
    f->changes = NULL;
    trim_entries(f, 0);
}

static bool has_changes_after(const struct changes *list, raft_index index)
{
    if (list == NULL || index < list->unlisted)
        return false;
    return list->first <= index + 1 && index + 1 <= list->last;
}

/* Makes f->changes the list with the entry after `index`. False: the history does not have it. */
static bool load_changes(struct feed *f, raft_index index)
{
    raft_index last = 0;

    if (!has_changes_after(f->changes, index)) {
        changes_unref(f->changes);
        f->changes = f->source.changes(f->source.context, index, &last);
    }
    return f->changes != NULL;
}

/* Returns a slot of f->entries without an entry. If none is free, that used longest ago is. */
static unsigned free_slot(struct feed *f)
{
    unsigned slot = 0;

    trim_entries(f, CACHED_MAX_BYTES);
    while (slot < FEED_ENTRIES - 1 && f->entries[slot] != NULL)
        slot++;
    entry_unref(f->entries[slot]);
    f->entries[slot] = NULL;
    return slot;
}

/* Returns the slot with that entry, or with NULL if the log does not have it. */
static unsigned load_entry(struct feed *f, raft_index index)
{
    unsigned slot;

    for (slot = 0; slot < FEED_ENTRIES; slot++)
        if (f->entries[slot] != NULL && entry_pos(f->entries[slot]).index == index)
            return slot;
    slot = free_slot(f);
    f->entries[slot] = f->source.entry(f->source.context, index);
    return slot;
}

/* Completes the value from the entry of the change, which moves to the front of f->entries. */
static bool load_value(struct feed *f, struct key_change *change)
{
    const unsigned slot = load_entry(f, change->record.revision);
    struct entry *e = f->entries[slot];

    memmove(f->entries + 1, f->entries, slot * sizeof(struct entry *));
    f->entries[0] = e;
    if (e == NULL)
        return false;
    changes_find_value(change, e);
    return true;
}

/* ---- the watches ---- */

void feed_add(struct feed *f, struct watch *w)
{
    /* Without watches the feed does not follow the history. No list comes after UINT64_MAX, so this
     * only asks for the last entry. */
    if (f->count == 0)
        (void)f->source.changes(f->source.context, UINT64_MAX, &f->index);
    f->count++;
    LIST_INSERT_HEAD(&f->watches, w, link);
    w->by_prefix = (struct prefix_item){.prefix = w->prefix, .owner = w};
    prefix_table_add(&f->by_prefix, &w->by_prefix);
    w->until = f->index;
    feed_make_due(f, w);
}

void feed_remove(struct feed *f, struct watch *w)
{
    f->count--;
    LIST_REMOVE(w, link);
    prefix_table_remove(&f->by_prefix, &w->by_prefix);
    if (w->is_due)
        TAILQ_REMOVE(&f->due, w, due);
    if (f->count == 0)
        drop_cache(f);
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
        drop_cache(f);
        return NULL;
    }
    TAILQ_REMOVE(&f->due, w, due);
    w->is_due = false;
    return w;
}

/* Returns whether the watch has had all its changes. If so, it moves on as far as the feed is. */
static bool catch_up(const struct feed *f, struct watch *w)
{
    if (w->index < w->until)
        return false;
    w->index = MAX(w->index, f->index);
    return true;
}

/* ---- new changes ---- */

/* The change at `offset` of the list has the prefix of this item, and of those that follow it. */
static void wake_prefix(struct feed *f, const struct prefix_item *first, const struct changes *list, size_t offset)
{
    for (const struct prefix_item *item = first; item != NULL; item = prefix_table_next(item)) {
        struct watch *w = item->owner;

        if (w->until == list->last)
            return; /* an earlier change of the list has woken them all */
        if (catch_up(f, w) || BROKEN(WATCH_SKIPS)) {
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
        if (!change.keeps_revision)
            f->store_revision = MAX(f->store_revision, change.record.revision);
        if (!change.record.is_lease)
            wake_for_key(f, change.record.key, list, offset);
        offset = next_offset;
    }
}

/* The history lacks the changes up to `last`, so each watch has to see whether it needs them. */
static void wake_for_gap(struct feed *f, raft_index last)
{
    for (struct watch *w = LIST_FIRST(&f->watches); w != NULL; w = LIST_NEXT(w, link)) {
        (void)catch_up(f, w);
        w->until = last;
        feed_make_due(f, w);
    }
}

bool feed_advance(struct feed *f)
{
    raft_index last = f->index;
    struct changes *list;

    if (f->count == 0)
        return false;
    list = f->source.changes(f->source.context, f->index, &last);
    if (list == NULL) {
        if (last > f->index && !BROKEN(WATCH_OVER_GAP))
            wake_for_gap(f, last);
        f->index = last;
        return false;
    }
    wake_for_list(f, list);
    f->index = list->last;
    changes_unref(list);
    return f->index < last;
}

/* ---- the changes of one watch ---- */

static bool has_prefix(const void *watch, struct view key)
{
    const struct watch *w = watch;

    return view_starts_with(key, w->prefix);
}

static struct key_interval keys_of(const struct watch *w)
{
    if (w->only.has != NULL)
        return w->only;
    return (struct key_interval){.least = w->prefix, .has = has_prefix, .context = w};
}

static bool is_for(const struct watch *w, const struct key_interval *keys, const struct record *changed)
{
    const bool is_new = changed->revision > w->index || BROKEN(WATCH_REPEATS);

    return is_new && !changed->is_lease && keys->has(keys->context, changed->key);
}

/* The list has no more changes, or none of the revision that is open. */
static enum feed_step end_run(const struct feed *f, struct watch *w)
{
    if (w->open == 0) {
        w->index = f->changes->last;
        return FEED_SKIPPED;
    }
    w->index = w->open;
    w->open = 0;
    return FEED_REVISION;
}

enum feed_step feed_next(struct feed *f, struct watch *w, struct key_change *out)
{
    const struct key_interval keys = keys_of(w);
    size_t first_offset = 0;

    if (catch_up(f, w))
        return FEED_IDLE;
    if (!load_changes(f, w->index))
        return FEED_GONE;
    if (w->list != f->changes->first) {
        w->list = f->changes->first;
        w->offset = 0;
    }
    first_offset = w->offset;
    for (unsigned skipped = 0; skipped < SKIPPED_MAX; skipped++) {
        size_t next_offset = w->offset;

        if (!changes_next(f->changes, &next_offset, out))
            return end_run(f, w);
        if (w->open != 0 && out->record.revision != w->open)
            return end_run(f, w);
        w->offset = next_offset;
        if (!is_for(w, &keys, &out->record))
            continue;
        w->open = out->record.revision;
        if (out->value_at != 0 && !load_value(f, out))
            return FEED_GONE;
        return FEED_CHANGE;
    }
    w->offset = changes_skip(f->changes, first_offset, w->offset, &keys);
    return FEED_SKIPPED;
}

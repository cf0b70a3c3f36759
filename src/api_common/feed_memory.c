/* The feed's memory: the list and the entries that it has used last, and the holds. */
#include <stdlib.h>
#include <string.h>

#include "api_common/feed_private.h"
#include "api_common/limits.h"
#include "base/check.h"

/* ---- the list and the entries ---- */

/* Drops the entries that no hold has, as far as they exceed `kept_bytes` together. */
static void trim_entries(struct feed *f, uint64_t kept_bytes)
{
    uint64_t bytes = 0;

    for (unsigned i = 0; i < FEED_ENTRIES; i++) {
        struct entry *e = f->entries[i];

        if (e == NULL)
            continue;
        if (e->refs > 1 && f->count > 0) /* a hold may have the other reference */
            continue;
        bytes += e->size;
        if (bytes > kept_bytes) {
            entry_unref(e);
            f->entries[i] = NULL;
        }
    }
}

void feed_drop_cache(struct feed *f)
{
    changes_unref(f->changes);
    f->changes = NULL;
    trim_entries(f, 0);
    if (TAILQ_EMPTY(&f->holds)) /* otherwise a watch may be within a long value */
        feed_drop_expansions(f);
}

static bool has_changes_after(const struct changes *list, raft_index index)
{
    if (list == NULL || index < list->unlisted)
        return false;
    return list->first <= index + 1 && index + 1 <= list->last;
}

bool feed_load_changes(struct feed *f, raft_index index)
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

    trim_entries(f, FEED_CACHED_MAX_BYTES);
    while (slot < FEED_ENTRIES - 1 && f->entries[slot] != NULL)
        slot++;
    entry_unref(f->entries[slot]);
    f->entries[slot] = NULL;
    return slot;
}

/* FEED_ENTRIES: no slot has that entry. */
static unsigned find_slot(const struct feed *f, raft_index index)
{
    for (unsigned slot = 0; slot < FEED_ENTRIES; slot++)
        if (f->entries[slot] != NULL && entry_pos(f->entries[slot]).index == index)
            return slot;
    return FEED_ENTRIES;
}

bool feed_has_entry(const struct feed *f, raft_index index)
{
    return find_slot(f, index) < FEED_ENTRIES;
}

/* Returns the slot with that entry, or with NULL if the log does not have it. */
static unsigned slot_of(struct feed *f, raft_index index)
{
    unsigned slot = find_slot(f, index);

    if (slot < FEED_ENTRIES)
        return slot;
    slot = free_slot(f);
    f->entries[slot] = f->source.entry(f->source.context, index);
    return slot;
}

struct entry *feed_load_entry(struct feed *f, const struct watch *w, raft_index index)
{
    struct entry *e = w->hold != NULL ? w->hold->entry : NULL;
    unsigned slot = 0;

    if (e != NULL && entry_pos(e).index == index)
        return e;
    slot = slot_of(f, index);
    e = f->entries[slot];
    memmove(f->entries + 1, f->entries, slot * sizeof(struct entry *));
    f->entries[0] = e;
    return e;
}

/* ---- holds ---- */

void feed_release(struct feed *f, struct watch *w)
{
    struct hold *h = w->hold;

    if (h == NULL)
        return;
    LIST_REMOVE(w, same_hold);
    w->hold = NULL;
    if (!LIST_EMPTY(&h->watches))
        return;
    TAILQ_REMOVE(&f->holds, h, link);
    f->held_bytes -= h->bytes;
    changes_unref(h->list);
    entry_unref(h->entry);
    free(h);
}

static void drop_oldest_hold(struct feed *f)
{
    struct watch *w = LIST_FIRST(&TAILQ_FIRST(&f->holds)->watches);

    while (w != NULL) {
        struct watch *next = LIST_NEXT(w, same_hold);

        feed_release(f, w); /* the last one frees the hold */
        w = next;
    }
}

static bool lacks_space(const struct feed *f, uint64_t bytes)
{
    return !TAILQ_EMPTY(&f->holds) && f->held_bytes + bytes > f->limits.held_bytes;
}

static bool has_due_watch(const struct hold *h)
{
    for (const struct watch *w = LIST_FIRST(&h->watches); w != NULL; w = LIST_NEXT(w, same_hold))
        if (w->is_due)
            return true;
    return false;
}

bool feed_make_space(struct feed *f, uint64_t bytes)
{
    while (lacks_space(f, bytes)) {
        if (has_due_watch(TAILQ_FIRST(&f->holds)))
            return false;
        drop_oldest_hold(f);
    }
    return true;
}

static struct hold *find_hold(struct feed *f, const struct changes *list, const struct entry *entry)
{
    for (struct hold *h = TAILQ_LAST(&f->holds, hold_queue); h != NULL; h = TAILQ_PREV(h, hold_queue, link))
        if (h->list == list && h->entry == entry)
            return h;
    return NULL;
}

/* `list` and `entry` may be those of a hold that has to go, so the references come first. */
static struct hold *add_hold(struct feed *f, struct changes *list, struct entry *entry, struct history_position end)
{
    struct hold *h = xmalloc(sizeof *h);

    *h = (struct hold){.list = changes_ref(list), .end = end, .bytes = sizeof *h + list->list.size};
    if (entry != NULL) {
        h->entry = entry_ref(entry);
        h->bytes += entry->size;
    }
    while (lacks_space(f, h->bytes))
        drop_oldest_hold(f);
    TAILQ_INSERT_TAIL(&f->holds, h, link);
    f->held_bytes += h->bytes;
    return h;
}

void feed_hold(struct feed *f, struct watch *w, struct changes *list, struct entry *entry, struct history_position end)
{
    struct hold *h = find_hold(f, list, entry);

    if (h == NULL)
        h = add_hold(f, list, entry, end);
    if (w->hold == h)
        return;
    feed_release(f, w);
    w->hold = h;
    LIST_INSERT_HEAD(&h->watches, w, same_hold);
}

void feed_use_hold(struct feed *f, struct hold *h)
{
    TAILQ_REMOVE(&f->holds, h, link);
    TAILQ_INSERT_TAIL(&f->holds, h, link);
}

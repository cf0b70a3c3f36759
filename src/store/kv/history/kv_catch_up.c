/* A row costs a lookup of its key, whatever the number of readers. A reader comes into a table when
 * the walk reaches its place, and moves to a second table with its first change. There the walk
 * asks only whether any reader wants a key, so a thousand watches of one prefix cost as much as
 * one. */
#include "store/kv/history/kv_catch_up.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/err.h"
#include "base/mutants.h"
#include "base/prefix_table.h"
#include "store/kv/history/kv_history.h"
#include "store/kv/limits.h"

struct walker {
    struct prefix_item item; /* its owner is this struct */
    struct catch_up_reader *reader;
};

struct walk {
    struct walker *walkers; /* in the order of their places */
    size_t count, reached;
    struct prefix_table unserved, served;
    uint64_t comparisons, comparisons_max;
    struct history_position given_up_at; /* for too many comparisons; HISTORY_END: it has not */
};

static int compare_walkers(const void *first, const void *second)
{
    const struct walker *a = first;
    const struct walker *b = second;

    return history_position_compare(a->reader->from, b->reader->from);
}

static struct walk *walk_new(const struct catch_up_batch *e)
{
    struct walk *w = xcalloc(1, sizeof *w);

    w->walkers = xcalloc(e->reader_count, sizeof *w->walkers);
    for (size_t i = 0; i < e->reader_count; i++) {
        e->readers[i].first_change = HISTORY_END;
        if (history_position_compare(e->readers[i].from, e->begin) >= 0)
            w->walkers[w->count++].reader = &e->readers[i];
    }
    qsort(w->walkers, w->count, sizeof *w->walkers, compare_walkers);
    w->comparisons_max = KV_COMPARISONS_A_ROW * e->rows_max;
    w->given_up_at = HISTORY_END;
    return w;
}

static bool is_served(const struct walker *walker)
{
    return history_position_compare(walker->reader->first_change, HISTORY_END) != 0;
}

static void walk_free(struct walk *w)
{
    for (size_t i = 0; i < w->reached; i++)
        prefix_table_remove(is_served(&w->walkers[i]) ? &w->served : &w->unserved, &w->walkers[i].item);
    free(w->walkers);
    free(w);
}

/* ---- which rows are wanted ---- */

static void admit_readers(struct walk *w, struct history_position place)
{
    while (w->reached < w->count && history_position_compare(w->walkers[w->reached].reader->from, place) <= 0) {
        struct walker *walker = &w->walkers[w->reached++];

        walker->item = (struct prefix_item){.prefix = walker->reader->keys.prefix, .owner = walker};
        prefix_table_add(&w->unserved, &walker->item);
    }
}

/* The first item, from this one on, whose reader has the key; NULL: none. */
static struct prefix_item *find_reader(struct walk *w, const struct prefix_table *table, struct prefix_item *item,
                                       struct view key)
{
    while (item != NULL) {
        const struct walker *walker = item->owner;
        struct prefix_item *next = prefix_table_next(item);

        w->comparisons++;
        if (key_span_has(walker->reader->keys.span, key))
            return item;
        item = next != NULL ? next : prefix_table_find(table, key, item->prefix.size + 1);
    }
    return NULL;
}

/* Returns whether this is the first change of any reader. */
static bool serve_first_change(struct walk *w, struct history_position place, struct view key)
{
    struct prefix_item *item = find_reader(w, &w->unserved, prefix_table_find(&w->unserved, key, 0), key);
    const bool is_first = item != NULL;

    while (item != NULL) {
        const struct walker *walker = item->owner;
        struct prefix_item *next = prefix_table_next(item);

        if (next == NULL)
            next = prefix_table_find(&w->unserved, key, item->prefix.size + 1);
        walker->reader->first_change = place;
        prefix_table_remove(&w->unserved, item);
        prefix_table_add(&w->served, item);
        item = find_reader(w, &w->unserved, next, key);
    }
    return is_first;
}

static bool has_given_up(const struct walk *w)
{
    return history_position_compare(w->given_up_at, HISTORY_END) != 0;
}

static bool is_wanted(void *walk, struct history_position place, struct view key)
{
    struct walk *w = walk;

    if (has_given_up(w))
        return false;
    if (w->comparisons > w->comparisons_max) {
        w->given_up_at = place;
        return false;
    }
    admit_readers(w, place);
    if (serve_first_change(w, place, key))
        return true;
    if (BROKEN(CATCH_UP_FIRST_ONLY))
        return false;
    return find_reader(w, &w->served, prefix_table_find(&w->served, key, 0), key) != NULL;
}

/* ---- the list ---- */

/* The history has no leases, so the grant stays unknown if the lease has ended since the change. */
static enum err find_grant(struct kv_read_txn *t, struct key_change *change)
{
    uint8_t buffer[RECORD_LEASE_KEY_SIZE];
    struct record lease;
    const enum err err = kv_read_txn_get_lease(t, record_lease_key(change->record.lease, buffer), &lease);

    if (err == ERR_NOT_FOUND)
        return 0;
    if (err != 0)
        return err;

    const bool has_reused_id = lease.revision > change->record.revision;
    if (!has_reused_id)
        change->grant = lease_grant_of(&lease);
    return 0;
}

static enum err add_change(struct kv_read_txn *t, struct catch_up_batch *e, const struct history_change *from)
{
    struct key_change change = {
        .kind = from->kind, .record = from->record, .number = from->position.number, .origin = from->origin};
    const enum err err = change.record.lease != 0 ? find_grant(t, &change) : 0;

    if (err != 0)
        return err;
    if (!e->with_previous)
        change.lacks_previous = record_exists(&from->previous);
    else if (!history_record_is_unknown(&from->previous))
        change.previous = from->previous;
    changes_add(e->list, &change, NULL);
    CHECK(e->list->unlisted == 0);
    return 0;
}

/* Sets e->end, which stays HISTORY_END if no row is left. */
static enum err fill_list(struct kv_read_txn *t, struct catch_up_batch *e, struct kv_replay *replay)
{
    struct history_change change;
    struct history_position rest;
    enum err err = 0;

    e->end = HISTORY_END;
    while (e->list->list.size < e->bytes_max) {
        err = kv_replay_next(replay, &change);
        if (err == 0)
            err = add_change(t, e, &change);
        if (err != 0)
            break;
    }
    if (err != 0 && err != ERR_NOT_FOUND)
        return err;
    if (kv_replay_rest(replay, &rest))
        e->end = rest;
    return 0;
}

static enum err walk_rows(struct kv_read_txn *t, struct budget *budget, struct catch_up_batch *e)
{
    struct walk *w = walk_new(e);
    const struct history_query query = {.keys = KEY_SPAN_ALL,
                                        .wants = is_wanted,
                                        .context = w,
                                        .begin = e->begin,
                                        .end = HISTORY_END,
                                        .with_values = true,
                                        .with_previous = e->with_previous,
                                        .rows_max = e->rows_max};
    struct kv_replay *replay = kv_replay_open(t, budget, &query);
    const enum err err = fill_list(t, e, replay);

    if (history_position_compare(w->given_up_at, e->end) < 0)
        e->end = w->given_up_at;
    kv_replay_close(replay);
    walk_free(w);
    return err;
}

enum err kv_catch_up_read(struct kv_read_txn *t, struct budget *budget, struct catch_up_batch *e)
{
    const struct metadata *metadata = kv_read_txn_metadata(t);
    enum err err = 0;

    CHECK(e->list == NULL);
    CHECK(e->bytes_max <= CHANGES_BYTES_MAX);
    e->first = metadata->first;
    if (!metadata_can_follow(metadata, e->begin.revision - 1) && !BROKEN(CATCH_UP_BELOW_COMPACT_REVISION))
        return 0;
    e->list = changes_new(e->begin.revision);
    err = walk_rows(t, budget, e);
    if (err != 0) {
        changes_unref(e->list);
        e->list = NULL;
        return err;
    }
    e->is_at_end = history_position_compare(e->end, HISTORY_END) == 0;
    if (e->is_at_end)
        e->end = (struct history_position){kv_read_txn_applied(t) + 1, 0};
    e->list->last = e->end.revision;
    changes_finish(e->list);
    return 0;
}

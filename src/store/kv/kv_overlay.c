/* kv_overlay.c -- a scan merges two sorted sequences: the copied changes, and the published keys.
 *
 * Rejected: sharing the update queue's index. It lacks the changes that bypass the queue and those
 * of the decider, and its values are in the applier's transaction, which no other thread can
 * read. */
#include "store/kv/kv_overlay.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/err.h"
#include "base/mutants.h"
#include "store/kv/kv_recent.h"
#include "store/kv/kv_txn.h"
#include "store/kv/limits.h"

struct change {
    struct record record; /* its views point into the copy; the revision is 0 for a deletion */
    uint64_t lease_ttl_ms;
    int growth; /* 1, 0 or -1; set by kv_overlay_compare */
};

/* A walk through the keys in ascending or descending order. */
struct scan {
    unsigned flags; /* of its lookups, without KV_FIND_NEXT; 0: no scan is in progress */
    /* The changes that are to come begin at this index, or end at it in descending order. */
    size_t edge;
    enum {
        PUBLISHED_AHEAD,  /* `published` is the first published record that is to come */
        PUBLISHED_PASSED, /* the record after `published` is to come, and has not been read */
        PUBLISHED_ENDED
    } state;
    struct record published;
};

struct kv_overlay {
    struct kv_recent_copy copy;
    struct change *changes; /* in key order */
    size_t count;

    const struct kv_tables *published;
    struct kv_tables tables;
    struct scan scan;
};

/* ---- the copy ---- */

static int compare_starts(const void *a, const void *b)
{
    return view_compare(((const struct key_span *)a)->key, ((const struct key_span *)b)->key);
}

static void index_changes(struct kv_overlay *o)
{
    struct view rest = bytes_view(&o->copy.records);
    struct record record;

    o->changes = xmalloc((o->copy.keys + 1) * sizeof *o->changes);
    while (record_take(&rest, &record)) {
        if (record.is_lease) {
            CHECK(o->count > 0);
            o->changes[o->count - 1].lease_ttl_ms = record.ttl_ms;
        } else {
            o->changes[o->count++] = (struct change){.record = record};
        }
    }
    CHECK(o->count == o->copy.keys);
}

struct kv_overlay *kv_overlay_new(struct kv_store *s, const struct key_span *spans, size_t count)
{
    struct kv_overlay *o = xcalloc(1, sizeof *o);
    struct key_span *sorted = NULL;

    CHECK(count > 0);
    sorted = memcpy(xmalloc(count * sizeof *spans), spans, count * sizeof *spans);
    qsort(sorted, count, sizeof *sorted, compare_starts);
    bytes_init(&o->copy.records, KV_OVERLAY_BYTES_MAX);
    kv_recent_copy(kv_store_recent(s), sorted, count, &o->copy);
    free(sorted);
    if (o->copy.records.overflow) {
        kv_overlay_free(o);
        return NULL;
    }
    index_changes(o);
    return o;
}

void kv_overlay_free(struct kv_overlay *o)
{
    if (o == NULL)
        return;
    bytes_clear(&o->copy.records);
    free(o->changes);
    free(o);
}

struct kv_as_of kv_overlay_as_of(const struct kv_overlay *o)
{
    return o->copy.as_of;
}

raft_index kv_overlay_last_change(const struct kv_overlay *o)
{
    return BROKEN(OVERLAY_AT_ANY_REVISION) ? 0 : o->copy.last_change;
}

/* Returns the number of changes whose keys are less than `key`. */
static size_t count_before(const struct kv_overlay *o, struct view key)
{
    size_t begin = 0, end = o->count;

    while (begin < end) {
        const size_t middle = (begin + end) / 2;

        if (view_compare(o->changes[middle].record.key, key) < 0)
            begin = middle + 1;
        else
            end = middle;
    }
    return begin;
}

/* Returns NULL if the key has not changed. */
static const struct change *change_of(const struct kv_overlay *o, struct view key)
{
    const size_t index = count_before(o, key);

    if (index == o->count || !view_equal(o->changes[index].record.key, key))
        return NULL;
    return &o->changes[index];
}

uint64_t kv_overlay_lease_ttl(const struct kv_overlay *o, const struct record *r)
{
    const struct change *change = change_of(o, r->key);

    if (change == NULL || change->record.revision != r->revision)
        return 0;
    return change->lease_ttl_ms;
}

/* ---- scans ---- */

static bool descends(const struct scan *scan)
{
    return (scan->flags & KV_FIND_BEFORE) != 0;
}

/* Records the result of a lookup into scan->published. */
static enum err note_published(struct scan *scan, enum err err)
{
    scan->state = err == 0 ? PUBLISHED_AHEAD : PUBLISHED_ENDED;
    return err == ERR_NOT_FOUND ? 0 : err;
}

static enum err begin_scan(struct kv_overlay *o, struct view key, unsigned flags)
{
    struct scan *scan = &o->scan;

    *scan = (struct scan){.flags = flags, .edge = count_before(o, key)};
    if (descends(scan) && key.size == 0)
        scan->edge = o->count;
    return note_published(scan, o->published->find(o->published->context, key, flags, &scan->published));
}

static enum err read_published_ahead(struct kv_overlay *o)
{
    const struct kv_tables *t = o->published;
    struct scan *scan = &o->scan;
    const struct view passed = scan->published.key;

    if (scan->state != PUBLISHED_PASSED)
        return 0;
    if (descends(scan))
        return note_published(scan, t->find(t->context, passed, scan->flags | KV_FIND_NEXT, &scan->published));
    return note_published(scan, kv_tables_find_after(t, passed, scan->flags, &scan->published));
}

/* Returns the first change that is to come, or NULL. */
static const struct record *change_ahead(const struct kv_overlay *o)
{
    const size_t edge = o->scan.edge;

    if (descends(&o->scan))
        return edge > 0 ? &o->changes[edge - 1].record : NULL;
    return edge < o->count ? &o->changes[edge].record : NULL;
}

/* The result is negative if the published record comes first, and positive if the change does. */
static int compare_sides(const struct scan *scan, const struct record *change)
{
    if (change == NULL)
        return -1;
    if (scan->state == PUBLISHED_ENDED)
        return 1;
    if (descends(scan))
        return view_compare(change->key, scan->published.key);
    return view_compare(scan->published.key, change->key);
}

/* Passes the next key of either side, even if it is deleted. */
static enum err pass_key(struct kv_overlay *o, const struct record **out, bool *is_deleted)
{
    struct scan *scan = &o->scan;
    const struct record *change = change_ahead(o);
    const int order = compare_sides(scan, change);

    if (change == NULL && scan->state == PUBLISHED_ENDED)
        return ERR_NOT_FOUND;
    if (order <= 0)
        scan->state = PUBLISHED_PASSED;
    if (order < 0) {
        *out = &scan->published;
        *is_deleted = false;
        return 0;
    }
    scan->edge = descends(scan) ? scan->edge - 1 : scan->edge + 1;
    *out = change;
    *is_deleted = !record_exists(change);
    if (*is_deleted && order == 0 && BROKEN(OVERLAY_KEEPS_DELETED)) {
        *out = &scan->published;
        *is_deleted = false;
    }
    return 0;
}

static enum err continue_scan(struct kv_overlay *o, struct record *out)
{
    const struct record *next = NULL;
    bool is_deleted = true;

    while (is_deleted) {
        enum err err = read_published_ahead(o);

        if (err == 0)
            err = pass_key(o, &next, &is_deleted);
        if (err != 0)
            return err;
    }
    *out = *next;
    return 0;
}

static enum err find_in_order(struct kv_overlay *o, struct view key, unsigned flags, struct record *out)
{
    /* With other flags, the record that was read ahead might lack its value or its verification. */
    const bool continues = flags == (o->scan.flags | KV_FIND_NEXT);
    enum err err = continues ? 0 : begin_scan(o, key, flags & ~KV_FIND_NEXT);

    if (err == 0)
        err = continue_scan(o, out);
    if (err == ERR_CORRUPT)
        out->key = o->scan.published.key;
    if (err != 0)
        o->scan.flags = 0;
    return err;
}

/* ---- struct kv_tables ---- */

static enum err find_one(struct kv_overlay *o, struct view key, unsigned flags, struct record *out)
{
    const struct change *change = change_of(o, key);

    o->scan.flags = 0;
    if (change == NULL)
        return o->published->find(o->published->context, key, flags, out);
    if (!record_exists(&change->record))
        return ERR_NOT_FOUND;
    *out = change->record;
    return 0;
}

static enum err find(void *context, struct view key, unsigned flags, struct record *out)
{
    CHECK((flags & KV_FIND_LEASE) == 0);
    if ((flags & (KV_FIND_FROM | KV_FIND_BEFORE)) != 0)
        return find_in_order(context, key, flags, out);
    return find_one(context, key, flags, out);
}

const struct kv_tables *kv_overlay_tables(struct kv_overlay *o, const struct kv_tables *published)
{
    if (o->count == 0)
        return published;
    o->published = published;
    o->tables = (struct kv_tables){.context = o, .find = find, .rows = published->rows};
    o->scan.flags = 0;
    return &o->tables;
}

enum err kv_overlay_run(struct kv_overlay *o, struct kv_read_txn *t, struct view steps, struct budget *budget,
                        struct bytes *output, struct command_result *result)
{
    const struct kv_tables *tables = kv_read_txn_tables(t, budget);
    struct metadata metadata = *kv_read_txn_metadata(t);

    if (metadata.store_revision < o->copy.as_of.store_revision) {
        metadata.store_revision = o->copy.as_of.store_revision;
        tables = kv_overlay_tables(o, tables);
    }
    return kv_txn_read(tables, steps, &metadata, output, result);
}

/* ---- counts ---- */

/* A key's creation revision shows that the key has existed ever since. */
static bool has_existed_since(const struct record *r, raft_index revision)
{
    return record_exists(r) && r->created <= revision;
}

enum err kv_overlay_compare(struct kv_overlay *o, struct kv_read_txn *t, struct budget *budget)
{
    const struct kv_tables *published = kv_read_txn_tables(t, budget);
    const raft_index revision = kv_read_txn_metadata(t)->store_revision;
    /* The first published key from the last lookup on. A queue's new and deleted keys are adjacent,
     * so one lookup serves them all. */
    struct record next = {};
    bool has_ended = false;

    for (size_t i = 0; i < o->count; i++) {
        struct change *change = &o->changes[i];
        const struct view key = change->record.key;

        change->growth = 0;
        if (has_existed_since(&change->record, revision))
            continue;
        if (!has_ended && view_compare(next.key, key) < 0) {
            const enum err err = published->find(published->context, key, KV_FIND_FROM | KV_FIND_KEY, &next);

            if (err != 0 && err != ERR_NOT_FOUND)
                return err;
            has_ended = err == ERR_NOT_FOUND;
        }
        const bool was_there = !has_ended && view_equal(next.key, key);
        change->growth = record_exists(&change->record) - was_there;
    }
    return 0;
}

int64_t kv_overlay_growth(const struct kv_overlay *o, struct key_span keys)
{
    int64_t growth = 0;

    for (size_t i = count_before(o, keys.key); i < o->count && key_span_has(keys, o->changes[i].record.key); i++)
        growth += o->changes[i].growth;
    return growth;
}

/* kv_merge.c -- merges the update queue (queue.h) into the table of keys, a part in each commit.
 *
 * The merge sweeps through the table in key order, so the pages that it writes are adjacent, and
 * each takes several updates. After a long stretch of keys without updates it continues at the key
 * of the oldest queued record, so its work does not depend on the size of the table. Obsolete
 * records leave the queue from its beginning.
 *
 * Each write adds to a debt, which the merge pays. The fuller the queue, the more a write adds. If
 * all writes go to different keys, the merge keeps pace when the queue is five sixths full. Each
 * commit pays its whole debt, so writers advance at the pace of the merge. A very large entry, or a
 * change of the load, can still crowd the queue. The debt then rises steeply, and is paid between
 * the writes. Only the free disk space limits the merge of a transaction (kv_merge_budget).
 *
 * A creation may take more space in the table than in the queue. On a full disk it therefore moves
 * to the end of the queue instead, so that the records behind it can still free their space. */
#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/err.h"
#include "store/kv/kv_private.h"
#include "store/kv/limits.h"
#include "store/kv/queue/queue_items.h"

/* One payment of the debt. */
struct merging {
    struct kv_store *store;
    struct kv_merge *progress;
    uint64_t budget;    /* bytes of pages that may still be written */
    uint64_t droppable; /* the weight of the obsolete records that may still be dropped */
    uint64_t search;    /* the number of keys without an update that ends a sweep */
    bool is_disk_full;
};

static void pay(uint64_t *account, uint64_t amount)
{
    *account -= MIN(amount, *account);
}

static bool is_done(const struct merging *m)
{
    return m->progress->debt == 0 || m->budget == 0;
}

static void continue_at(struct merging *m, struct view key)
{
    CHECK(key.size <= sizeof m->progress->key);
    memcpy(m->progress->key, key.data, key.size);
    m->progress->key_size = key.size;
}

/* ---- slices ---- */

/* Records that are written to the table together. They are copied first, because each write
 * invalidates the cursor and all views.
 *
 * If two updates are close to each other in the file, the slice includes the unchanged records
 * between them. Their pages then move together, and the freed pages form a run for a later slice.
 * With values of 4 KB, that saves a fifth of the disk requests. */
struct slice {
    struct bytes records; /* each struct slice_record is followed by its key and value */
    size_t size;          /* of `records` up to the last update */
    /* The last update's base in the mapped file; 0 if the following records are not included. */
    uintptr_t address;
    uint64_t unchanged_keys, unchanged_bytes; /* of the records since the last update */
};

struct slice_record {
    struct view key;
    struct view value; /* as it is stored in the table; empty for a deletion */
    bool has_item;
    struct queue_item item;
};

static void add_to_slice(struct slice *slice, const struct key_state *k, const MDB_val *value)
{
    const struct slice_record r = {
        .key.size = k->key.size, .value.size = value->mv_size, .has_item = k->has_item, .item = k->item};

    bytes_append(&slice->records, &r, sizeof r);
    bytes_append(&slice->records, k->key.data, r.key.size);
    bytes_append(&slice->records, value->mv_data, r.value.size);
}

static struct slice_record take_from_slice(struct view *rest)
{
    struct slice_record r;

    CHECK(sizeof r <= rest->size);
    memcpy(&r, rest->data, sizeof r);
    const size_t size = sizeof r + r.key.size + r.value.size;
    CHECK(size <= rest->size);
    r.key.data = rest->data + sizeof r;
    r.value.data = r.key.data + r.key.size;
    *rest = view_of(rest->data + size, rest->size - size);
    return r;
}

static bool is_close(const struct slice *slice, const MDB_val *value)
{
    if (slice->address == 0)
        return false;
    return (uintptr_t)value->mv_data - slice->address <= 2 * KV_MERGE_UNCHANGED_BYTES;
}

static bool may_include_unchanged(const struct slice *slice, const struct key_state *k)
{
    struct record r;

    if (slice->address == 0)
        return false;
    if (slice->unchanged_bytes > KV_MERGE_UNCHANGED_BYTES)
        return false;
    /* A record with a corrupt key would overwrite another one, so it must verify. */
    return kv_record_split(k->key, &k->row, &r) == 0;
}

static void add_unchanged(struct slice *slice, const struct key_state *k)
{
    slice->unchanged_keys++;
    if (!k->has_row)
        return;
    slice->unchanged_bytes += k->key.size + k->row.mv_size;
    if (may_include_unchanged(slice, k))
        add_to_slice(slice, k, &k->row);
    else
        slice->address = 0;
}

/* For a creation, k->row is the next row. It may split a page, and then counts twice. */
static void add_update(struct merging *m, struct slice *slice, const struct key_state *k, const struct queued *update)
{
    const MDB_val *base = &k->row;
    const uintptr_t address = (uintptr_t)base->mv_data;

    if (is_close(slice, base)) {
        pay(&m->budget, update->size + MAX(address - slice->address, slice->unchanged_bytes));
    } else {
        slice->records.size = slice->size;
        pay(&m->budget, update->size + 2 * m->store->env->page_size); /* a leaf and a branch page */
    }
    if (!k->has_row)
        pay(&m->budget, update->size);
    queue_uncount(&m->store->open.queue, k, k->has_row ? base->mv_size : update->value.mv_size);
    add_to_slice(slice, k, &update->value);
    slice->size = slice->records.size;
    slice->address = address;
    slice->unchanged_keys = 0;
    slice->unchanged_bytes = 0;
    pay(&m->progress->debt, kv_queue_weight(update->size, 1));
    continue_at(m, update->key);
}

/* Reads the record to merge for the key at the cursor. Returns ERR_NOT_FOUND if there is none. */
static enum err find_mergeable(const struct merging *m, struct queue_cursor *c, struct queued *out)
{
    if (m->is_disk_full && !c->at.has_row) /* a creation */
        return ERR_NOT_FOUND;
    return queue_find_current(c->queue, &c->at, out);
}

/* Fills the slice from the sweep's key on, and wraps around at the table's end. Returns
 * ERR_NOT_FOUND if the sweep has ended, after m->search keys without an update or at a corrupt
 * row. */
static enum err collect_slice(struct merging *m, struct slice *slice)
{
    struct queue_cursor *c = &m->store->open.keys;
    enum err err = queue_cursor_seek(c, view_of(m->progress->key, m->progress->key_size), QUEUE_WITH_DELETED);

    for (; err == 0; err = queue_cursor_step(c)) {
        struct queued update;

        err = find_mergeable(m, c, &update);
        if (err == 0)
            add_update(m, slice, &c->at, &update);
        else if (err == ERR_NOT_FOUND)
            add_unchanged(slice, &c->at);
        else
            return err;
        if (slice->unchanged_keys >= m->search)
            return ERR_NOT_FOUND;
        if (is_done(m) || slice->size >= KV_MERGE_SLICE)
            return 0;
    }
    if (err == ERR_CORRUPT)
        return ERR_NOT_FOUND;
    if (err != ERR_NOT_FOUND)
        return err;
    continue_at(m, view_of("", 1)); /* the smallest key */
    return 0;
}

/* Values are copied with their stored hashes, so that corruption stays corruption. */
static enum err put_row(struct key_cursor *c, const struct slice_record *r)
{
    uint8_t *space = NULL;
    const enum err err = key_cursor_put(c, r->key, r->value.size, &space);

    if (err == ERR_NOT_FOUND)
        return ERR_CORRUPT;
    if (err != 0)
        return err;
    memcpy(space, r->value.data, r->value.size);
    return 0;
}

/* A creation keeps its item (Q6). The mark saves a search in the table when it is dropped. */
static enum err retire_item(struct queue *q, struct view key, struct queue_item item)
{
    if (item.effect.kind != QUEUE_CREATION)
        return queue_items_remove(q, key);
    if (item.is_merged)
        return 0;
    item.is_merged = true;
    return queue_items_set(q, key, item);
}

static enum err write_record(struct kv_store *s, const struct slice_record *r)
{
    const enum err err = r->has_item ? retire_item(&s->open.queue, r->key, r->item) : 0;

    if (err != 0)
        return err;
    if (r->value.size == 0)
        return kv_record_delete(&s->open.cursors.records, r->key);
    return put_row(&s->open.cursors.records, r);
}

static enum err write_slice(struct kv_store *s, const struct slice *slice)
{
    struct view rest = view_of(slice->records.data, slice->size);
    enum err err = 0;

    while (err == 0 && rest.size > 0) {
        const struct slice_record r = take_from_slice(&rest);

        err = write_record(s, &r);
        kv_count_step(s);
    }
    return err;
}

static enum err merge_slice(struct merging *m, struct bytes *buffer)
{
    struct slice slice = {.records = *buffer};
    enum err err = collect_slice(m, &slice);

    pay(&m->progress->debt, kv_queue_weight(0, 1)); /* so that even empty slices come to an end */
    if (err == ERR_NOT_FOUND)
        m->progress->key_size = 0;
    if (err == 0 || err == ERR_NOT_FOUND)
        err = write_slice(m->store, &slice);
    *buffer = slice.records;
    bytes_reset(buffer);
    return err;
}

/* ---- the beginning of the queue ---- */

/* Returns ERR_NOT_FOUND unless the key has a current record. */
static enum err find_current(struct queue_cursor *c, struct view key)
{
    struct queued current;
    const enum err err = queue_cursor_find(c, key);

    if (err != 0 && err != ERR_NOT_FOUND)
        return err;
    return queue_find_current(c->queue, &c->at, &current);
}

/* Returns ERR_NOT_FOUND if the record is obsolete, and then removes it from the index. */
static enum err check_current(struct queue_cursor *c, const struct queued *r)
{
    struct queue_item newest;
    enum err err = queue_items_find(c->queue, r->key, &newest);

    if (err != 0)
        return err;
    if (newest.position != (uint32_t)r->position)
        return ERR_NOT_FOUND;
    err = newest.is_merged ? ERR_NOT_FOUND : find_current(c, r->key);
    if (err != ERR_NOT_FOUND)
        return err;
    err = queue_items_remove(c->queue, r->key);
    return err == 0 ? ERR_NOT_FOUND : err;
}

static enum err requeue(struct merging *m, const struct queued *creation, struct bytes *buffer)
{
    CHECK(buffer->size == 0);
    bytes_append(buffer, creation->key.data, creation->key.size); /* the append may move them */
    bytes_append(buffer, creation->value.mv_data, creation->value.mv_size);
    const struct view key = view_of(buffer->data, creation->key.size);
    const struct view value = view_of(key.data + key.size, buffer->size - key.size);
    const enum err err = queue_append(&m->store->open.queue, key, creation->effect, value, view_of_text(""));
    pay(&m->budget, creation->size);
    bytes_reset(buffer);
    return err;
}

/* Drops obsolete records from the beginning of the queue, while m->droppable lasts. Finds the first
 * current record, or returns ERR_NOT_FOUND. */
static enum err drop_obsolete(struct merging *m, struct queued *oldest)
{
    struct queue *q = &m->store->open.queue;

    while (q->extent->count > 0 && m->droppable > 0) {
        enum err err = queue_read(q, q->extent->begin, oldest);

        if (err == 0)
            err = check_current(&m->store->open.keys, oldest);
        if (err != ERR_NOT_FOUND)
            return err;
        q->extent->begin += oldest->size;
        q->extent->count--;
        pay(&m->droppable, kv_queue_weight(oldest->size, 1));
        kv_count_step(m->store);
    }
    return ERR_NOT_FOUND;
}

/* ---- the debt ---- */

/* Any debt that exceeds the budget is cancelled. */
static enum err pay_debt(struct merging *m)
{
    const uint64_t budget = m->budget;
    bytes_auto_t buffer = {.limit = BYTES_NO_LIMIT};
    enum err err = 0;

    while (err == 0) {
        struct queued oldest;

        err = drop_obsolete(m, &oldest);
        if (err != 0 || is_done(m))
            break;
        if (m->progress->key_size == 0)
            continue_at(m, oldest.key);
        if (m->is_disk_full && oldest.effect.kind == QUEUE_CREATION)
            err = requeue(m, &oldest, &buffer);
        else
            err = merge_slice(m, &buffer);
    }
    m->progress->debt = 0;
    m->store->open.merged_bytes += budget - m->budget;
    return err;
}

static uint64_t debt_of_writes(const struct kv_store *s, uint64_t written)
{
    const uint64_t length = kv_queue_length(&s->open.state.queue, s->open.queue.index);
    const uint64_t percent = KV_MERGE_FULL_PERCENT * length / MAX(s->open.queue_limit, length);

    return written * percent / 100;
}

static uint64_t budget_left(const struct kv_store *s)
{
    const uint64_t counted = kv_merge_budget(s);

    return counted - MIN(s->open.merged_bytes, counted);
}

static struct merging merging_of(struct kv_store *s)
{
    /* On a tight disk only adjacent updates are merged, so the oldest pieces are freed at once. */
    return (struct merging){.store = s,
                            .progress = &s->open.merge,
                            .budget = budget_left(s),
                            .search = s->open.is_disk_tight ? 1 : KV_MERGE_SEARCH_KEYS,
                            .is_disk_full = kv_merge_budget(s) == 0};
}

/* Returns 0 unless the queue is crowded. */
static uint64_t debt_of_crowding(const struct kv_store *s, uint64_t written)
{
    const uint64_t length = kv_queue_length(&s->open.state.queue, s->open.queue.index);
    const uint64_t limit = s->open.queue_limit;
    const uint64_t crowded = limit * KV_MERGE_CROWDED_PERCENT / 100;

    if (length <= crowded || limit == 0)
        return 0;
    return written * KV_MERGE_CROWDED_FACTOR * (MIN(length, limit) - crowded) / (limit - crowded);
}

enum err kv_merge_if_crowded(struct kv_store *s, uint64_t weight)
{
    const uint64_t debt = debt_of_crowding(s, weight);

    if (debt == 0)
        return 0;
    struct merging m = merging_of(s);

    if (m.budget == 0)
        return 0;
    m.progress->debt += debt;
    if (m.progress->debt < KV_MERGE_COMMIT_MIN)
        return 0;
    m.droppable = KV_MERGE_DROPPED_FACTOR * m.progress->debt;
    const enum err err = pay_debt(&m);

    return err == ERR_NOT_FOUND ? 0 : err;
}

static enum err merge_for_commit(struct kv_store *s)
{
    const bool has_entries = s->open.state.applied.index > s->state.applied.index;
    const uint64_t written = s->open.offered_weight + MIN(s->open.direct_weight, KV_MERGE_DIRECT_MAX);
    struct merging m = merging_of(s);
    struct queued oldest;

    /* A commit without entries may fail, so it can try a little more than admission has counted.
     * But it must not fail while it has history to delete, since that frees space. */
    if (!has_entries && !s->needs_trim)
        m.budget = MAX(m.budget, KV_MERGE_COMMIT_MIN);
    m.progress->debt += debt_of_writes(s, written);
    if (!has_entries || kv_queue_is_too_long(s))
        m.progress->debt = MAX(m.progress->debt, KV_MERGE_SLICE);
    m.droppable = KV_MERGE_DROPPED_FACTOR * MAX(written, m.progress->debt);
    const enum err err = m.progress->debt >= KV_MERGE_COMMIT_MIN ? pay_debt(&m) : drop_obsolete(&m, &oldest);

    return err == ERR_NOT_FOUND ? 0 : err;
}

enum err kv_merge(struct kv_store *s)
{
    enum err err = 0;

    if (s->open.state.queue.end == s->state.queue.begin) /* it was empty, and nothing was added */
        return 0;
    if (s->open.state.queue.count > 0 && !s->open.is_index_pinned)
        err = merge_for_commit(s);
    if (s->open.state.queue.count == 0)
        queue_clear(&s->open.queue); /* corruption may have falsified its totals */
    return err == 0 ? queue_finish(&s->open.queue) : err;
}

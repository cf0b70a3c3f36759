/* kv_queue.c -- decides which writes go to the update queue (queue.h), and writes the others
 * to the table of keys.
 *
 * A write is queued unless the table is cheaper: for a large value, or in a run of adjacent keys.
 *
 * The queue's limit is a share of the free space, and falls to 0 well before the disk or the quota
 * is exhausted. A write that finds the queue full goes to the table, so that no entry can fail.
 * While the disk has space, the merge keeps the queue below its limit (kv_merge.c). */
#include <sys/param.h>

#include "base/check.h"
#include "store/kv/kv_private.h"
#include "store/kv/limits.h"
#include "store/kv/queue/queue_items.h"

uint64_t kv_queue_weight(uint64_t bytes, uint64_t records)
{
    return MAX(bytes, records * KV_QUEUE_RECORD_WEIGHT);
}

uint64_t kv_queue_length(const struct queue_extent *extent, const struct queue_index *index)
{
    const uint64_t of_records = kv_queue_weight(extent->end - extent->begin + extent->deleted.bytes, extent->count);
    const uint64_t of_index = queue_index_bytes(index) * KV_QUEUE_MAX / KV_QUEUE_INDEX_MAX;

    return MAX(of_records, of_index);
}

static uint64_t limit_of(const struct kv_store *s)
{
    const uint64_t quota = s->max_size - s->reserve;
    const uint64_t left_in_quota = quota - MIN(s->committed, quota);
    const uint64_t useful = MIN(KV_QUEUE_STORE_FACTOR * s->committed, KV_QUEUE_MAX);

    if (s->state.metadata.format < FORMAT_QUEUED)
        return 0;
    const uint64_t free_space = MIN(left_in_quota, kv_spare_space(s));
    return MIN(free_space / KV_QUEUE_SPACE_PART, useful);
}

/* Whether readers keep so many old versions of the index that it must not change any further. */
static bool is_index_pinned(const struct kv_store *s)
{
    return queue_versions_bytes(s->queue_versions) > KV_QUEUE_VERSIONS_MAX;
}

bool kv_queue_can_shrink(const struct kv_store *s)
{
    const struct queue_extent *e = &s->state.queue;

    if (e->count == 0 || is_index_pinned(s))
        return false;
    if (kv_merge_budget(s) > 0)
        return true;
    /* The disk is full, so creations stay queued. Only the other records can free space. */
    if (e->deleted.keys > 0)
        return true;
    return e->end - e->begin > e->created.bytes + e->created.bytes / KV_QUEUE_WASTE_PART;
}

static uint64_t committed_length(const struct kv_store *s)
{
    return kv_queue_length(&s->state.queue, queue_versions_committed(s->queue_versions));
}

bool kv_queue_is_too_long(const struct kv_store *s)
{
    if (!kv_queue_can_shrink(s))
        return false;
    return committed_length(s) > limit_of(s);
}

uint64_t kv_queue_held_bytes(const struct kv_store *s)
{
    if (s->env->no_holes) /* the file could never return them */
        return 0;
    return KV_QUEUE_HELD_FACTOR * MIN(committed_length(s), limit_of(s));
}

/* ---- the open transaction ---- */

void kv_queue_begin(struct kv_store *s)
{
    s->open.queue = (struct queue){.env = s->env,
                                   .txn = s->open.txn,
                                   .extent = &s->open.state.queue,
                                   .index = queue_versions_begin(s->queue_versions)};
    s->open.keys = (struct queue_cursor){.queue = &s->open.queue, .rows = &s->open.cursors.records};
    s->open.is_index_pinned = is_index_pinned(s);
    s->open.queue_limit = s->open.is_index_pinned ? 0 : limit_of(s);
    s->open.merge = s->merge;
}

static bool can_be_queued(const struct kv_store *s, const struct key_change *change)
{
    const struct kv_base *base = &s->open.base;
    const bool has_row = s->open.keys.at.has_row;

    if (has_row && (base->hash == 0 || base->revision == 0)) /* 0 would be read as "no base" */
        return false;
    /* A renewal, or a second write in one entry, keeps the row's revision. If it were queued, a
     * later write could make the row equal the base again, and so revive an obsolete record. */
    if (change->record.revision <= base->revision)
        return false;
    return MAX(base->value_size, change->record.value.size) <= LARGE_VALUE_BYTES;
}

static void count(struct queue_totals *totals, struct view key, size_t value_size)
{
    totals->keys++;
    totals->bytes += QUEUE_RECORD_HEAD + key.size + value_size;
}

static enum err queue_put(struct kv_store *s, const struct record *r)
{
    const uint64_t hash = content_record_hash(r);
    struct queue_effect effect = {.kind = QUEUE_CREATION};
    struct kv_head head;

    kv_record_encode_head(r, hash, &head);
    s->open.state.records += hash;
    if (s->open.keys.at.has_row)
        effect = (struct queue_effect){.kind = QUEUE_UPDATE, .base.hash = s->open.base.hash};
    else
        count(&s->open.state.queue.created, r->key, head.size + r->value.size);
    return queue_append(&s->open.queue, r->key, effect, view_of(head.bytes, head.size), head.value);
}

/* The keys from a given key on, or those before it. */
enum side { SIDE_FROM, SIDE_BEFORE };

static enum err seek_nearest(struct queue_cursor *c, struct view key, enum side side)
{
    if (side == SIDE_BEFORE)
        return queue_cursor_seek_before(c, key, QUEUE_WITH_DELETED);
    return queue_cursor_seek(c, key, QUEUE_WITH_DELETED);
}

/* Counts the adjacent deleted keys on one side of `key`, up to KV_QUEUE_DELETED_RUN. */
static unsigned count_deleted(struct queue_cursor *c, struct view key, enum side side)
{
    unsigned found = 0;
    enum err err = seek_nearest(c, key, side);

    while (err == 0 && !key_exists(&c->at)) {
        found++;
        if (found == KV_QUEUE_DELETED_RUN)
            break;
        err = queue_cursor_step(c);
    }
    return found;
}

/* A corrupt neighbour ends the run without an error, because the entry does not depend on it. */
static enum err merge_deleted(struct queue_cursor *c, struct view key, enum side side)
{
    enum err err = 0;

    while (err == 0) {
        if (seek_nearest(c, key, side) != 0)
            break;
        if (key_exists(&c->at))
            break;
        CHECK(c->at.presence == PRESENCE_DELETED);
        queue_uncount(c->queue, &c->at, c->at.row.mv_size);
        err = queue_items_remove(c->queue, c->at.key);
        if (err == 0)
            err = key_cursor_delete(c->rows);
    }
    return err;
}

/* Merges the queued deletions around `key`. Their rows share pages, and scans would skip them. */
static enum err merge_deleted_around(struct queue_cursor *c, struct view key)
{
    const enum err err = merge_deleted(c, key, SIDE_FROM);

    return err == 0 ? merge_deleted(c, key, SIDE_BEFORE) : err;
}

static enum err append_without_value(struct queue *q, struct view key, struct queue_effect effect)
{
    return queue_append(q, key, effect, view_of_text(""), view_of_text(""));
}

static enum err queue_deletion(struct kv_store *s, struct view key)
{
    struct queue_cursor *c = &s->open.keys;
    struct queue_effect effect = {.kind = QUEUE_CANCELLATION};

    if (c->at.has_row) {
        effect = (struct queue_effect){.kind = QUEUE_DELETION, .base.revision = s->open.base.revision};
        count(&s->open.state.queue.deleted, key, c->at.row.mv_size);
    }
    const enum err err = append_without_value(c->queue, key, effect);
    if (err != 0)
        return err;
    unsigned run = count_deleted(c, key, SIDE_FROM);
    run += count_deleted(c, key, SIDE_BEFORE);
    return run < KV_QUEUE_DELETED_RUN ? 0 : merge_deleted_around(c, key);
}

/* Also merges the queued deletions next to the key. Otherwise their rows would remain in pages that
 * kv_cost.c expects a range deletion to free, and two runs of them could join and violate Q8. */
static enum err delete_directly(struct queue_cursor *c, struct view key)
{
    enum err err = c->at.has_row ? kv_record_delete(c->rows, key) : 0;

    if (err == 0 && key_has_creation(&c->at))
        err = append_without_value(c->queue, key, (struct queue_effect){.kind = QUEUE_CANCELLATION});
    if (err == 0 && c->queue->extent->deleted.keys > 0)
        err = merge_deleted_around(c, key);
    return err;
}

static enum err write_directly(struct kv_store *s, const struct key_change *change)
{
    const struct record *r = &change->record;
    struct queue_cursor *c = &s->open.keys;
    const enum err err = key_has_item_with_base(&c->at) ? queue_items_remove(c->queue, r->key) : 0;

    if (err != 0)
        return err;
    if (change->kind == KEY_SET)
        return kv_record_set(&s->open.cursors, r, &s->open.state.records);
    return delete_directly(c, r->key);
}

static enum err queue_unless_full(struct kv_store *s, const struct key_change *change)
{
    if (kv_queue_length(&s->open.state.queue, s->open.queue.index) >= s->open.queue_limit)
        return write_directly(s, change);
    if (change->kind == KEY_SET)
        return queue_put(s, &change->record);
    return queue_deletion(s, change->record.key);
}

enum err kv_queue_write(struct kv_store *s, const struct key_change *change, uint64_t *offered_weight)
{
    const struct record *r = &change->record;
    const uint64_t weight = kv_queue_weight(QUEUE_RECORD_HEAD + r->key.size + RECORD_HEAD + r->value.size, 1);
    struct queue_cursor *c = &s->open.keys;

    queue_uncount(c->queue, &c->at, s->open.found_size);
    const bool is_in_run = adjacency_add(&s->open.adjacency, c->rows, &c->at) >= KV_ADJACENT_CHANGES;

    if (is_in_run || !can_be_queued(s, change)) {
        s->open.direct_weight += weight;
        *offered_weight = 0;
        return write_directly(s, change);
    }
    s->open.offered_weight += weight;
    *offered_weight = weight;
    return queue_unless_full(s, change);
}

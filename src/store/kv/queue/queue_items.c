#include "store/kv/queue/queue_items.h"

#include <sys/param.h>

#include "store/kv/limits.h"

/* An item whose abbreviation begins a given key. It may belong to that key or to another. */
struct candidate {
    struct queue_iterator place; /* in front of the item */
    struct queue_item item;
    struct view abbreviation, whole_key;
};

/* Returns ERR_NOT_FOUND if there is none. There is at most one, and it is the last item that is not
 * greater than the key. */
static enum err find_candidate(struct queue *q, struct view key, struct candidate *out)
{
    struct queued record;

    if (key.size < KV_QUEUE_ABBREVIATION_MIN)
        return ERR_NOT_FOUND;
    bytes_auto_t indexed = {.limit = BYTES_NO_LIMIT};

    out->place = queue_index_after(q->index, key);
    if (!queue_index_previous(&out->place, &indexed, &out->item))
        return ERR_NOT_FOUND;
    if (!out->item.is_abbreviated || !view_starts_with(key, bytes_view(&indexed)))
        return ERR_NOT_FOUND;
    const enum err err = queue_read_item(q, out->item, &record);
    if (err != 0)
        return err;
    out->abbreviation = view_of(key.data, indexed.size);
    out->whole_key = record.key;
    return 0;
}

enum err queue_items_find(struct queue *q, struct view key, struct queue_item *out)
{
    struct candidate c;
    const enum err err = find_candidate(q, key, &c);

    if (err == ERR_NOT_FOUND)
        return queue_index_find(q->index, key, out) ? 0 : ERR_NOT_FOUND;
    if (err != 0)
        return err;
    if (!view_equal(c.whole_key, key))
        return ERR_NOT_FOUND;
    *out = c.item;
    return 0;
}

enum err queue_items_seek(struct queue *q, struct view key, struct queue_iterator *out)
{
    struct candidate c;
    const enum err err = find_candidate(q, key, &c);

    if (err != 0 && err != ERR_NOT_FOUND)
        return err;
    if (err == ERR_NOT_FOUND)
        *out = queue_index_before(q->index, key);
    else if (view_compare(c.whole_key, key) < 0)
        *out = queue_index_after(q->index, key);
    else
        *out = c.place;
    return 0;
}

enum err queue_items_expand(struct queue *q, struct queue_item item, struct bytes *key)
{
    struct queued record;

    if (!item.is_abbreviated)
        return 0;
    const enum err err = queue_read_item(q, item, &record);
    if (err != 0)
        return err;
    key->size = 0;
    bytes_append(key, record.key.data, record.key.size);
    return 0;
}

/* Returns enough of the key to distinguish it from its neighbours, or all of it. The index must
 * have no candidate for it. */
static struct view abbreviate(const struct queue_index *index, struct view key)
{
    if (key.size <= KV_QUEUE_ABBREVIATION_MIN)
        return key;
    struct queue_iterator forward = queue_index_before(index, key);
    struct queue_iterator backward = forward;
    bytes_auto_t neighbour = {.limit = BYTES_NO_LIMIT};
    struct queue_item item;
    size_t shared = 0;

    if (queue_index_next(&forward, &neighbour, &item))
        shared = view_shared_size(key, bytes_view(&neighbour));
    if (queue_index_previous(&backward, &neighbour, &item))
        shared = MAX(shared, view_shared_size(key, bytes_view(&neighbour)));
    const size_t size = MAX(shared + KV_QUEUE_ABBREVIATION_MARGIN, KV_QUEUE_ABBREVIATION_MIN);

    return view_of(key.data, MIN(size, key.size));
}

enum err queue_items_set(struct queue *q, struct view key, struct queue_item item)
{
    struct candidate c;
    const enum err err = find_candidate(q, key, &c);

    if (err != 0 && err != ERR_NOT_FOUND)
        return err;
    if (err == 0)
        queue_index_set(q->index, c.abbreviation, NULL);
    if (err == 0 && !view_equal(c.whole_key, key)) { /* its abbreviation is ambiguous now */
        c.item.is_abbreviated = false;
        queue_index_set(q->index, c.whole_key, &c.item);
    }
    const struct view indexed = abbreviate(q->index, key);

    item.is_abbreviated = indexed.size < key.size;
    queue_index_set(q->index, indexed, &item);
    return 0;
}

enum err queue_items_remove(struct queue *q, struct view key)
{
    struct candidate c;
    const enum err err = find_candidate(q, key, &c);

    if (err != 0 && err != ERR_NOT_FOUND)
        return err;
    if (err == ERR_NOT_FOUND)
        queue_index_set(q->index, key, NULL);
    else if (view_equal(c.whole_key, key))
        queue_index_set(q->index, c.abbreviation, NULL);
    return 0;
}

/* ---- keys and records ---- */

enum err queue_look_up(struct queue *q, struct view key, const MDB_val *row, struct key_state *out)
{
    *out = (struct key_state){.key = key, .has_row = row != NULL};
    const enum err err = queue_items_find(q, key, &out->item);

    if (out->has_row)
        out->row = *row;
    out->has_item = err == 0;
    out->presence = queue_presence(q, out);
    return err == ERR_NOT_FOUND ? 0 : err;
}

/* A key that is created and deleted leaves nothing for scans to skip. */
static enum err index_record(struct queue *q, struct view key, struct queue_effect effect, uint64_t position)
{
    if (effect.kind == QUEUE_CANCELLATION)
        return queue_items_remove(q, key);
    return queue_items_set(q, key, (struct queue_item){.effect = effect, .position = (uint32_t)position});
}

static enum err index_records(struct queue *q)
{
    uint64_t position = q->extent->begin;
    uint64_t count = 0;

    while (position < q->extent->end && count < q->extent->count) {
        struct queued r;
        enum err err = queue_read(q, position, &r);

        if (err != 0 && !queue_is_held(q, position))
            return err;
        if (err != 0) {
            position++; /* the checksum shows where the next intact record begins */
            continue;
        }
        err = index_record(q, r.key, r.effect, position);
        if (err != 0)
            return err;
        position += r.size;
        count++;
    }
    if (position != q->extent->end || count != q->extent->count)
        return ERR_CORRUPT;
    return 0;
}

enum err queue_build_index(struct queue *q, struct queue_versions *versions)
{
    q->index = queue_versions_begin(versions);
    queue_index_clear(q->index);
    const enum err err = index_records(q);
    queue_versions_commit(versions);
    return err;
}

enum err queue_append(struct queue *q, struct view key, struct queue_effect effect, struct view head, struct view rest)
{
    const uint64_t position = q->extent->end;
    const enum err err = queue_add_record(q, key, effect, head, rest);

    return err == 0 ? index_record(q, key, effect, position) : err;
}

#include "store/kv/queue/queue_cursor.h"

#include "store/kv/kv_private.h"
#include "store/kv/limits.h"
#include "store/kv/queue/queue_items.h"

static void read_item(struct queue_cursor *c)
{
    if (c->is_backward)
        c->has_item = queue_index_previous(&c->items, &c->item_key, &c->at.item);
    else
        c->has_item = queue_index_next(&c->items, &c->item_key, &c->at.item);
    if (c->has_item)
        c->item_err = queue_items_expand(c->queue, c->at.item, &c->item_key);
}

static void advance(struct queue_cursor *c)
{
    if (c->at.has_row) {
        c->row_err = c->is_backward ? key_cursor_previous(c->rows) : key_cursor_next(c->rows);
        c->is_row_verified = false;
    }
    if (c->at.has_item)
        read_item(c);
}

/* A row with a corrupt key lets index items overtake later rows, which a reader would miss. */
static enum err verify_next_row(struct queue_cursor *c)
{
    const MDB_val *row = &c->rows->value;
    struct record r;

    if (c->row_err != 0 || c->is_row_verified)
        return 0;
    if (c->queue->reader == NULL) /* a write transaction */
        return 0;
    if (!queue_is_in_file(c->queue, row))
        return ERR_CORRUPT;
    if (kv_record_split(c->rows->key, row, &r) != 0)
        return ERR_CORRUPT;
    c->is_row_verified = true;
    return 0;
}

/* The result is negative if the row comes first, and positive if the index item does. */
static int compare_sides(const struct queue_cursor *c)
{
    if (c->row_err == ERR_NOT_FOUND)
        return 1;
    if (c->row_err != 0 || !c->has_item)
        return -1;
    const int order = view_compare(c->rows->key, bytes_view(&c->item_key));
    return c->is_backward ? -order : order;
}

/* Between two rows, only creations can be current. After a restart the index may have any number of
 * other items there, for keys that were deleted from the table. */
static void skip_obsolete_items(struct queue_cursor *c)
{
    const struct queue_index *index = c->queue->index;
    const bool has_next_row = c->row_err == 0;

    if (c->is_backward) {
        const struct view limit = has_next_row ? c->rows->key : view_of_text("");

        queue_index_skip_backward(&c->items, queue_index_after(index, limit));
    } else if (has_next_row) {
        struct queue_iterator limit;

        /* After an error nothing is skipped, so that a later step reports it. */
        if (queue_items_seek(c->queue, c->rows->key, &limit) == 0)
            queue_index_skip_forward(&c->items, limit);
    } else {
        queue_index_skip_forward(&c->items, queue_index_after_all(index));
    }
}

static enum err report_item(struct queue_cursor *c)
{
    c->at = (struct key_state){.key = bytes_view(&c->item_key), .presence = PRESENCE_NONE};
    return c->item_err;
}

static enum err settle(struct queue_cursor *c)
{
    unsigned obsolete = 0;

    for (; c->row_err != ERR_NOT_FOUND || c->has_item; advance(c)) {
        if (c->item_err != 0)
            return report_item(c);
        const int order = compare_sides(c);

        c->at.has_row = order <= 0;
        c->at.has_item = order >= 0;
        c->at.key = c->at.has_row ? c->rows->key : bytes_view(&c->item_key);
        c->at.row = c->rows->value;
        c->at.presence = PRESENCE_STORED;
        if (!c->at.has_item)
            return c->row_err;
        c->at.presence = queue_presence(c->queue, &c->at);
        if (key_exists(&c->at))
            return 0;
        if (c->at.presence == PRESENCE_DELETED) {
            if (c->stops == QUEUE_WITH_DELETED)
                return 0;
            continue;
        }
        obsolete++;
        if (verify_next_row(c) != 0)
            c->row_err = ERR_CORRUPT;
        else if (obsolete >= KV_QUEUE_OBSOLETE_STEPS)
            skip_obsolete_items(c);
    }
    c->at = (struct key_state){.presence = PRESENCE_NONE};
    return ERR_NOT_FOUND;
}

/* The caller has positioned c->items, or has set c->item_err. */
static enum err start(struct queue_cursor *c, enum err row_err)
{
    c->row_err = row_err;
    c->is_row_verified = false;
    if (c->item_err != 0) {
        bytes_reset(&c->item_key);
        return report_item(c);
    }
    read_item(c);
    return settle(c);
}

enum err queue_cursor_find(struct queue_cursor *c, struct view key)
{
    c->row_err = key_cursor_find(c->rows, key);
    const enum err err = c->row_err == 0 ? queue_look_up(c->queue, c->rows->key, &c->rows->value, &c->at)
                                         : queue_look_up(c->queue, key, NULL, &c->at);

    if (c->row_err != 0 && c->row_err != ERR_NOT_FOUND)
        return c->row_err;
    if (err != 0)
        return err;
    return key_exists(&c->at) ? 0 : ERR_NOT_FOUND;
}

enum err queue_cursor_seek(struct queue_cursor *c, struct view from, enum queue_stops stops)
{
    c->stops = stops;
    c->is_backward = false;
    c->item_err = queue_items_seek(c->queue, from, &c->items);
    return start(c, key_cursor_seek(c->rows, from));
}

enum err queue_cursor_seek_before(struct queue_cursor *c, struct view end, enum queue_stops stops)
{
    c->stops = stops;
    c->is_backward = true;
    c->items = queue_index_after_all(c->queue->index);
    c->item_err = end.size > 0 ? queue_items_seek(c->queue, end, &c->items) : 0;
    return start(c, key_cursor_seek_before(c->rows, end));
}

enum err queue_cursor_step(struct queue_cursor *c)
{
    if (c->item_err != 0)
        return c->item_err;
    advance(c);
    return settle(c);
}

enum err queue_cursor_value(struct queue_cursor *c, MDB_val *value)
{
    if (!c->at.has_row) {
        const enum err err = verify_next_row(c);

        if (err != 0)
            return err;
    }
    return queue_value(c->queue, &c->at, value);
}

void queue_cursor_close(struct queue_cursor *c)
{
    bytes_clear(&c->item_key);
}

/* kv_replay.c -- the changes of some keys, from the rows of the history.
 *
 * A row lacks the record that it has set. That is the live one, or the old record of the key's next
 * row, which only a walk finds. So the cursor takes a window of rows at a time, and one walk over
 * the later rows serves them all, as far as their values are asked for. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/checksum.h"
#include "base/err.h"
#include "base/mutants.h"
#include "store/kv/history/kv_history.h"
#include "store/kv/history/kv_next_change.h"
#include "store/kv/kv_tables.h"
#include "store/kv/limits.h"

#define SLOTS_AN_ITEM 4u /* in by_name, where most lookups find nothing */

struct item {
    struct history_position place;
    enum key_event kind;
    struct history_old old;
    struct history_old set; /* the record that it has set; revision 0: not found among the rows */
    size_t key_size;
    uint8_t key[];
};

struct kv_replay {
    const struct kv_tables *tables;
    struct history_query query; /* begin..end shrinks to the rows that no window has taken */
    uint64_t rows_seen;
    bool has_seen_all; /* up to the end of the query */

    /* The window: items[next .. count] are still to be given. */
    struct item **items;
    size_t next, count, count_max;
    size_t key_bytes;
    /* The walk for their new records. */
    struct item **by_name; /* a hash table of the items, by revision and key; NULL: not begun */
    uint64_t seed;         /* a secret, so that clients cannot choose keys that collide */
    struct history_position walk_next;

    raft_index origin_of; /* the revision whose origin is known; 0: none */
    struct origin origin;
    uint8_t user[ORIGIN_TEXT_MAX], client[ORIGIN_TEXT_MAX];
    struct bytes value, previous; /* of the change that was given last */
};

static struct view key_of(const struct item *item)
{
    return view_of(item->key, item->key_size);
}

static struct history_position place_after(struct history_position place)
{
    return (struct history_position){place.revision, place.number + 1};
}

/* ---- origins ---- */

static struct view copy_text(uint8_t buffer[ORIGIN_TEXT_MAX], struct view text)
{
    if (text.size > 0)
        memcpy(buffer, text.data, text.size);
    return view_of(buffer, text.size);
}

static void keep_origin(struct kv_replay *r, const struct history_row *first)
{
    r->origin_of = first->position.revision;
    r->origin = (struct origin){.time_ms = first->origin.time_ms,
                                .user = copy_text(r->user, first->origin.user),
                                .client = copy_text(r->client, first->origin.client)};
}

static enum err find_origin(struct kv_replay *r, raft_index revision)
{
    struct history_position place = {revision, 0};
    struct history_row first;
    enum err err = 0;

    if (r->origin_of == revision)
        return 0;
    err = kv_rows_take(&r->tables->rows, &place, &first);
    if (err != 0)
        return err;
    if (first.position.revision != revision || first.position.number != 0)
        return ERR_CORRUPT;
    keep_origin(r, &first);
    return 0;
}

/* The same for the revision of *row, which is valid afterwards. */
static enum err find_origin_of_row(struct kv_replay *r, struct history_row *row)
{
    struct history_position place = row->position;
    enum err err = 0;

    if (place.number == 0)
        keep_origin(r, row);
    if (r->origin_of == place.revision)
        return 0;
    err = find_origin(r, place.revision);
    return err == 0 ? kv_rows_take(&r->tables->rows, &place, row) : err;
}

/* ---- the window ---- */

static void clear_window(struct kv_replay *r)
{
    for (size_t i = 0; i < r->count; i++)
        free(r->items[i]);
    free(r->items);
    free(r->by_name);
    r->items = NULL;
    r->by_name = NULL;
    r->next = 0;
    r->count = 0;
    r->key_bytes = 0;
}

static bool is_out_of_rows(const struct kv_replay *r)
{
    if (r->query.newest_first && r->query.end.number != 0)
        return false;
    return r->query.rows_max != 0 && r->rows_seen >= r->query.rows_max;
}

/* Takes the next row of any key out of begin..end. ERR_NOT_FOUND: there is none. */
static enum err take_row(struct kv_replay *r, struct history_row *row)
{
    const struct kv_rows *rows = &r->tables->rows;
    struct history_query *q = &r->query;
    enum err err = 0;

    if (q->newest_first)
        err = rows->find(rows->context, q->end, ROW_BEFORE, row);
    else
        err = rows->find(rows->context, q->begin, ROW_FROM, row);
    if (err != 0)
        return err;
    if (history_position_compare(row->position, q->begin) < 0 || history_position_compare(row->position, q->end) >= 0)
        return ERR_NOT_FOUND;
    if (q->newest_first)
        q->end = row->position;
    else
        q->begin = place_after(row->position);
    r->rows_seen++;
    return 0;
}

/* A single key did not change between the revision of a record and the change that replaced it. */
static void jump_back_to(struct kv_replay *r, raft_index revision)
{
    const struct history_position end = {revision + 1, 0};

    if (revision != 0 && history_position_compare(end, r->query.end) < 0)
        r->query.end = end;
}

/* Whether the query follows a single key backwards, and the row is a change of that key. */
static bool is_of_followed_key(const struct kv_replay *r, const struct history_row *row)
{
    if (!r->query.newest_first || !key_span_is_single(r->query.keys))
        return false;
    return view_equal(row->key, r->query.keys.key);
}

static void add_item(struct kv_replay *r, const struct history_row *row)
{
    struct item *item = xmalloc(sizeof *item + row->key.size);

    *item = (struct item){.place = row->position, .kind = row->kind, .old = row->old, .key_size = row->key.size};
    memcpy(item->key, row->key.data, row->key.size);
    r->items[r->count++] = item;
    r->key_bytes += row->key.size;
}

/* ERR_NOT_FOUND: the query leaves the row out. */
static enum err check_row(struct kv_replay *r, struct history_row *row)
{
    const struct history_query *q = &r->query;

    if (!key_span_has(q->keys, row->key))
        return ERR_NOT_FOUND;
    if (q->filter != NULL) {
        enum err err = 0;

        if (!history_filter_has_key(q->filter, row->key) || !history_filter_has_kind(q->filter, row))
            return ERR_NOT_FOUND;
        err = find_origin_of_row(r, row);
        if (err != 0)
            return err;
        if (!history_filter_has_origin(q->filter, &r->origin))
            return ERR_NOT_FOUND;
    }
    return q->wants == NULL || q->wants(q->context, row->position, row->key) ? 0 : ERR_NOT_FOUND;
}

static enum err fill_window(struct kv_replay *r)
{
    clear_window(r);
    r->items = xmalloc(r->count_max * sizeof(struct item *));
    while (r->count < r->count_max && r->key_bytes < KV_REPLAY_KEY_BYTES && !is_out_of_rows(r)) {
        struct history_row row;
        enum err err = take_row(r, &row);

        if (err == ERR_NOT_FOUND) {
            r->has_seen_all = true;
            break;
        }
        if (err == 0)
            err = check_row(r, &row);
        if (err == 0)
            add_item(r, &row);
        else if (err != ERR_NOT_FOUND)
            return err;
        if (!is_of_followed_key(r, &row))
            continue;
        jump_back_to(r, row.old.revision);
        /* Only a scan finds the changes before a creation, and the reader may not ask for them. */
        if (row.old.revision == 0 && r->count > 0)
            break;
    }
    r->count_max = MIN(r->count_max * KV_REPLAY_GROWTH, KV_REPLAY_ROWS_MAX);
    return 0;
}

/* ---- new records ---- */

static const struct item *newest_item(const struct kv_replay *r)
{
    return r->items[r->query.newest_first ? 0 : r->count - 1];
}

static const struct item *oldest_item(const struct kv_replay *r)
{
    return r->items[r->query.newest_first ? r->count - 1 : 0];
}

static bool has_name(const struct item *item, raft_index revision, struct view key)
{
    return item->place.revision == revision && view_equal(key_of(item), key);
}

/* The slot of by_name that has the item, or the free one for it. */
static struct item **slot_for(const struct kv_replay *r, raft_index revision, struct view key)
{
    const size_t slots = SLOTS_AN_ITEM * r->count;
    size_t at = checksum(key.data, key.size, r->seed + revision) % slots;

    while (r->by_name[at] != NULL && !has_name(r->by_name[at], revision, key))
        at = (at + 1) % slots;
    return &r->by_name[at];
}

/* A row of this key has this old record, which an item of the window may have set. */
static void note_old(struct kv_replay *r, struct view key, struct history_old old)
{
    struct item *found = NULL;

    if (old.revision < oldest_item(r)->place.revision || old.revision > newest_item(r)->place.revision)
        return;
    found = *slot_for(r, old.revision, key);
    if (found != NULL)
        found->set = old;
}

static void begin_walk(struct kv_replay *r)
{
    const bool has_gaps = r->query.wants != NULL || r->query.filter != NULL;

    r->by_name = xcalloc(SLOTS_AN_ITEM * r->count, sizeof(struct item *));
    for (size_t i = 0; i < r->count; i++)
        *slot_for(r, r->items[i]->place.revision, key_of(r->items[i])) = r->items[i];
    for (size_t i = 0; i < r->count; i++)
        note_old(r, key_of(r->items[i]), r->items[i]->old);
    /* Unless it has gaps, the window has all rows of its keys up to its end. */
    r->walk_next = place_after(has_gaps ? oldest_item(r)->place : newest_item(r)->place);
}

/* Finds the first change of the query's single key after `revision`. `live` may be NULL. */
static enum err find_next_change(struct kv_replay *r, raft_index revision, const struct record *live,
                                 struct history_row *out)
{
    const struct change_search search = {.key = r->query.keys.key, .revision = revision, .live = live};
    struct history_position unscanned = {revision + 1, 0};

    return kv_next_change(&r->tables->rows, &search, &unscanned, out);
}

static enum err follow_key_until_found(struct kv_replay *r, struct item *item, const struct record *live)
{
    struct history_row row;
    const enum err err = find_next_change(r, item->place.revision, live, &row);

    if (err != 0)
        return err == ERR_NOT_FOUND ? ERR_CORRUPT : err;
    if (row.old.revision != item->place.revision)
        return ERR_CORRUPT;
    item->set = row.old;
    return 0;
}

/* `live` is the current record of the item's key, or NULL if that is deleted. */
static enum err walk_until_found(struct kv_replay *r, struct item *item, const struct record *live)
{
    if (r->by_name == NULL)
        begin_walk(r);
    if (item->set.revision == 0 && key_span_is_single(r->query.keys))
        return follow_key_until_found(r, item, live);
    while (item->set.revision == 0) {
        struct history_row row;
        enum err err = kv_rows_take(&r->tables->rows, &r->walk_next, &row);

        if (err != 0)
            return err == ERR_NOT_FOUND ? ERR_CORRUPT : err; /* the record must be somewhere */
        note_old(r, row.key, row.old);
    }
    return 0;
}

static enum err find_new_record(struct kv_replay *r, struct item *item, struct record *out)
{
    enum err err = 0;

    if (item->set.revision == 0) {
        err = r->tables->find(r->tables->context, key_of(item), KV_FIND_VERIFIED, out);
        if (err == 0 && (out->revision == item->place.revision || BROKEN(REPLAY_LIVE_VALUE)))
            return 0;
        if (err == 0 || err == ERR_NOT_FOUND)
            err = walk_until_found(r, item, err == 0 ? out : NULL);
    }
    return err == 0 ? kv_rows_old(&r->tables->rows, key_of(item), item->set, &r->value, out) : err;
}

/* ---- the cursor ---- */

static enum err show_item(struct kv_replay *r, struct item *item, struct history_change *out)
{
    enum err err = find_origin(r, item->place.revision);

    *out = (struct history_change){.position = item->place,
                                   .kind = item->kind,
                                   .record = {.key = key_of(item), .revision = item->place.revision},
                                   .previous = {.revision = item->old.revision},
                                   .origin = r->origin};
    if (err == 0 && r->query.with_previous)
        err = kv_rows_old(&r->tables->rows, key_of(item), item->old, &r->previous, &out->previous);
    if (err == 0 && r->query.with_values && item->kind == KEY_SET)
        err = find_new_record(r, item, &out->record);
    return err;
}

enum err kv_replay_next(struct kv_replay *r, struct history_change *out)
{
    enum err err = 0;

    if (r->next == r->count && !r->has_seen_all)
        err = fill_window(r);
    if (err != 0)
        return err;
    if (r->next == r->count)
        return ERR_NOT_FOUND;
    err = show_item(r, r->items[r->next], out);
    if (err == 0)
        r->next++;
    return err;
}

bool kv_replay_rest(const struct kv_replay *r, struct history_position *rest)
{
    if (r->next < r->count) {
        const struct history_position place = r->items[r->next]->place;

        *rest = r->query.newest_first ? place_after(place) : place;
        return true;
    }
    *rest = r->query.newest_first ? r->query.end : r->query.begin;
    return !r->has_seen_all;
}

static void set_query(struct kv_replay *r, struct kv_read_txn *t, struct budget *budget,
                      const struct history_query *query)
{
    const struct history_position first = {kv_read_txn_metadata(t)->first, 0};

    r->tables = kv_read_txn_tables(t, budget);
    r->query = *query;
    if (history_position_compare(query->begin, first) < 0)
        r->query.begin = first;
    r->rows_seen = 0;
    r->has_seen_all = false;
    bytes_init(&r->value, BYTES_NO_LIMIT);
    bytes_init(&r->previous, BYTES_NO_LIMIT);
}

/* Lowers the end of the query to the single key's last change before it. This only saves work, so
 * an error has no effect here. */
static void skip_to_key(struct kv_replay *r)
{
    const struct history_query *q = &r->query;
    struct history_row row;
    struct record live;

    if (r->tables->find(r->tables->context, q->keys.key, KV_FIND_VERIFIED, &live) != 0)
        return;
    jump_back_to(r, live.revision);
    if (!q->newest_first)
        return;

    const bool is_one_revision = q->end.revision <= q->begin.revision + 1;
    if (is_one_revision)
        return;

    const raft_index last = q->end.number == 0 ? q->end.revision - 1 : q->end.revision;
    const bool has_later_changes = live.created <= last && last < live.revision;
    if (has_later_changes && find_next_change(r, last, &live, &row) == 0)
        jump_back_to(r, row.old.revision);
}

struct kv_replay *kv_replay_open(struct kv_read_txn *t, struct budget *budget, const struct history_query *query)
{
    struct kv_replay *r = xcalloc(1, sizeof *r);

    CHECK(metadata_has_history(kv_read_txn_metadata(t)));
    set_query(r, t, budget, query);
    r->seed = kv_read_txn_metadata(t)->hash_key.low;
    r->count_max = KV_REPLAY_FIRST_ROWS;
    if (key_span_is_single(query->keys))
        skip_to_key(r);
    return r;
}

void kv_replay_close(struct kv_replay *r)
{
    if (r == NULL)
        return;
    clear_window(r);
    bytes_clear(&r->value);
    bytes_clear(&r->previous);
    free(r);
}

/* ---- between two pages ---- */

#define ITEM_BYTES (sizeof(struct item) + (1 + SLOTS_AN_ITEM) * sizeof(struct item *))

static_assert(KV_REPLAY_KEY_BYTES + RECORD_KEY_MAX + KV_REPLAY_ROWS_MAX * ITEM_BYTES < (size_t)KV_BOOKMARKS_BYTES_MAX,
              "the largest window fits into a bookmark");

void kv_replay_suspend(struct kv_replay *r)
{
    CHECK(r->query.newest_first);
    CHECK(r->next > 0);
    r->next--;
    r->tables = NULL;
    r->items = xrealloc(r->items, r->count * sizeof(struct item *));
    bytes_clear(&r->value);
    bytes_clear(&r->previous);
}

size_t kv_replay_bytes(const struct kv_replay *r)
{
    return sizeof *r + r->count * ITEM_BYTES + r->key_bytes;
}

bool kv_replay_resume(struct kv_replay *r, struct kv_read_txn *t, struct budget *budget,
                      const struct history_query *query)
{
    const struct history_position end = r->query.end;

    set_query(r, t, budget, query);
    r->query.end = end;
    if (history_position_compare(r->items[r->next]->place, query->end) >= 0)
        return false;
    return history_position_compare(r->items[r->count - 1]->place, r->query.begin) >= 0;
}

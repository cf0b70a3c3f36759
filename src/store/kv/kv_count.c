#include "store/kv/kv_count.h"

#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/err.h"
#include "wire/txn.h"

/* A key alone cannot be verified, and a corrupt one may end a count too early or too late. So a
 * search, which verifies the records on both sides of the range's end, has to agree with the count
 * on the first key beyond the range. Empty: there is none. */
static enum err confirm_end(const struct kv_tables *tables, struct view end, struct view beyond)
{
    uint8_t copy[RECORD_KEY_MAX]; /* the search ends the validity of the view */
    struct record found;
    enum err err = 0;

    if (view_equal(end, TXN_END_OF_KEYS))
        return 0;
    if (beyond.size > sizeof copy)
        return ERR_CORRUPT;
    memcpy(copy, beyond.data, beyond.size);
    err = tables->find(tables->context, end, KV_FIND_FROM | KV_FIND_VERIFIED, &found);
    if (err == ERR_NOT_FOUND)
        return beyond.size == 0 ? 0 : ERR_CORRUPT;
    if (err != 0)
        return err;
    return view_equal(found.key, view_of(copy, beyond.size)) ? 0 : ERR_CORRUPT;
}

static bool is_before_end(struct key_span keys, struct view key)
{
    return view_equal(keys.end, TXN_END_OF_KEYS) || view_compare(key, keys.end) < 0;
}

enum err kv_count_live(const struct kv_tables *tables, struct key_span keys, uint64_t *out)
{
    const unsigned flags = KV_FIND_FROM | KV_FIND_KEY;
    uint64_t count = 0;
    struct record r;
    enum err err = 0;

    CHECK(!key_span_is_single(keys));
    if (!is_before_end(keys, keys.key)) {
        *out = 0;
        return 0;
    }
    err = tables->find(tables->context, keys.key, flags, &r);
    while (err == 0 && is_before_end(keys, r.key)) {
        count++;
        err = kv_tables_find_after(tables, r.key, flags, &r);
    }
    if (err != 0 && err != ERR_NOT_FOUND)
        return err;
    err = confirm_end(tables, keys.end, err == 0 ? r.key : view_of_text(""));
    if (err == 0)
        *out = count;
    return err;
}

/* The keys that the row's change has added to the store. */
static int growth_of(const struct history_row *row)
{
    const bool was_there = row->old.revision != 0, is_there = row->kind == KEY_SET;

    return is_there - was_there;
}

enum err kv_count_move(const struct kv_tables *tables, struct key_span keys, raft_index revision,
                       struct key_count *count)
{
    const raft_index last = MAX(revision, count->revision);
    struct history_position next = {MIN(revision, count->revision) + 1, 0};
    int64_t growth = 0;

    while (next.revision <= last) {
        struct history_row row;
        const enum err err = kv_rows_take(&tables->rows, &next, &row);

        if (err == ERR_NOT_FOUND)
            break;
        if (err != 0)
            return err;
        if (row.position.revision <= last && key_span_has(keys, row.key))
            growth += growth_of(&row);
    }
    count->keys += (uint64_t)(revision == last ? growth : -growth);
    count->revision = revision;
    return 0;
}

#include "store/kv/kv_range.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/err.h"
#include "store/kv/history/kv_past.h"
#include "store/kv/kv_bookmarks.h"
#include "store/kv/kv_count.h"
#include "store/kv/kv_private.h"
#include "store/kv/limits.h"
#include "wire/compression.h"

struct kv_range {
    struct kv_bookmarks *bookmarks; /* NULL: it takes and leaves none */
    struct kv_range_query query;    /* its keys are views of `bounds` */
    struct bytes bounds;
    /* The revision of its bookmarks: its own, or else the newest published one at its start. */
    raft_index base;
    struct kv_past *cursor;    /* NULL only while it opens */
    struct kv_version version; /* that the cursor has read last */
    uint64_t count, given;
    bool has_ended;     /* the cursor has been at the end of the range */
    struct bytes value; /* of the last record, if it had to be expanded */

    bool is_marked;
    struct bytes marked_edge;
    uint64_t marked_given;
};

/* ---- the count ---- */

/* Whether the rows from that count on are fewer than those after the range's revision, together
 * with the keys. Most revisions have one row. */
static bool saves_work(const struct kv_range *r, struct key_count known, raft_index store_revision)
{
    const raft_index wanted = r->base;
    const uint64_t between = MAX(wanted, known.revision) - MIN(wanted, known.revision);

    return between <= store_revision - wanted + known.keys;
}

/* Returns the number of these keys at the range's revision, minus their number at its base. */
static int64_t growth_since_base(const struct kv_range *r, struct key_span keys)
{
    return r->base < r->query.revision ? kv_overlay_growth(r->query.overlay, keys) : 0;
}

/* `known` may be NULL. */
static enum err count_keys(struct kv_range *r, struct kv_read_txn *t, struct budget *budget,
                           const struct key_count *known)
{
    const struct kv_tables *tables = kv_read_txn_tables(t, budget);
    const raft_index store_revision = kv_read_txn_store_revision(t);
    struct key_count count = {.revision = store_revision};
    enum err err = 0;

    if (known != NULL && saves_work(r, *known, store_revision))
        count = *known;
    else
        err = kv_count_live(tables, r->query.keys, &count.keys);
    if (err == 0)
        err = kv_count_move(tables, r->query.keys, r->base, &count);
    if (err == 0 && r->base < r->query.revision)
        err = kv_overlay_compare(r->query.overlay, t, budget);
    if (err != 0)
        return err;
    r->count = count.keys + (uint64_t)growth_since_base(r, r->query.keys);
    return 0;
}

/* ---- the cursor ---- */

static struct kv_past *new_cursor(const struct kv_range *r, raft_index revision, struct key_span keys)
{
    /* kv_range_move gives it its tables. */
    if (r->query.descends)
        return kv_past_new_descending(NULL, revision, keys);
    return kv_past_new(NULL, revision, keys);
}

/* ---- bookmarks ---- */

/* A page that is not counted and reads the present is a search, and no bookmark can save it work.
 * Its own would only take the place of others. */
static bool uses_bookmarks(const struct kv_range_query *q, raft_index store_revision)
{
    return q->is_in_parts && (q->is_counted || q->revision < store_revision);
}

static void take_cursor(struct kv_range *r, const struct bookmark *b)
{
    if (b->count.revision != r->query.revision || b->descends != r->query.descends) {
        kv_past_close(b->cursor);
        return;
    }
    r->cursor = b->cursor;
    r->version = b->made_in;
}

static void leave_count(const struct kv_range *r)
{
    const uint64_t keys = r->count - (uint64_t)growth_since_base(r, r->query.keys);
    const struct bookmark b = {.count = {r->base, keys}, .is_counted = true, .made_in = r->version};

    if (r->count >= KV_BOOKMARK_KEYS_MIN)
        kv_bookmarks_add(r->bookmarks, r->query.keys, b);
}

static bool has_rest(const struct kv_range *r)
{
    if (r->given == 0)
        return false;
    return r->query.is_counted ? r->given < r->count : !r->has_ended;
}

static void leave_rest(struct kv_range *r)
{
    struct bookmark b = {.count.revision = r->base,
                         .is_counted = r->query.is_counted,
                         .made_in = r->version,
                         .descends = r->query.descends};
    struct key_span rest = r->query.keys;

    if (r->query.descends)
        rest.end = kv_past_edge(r->cursor);
    else
        rest.key = kv_past_edge(r->cursor);
    if (b.is_counted)
        b.count.keys = r->count - r->given - (uint64_t)growth_since_base(r, rest);
    if (r->base < r->query.revision) {
        b.cursor = new_cursor(r, r->base, rest);
    } else {
        b.cursor = r->cursor;
        r->cursor = NULL;
    }
    kv_bookmarks_add(r->bookmarks, rest, b);
}

/* ---- the range ---- */

enum err kv_range_open(struct kv_read_txn *t, struct budget *budget, const struct kv_range_query *query,
                       struct kv_range **out)
{
    const struct metadata *metadata = &t->state.metadata;
    struct kv_range *r = xcalloc(1, sizeof *r);
    struct bookmark b = {};
    bool is_later_page = false;
    enum err err = 0;

    r->base = MIN(query->revision, metadata->store_revision);
    CHECK(metadata_can_show(metadata, r->base));
    CHECK(r->base == query->revision || query->overlay != NULL);
    bytes_init(&r->bounds, BYTES_NO_LIMIT);
    bytes_init(&r->marked_edge, BYTES_NO_LIMIT);
    bytes_init(&r->value, BYTES_NO_LIMIT);
    r->query = *query;
    r->query.keys = key_span_copy(query->keys, &r->bounds);
    if (uses_bookmarks(query, metadata->store_revision)) {
        r->bookmarks = t->store->bookmarks;
        (void)kv_bookmarks_take(r->bookmarks, query->keys, r->base, t->file, metadata, &b);
    }
    is_later_page = b.cursor != NULL;
    if (is_later_page)
        take_cursor(r, &b);
    if (query->is_counted)
        err = count_keys(r, t, budget, b.is_counted ? &b.count : NULL);
    if (err != 0) {
        kv_range_close(r);
        return err;
    }
    if (r->cursor == NULL)
        r->cursor = new_cursor(r, query->revision, query->keys);
    if (query->is_in_parts)
        kv_past_keep_small(r->cursor);
    kv_range_move(r, t, budget);
    if (r->bookmarks != NULL && !is_later_page) /* it may well be asked for again */
        leave_count(r);
    *out = r;
    return 0;
}

uint64_t kv_range_count(const struct kv_range *r)
{
    CHECK(r->query.is_counted);
    return r->count;
}

enum err kv_range_next(struct kv_range *r, struct record *out)
{
    const enum err err = kv_past_next(r->cursor, out);

    if (err == ERR_NOT_FOUND)
        r->has_ended = true;
    if (err != 0)
        return err;
    r->given++;
    if (r->query.omits_values)
        record_omit_value(out);
    compression_expand(out, &r->value);
    return 0;
}

void kv_range_seek(struct kv_range *r, struct view key)
{
    CHECK(!r->query.is_counted);
    CHECK(!r->query.descends);
    kv_past_seek(r->cursor, key);
}

void kv_range_mark(struct kv_range *r)
{
    const struct view edge = kv_past_edge(r->cursor);

    r->is_marked = true;
    r->marked_given = r->given;
    bytes_reset(&r->marked_edge);
    bytes_append(&r->marked_edge, edge.data, edge.size);
}

enum err kv_range_skim(struct kv_range *r, struct record *out)
{
    CHECK(r->is_marked);
    const enum err err = kv_past_skim(r->cursor, out);

    if (err != 0)
        return err;
    out->value = view_of(NULL, r->query.omits_values ? 0 : record_plain_size(out));
    out->plain_size = 0;
    return 0;
}

void kv_range_pause(struct kv_range *r)
{
    bytes_trim(&r->value, KV_PAST_BUFFER_KEPT_BYTES);
}

void kv_range_return(struct kv_range *r)
{
    CHECK(r->is_marked);
    r->is_marked = false;
    r->given = r->marked_given;
    kv_past_seek(r->cursor, bytes_view(&r->marked_edge));
}

bool kv_range_can_move(const struct kv_range *r, const struct kv_read_txn *t)
{
    if (r->query.revision > t->state.metadata.store_revision)
        return r->query.overlay != NULL;
    return metadata_can_read(&t->state.metadata, r->query.revision);
}

void kv_range_move(struct kv_range *r, struct kv_read_txn *t, struct budget *budget)
{
    const struct kv_version version = kv_version_of(t);
    const struct kv_tables *tables = kv_read_txn_tables(t, budget);

    if (!kv_version_has_same_rows(r->version, version))
        kv_past_forget(r->cursor);
    r->version = version;
    if (r->query.revision > version.store_revision)
        kv_past_move(r->cursor, kv_overlay_tables(r->query.overlay, tables), r->query.revision);
    else
        kv_past_move(r->cursor, tables, version.store_revision);
}

void kv_range_close(struct kv_range *r)
{
    if (r == NULL)
        return;
    if (r->is_marked)
        kv_range_return(r);
    if (r->bookmarks != NULL && has_rest(r))
        leave_rest(r);
    kv_past_close(r->cursor);
    bytes_clear(&r->bounds);
    bytes_clear(&r->marked_edge);
    bytes_clear(&r->value);
    free(r);
}

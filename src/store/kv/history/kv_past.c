/* kv_past.c -- the keys as of a revision R are of two kinds, and no key is of both:
 *
 *     unchanged   the live records whose revision is at most R
 *     former      the old records with such a revision, in the rows after R
 *
 * The cursor merges the two. Rows are not in the order of keys, so it walks them all, and sorts the
 * first of the former keys that it finds. When these are used up it walks again. A single key has
 * at most one former record, which kv_next_change finds. */
#include "store/kv/history/kv_past.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/err.h"
#include "base/mutants.h"
#include "store/kv/history/kv_next_change.h"
#include "store/kv/limits.h"
#include "wire/txn.h"

#define ALLOCATOR_BYTES 16u

struct former {
    struct history_old old;
    size_t key_size;
    uint8_t key[];
};

/* The former keys that the rows before `unwalked` have, from `edge` on. */
struct formers {
    struct former **items; /* in the cursor's order; those before `next` are done */
    size_t next, count, capacity;
    size_t bytes, bytes_max;
    struct bytes edge;
    struct history_position unwalked;
    const struct former *last; /* keys after this one need another walk; NULL: none does */
};

struct kv_past {
    const struct kv_tables *tables;
    raft_index revision;
    bool is_present; /* the tables have no later revision */
    bool descends;
    struct key_span keys; /* views of `bounds` */
    struct bytes bounds;
    struct bytes edge; /* kv_past_edge; empty in descending order: all keys are to come */

    /* The first live key from there on. */
    enum { LIVE_UNKNOWN, LIVE_FOUND, LIVE_ENDED } live_state;
    struct record live;
    bool live_is_next; /* it follows the record that the tables have found last */

    struct formers formers;
    bool has_rows_left; /* the tables may have some from formers.unwalked on that matter */
    size_t later_walk_bytes;

    struct bytes buffer; /* of the old record that was given last */
};

/* Negative if `a` comes before `b`. */
static int compare_keys(const struct kv_past *p, struct view a, struct view b)
{
    return p->descends ? view_compare(b, a) : view_compare(a, b);
}

static bool is_to_come(const struct kv_past *p, struct view key)
{
    if (!p->descends)
        return view_compare(key, bytes_view(&p->edge)) >= 0;
    return p->edge.size == 0 || view_compare(key, bytes_view(&p->edge)) < 0;
}

static void assign(struct bytes *to, struct view content)
{
    bytes_reset(to);
    bytes_append(to, content.data, content.size);
}

/* ---- former keys ---- */

static struct view key_of(const struct former *f)
{
    return view_of(f->key, f->key_size);
}

static size_t bytes_of(const struct former *f)
{
    return sizeof(struct former *) + ALLOCATOR_BYTES + sizeof *f + f->key_size;
}

static int compare_formers(const void *a, const void *b, void *past)
{
    return compare_keys(past, key_of(*(struct former *const *)a), key_of(*(struct former *const *)b));
}

static void sort_formers(struct kv_past *p)
{
    if (p->formers.count > 1)
        qsort_r(p->formers.items, p->formers.count, sizeof(struct former *), compare_formers, p);
}

/* Removes the items begin..end. */
static void drop_formers(struct formers *all, size_t begin, size_t end)
{
    if (begin == end)
        return;
    for (size_t i = begin; i < end; i++) {
        all->bytes -= bytes_of(all->items[i]);
        free(all->items[i]);
    }
    memmove(&all->items[begin], &all->items[end], (all->count - end) * sizeof(struct former *));
    all->count -= end - begin;
}

static void add_former(struct formers *all, const struct history_row *row)
{
    struct former *f = xmalloc(sizeof *f + row->key.size);

    f->old = row->old;
    f->key_size = row->key.size;
    memcpy(f->key, row->key.data, row->key.size);
    if (all->count == all->capacity) {
        all->capacity = 2 * all->capacity + 64;
        all->items = xrealloc(all->items, all->capacity * sizeof(struct former *));
    }
    all->items[all->count++] = f;
    all->bytes += bytes_of(f);
}

/* Whether the row has replaced the record that its key had at the revision. */
static bool has_former(const struct kv_past *p, const struct history_row *row)
{
    if (row->old.revision == 0)
        return false;
    return row->old.revision <= p->revision || BROKEN(PAST_ANY_VERSION);
}

static bool is_wanted(const struct kv_past *p, const struct history_row *row)
{
    if (!has_former(p, row) || !key_span_has(p->keys, row->key) || !is_to_come(p, row->key))
        return false;
    return p->formers.last == NULL || compare_keys(p, row->key, key_of(p->formers.last)) < 0;
}

static void keep_first_half(struct kv_past *p)
{
    struct formers *all = &p->formers;

    sort_formers(p);
    drop_formers(all, (all->count + 1) / 2, all->count);
    all->last = all->items[all->count - 1];
}

static enum err walk_rows(struct kv_past *p)
{
    struct formers *all = &p->formers;
    bool has_added = false;
    struct history_row row;
    enum err err = 0;

    drop_formers(all, 0, all->next);
    all->next = 0;
    assign(&all->edge, bytes_view(&p->edge));
    while ((err = kv_rows_take(&p->tables->rows, &all->unwalked, &row)) == 0) {
        if (!is_wanted(p, &row))
            continue;
        add_former(all, &row);
        has_added = true;
        if (all->bytes > all->bytes_max)
            keep_first_half(p);
    }
    if (has_added)
        sort_formers(p);
    if (err != 0 && err != ERR_NOT_FOUND)
        return err;
    p->has_rows_left = false;
    return 0;
}

/* Takes the place of walk_rows for a single key, whose live record has been looked up. */
static enum err find_former_of_key(struct kv_past *p)
{
    struct formers *all = &p->formers;
    const struct change_search search = {
        .key = p->keys.key, .revision = p->revision, .live = p->live_state == LIVE_FOUND ? &p->live : NULL};
    struct history_row row;
    enum err err = 0;

    drop_formers(all, 0, all->count);
    all->next = 0;
    err = kv_next_change(&p->tables->rows, &search, &all->unwalked, &row);
    if (err != 0 && err != ERR_NOT_FOUND)
        return err;
    if (err == 0 && is_wanted(p, &row))
        add_former(all, &row);
    p->has_rows_left = false;
    return 0;
}

void kv_past_forget(struct kv_past *p)
{
    struct formers *all = &p->formers;

    drop_formers(all, 0, all->count);
    all->next = 0;
    all->last = NULL;
    all->unwalked = (struct history_position){p->revision + (BROKEN(PAST_SKIPS_A_REVISION) ? 2 : 1), 0};
    assign(&all->edge, bytes_view(&p->edge));
    p->has_rows_left = !p->is_present;
}

/* The first former key that is to come; NULL: there is none. */
static enum err peek_former(struct kv_past *p, const struct former **out)
{
    struct formers *all = &p->formers;
    enum err err = 0;

    if (all->next == all->count && all->last != NULL) {
        kv_past_forget(p);
        all->bytes_max = p->later_walk_bytes;
    }
    if (p->has_rows_left)
        err = key_span_is_single(p->keys) ? find_former_of_key(p) : walk_rows(p);
    *out = all->next < all->count ? all->items[all->next] : NULL;
    return err;
}

/* ---- live keys ---- */

static enum err find_live(struct kv_past *p, unsigned flags)
{
    const struct kv_tables *t = p->tables;

    if (key_span_is_single(p->keys))
        return t->find(t->context, p->keys.key, flags, &p->live);
    flags |= p->descends ? KV_FIND_BEFORE : KV_FIND_FROM;
    if (p->live_is_next)
        flags |= KV_FIND_NEXT;
    return t->find(t->context, bytes_view(&p->edge), flags, &p->live);
}

static enum err peek_live(struct kv_past *p, unsigned flags)
{
    enum err err = 0;

    if (p->live_state != LIVE_UNKNOWN)
        return 0;
    p->live.key = view_of_text(""); /* an error may leave it so */
    err = find_live(p, flags);
    p->live_is_next = err == 0;
    if (err != 0 && err != ERR_NOT_FOUND)
        return err;
    if (err == ERR_NOT_FOUND || !key_span_has(p->keys, p->live.key)) {
        p->live_state = LIVE_ENDED;
        return 0;
    }
    p->live_state = LIVE_FOUND;
    if (key_span_is_single(p->keys) && p->live.revision <= p->revision)
        p->has_rows_left = false; /* no walk is needed */
    return 0;
}

static void forget_live(struct kv_past *p)
{
    p->live_state = LIVE_UNKNOWN;
    p->live_is_next = false;
}

/* ---- both ---- */

/* One key, as the two sources have it. */
struct meeting {
    bool is_live;
    const struct former *former; /* NULL: it is unchanged, or did not exist at the revision */
};

/* Finds the next key that is live or former. */
static enum err meet(struct kv_past *p, unsigned flags, struct meeting *out)
{
    const struct former *former = NULL;
    enum err err = peek_live(p, flags);
    int order = 0; /* of the live key and the former one */

    if (err == 0)
        err = peek_former(p, &former);
    if (err != 0)
        return err;
    if (p->live_state == LIVE_ENDED && former == NULL)
        return ERR_NOT_FOUND;
    if (p->live_state == LIVE_ENDED)
        order = 1;
    else if (former == NULL)
        order = -1;
    else
        order = compare_keys(p, p->live.key, key_of(former));
    *out = (struct meeting){.is_live = order <= 0, .former = order >= 0 ? former : NULL};
    return 0;
}

static void pass(struct kv_past *p, struct meeting m)
{
    assign(&p->edge, m.former != NULL ? key_of(m.former) : p->live.key);
    if (!p->descends)
        bytes_append_char(&p->edge, '\0'); /* the least key that is greater */
    if (m.former != NULL)
        p->formers.next++;
    if (m.is_live)
        p->live_state = key_span_is_single(p->keys) ? LIVE_ENDED : LIVE_UNKNOWN;
}

/* The reader may have no permission to know a key beyond its range. */
static struct view corrupt_key(const struct kv_past *p)
{
    const bool is_of_live_record = p->live_state == LIVE_UNKNOWN;

    if (key_span_is_single(p->keys))
        return p->keys.key;
    return is_of_live_record && key_span_has(p->keys, p->live.key) ? p->live.key : view_of(NULL, 0);
}

/* `flags` are for the live records. */
static enum err take(struct kv_past *p, unsigned flags, struct record *out)
{
    for (;;) {
        struct meeting m;
        enum err err = meet(p, flags, &m);

        if (err == 0 && m.former != NULL)
            err = kv_rows_old(&p->tables->rows, key_of(m.former), m.former->old, &p->buffer, out);
        if (err != 0) {
            out->key = err == ERR_CORRUPT ? corrupt_key(p) : view_of(NULL, 0);
            return err;
        }
        pass(p, m);
        if (m.former != NULL)
            return 0;
        if (p->is_present || p->live.revision <= p->revision) {
            *out = p->live;
            return 0;
        }
    }
}

enum err kv_past_next(struct kv_past *p, struct record *out)
{
    return take(p, KV_FIND_VERIFIED, out);
}

enum err kv_past_skim(struct kv_past *p, struct record *out)
{
    return take(p, KV_FIND_HEAD, out);
}

/* ---- from one place to another ---- */

struct view kv_past_edge(const struct kv_past *p)
{
    return bytes_view(&p->edge);
}

/* Whether the last walk has left out keys that are to come, because they were done then. */
static bool is_before_formers(const struct kv_past *p)
{
    const struct view edge = bytes_view(&p->edge), theirs = bytes_view(&p->formers.edge);

    if (p->descends && (edge.size == 0 || theirs.size == 0))
        return theirs.size > 0;
    return compare_keys(p, edge, theirs) < 0;
}

void kv_past_seek(struct kv_past *p, struct view edge)
{
    struct formers *all = &p->formers;

    assign(&p->edge, edge);
    forget_live(p);
    if (is_before_formers(p))
        kv_past_forget(p);
    while (all->next > 0 && is_to_come(p, key_of(all->items[all->next - 1])))
        all->next--;
    while (all->next < all->count && !is_to_come(p, key_of(all->items[all->next])))
        all->next++;
}

void kv_past_move(struct kv_past *p, const struct kv_tables *tables, raft_index store_revision)
{
    CHECK(store_revision >= p->revision);
    p->tables = tables;
    p->is_present = store_revision == p->revision;
    p->has_rows_left = !p->is_present;
    forget_live(p);
    bytes_trim(&p->buffer, KV_PAST_BUFFER_KEPT_BYTES);
}

size_t kv_past_bytes(const struct kv_past *p)
{
    return sizeof *p + p->bounds.capacity + p->edge.capacity + p->formers.edge.capacity + p->formers.bytes +
           p->buffer.capacity;
}

/* ---- beginning and end ---- */

static struct kv_past *new_at(const struct kv_tables *tables, raft_index revision, struct key_span keys,
                              struct view edge)
{
    struct kv_past *p = xcalloc(1, sizeof *p);

    p->tables = tables;
    p->revision = revision;
    p->formers.bytes_max = KV_PAST_FIRST_WALK_BYTES;
    p->later_walk_bytes = KV_PAST_LATER_WALK_BYTES;
    bytes_init(&p->bounds, BYTES_NO_LIMIT);
    bytes_init(&p->edge, BYTES_NO_LIMIT);
    bytes_init(&p->formers.edge, BYTES_NO_LIMIT);
    bytes_init(&p->buffer, BYTES_NO_LIMIT);
    p->keys = key_span_copy(keys, &p->bounds);
    assign(&p->edge, edge);
    kv_past_forget(p);
    return p;
}

struct kv_past *kv_past_new(const struct kv_tables *tables, raft_index revision, struct key_span keys)
{
    return new_at(tables, revision, keys, keys.key);
}

struct kv_past *kv_past_new_descending(const struct kv_tables *tables, raft_index revision, struct key_span keys)
{
    const bool has_end = !view_equal(keys.end, TXN_END_OF_KEYS);
    struct kv_past *p = new_at(tables, revision, keys, has_end ? keys.end : view_of(NULL, 0));

    CHECK(!key_span_is_single(keys));
    p->descends = true;
    return p;
}

void kv_past_keep_small(struct kv_past *p)
{
    p->later_walk_bytes = KV_PAST_SMALL_BYTES;
}

void kv_past_close(struct kv_past *p)
{
    if (p == NULL)
        return;
    drop_formers(&p->formers, 0, p->formers.count);
    free(p->formers.items);
    bytes_clear(&p->formers.edge);
    bytes_clear(&p->bounds);
    bytes_clear(&p->edge);
    bytes_clear(&p->buffer);
    free(p);
}

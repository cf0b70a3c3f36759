/* kv_past.c -- the keys as of a revision R are of two kinds, and no key is of both:
 *
 *     unchanged   the live records whose revision is at most R
 *     former      the old records with such a revision, in the rows after R
 *
 * The cursor merges the two. Rows are not in the order of keys, so it walks them all, and sorts the
 * least of the former keys that it finds. When these are used up it walks again. */
#include "store/kv_past.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/err.h"
#include "base/mutants.h"

/* Memory for former keys. The first walk takes little, since most readers want only a page. */
#define FIRST_WALK_BYTES (512u << 10)
#define LATER_WALK_BYTES (16u << 20)
#define ALLOCATOR_BYTES  16u

struct former {
    struct history_old old;
    size_t key_size;
    uint8_t key[];
};

struct kv_past {
    const struct kv_tables *tables;
    raft_index revision;
    struct key_span keys;
    struct bytes from; /* the keys before this one are done */

    /* The least live key from there on. */
    enum { LIVE_UNKNOWN, LIVE_FOUND, LIVE_ENDED } live_state;
    struct record live;
    unsigned live_flags; /* for the next `find` */

    /* The former keys from there on: formers[next .. count], sorted. */
    struct former **formers;
    size_t next, count, capacity;
    size_t bytes, bytes_max;
    bool has_all_formers; /* else greater keys need another walk */

    struct bytes buffer; /* of the old record that was given last */
};

/* ---- former keys ---- */

static struct view key_of(const struct former *f)
{
    return view_of(f->key, f->key_size);
}

static size_t bytes_of(const struct former *f)
{
    return sizeof(struct former *) + ALLOCATOR_BYTES + sizeof *f + f->key_size;
}

static int compare_formers(const void *a, const void *b)
{
    return view_compare(key_of(*(struct former *const *)a), key_of(*(struct former *const *)b));
}

static void sort_formers(struct kv_past *p)
{
    if (p->count > 1)
        qsort(p->formers, p->count, sizeof(struct former *), compare_formers);
}

static void keep_formers(struct kv_past *p, size_t count)
{
    while (p->count > count) {
        struct former *f = p->formers[--p->count];

        p->bytes -= bytes_of(f);
        free(f);
    }
}

static void add_former(struct kv_past *p, const struct history_row *row)
{
    struct former *f = xmalloc(sizeof *f + row->key.size);

    f->old = row->old;
    f->key_size = row->key.size;
    memcpy(f->key, row->key.data, row->key.size);
    if (p->count == p->capacity) {
        p->capacity = 2 * p->capacity + 64;
        p->formers = xrealloc(p->formers, p->capacity * sizeof(struct former *));
    }
    p->formers[p->count++] = f;
    p->bytes += bytes_of(f);
}

/* Whether the row has replaced the record that its key had at the revision. */
static bool has_former(const struct kv_past *p, const struct history_row *row)
{
    if (row->old.revision == 0)
        return false;
    return row->old.revision <= p->revision || BROKEN(PAST_ANY_VERSION);
}

static bool is_to_come(const struct kv_past *p, struct view key)
{
    return key_span_has(p->keys, key) && view_compare(key, bytes_view(&p->from)) >= 0;
}

static int walk_rows(struct kv_past *p)
{
    struct history_place next = {p->revision + (BROKEN(PAST_SKIPS_A_REVISION) ? 2 : 1), 0};
    const struct former *greatest = NULL; /* for which there is room; NULL: there is for all */
    struct history_row row;
    int err = 0;

    keep_formers(p, 0);
    p->next = 0;
    for (;;) {
        err = kv_rows_take(&p->tables->rows, &next, &row);
        if (err != 0)
            break;
        if (!has_former(p, &row) || !is_to_come(p, row.key))
            continue;
        if (greatest != NULL && view_compare(row.key, key_of(greatest)) > 0)
            continue;
        add_former(p, &row);
        if (key_span_is_single(p->keys))
            break;
        if (p->bytes > p->bytes_max) {
            sort_formers(p);
            keep_formers(p, (p->count + 1) / 2);
            greatest = p->formers[p->count - 1];
        }
    }
    sort_formers(p);
    p->has_all_formers = greatest == NULL;
    p->bytes_max = LATER_WALK_BYTES;
    return err == ERR_NOT_FOUND ? 0 : err;
}

/* The least former key that is to come; NULL: there is none. */
static int peek_former(struct kv_past *p, const struct former **out)
{
    int err = 0;

    if (p->next == p->count && !p->has_all_formers)
        err = walk_rows(p);
    *out = p->next < p->count ? p->formers[p->next] : NULL;
    return err;
}

/* ---- live keys ---- */

static int peek_live(struct kv_past *p)
{
    /* The record of a single key has this view as its key, and `from` may move when it grows. */
    const struct view key = key_span_is_single(p->keys) ? p->keys.key : bytes_view(&p->from);
    int err = 0;

    if (p->live_state != LIVE_UNKNOWN)
        return 0;
    err = p->tables->find(p->tables->context, key, p->live_flags, &p->live);
    if (err != 0 && err != ERR_NOT_FOUND)
        return err;
    if (err == ERR_NOT_FOUND || !key_span_has(p->keys, p->live.key)) {
        p->live_state = LIVE_ENDED;
        return 0;
    }
    p->live_state = LIVE_FOUND;
    if (key_span_is_single(p->keys) && p->live.revision <= p->revision)
        p->has_all_formers = true; /* no walk is needed */
    return 0;
}

/* ---- both ---- */

/* One key, as the two sources have it. */
struct meeting {
    bool is_live;
    const struct former *former; /* NULL: it is unchanged, or did not exist at the revision */
};

/* Moves on to the next key that is live or former, which last_key gives then. */
static int advance(struct kv_past *p, struct meeting *out)
{
    const struct former *former = NULL;
    int err = peek_live(p);
    int order = 0; /* of the live key and the former one */
    struct view key;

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
        order = view_compare(p->live.key, key_of(former));

    *out = (struct meeting){.is_live = order <= 0, .former = order >= 0 ? former : NULL};
    if (out->former != NULL)
        p->next++;
    if (out->is_live)
        p->live_state = key_span_is_single(p->keys) ? LIVE_ENDED : LIVE_UNKNOWN;
    key = out->is_live ? p->live.key : key_of(former);
    bytes_reset(&p->from);
    bytes_append(&p->from, key.data, key.size);
    bytes_append_char(&p->from, '\0'); /* the least key that is greater */
    return 0;
}

static struct view last_key(const struct kv_past *p)
{
    return view_of(p->from.data, p->from.size - 1);
}

int kv_past_next(struct kv_past *p, struct record *out)
{
    for (;;) {
        struct meeting m;
        int err = advance(p, &m);

        if (err != 0)
            return err;
        p->live_flags |= KV_FIND_NEXT;
        if (m.former != NULL)
            return kv_rows_old(&p->tables->rows, last_key(p), m.former->old, &p->buffer, out);
        if (p->live.revision <= p->revision) {
            *out = p->live;
            return 0;
        }
    }
}

struct kv_past *kv_past_new(const struct kv_tables *tables, raft_index revision, struct key_span keys)
{
    struct kv_past *p = xcalloc(1, sizeof *p);

    p->tables = tables;
    p->revision = revision;
    p->keys = keys;
    p->live_flags = KV_FIND_VERIFIED | (key_span_is_single(keys) ? 0 : KV_FIND_FROM);
    p->bytes_max = FIRST_WALK_BYTES;
    bytes_init(&p->from, BYTES_NO_LIMIT);
    bytes_init(&p->buffer, BYTES_NO_LIMIT);
    bytes_append(&p->from, keys.key.data, keys.key.size);
    return p;
}

struct kv_past *kv_past_open(struct kv_read_txn *t, struct budget *budget, raft_index revision, struct key_span keys)
{
    CHECK(marks_have_history(kv_read_txn_marks(t)));
    CHECK(marks_can_read(kv_read_txn_marks(t), revision));
    return kv_past_new(kv_read_txn_tables(t, budget), revision, keys);
}

void kv_past_close(struct kv_past *p)
{
    if (p == NULL)
        return;
    keep_formers(p, 0);
    free(p->formers);
    bytes_clear(&p->from);
    bytes_clear(&p->buffer);
    free(p);
}

/* env_salvage.c -- every page of a valid file is in exactly one tree or in the list of free pages.
 * So a leaf that is in neither is current, and belongs to a table whose tree is incomplete. That
 * recovers the rows behind a corrupt branch page without reviving obsolete ones. */
#include "store/lmdb/env_salvage.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "base/check.h"
#include "base/err.h"
#include "store/lmdb/env_private.h"
#include "store/lmdb/page.h"

/* Trees are numbered like the tables, and LMDB's own two follow. A set of trees has one bit for
 * each. */
enum { FREE_LIST_TREE = ENV_TABLES_MAX, UNNAMED_TREE, TREES };
#define TREE_BIT(tree) (UINT32_C(1) << (tree))
#define LISTED_AS_FREE TREE_BIT(TREES)

struct env_salvage {
    struct env *env;
    struct env_reader *reader;
    int fd;
    uint64_t page_size, file_pages;
    uint64_t last_page; /* of the last commit; free pages may be beyond the end of the file */
    unsigned tables;    /* that the format has */
    struct tree trees[TREES];
    uint32_t *owners;    /* for each page, the trees that refer to it; NULL with LMDB 1.0 */
    uint32_t incomplete; /* trees */
    uint64_t rows[TREES], free_pages;
    bool has_conflict; /* a tree refers to a page that is listed as free */
};

/* ---- reading pages, any part of which may be corrupt ---- */

static bool is_page_number(const struct env_salvage *s, uint64_t number)
{
    return number >= META_PAGES && number < s->file_pages;
}

/* After the last page, the file may have pages of a transaction that was never committed. */
static bool is_free(const struct env_salvage *s, uint64_t number)
{
    if (number > s->last_page)
        return true;
    return is_page_number(s, number) && (s->owners[number] & LISTED_AS_FREE) != 0;
}

/* The caller frees the result. NULL: it is unreadable, or neither a branch nor a leaf. */
static struct page *read_page(const struct env_salvage *s, uint64_t number)
{
    struct page *p = xmalloc(s->page_size);
    const bool is_read = is_page_number(s, number) && file_read(s->fd, number * s->page_size, p, s->page_size) == 0;

    if (is_read && p->number == number && (p->type == PAGE_BRANCH || p->type == PAGE_LEAF) &&
        p->free_begin > sizeof *p && p->free_begin <= s->page_size)
        return p;
    free(p);
    return NULL;
}

/* The gap before free_end may still contain deleted nodes. */
static bool has_node(const struct env_salvage *s, const struct page *p, size_t i)
{
    const uint64_t at = i < node_count(p) ? p->offsets[i] : s->page_size;

    if (at < p->free_end || at + sizeof(struct node_header) > s->page_size)
        return false;
    return at + sizeof(struct node_header) + node_at(p, at).key_size <= s->page_size;
}

/* Empty if it cannot be read. */
static struct view read_value(const struct env_salvage *s, const struct page *p, size_t offset, struct bytes *buffer)
{
    const struct node_header n = node_at(p, offset);
    const uint8_t *value = node_key(p, offset).data + n.key_size;
    const struct view none = {NULL, 0};
    uint64_t first = 0;

    if (offset + node_size(p, n) > s->page_size)
        return none;
    if (n.type != NODE_OVERFLOW)
        return view_of(value, n.value_size);
    first = number_at(value);
    if (!is_page_number(s, first) || n.value_size == 0 || n.value_size > ENV_SALVAGE_VALUE_MAX_BYTES)
        return none;
    (void)bytes_reserve(buffer, n.value_size);
    if (file_read(s->fd, first * s->page_size + sizeof(struct overflow_header), buffer->data, n.value_size) != 0)
        return none;
    return view_of(buffer->data, n.value_size);
}

/* ---- the owners of the pages ---- */

/* A value of the free list is a count followed by that many page numbers. */
static void note_free_pages(struct env_salvage *s, const struct page *p, size_t offset)
{
    bytes_auto_t buffer = {.limit = BYTES_NO_LIMIT};
    const struct view value = read_value(s, p, offset, &buffer);
    const uint64_t capacity = value.size / sizeof(uint64_t);
    const uint64_t count = capacity > 0 ? MIN(number_at(value.data), capacity - 1) : 0;

    for (uint64_t i = 1; i <= count; i++) {
        const uint64_t number = number_at(value.data + i * sizeof(uint64_t));

        if (number < META_PAGES || is_free(s, number))
            continue;
        s->free_pages++;
        if (number < s->file_pages)
            s->owners[number] |= LISTED_AS_FREE;
    }
}

/* Whether the row's value is in pages that are listed as free. */
static bool has_free_value(const struct env_salvage *s, const struct page *p, size_t offset)
{
    const struct node_header n = node_at(p, offset);

    if (n.type != NODE_OVERFLOW || offset + node_size(p, n) > s->page_size)
        return false;
    return is_free(s, number_at(node_key(p, offset).data + n.key_size));
}

static void inspect_row(struct env_salvage *s, unsigned tree, const struct page *p, size_t offset)
{
    s->rows[tree]++;
    if (has_free_value(s, p, offset))
        s->has_conflict = true;
    if (tree == FREE_LIST_TREE)
        note_free_pages(s, p, offset);
}

static void inspect_page(struct env_salvage *s, unsigned tree, uint64_t number, unsigned level)
{
    struct page *p = level < DEPTH_MAX ? read_page(s, number) : NULL;

    if (p == NULL || (s->owners[number] & TREE_BIT(tree)) != 0) {
        s->incomplete |= TREE_BIT(tree);
        free(p);
        return;
    }
    s->owners[number] |= TREE_BIT(tree);
    if (is_free(s, number))
        s->has_conflict = true;
    if (is_free(s, number) || !has_valid_layout(p, s->page_size))
        s->incomplete |= TREE_BIT(tree);
    for (size_t i = 0; i < node_count(p); i++) {
        if (!has_node(s, p, i))
            continue;
        if (p->type == PAGE_BRANCH)
            inspect_page(s, tree, node_child(node_at(p, p->offsets[i])), level + 1);
        else
            inspect_row(s, tree, p, p->offsets[i]);
    }
    free(p);
}

static void inspect_tree(struct env_salvage *s, unsigned tree)
{
    if (s->trees[tree].root != NO_ROOT)
        inspect_page(s, tree, s->trees[tree].root, 0);
    if (s->rows[tree] != s->trees[tree].rows)
        s->incomplete |= TREE_BIT(tree);
}

static enum err read_trees(struct env_salvage *s)
{
    const uint64_t id = mdb_txn_id(s->reader->txn);
    struct meta meta;
    enum err err = file_read(s->fd, id % META_PAGES * s->page_size + sizeof(struct page), &meta, sizeof meta);

    if (err == 0 && meta.txn_id != id) /* a corrupt ID does not tell its page */
        err = file_read(s->fd, (id + 1) % META_PAGES * s->page_size + sizeof(struct page), &meta, sizeof meta);
    if (err != 0)
        return err;
    s->last_page = meta.last_page;
    s->trees[FREE_LIST_TREE] = meta.free_list;
    s->trees[UNNAMED_TREE] = meta.unnamed;
    for (unsigned i = 0; i < s->tables; i++) {
        MDB_val name = env_val(view_of_text(s->env->options.tables[i].name)), record;

        if (mdb_get(s->reader->txn, META_DBI, &name, &record) != 0 || record.mv_size != sizeof s->trees[i])
            return ERR_CORRUPT;
        memcpy(&s->trees[i], record.mv_data, sizeof s->trees[i]);
    }
    return 0;
}

static enum err inspect_file(struct env_salvage *s)
{
    struct stat st;
    enum err err = 0;

    if (s->page_size < sizeof(struct page) || s->page_size > UINT16_MAX)
        return ERR_CORRUPT;
    if (fstat(s->fd, &st) != 0)
        return err_from_errno(errno);
    s->file_pages = (uint64_t)st.st_size / s->page_size;
    err = read_trees(s);
    if (err != 0)
        return err;
    s->owners = xcalloc(s->file_pages, sizeof *s->owners);
    inspect_tree(s, FREE_LIST_TREE);
    inspect_tree(s, UNNAMED_TREE);
    for (unsigned i = 0; i < s->tables; i++)
        inspect_tree(s, i);
    return 0;
}

enum err env_salvage_open(struct env *e, struct env_reader *r, struct env_salvage **out)
{
    struct env_salvage *s = xmalloc(sizeof *s);
    enum err err = 0;

    *s = (struct env_salvage){.env = e, .reader = r, .fd = r->file->sync_fd, .page_size = e->page_size};
    while (s->tables < e->options.table_count && e->options.tables[s->tables].since <= e->format)
        s->tables++;
    if (library_page_header() == LMDB_0_9_PAGE_HEADER)
        err = inspect_file(s);
    if (err == 0)
        *out = s;
    else
        env_salvage_close(s);
    return err;
}

void env_salvage_close(struct env_salvage *s)
{
    if (s != NULL)
        free(s->owners);
    free(s);
}

bool env_salvage_trusts_free_list(const struct env_salvage *s)
{
    uint64_t pages = META_PAGES + s->free_pages;

    for (const struct tree *t = s->trees; t < s->trees + TREES; t++)
        pages += t->branch_pages + t->leaf_pages + t->overflow_pages;
    return pages == s->last_page + 1 && !s->has_conflict && (s->incomplete & TREE_BIT(FREE_LIST_TREE)) == 0;
}

/* The trees that a page may belong to. If several refer to it, the incomplete ones are wrong. */
static uint32_t possible_owners(const struct env_salvage *s, uint64_t number)
{
    const uint32_t owners = s->owners[number] & ~LISTED_AS_FREE;

    if (owners == 0)
        return s->incomplete;
    return (owners & ~s->incomplete) != 0 ? owners & ~s->incomplete : owners;
}

/* ---- the rows of one table ---- */

struct visiting {
    const struct env_salvage *salvage;
    const struct env_salvage_visit *visit;
    uint8_t *visited; /* one bit per page */
    struct bytes value;
};

struct bounds {
    struct view from, end;
};

static bool is_wanted(const struct visiting *v, uint64_t number)
{
    const uint32_t own = TREE_BIT(v->visit->table);

    if (v->visit->pages == ENV_PAGES_LINKED)
        return true;
    if (is_free(v->salvage, number))
        return false;
    return (possible_owners(v->salvage, number) & (own | v->visit->lookalikes)) == own;
}

static enum err visit_leaf(struct visiting *v, const struct page *p)
{
    const struct env_salvage *s = v->salvage;
    struct env_row row = {.may_be_foreign = possible_owners(s, p->number) != TREE_BIT(v->visit->table)};
    enum err err = 0;

    for (size_t i = 0; err == 0 && i < node_count(p); i++) {
        if (!has_node(s, p, i))
            continue;
        row.key = node_key(p, p->offsets[i]);
        row.value = read_value(s, p, p->offsets[i], &v->value);
        if (v->visit->pages != ENV_PAGES_LINKED && has_free_value(s, p, p->offsets[i]))
            row.value = view_of(NULL, 0);
        err = v->visit->on_row(v->visit->context, &row);
    }
    return err;
}

/* Whether the page is what its parent expects, judging by its last key. */
static bool is_within(const struct env_salvage *s, const struct page *p, struct bounds b)
{
    struct view last;

    if (!has_valid_layout(p, s->page_size))
        return false;
    last = node_key(p, p->offsets[node_count(p) - 1]);
    return view_compare(last, b.from) >= 0 && (b.end.size == 0 || view_compare(last, b.end) < 0);
}

static struct bounds bounds_of_child(const struct env_salvage *s, const struct page *p, size_t i, struct bounds b)
{
    if (i > 0)
        b.from = node_key(p, p->offsets[i]);
    if (has_node(s, p, i + 1))
        b.end = node_key(p, p->offsets[i + 1]);
    return b;
}

static enum err visit_subtree(struct visiting *v, uint64_t number, struct bounds b, unsigned level)
{
    const struct env_salvage *s = v->salvage;
    struct page *p = level < DEPTH_MAX ? read_page(s, number) : NULL;
    const bool is_usable = p != NULL && is_wanted(v, number);
    enum err err = 0;

    if (!is_usable || !is_within(s, p, b)) {
        if (v->visit->on_gap != NULL)
            v->visit->on_gap(v->visit->context, b.from, b.end);
        b = (struct bounds){}; /* the gap is reported once */
    }
    if (is_usable && !has_bit(v->visited, number)) {
        set_bit(v->visited, number);
        if (p->type == PAGE_LEAF)
            err = visit_leaf(v, p);
        for (size_t i = 0; err == 0 && p->type == PAGE_BRANCH && i < node_count(p); i++)
            if (has_node(s, p, i))
                err = visit_subtree(v, node_child(node_at(p, p->offsets[i])), bounds_of_child(s, p, i, b), level + 1);
    }
    free(p);
    return err;
}

/* The number of pages that a value takes from this page on, or 1. The bytes of a value could look
 * like a leaf. */
static uint64_t extent_at(const struct env_salvage *s, uint64_t number)
{
    struct overflow_header h;

    if (file_read(s->fd, number * s->page_size, &h, sizeof h) != 0 || h.number != number || h.type != PAGE_OVERFLOW)
        return 1;
    return h.pages > 0 && h.pages <= ENV_SALVAGE_VALUE_MAX_BYTES / s->page_size ? h.pages : 1;
}

static enum err visit_unlinked(struct visiting *v)
{
    const struct env_salvage *s = v->salvage;
    uint64_t number = META_PAGES;
    enum err err = 0;

    while (err == 0 && number < s->file_pages) {
        const bool is_candidate = !has_bit(v->visited, number) && is_wanted(v, number);
        struct page *p = is_candidate ? read_page(s, number) : NULL;

        if (p != NULL && p->type == PAGE_LEAF)
            err = visit_leaf(v, p);
        number += is_candidate && p == NULL ? extent_at(s, number) : 1;
        free(p);
    }
    return err;
}

static enum err visit_with_cursor(const struct env_salvage *s, const struct env_salvage_visit *visit)
{
    struct env_row row = {};
    uint64_t count = 0;
    enum err err = env_count(s->env, s->reader->txn, visit->table, &count);

    /* The count ends the walk, because a corrupt tree may have cycles. */
    for (uint64_t i = 0; err == 0 && i < count; i++) {
        MDB_val key, value;

        if (env_step(s->env, s->reader, visit->table, i == 0 ? MDB_FIRST : MDB_NEXT, &key, &value) != 0)
            break;
        row.key = view_of(key.mv_data, key.mv_size);
        row.value = view_of(value.mv_data, env_holds(s->reader, value.mv_data, value.mv_size) ? value.mv_size : 0);
        if (env_holds(s->reader, key.mv_data, key.mv_size))
            err = visit->on_row(visit->context, &row);
    }
    return err;
}

enum err env_salvage_table(const struct env_salvage *s, const struct env_salvage_visit *visit)
{
    struct visiting v = {.salvage = s, .visit = visit, .value.limit = BYTES_NO_LIMIT};
    const uint64_t root = s->trees[visit->table].root;
    enum err err = 0;

    if (visit->table >= s->tables)
        return 0;
    if (s->owners == NULL)
        return visit_with_cursor(s, visit);
    v.visited = xcalloc(s->file_pages / CHAR_BIT + 1, 1);
    if (root != NO_ROOT)
        err = visit_subtree(&v, root, (struct bounds){}, 0);
    if (err == 0 && visit->pages == ENV_PAGES_NOT_FREE)
        err = visit_unlinked(&v);
    bytes_clear(&v.value);
    free(v.visited);
    return err;
}

/* env_pages.c -- validates the structure of every page that an environment uses.
 *
 * LMDB trusts the offsets, sizes and page numbers in its file. If one of them is corrupt, a write
 * overruns a heap buffer or overwrites a page that is in use, and a read misses a key or finds an
 * obsolete record with a valid checksum. LMDB has no function that checks them, so this file reads
 * the format of LMDB 0.9 itself. It also compares each leaf with the separators that lead to it,
 * because the keys in branch pages have no checksum. Other keys and values are not checked. */
#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/bytes.h"
#include "base/check.h"
#include "base/err.h"
#include "store/disk/file.h"
#include "store/lmdb/env_private.h"
#include "store/lmdb/library.h"
#include "store/lmdb/page.h"

/* ---- the trees. These functions return 0, ERR_CORRUPT or the error of a read ---- */

enum content { FREE_LIST, UNNAMED, TABLE };

struct subtree {
    uint64_t root;
    unsigned depth;
    enum content content;
    bool has_integer_keys;
    /* The file offsets of the branch nodes whose keys bound its own: lower <= key < upper. 0: no
     * bound. Copies of the keys would take too much memory. */
    uint64_t lower, upper;
};

struct scan {
    struct env *env;
    const struct env_page_check *check;
    int fd;
    uint64_t page_size, last_page;
    uint64_t file_pages;  /* the last free pages can be beyond the end of the file */
    uint8_t *claimed;     /* one bit per page of the file */
    struct bytes pending; /* struct subtree: the next level of the trees */
    struct subtree current;
};

/* A page belongs to one tree, to one value or to the free list. */
static enum err claim(struct scan *s, uint64_t number)
{
    if (number < META_PAGES || number > s->last_page)
        return ERR_CORRUPT;
    if (number >= s->file_pages)
        return 0;
    if (has_bit(s->claimed, number))
        return ERR_CORRUPT;
    set_bit(s->claimed, number);
    return 0;
}

static bool is_skipped(const struct scan *s, struct subtree t)
{
    const uint64_t offset = t.root * s->page_size;

    if (t.content != TABLE || t.depth > 1)
        return false;
    return offset < s->check->begin || offset >= s->check->end;
}

static enum err add_subtree(struct scan *s, struct subtree t)
{
    if (t.depth == 0 || t.depth > DEPTH_MAX || t.root >= s->file_pages)
        return ERR_CORRUPT;
    if (!is_skipped(s, t))
        bytes_append(&s->pending, &t, sizeof t);
    return claim(s, t.root);
}

static enum err add_tree(struct scan *s, const struct tree *t, enum content content)
{
    if ((t->flags & (MDB_DUPSORT | MDB_DUPFIXED)) != 0) /* LMDB would expect other page types */
        return ERR_CORRUPT;
    if (t->root == NO_ROOT && t->depth == 0)
        return 0;
    return add_subtree(s, (struct subtree){.root = t->root,
                                           .depth = t->depth,
                                           .content = content,
                                           .has_integer_keys = (t->flags & MDB_INTEGERKEY) != 0});
}

/* A value of the free list is a count followed by that many page numbers. */
static enum err claim_free_pages(struct scan *s, const uint8_t *value, size_t size)
{
    enum err err = 0;

    if (size < sizeof(uint64_t) || number_at(value) >= size / sizeof(uint64_t))
        return ERR_CORRUPT;
    for (uint64_t i = number_at(value); err == 0 && i > 0; i--)
        err = claim(s, number_at(value + i * sizeof(uint64_t)));
    return err;
}

static enum err check_overflow(struct scan *s, uint64_t first, uint32_t size)
{
    struct overflow_header h;
    uint8_t *value = NULL;
    enum err err = first < s->file_pages ? file_read(s->fd, first * s->page_size, &h, sizeof h) : ERR_CORRUPT;

    if (err != 0)
        return err;
    if (h.number != first || h.type != PAGE_OVERFLOW)
        return ERR_CORRUPT;
    if (h.pages > s->file_pages - first || sizeof h + size > h.pages * s->page_size)
        return ERR_CORRUPT;
    for (uint32_t i = 0; err == 0 && i < h.pages; i++)
        err = claim(s, first + i);
    if (err != 0 || s->current.content != FREE_LIST)
        return err;
    value = xmalloc(size);
    err = file_read(s->fd, first * s->page_size + sizeof h, value, size);
    if (err == 0)
        err = claim_free_pages(s, value, size);
    free(value);
    return err;
}

static enum err check_row(struct scan *s, const struct page *p, size_t offset)
{
    const struct node_header n = node_at(p, offset);
    const uint8_t *value = (const uint8_t *)p + offset + sizeof n + n.key_size;
    struct tree table;

    if (n.type == NODE_OVERFLOW)
        return check_overflow(s, number_at(value), n.value_size);
    if (n.type == NODE_PLAIN)
        return s->current.content == FREE_LIST ? claim_free_pages(s, value, n.value_size) : 0;
    if (n.type != NODE_TABLE || s->current.content != UNNAMED || n.value_size != sizeof table)
        return ERR_CORRUPT;
    memcpy(&table, value, sizeof table);
    return add_tree(s, &table, TABLE);
}

/* LMDB ignores the key of a branch's first node. */
static enum err add_child(struct scan *s, const struct page *p, size_t i)
{
    const uint64_t page_at = s->current.root * s->page_size;
    struct subtree child = s->current;

    child.root = node_child(node_at(p, p->offsets[i]));
    child.depth--;
    if (i > 0)
        child.lower = page_at + p->offsets[i];
    if (i + 1 < node_count(p))
        child.upper = page_at + p->offsets[i + 1];
    return add_subtree(s, child);
}

/* Whether LMDB sorts `key` before the key of the branch node at that file offset. */
static enum err is_before_separator(const struct scan *s, struct view key, uint64_t node, bool *out)
{
    uint8_t separator[ENV_KEY_MAX];
    struct node_header n;
    enum err err = file_read(s->fd, node, &n, sizeof n);

    if (err == 0 && n.key_size > sizeof separator)
        return ERR_CORRUPT;
    if (err == 0)
        err = file_read(s->fd, node + sizeof n, separator, n.key_size);
    if (err != 0)
        return err;
    if (!s->current.has_integer_keys) {
        *out = view_compare(key, view_of(separator, n.key_size)) < 0;
        return 0;
    }
    if (key.size != sizeof(uint64_t) || n.key_size != sizeof(uint64_t))
        return ERR_CORRUPT;
    *out = number_at(key.data) < number_at(separator);
    return 0;
}

/* Each separator, at any level, lies between two adjacent leaves, and is compared with both. */
static enum err check_bounds(const struct scan *s, const struct page *leaf)
{
    const struct view first = node_key(leaf, leaf->offsets[0]);
    const struct view last = node_key(leaf, leaf->offsets[node_count(leaf) - 1]);
    bool is_before_lower = false, is_before_upper = true;
    enum err err = 0;

    if (s->current.lower != 0)
        err = is_before_separator(s, first, s->current.lower, &is_before_lower);
    if (err == 0 && s->current.upper != 0)
        err = is_before_separator(s, last, s->current.upper, &is_before_upper);
    if (err != 0)
        return err;
    return !is_before_lower && is_before_upper ? 0 : ERR_CORRUPT;
}

/* Reads the root of the current subtree into p, and queues its children. */
static enum err check_page(struct scan *s, struct page *p)
{
    const unsigned type = s->current.depth > 1 ? PAGE_BRANCH : PAGE_LEAF;
    enum err err = file_read(s->fd, s->current.root * s->page_size, p, s->page_size);

    if (err != 0)
        return err;
    if (p->number != s->current.root || p->type != type || !has_valid_layout(p, s->page_size))
        return ERR_CORRUPT;
    if (type == PAGE_LEAF)
        err = check_bounds(s, p);
    for (size_t i = 0; err == 0 && i < node_count(p); i++)
        err = type == PAGE_LEAF ? check_row(s, p, p->offsets[i]) : add_child(s, p, i);
    return err;
}

/* The reader protects all pages of its transaction except the meta page, which the second commit
 * after it overwrites. That cannot have begun if a renewal yields the same transaction. The renewal
 * takes its ID from the lock file, so a corrupt ID in a meta page is not mistaken for a commit. */
static enum err check_meta_page(struct scan *s, struct env_reader *r)
{
    const uint64_t id = mdb_txn_id(r->txn);
    struct meta meta;
    MDB_envinfo info;
    enum err err = 0;

    mdb_env_info(r->file->mdb, &info);
    s->current.root = id % META_PAGES;
    err = file_read(s->fd, s->current.root * s->page_size + sizeof(struct page), &meta, sizeof meta);
    if (err == 0)
        err = env_reader_renew(s->env, r);
    if (err != 0)
        return err;
    if (mdb_txn_id(r->txn) != id)
        return ERR_AGAIN;
    if (meta.txn_id != id)
        return ERR_CORRUPT;
    if (info.me_last_txnid > id + 1) { /* one commit can be written but not yet visible */
        s->current.root = (id + 1) % META_PAGES;
        return ERR_CORRUPT;
    }
    s->last_page = meta.last_page;
    err = add_tree(s, &meta.unnamed, UNNAMED);
    return err == 0 ? add_tree(s, &meta.free_list, FREE_LIST) : err;
}

static int compare_roots(const void *a, const void *b)
{
    const struct subtree *x = a, *y = b;

    return (x->root > y->root) - (x->root < y->root);
}

/* Checks the pending pages in file order, so that the kernel reads ahead. */
static enum err check_level(struct scan *s)
{
    bytes_auto_t level = bytes_move(&s->pending);
    struct page *page = xmalloc(s->page_size);
    enum err err = 0;

    qsort(level.data, level.size / sizeof s->current, sizeof s->current, compare_roots);
    for (size_t next = 0; err == 0 && next < level.size; next += sizeof s->current) {
        const bool is_cancelled = s->check->cancel != NULL && atomic_load(s->check->cancel);

        memcpy(&s->current, level.data + next, sizeof s->current);
        err = is_cancelled ? ERR_AGAIN : check_page(s, page);
    }
    free(page);
    return err;
}

static enum err check_transaction(struct scan *s, struct env_reader *r)
{
    MDB_stat file;
    struct stat st;
    enum err err = 0;

    mdb_env_stat(r->file->mdb, &file); /* env.page_size may already be that of the next file */
    s->page_size = file.ms_psize;
    if (s->page_size < sizeof(struct page) || s->page_size > UINT16_MAX)
        return ERR_CORRUPT;
    s->fd = r->file->sync_fd;
    if (fstat(s->fd, &st) != 0)
        return err_from_errno(errno);
    s->file_pages = (uint64_t)st.st_size / s->page_size;
    s->claimed = xcalloc(s->file_pages / CHAR_BIT + 1, 1);
    bytes_init(&s->pending, BYTES_NO_LIMIT); /* each page is queued once */
    err = check_meta_page(s, r);
    while (err == 0 && s->pending.size > 0)
        err = check_level(s);
    bytes_clear(&s->pending);
    free(s->claimed);
    return err;
}

enum err env_check_page_range(struct env *e, const struct env_page_check *check, uint64_t *failed_page)
{
    struct scan s = {.env = e, .check = check};
    struct env_reader *r = NULL;
    enum err err = 0;

    if (library_page_header() != LMDB_0_9_PAGE_HEADER)
        return 0;
    err = env_read_begin(e, &r);
    if (err != 0)
        return err;
    err = check_transaction(&s, r);
    env_read_end(e, r);
    *failed_page = s.current.root;
    return err;
}

enum err env_check_pages(struct env *e, struct why *why)
{
    uint64_t page = 0;
    const enum err err = env_check_page_range(e, &(struct env_page_check){.end = UINT64_MAX}, &page);

    if (err == ERR_CORRUPT)
        return why_set(why, err, "%s is corrupt: page %" PRIu64 " is invalid or refers to an invalid page", e->path,
                       page);
    return file_explain(why, err, "read", e->path);
}

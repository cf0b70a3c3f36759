/* env_pages.c -- validates the structure of every page that an environment uses.
 *
 * LMDB trusts the offsets, sizes and page numbers in its file. If one of them is corrupt, a write
 * overruns a heap buffer or overwrites a page that is in use, and a read misses a key or finds an
 * obsolete record with a valid checksum. LMDB has no function that checks them, so this file reads
 * the format of LMDB 0.9 itself. It does not check keys or values. */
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

/* ---- the file format, in the byte order of the host ---- */

#define META_PAGES 2u
#define NO_ROOT    UINT64_MAX
#define DEPTH_MAX  32u /* the size of a cursor's stack */

enum { PAGE_BRANCH = 1, PAGE_LEAF = 2, PAGE_OVERFLOW = 4 };
enum { NODE_PLAIN = 0, NODE_OVERFLOW = 1, NODE_TABLE = 2 };

struct page {
    uint64_t number;
    uint16_t unused, type;
    uint16_t free_begin, free_end; /* the gap between the offsets and the nodes */
    uint16_t offsets[];
};

struct overflow_header {
    uint64_t number;
    uint16_t unused, type;
    uint32_t pages;
};

/* The key follows, and in a leaf then the value or the number of its first overflow page. In a
 * branch, `value_size` and `type` are the low and high bits of the child's page number. */
struct node_header {
    uint32_t value_size;
    uint16_t type, key_size;
};

struct tree {
    uint32_t unused;
    uint16_t flags, depth;
    uint64_t statistics[4], root;
};

struct meta {
    uint64_t unused[3];
    struct tree free_list, unnamed;
    uint64_t last_page, txn_id;
};

_Static_assert(sizeof(struct page) == LMDB_0_9_PAGE_HEADER, "the page header matches LMDB's");
_Static_assert(offsetof(struct meta, txn_id) == LMDB_META_TXN_ID, "the meta page matches LMDB's");

/* ---- bitmaps ---- */

static void set_bit(uint8_t *map, uint64_t i)
{
    map[i / CHAR_BIT] |= (uint8_t)(1u << i % CHAR_BIT);
}

static bool has_bit(const uint8_t *map, uint64_t i)
{
    return (map[i / CHAR_BIT] & 1u << i % CHAR_BIT) != 0;
}

/* ---- one page ---- */

static size_t node_count(const struct page *p)
{
    return (p->free_begin - sizeof *p) / sizeof p->offsets[0];
}

static struct node_header node_at(const struct page *p, size_t offset)
{
    struct node_header n;

    memcpy(&n, (const uint8_t *)p + offset, sizeof n);
    return n;
}

static uint64_t node_size(const struct page *p, struct node_header n)
{
    uint64_t size = sizeof n + n.key_size;

    if (p->type == PAGE_LEAF)
        size += n.type == NODE_OVERFLOW ? sizeof p->number : n.value_size;
    return size + size % 2;
}

static uint64_t number_at(const uint8_t *at)
{
    uint64_t number;

    memcpy(&number, at, sizeof number);
    return number;
}

/* Whether the nodes fill the end of the page, and each has exactly one offset. */
static bool has_valid_layout(const struct page *p, uint64_t page_size)
{
    uint8_t starts[(UINT16_MAX + 1) / CHAR_BIT] = {0};
    uint64_t at = p->free_end;

    if (p->free_begin <= sizeof *p || p->free_begin % 2 != 0 || p->free_begin > at || at > page_size)
        return false;
    for (size_t i = 0; i < node_count(p); i++)
        set_bit(starts, p->offsets[i]);
    for (size_t i = 0; i < node_count(p); i++) {
        if (at + sizeof(struct node_header) > page_size || !has_bit(starts, at))
            return false;
        at += node_size(p, node_at(p, at));
    }
    return at == page_size;
}

/* ---- the trees. These functions return 0, ERR_CORRUPT or the error of a read ---- */

enum content { FREE_LIST, UNNAMED, TABLE };

struct subtree {
    uint64_t root;
    unsigned depth;
    enum content content;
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
static int claim(struct scan *s, uint64_t number)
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

static int add_subtree(struct scan *s, struct subtree t)
{
    if (t.depth == 0 || t.depth > DEPTH_MAX || t.root >= s->file_pages)
        return ERR_CORRUPT;
    if (!is_skipped(s, t))
        bytes_append(&s->pending, &t, sizeof t);
    return claim(s, t.root);
}

static int add_tree(struct scan *s, const struct tree *t, enum content content)
{
    if ((t->flags & (MDB_DUPSORT | MDB_DUPFIXED)) != 0) /* LMDB would expect other page types */
        return ERR_CORRUPT;
    if (t->root == NO_ROOT && t->depth == 0)
        return 0;
    return add_subtree(s, (struct subtree){.root = t->root, .depth = t->depth, .content = content});
}

/* A value of the free list is a count followed by that many page numbers. */
static int claim_free_pages(struct scan *s, const uint8_t *value, size_t size)
{
    int err = 0;

    if (size < sizeof(uint64_t) || number_at(value) >= size / sizeof(uint64_t))
        return ERR_CORRUPT;
    for (uint64_t i = number_at(value); err == 0 && i > 0; i--)
        err = claim(s, number_at(value + i * sizeof(uint64_t)));
    return err;
}

static int check_overflow(struct scan *s, uint64_t first, uint32_t size)
{
    struct overflow_header h;
    uint8_t *value = NULL;
    int err = first < s->file_pages ? file_read(s->fd, first * s->page_size, &h, sizeof h) : ERR_CORRUPT;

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

static int check_node(struct scan *s, const struct page *p, size_t offset)
{
    const struct node_header n = node_at(p, offset);
    const uint8_t *value = (const uint8_t *)p + offset + sizeof n + n.key_size;
    struct tree table;

    if (p->type == PAGE_BRANCH)
        return add_subtree(s, (struct subtree){.root = (uint64_t)n.type << 32 | n.value_size,
                                               .depth = s->current.depth - 1,
                                               .content = s->current.content});
    if (n.type == NODE_OVERFLOW)
        return check_overflow(s, number_at(value), n.value_size);
    if (n.type == NODE_PLAIN)
        return s->current.content == FREE_LIST ? claim_free_pages(s, value, n.value_size) : 0;
    if (n.type != NODE_TABLE || s->current.content != UNNAMED || n.value_size != sizeof table)
        return ERR_CORRUPT;
    memcpy(&table, value, sizeof table);
    return add_tree(s, &table, TABLE);
}

/* Reads the root of the current subtree into p, and queues its children. */
static int check_page(struct scan *s, struct page *p)
{
    const unsigned type = s->current.depth > 1 ? PAGE_BRANCH : PAGE_LEAF;
    int err = file_read(s->fd, s->current.root * s->page_size, p, s->page_size);

    if (err != 0)
        return err;
    if (p->number != s->current.root || p->type != type || !has_valid_layout(p, s->page_size))
        return ERR_CORRUPT;
    for (size_t i = 0; err == 0 && i < node_count(p); i++)
        err = check_node(s, p, p->offsets[i]);
    return err;
}

/* The reader protects all pages of its transaction except the meta page, which the second commit
 * after it overwrites. That cannot have begun if a renewal yields the same transaction. The renewal
 * takes its ID from the lock file, so a corrupt ID in a meta page is not mistaken for a commit. */
static int check_meta_page(struct scan *s, struct env_reader *r)
{
    const uint64_t id = mdb_txn_id(r->txn);
    struct meta meta;
    MDB_envinfo info;
    int err = 0;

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
static int check_level(struct scan *s)
{
    struct bytes level = s->pending;
    struct page *page = xmalloc(s->page_size);
    int err = 0;

    bytes_init(&s->pending, BYTES_NO_LIMIT);
    qsort(level.data, level.size / sizeof s->current, sizeof s->current, compare_roots);
    for (size_t next = 0; err == 0 && next < level.size; next += sizeof s->current) {
        const bool is_cancelled = s->check->cancel != NULL && atomic_load(s->check->cancel);

        memcpy(&s->current, level.data + next, sizeof s->current);
        err = is_cancelled ? ERR_AGAIN : check_page(s, page);
    }
    free(page);
    bytes_clear(&level);
    return err;
}

static int check_transaction(struct scan *s, struct env_reader *r)
{
    MDB_stat file;
    struct stat st;
    int err = 0;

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

int env_check_page_range(struct env *e, const struct env_page_check *check, uint64_t *failed_page)
{
    struct scan s = {.env = e, .check = check};
    struct env_reader *r = NULL;
    int err = 0;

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

int env_check_pages(struct env *e, struct why *why)
{
    uint64_t page = 0;
    const int err = env_check_page_range(e, &(struct env_page_check){.end = UINT64_MAX}, &page);

    if (err == ERR_CORRUPT)
        return why_set(why, err, "%s is corrupt: page %" PRIu64 " is invalid or refers to an invalid page", e->path,
                       page);
    return file_explain(why, err, "read", e->path);
}

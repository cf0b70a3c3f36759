/* page.h -- the file format of LMDB 0.9, in the byte order of the host, for the code that cannot
 * trust LMDB with a corrupt file. Private to store/lmdb/. */
#ifndef STORE_LMDB_PAGE_H
#define STORE_LMDB_PAGE_H

#include <limits.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "base/bytes.h"
#include "store/lmdb/library.h"

#define META_PAGES 2u
#define NO_ROOT    UINT64_MAX
#define DEPTH_MAX  32u /* the maximum depth of a B-tree that LMDB's cursors support */

enum { PAGE_BRANCH = 1, PAGE_LEAF = 2, PAGE_OVERFLOW = 4 };
enum { NODE_PLAIN = 0, NODE_OVERFLOW = 1, NODE_TABLE = 2 };

struct page {
    uint64_t number;
    uint16_t unused, type;
    uint16_t free_begin, free_end; /* the bounds of the free space after `offsets` */
    uint16_t offsets[];
};

struct overflow_header {
    uint64_t number;
    uint16_t unused, type;
    uint32_t pages;
};

/* The header of a node. It is followed by the key and, in a leaf, by the value or the number of the
 * value's first overflow page. In a branch, `value_size` and `type` are the low and high bits of
 * the child's page number. */
struct node_header {
    uint32_t value_size;
    uint16_t type, key_size;
};

struct tree {
    uint32_t unused;
    uint16_t flags, depth;
    uint64_t branch_pages, leaf_pages, overflow_pages, rows, root;
};

struct meta {
    uint64_t unused[3];
    struct tree free_list, unnamed;
    uint64_t last_page, txn_id;
};

static_assert(sizeof(struct page) == LMDB_0_9_PAGE_HEADER, "the page header matches LMDB's");
static_assert(offsetof(struct meta, txn_id) == LMDB_META_TXN_ID, "the meta page matches LMDB's");

/* ---- bitmaps ---- */

static inline void set_bit(uint8_t *map, uint64_t i)
{
    map[i / CHAR_BIT] |= (uint8_t)(1u << i % CHAR_BIT);
}

static inline bool has_bit(const uint8_t *map, uint64_t i)
{
    return (map[i / CHAR_BIT] & 1u << i % CHAR_BIT) != 0;
}

/* ---- one page ---- */

static inline size_t node_count(const struct page *p)
{
    return (p->free_begin - sizeof *p) / sizeof p->offsets[0];
}

static inline struct node_header node_at(const struct page *p, size_t offset)
{
    struct node_header n;

    memcpy(&n, (const uint8_t *)p + offset, sizeof n);
    return n;
}

static inline struct view node_key(const struct page *p, size_t offset)
{
    return view_of((const uint8_t *)p + offset + sizeof(struct node_header), node_at(p, offset).key_size);
}

static inline uint64_t node_child(struct node_header n)
{
    return (uint64_t)n.type << 32 | n.value_size;
}

static inline uint64_t node_size(const struct page *p, struct node_header n)
{
    uint64_t size = sizeof n + n.key_size;

    if (p->type == PAGE_LEAF)
        size += n.type == NODE_OVERFLOW ? sizeof p->number : n.value_size;
    return size + size % 2;
}

static inline uint64_t number_at(const uint8_t *at)
{
    uint64_t number;

    memcpy(&number, at, sizeof number);
    return number;
}

/* Returns whether the nodes fill the end of the page, and exactly one element of p->offsets points
 * to each node. */
static inline bool has_valid_layout(const struct page *p, uint64_t page_size)
{
    uint8_t starts[(UINT16_MAX + 1) / CHAR_BIT] = {};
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

#endif

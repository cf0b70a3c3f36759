/* prefix_table.h -- finds the items whose prefix begins a key.
 *
 * A lookup hashes the key once for each size of prefix that is in use. The items are parts of their
 * owners, and so are the bytes of their prefixes. A table that is all zero is empty, and an empty
 * one holds no memory. */
#ifndef BASE_PREFIX_TABLE_H
#define BASE_PREFIX_TABLE_H

#include <stddef.h>
#include <sys/queue.h>

#include "base/bytes.h"
#include "base/limits.h"

struct prefix_item {
    struct view prefix;
    void *owner;
    LIST_ENTRY(prefix_item) same_hash;
};

struct prefix_size {
    size_t size;
    size_t items; /* that have it */
};

struct prefix_table {
    struct prefix_size *sizes; /* ascending */
    size_t size_count;
    LIST_HEAD(prefix_bucket, prefix_item) buckets[PREFIX_TABLE_BUCKETS];
};

void prefix_table_add(struct prefix_table *t, struct prefix_item *item);
void prefix_table_remove(struct prefix_table *t, struct prefix_item *item);

/* The first item with the shortest prefix of `key` that has at least `size_min` bytes; NULL: there
 * is none. */
struct prefix_item *prefix_table_find(const struct prefix_table *t, struct view key, size_t size_min);
/* The next item with the same prefix; NULL: there is none. */
struct prefix_item *prefix_table_next(const struct prefix_item *item);

#endif

/* prefix_table.h -- a hash table of prefixes, which finds all prefixes of a given key.
 *
 * A lookup hashes the key once for each prefix length in use. The caller owns the items and the
 * bytes of their prefixes. A zero-initialized table is empty, and an empty table holds no
 * memory. */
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
    size_t items; /* the number of items whose prefix has this size */
};

struct prefix_table {
    struct prefix_size *sizes; /* the prefix sizes in use, in ascending order */
    size_t size_count;
    LIST_HEAD(prefix_bucket, prefix_item) buckets[PREFIX_TABLE_BUCKETS];
};

void prefix_table_add(struct prefix_table *t, struct prefix_item *item);
void prefix_table_remove(struct prefix_table *t, struct prefix_item *item);

/* Finds the shortest prefix of `key` in the table that has at least `size_min` bytes. Returns the
 * first item with that prefix, or NULL if there is none. */
struct prefix_item *prefix_table_find(const struct prefix_table *t, struct view key, size_t size_min);
/* Returns the next item with the same prefix as `item`, or NULL if there is none. */
struct prefix_item *prefix_table_next(const struct prefix_item *item);

#endif

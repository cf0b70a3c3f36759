#include "base/prefix_table.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/checksum.h"

/* The seed is a private address, so that clients cannot choose prefixes that share a bucket. */
static size_t bucket_of(const struct prefix_table *t, struct view prefix)
{
    return checksum(prefix.data, prefix.size, (uintptr_t)t) % PREFIX_TABLE_BUCKETS;
}

/* The place in t->sizes of the first that is not less than `size`. */
static size_t place_of(const struct prefix_table *t, size_t size)
{
    size_t begin = 0, end = t->size_count;

    while (begin < end) {
        const size_t middle = (begin + end) / 2;

        if (t->sizes[middle].size < size)
            begin = middle + 1;
        else
            end = middle;
    }
    return begin;
}

void prefix_table_add(struct prefix_table *t, struct prefix_item *item)
{
    const size_t place = place_of(t, item->prefix.size);

    if (place == t->size_count || t->sizes[place].size != item->prefix.size) {
        t->sizes = xrealloc(t->sizes, (t->size_count + 1) * sizeof *t->sizes);
        memmove(t->sizes + place + 1, t->sizes + place, (t->size_count - place) * sizeof *t->sizes);
        t->sizes[place] = (struct prefix_size){.size = item->prefix.size};
        t->size_count++;
    }
    t->sizes[place].items++;
    LIST_INSERT_HEAD(&t->buckets[bucket_of(t, item->prefix)], item, same_hash);
}

void prefix_table_remove(struct prefix_table *t, struct prefix_item *item)
{
    const size_t place = place_of(t, item->prefix.size);

    CHECK(place < t->size_count);
    LIST_REMOVE(item, same_hash);
    t->sizes[place].items--;
    if (t->sizes[place].items > 0)
        return;
    t->size_count--;
    memmove(t->sizes + place, t->sizes + place + 1, (t->size_count - place) * sizeof *t->sizes);
    if (t->size_count == 0) {
        free(t->sizes);
        t->sizes = NULL;
    }
}

/* The first with that prefix, from `item` on in its bucket. */
static struct prefix_item *first_with(struct prefix_item *item, struct view prefix)
{
    while (item != NULL && !view_equal(item->prefix, prefix))
        item = LIST_NEXT(item, same_hash);
    return item;
}

struct prefix_item *prefix_table_find(const struct prefix_table *t, struct view key, size_t size_min)
{
    for (size_t i = place_of(t, size_min); i < t->size_count && t->sizes[i].size <= key.size; i++) {
        const struct view prefix = view_of(key.data, t->sizes[i].size);
        struct prefix_item *item = first_with(LIST_FIRST(&t->buckets[bucket_of(t, prefix)]), prefix);

        if (item != NULL)
            return item;
    }
    return NULL;
}

struct prefix_item *prefix_table_next(const struct prefix_item *item)
{
    return first_with(LIST_NEXT(item, same_hash), item->prefix);
}

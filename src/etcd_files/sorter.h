/* sorter.h -- sorts any number of small pairs by their keys, in bounded memory and a file without a
 * name. Of pairs with equal keys it keeps the one that was added last.
 *
 * Errors are those of file.h, with errno. After one, only sorter_free may be called. */
#ifndef STORE_IMPORT_SORTER_H
#define STORE_IMPORT_SORTER_H

#include "base/bytes.h"

struct sorter_pair {
    struct view key, value;
};

struct sorter;

/* `scratch`: as for file_create_nameless. It holds about `memory` bytes of pairs, and merges with
 * one more megabyte. */
int sorter_new(const char *scratch, size_t memory, struct sorter **out);
void sorter_free(struct sorter *s); /* NULL is fine */

int sorter_add(struct sorter *s, struct sorter_pair pair);
int sorter_finish(struct sorter *s); /* after the last sorter_add */
/* The next pair in the order of view_compare, valid until the next call. ERR_NOT_FOUND: the end. */
int sorter_next(struct sorter *s, struct sorter_pair *out);
unsigned sorter_percent_taken(const struct sorter *s);

#endif

/* sorter.h -- an external sort for any number of small key-value pairs, which uses bounded memory
 * and an unnamed file. Of pairs with equal keys, the one that was added last comes first.
 *
 * The errors are those of file.h, and set errno. After an error, only sorter_free may be called. */
#ifndef ETCD_FILES_SORTER_H
#define ETCD_FILES_SORTER_H

#include "base/bytes.h"
#include "base/err.h"

struct sorter_pair {
    struct view key, value;
};

struct sorter;

/* Creates a sorter. `scratch` is the path prefix for its temporary file. The sorter holds about
 * `memory` bytes of pairs, and needs one more megabyte for merging. */
enum err sorter_new(const char *scratch, size_t memory, struct sorter **out);
void sorter_free(struct sorter *s); /* `s` may be NULL */

enum err sorter_add(struct sorter *s, struct sorter_pair pair);
/* Starts or restarts the reading at the first pair. Call it only after the last sorter_add. */
enum err sorter_rewind(struct sorter *s);
/* Reads the last added pair of the next key, in the order of view_compare. The pair is valid until
 * the next call. Returns ERR_NOT_FOUND at the end. */
enum err sorter_next(struct sorter *s, struct sorter_pair *out);
/* Reads the pair with the same key that was added before the pair that was just read. Returns
 * ERR_NOT_FOUND if there is none. */
enum err sorter_next_older(struct sorter *s, struct sorter_pair *out);
unsigned sorter_percent_taken(const struct sorter *s);

#endif

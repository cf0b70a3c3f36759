/* bbolt_writer.h -- encodes a bbolt file (bbolt.h) from sorted pairs, as a stream of pages.
 *
 * Each tree is built from the leaves up. A page is encoded when it is full, and its first key is
 * passed to the level above, so memory holds one unfinished page for each level.
 *
 * The first two pages state the root page and the size of the file, which are known only at the
 * end. To stream a file, the caller therefore passes the same pairs twice: first to a writer that
 * only measures, and then to one that encodes.
 *
 * The file has no free list. bbolt builds one when it opens the file. This code does no I/O. */
#ifndef ETCD_FILES_BBOLT_WRITER_H
#define ETCD_FILES_BBOLT_WRITER_H

#include "base/bytes.h"

#define BBOLT_WRITER_PAGE_SIZE 4096u

struct bbolt_layout {
    uint64_t root;  /* the root page of the tree that lists the buckets */
    uint64_t pages; /* the size of the file, in pages */
};

struct bbolt_writer;

/* Returns a writer that only computes the layout. It reads the sizes of values, not their bytes. */
struct bbolt_writer *bbolt_writer_new_measuring(void);
/* Returns a writer that appends the file to *out. The caller may empty *out between calls. */
struct bbolt_writer *bbolt_writer_new(struct bbolt_layout layout, struct bytes *out);
void bbolt_writer_free(struct bbolt_writer *w); /* `w` may be NULL */

/* Adds a pair to the current bucket. Within a bucket, the keys must ascend strictly. */
void bbolt_writer_put(struct bbolt_writer *w, struct view key, struct view value);
/* Ends the current bucket, which may be empty, and gives it a name. The names must ascend. */
void bbolt_writer_end_bucket(struct bbolt_writer *w, const char *name);
/* Ends the file, after the last bucket. */
struct bbolt_layout bbolt_writer_finish(struct bbolt_writer *w);

#endif

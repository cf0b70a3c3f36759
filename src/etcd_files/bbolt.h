/* bbolt.h -- reads a file of bbolt, the B+tree in which etcd keeps its data.
 *
 *     page     u64 page number, u16 kind, u16 count of elements, u32 count of overflow pages
 *     meta     pages 0 and 1: u32 magic, u32 format, u32 page size, u32 flags, the root bucket,
 *              u64 page of the free list, u64 pages in use, u64 transaction, u64 FNV-1a of these
 *              fields. The page with the later transaction is current
 *     branch   for each element u32 distance to its key, u32 key size, u64 page; then the keys
 *     leaf     for each element u32 flags, u32 distance to its key, u32 key size, u32 value size;
 *              then each key with its value
 *     bucket   a tree, stored as a value in the root bucket: u64 root page, u64 counter. If the
 *              page is 0, an inline leaf follows
 *
 * Integers are little-endian. Only the meta pages have a checksum, so the reader validates every
 * size and offset. The file is read and not mapped, so the reader needs memory only for one page on
 * each level of the tree, and for one value.
 *
 * The first error is sticky, and functions return false after it. Check `err` to distinguish an
 * error from "not found". */
#ifndef ETCD_FILES_BBOLT_H
#define ETCD_FILES_BBOLT_H

#include "base/bytes.h"
#include "base/err.h"

/* A part of the file. */
struct bbolt_extent {
    uint64_t offset, size;
};

struct bbolt_bucket {
    uint64_t page;            /* the root page; 0: the bucket is inline, in `leaf` */
    struct bbolt_extent leaf; /* the inline leaf, which lies within a page of the root bucket */
};

struct bbolt {
    int fd;
    uint32_t page_size;
    uint64_t pages;      /* pages in use; the file may be longer */
    uint64_t pages_read; /* the number of pages read so far, by all calls */
    struct bbolt_bucket root;
    enum err err;   /* ERR_CORRUPT, ERR_FORMAT, ERR_IO, or the argument of bbolt_fail */
    struct why why; /* the cause of the error, without a full stop */
};

struct bbolt_pair {
    struct view key, value; /* valid only during the visitor's call */
    uint64_t value_offset;  /* the value's offset in the file */
};

/* Reads the meta pages of a file of `size` bytes, which must contain all pages in use. The caller
 * keeps ownership of `fd`. */
bool bbolt_init(struct bbolt *b, int fd, uint64_t size);
bool bbolt_find_bucket(struct bbolt *b, const char *name, struct bbolt_bucket *out);
bool bbolt_find(struct bbolt *b, struct bbolt_bucket bucket, struct view key, struct bbolt_extent *value);
/* bbolt_walk visits all pairs of a bucket in key order. A visitor that returns false must have
 * called bbolt_fail. */
typedef bool bbolt_visitor(void *context, const struct bbolt_pair *pair);
bool bbolt_walk(struct bbolt *b, struct bbolt_bucket bucket, bbolt_visitor *visit, void *context);
/* These functions take the name of a bucket, and treat a missing bucket as empty. bbolt_find_number
 * reads the value of `key` as a big-endian u64, and returns 0 if the key is missing. */
void bbolt_walk_named(struct bbolt *b, const char *bucket_name, bbolt_visitor *visit, void *context);
uint64_t bbolt_find_number(struct bbolt *b, const char *bucket_name, const char *key);
/* Reads `part` of the file into *out, replacing its content. */
bool bbolt_read(struct bbolt *b, struct bbolt_extent part, struct bytes *out);

/* These functions set b->err and b->why, and return false. bbolt_corrupt reports ERR_CORRUPT at the
 * file offset `offset`. */
bool bbolt_fail(struct bbolt *b, enum err err, const char *error);
bool bbolt_corrupt(struct bbolt *b, uint64_t offset, const char *error);

#endif

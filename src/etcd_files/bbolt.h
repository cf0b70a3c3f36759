/* bbolt.h -- reads a file of bbolt, the B+tree in which etcd keeps its data.
 *
 *     page       u64 its number, u16 kind, u16 count of elements, u32 further pages that it takes
 *     head       pages 0 and 1: u32 magic, u32 format, u32 page size, u32 flags, the root as a
 *                bucket, u64 page of the free list, u64 pages in use, u64 transaction, u64 FNV-1a
 *                of these. The one with the later transaction counts
 *     branch     for each element u32 distance to its key, u32 key size, u64 page; then the keys
 *     leaf       for each element u32 flags, u32 distance to its key, u32 key size, u32 value size;
 *                then each key with its value
 *     bucket     a tree. As a value in the root: u64 page, u64 counter; with page 0 a leaf follows
 *
 * Integers are little-endian. Only the heads have a checksum, so no number is trusted. The file is
 * read and not mapped: memory holds a page for each level, and one value.
 *
 * The first error is sticky. A function returns false after it; `err` tells that from "none". */
#ifndef STORE_IMPORT_BBOLT_H
#define STORE_IMPORT_BBOLT_H

#include "base/bytes.h"
#include "base/err.h"

/* A part of the file. */
struct bbolt_extent {
    uint64_t offset, size;
};

struct bbolt_bucket {
    uint64_t page;            /* of its root; 0: it is `leaf` */
    struct bbolt_extent leaf; /* within a page of the root bucket */
};

struct bbolt {
    int fd;
    uint32_t page_size;
    uint64_t pages;      /* in use; the file may be longer */
    uint64_t pages_read; /* by all walks */
    struct bbolt_bucket root;
    int err;          /* ERR_CORRUPT, ERR_FORMAT, ERR_IO, or that of bbolt_fail */
    struct why fault; /* without full stop */
};

struct bbolt_pair {
    struct view key, value; /* valid during the visit */
    uint64_t value_offset;  /* in the file */
};

/* Reads the heads of a file of `size` bytes, which must have all pages. The caller keeps `fd`. */
bool bbolt_init(struct bbolt *b, int fd, uint64_t size);
bool bbolt_find_bucket(struct bbolt *b, const char *name, struct bbolt_bucket *out);
bool bbolt_find(struct bbolt *b, struct bbolt_bucket bucket, struct view key, struct bbolt_extent *value);
/* Visits all pairs in the order of their keys. A visitor that fails has called bbolt_fail. */
typedef bool bbolt_visitor(void *context, const struct bbolt_pair *pair);
bool bbolt_walk(struct bbolt *b, struct bbolt_bucket bucket, bbolt_visitor *visit, void *context);
/* These treat a missing bucket as empty. A number is a big-endian u64, or 0 if it is missing. */
void bbolt_walk_named(struct bbolt *b, const char *bucket_name, bbolt_visitor *visit, void *context);
uint64_t bbolt_find_number(struct bbolt *b, const char *bucket_name, const char *key);
/* Replaces the content of *out by that part of the file. */
bool bbolt_read(struct bbolt *b, struct bbolt_extent part, struct bytes *out);

/* These set the error, and return false. */
bool bbolt_fail(struct bbolt *b, int err, const char *fault);
bool bbolt_corrupt(struct bbolt *b, uint64_t offset, const char *fault);

#endif

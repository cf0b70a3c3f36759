/* corrupt.h -- corrupts a closed store, as a failing disk would. Uses only LMDB. */
#ifndef STORE_CORRUPT_H
#define STORE_CORRUPT_H

#include <stddef.h>
#include <stdint.h>

/* Inverts bit `bit` of the record of `key` in the store at `path`, or a bit of its last byte if it
 * is shorter. Returns 0, or LMDB's error. */
int corrupt_record(const char *path, const char *key, size_t bit);
/* The same in store format 5, for the lease whose id has the 8 bytes of `key`. */
int corrupt_lease(const char *path, const char *key, size_t bit);
/* The same in store format 6, for the user of that name. */
int corrupt_user_record(const char *path, const char *name, size_t bit);
/* Replaces the record by another valid one, as a bug in raftd would: its hash is right, and the
 * store's hash fits the new content. */
int corrupt_value(const char *path, const char *key, const void *value, size_t size);
/* Adds `by` to the store's sum of hashes. */
int corrupt_sum(const char *path, uint64_t by);
/* Converts the store to format 1, which has no hashes. */
int corrupt_format(const char *path);
/* Inverts random bits of a file, on average one in `one_in`; `seed` determines which. Returns how
 * many, or -1. */
long corrupt_file(const char *path, uint64_t one_in, uint64_t seed);
/* Makes the first child of each branch page in an LMDB 0.9 file the same as the second. The store
 * may be open. Returns the number of changed pages, or -1. */
long corrupt_branches(const char *path);

#endif

/* export_pairs.h -- collects the key-value pairs of an etcd snapshot in any order, and returns them
 * sorted by bucket and key, as often as needed. The values stay in files until they are read.
 *
 * The first error is sticky, and is described in `why`. */
#ifndef ETCD_FILES_EXPORT_PAIRS_H
#define ETCD_FILES_EXPORT_PAIRS_H

#include "base/err.h"
#include "etcd_files/buckets.h"
#include "etcd_files/sorter.h"
#include "store/disk/dump_file.h"
#include "store/disk/mapped_file.h"

/* The snapshot's buckets (buckets.h), in the order of their names. */
enum export_bucket {
    EXPORT_AUTH,
    EXPORT_ROLES,
    EXPORT_USERS,
    EXPORT_KEYS,
    EXPORT_LEASES,
    EXPORT_META,
    EXPORT_EXTRA,
    EXPORT_BUCKETS
};
const char *export_bucket_name(enum export_bucket bucket);

struct export_pairs {
    enum err err;
    struct why why;
    uint64_t fingerprint; /* the hash of the pairs added so far (see buckets.h) */

    /* Private: */
    const char *scratch;
    /* The dump file of the backup that is being exported. The keys and values are read from this
     * file. If this field is NULL, they are copied to the file `values` instead. */
    struct dump_file *dump;
    struct mapped_file mapped_dump; /* it saves a quarter of the time for small values */
    struct dump_file *values;       /* a temporary file */
    struct bytes unwritten;         /* bytes for `values` that are not written yet */
    struct sorter *sorter;
    struct bytes sorted_key, read, encoded;
};

/* Initializes *p. `scratch` is the path prefix for temporary files. `dump` is the backup's file, or
 * NULL if the backup is not a dump file. Call export_pairs_clear even on error. */
void export_pairs_init(struct export_pairs *p, const char *scratch, struct dump_file *dump);
void export_pairs_clear(struct export_pairs *p);

/* Adds a pair whose key is the concatenation of `prefix` and `key`. It replaces an earlier pair
 * with the same key. */
void export_pairs_add(struct export_pairs *p, enum export_bucket bucket, const char *prefix, struct view key,
                      struct view value);
/* Adds a pair to the bucket "key". If p->dump is set, that file must contain kv->key, followed by
 * kv->value, and `dump_end` is the offset at which that value ends. */
void export_pairs_add_key(struct export_pairs *p, struct view revision, const struct bucket_key_value *kv,
                          uint64_t dump_end);

/* Starts or restarts reading at the first pair. No pairs may be added afterwards. */
void export_pairs_rewind(struct export_pairs *p);
struct export_pair {
    enum export_bucket bucket;
    struct view key, value; /* valid until the next call */
};
enum export_detail { EXPORT_SIZES, EXPORT_VALUES };
/* Reads the next pair. With EXPORT_SIZES, out->value has the correct size but no data. Returns
 * false at the end, or after an error. */
bool export_pairs_next(struct export_pairs *p, enum export_detail detail, struct export_pair *out);

#endif

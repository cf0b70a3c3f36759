/* kv_count.h -- counts the keys of a range without reading their values. The range must not be a
 * single key. The functions work on any implementation of struct kv_tables, and pass on its
 * errors. */
#ifndef STORE_KV_KV_COUNT_H
#define STORE_KV_KV_COUNT_H

#include <stdint.h>

#include "base/err.h"
#include "store/kv/kv_tables.h"
#include "wire/history.h"

/* The number of keys that a range has as of a revision. */
struct key_count {
    raft_index revision;
    uint64_t keys;
};

enum err kv_count_live(const struct kv_tables *tables, struct key_span keys, uint64_t *out);
/* Updates *count to the number of keys as of `revision`, which may be earlier or later than
 * count->revision. It reads the history rows between the two revisions, so the tables must still
 * have those rows. */
enum err kv_count_move(const struct kv_tables *tables, struct key_span keys, raft_index revision,
                       struct key_count *count);

#endif

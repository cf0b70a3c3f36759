/* kv_next_change.h -- finds the first change of one key after a revision. The old record of that
 * history row is the key as of the revision. */
#ifndef STORE_KV_HISTORY_KV_NEXT_CHANGE_H
#define STORE_KV_HISTORY_KV_NEXT_CHANGE_H

#include "base/err.h"
#include "store/kv/kv_tables.h"
#include "wire/history.h"
#include "wire/record.h"

struct change_search {
    struct view key;
    raft_index revision; /* it must not be compacted */
    /* The key's current record, or NULL if the key is deleted. Without it, the search scans all
     * rows up to the change. */
    const struct record *live;
};

/* Returns ERR_NOT_FOUND if the key has not changed, and passes on the errors of `rows`.
 *
 * *unscanned is the first row that the search has not ruled out. Initially it must be the beginning
 * of the next revision. A search that has exhausted its budget can be repeated with the same
 * *unscanned, and then continues there. */
enum err kv_next_change(const struct kv_rows *rows, const struct change_search *search,
                        struct history_position *unscanned, struct history_row *out);

#endif

/* catch_up.h -- a catch-up batch: the part of the store's history that some lagging watches need
 * next.
 *
 * Each of these watches is a "reader" of the batch. The history has one row for each change of a
 * key. One scan of the rows serves all readers, regardless of their number. The event loop requests
 * the batch (api_common/feed.h), and another thread fills it (store/kv/history/kv_catch_up.h). */
#ifndef WIRE_CATCH_UP_H
#define WIRE_CATCH_UP_H

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "raft/raft.h"
#include "wire/changes.h"
#include "wire/history.h"

struct watched_keys {
    struct view prefix;   /* all watched keys begin with this prefix */
    struct key_span span; /* KEY_SPAN_ALL, or a range within the prefix */
};

static inline bool watched_keys_have(const struct watched_keys *keys, struct view key)
{
    return view_starts_with(key, keys->prefix) && key_span_has(keys->span, key);
}

struct catch_up_reader {
    struct watched_keys keys;
    /* The reader has received all changes before this position. */
    struct history_position from;
    /* Set by the scan: the position of the first change that the reader needs, or HISTORY_END if
     * the scan has found none. */
    struct history_position first_change;
};

struct catch_up_batch {
    /* The following fields are the request, which the event loop sets. */
    struct catch_up_reader *readers;
    size_t reader_count;
    /* The position at which the scan starts. A reader whose `from` is earlier gets nothing. */
    struct history_position begin;
    /* The scan can run only once the store has committed the entry at this index to LMDB. */
    raft_index needed;
    /* True to also read the record that each change has replaced. */
    bool with_previous;
    uint64_t rows_max, bytes_max; /* the scan ends when it reaches either limit */

    /* The remaining fields are the result, which the scan sets. */
    /* The oldest revision whose changes are still in the history (metadata.first). If `begin`
     * precedes that revision, `list` is NULL. */
    raft_index first;
    struct changes *list; /* the changes, with complete values; NULL: nothing was read */
    /* The list has every change that the readers need before this position. */
    struct history_position end;
    bool is_at_end; /* true if the store has no row at or after `end` */
};

#endif

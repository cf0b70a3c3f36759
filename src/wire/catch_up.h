/* catch_up.h -- a part of the store's history, with the changes that some watches need next.
 *
 * One walk over the rows serves all readers of a catch-up batch, however many they are. The feed
 * orders it (api_common/feed.h), and another thread fills it (store/kv/history/kv_catch_up.h). */
#ifndef WIRE_CATCH_UP_H
#define WIRE_CATCH_UP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "raft/raft.h"
#include "wire/changes.h"
#include "wire/history.h"

struct watched_keys {
    struct view prefix;   /* all of them have it */
    struct key_span span; /* KEY_SPAN_ALL, or a part of the prefix */
};

static inline bool watched_keys_have(const struct watched_keys *keys, struct view key)
{
    return view_starts_with(key, keys->prefix) && key_span_has(keys->span, key);
}

struct catch_up_reader {
    struct watched_keys keys;
    struct history_place from;         /* it has had the changes before this place */
    struct history_place first_change; /* set by the walk: that it needs; or HISTORY_END */
};

struct catch_up_batch {
    /* The order. */
    struct catch_up_reader *readers;
    size_t reader_count;
    struct history_place begin; /* a reader that is before it gets nothing */
    raft_index needed;          /* the store must have published this entry */
    bool with_previous;
    uint64_t rows_max, bytes_max; /* it ends when it has reached one of them */

    /* The result. */
    raft_index first;         /* metadata.first; if `begin` is before that, there is no list */
    struct changes *list;     /* with whole values; NULL: nothing was read */
    struct history_place end; /* the list has all that the readers need before this place */
    bool is_at_present;       /* the store has no row from `end` on */
};

#endif

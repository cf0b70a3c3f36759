/* kv_bookmarks.h -- a cache of the state that a paginated read leaves for its next page. Private to
 * store/.
 *
 * A range bookmark (kv_range.h) records how many keys the range had at a revision, or which of its
 * keys later history rows have changed, or both. It depends on neither the user nor a filter. A
 * history bookmark (kv_pages.h) holds a cursor, or the result of a search by time. None of this
 * becomes false later, so writes need not invalidate bookmarks. New bookmarks evict the oldest
 * ones. Any thread may call these functions, and their lock is a leaf lock. */
#ifndef STORE_KV_KV_BOOKMARKS_H
#define STORE_KV_KV_BOOKMARKS_H

#include <stdbool.h>

#include "store/kv/history/kv_history.h"
#include "store/kv/history/kv_past.h"
#include "store/kv/kv_count.h"
#include "wire/metadata.h"

/* Identifies the state of the store that a read transaction sees. */
struct kv_version {
    unsigned file; /* changes when a snapshot replaces the store; 0: not known */
    raft_index store_revision;
};
struct kv_version kv_version_of(const struct kv_read_txn *t);
/* Returns whether a cursor's knowledge of the history rows in the state `before` is still valid in
 * the state `after`. */
bool kv_version_has_same_rows(struct kv_version before, struct kv_version after);

struct bookmark {
    struct key_count count;
    bool is_counted; /* false: only count.revision is set */
    struct kv_version made_in;
    /* If the range is the remainder of a listing: the cursor that reads it, as of
     * count.revision. */
    struct kv_past *cursor;
    bool descends;

    /* A history bookmark has only `made_in` and one of the following fields. */
    struct kv_replay *replay; /* a suspended cursor */
    struct time_search search;
};

struct kv_bookmarks;
struct kv_bookmarks *kv_bookmarks_new(void);
void kv_bookmarks_free(struct kv_bookmarks *all); /* `all` may be NULL */

/* Adds a range bookmark, and takes ownership of its cursor. A bookmark without a cursor replaces
 * other such bookmarks for the same keys. */
void kv_bookmarks_add(struct kv_bookmarks *all, struct key_span keys, struct bookmark b);
/* Finds the bookmark for exactly these keys whose revision is nearest to `revision`, among those
 * that can be read with this `file` and `metadata`. If it has a cursor, the bookmark is removed,
 * and the caller owns the cursor. */
bool kv_bookmarks_take(struct kv_bookmarks *all, struct key_span keys, raft_index revision, unsigned file,
                       const struct metadata *metadata, struct bookmark *out);

/* Adds a history bookmark, replacing any with the same name. `all` must not contain range
 * bookmarks. */
void kv_bookmarks_add_named(struct kv_bookmarks *all, struct view name, struct bookmark b);
/* Removes and returns the bookmark `name`. The caller owns its cursor. The result is all zeros if
 * there is no such bookmark that is valid in `version`. */
struct bookmark kv_bookmarks_take_named(struct kv_bookmarks *all, struct view name, struct kv_version version);

#endif

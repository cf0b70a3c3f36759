/* kv_bookmarks.h -- a cache of the state that a paginated read leaves for its next page. Private to
 * store/.
 *
 * A bookmark is one item in the cache. There are two kinds:
 * - A range bookmark (kv_range.h) describes a key range as of one revision. It holds the number of
 *   keys, or a cursor that knows which keys have changed since that revision, or both. It does not
 *   depend on the user or on a filter.
 * - A history bookmark (kv_pages.h) holds a cursor over changes, or the result of a search by time.
 *
 * A bookmark describes a fixed revision, so later writes do not invalidate it. New bookmarks evict
 * the oldest ones. Any thread may call these functions, which take no other lock while they hold
 * their own. */
#ifndef STORE_KV_KV_BOOKMARKS_H
#define STORE_KV_KV_BOOKMARKS_H

#include "store/kv/history/kv_history.h"
#include "store/kv/history/kv_past.h"
#include "store/kv/kv_count.h"
#include "wire/metadata.h"

/* Identifies the state of the store that a read transaction sees. */
struct kv_version {
    /* A number for the store's file, which changes when a snapshot replaces the store. 0 means that
     * it is not known. */
    unsigned file;
    raft_index store_revision;
};
struct kv_version kv_version_of(const struct kv_read_txn *t);
/* Returns whether the history rows of the state `before` are unchanged in the state `after`, so
 * that a cursor over them can continue. */
bool kv_version_has_same_rows(struct kv_version before, struct kv_version after);

struct bookmark {
    struct key_count count;
    bool is_counted; /* false if count.keys is unknown, so that only count.revision is set */
    struct kv_version made_in;
    /* The cursor that reads the range as of count.revision. It is set only if the range is the
     * unread remainder of a listing. */
    struct kv_past *cursor;
    bool descends;

    /* A history bookmark uses only `made_in` and one of the following fields. */
    struct kv_replay *replay; /* a suspended cursor over the history's changes */
    struct time_search search;
};

struct kv_bookmarks;
struct kv_bookmarks *kv_bookmarks_new(void);
void kv_bookmarks_free(struct kv_bookmarks *all); /* `all` may be NULL */

/* Adds a range bookmark, and takes ownership of its cursor. If the bookmark has no cursor, it
 * replaces any other bookmark without a cursor for the same keys. */
void kv_bookmarks_add(struct kv_bookmarks *all, struct key_span keys, struct bookmark b);
/* Finds a range bookmark for exactly these keys. `file` (as in struct kv_version) and `metadata`
 * describe the current store, and bookmarks that are invalid in it are ignored. If there are
 * several, the one whose revision is nearest to `revision` is chosen. If the bookmark has a cursor,
 * the bookmark is removed, and the caller owns the cursor. */
bool kv_bookmarks_take(struct kv_bookmarks *all, struct key_span keys, raft_index revision, unsigned file,
                       const struct metadata *metadata, struct bookmark *out);

/* Adds a history bookmark, replacing any with the same name. The cache `all` must be one that holds
 * only history bookmarks. */
void kv_bookmarks_add_named(struct kv_bookmarks *all, struct view name, struct bookmark b);
/* Removes and returns the bookmark `name`. The caller owns its cursor. The result is all zeros if
 * there is no such bookmark that is valid in `version`. */
struct bookmark kv_bookmarks_take_named(struct kv_bookmarks *all, struct view name, struct kv_version version);

#endif

/* kv_bookmarks.h -- what reads in pages leave for later ones. Private to store/.
 *
 * The bookmark of a range (kv_range.h) says how many keys it had at a revision, or which of them
 * later rows have changed, or both; it depends on neither user nor filter. That of the history
 * (kv_pages.h) has a cursor, or the result of a search for a time. All of this stays true, so
 * nothing has to be told of a write. The oldest bookmarks give way to new ones. Any thread may call
 * these functions; their lock is a leaf. */
#ifndef STORE_KV_KV_BOOKMARKS_H
#define STORE_KV_KV_BOOKMARKS_H

#include <stdbool.h>

#include "store/kv/history/kv_history.h"
#include "store/kv/history/kv_past.h"
#include "store/kv/kv_count.h"
#include "wire/metadata.h"

/* One state of the store, as a read transaction has it. */
struct kv_version {
    unsigned file; /* changes when a snapshot replaces the store; 0: not known */
    raft_index store_revision;
};
struct kv_version kv_version_of(const struct kv_read_txn *t);
/* Whether what a cursor has noted of the rows in one state holds in the other. */
bool kv_version_has_same_rows(struct kv_version before, struct kv_version after);

struct bookmark {
    struct key_count count;
    bool is_counted; /* false: `count` has only the revision */
    struct kv_version made_in;
    /* If the range is the rest of a list: the cursor at count.revision that is to read it. */
    struct kv_past *cursor;
    bool descends;

    /* One of the history has only made_in, and one of these. */
    struct kv_replay *replay; /* suspended */
    struct time_search search;
};

struct kv_bookmarks;
struct kv_bookmarks *kv_bookmarks_new(void);
void kv_bookmarks_free(struct kv_bookmarks *all); /* NULL is fine */

/* Takes over the cursor. One without a cursor replaces others of its kind for these keys. */
void kv_bookmarks_add(struct kv_bookmarks *all, struct key_span keys, struct bookmark b);
/* Of those for exactly these keys whose revision can be read in that file with that metadata, finds
 * the nearest to `revision`. If it has a cursor it is removed, and the caller owns the cursor. */
bool kv_bookmarks_take(struct kv_bookmarks *all, struct key_span keys, raft_index revision, unsigned file,
                       const struct metadata *metadata, struct bookmark *out);

/* For the history, in a list that has no bookmarks of ranges. It replaces one of that name. */
void kv_bookmarks_add_named(struct kv_bookmarks *all, struct view name, struct bookmark b);
/* Removes it, and the caller owns its cursor. All zero: there is none that holds in `version`. */
struct bookmark kv_bookmarks_take_named(struct kv_bookmarks *all, struct view name, struct kv_version version);

#endif

/* kv_bookmarks.h -- what reads of ranges (kv_range.h) leave for later ones. Private to store/.
 *
 * A bookmark says how many keys a range had at a revision, or which of them later rows have
 * changed, or both. That stays true, so nothing has to be told of a write; and it depends on
 * neither user nor filter. The oldest bookmarks give way to new ones. Any thread may call these
 * functions; their lock is a leaf. */
#ifndef STORE_KV_KV_BOOKMARKS_H
#define STORE_KV_KV_BOOKMARKS_H

#include <stdbool.h>

#include "store/kv/kv_count.h"
#include "store/kv/kv_past.h"
#include "wire/metadata.h"

/* One state of the store, as a read transaction has it. */
struct kv_version {
    unsigned file; /* changes when a snapshot replaces the store; 0: not known */
    raft_index store_revision;
};

struct bookmark {
    struct key_count count;
    bool is_counted; /* false: `count` has only the revision */
    struct kv_version made_in;
    /* If the range is the rest of a list: the cursor at count.revision that is to read it. */
    struct kv_past *cursor;
    bool descends;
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

#endif

/* kv_range.h -- reads the keys of a range as of one revision, in either order, and can count them.
 * A range can continue in a later read transaction, so a slow reader does not pin old pages.
 *
 * A range with `is_in_parts` that is closed before its end leaves its count and its cursor in a
 * cache, as a "bookmark" (kv_bookmarks.h). If a later range requests the remainder, as the next
 * page of a listing does, it need not count the keys or scan the same history rows again. A whole
 * listing therefore takes time in proportion to its length. Bookmarks describe only published
 * revisions, so a range with an overlay (kv_overlay.h) adds that overlay's growth to their counts.
 *
 * The errors are ERR_CORRUPT, and ERR_TIMEOUT if the budget (a limit on work and time,
 * base/budget.h) is exhausted. After ERR_TIMEOUT the range can continue with another budget. Only
 * one thread at a time may use a range, and nothing else may use its transaction. */
#ifndef STORE_KV_KV_RANGE_H
#define STORE_KV_KV_RANGE_H

#include <stdint.h>

#include "base/budget.h"
#include "base/err.h"
#include "store/kv/kv_overlay.h"
#include "store/kv/kv_store.h"
#include "wire/history.h"

struct kv_range_query {
    struct key_span keys; /* for a single key, the three flags below must be false */
    raft_index revision;  /* must not be compacted */
    /* Required if `revision` is above the store's revision in the transaction. The overlay must
     * have these keys, must be able to serve the revision, and must outlive the range. */
    struct kv_overlay *overlay;
    bool descends;
    /* True to count the keys when the range is opened. That scans all of them, unless a bookmark
     * has the count. */
    bool is_counted;
    /* True if the range is one page of a listing, or if its reader may pause to wait for a client.
     * The range then uses little memory, and uses bookmarks. */
    bool is_in_parts;
    bool omits_values; /* true to return empty values, which saves their expansion */
};

struct kv_range;
enum err kv_range_open(struct kv_read_txn *t, struct budget *budget, const struct kv_range_query *query,
                       struct kv_range **out);
/* Returns the total number of keys in a range that was opened with is_counted. */
uint64_t kv_range_count(const struct kv_range *r);
/* Reads the next key, like kv_past_next, but with its plain value. */
enum err kv_range_next(struct kv_range *r, struct record *out);
/* Skips the keys that are less than `key`. The range must be ascending and not counted. The record
 * that was read last remains valid. */
void kv_range_seek(struct kv_range *r, struct view key);

/* These functions implement lookahead. kv_range_mark remembers the current position, and
 * kv_range_return goes back to it. In between, kv_range_skim works like kv_range_next, but does not
 * verify the record, and returns only the size of its value. */
void kv_range_mark(struct kv_range *r);
enum err kv_range_skim(struct kv_range *r, struct record *out);
void kv_range_return(struct kv_range *r);

/* Frees the value of the last record if it is large. Call it before waiting for a client. */
void kv_range_pause(struct kv_range *r);
/* Returns whether the range can continue in `t`, which must not be older than the range's current
 * transaction. */
bool kv_range_can_move(const struct kv_range *r, const struct kv_read_txn *t);
/* Makes the range continue with `budget` in `t`, which may be its current transaction. The previous
 * transaction may already have been closed. */
void kv_range_move(struct kv_range *r, struct kv_read_txn *t, struct budget *budget);
void kv_range_close(struct kv_range *r); /* `r` may be NULL; no open transaction is needed */

#endif

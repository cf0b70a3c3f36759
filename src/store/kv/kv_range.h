/* kv_range.h -- reads the keys of a range as of one revision, in either order, and can count them.
 * It can go on in a later read transaction, so a slow reader keeps no old pages.
 *
 * A range in parts that is closed before its end leaves a bookmark in the store. If the next one
 * asks for the rest, as the next page of a list does, it neither counts its keys nor walks the same
 * rows of the history again. So a whole list takes time in proportion to its length.
 *
 * Errors: ERR_CORRUPT, and ERR_TIMEOUT if the budget allows no more. After the latter it can go on
 * with another budget. One thread at a time may use it, and nothing else its transaction. */
#ifndef STORE_KV_KV_RANGE_H
#define STORE_KV_KV_RANGE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/budget.h"
#include "store/kv/kv_store.h"
#include "wire/history.h"

struct kv_range_query {
    struct key_span keys; /* a single key only without the three flags */
    raft_index revision;  /* for which metadata_can_show holds in the transaction */
    bool descends;
    bool is_counted; /* when it opens; without a bookmark that passes over all its keys */
    /* It is a page of a list, or may wait for a client: it takes little memory, and uses
     * bookmarks. */
    bool is_in_parts;
};

/* Whether a change that is not committed is known to be of one of these keys. If none is, a read
 * transaction that begins after this call shows them as they are at *as_of, or later. */
bool kv_range_is_changing(struct kv_store *s, struct key_span keys, struct kv_as_of *as_of);

struct kv_range;
int kv_range_open(struct kv_read_txn *t, struct budget *budget, const struct kv_range_query *query,
                  struct kv_range **out);
uint64_t kv_range_count(const struct kv_range *r);         /* of all keys of one that is counted */
int kv_range_next(struct kv_range *r, struct record *out); /* as kv_past_next */
/* For one that ascends and is not counted: passes over the keys that are less than `key`. The last
 * record stays valid. */
void kv_range_seek(struct kv_range *r, struct view key);

/* To look ahead: kv_range_return goes back to the place of kv_range_mark. Between the two,
 * kv_range_skim is as kv_range_next, but does not verify the record, and so need not read its
 * value. */
void kv_range_mark(struct kv_range *r);
int kv_range_skim(struct kv_range *r, struct record *out);
void kv_range_return(struct kv_range *r);

/* Whether it can go on in that transaction, which is not older than its own. */
bool kv_range_can_move(const struct kv_range *r, const struct kv_read_txn *t);
/* Goes on there, or in its own transaction, with that budget. The former one may be closed
 * before. */
void kv_range_move(struct kv_range *r, struct kv_read_txn *t, struct budget *budget);
void kv_range_close(struct kv_range *r); /* NULL is fine; it needs no transaction */

#endif

/* kv_overlay.h -- lets a read of several keys see unpublished changes, so that it needs no commit.
 * A commit writes every changed page and flushes twice, and each lock, election and queue of etcd's
 * clients reads a range that it has just written.
 *
 * An overlay is a private copy of the recent changes (kv_recent.h) of the keys that a read needs.
 * Its lookups merge them with the records of a read transaction. The result is exact:
 *
 * 1. The copy is made under the table's lock. Let P be the published index at that moment, and U
 *    the index up to which the table has all changes. For each of the keys that changed in P+1..U,
 *    the copy has the last such change.
 * 2. The read transaction begins afterwards, so it shows an index T >= P. If T < U, a key without a
 *    copied change is the same at T and at U, and the copy has each other key as of U. If T >= U,
 *    the transaction needs no overlay. Both also hold for any later transaction.
 * 3. The keys are the same at all revisions from the last copied change to U, so the overlay serves
 *    each of them. It cannot serve an earlier revision, since the history rows after T are missing.
 *
 * Only one thread at a time may use an overlay. */
#ifndef STORE_KV_KV_OVERLAY_H
#define STORE_KV_KV_OVERLAY_H

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "store/kv/kv_store.h"
#include "store/kv/kv_tables.h"
#include "wire/history.h"

struct kv_overlay;

/* Copies the unpublished changes of the keys in `spans`. Returns NULL if they exceed
 * KV_OVERLAY_BYTES_MAX. Open the read transaction after this call. */
struct kv_overlay *kv_overlay_new(struct kv_store *s, const struct key_span *spans, size_t count);
void kv_overlay_free(struct kv_overlay *o); /* `o` may be NULL */

/* Returns the entry U, and the store's revision after it. That revision may be too low if it is
 * already published. */
struct kv_as_of kv_overlay_as_of(const struct kv_overlay *o);
/* Returns the oldest revision that the overlay can serve, or 0 if it has no changes. */
raft_index kv_overlay_last_change(const struct kv_overlay *o);

/* Returns tables that show the overlay's keys as of U. They find no leases, and their history is
 * that of `published`. The store's revision in `published` must be below that of the overlay. The
 * result is valid until the next call. */
const struct kv_tables *kv_overlay_tables(struct kv_overlay *o, const struct kv_tables *published);
/* Works like kv_read_txn_run, as of U or the transaction's index, whichever is later. The steps may
 * read only the overlay's keys, and only revisions that it can serve. */
enum err kv_overlay_run(struct kv_overlay *o, struct kv_read_txn *t, struct view steps, struct budget *budget,
                        struct bytes *output, struct command_result *result);

/* kv_overlay_compare determines which changes add a key to the transaction's keys, and which remove
 * one. It passes on the errors of the lookups. Afterwards kv_overlay_growth returns the net number
 * of keys that the changes add within `keys`. */
enum err kv_overlay_compare(struct kv_overlay *o, struct kv_read_txn *t, struct budget *budget);
int64_t kv_overlay_growth(const struct kv_overlay *o, struct key_span keys);

/* Returns the full TTL of the record's lease, if the overlay has the record and the grant of that
 * lease was unpublished. Otherwise it returns 0, and the read transaction has the lease. */
uint64_t kv_overlay_lease_ttl(const struct kv_overlay *o, const struct record *r);

#endif

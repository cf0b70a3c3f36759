/* kv_recent.h -- the changes of the store's open transaction, in key order, so that reads see them
 * before the LMDB commit. A read of one key looks it up, and a range copies its part
 * (kv_overlay.h).
 *
 * The table holds the last change of each key since the last LMDB commit. It has the changes of all
 * entries up to the index that kv_recent_upto returns, and that index never decreases. Each log
 * entry is added only once. If an error rolls back the transaction, clients may already have read
 * its changes. To keep those changes visible, the table retains them until the entries are applied
 * again.
 *
 * The table cannot hold the changes of a bulk write or of a restore, and its memory is limited.
 * After an entry that does not fit, the table accepts no more changes until that entry has been
 * published.
 *
 * Any thread may call these functions, which take no other lock while they hold their own. */
#ifndef STORE_KV_KV_RECENT_H
#define STORE_KV_KV_RECENT_H

#include <stddef.h>

#include "base/bytes.h"
#include "raft/raft.h"
#include "store/kv/kv_store.h"
#include "wire/changes.h"
#include "wire/entry.h"
#include "wire/history.h"
#include "wire/record.h"

struct kv_recent;

/* Returns the store's table of recent changes. */
struct kv_recent *kv_store_recent(struct kv_store *s);
/* Returns an empty table. `committed` is the index of the last published entry. */
struct kv_recent *kv_recent_new(raft_index committed);
void kv_recent_free(struct kv_recent *r); /* `r` may be NULL */

/* Copies as many changes as possible into the table, starting at the byte `offset` of the change
 * list. `entries` are the log entries that made the changes, from the index changes->first on.
 * Returns the index up to which the table now has all changes. */
raft_index kv_recent_add(struct kv_recent *r, struct entry *const *entries, const struct changes *changes,
                         size_t offset);
/* Records that read transactions which begin after this call show everything up to `index`. */
void kv_recent_committed(struct kv_recent *r, raft_index index);
/* Empties the table after a snapshot has replaced the store. Read transactions that begin after
 * this call show everything up to `index`. */
void kv_recent_restart(struct kv_recent *r, raft_index index);
raft_index kv_recent_upto(struct kv_recent *r);
/* Returns how recent the table is. In the result, `applied` is the index up to which the table has
 * all changes, and `store_revision` is the latest revision that the table knows of. */
struct kv_as_of kv_recent_as_of(struct kv_recent *r);

/* Looks up a key, and appends its value to *value. out->revision is 0 if the key was deleted.
 * Returns false if the key is not in the table, in which case a read transaction that begins after
 * this call shows its current value. Always sets *as_of. */
bool kv_recent_find(struct kv_recent *r, struct record_name name, struct bytes *value, struct record *out,
                    struct kv_as_of *as_of);

/* The changes that the table had for some keys at one moment. */
struct kv_recent_copy {
    /* The records in key order, to be read with record_take. A deleted key has the revision 0. If
     * the table has the lease of a key, the record of that lease follows the key's record. */
    struct bytes records;
    size_t keys;            /* the number of those records that are not leases */
    raft_index last_change; /* the revision of the newest of these changes; 0: there is none */
    struct kv_as_of as_of;
};
/* Copies the changes of the keys in `spans`, which must be sorted by their first key, and may
 * overlap. *out must be all zeros except for records.limit. If the changes exceed that limit,
 * records.overflow is set, and the copy is useless. */
void kv_recent_copy(struct kv_recent *r, const struct key_span *spans, size_t count, struct kv_recent_copy *out);

#endif

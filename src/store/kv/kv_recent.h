/* kv_recent.h -- changes of the store's open transaction, by key, so that reads of single keys see
 * them before the commit.
 *
 * It lists the last change of each key since the last commit, up to the entry kv_recent_upto, which
 * never decreases. Entries are listed once: after an error has rolled back the transaction they
 * stay in the list until they are applied again, so that a value that a client has read stays
 * visible. A change that cannot be listed (a bulk write, a restore, too much memory) ends the list
 * until it is committed.
 *
 * Any thread may call these functions; its lock is a leaf. */
#ifndef STORE_KV_KV_RECENT_H
#define STORE_KV_KV_RECENT_H

#include <stdbool.h>
#include <stddef.h>

#include "base/bytes.h"
#include "raft/raft.h"
#include "wire/changes.h"
#include "wire/entry.h"
#include "wire/history.h"
#include "wire/record.h"

struct kv_as_of;
struct kv_recent;
struct kv_store;

struct kv_recent *kv_store_recent(struct kv_store *s); /* that of the store */
struct kv_recent *kv_recent_new(raft_index committed); /* index of the last committed entry */
void kv_recent_free(struct kv_recent *r);              /* NULL is fine */

/* Copies the changes, from `offset` of their list on, as far as they can be listed. entries[0] is
 * the entry changes->first. Returns kv_recent_upto. */
raft_index kv_recent_add(struct kv_recent *r, struct entry *const *entries, const struct changes *changes,
                         size_t offset);
/* Read transactions that begin after this call show everything up to `index`. */
void kv_recent_committed(struct kv_recent *r, raft_index index);
/* The same, after the store was replaced by a snapshot. */
void kv_recent_restart(struct kv_recent *r, raft_index index);
raft_index kv_recent_upto(struct kv_recent *r);
/* kv_recent_upto, and the store's revision as far as the list knows it. */
struct kv_as_of kv_recent_as_of(struct kv_recent *r);

/* Finds the key, and appends its value to *value; out->revision is 0 if it was deleted. False: a
 * read transaction that begins after this call shows the current value. Sets *as_of in any case. */
bool kv_recent_find(struct kv_recent *r, struct record_name name, struct bytes *value, struct record *out,
                    struct kv_as_of *as_of);
/* Whether a listed change is of one of these keys. Sets *as_of in any case. */
bool kv_recent_touches(struct kv_recent *r, struct key_span keys, struct kv_as_of *as_of);

#endif

/* changes.h -- a change list: the keys that consecutive entries have set or deleted, in order. The
 * applier produces a list for each batch of entries. The lists serve watches, requests that wait
 * for a key to change, TTL expiry, and reads of changes that are not published yet.
 *
 * The list stores the key of each change, the previous value, and about 20 further bytes.
 * Consecutive changes with the same origin share one copy of it. The list does not copy the new
 * value, but refers to it in the log entry. One thread fills a list. After that, only two fields
 * change: the atomic reference count, and the index in `search`, which only one thread may use.
 *
 * Values are in their stored form, and may be compressed (compression.h). */
#ifndef WIRE_CHANGES_H
#define WIRE_CHANGES_H

#include <stdatomic.h>

#include "base/bytes.h"
#include "raft/raft.h"
#include "wire/entry.h"
#include "wire/origin.h"
#include "wire/record.h"

enum key_event { KEY_SET, KEY_DELETED, KEY_EXPIRED };

/* The grant of the lease to which a change attaches its key. The history has no leases, so this is
 * how a watch learns of them. */
struct lease_grant {
    raft_index revision; /* the revision of the lease's record; 0: the grant is unknown */
    uint64_t ttl_ms;
    struct view owner; /* at most ORIGIN_TEXT_MAX bytes */
};

/* Returns the grant that a lease's record describes. Its owner points into the record. */
struct lease_grant lease_grant_of(const struct record *lease);

struct key_change {
    enum key_event kind;
    bool had_ttl; /* true if the key had a TTL before the change */
    /* True if the key has a TTL, which the change does not restart. `previous` is then present. */
    bool keeps_deadline;
    /* True if the change does not advance the store's revision. This applies only to changes of
     * leases. */
    bool keeps_revision;
    /* The new record. For a deletion, only its key and revision are set. changes_next sets the size
     * of record.value, but the data is valid only after changes_find_value. */
    struct record record;
    /* The offset of the new value within the log entry. It is 0 if the entry does not contain the
     * value, in which case the list holds a copy and record.value is already valid. */
    uint64_t value_at;
    /* The position of this change among the changes of its revision, counted from 0. Changes of
     * leases are not counted. */
    uint64_t number;
    /* The record before the change. Its revision is 0 if the key did not exist, or if
     * `lacks_previous` is true. */
    struct record previous;
    bool lacks_previous; /* true if a previous record existed, but the list omits it */
    struct origin origin;
    struct lease_grant grant; /* all zeros unless record.lease is set */
};

/* An index of a long change list by key. It lets a reader that wants only a few keys skip the other
 * changes (changes_skip). */
struct changes_search {
    /* The bytes of the list that readers have scanned without finding their keys, in total. The
     * index is built only once these wasted scans have cost about as much as building it. */
    uint64_t skipped_bytes;
    /* The offsets of the changes in the list, as uint32_t. The list is indexed in groups of
     * CHANGES_INDEX_RUN consecutive changes, and the offsets of each group are sorted by key. */
    struct bytes index;
    size_t indexed_bytes; /* bytes at the start of the list that are indexed so far */
};

/* Numbers of changes, for metrics. Expiry counts as a deletion or a revocation. */
struct change_counts {
    uint64_t puts, deletes, leases_granted, leases_revoked;
    uint64_t of_leased_keys; /* the changes that may attach a key to a lease, or detach it */
};

struct changes {
    atomic_uint refs;
    bool has_ttl;              /* true if any changed key had or has a TTL */
    raft_index first, last;    /* the indexes of the entries that the list covers */
    raft_index store_revision; /* the store's revision after these entries; 0: unknown */
    /* The index of the last entry whose changes are missing from the list, in whole or in part, or
     * 0 if the list is complete. Changes are missing if an entry completes a restore, or if the
     * list has reached CHANGES_BYTES_MAX. */
    raft_index unlisted;
    struct change_counts counts; /* including the changes that are missing from the list */
    /* The encoded changes, to be read with changes_next. */
    struct bytes list;
    size_t last_origin_at; /* the offset of the last origin in `list`; 0: it has none */
    /* The records that the transactions among these entries have read (txn_output.h). They are kept
     * until the applier has delivered the results to the waiting requests. */
    struct bytes outputs;
    /* The users, roles and rate limits that the entries have changed (auth_update.h). They are kept
     * until the applier has copied them to the member's in-memory users (store/kv/auth_mirror.h).
     * If they exceed CHANGES_AUTH_MAX, auth.overflow is set, and the applier reloads all users
     * instead. */
    struct bytes auth;
    struct bytes auth_steps; /* the same for each entry (auth_step.h), as far as they fit */
    struct changes_search search;
};

/* Returns an empty list with one reference, for the entries from the index `first` on. */
struct changes *changes_new(raft_index first);
/* Appends a change that the entry `e` has made. The new value is copied only if it does not point
 * into `e`. `e` may be NULL. */
void changes_add(struct changes *c, const struct key_change *change, const struct entry *e);
/* changes_begin_output returns the buffer c->outputs, to which the next entry's transaction may
 * append up to TXN_WRITE_OUTPUT_MAX bytes of records that it reads. changes_outputs_are_full
 * returns true if the buffer may not have TXN_WRITE_OUTPUT_MAX bytes left for another entry. If it
 * returns true and clients are waiting for the outputs, the caller must end the batch. */
struct bytes *changes_begin_output(struct changes *c);
bool changes_outputs_are_full(const struct changes *c);
/* Ends the list and frees unused memory; returns c. */
struct changes *changes_finish(struct changes *c);
struct changes *changes_ref(struct changes *c);
void changes_unref(struct changes *c); /* `c` may be NULL */

/* Decodes the change at *offset in the list, and advances *offset. Returns false at the end. */
bool changes_next(const struct changes *c, size_t *offset, struct key_change *out);
/* Completes a change from changes_next: makes its new value point into `e`, which must be the entry
 * that made the change. */
void changes_find_value(struct key_change *change, const struct entry *e);

/* A contiguous range of keys, such as all keys with a prefix. */
struct key_interval {
    /* The start of the interval, such as the prefix. The interval must have no gaps: `has` must
     * return true for every key between this bound and the interval's end. */
    struct view lower_bound;
    /* Returns whether `key` is in the interval. */
    bool (*has)(const void *context, struct view key);
    const void *context;
};
/* Lets a reader skip changes that do not affect `keys`. Call it after scanning the changes at the
 * offsets begin..end without finding any of those keys. Returns the offset at which to continue,
 * which is `end` or later. No change between `end` and that offset affects one of the keys. */
size_t changes_skip(struct changes *c, size_t begin, size_t end, const struct key_interval *keys);

#endif

/* changes.h -- a change list: the keys that consecutive entries have set or deleted, in order.
 * Reads of unpublished keys, waiting requests, watches and TTL countdowns all use these lists.
 *
 * A change occupies its key, the previous value and about 20 bytes, because the new value stays in
 * the log entry. One thread fills a list. After that, only two fields change: the atomic reference
 * count, and `search`, which belongs to one thread. */
#ifndef WIRE_CHANGES_H
#define WIRE_CHANGES_H

#include <stdatomic.h>
#include <stdbool.h>

#include "base/bytes.h"
#include "raft/raft.h"
#include "wire/entry.h"
#include "wire/record.h"

enum key_event { KEY_SET, KEY_DELETED, KEY_EXPIRED };

struct key_change {
    enum key_event kind;
    bool had_ttl;        /* the key had a TTL before the change */
    bool keeps_revision; /* the change is to a lease, and does not advance the store's revision */
    /* The new record. A deletion has only key and revision. In a change from changes_next, `value`
     * has only its size (see changes_find_value). */
    struct record record;
    /* The value's offset in the entry; 0: it is not in the entry, and record.value is complete. */
    uint64_t value_at;
    /* The ordinal among its revision's key changes, from 0; leases are not counted. */
    uint64_t number;
    /* The record before the change. Its revision is 0 if there was none, or if it is omitted. */
    struct record previous;
    bool lacks_previous; /* there was a previous record, but it is omitted */
};

/* An index for finding the changes of a few keys in a long list (changes_skip). */
struct changes_search {
    uint64_t skipped_bytes; /* bytes of the list that all its readers together have skipped */
    /* The offsets of the changes, as uint32_t, in runs of consecutive changes. Each run is sorted
     * by key. */
    struct bytes index;
    size_t indexed_bytes; /* bytes of the list that the index covers; it grows run by run */
};

struct changes {
    atomic_uint refs;
    bool has_ttl;              /* some key had or has a TTL */
    raft_index first, last;    /* the indexes of the entries that the list covers */
    raft_index store_revision; /* the store's revision after these entries; 0: unknown */
    /* The index of the last entry whose changes are not all listed, or 0. Such an entry ends a
     * restore, or has changed too many keys. */
    raft_index unlisted;
    struct bytes list;
    /* Transaction outputs (txn_output.h), kept until the applier has delivered the results. */
    struct bytes outputs;
    /* The users, roles and rate limits that the entries have changed (auth_update.h), kept until
     * the applier has passed them on. This buffer may overflow. */
    struct bytes auth;
    struct changes_search search;
};

/* Returns an empty list with one reference. */
struct changes *changes_new(raft_index first);
/* Appends a change. Its value is copied unless it points into the entry `e`, which may be NULL. */
void changes_add(struct changes *c, const struct key_change *change, const struct entry *e);
/* Returns the buffer for the next entry's output. It has space for TXN_WRITE_OUTPUT_MAX more bytes
 * unless changes_outputs_are_full, so a batch with waiting clients must end at that point. */
struct bytes *changes_begin_output(struct changes *c);
bool changes_outputs_are_full(const struct changes *c);
struct changes *changes_finish(struct changes *c); /* frees unused memory; returns c */
struct changes *changes_ref(struct changes *c);
void changes_unref(struct changes *c); /* `c` may be NULL */

/* Decodes the change at *offset in the list, and advances *offset. Returns false at the end. */
bool changes_next(const struct changes *c, size_t *offset, struct key_change *out);
/* Makes the change's value point into `e`, the entry that made the change. */
void changes_find_value(struct key_change *change, const struct entry *e);

/* A contiguous range of keys, such as all keys with a prefix. */
struct key_interval {
    /* A lower bound of the interval. No key outside the interval lies between this bound and the
     * interval's keys. */
    struct view lower_bound;
    bool (*has)(const void *context, struct view key);
    const void *context;
};
/* Records that a reader has scanned the changes at the offsets begin..end without finding any of
 * its keys. Returns the offset at which to continue: no change from `end` up to that offset affects
 * one of the keys. */
size_t changes_skip(struct changes *c, size_t begin, size_t end, const struct key_interval *keys);

#endif

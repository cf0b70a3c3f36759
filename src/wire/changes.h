/* changes.h -- the effect of consecutive entries on the store: each key that they set or deleted,
 * in order. Reads of uncommitted keys, waits, watches and countdowns all learn from it.
 *
 * A change takes its key, the previous value and about 20 bytes: the new value stays in the entry.
 * One thread fills a list; then only its reference count changes, atomically, and `search`, which
 * one thread owns. */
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
    bool had_ttl;        /* before the change */
    bool keeps_revision; /* the store's revision stays as it is: the change is a lease's */
    /* Of a deletion only key and revision. From changes_next, `value` has only its size. */
    struct record record;
    uint64_t value_at; /* in the bytes of the entry; 0: not there, and `value` is whole */
    uint64_t number;   /* among the changes of keys in its revision, from 0; leases do not count */
    /* The record before the change. Its revision is 0 if there was none, or if it is left out. */
    struct record previous;
    bool lacks_previous; /* there was one, but it is left out */
};

/* The means to find the changes of a few keys in a long list (changes_skip). */
struct changes_search {
    uint64_t skipped_bytes; /* of the list, by all its readers together */
    /* The offsets of the changes, as uint32_t, in runs of neighbours. Each run is sorted by key. */
    struct bytes index;
    size_t indexed_bytes; /* of the list; the index grows run by run */
};

struct changes {
    atomic_uint refs;
    bool has_ttl;              /* some key had or has a time to live */
    raft_index first, last;    /* the entries */
    raft_index store_revision; /* after them; 0: not known */
    /* The last one whose changes are not all listed: the end of a restore, or one that changed too
     * many keys; 0: none. */
    raft_index unlisted;
    struct bytes list;
    struct bytes outputs; /* of transactions (txn_output.h), until the applier has answered them */
    /* The users, roles and rate limits that they have changed (auth_update.h), until the applier
     * has passed them on. It may overflow. */
    struct bytes auth;
    struct changes_search search;
};

struct changes *changes_new(raft_index first); /* with one reference */
/* The value is copied unless it is a view of `e`, which may be NULL. */
void changes_add(struct changes *c, const struct key_change *change, const struct entry *e);
/* The buffer for the output of the next entry. It has room for TXN_WRITE_OUTPUT_MAX more bytes
 * unless the outputs are full, so a batch whose clients wait must end then. */
struct bytes *changes_begin_output(struct changes *c);
bool changes_outputs_are_full(const struct changes *c);
struct changes *changes_finish(struct changes *c); /* frees unused memory; returns c */
struct changes *changes_ref(struct changes *c);
void changes_unref(struct changes *c); /* NULL is fine */

/* The change at *offset of the list, which moves on; false at the end. */
bool changes_next(const struct changes *c, size_t *offset, struct key_change *out);
/* Completes the value of a change from its entry. */
void changes_find_value(struct key_change *change, const struct entry *e);

/* Keys that are neighbours in the order of all keys, such as those of a prefix or a range. */
struct key_interval {
    struct view least; /* no key of the interval is less, and no other key lies in between */
    bool (*has)(const void *context, struct view key);
    const void *context;
};
/* A reader has looked at the changes at the offsets begin..end, and has wanted none. Returns the
 * offset at which it goes on: no change from `end` up to there has one of the keys. */
size_t changes_skip(struct changes *c, size_t begin, size_t end, const struct key_interval *keys);

#endif

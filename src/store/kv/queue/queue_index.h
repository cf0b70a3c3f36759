/* queue_index.h -- the ordered in-memory index of each key's newest record in the queue (queue.h).
 *
 * Like LMDB, the index is copied on write. Each write transaction makes a new version, which shares
 * its unchanged parts with the last one, so readers need no lock.
 *
 * These functions treat an abbreviation like any other key. queue_items.h works with whole keys. */
#ifndef STORE_KV_QUEUE_QUEUE_INDEX_H
#define STORE_KV_QUEUE_QUEUE_INDEX_H

#include <stdint.h>

#include "base/bytes.h"

struct queue_index; /* one version */

enum queue_kind {
    QUEUE_CREATION,    /* sets a key that has no row in the table */
    QUEUE_UPDATE,      /* replaces a row */
    QUEUE_DELETION,    /* hides a row */
    QUEUE_CANCELLATION /* withdraws a creation */
};

/* Identifies the row that a record replaces or hides. The other kinds of record have no base. */
union queue_base {
    uint64_t hash;     /* for QUEUE_UPDATE */
    uint64_t revision; /* for QUEUE_DELETION */
};

/* The effect of a queued record on its key. */
struct queue_effect {
    enum queue_kind kind;
    union queue_base base;
};

struct queue_item {
    struct queue_effect effect;
    uint32_t position;   /* the low bits of the record's position */
    bool is_abbreviated; /* true if the index has only the beginning of the key (queue_items.h) */
    bool is_merged;      /* true only for a creation that is known to be obsolete */
};

/* A position between two items. It is valid until the index changes. */
struct queue_iterator {
    const struct queue_index *index; /* NULL is an empty index */
    size_t leaf, offset;
};
struct queue_iterator queue_index_before(const struct queue_index *index, struct view key);
struct queue_iterator queue_index_after(const struct queue_index *index, struct view key);
struct queue_iterator queue_index_after_all(const struct queue_index *index);
/* These move over one item, or return false at the end. They replace *key, which may be NULL. */
bool queue_index_next(struct queue_iterator *it, struct bytes *key, struct queue_item *out);
bool queue_index_previous(struct queue_iterator *it, struct bytes *key, struct queue_item *out);
/* These move towards `limit`, and stop there or in front of the first creation on the way. They
 * read at most two leaves. */
void queue_index_skip_forward(struct queue_iterator *it, struct queue_iterator limit);
void queue_index_skip_backward(struct queue_iterator *it, struct queue_iterator limit);
bool queue_index_find(const struct queue_index *index, struct view key, struct queue_item *out);

/* Adds or replaces the key's item in the open version, or removes it if `item` is NULL. */
void queue_index_set(struct queue_index *index, struct view key, const struct queue_item *item);
void queue_index_clear(struct queue_index *index);
uint64_t queue_index_bytes(const struct queue_index *index);

/* ---- versions. Only the writer calls these functions, up to queue_versions_ref ---- */

struct queue_versions;
struct queue_versions *queue_versions_new(void);
void queue_versions_free(struct queue_versions *all); /* `all` may be NULL */
/* Returns the open version: a copy of the committed one, which the writer may change. */
struct queue_index *queue_versions_begin(struct queue_versions *all);
/* Offers that copy to the readers of LMDB's transaction `txn_id`, before that is committed. */
void queue_versions_offer(struct queue_versions *all, uint64_t txn_id);
void queue_versions_commit(struct queue_versions *all);
void queue_versions_abort(struct queue_versions *all);
const struct queue_index *queue_versions_committed(const struct queue_versions *all);
uint64_t queue_versions_bytes(const struct queue_versions *all); /* beyond the committed one */
/* Aborts unless Q1 to Q4 of queue.h hold. It reads the whole index. No version may be open. */
void queue_versions_check(struct queue_versions *all);

/* A reader gets the number before it begins its transaction, and the version afterwards. That is
 * NULL if a commit came between them, and the reader must then begin again. */
struct queue_index *queue_versions_ref(struct queue_versions *all, uint64_t number, uint64_t txn_id);
uint64_t queue_versions_number(const struct queue_versions *all);
void queue_index_unref(struct queue_index *index); /* `index` may be NULL */

#endif

/* history.h -- one row of the store's history: a change of a key, and the record that it replaced.
 *
 * A row does not contain the new record, which is found elsewhere: it is either the key's current
 * record, or the record that the key's next change has replaced. */
#ifndef WIRE_HISTORY_H
#define WIRE_HISTORY_H

#include <stdint.h>

#include "base/bytes.h"
#include "base/codec.h"
#include "raft/raft.h"
#include "wire/changes.h"
#include "wire/limits.h"
#include "wire/metadata.h"
#include "wire/origin.h"
#include "wire/record.h"

/* A position in the history. Rows are ordered by position. A position may also lie where no row
 * exists. */
struct history_position {
    raft_index revision;
    uint64_t number; /* the ordinal among the changes of that revision, from 0 */
};
int history_position_compare(struct history_position a, struct history_position b);

/* The record before a change, and its location in this member's store. */
struct history_old {
    raft_index revision; /* 0: the change created the key */
    uint64_t at;
    uint32_t size;
};

/* The old record of a change that was imported from etcd's compact revision, for which etcd no
 * longer has that record. It occurs only in the oldest revision, whose old records no read of keys
 * needs. It has a lease, so an undo skips the key. Clients must not receive it. */
#define HISTORY_UNKNOWN_RECORD ((struct record){.revision = 1, .created = 1, .version = 1, .lease = UINT64_MAX})
bool history_record_is_unknown(const struct record *old);

struct history_row {
    struct history_position position;
    enum key_event kind;
    struct view key;
    struct history_old old;

    /* These fields are set only in the first row of a revision. */
    struct origin origin;
    /* The total size and hash of all earlier rows, including compacted ones. */
    struct history_totals before;
};

/* Returns the total size and hash of all history rows, compacted or not: the sum of m->dropped and
 * m->kept. */
struct history_totals history_totals_of_all(const struct metadata *m);
/* Adds a new row's size and hash to the history's totals, m->kept, and sets row->before. `old` is
 * the record that the change has replaced, or all zeros if the key is new. */
void history_count_row(struct metadata *m, struct history_row *row, const struct record *old);
/* Returns the size with which a row counts towards the history's size limit. It approximates the
 * row's real size in the store, but is equal on all members. */
uint64_t history_row_bytes(const struct history_row *row, const struct record *old);

/* The key range key..end, as in a transaction step. An empty `end` means `key` alone, and
 * TXN_END_OF_KEYS means all keys from `key` on. */
struct key_span {
    struct view key, end;
};
#define KEY_SPAN_ALL ((struct key_span){.end = {(const uint8_t *)"", 1}})
bool key_span_is_single(struct key_span span);
bool key_span_has(struct key_span span, struct view key);
/* Copies the span's bounds into *buffer, replacing its content. The result points into *buffer. */
struct key_span key_span_copy(struct key_span span, struct bytes *buffer);

/* ---- results that the store derives from its rows (store/kv/history/kv_history.h) ---- */

struct history_change {
    struct history_position position;
    enum key_event kind;
    /* The new record. Only its key and revision are set, unless the change is a KEY_SET and the
     * query had `with_values`. */
    struct record record;
    /* The old record. Only its revision is set, unless the query had `with_previous`. The revision
     * is 0 if the key did not exist. */
    struct record previous;
    struct origin origin;
};

enum undo_action {
    UNDO_RESTORE, /* the key is restored to its former value */
    UNDO_DELETE,  /* the key is deleted, because it did not exist in the restored state */
    UNDO_SKIP,    /* the key is left unchanged, because it has or had a TTL or a lease */
    /* In an undo of one user's changes: the key is left unchanged, because another user has changed
     * it later. */
    UNDO_LEAVE,
    UNDO_CHANGED, /* a later change of the key conflicts with the undo, so the whole undo fails */
    UNDO_ACTIONS
};

/* The entry of an undo always skips keys with a TTL or a lease. A plan can include them, unless the
 * former record has a lease, and must then be carried out by a transaction. */
enum undo_ttls { UNDO_SKIPS_TTLS, UNDO_INCLUDES_TTLS };

struct undone_key {
    struct view key;
    /* The former and the current record. A record is all zeros if the key is absent, or if the
     * action is UNDO_LEAVE. */
    struct record then, now;
};
typedef void undo_visitor(void *context, enum undo_action action, const struct undone_key *key);

struct undo_plan {
    uint64_t keys[UNDO_ACTIONS]; /* the number of keys for each action */
    /* The space that the undo needs. The store's current data grows by between `min_bytes` and
     * `bytes`. The lower bound assumes that the store's pages end up full. Writing all restored
     * records needs `written_bytes` of free disk space. */
    uint64_t bytes, min_bytes, written_bytes;
};

/* The changes of the history up to some revision. */
struct history_extent {
    uint64_t changes;
    bool is_counted;            /* false if `changes` is only a lower bound */
    uint64_t first_ms, last_ms; /* the times of the first and the last change; 0 if there is none */
};

/* A user name, client address or key, truncated to a fixed size. */
struct history_name {
    size_t size;
    uint8_t bytes[64];
};

static inline struct view history_name_view(const struct history_name *name)
{
    return view_of(name->bytes, name->size);
}

/* The user or client whose changes occupy the largest part of the history. */
struct history_top_writer {
    struct history_name user, client; /* the user's name and the client's address */
    /* The key prefix of most of that writer's changes; may be empty. */
    struct history_name prefix;
    /* The approximate share of these changes in the history's bytes. */
    unsigned percent;
};

#endif

/* history.h -- one row of the store's history: a change of a key, and the record that it replaced.
 *
 * A row does not have the new record. That is the live one, or the old record of the key's next
 * row. */
#ifndef WIRE_HISTORY_H
#define WIRE_HISTORY_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/codec.h"
#include "raft/raft.h"
#include "wire/changes.h"
#include "wire/limits.h"
#include "wire/metadata.h"
#include "wire/record.h"

/* When a revision was made, and by whom. */
struct origin {
    uint64_t time_ms;   /* by the leader's wall clock, since 1970; 0: not known */
    struct view user;   /* empty: there are no users, or raftd itself made the change */
    struct view client; /* its address, without the port; empty: raftd itself */
};

static inline void origin_walk(struct codec *c, struct origin *o)
{
    uint8_t user_size = 0, client_size = 0;

    if (!c->decoding) {
        codec_require(c, o->user.size <= ORIGIN_TEXT_MAX && o->client.size <= ORIGIN_TEXT_MAX);
        user_size = (uint8_t)o->user.size;
        client_size = (uint8_t)o->client.size;
    }
    codec_u64(c, &o->time_ms);
    codec_u8(c, &user_size);
    codec_u8(c, &client_size);
    codec_bytes(c, &o->user, user_size);
    codec_bytes(c, &o->client, client_size);
}

size_t origin_size(const struct origin *o); /* of its bytes */

/* Rows are in the order of their places. Any place may be named, also one without a row. */
struct history_place {
    raft_index revision;
    uint64_t number; /* among the changes of that revision, from 0 */
};
int history_place_compare(struct history_place a, struct history_place b);

/* The record before a change, and where this member keeps it. */
struct history_old {
    raft_index revision; /* 0: the change has created the key */
    uint64_t at;
    uint32_t size;
};

struct history_row {
    struct history_place place;
    enum key_event kind;
    struct view key;
    struct history_old old;

    /* Only in the first row of a revision. */
    struct origin origin;
    struct history_totals before; /* of all earlier rows: dropped and kept by then */
};

struct history_totals history_totals_of_all(const struct metadata *m); /* dropped and kept */
/* Counts a row, whose old record is `old` (all zero: none), as kept, and sets row->before. */
void history_count_row(struct metadata *m, struct history_row *row, const struct record *old);
/* The cost of a row: about its bytes in the store, but equal on all members. */
uint64_t history_row_bytes(const struct history_row *row, const struct record *old);

/* The keys key..end, as in a txn step: without `end` the key alone, with TXN_END_OF_KEYS all keys
 * from it on. */
struct key_span {
    struct view key, end;
};
#define KEY_SPAN_ALL ((struct key_span){.end = {(const uint8_t *)"", 1}})
bool key_span_is_single(struct key_span span);
bool key_span_has(struct key_span span, struct view key);
/* Returns the span with views of *room, whose content it replaces. */
struct key_span key_span_copy(struct key_span span, struct bytes *room);

/* ---- what the store makes of its rows (store/kv/history/kv_history.h) ---- */

struct history_change {
    struct history_place place;
    enum key_event kind;
    struct record record;   /* key and revision; of a KEY_SET with_values the whole record */
    struct record previous; /* its revision, 0 for none; with_previous the whole record */
    struct origin origin;
};

enum undo_action {
    UNDO_RESTORE, /* the key gets its former value */
    UNDO_DELETE,  /* it did not exist then */
    UNDO_SKIP,    /* it has or had a time to live or a lease, and stays as it is */
    UNDO_LEAVE,   /* another user has changed it after the one whose changes are undone; it stays */
    UNDO_CHANGED, /* it has changed since, so nothing is undone */
    UNDO_ACTIONS
};

struct undone_key {
    struct view key;
    struct record then, now; /* all zero: it is absent, or the action is UNDO_LEAVE */
};
typedef void undo_visitor(void *context, enum undo_action action, const struct undone_key *key);

struct undo_plan {
    uint64_t keys[UNDO_ACTIONS]; /* how many, for each action */
    /* Keys and values grow by `least_bytes` if their pages become full, and else by up to `bytes`.
     * The disk needs room for all records that are written. */
    uint64_t bytes, least_bytes, written_bytes;
};

/* The beginning of a name or key. */
struct history_name {
    size_t size;
    uint8_t bytes[64];
};

static inline struct view history_name_view(const struct history_name *name)
{
    return view_of(name->bytes, name->size);
}

/* The user or client whose changes take the most of a history. */
struct history_top_writer {
    struct history_name user, client; /* as in struct origin */
    struct history_name prefix;       /* of most of that writer's changes; may be empty */
    unsigned percent;                 /* of the history's bytes that these changes have, roughly */
};

#endif

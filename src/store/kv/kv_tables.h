/* kv_tables.h -- the interface through which a command (kv_command.h) accesses records.
 *
 * It has five implementations: the store's open transaction (kv_write_txn.c), a read transaction
 * (kv_read_txn.c), one with an overlay (kv_overlay.c), the recent changes during a commit
 * (kv_decide.c), and the simulator's memory. */
#ifndef STORE_KV_KV_TABLES_H
#define STORE_KV_KV_TABLES_H

#include <stdint.h>
#include <string.h>

#include "base/bytes.h"
#include "base/err.h"
#include "store/kv/kv_observer.h"
#include "wire/changes.h"
#include "wire/history.h"
#include "wire/limits.h"
#include "wire/record.h"

/* Flags for kv_tables.find, the callback that looks up a record (see below). */
#define KV_FIND_FROM 1u /* find the first record whose key is >= `key` */
/* Verify the record's hash, because the command's outcome depends on the record. `find` may then
 * return ERR_CORRUPT. */
#define KV_FIND_VERIFIED 2u
/* A hint with KV_FIND_FROM: the wanted record directly follows the last one found. */
#define KV_FIND_NEXT  4u
#define KV_FIND_LEASE 8u /* search the leases instead of the clients' keys */
/* Used instead of KV_FIND_FROM, and only in a read transaction: find the last record whose key is
 * less than `key`, or the last of all if `key` is empty. KV_FIND_NEXT then means that the wanted
 * record directly precedes the last one found. */
#define KV_FIND_BEFORE 16u
/* Hints that the caller needs only part of the record. With KV_FIND_KEY it needs only the key, and
 * with KV_FIND_HEAD everything except the bytes of the value. Without these hints, a read
 * transaction verifies each record. Combine them with KV_FIND_FROM, KV_FIND_BEFORE or
 * KV_FIND_LEASE, but not with KV_FIND_VERIFIED. */
#define KV_FIND_KEY  32u
#define KV_FIND_HEAD 64u
/* A hint with KV_FIND_LEASE: the command attaches a key to the lease, and leaves the lease as it
 * is. */
#define KV_FIND_TO_ATTACH 128u

enum row_side {
    ROW_FROM,  /* the first row at or after the given position */
    ROW_BEFORE /* the last row before the given position */
};

/* The interface to the rows of the history (wire/history.h). Each row is one change of a key. Some
 * rows below the compact revision may still exist. A row's views are valid until the next `find` or
 * `append`. Moving to an adjacent row is fast. */
struct kv_rows {
    void *context;
    enum err (*find)(void *context, struct history_position position, enum row_side side, struct history_row *out);
    /* Reads the record that a row's change has replaced. `key` and `old` come from the row. The
     * record's bytes replace the content of *buffer. */
    enum err (*read_old)(void *context, struct view key, struct history_old old, struct bytes *buffer,
                         struct record *out);
    /* Adds the history row for the change that the next kv_tables.write will make. `old` is the
     * record that the last kv_tables.find returned, or all zeros if it found none. In row->old,
     * only the revision has to be set. This callback is NULL in read-only tables. */
    enum err (*append)(void *context, const struct history_row *row, const struct record *old);
    /* Makes appended rows visible to `find`, which may miss them until then. It invalidates all
     * views, including those of records. This callback is NULL if appended rows are visible at
     * once. */
    enum err (*flush)(void *context);
};

/* Makes all appended rows visible. Call it before reading rows while applying an entry. */
static inline enum err kv_rows_settle(const struct kv_rows *rows)
{
    return rows->flush != NULL ? rows->flush(rows->context) : 0;
}

/* Reads the first row at or after *next, and advances *next past that row. */
static inline enum err kv_rows_take(const struct kv_rows *rows, struct history_position *next, struct history_row *out)
{
    enum err err = rows->find(rows->context, *next, ROW_FROM, out);

    if (err == 0)
        *next = (struct history_position){out->position.revision, out->position.number + 1};
    return err;
}

/* Works like `read_old`, but sets *out to all zeros if the row's change has created the key. */
static inline enum err kv_rows_old(const struct kv_rows *rows, struct view key, struct history_old old,
                                   struct bytes *buffer, struct record *out)
{
    *out = (struct record){};
    return old.revision != 0 ? rows->read_old(rows->context, key, old, buffer, out) : 0;
}

/* struct kv_auth_table accesses the records of users, roles and rate limits (wire/auth/auth.h). */
/* A flag for kv_auth_table.find: find the first record whose key is greater than `key`. */
#define KV_AUTH_AFTER 1u
struct kv_auth_table {
    void *context;
    /* Looks up a record, whose views are valid until the next call. Returns ERR_NOT_FOUND if it is
     * absent, and ERR_CORRUPT if it is corrupt. */
    enum err (*find)(void *context, struct view key, unsigned flags, struct record *out);
    /* Writes a record. A revision of 0 deletes the record with that key, which must exist. */
    enum err (*write)(void *context, const struct record *r);
};

/* The interface to keys and leases. A view that one of the four callbacks below returns is valid
 * until the next call of any of the four. The callbacks in `rows` manage their views separately.
 * Every lookup may return ERR_NOT_FOUND. */
struct kv_tables {
    void *context;
    enum err (*find)(void *context, struct view key, unsigned flags, struct record *out);
    /* Finds the first key that is attached to `lease`. NULL in tables that never revoke a lease. */
    enum err (*find_leased)(void *context, uint64_t lease, struct view *key);
    /* Writes `change`. Its key must be the one that the last `find` searched for or returned. If
     * this callback is NULL, a command's changes go only to the change list, and `find` does not
     * see them. */
    enum err (*write)(void *context, const struct key_change *change);
    /* Replaces the record of the last `find` with one that differs only in the start time of its
     * TTL (started_ms). This callback is NULL if `write` is. */
    enum err (*renew)(void *context, const struct record *r);
    struct kv_rows rows;                /* all zeros if these tables have no history */
    struct kv_auth_table auth;          /* all zeros if these tables never apply a COMMAND_AUTH */
    const struct kv_observer *observer; /* is told each change before `write`; may be NULL */
};

/* Finds the record after `key`, which must be the key that was found last. `flags` must include
 * KV_FIND_FROM. */
static inline enum err kv_tables_find_after(const struct kv_tables *tables, struct view key, unsigned flags,
                                            struct record *out)
{
    uint8_t after[RECORD_KEY_MAX + 1];

    if (key.size >= sizeof after)
        return ERR_CORRUPT;
    /* The smallest key greater than `key` is `key` followed by a zero byte. */
    memcpy(after, key.data, key.size);
    after[key.size] = 0;
    return tables->find(tables->context, view_of(after, key.size + 1), flags | KV_FIND_NEXT, out);
}

/* Returns the tables of a read transaction. Until the next call of this function, the work of their
 * lookups counts against `budget` (base/budget.h). A NULL `budget` sets no limit. */
struct budget;
struct kv_read_txn;
const struct kv_tables *kv_read_txn_tables(struct kv_read_txn *t, struct budget *budget);

#endif

/* kv_tables.h -- the records as a command sees them (kv_command.h).
 *
 * There are four kinds of tables: the store's open transaction (kv_write_txn.c), a read
 * transaction (kv_read_txn.c), the recent changes during a commit (kv_decide.c), and the
 * simulator's memory. */
#ifndef STORE_KV_KV_TABLES_H
#define STORE_KV_KV_TABLES_H

#include <stdint.h>
#include <string.h>

#include "base/bytes.h"
#include "base/err.h"
#include "wire/changes.h"
#include "wire/history.h"
#include "wire/limits.h"
#include "wire/record.h"

/* Flags of `find`. */
#define KV_FIND_FROM     1u /* the first record whose key is not less */
#define KV_FIND_VERIFIED 2u /* a decision depends on it: ERR_CORRUPT if it is corrupt */
#define KV_FIND_NEXT     4u /* a hint with FROM: it follows the one that was found last */
#define KV_FIND_LEASE    8u /* among the leases; without it, among the keys of clients */
/* In a read transaction, in the place of FROM: the last record whose key is less; of all, if the
 * key is empty. NEXT then says that it precedes the one that was found last. */
#define KV_FIND_BEFORE 16u
/* Hints with FROM, BEFORE or LEASE, in the place of VERIFIED: the caller needs only the key, or all
 * but the bytes of the value. Without them a read transaction verifies each record. */
#define KV_FIND_KEY  32u
#define KV_FIND_HEAD 64u

enum row_side {
    ROW_FROM,  /* the first row whose place is not less */
    ROW_BEFORE /* the last one whose place is less */
};

/* The rows of the history (wire/history.h), which may include some below the compact revision. A
 * row's views are valid until the next `find` or `append`. To go from a row to its neighbour is
 * fast. */
struct kv_rows {
    void *context;
    int (*find)(void *context, struct history_place place, enum row_side side, struct history_row *out);
    /* Replaces the content of *buffer by the old record of a row with this key. */
    int (*read_old)(void *context, struct view key, struct history_old old, struct bytes *buffer, struct record *out);
    /* Adds the row for the next `write`, with the record of the last `find` (all zero: none). It
     * needs of row->old only the revision. NULL in tables that are only read. */
    int (*append)(void *context, const struct history_row *row, const struct record *old);
    /* Until this call `find` may miss appended rows. It ends the validity of all views, also those
     * of the records. NULL: it misses none. */
    int (*flush)(void *context);
};

/* An entry calls this before it reads rows. */
static inline int kv_rows_settle(const struct kv_rows *rows)
{
    return rows->flush != NULL ? rows->flush(rows->context) : 0;
}

/* One step of a walk: finds the row from *next on, which moves on to the place after that row. */
static inline int kv_rows_take(const struct kv_rows *rows, struct history_place *next, struct history_row *out)
{
    int err = rows->find(rows->context, *next, ROW_FROM, out);

    if (err == 0)
        *next = (struct history_place){out->place.revision, out->place.number + 1};
    return err;
}

/* As `read_old`, but for a row without an old record *out is all zero. */
static inline int kv_rows_old(const struct kv_rows *rows, struct view key, struct history_old old, struct bytes *buffer,
                              struct record *out)
{
    *out = (struct record){.revision = 0};
    return old.revision != 0 ? rows->read_old(rows->context, key, old, buffer, out) : 0;
}

/* The records of users, roles and rate limits (wire/auth/auth.h). */
#define KV_AUTH_AFTER 1u /* a flag of `find`: the first record whose key is greater */
struct kv_auth_table {
    void *context;
    /* ERR_NOT_FOUND; ERR_CORRUPT if it is corrupt. Its views are valid until the next call. */
    int (*find)(void *context, struct view key, unsigned flags, struct record *out);
    /* A record with the revision 0 deletes the one with its key, which must exist. */
    int (*write)(void *context, const struct record *r);
};

/* Views that the functions return are valid until the next call, whatever `rows` does meanwhile,
 * and the other way round. All that find something may return ERR_NOT_FOUND. */
struct kv_tables {
    void *context;
    int (*find)(void *context, struct view key, unsigned flags, struct record *out);
    /* The least key that has this lease. NULL in tables on which no lease is revoked. */
    int (*find_leased)(void *context, uint64_t lease, struct view *key);
    /* Changes the key that the last `find` was for, or has found. NULL: changes are only listed, so
     * `find` does not show them. */
    int (*write)(void *context, const struct key_change *change);
    /* Replaces the record of the last `find` by one that differs in started_ms alone. NULL with
     * `write`. */
    int (*renew)(void *context, const struct record *r);
    struct kv_rows rows;       /* all zero: these tables have no history */
    struct kv_auth_table auth; /* all zero: no COMMAND_AUTH is applied to them */
};

/* Finds the record that follows the one found last, which has that key. `flags` include FROM. */
static inline int kv_tables_find_after(const struct kv_tables *tables, struct view key, unsigned flags,
                                       struct record *out)
{
    uint8_t after[RECORD_KEY_MAX + 1];

    if (key.size >= sizeof after)
        return ERR_CORRUPT;
    /* The least key that is greater than another is that one with a byte 0 at its end. */
    memcpy(after, key.data, key.size);
    after[key.size] = 0;
    return tables->find(tables->context, view_of(after, key.size + 1), flags | KV_FIND_NEXT, out);
}

/* The tables of a read transaction, which spend the budget (NULL: none) until the next call. */
struct budget;
struct kv_read_txn;
const struct kv_tables *kv_read_txn_tables(struct kv_read_txn *t, struct budget *budget);

#endif

/* key_table.h -- a table of LMDB whose keys may be longer than LMDB's, in the order of memcmp.
 * Private to store/. The records and the index of leases are such tables.
 *
 * A short key is a row of the table of heads, as in formats 3 and 4, and costs what it costs there.
 * A long key also has rows in a table of tails, which exists from format 5 on (key_table.c).
 * The leases that format 4 has among the heads (wire/old/old_lease.h) are counted, but never found.
 *
 * Errors besides those named: as env_error gives them, and ERR_CORRUPT for a corrupt row. Values
 * are not checked here; they are valid until the next write, or the end of the transaction. */
#ifndef STORE_KV_KEY_TABLE_H
#define STORE_KV_KEY_TABLE_H

#include "store/lmdb/env.h"

#define KEY_TABLE_PREFIX_MAX 8u

struct key_table {
    struct env *env;
    MDB_txn *txn;
    unsigned heads, tails; /* tables of the environment */
    unsigned prefix_size;  /* bytes that each key has before a client's; they make no key long */
};

/* Of any key, also an empty one or one that is too long. ERR_NOT_FOUND. */
int key_table_get(const struct key_table *t, struct view key, MDB_val *value);

/* Confirms that a key is absent: ERR_NOT_FOUND. LMDB has no checksums, so with a flipped bit in a
 * key on the search path it looks in the wrong place. Then one of the two neighbours of that place
 * is corrupt or out of order: ERR_CORRUPT. If a neighbour is a short key, `check` gives 0 or
 * ERR_CORRUPT for it. */
typedef int key_table_check(void *context, struct view key, const MDB_val *value);
int key_table_confirm_absent(const struct key_table *t, struct view key, key_table_check *check, void *context);

int key_table_count(const struct key_table *t, uint64_t *keys); /* without reading them */
int key_table_clear(const struct key_table *t);                 /* deletes all keys */

/* A place in a table. A new one has its table, and is zero otherwise. It allocates at its first
 * use, and must be closed before its transaction ends. */
struct key_cursor {
    struct key_table table;
    /* Its position. A long key is put together in the cursor, so the view is valid only until the
     * next call for it; it may be the argument of that call. */
    struct view key;
    MDB_val value;

    /* For key_table.c: */
    MDB_cursor *heads;
    struct key_path *path; /* NULL: it has met no long key */
    unsigned depth;        /* the number of links that lead to its row */
};

/* After these three the cursor is at a key, unless they return ERR_NOT_FOUND. After ERR_CORRUPT its
 * key is as much of the corrupt one as is known, and key_cursor_next goes on after that. */
int key_cursor_find(struct key_cursor *c, struct view key);  /* as key_table_get */
int key_cursor_seek(struct key_cursor *c, struct view from); /* to the least key that is not less */
int key_cursor_next(struct key_cursor *c);                   /* it must be at a key */
/* The id of the last link of its key; 0: the key is short. The tails are sorted by these ids. */
uint64_t key_cursor_link(const struct key_cursor *c);

/* The same two in the other direction: to the greatest key that is less than `end`, or of all if
 * that is empty. After ERR_CORRUPT they cannot go on. */
int key_cursor_seek_before(struct key_cursor *c, struct view end);
int key_cursor_previous(struct key_cursor *c);

/* After these three it is at no key. The first two add or replace a key of 1 to prefix_size +
 * COMMAND_KEY_MAX bytes; the caller fills the `size` bytes at *room before any other write. */
int key_cursor_put(struct key_cursor *c, struct view key, size_t size, uint8_t **room);
/* For a key that is greater than all others, else ERR_EXISTS and nothing is changed. */
int key_cursor_append(struct key_cursor *c, struct view key, size_t size, uint8_t **room);
int key_cursor_delete(struct key_cursor *c); /* the key at which it is */

void key_cursor_close(struct key_cursor *c); /* it is then as a new one */

/* ---- single rows of a table without a prefix, for a salvage. They may be corrupt ---- */

struct key_row {
    uint64_t parent;     /* the id of the link that leads to it; 0: it is a head */
    struct view segment; /* its part of the key */
    uint64_t link;       /* its own id; 0: it is no link, and has the key's value */
    struct view value;
    bool is_intact; /* the checksum of its key is valid */
};
/* False: it is not a link. */
bool key_row_decode_head_link(struct view key, struct view value, struct key_row *out);
/* False: its sizes are impossible. */
bool key_row_decode_tail(struct view key, struct view value, struct key_row *out);

#endif

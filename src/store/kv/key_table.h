/* key_table.h -- an LMDB table in memcmp order, whose keys may exceed LMDB's key size limit.
 * Private to store/. The table of keys is such a table, and so is the index of keys by lease.
 *
 * Each such table consists of two LMDB tables, called "heads" and "tails". A short key, of at most
 * 480 bytes, is a single row in the heads. A long key is split into segments, with one row for
 * each. The first segment is in the heads, and the others are in the tails. Each row but the last
 * is a "link": it holds an id under which the next segment is stored (key_table.c).
 *
 * The tails exist from store format 5 on. Format 4 keeps leases among the heads
 * (wire/old/old_lease.h). key_table_count includes those leases, but lookups never find them.
 *
 * Besides the errors named below, functions return those of env_error, and ERR_CORRUPT for a
 * corrupt row. Values are not verified here. They are valid until the next write or the end of the
 * transaction. */
#ifndef STORE_KV_KEY_TABLE_H
#define STORE_KV_KEY_TABLE_H

#include "base/err.h"
#include "store/lmdb/env.h"

#define KEY_TABLE_PREFIX_MAX 8u

struct key_table {
    struct env *env;
    MDB_txn *txn;
    unsigned heads, tails; /* the numbers of the two LMDB tables (env_table) */
    /* The size of the prefix, such as a lease id, that precedes the client's key in this table. The
     * prefix does not count towards the length at which a key is split. */
    unsigned prefix_size;
};

/* Looks up a key, which may even be empty or too long. Returns ERR_NOT_FOUND if it is absent. */
enum err key_table_get(const struct key_table *t, struct view key, MDB_val *value);

/* key_table_confirm_absent checks that a key which a lookup did not find is really absent, and
 * returns ERR_NOT_FOUND if so. The check is needed because LMDB has no checksums: a flipped bit in
 * a key on the search path can lead a search to the wrong position. One of the two keys next to
 * that position is then corrupt or out of order, and the result is ERR_CORRUPT. The callback
 * `check` verifies such a neighbour if it is a short key, and returns 0 or ERR_CORRUPT. */
typedef enum err key_table_check(void *context, struct view key, const MDB_val *value);
enum err key_table_confirm_absent(const struct key_table *t, struct view key, key_table_check *check, void *context);

/* Counts the keys without reading them. */
enum err key_table_count(const struct key_table *t, uint64_t *keys);
enum err key_table_clear(const struct key_table *t); /* deletes all keys */

/* A cursor in a table. To initialize it, set `table` and zero the rest. It allocates memory at its
 * first use, and must be closed before its transaction ends. */
struct key_cursor {
    struct key_table table;
    /* The current key and value. A long key is assembled in the cursor, so the view is valid only
     * until the next call on this cursor. It may be used as an argument of that call. */
    struct view key;
    MDB_val value;

    /* For key_table.c: */
    MDB_cursor *heads;
    struct key_path *path; /* NULL until the cursor has met a long key */
    unsigned depth;        /* the number of links that lead to the current row */
};

/* The next three functions position the cursor at a key, unless they return ERR_NOT_FOUND. After
 * ERR_CORRUPT, c->key holds the known part of the corrupt key, and key_cursor_next continues with
 * the following key. */
enum err key_cursor_find(struct key_cursor *c, struct view key);  /* to exactly `key` */
enum err key_cursor_seek(struct key_cursor *c, struct view from); /* to the first key >= `from` */
enum err key_cursor_next(struct key_cursor *c);                   /* to the next key */
/* Returns the id of the current key's last link, or 0 if the key is short. The tails are sorted by
 * these ids. */
uint64_t key_cursor_link(const struct key_cursor *c);

/* These functions move backwards. The seek goes to the last key that is less than `end`, or to the
 * last key of all if `end` is empty. They cannot continue after ERR_CORRUPT. */
enum err key_cursor_seek_before(struct key_cursor *c, struct view end);
enum err key_cursor_previous(struct key_cursor *c);

/* Adds or replaces a key, whose size must be between 1 and prefix_size + COMMAND_KEY_MAX bytes.
 * Sets *space to `size` bytes of space for the value, which the caller must fill before any other
 * write. Afterwards the cursor is not at a key. */
enum err key_cursor_put(struct key_cursor *c, struct view key, size_t size, uint8_t **space);
/* Works like key_cursor_put, for a key that is greater than all others. For any other key it
 * returns ERR_EXISTS and changes nothing. */
enum err key_cursor_append(struct key_cursor *c, struct view key, size_t size, uint8_t **space);
/* Deletes the current key. Afterwards the cursor is not at a key. */
enum err key_cursor_delete(struct key_cursor *c);

void key_cursor_close(struct key_cursor *c); /* the struct can be used again afterwards */

/* ---- decoding single rows ----
 *
 * These functions are used to copy keys out of a corrupt store (kv_salvage.h). They accept corrupt
 * rows. The table must have a prefix_size of 0. */

struct key_row {
    uint64_t parent;     /* the id of the link that leads to this row; 0: the row is a head */
    struct view segment; /* the row's part of the key */
    uint64_t link;       /* the row's own id; 0: the row is not a link, and holds the key's value */
    struct view value;
    bool is_intact; /* true if the checksum of the row's key is valid */
};
/* Decodes a row of the heads. Returns false if the row is not a link. */
bool key_row_decode_head_link(struct view key, struct view value, struct key_row *out);
/* Decodes a row of the tails. Returns false if its sizes are impossible. */
bool key_row_decode_tail(struct view key, struct view value, struct key_row *out);

#endif

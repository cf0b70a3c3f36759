/* kv_tables.h -- the records as a command sees them (kv_command.h).
 *
 * There are four kinds of tables: the store's open transaction (kv_record.c), a read transaction
 * (kv_read_txn.c), the recent changes during a commit (kv_decide.c), and the simulator's memory. */
#ifndef STORE_KV_TABLES_H
#define STORE_KV_TABLES_H

#include <stdint.h>

#include "base/bytes.h"
#include "wire/changes.h"
#include "wire/record.h"

/* Flags of `find`. */
#define KV_FIND_FROM     1u /* the first record whose key is not less */
#define KV_FIND_VERIFIED 2u /* a decision depends on it: ERR_CORRUPT if it is damaged */
#define KV_FIND_NEXT     4u /* a hint with FROM: it follows the one that was found last */
#define KV_FIND_LEASE    8u /* among the leases; without it, among the keys of clients */

/* Views that the functions return are valid until the next call. Both that find something may
 * return ERR_NOT_FOUND. */
struct kv_tables {
    void *context;
    int (*find)(void *context, struct view key, unsigned flags, struct record *out);
    /* The least key that has this lease. NULL in tables on which no lease is revoked. */
    int (*find_leased)(void *context, uint64_t lease, struct view *key);
    /* Changes the key that the last `find` was for, or has found. NULL: changes are only listed, so
     * `find` does not show them. */
    int (*write)(void *context, const struct key_change *change);
};

#endif

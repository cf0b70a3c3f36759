/* kv_leases.h -- the records of leases in LMDB. They are stored and hashed like the records of keys
 * (kv_record.c). From store format 5 on they have their own table, keyed by id. In earlier formats
 * they are at the end of the table of keys (wire/old/old_lease.h). */
#ifndef STORE_KV_KV_LEASES_H
#define STORE_KV_KV_LEASES_H

#include "store/lmdb/env.h"
#include "wire/changes.h"
#include "wire/record.h"

/* The leases that belong to one table of keys, as one transaction sees them. */
struct kv_leases {
    struct env *env;
    MDB_txn *txn;
    struct env_reader *reader; /* the reader that owns `txn`; NULL for a write transaction */
    unsigned table;            /* TABLE_1 or TABLE_2 */
    unsigned format;           /* the store's format */
};

/* Looks up a lease like `find` of struct kv_tables, with the same flags. With KV_FIND_FROM, `key`
 * may have any size. After ERR_CORRUPT, out->key is set if it could be read. */
int kv_leases_find(const struct kv_leases *l, struct view key, unsigned flags, struct record *out);
/* Sets or deletes a lease, and updates *sum, the sum of the record hashes. */
int kv_leases_write(const struct kv_leases *l, const struct key_change *change, uint64_t *sum);
/* Adds a lease. Returns ERR_EXISTS unless its key is greater than all existing keys. */
int kv_leases_append(const struct kv_leases *l, const struct record *r, uint64_t *sum);
/* These functions apply only to the separate table of leases. Before format 5 they do nothing, and
 * the count is 0. */
int kv_leases_clear(const struct kv_leases *l);
int kv_leases_count(const struct kv_leases *l, uint64_t *count);

#endif

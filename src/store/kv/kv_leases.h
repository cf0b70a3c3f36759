/* kv_leases.h -- the records of leases in LMDB. They are stored and hashed like the records of keys
 * (kv_record.c). From store format 5 on they have their own table, keyed by id. In earlier formats
 * they are at the end of the table of keys (wire/old/old_lease.h). */
#ifndef STORE_KV_KV_LEASES_H
#define STORE_KV_KV_LEASES_H

#include "base/err.h"
#include "store/lmdb/env.h"
#include "wire/changes.h"
#include "wire/record.h"

/* The leases of a store, as one LMDB transaction sees them. A store has two tables of keys, the
 * live one that clients use, and one that a restore fills. Each of the two has its own leases. */
struct kv_leases {
    struct env *env;
    MDB_txn *txn;
    struct env_reader *reader; /* the read transaction that owns `txn`; NULL if `txn` writes */
    unsigned table;            /* the table of keys: TABLE_1 or TABLE_2 (kv_private.h) */
    unsigned format;           /* the store's format */
};

/* Looks up the lease whose record has this `key` (record_lease_key). `flags` are the KV_FIND_ flags
 * of kv_tables.h. With KV_FIND_FROM, `key` is only a lower bound, and may have any size. After
 * ERR_CORRUPT, out->key is the key of the corrupt lease, if that key could be read. */
enum err kv_leases_find(const struct kv_leases *l, struct view key, unsigned flags, struct record *out);
/* Sets or deletes a lease, and updates *sum, the sum of the hashes of all records. */
enum err kv_leases_write(const struct kv_leases *l, const struct key_change *change, uint64_t *sum);
/* Adds a lease at the end of the table, and adds its hash to *sum. Returns ERR_EXISTS unless the
 * lease's key is greater than the keys of all existing leases. */
enum err kv_leases_append(const struct kv_leases *l, const struct record *r, uint64_t *sum);
/* These functions delete all leases, and count the leases. They work only from format 5 on, where
 * leases have their own table. In earlier formats they do nothing, and the count is 0. */
enum err kv_leases_clear(const struct kv_leases *l);
enum err kv_leases_count(const struct kv_leases *l, uint64_t *count);

#endif

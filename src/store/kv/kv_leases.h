/* kv_leases.h -- the records of leases in LMDB. They are stored and hashed as those of keys are
 * (kv_record.c). From store format 5 on they have a table of their own, by id; before that they
 * stand at the end of the table of keys (wire/old/old_lease.h). */
#ifndef STORE_KV_KV_LEASES_H
#define STORE_KV_KV_LEASES_H

#include "store/lmdb/env.h"
#include "wire/changes.h"
#include "wire/record.h"

/* The leases that belong to one table of keys, as one transaction sees them. */
struct kv_leases {
    struct env *env;
    MDB_txn *txn;
    struct env_reader *reader; /* of `txn`; NULL: it is a write transaction */
    unsigned table;            /* TABLE_1 or TABLE_2 */
    unsigned format;           /* of the store */
};

/* As `find` of struct kv_tables, with its flags. With KV_FIND_FROM, `key` may have any size. After
 * ERR_CORRUPT out->key is set if it could be read. */
int kv_leases_find(const struct kv_leases *l, struct view key, unsigned flags, struct record *out);
/* Sets or deletes a lease, and keeps *sum the sum of the hashes of the records. */
int kv_leases_write(const struct kv_leases *l, const struct key_change *change, uint64_t *sum);
/* Adds a lease whose key is greater than all that are there: ERR_EXISTS. */
int kv_leases_append(const struct kv_leases *l, const struct record *r, uint64_t *sum);
/* These two are about their own table, and do nothing before format 5: the count is 0. */
int kv_leases_clear(const struct kv_leases *l);
int kv_leases_count(const struct kv_leases *l, uint64_t *count);

#endif

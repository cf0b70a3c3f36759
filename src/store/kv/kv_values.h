/* kv_values.h -- the table of large values, from FORMAT_COMPRESSED on.
 *
 * A value of more than LARGE_VALUE_BYTES is written once, under a new number, and its record has
 * only that number (record.value_id). The history then copies the record without the value, and a
 * renewal rewrites only the record.
 *
 * Each value has exactly one owner. At first that is the key's live record. When a change replaces
 * that record, the value is "retired": it is listed under the revision of the change, and is freed
 * once the history no longer has that revision.
 *
 * A large value can also lie within its record, as in earlier formats. That applies to values that
 * existed before the format upgrade, to those of a restore through the log, and to the history that
 * a snapshot has brought. Members may differ in this, and no hash or dump depends on it. */
#ifndef STORE_KV_KV_VALUES_H
#define STORE_KV_KV_VALUES_H

#include "base/err.h"
#include "raft/raft.h"
#include "store/lmdb/env.h"
#include "wire/record.h"

/* The part of the store's state that describes the table. */
struct kv_values_state {
    uint64_t last_id;       /* of the newest value; numbers are never reused */
    uint64_t retired_bytes; /* the pages of the retired values, which count as history */
};

/* The table in one transaction. */
struct kv_values {
    struct env *env;
    MDB_txn *txn;
    struct env_reader *reader;     /* NULL in a write transaction */
    struct kv_values_state *state; /* may be NULL for reading */
};

/* Points r->value at the value that r->value_id names, if that is not 0. The view is valid until
 * the next write. Returns ERR_CORRUPT unless the table has a value of that key and size. */
enum err kv_values_load(const struct kv_values *v, struct record *r);

/* Gives a key's value the next number if it is large and has none yet. kv_values_put must then
 * write it, from memory that is not the store's. */
void kv_values_assign(struct kv_values_state *state, struct record *r);
enum err kv_values_put(const struct kv_values *v, const struct record *r);
/* Retires the value that `old` refers to, which the change at `revision` has replaced. It uses
 * only the sizes of the key and the value. */
enum err kv_values_retire(const struct kv_values *v, const struct record *old, raft_index revision);
/* Frees up to `max` values that were retired before the revision `first`. Sets *has_more if more
 * are left. */
enum err kv_values_trim(const struct kv_values *v, raft_index first, uint64_t max, bool *has_more);
/* Frees all values, when a restore replaces the keys and the history. */
enum err kv_values_clear(const struct kv_values *v);

/* A salvage copies each row with kv_values_adopt, which retires it at revision 0. The value is then
 * freed, unless kv_values_claim finds it an owner: a live record if `revision` is 0, or else the
 * change at that revision. It returns ERR_NOT_FOUND if the value has an owner already. */
enum err kv_values_adopt(const struct kv_values *v, struct view row_key, struct view row);
enum err kv_values_claim(const struct kv_values *v, const struct record *r, raft_index revision);

/* Sets *is_live to whether the key's live record refers to this value. */
typedef enum err kv_values_owner_test(void *context, struct view key, uint64_t id, bool *is_live);
/* Checks that each of up to `max` values after the number *after has exactly one owner, and that
 * each retired value in that range exists. It advances *after, even if it returns ERR_CORRUPT.
 * Returns ERR_NOT_FOUND after the last value. */
enum err kv_values_check(const struct kv_values *v, kv_values_owner_test *test, void *context, uint64_t *after,
                         unsigned max);
/* Returns ERR_CORRUPT if `old` refers to a value that is not retired at `revision`. */
enum err kv_values_check_retired(const struct kv_values *v, const struct record *old, raft_index revision);

#endif

#include "store/kv/kv_leases.h"

#include <string.h>
#include <sys/param.h>

#include "base/err.h"
#include "store/kv/kv_private.h"
#include "wire/old/old_lease.h"

#define OWN_TIME_SIZE 8u /* in the index of leases, so many bytes 0 stand for a time to live */

/* ---- the place of a lease ---- */

static bool has_own_table(const struct kv_leases *l)
{
    return l->format >= FORMAT_HISTORY;
}

static enum err open_cursor(const struct kv_leases *l, MDB_cursor **out)
{
    const unsigned table = has_own_table(l) ? LEASE_RECORDS + l->table : l->table;

    return env_error(l->env, mdb_cursor_open(l->txn, env_table(l->env, table), out));
}

static MDB_val stored_key(const struct kv_leases *l, struct view key, uint8_t buffer[OLD_LEASE_KEY_SIZE])
{
    if (has_own_table(l))
        return env_val(key);
    return env_val(old_lease_encode((struct record_name){.key = key, .is_lease = true}, buffer));
}

/* The reverse. ERR_NOT_FOUND: it is a client's key. */
static enum err key_of_stored(const struct kv_leases *l, struct view stored, struct view *key)
{
    struct record_name name = {.key = stored, .is_lease = true};

    if (!has_own_table(l)) {
        if (stored.size <= OLD_KEY_MAX)
            return ERR_NOT_FOUND;
        name = old_lease_decode(stored);
    }
    if (!name.is_lease || name.key.size != RECORD_LEASE_KEY_SIZE)
        return ERR_CORRUPT;
    *key = name.key;
    return 0;
}

/* Moves the cursor, and reads the lease there. ERR_NOT_FOUND: there is none, or a client's key. */
static enum err move(const struct kv_leases *l, MDB_cursor *c, MDB_val key, MDB_cursor_op op, struct record *out,
                     uint64_t *hash)
{
    MDB_val data;
    enum err err = env_error(l->env, mdb_cursor_get(c, &key, &data, op));

    if (err == 0)
        err = key_of_stored(l, view_of(key.mv_data, key.mv_size), &out->key);
    if (err != 0)
        return err;
    if (l->reader != NULL && !env_holds(l->reader, data.mv_data, data.mv_size))
        return ERR_CORRUPT;
    err = kv_record_head(out->key, &data, out, hash);
    out->is_lease = true;
    return err;
}

/* ---- finding ---- */

static enum err move_verified(const struct kv_leases *l, MDB_cursor *c, MDB_val key, MDB_cursor_op op,
                              struct record *out)
{
    uint64_t hash = 0;
    enum err err = move(l, c, key, op, out, &hash);

    return err == 0 ? kv_record_verify(out, hash) : err;
}

/* LMDB has no checksums, so with a flipped bit in a key it looks in the wrong place. Then one of
 * the two neighbours of that place is corrupt or out of order. */
static enum err confirm_absent(const struct kv_leases *l, MDB_cursor *c, struct view key)
{
    uint8_t buffer[OLD_LEASE_KEY_SIZE];
    const MDB_val stored = stored_key(l, key, buffer);
    struct record neighbour;
    enum err err = move_verified(l, c, stored, MDB_SET_RANGE, &neighbour);

    if (err != 0 && err != ERR_NOT_FOUND)
        return err;
    if (err == 0 && view_compare(neighbour.key, key) <= 0)
        return ERR_CORRUPT;
    err = move_verified(l, c, stored, err == 0 ? MDB_PREV : MDB_LAST, &neighbour);
    if (err != 0)
        return err;
    return view_compare(neighbour.key, key) < 0 ? ERR_NOT_FOUND : ERR_CORRUPT;
}

static enum err find_from(const struct kv_leases *l, MDB_cursor *c, struct view from, struct record *out,
                          uint64_t *hash)
{
    uint8_t min[RECORD_LEASE_KEY_SIZE] = {}, buffer[OLD_LEASE_KEY_SIZE];
    MDB_val stored;
    enum err err = 0;

    if (from.size > 0)
        memcpy(min, from.data, MIN(from.size, sizeof min));
    stored = stored_key(l, view_of(min, sizeof min), buffer);
    out->key = view_of(NULL, 0);
    err = move(l, c, stored, MDB_SET_RANGE, out, hash);
    if (out->key.size > 0 && view_compare(out->key, from) < 0) /* `from` is that key and more */
        return move(l, c, stored, MDB_NEXT, out, hash);
    return err;
}

enum err kv_leases_find(const struct kv_leases *l, struct view key, unsigned flags, struct record *out)
{
    const bool is_range = (flags & KV_FIND_FROM) != 0;
    uint8_t buffer[OLD_LEASE_KEY_SIZE];
    MDB_cursor *c = NULL;
    uint64_t hash = 0;
    enum err err = open_cursor(l, &c);

    if (err != 0)
        return err;
    if (is_range)
        err = find_from(l, c, key, out, &hash);
    else
        err = move(l, c, stored_key(l, key, buffer), MDB_SET_KEY, out, &hash);
    if (err == 0 && (flags & KV_FIND_VERIFIED) != 0)
        err = kv_record_verify(out, hash);
    if (err == ERR_NOT_FOUND && !is_range && l->reader != NULL)
        err = confirm_absent(l, c, key);
    mdb_cursor_close(c);
    return err;
}

/* ---- writing ---- */

/* This function and the next return LMDB's code. */
static int delete_if_there(struct env *e, MDB_cursor *c, MDB_val key)
{
    const int rc = mdb_cursor_get(c, &key, NULL, MDB_SET);

    if (rc == MDB_NOTFOUND)
        return 0;
    return rc == 0 ? env_delete(e, c) : rc;
}

/* Format 4 has each lease in the index of leases, too, as a key with a time to live. */
static int update_index(const struct kv_leases *l, const struct record *old, const struct record *next)
{
    uint8_t buffer[OWN_TIME_SIZE + OLD_LEASE_KEY_SIZE] = {};
    MDB_val key = {sizeof buffer, buffer}, none = {0, buffer};
    MDB_cursor *index = NULL;
    int rc = 0;

    if (has_own_table(l))
        return 0;
    if ((old->ttl_ms != 0) == (next->ttl_ms != 0))
        return 0;
    old_lease_encode(record_name_of(next), buffer + OWN_TIME_SIZE);
    rc = mdb_cursor_open(l->txn, env_table(l->env, LEASES + l->table), &index);
    if (rc == 0 && next->ttl_ms != 0)
        rc = env_put(l->env, index, &key, &none, 0);
    else if (rc == 0)
        rc = delete_if_there(l->env, index, key); /* a corrupt record may show a wrong time */
    mdb_cursor_close(index);
    return rc;
}

static enum err write_at(const struct kv_leases *l, MDB_cursor *c, const struct key_change *change, uint64_t *sum)
{
    uint8_t buffer[OLD_LEASE_KEY_SIZE];
    const MDB_val key = stored_key(l, change->record.key, buffer);
    struct record old = {};
    uint64_t old_hash = 0;
    const enum err err = move(l, c, key, MDB_SET_KEY, &old, &old_hash);
    int rc = 0;

    if (err != 0 && err != ERR_NOT_FOUND)
        return err;
    *sum -= old_hash;
    if (change->kind == KEY_SET)
        rc = kv_record_put(l->env, c, key, &change->record, 0, sum);
    else if (err == 0)
        rc = env_delete(l->env, c);
    if (rc == 0)
        rc = update_index(l, &old, &change->record);
    return env_error(l->env, rc);
}

enum err kv_leases_write(const struct kv_leases *l, const struct key_change *change, uint64_t *sum)
{
    MDB_cursor *c = NULL;
    enum err err = open_cursor(l, &c);

    if (err == 0)
        err = write_at(l, c, change, sum);
    mdb_cursor_close(c);
    return err;
}

enum err kv_leases_append(const struct kv_leases *l, const struct record *r, uint64_t *sum)
{
    uint8_t buffer[OLD_LEASE_KEY_SIZE];
    MDB_cursor *c = NULL;
    const enum err err = open_cursor(l, &c);
    int rc = 0;

    if (err != 0)
        return err;
    rc = kv_record_put(l->env, c, stored_key(l, r->key, buffer), r, MDB_APPEND, sum);
    mdb_cursor_close(c);
    if (rc == 0)
        rc = update_index(l, &(struct record){}, r);
    return rc == MDB_KEYEXIST ? ERR_EXISTS : env_error(l->env, rc);
}

enum err kv_leases_clear(const struct kv_leases *l)
{
    if (!has_own_table(l))
        return 0;
    return env_error(l->env, mdb_drop(l->txn, env_table(l->env, LEASE_RECORDS + l->table), 0));
}

enum err kv_leases_count(const struct kv_leases *l, uint64_t *count)
{
    *count = 0;
    return has_own_table(l) ? env_count(l->env, l->txn, LEASE_RECORDS + l->table, count) : 0;
}

/* kv_record.c -- one record of the store, and the hash that protects it.
 *
 * The hash of a record is the XXH3 of key, revision, attributes and value. It is in
 * the record, because LMDB has no checksums, and verified when the record is read for a client, a
 * snapshot or a condition. The hash of the store is the sum of all these, modulo 2^64, and of a
 * hash of the configuration (wire/content.h). So it does not depend on the order of changes, costs
 * one hash for each change (the hash of a replaced record is stored in it), and is equal on members
 * that have applied the same entries.
 *
 * The index of leases finds the keys of a lease, and those with a time to live: its keys are u64
 * lease (0: the record has a time of its own) and the record's key. It follows from the records, so
 * neither the hash nor a dump has it. */
#include <string.h>

#include "base/codec.h"
#include "base/err.h"
#include "store/kv_private.h"
#include "wire/old_lease.h"

#define LEASE_SIZE 8u
#define HASH_AT    8u /* in a stored value, after the revision */
/* For a record whose own cannot be read. It is not 0, so the key exists and can be replaced. */
#define REVISION_UNKNOWN (~RECORD_EXTENDED)

/* ---- the index of leases ---- */

static MDB_val index_key(uint64_t lease, struct view key, uint8_t *buffer)
{
    codec_put_u64(buffer, lease);
    if (key.size > 0)
        memcpy(buffer + LEASE_SIZE, key.data, key.size);
    return env_val(view_of(buffer, LEASE_SIZE + key.size));
}

static bool is_indexed(const struct record *r)
{
    return r->lease != 0 || r->ttl_ms != 0;
}

/* The index for the table of the cursor. This relies on LMDB, which numbers the tables of an
 * environment in the order in which they were opened: that of kv_env_options. */
static MDB_dbi index_of(MDB_cursor *c)
{
    return mdb_cursor_dbi(c) + LEASES;
}

/* For a key whose record changes from `old` to `next`. Returns LMDB's code. */
static int update_index(MDB_cursor *c, const struct record *old, const struct record *next)
{
    uint8_t buffer[LEASE_SIZE + RECORD_KEY_MAX];
    MDB_val key, none = {0, buffer};

    if (is_indexed(old) == is_indexed(next) && old->lease == next->lease)
        return 0;
    if (is_indexed(old)) {
        int rc = 0;

        key = index_key(old->lease, next->key, buffer);
        rc = mdb_del(mdb_cursor_txn(c), index_of(c), &key, NULL);
        if (rc != 0 && rc != MDB_NOTFOUND) /* a damaged record may name a lease that it never had */
            return rc;
    }
    if (!is_indexed(next))
        return 0;
    key = index_key(next->lease, next->key, buffer);
    return mdb_put(mdb_cursor_txn(c), index_of(c), &key, &none, 0);
}

int kv_record_find_leased(struct kv_store *s, MDB_txn *txn, unsigned table, uint64_t lease, struct view from,
                          struct view *key)
{
    uint8_t buffer[LEASE_SIZE + RECORD_KEY_MAX + 1];
    MDB_val k = index_key(lease, from, buffer), data;
    MDB_cursor *c = NULL;
    int rc = mdb_cursor_open(txn, env_table(s->env, LEASES + table), &c);

    if (rc == 0)
        rc = mdb_cursor_get(c, &k, &data, MDB_SET_RANGE);
    mdb_cursor_close(c);
    if (rc != 0)
        return env_error(s->env, rc);
    if (k.mv_size <= LEASE_SIZE || k.mv_size > LEASE_SIZE + RECORD_KEY_MAX)
        return ERR_CORRUPT;
    *key = view_of((const uint8_t *)k.mv_data + LEASE_SIZE, k.mv_size - LEASE_SIZE);
    if (old_lease_is_key(*key))
        return ERR_NOT_FOUND;
    return codec_get_u64(k.mv_data) == lease ? 0 : ERR_NOT_FOUND;
}

/* ---- records ---- */

int kv_record_put(MDB_cursor *c, MDB_val key, const struct record *r, unsigned flags, uint64_t *sum)
{
    uint8_t head[RECORD_HEAD + RECORD_EXTENSION_SIZE];
    uint64_t hash = content_record_hash(r), encoded = record_encode(r, head + RECORD_HEAD);
    size_t size = RECORD_HEAD + record_extension_size(encoded);
    MDB_val data = {.mv_size = size + r->value.size, .mv_data = NULL};
    int rc = mdb_cursor_put(c, &key, &data, flags | MDB_RESERVE);

    if (rc != 0)
        return rc;
    codec_put_u64(head, encoded);
    codec_put_u64(head + HASH_AT, hash);
    memcpy(data.mv_data, head, size);
    if (r->value.size > 0)
        memcpy((uint8_t *)data.mv_data + size, r->value.data, r->value.size);
    *sum += hash;
    return 0;
}

int kv_record_append(MDB_cursor *c, const struct record *r, uint64_t *sum)
{
    int rc = kv_record_put(c, env_val(r->key), r, MDB_APPEND, sum);

    return rc == 0 ? update_index(c, &(struct record){.revision = 0}, r) : rc;
}

int kv_record_head(struct view key, const MDB_val *data, struct record *out, uint64_t *hash)
{
    const uint8_t *bytes = data->mv_data;
    uint64_t encoded = 0;
    size_t size = 0;

    if (data->mv_size < RECORD_HEAD || key.size > RECORD_KEY_MAX)
        return ERR_CORRUPT;
    encoded = codec_get_u64(bytes);
    size = RECORD_HEAD + record_extension_size(encoded);
    if (data->mv_size < size) { /* the record is damaged, as its hash will show */
        encoded = REVISION_UNKNOWN;
        size = RECORD_HEAD;
    }
    out->key = key;
    out->value = view_of(bytes + size, data->mv_size - size);
    out->is_lease = false;
    out->staged = false;
    record_decode(encoded, bytes + RECORD_HEAD, out);
    *hash = codec_get_u64(bytes + HASH_AT);
    return 0;
}

int kv_record_verify(const struct record *r, uint64_t hash)
{
    /* The hash of a first version does not cover `version` and `created`, since they follow from
     * the revision (record_encode). Damage to them is found here. */
    if (r->version == 0)
        return ERR_CORRUPT;
    if (r->version == 1 && r->created != r->revision)
        return ERR_CORRUPT;
    return content_record_hash(r) == hash ? 0 : ERR_CORRUPT;
}

int kv_record_split(struct view key, const MDB_val *data, struct record *out)
{
    uint64_t hash = 0;
    int err = kv_record_head(key, data, out, &hash);

    return err == 0 ? kv_record_verify(out, hash) : err;
}

/* ---- struct kv_tables ---- */

static MDB_cursor_op cursor_op(struct view key, unsigned flags)
{
    if ((flags & KV_FIND_FROM) == 0)
        return MDB_SET;
    return key.size > 0 ? MDB_SET_RANGE : MDB_FIRST; /* LMDB has no empty key */
}

/* The cursor stays at the record, and write_change needs its hash and its place in the index of
 * leases. An absent key has neither. */
static int find_key(struct kv_store *s, struct view key, unsigned flags, struct record *out)
{
    MDB_val k = env_val(key), data;
    int err = env_error(s->env, mdb_cursor_get(s->open.cursor, &k, &data, cursor_op(key, flags)));

    if (err == 0 && old_lease_is_key(view_of(k.mv_data, k.mv_size)))
        err = ERR_NOT_FOUND;
    s->open.found.lease = 0;
    s->open.found.ttl_ms = 0;
    s->open.found_hash = 0;
    if (err == 0)
        err = kv_record_head(view_of(k.mv_data, k.mv_size), &data, &s->open.found, &s->open.found_hash);
    *out = s->open.found;
    if (err != 0 || (flags & KV_FIND_VERIFIED) == 0)
        return err;
    return kv_record_split(out->key, &data, out);
}

static int find(void *context, struct view key, unsigned flags, struct record *out)
{
    struct kv_store *s = context;
    const struct kv_leases leases = kv_open_leases(s, s->open.state.restoring.live);

    kv_count_step(s);
    if ((flags & KV_FIND_LEASE) != 0)
        return kv_leases_find(&leases, key, flags, out);
    return find_key(s, key, flags, out);
}

static int find_leased(void *context, uint64_t lease, struct view *key)
{
    struct kv_store *s = context;

    return kv_record_find_leased(s, s->open.txn, s->open.state.restoring.live, lease, view_of(NULL, 0), key);
}

static int write_key(struct kv_store *s, const struct key_change *change)
{
    const struct record *r = &change->record;
    int rc = 0;

    s->open.state.records -= s->open.found_hash;
    if (change->kind == KEY_SET)
        rc = kv_record_put(s->open.cursor, env_val(r->key), r, 0, &s->open.state.records);
    else
        rc = mdb_cursor_del(s->open.cursor, 0);
    if (rc == 0 && kv_is_changed_over(&s->open.state)) /* format 3 has no index of leases */
        rc = update_index(s->open.cursor, &s->open.found, r);
    return env_error(s->env, rc);
}

static int write_change(void *context, const struct key_change *change)
{
    struct kv_store *s = context;
    const struct kv_leases leases = kv_open_leases(s, s->open.state.restoring.live);

    s->open.changes++;
    if (change->kind == KEY_SET) {
        s->open.bytes += RECORD_HEAD + change->record.value.size;
        s->open.grows = true;
    }
    if (change->record.is_lease)
        return kv_leases_write(&leases, change, &s->open.state.records);
    return write_key(s, change);
}

struct kv_tables kv_record_tables(struct kv_store *s)
{
    return (struct kv_tables){s, find, find_leased, write_change};
}

/* kv_record.c -- one record of the store, and the hash that protects it.
 *
 * The hash of a record is the XXH3 of key, revision, attributes and value. It is in
 * the record, because LMDB has no checksums, and verified when the record is read for a client, a
 * snapshot or a condition. The hash of the store is the sum of all these, modulo 2^64, and of a
 * hash of the configuration (wire/content.h). So it does not depend on the order of changes, costs
 * one hash for each change (the hash of a replaced record is stored in it), and is equal on members
 * that have applied the same entries.
 *
 * From format 9 on, a record with a compressed or large value has a prefix: u32 plain size (0: the
 * value is not compressed), and u32 flags. Read as a revision, it has RECORD_STARTED without
 * RECORD_EXTENDED, which no revision has. In the place of a large value (kv_values.h), the record
 * has its u64 number, its u32 size, and a u64 checksum of the key and all preceding bytes.
 *
 * The index of leases finds the keys of a lease, and those with a time to live: its keys are u64
 * lease (0: the record has a time of its own) and the record's key. It follows from the records, so
 * neither the hash nor a dump has it. */
#include <string.h>

#include "base/check.h"
#include "base/checksum.h"
#include "base/codec.h"
#include "base/err.h"
#include "store/kv/kv_private.h"

#define LEASE_SIZE    8u
#define HASH_AT       8u /* in a stored value, after the revision */
#define PREFIX_MARK   RECORD_STARTED
#define HAS_REFERENCE (UINT64_C(1) << 32)     /* in the prefix */
enum { VALUE_SIZE_AT = 8, CHECKSUM_AT = 12 }; /* in a reference, after the number */
/* For a record whose own cannot be read. It is not 0, so the key exists and can be replaced. */
#define REVISION_UNKNOWN (~RECORD_EXTENDED)

static_assert(LEASE_SIZE <= KEY_TABLE_PREFIX_MAX, "the index has a lease before each key");

void kv_cursors_open(struct kv_cursors *c, struct env *env, MDB_txn *txn, unsigned table)
{
    const unsigned index = LEASES + table;

    c->records = (struct key_cursor){.table = {env, txn, table, TAILS + table, 0}};
    c->index = (struct key_cursor){.table = {env, txn, index, TAILS + index, LEASE_SIZE}};
    c->has_placeholder = false;
}

void kv_cursors_close(struct kv_cursors *c)
{
    key_cursor_close(&c->records);
    key_cursor_close(&c->index);
}

/* ---- the index of leases ---- */

struct index_key {
    uint8_t bytes[LEASE_SIZE + RECORD_KEY_MAX + 1]; /* a search may begin just after a key */
};

static struct view index_key(uint64_t lease, struct view key, struct index_key *buffer)
{
    CHECK(LEASE_SIZE + key.size <= sizeof buffer->bytes);
    codec_put_u64(buffer->bytes, lease);
    if (key.size > 0)
        memcpy(buffer->bytes + LEASE_SIZE, key.data, key.size);
    return view_of(buffer->bytes, LEASE_SIZE + key.size);
}

static bool is_indexed(const struct record *r)
{
    return r->lease != 0 || r->ttl_ms != 0;
}

/* LMDB abandons the page of a table that becomes empty, but still writes it at the commit. A
 * cluster's only lock would thus cost a page for each use, a third of all its disk writes. So the
 * index keeps a placeholder until the commit. That sorts before every key of the index, so no
 * search finds it. */
#define PLACEHOLDER view_of("", 1)

static enum err keep_index_page(struct kv_cursors *c)
{
    const struct key_table *index = &c->index.table;
    uint8_t *no_value = NULL;
    uint64_t rows = 0;
    enum err err = 0;

    if (c->has_placeholder)
        return 0;
    err = env_count(index->env, index->txn, index->heads, &rows);
    if (err != 0)
        return err;
    if (rows != 1)
        return 0;
    err = key_cursor_put(&c->index, PLACEHOLDER, 0, &no_value);
    c->has_placeholder = err == 0;
    return err;
}

enum err kv_record_finish_index(struct kv_cursors *c)
{
    enum err err = 0;

    if (!c->has_placeholder)
        return 0;
    c->has_placeholder = false;
    err = key_cursor_find(&c->index, PLACEHOLDER);
    if (err == ERR_NOT_FOUND)
        return ERR_CORRUPT;
    return err == 0 ? key_cursor_delete(&c->index) : err;
}

static enum err remove_from_index(struct kv_cursors *c, uint64_t lease, struct view key)
{
    struct index_key buffer;
    enum err err = keep_index_page(c);

    if (err != 0)
        return err;
    err = key_cursor_find(&c->index, index_key(lease, key, &buffer));
    if (err == ERR_NOT_FOUND) /* a corrupt record may name a lease that it never had */
        return 0;
    return err == 0 ? key_cursor_delete(&c->index) : err;
}

static enum err add_to_index(struct key_cursor *index, uint64_t lease, struct view key)
{
    struct index_key buffer;
    uint8_t *no_value = NULL;

    return key_cursor_put(index, index_key(lease, key, &buffer), 0, &no_value);
}

enum err kv_record_update_index(struct kv_cursors *c, const struct record *old, const struct record *next)
{
    enum err err = 0;

    if (is_indexed(old) == is_indexed(next) && old->lease == next->lease)
        return 0;
    if (is_indexed(old))
        err = remove_from_index(c, old->lease, next->key);
    if (err == 0 && is_indexed(next))
        err = add_to_index(&c->index, next->lease, next->key);
    return err;
}

static enum err split_index_key(struct view found, struct leased_key *out)
{
    if (found.size <= LEASE_SIZE || found.size > LEASE_SIZE + COMMAND_KEY_MAX)
        return ERR_CORRUPT;
    out->lease = codec_get_u64(found.data);
    out->key = view_of(found.data + LEASE_SIZE, found.size - LEASE_SIZE);
    return 0;
}

static enum err seek_in_index(struct key_cursor *index, struct leased_key from, struct leased_key *out)
{
    struct index_key buffer;
    const enum err err = key_cursor_seek(index, index_key(from.lease, from.key, &buffer));

    return err == 0 ? split_index_key(index->key, out) : err;
}

enum err kv_record_find_leased(struct kv_cursors *c, uint64_t lease, struct view from, struct view *key)
{
    struct leased_key found;
    const enum err err = seek_in_index(&c->index, (struct leased_key){lease, from}, &found);

    if (err != 0)
        return err;
    *key = found.key;
    return found.lease == lease ? 0 : ERR_NOT_FOUND;
}

enum err kv_read_txn_seek_leased(struct kv_read_txn *t, struct leased_key from, struct leased_key *out)
{
    enum err err = 0;

    env_work_begin(t->store->env);
    err = seek_in_index(&t->cursors.index, from, out);
    env_work_end(t->store->env);
    return err;
}

enum err kv_read_txn_next_leased(struct kv_read_txn *t, struct leased_key *out)
{
    enum err err = 0;

    env_work_begin(t->store->env);
    err = key_cursor_next(&t->cursors.index);
    if (err == 0)
        err = split_index_key(t->cursors.index.key, out);
    env_work_end(t->store->env);
    return err;
}

/* ---- records ---- */

static uint64_t checksum_of_reference(struct view key, const uint8_t *stored, size_t size)
{
    return checksum(stored, size - RECORD_REFERENCE + CHECKSUM_AT, checksum(key.data, key.size, 0));
}

static void append_reference(const struct record *r, struct kv_head *head)
{
    uint8_t *reference = head->bytes + head->size;

    head->size += RECORD_REFERENCE;
    head->value = view_of(NULL, 0);
    codec_put_u64(reference, r->value_id);
    codec_put_u32(reference + VALUE_SIZE_AT, (uint32_t)r->value.size);
    codec_put_u64(reference + CHECKSUM_AT, checksum_of_reference(r->key, head->bytes, head->size));
}

void kv_record_encode_head(const struct record *r, uint64_t hash, struct kv_head *out)
{
    const uint64_t prefix = r->plain_size | (r->value_id != 0 ? HAS_REFERENCE : 0);
    const size_t at = prefix != 0 ? RECORD_PREFIX : 0;
    const uint64_t encoded = record_encode(r, out->bytes + at + RECORD_HEAD);

    codec_put_u64(out->bytes, PREFIX_MARK | prefix); /* overwritten if there is none */
    codec_put_u64(out->bytes + at, encoded);
    codec_put_u64(out->bytes + at + HASH_AT, hash);
    out->size = at + RECORD_HEAD + record_extension_size(encoded);
    out->value = r->value;
    if (r->value_id != 0)
        append_reference(r, out);
}

static void fill(uint8_t *room, const struct kv_head *head)
{
    memcpy(room, head->bytes, head->size);
    if (head->value.size > 0)
        memcpy(room + head->size, head->value.data, head->value.size);
}

int kv_record_put(struct env *e, MDB_cursor *c, MDB_val key, const struct record *r, unsigned flags, uint64_t *sum)
{
    const uint64_t hash = content_record_hash(r);
    struct kv_head head;

    kv_record_encode_head(r, hash, &head);
    MDB_val data = {.mv_size = head.size + head.value.size};
    const int rc = env_put(e, c, &key, &data, flags | MDB_RESERVE);
    if (rc != 0)
        return rc;
    fill(data.mv_data, &head);
    *sum += hash;
    return 0;
}

/* `reserve` is key_cursor_put or key_cursor_append. */
static enum err put_key(struct key_cursor *c, enum err (*reserve)(struct key_cursor *, struct view, size_t, uint8_t **),
                        const struct record *r, uint64_t *sum)
{
    const uint64_t hash = content_record_hash(r);
    uint8_t *room = NULL;
    struct kv_head head;

    kv_record_encode_head(r, hash, &head);
    const enum err err = reserve(c, r->key, head.size + head.value.size, &room);
    if (err != 0)
        return err;
    fill(room, &head);
    *sum += hash;
    return 0;
}

enum err kv_record_set(struct kv_cursors *c, const struct record *r, uint64_t *sum)
{
    return put_key(&c->records, key_cursor_put, r, sum);
}

enum err kv_record_append(struct kv_cursors *c, const struct record *r, uint64_t *sum)
{
    const enum err err = put_key(&c->records, key_cursor_append, r, sum);

    return err == 0 && is_indexed(r) ? add_to_index(&c->index, r->lease, r->key) : err;
}

enum err kv_record_delete(struct key_cursor *records, struct view key)
{
    const enum err err = key_cursor_find(records, key);

    if (err == ERR_NOT_FOUND)
        return ERR_CORRUPT;
    if (err != 0)
        return err;
    return key_cursor_delete(records);
}

/* Returns 0 if the record has no valid prefix. */
static uint64_t prefix_of(const MDB_val *data)
{
    const uint64_t prefix = codec_get_u64(data->mv_data) ^ PREFIX_MARK;

    if (data->mv_size < RECORD_PREFIX + RECORD_HEAD)
        return 0;
    return (prefix & ~HAS_REFERENCE) <= ENTRY_PAYLOAD_MAX ? prefix : 0;
}

/* A corrupt reference is left as the record's value, which its hash then shows to be wrong. So its
 * number can never free the value of another record. */
static void take_reference(const MDB_val *data, struct record *r)
{
    const uint8_t *reference = r->value.data;

    if (r->value.size != RECORD_REFERENCE)
        return;
    if (codec_get_u64(reference + CHECKSUM_AT) != checksum_of_reference(r->key, data->mv_data, data->mv_size))
        return;
    r->value_id = codec_get_u64(reference);
    r->value = view_of(NULL, codec_get_u32(reference + VALUE_SIZE_AT));
}

enum err kv_record_head(struct view key, const MDB_val *data, struct record *out, uint64_t *hash)
{
    if (data->mv_size < RECORD_HEAD || key.size > RECORD_KEY_MAX)
        return ERR_CORRUPT;
    const uint64_t prefix = prefix_of(data);
    const size_t at = prefix != 0 ? RECORD_PREFIX : 0;
    const uint8_t *bytes = data->mv_data;
    uint64_t encoded = codec_get_u64(bytes + at);
    size_t size = at + RECORD_HEAD + record_extension_size(encoded);

    if (data->mv_size < size) { /* the record is corrupt, as its hash will show */
        encoded = REVISION_UNKNOWN;
        size = at + RECORD_HEAD;
    }
    out->key = key;
    out->value = view_of(bytes + size, data->mv_size - size);
    out->value_id = 0;
    out->plain_size = (uint32_t)prefix;
    out->is_lease = false;
    out->staged = false;
    record_decode(encoded, bytes + at + RECORD_HEAD, out);
    *hash = codec_get_u64(bytes + at + HASH_AT);
    if ((prefix & HAS_REFERENCE) != 0)
        take_reference(data, out);
    return 0;
}

enum err kv_record_verify(const struct record *r, uint64_t hash)
{
    /* record_encode takes 0 for the default of these two, so the hash may not show this
     * corruption. */
    if (r->version == 0 || r->created == 0)
        return ERR_CORRUPT;
    if (r->value_id != 0 && r->value.data == NULL) /* the reference has its own checksum */
        return 0;
    return content_record_hash(r) == hash ? 0 : ERR_CORRUPT;
}

enum err kv_record_split(struct view key, const MDB_val *data, struct record *out)
{
    uint64_t hash = 0;
    enum err err = kv_record_head(key, data, out, &hash);

    return err == 0 ? kv_record_verify(out, hash) : err;
}

enum err kv_record_read(const struct kv_values *v, struct view key, const MDB_val *data, struct record *out)
{
    uint64_t hash = 0;
    enum err err = kv_record_head(key, data, out, &hash);

    if (err == 0)
        err = kv_values_load(v, out);
    return err == 0 ? kv_record_verify(out, hash) : err;
}

enum err kv_record_owns_value(void *table, struct view key, uint64_t id, bool *is_live)
{
    struct record r = {};
    uint64_t hash = 0;
    MDB_val row;
    enum err err = key_table_get(table, key, &row);

    /* The size is tested first, because a corrupt one may reach beyond the file. */
    if (err == 0 && row.mv_size <= sizeof(struct kv_head))
        err = kv_record_head(key, &row, &r, &hash);
    if (err != 0 && err != ERR_NOT_FOUND)
        return err;
    *is_live = r.value_id == id;
    return 0;
}

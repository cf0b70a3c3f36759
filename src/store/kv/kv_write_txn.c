/* kv_write_txn.c -- the store's open transaction as a command sees it (kv_tables.h). */
#include "base/err.h"
#include "store/kv/kv_private.h"

/* A count verifies its first record, and then goes from row to row: a search for the key after a
 * corrupt one would leave out others, or go back and never end. */
static bool is_step_of_count(unsigned flags)
{
    return (flags & KV_FIND_KEY) != 0 && (flags & KV_FIND_NEXT) != 0;
}

static enum err move_to_key(struct queue_cursor *c, struct view key, unsigned flags)
{
    if (is_step_of_count(flags))
        return queue_cursor_step(c);
    if ((flags & KV_FIND_FROM) != 0)
        return queue_cursor_seek(c, key, QUEUE_EXISTING);
    return queue_cursor_find(c, key);
}

/* Reads the current record of the key at the cursor into s->open.found, and records its base. */
static enum err read_found(struct kv_store *s)
{
    struct key_state *k = &s->open.keys.at;
    struct record row = {};
    MDB_val value = k->row;
    uint64_t hash = 0;
    enum err err = 0;

    if (k->has_row)
        err = kv_record_head(k->key, &k->row, &row, &hash);
    s->open.base = (struct kv_base){hash, row.revision, row.value.size};
    if (err == 0)
        err = queue_value(&s->open.queue, k, &value);
    s->open.found_size = value.mv_size;
    if (err != 0)
        return err;
    return kv_record_head(k->key, &value, &s->open.found, &s->open.found_hash);
}

/* The cursor stays at the record, and write_change needs its hash and its place in the index of
 * leases. An absent key has neither. */
static enum err find_key(struct kv_store *s, struct view key, unsigned flags, struct record *out)
{
    enum err err = move_to_key(&s->open.keys, key, flags);

    s->open.found.lease = 0;
    s->open.found.ttl_ms = 0;
    s->open.found_hash = 0;
    if (err == 0 || err == ERR_NOT_FOUND)
        err = read_found(s);
    *out = s->open.found;
    if (err != 0)
        return err;
    if (is_step_of_count(flags))
        return 0;
    if ((flags & (KV_FIND_VERIFIED | KV_FIND_KEY)) == 0)
        return 0;
    return kv_record_verify(out, s->open.found_hash);
}

static enum err find(void *context, struct view key, unsigned flags, struct record *out)
{
    struct kv_store *s = context;
    const struct kv_leases leases = kv_open_leases(s, s->open.state.restoring.live);

    kv_count_step(s);
    if ((flags & KV_FIND_LEASE) != 0)
        return kv_leases_find(&leases, key, flags, out);
    return find_key(s, key, flags, out);
}

static enum err find_leased(void *context, uint64_t lease, struct view *key)
{
    struct kv_store *s = context;

    return kv_record_find_leased(&s->open.cursors, lease, view_of(NULL, 0), key);
}

static enum err write_key(struct kv_store *s, const struct key_change *change)
{
    const uint64_t offered_before = s->open.offered_weight;
    enum err err = kv_queue_write(s, change);

    s->open.state.records -= s->open.found_hash;
    if (err == 0 && kv_has_index(&s->open.state))
        err = kv_record_update_index(&s->open.cursors, &s->open.found, &change->record);
    return err == 0 ? kv_merge_if_crowded(s, s->open.offered_weight - offered_before) : err;
}

static enum err write_record(struct kv_store *s, const struct key_change *change)
{
    const struct kv_leases leases = kv_open_leases(s, s->open.state.restoring.live);

    s->open.changes++;
    if (change->kind == KEY_SET)
        s->open.bytes += RECORD_HEAD + change->record.value.size;
    if (change->record.is_lease)
        return kv_leases_write(&leases, change, &s->open.state.records);
    return write_key(s, change);
}

static enum err write_change(void *context, const struct key_change *change)
{
    struct kv_store *s = context;
    const enum err err = write_record(s, change);

    return err == 0 ? kv_rows_flush_if_many(s) : err;
}

static enum err renew(void *context, const struct record *r)
{
    return write_record(context, &(struct key_change){.kind = KEY_SET, .record = *r});
}

struct kv_tables kv_write_txn_tables(struct kv_store *s)
{
    return (struct kv_tables){
        s, find, find_leased, write_change, renew, kv_rows_of_store(s), kv_auth_table_of_store(s), s->observer};
}

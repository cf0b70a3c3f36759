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

/* A command may replace a corrupt record, but nothing may try to expand its value. */
static enum err check_found(struct kv_store *s, unsigned flags)
{
    const struct kv_values values = kv_open_values(s);
    const bool must_verify = (flags & (KV_FIND_VERIFIED | KV_FIND_KEY)) != 0;
    struct record *found = &s->open.found;
    enum err err = kv_values_load(&values, found);

    if (err == 0 && (must_verify || record_is_compressed(found)))
        err = kv_record_verify(found, s->open.found_hash);
    if (err != ERR_CORRUPT || must_verify)
        return err;
    record_omit_value(found);
    return 0;
}

/* The cursor stays at the record, and write_change needs its hash and its place in the index of
 * leases. An absent key has neither. */
static enum err find_key(struct kv_store *s, struct view key, unsigned flags, struct record *out)
{
    enum err err = move_to_key(&s->open.keys, key, flags);

    s->open.found.lease = 0;
    s->open.found.ttl_ms = 0;
    s->open.found.value_id = 0;
    s->open.found_hash = 0;
    if (err == 0 || err == ERR_NOT_FOUND)
        err = read_found(s);
    if (err == 0 && !is_step_of_count(flags))
        err = check_found(s, flags);
    *out = s->open.found;
    return err;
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

/* `next` has replaced the record that was found last. A renewal keeps its value. */
static enum err write_large_values(struct kv_store *s, const struct record *next)
{
    const struct kv_values values = kv_open_values(s);
    const struct record *old = &s->open.found;

    if (old->value_id == next->value_id)
        return 0;
    const enum err err = next->value_id != 0 ? kv_values_put(&values, next) : 0;
    if (err != 0 || old->value_id == 0)
        return err;
    s->open.retired++;
    return kv_values_retire(&values, old, s->open.state.applied.index);
}

static enum err write_key(struct kv_store *s, struct key_change change)
{
    uint64_t weight = 0;

    if (s->open.state.metadata.format >= FORMAT_COMPRESSED)
        kv_values_assign(&s->open.state.values, &change.record);
    enum err err = kv_queue_write(s, &change, &weight);

    s->open.state.records -= s->open.found_hash;
    if (err == 0 && kv_has_index(&s->open.state))
        err = kv_record_update_index(&s->open.cursors, &s->open.found, &change.record);
    if (err == 0)
        err = write_large_values(s, &change.record);
    return err == 0 ? kv_merge_if_crowded(s, weight) : err;
}

static enum err write_record(struct kv_store *s, const struct key_change *change)
{
    const struct kv_leases leases = kv_open_leases(s, s->open.state.restoring.live);

    s->open.changes++;
    if (change->kind == KEY_SET)
        s->open.bytes += RECORD_HEAD + (change->record.value_id == 0 ? change->record.value.size : 0);
    if (!change->record.is_lease)
        return write_key(s, *change);
    s->open.direct_weight += kv_queue_weight(0, 1);
    return kv_leases_write(&leases, change, &s->open.state.records);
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

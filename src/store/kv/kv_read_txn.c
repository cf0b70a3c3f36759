/* kv_read_txn.c -- reads of the store: read transactions, and the newest value of one key. */
#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/err.h"
#include "store/kv/kv_private.h"
#include "store/kv/kv_txn.h"
#include "store/kv/limits.h"
#include "store/kv/queue/queue_items.h"
#include "wire/txn.h"

/* A number for the file of a reader that has begun since env.moves was `before`. */
static unsigned file_of_reader(struct env *env, unsigned before)
{
    const bool is_known = before % 2 == 0 && atomic_load(&env->moves) == before;

    return is_known ? before + 1 : 0;
}

/* Opens the transaction, except for the index of its queue. */
static enum err begin_txn(struct kv_store *s, struct kv_read_txn **out)
{
    const unsigned moves = atomic_load(&s->env->moves);
    struct env_reader *r;
    struct kv_state state;
    struct kv_read_txn *t;
    enum err err = env_read_begin(s->env, &r);

    if (err != 0)
        return err;
    t = &s->read_txns[r->id];
    /* Reading the state takes longer than reading a key, and most reads find it as before. */
    if (t->state_number == r->state_number)
        state = t->state;
    else
        err = kv_read_state(s, r->txn, &state);
    if (err != 0) {
        env_read_end(s->env, r);
        return err;
    }
    *t = (struct kv_read_txn){
        .store = s, .reader = r, .state = state, .state_number = r->state_number, .table = state.restoring.live};
    t->file = file_of_reader(s->env, moves);
    kv_cursors_open(&t->cursors, s->env, r->txn, t->table);
    t->queue = (struct queue){.env = s->env, .txn = r->txn, .reader = r, .extent = &t->state.queue};
    t->keys = (struct queue_cursor){.queue = &t->queue, .rows = &t->cursors.records};
    *out = t;
    return 0;
}

/* Gives the transaction the index of its queue. Returns false if there has been a commit since
 * `version` was read, so that the transaction must begin again. */
static bool attach_index(struct kv_read_txn *t, uint64_t version)
{
    if (t->state.queue.count == 0)
        return true;
    t->queue.index = queue_versions_ref(t->store->queue_versions, version, mdb_txn_id(t->reader->txn));
    return t->queue.index != NULL;
}

enum err kv_read_txn_open(struct kv_store *s, struct kv_read_txn **out)
{
    for (;;) {
        const uint64_t version = queue_versions_number(s->queue_versions);
        struct kv_read_txn *t = NULL;
        const enum err err = begin_txn(s, &t);

        if (err != 0)
            return err;
        if (attach_index(t, version)) {
            *out = t;
            return 0;
        }
        kv_read_txn_close(t);
    }
}

void kv_read_txn_close(struct kv_read_txn *t)
{
    if (t == NULL)
        return;
    kv_cursors_close(&t->cursors);
    queue_cursor_close(&t->keys);
    queue_close(&t->queue);
    queue_index_unref(t->queue.index);
    mdb_cursor_close(t->rows.cursor); /* NULL is fine */
    env_read_end(t->store->env, t->reader);
}

raft_index kv_read_txn_applied(const struct kv_read_txn *t)
{
    return t->state.applied.index;
}

raft_index kv_read_txn_store_revision(const struct kv_read_txn *t)
{
    return t->state.metadata.store_revision;
}

const struct metadata *kv_read_txn_metadata(const struct kv_read_txn *t)
{
    return &t->state.metadata;
}

uint64_t kv_read_txn_records_hash(const struct kv_read_txn *t)
{
    return t->state.records;
}

static enum err check_neighbour(void *context, struct view key, const MDB_val *data)
{
    const struct kv_read_txn *t = context;
    struct record record;

    return queue_is_in_file(&t->queue, data) ? kv_record_split(key, data, &record) : ERR_CORRUPT;
}

static enum err confirm_absent(struct kv_read_txn *t, struct view key)
{
    return key_table_confirm_absent(&t->cursors.records.table, key, check_neighbour, t);
}

static enum err read_record(struct kv_read_txn *t, struct view key, const MDB_val *data, struct record *out)
{
    const struct kv_values values = kv_read_values(t);

    return kv_record_read(&values, key, data, out);
}

enum err kv_read_txn_get(struct kv_read_txn *t, struct view key, struct record *out)
{
    struct env *env = t->store->env;
    struct key_state k;
    MDB_val data;
    enum err err;

    env_work_begin(env);
    err = key_table_get(&t->cursors.records.table, key, &data);
    if (queue_look_up(&t->queue, key, err == 0 ? &data : NULL, &k) != 0)
        err = ERR_CORRUPT;
    if (err == ERR_NOT_FOUND) /* a missing row would also revive an obsolete creation */
        err = confirm_absent(t, key);
    if (err == 0 || err == ERR_NOT_FOUND)
        err = queue_value(&t->queue, &k, &data);
    if (err == 0)
        err = read_record(t, key, &data, out);
    env_work_end(env);
    return err;
}

/* Moves the cursor as kv_read_txn_seek does. ERR_NOT_FOUND: there is no such key. */
static enum err move_cursor(struct kv_read_txn *t, struct view from, bool after)
{
    MDB_val row;
    enum err err = key_table_get(&t->cursors.records.table, from, &row);

    if (err == ERR_NOT_FOUND)
        err = confirm_absent(t, from);
    if (err == 0 || err == ERR_NOT_FOUND)
        err = queue_cursor_seek(&t->keys, from, QUEUE_EXISTING);
    if (err != 0)
        return err;
    if (after && view_equal(t->keys.at.key, from))
        return queue_cursor_step(&t->keys);
    return 0;
}

enum err kv_read_txn_seek(struct kv_read_txn *t, struct view from, bool after)
{
    enum err err = 0;

    env_work_begin(t->store->env);
    err = move_cursor(t, from, after);
    env_work_end(t->store->env);
    t->at_end = err == ERR_NOT_FOUND;
    t->waiting = err == 0;
    return t->at_end ? 0 : err;
}

/* Reads as much of the record at the cursor as the flags of `find` ask for. */
static enum err read_at_cursor(struct kv_read_txn *t, unsigned flags, struct record *out)
{
    const struct key_state *c = &t->keys.at;
    MDB_val value;
    uint64_t hash = 0;
    enum err err = 0;

    if (c->key.size > RECORD_KEY_MAX)
        return ERR_CORRUPT;
    if ((flags & KV_FIND_KEY) != 0)
        return 0;
    err = queue_cursor_value(&t->keys, &value);
    if (err != 0)
        return err;
    const bool is_verified = t->keys.is_row_verified && !c->has_item;
    if ((flags & KV_FIND_HEAD) != 0)
        return kv_record_head(c->key, &value, out, &hash);
    if (is_verified && kv_record_head(c->key, &value, out, &hash) == 0 && out->value_id == 0)
        return 0;
    return read_record(t, c->key, &value, out);
}

static enum err read_next(struct kv_read_txn *t, unsigned flags, struct record *out)
{
    enum err err = 0;

    if (t->at_end)
        return ERR_NOT_FOUND;
    env_work_begin(t->store->env);
    if (!t->waiting)
        err = queue_cursor_step(&t->keys);
    t->at_end = err == ERR_NOT_FOUND;
    if (!t->at_end)
        out->key = t->keys.at.key;
    if (err == 0)
        err = read_at_cursor(t, flags, out);
    t->waiting = false;
    env_work_end(t->store->env);
    return err;
}

enum err kv_read_txn_next(struct kv_read_txn *t, struct record *out)
{
    return read_next(t, KV_FIND_FROM, out);
}

/* As kv_read_txn_seek, for KV_FIND_BEFORE. */
static enum err seek_before(struct kv_read_txn *t, struct view end)
{
    enum err err = 0;

    env_work_begin(t->store->env);
    if (end.size > 0)
        err = move_cursor(t, end, false); /* it notices corruption on the way to that place */
    if (err == 0 || err == ERR_NOT_FOUND)
        err = queue_cursor_seek_before(&t->keys, end, QUEUE_EXISTING);
    env_work_end(t->store->env);
    t->at_end = err == ERR_NOT_FOUND;
    t->waiting = err == 0;
    return t->at_end ? 0 : err;
}

/* The first record from `from` on that has this lease; 0: that has a time to live of its own. */
static enum err find_leased(struct kv_read_txn *t, uint64_t lease, struct view from, struct record *out)
{
    enum err err;

    env_work_begin(t->store->env);
    err = kv_record_find_leased(&t->cursors, lease, from, &out->key);
    env_work_end(t->store->env);
    if (err != 0)
        return err;
    err = kv_read_txn_get(t, out->key, out);
    if (err == ERR_NOT_FOUND)
        return ERR_CORRUPT; /* the index of leases has a key that the table lacks */
    if (err == 0 && lease == 0 && out->ttl_ms == 0)
        return ERR_CORRUPT; /* the index says that the record has a time to live */
    return err;
}

enum err kv_read_txn_find_ttl(struct kv_read_txn *t, struct view from, struct record *out)
{
    return find_leased(t, 0, from, out);
}

/* ---- leases ---- */

static enum err find_lease(struct kv_read_txn *t, struct view key, unsigned flags, struct record *out)
{
    const struct kv_leases leases = kv_read_leases(t);
    enum err err = 0;

    env_work_begin(leases.env);
    err = kv_leases_find(&leases, key, flags | KV_FIND_VERIFIED, out);
    env_work_end(leases.env);
    return err;
}

enum err kv_read_txn_get_lease(struct kv_read_txn *t, struct view key, struct record *out)
{
    return find_lease(t, key, 0, out);
}

enum err kv_read_txn_next_lease(struct kv_read_txn *t, struct view after, struct record *out)
{
    uint8_t from[RECORD_LEASE_KEY_SIZE + 1] = {};

    CHECK(after.size < sizeof from);
    if (after.size > 0)
        memcpy(from, after.data, after.size);
    return find_lease(t, view_of(from, after.size + 1), KV_FIND_FROM, out);
}

/* ---- struct kv_tables, for transactions that only read ---- */

static enum err find_record(struct kv_read_txn *t, struct view key, unsigned flags, struct record *out)
{
    if ((flags & KV_FIND_LEASE) != 0)
        return find_lease(t, key, flags, out);
    if ((flags & (KV_FIND_FROM | KV_FIND_BEFORE)) == 0)
        return kv_read_txn_get(t, key, out);
    if (t->only_lease != 0)
        return find_leased(t, t->only_lease, key, out);
    if ((flags & KV_FIND_NEXT) == 0) {
        const enum err err = (flags & KV_FIND_BEFORE) != 0 ? seek_before(t, key) : kv_read_txn_seek(t, key, false);

        if (err != 0)
            return err;
    }
    return read_next(t, flags, out);
}

/* `found` is NULL if there is no such record. */
static uint64_t work_of(unsigned flags, const struct record *found)
{
    if ((flags & KV_FIND_KEY) != 0)
        return KV_KEY_WORK;
    if ((flags & KV_FIND_HEAD) != 0 || found == NULL)
        return KV_FIND_WORK;
    return KV_FIND_WORK + record_plain_size(found);
}

static enum err find(void *context, struct view key, unsigned flags, struct record *out)
{
    struct kv_read_txn *t = context;
    const enum err err = find_record(t, key, flags, out);

    if (err != 0 && err != ERR_NOT_FOUND)
        return err;
    if (t->budget != NULL && !budget_spend(t->budget, work_of(flags, err == 0 ? out : NULL)))
        return ERR_TIMEOUT;
    return err;
}

const struct kv_tables *kv_read_txn_tables(struct kv_read_txn *t, struct budget *budget)
{
    t->budget = budget;
    t->tables = (struct kv_tables){.context = t, .find = find, .rows = kv_rows_of_read_txn(t)};
    return &t->tables;
}

enum err kv_read_txn_run(struct kv_read_txn *t, struct view steps, struct budget *budget, struct bytes *output,
                         struct command_result *result)
{
    return kv_txn_read(kv_read_txn_tables(t, budget), steps, &t->state.metadata, output, result);
}

enum err kv_read_txn_leased(struct kv_read_txn *t, uint64_t lease, struct budget *budget, struct bytes *output,
                            struct command_result *result)
{
    bytes_auto_t steps = {.limit = ENTRY_PAYLOAD_MAX};
    enum err err = 0;

    CHECK(lease != 0);
    txn_append(&steps, &(struct txn_step){.kind = TXN_READ, .end = TXN_END_OF_KEYS, .limit = TXN_NO_LIMIT});
    t->only_lease = lease;
    err = kv_read_txn_run(t, bytes_view(&steps), budget, output, result);
    t->only_lease = 0;
    return err;
}

/* ---- the newest value ---- */

struct kv_recent *kv_store_recent(struct kv_store *s)
{
    return s->recent;
}

raft_index kv_store_readable(const struct kv_store *s)
{
    return kv_recent_upto(s->recent);
}

/* Raises *as_of, which is that of the recent changes, to what is committed. */
static void include_committed(const struct kv_read_txn *t, struct kv_as_of *as_of)
{
    as_of->applied = MAX(as_of->applied, t->state.applied.index);
    as_of->store_revision = MAX(as_of->store_revision, t->state.metadata.store_revision);
    as_of->compact_revision = atomic_load(&t->store->compact_revision);
}

enum err kv_store_as_of(struct kv_store *s, struct kv_as_of *as_of)
{
    struct kv_read_txn *t = NULL;
    enum err err = 0;

    *as_of = kv_recent_as_of(s->recent);
    err = kv_read_txn_open(s, &t);
    if (err != 0)
        return err;
    include_committed(t, as_of);
    kv_read_txn_close(t);
    return 0;
}

static enum err copy_committed(struct kv_read_txn *t, struct record_name name, struct bytes *value, struct record *out)
{
    enum err err = name.is_lease ? kv_read_txn_get_lease(t, name.key, out) : kv_read_txn_get(t, name.key, out);

    if (err != 0)
        return err;
    bytes_append(value, out->value.data, out->value.size);
    out->key = name.key;
    out->value = bytes_view(value);
    return 0;
}

/* The recent changes are asked first. A commit makes them visible to read transactions before it
 * removes them from that list, so in this order no change is missed. */
static enum err get_newest(struct kv_store *s, struct record_name name, struct bytes *value, struct record *out,
                           struct kv_as_of *as_of)
{
    bool is_recent = kv_recent_find(s->recent, name, value, out, as_of);
    struct kv_read_txn *t = NULL;
    enum err err = 0;

    /* A recent change of a key is later than all committed ones, so the list knows the store's
     * revision. With the change of a lease alone, that revision may be a committed one. */
    if (is_recent && !name.is_lease) {
        as_of->compact_revision = atomic_load(&s->compact_revision);
        return record_exists(out) ? 0 : ERR_NOT_FOUND;
    }
    err = kv_read_txn_open(s, &t);
    if (err != 0)
        return err;
    if (!is_recent)
        err = copy_committed(t, name, value, out);
    else if (!record_exists(out))
        err = ERR_NOT_FOUND;
    include_committed(t, as_of);
    kv_read_txn_close(t);
    return err;
}

enum err kv_store_get_stored(struct kv_store *s, struct view key, struct bytes *value, struct record *out,
                             struct kv_as_of *as_of)
{
    return get_newest(s, (struct record_name){.key = key}, value, out, as_of);
}

enum err kv_store_get_lease(struct kv_store *s, struct view key, struct bytes *value, struct record *out,
                            struct kv_as_of *as_of)
{
    return get_newest(s, (struct record_name){.key = key, .is_lease = true}, value, out, as_of);
}

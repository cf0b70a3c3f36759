/* kv_read_txn.c -- reads of the store: views, and the newest value of one key. */
#include <sys/param.h>

#include "base/check.h"
#include "base/clock.h"
#include "store/kv_private.h"
#include "store/kv_txn.h"
#include "wire/txn.h"

#define LMDB_KEY_MAX 511u
#define READ_MS      30000 /* a view keeps old pages from reuse */

static_assert(RECORD_KEY_MAX + 8 <= LMDB_KEY_MAX, "a key must fit into LMDB's");

int kv_read_txn_open(struct kv_store *s, struct kv_read_txn **out)
{
    struct env_reader *r;
    struct kv_state state;
    struct kv_read_txn *v;
    int err = env_read_begin(s->env, &r);

    if (err != 0)
        return err;
    err = kv_read_state(s, r->txn, &state);
    if (err != 0) {
        env_read_end(s->env, r);
        return err;
    }
    v = &s->views[r->id];
    *v = (struct kv_read_txn){.store = s, .reader = r, .state = state, .table = state.restoring.live};
    *out = v;
    return 0;
}

void kv_read_txn_close(struct kv_read_txn *v)
{
    if (v != NULL)
        env_read_end(v->store->env, v->reader);
}

raft_index kv_read_txn_applied(const struct kv_read_txn *v)
{
    return v->state.applied.index;
}

raft_index kv_read_txn_store_revision(const struct kv_read_txn *v)
{
    return v->state.store_revision;
}

uint64_t kv_read_txn_records_hash(const struct kv_read_txn *v)
{
    return v->state.records;
}

static int split(struct kv_read_txn *v, struct view key, const MDB_val *data, struct record *out)
{
    return env_holds(v->reader, data->mv_data, data->mv_size) ? kv_record_split(key, data, out) : ERR_CORRUPT;
}

/* Checks that the record next to the place of `key` is valid, and on the right side of it. */
static int check_neighbour(struct kv_read_txn *v, MDB_cursor *c, struct view key, MDB_cursor_op op)
{
    MDB_val k = env_val(key), data;
    struct record record;
    int err = env_error(v->store->env, mdb_cursor_get(c, &k, &data, op));
    int order;

    if (err != 0)
        return err;
    order = k.mv_size <= LMDB_KEY_MAX ? view_compare(view_of(k.mv_data, k.mv_size), key) : 0;
    if (op == MDB_SET_RANGE ? order <= 0 : order >= 0)
        return ERR_CORRUPT;
    return split(v, view_of(k.mv_data, k.mv_size), &data, &record);
}

/* Confirms ERR_NOT_FOUND. LMDB has no checksums, so with a flipped bit in a key on the search path
 * it looks in the wrong place. Then one of the two neighbours of that place is damaged or out of
 * order. */
static int confirm_absent(struct kv_read_txn *v, struct view key)
{
    struct env *env = v->store->env;
    MDB_cursor *c = NULL;
    int err = env_error(env, mdb_cursor_open(v->reader->txn, env_table(env, v->table), &c));

    if (err != 0)
        return err;
    err = check_neighbour(v, c, key, MDB_SET_RANGE);
    if (err == 0 || err == ERR_NOT_FOUND)
        err = check_neighbour(v, c, key, err == 0 ? MDB_PREV : MDB_LAST);
    mdb_cursor_close(c);
    return err == 0 ? ERR_NOT_FOUND : err;
}

int kv_read_txn_get(struct kv_read_txn *v, struct view key, struct record *out)
{
    struct env *env = v->store->env;
    MDB_val k = env_val(key);
    MDB_val data;
    int err;

    if (key.size == 0 || key.size > LMDB_KEY_MAX)
        return ERR_NOT_FOUND;
    env_work_begin(env);
    err = env_error(env, mdb_get(v->reader->txn, env_table(env, v->table), &k, &data));
    if (err == 0)
        err = split(v, key, &data, out);
    else if (err == ERR_NOT_FOUND)
        err = confirm_absent(v, key);
    env_work_end(env);
    return err;
}

int kv_read_txn_seek(struct kv_read_txn *v, struct view from, bool after)
{
    struct env *env = v->store->env;
    MDB_val key = env_val(from);
    MDB_val data;
    bool is_there;
    int err = 0;

    env_work_begin(env);
    if (v->cursor == NULL)
        err = env_reader_cursor(env, v->reader, v->table, &v->cursor);
    if (err == 0) /* LMDB has no empty key: a seek to it goes to the first */
        err = env_error(env, mdb_cursor_get(v->cursor, &key, &data, from.size == 0 ? MDB_FIRST : MDB_SET_RANGE));
    is_there = err == 0 && view_equal(view_of(key.mv_data, key.mv_size), from);
    if (is_there && after)
        err = env_error(env, mdb_cursor_get(v->cursor, &key, &data, MDB_NEXT));
    else if (!is_there && from.size > 0 && (err == 0 || err == ERR_NOT_FOUND)) {
        int absent = confirm_absent(v, from);

        err = absent == ERR_NOT_FOUND ? err : absent;
    }
    env_work_end(env);
    v->at_end = err == ERR_NOT_FOUND;
    v->waiting = err == 0;
    return v->at_end ? 0 : err;
}

int kv_read_txn_next(struct kv_read_txn *v, struct record *out)
{
    struct env *env = v->store->env;
    MDB_val k, data;
    int err;

    CHECK(v->cursor != NULL); /* kv_read_txn_seek must come first */
    if (v->at_end)
        return ERR_NOT_FOUND;
    env_work_begin(env);
    err = env_error(env, mdb_cursor_get(v->cursor, &k, &data, v->waiting ? MDB_GET_CURRENT : MDB_NEXT));
    v->waiting = false;
    v->at_end = err == ERR_NOT_FOUND;
    if (err == 0) {
        out->key = view_of(k.mv_data, k.mv_size);
        err = k.mv_size <= LMDB_KEY_MAX ? split(v, out->key, &data, out) : ERR_CORRUPT;
    }
    env_work_end(env);
    return err;
}

static int find_leased(struct kv_read_txn *v, uint64_t lease, struct view from, struct record *out)
{
    int err;

    env_work_begin(v->store->env);
    err = kv_record_find_leased(v->store, v->reader->txn, v->table, lease, from, &out->key);
    env_work_end(v->store->env);
    if (err != 0)
        return err;
    err = kv_read_txn_get(v, out->key, out);
    return err == ERR_NOT_FOUND || (err == 0 && out->ttl_ms == 0 && lease == 0) ? ERR_CORRUPT : err;
}

int kv_read_txn_find_ttl(struct kv_read_txn *v, struct view from, struct record *out)
{
    return find_leased(v, 0, from, out);
}

/* ---- struct kv_tables, for transactions that only read ---- */

#define FINDS_PER_LOOK 1024u /* between two looks at the clock */

struct reading {
    struct kv_read_txn *txn;
    uint64_t lease; /* ranges have only the keys of this lease; 0: they have all keys */
    uint64_t until_ms, finds;
};

static int find(void *context, struct view key, unsigned flags, struct record *out)
{
    struct reading *r = context;

    r->finds++;
    if (r->finds % FINDS_PER_LOOK == 0 && clock_now_ms() > r->until_ms)
        return ERR_TIMEOUT;
    if ((flags & KV_FIND_FROM) == 0)
        return kv_read_txn_get(r->txn, key, out);
    if (r->lease != 0)
        return find_leased(r->txn, r->lease, key, out);
    if ((flags & KV_FIND_NEXT) == 0) {
        int err = kv_read_txn_seek(r->txn, key, false);

        if (err != 0)
            return err;
    }
    return kv_read_txn_next(r->txn, out);
}

static int run_steps(struct kv_read_txn *v, struct view steps, uint64_t lease, struct bytes *output,
                     struct command_result *result)
{
    struct reading reading = {.txn = v, .lease = lease, .until_ms = clock_now_ms() + READ_MS};
    const struct kv_tables tables = {.context = &reading, .find = find};

    return kv_txn_read(&tables, steps, v->state.store_revision, output, result);
}

int kv_read_txn_run(struct kv_read_txn *v, struct view steps, struct bytes *output, struct command_result *result)
{
    return run_steps(v, steps, 0, output, result);
}

int kv_read_txn_leased(struct kv_read_txn *v, uint64_t lease, struct bytes *output, struct command_result *result)
{
    struct bytes steps = {.limit = ENTRY_PAYLOAD_MAX};
    int err = 0;

    CHECK(lease != 0);
    txn_append(&steps, &(struct txn_step){.kind = TXN_READ, .end = TXN_END_OF_KEYS, .limit = TXN_NO_LIMIT});
    err = run_steps(v, bytes_view(&steps), lease, output, result);
    bytes_clear(&steps);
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

/* The order matters: a commit first makes recent changes visible to views, and then removes them
 * from the list. */
int kv_store_get(struct kv_store *s, struct view key, struct bytes *value, struct record *out, struct kv_as_of *as_of)
{
    bool listed = kv_recent_find(s->recent, key, value, out, as_of);
    int found = listed && out->revision != 0 ? 0 : ERR_NOT_FOUND, err = 0;
    struct kv_read_txn *v = NULL;

    if (listed && record_raises_revision(key)) /* else the last change may be a committed one */
        return found;
    err = kv_read_txn_open(s, &v);
    if (err != 0)
        return err;
    if (!listed && (found = kv_read_txn_get(v, key, out)) == 0) {
        bytes_append(value, out->value.data, out->value.size);
        out->value = bytes_view(value);
    }
    as_of->applied = MAX(as_of->applied, v->state.applied.index);
    as_of->store_revision = MAX(as_of->store_revision, v->state.store_revision);
    kv_read_txn_close(v);
    return found;
}

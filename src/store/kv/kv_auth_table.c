/* kv_auth_table.c -- the table "auth", which has users, roles and rate limits (wire/auth/auth.h)
 * from format 6 on. Its rows are records as those of keys are (kv_record.c), but they add up to
 * metadata.auth.totals. So a restore, which swaps the tables of keys, leaves them alone. */
#include "base/err.h"
#include "store/kv/kv_private.h"
#include "wire/auth/auth_update.h"

static enum err open_cursor(struct env *env, MDB_txn *txn, MDB_cursor **out)
{
    return env_error(env, mdb_cursor_open(txn, env_table(env, AUTH_RECORDS), out));
}

static struct view view_of_val(MDB_val v)
{
    return view_of(v.mv_data, v.mv_size);
}

/* ---- in the open transaction ---- */

static enum err find(void *context, struct view key, unsigned flags, struct record *out)
{
    struct kv_store *s = context;
    const bool is_after = (flags & KV_AUTH_AFTER) != 0;
    MDB_val found = env_val(key), data;
    MDB_cursor *c = NULL;
    enum err err = open_cursor(s->env, s->open.txn, &c);

    if (err != 0)
        return err;
    kv_count_step(s);
    err = env_error(s->env, mdb_cursor_get(c, &found, &data, is_after ? MDB_SET_RANGE : MDB_SET_KEY));
    if (err == 0 && is_after && view_equal(view_of_val(found), key))
        err = env_error(s->env, mdb_cursor_get(c, &found, &data, MDB_NEXT));
    mdb_cursor_close(c);
    return err == 0 ? kv_record_split(view_of_val(found), &data, out) : err;
}

/* `flags`: of mdb_cursor_put. */
static enum err write_row(struct env *env, MDB_txn *txn, const struct record *r, unsigned flags)
{
    MDB_val key = env_val(r->key);
    MDB_cursor *c = NULL;
    uint64_t sum = 0; /* the caller counts */
    const enum err err = open_cursor(env, txn, &c);
    int rc = 0;

    if (err != 0)
        return err;
    if (record_exists(r)) {
        rc = kv_record_put(env, c, key, r, flags, &sum);
    } else {
        rc = mdb_cursor_get(c, &key, NULL, MDB_SET);
        if (rc == 0)
            rc = env_delete(env, c);
    }
    mdb_cursor_close(c);
    return rc == MDB_NOTFOUND ? ERR_CORRUPT : env_error(env, rc); /* it was found a moment ago */
}

/* These records have a bound of their own. So like a deletion this may take the store's reserve,
 * and -max-db-size never holds up a revocation. */
static enum err write_change(void *context, const struct record *r)
{
    struct kv_store *s = context;

    s->open.changes++;
    s->open.bytes += RECORD_HEAD + r->value.size;
    return write_row(s->env, s->open.txn, r, 0);
}

struct kv_auth_table kv_auth_table_of_store(struct kv_store *s)
{
    return (struct kv_auth_table){s, find, write_change};
}

enum err kv_auth_append(struct env *env, MDB_txn *txn, const struct record *r)
{
    return write_row(env, txn, r, MDB_APPEND);
}

/* ---- all of them ---- */

/* `reader` is NULL in a write transaction. */
struct walking {
    struct env *env;
    MDB_txn *txn;
    struct env_reader *reader;
    const struct metadata *metadata;
};

static bool is_intact(const struct walking *w, MDB_val key, const MDB_val *data, struct record *out)
{
    struct auth_record decoded;

    if (key.mv_size > AUTH_KEY_MAX)
        return false;
    if (w->reader != NULL && !env_holds(w->reader, data->mv_data, data->mv_size))
        return false;
    return kv_record_split(view_of_val(key), data, out) == 0 && auth_record_decode(out->key, out->value, &decoded) == 0;
}

static enum err walk(const struct walking *w, kv_auth_visitor *visit, void *context)
{
    struct auth_totals totals = {0, 0};
    struct view last = {NULL, 0};
    MDB_cursor *c = NULL;
    uint64_t count = 0;
    enum err err = 0;

    if (w->metadata->format < FORMAT_USERS)
        return 0;
    err = env_count(w->env, w->txn, AUTH_RECORDS, &count);
    if (err == 0)
        err = open_cursor(w->env, w->txn, &c);
    /* The count ends the walk, because a corrupt tree may have cycles. */
    for (uint64_t i = 0; err == 0 && i < count; i++) {
        MDB_val key, data;
        struct record r;

        err = env_error(w->env, mdb_cursor_get(c, &key, &data, MDB_NEXT));
        if (err != 0 || !is_intact(w, key, &data, &r) || view_compare(last, r.key) >= 0)
            continue;
        last = r.key;
        auth_count_record(&totals, &r);
        err = visit(context, &r);
    }
    mdb_cursor_close(c);
    if (err != 0 && err != ERR_NOT_FOUND)
        return err;
    return auth_totals_equal(totals, w->metadata->auth.totals) ? 0 : ERR_CORRUPT;
}

enum err kv_auth_visit_all(struct kv_read_txn *t, kv_auth_visitor *visit, void *context)
{
    const struct walking w = {t->store->env, t->reader->txn, t->reader, &t->state.metadata};
    enum err err = 0;

    env_work_begin(w.env);
    err = walk(&w, visit, context);
    env_work_end(w.env);
    return err;
}

static enum err visit_published(struct kv_store *s, kv_auth_visitor *visit, void *context)
{
    struct kv_read_txn *t = NULL;
    enum err err = kv_read_txn_open(s, &t);

    if (err == 0)
        err = kv_auth_visit_all(t, visit, context);
    kv_read_txn_close(t);
    return err;
}

static enum err add_to_list(void *records, const struct record *r)
{
    auth_update_add(records, r);
    return 0;
}

enum err kv_store_read_auth(struct kv_store *s, struct bytes *records)
{
    const struct walking w = {s->env, s->open.txn, NULL, &s->open.state.metadata};
    enum err err = 0;

    if (s->open.txn == NULL)
        return visit_published(s, add_to_list, records);
    env_work_begin(s->env);
    err = walk(&w, add_to_list, records);
    env_work_end(s->env);
    return err;
}

static enum err count_record(void *count, const struct record *)
{
    (*(unsigned *)count)++;
    return 0;
}

enum err kv_store_scrub_auth(struct kv_store *s, unsigned *checked)
{
    enum err err = 0;

    *checked = 0;
    err = visit_published(s, count_record, checked);
    return err == 0 ? ERR_NOT_FOUND : err;
}

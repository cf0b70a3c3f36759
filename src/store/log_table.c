/* Tables: "entries" index -> the bytes of entry.h; "runs" index -> u64 term, for the first entry of
 * each term; "configs" index -> nothing, for each configuration entry. Records: "hard" u64 term,
 * u64 vote; "base" u64 index, u64 term; "journal" u64 generation up to which the journal is
 * checkpointed, u64 salt of its records. */
#include "store/log_table.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/codec.h"
#include "base/failpoint.h"
#include "store/log_private.h"

/* for senders, the applier and a snapshot transfer; a further reader gets ERR_NO_RESOURCES */
#define LOG_READERS 32u

static_assert(sizeof(size_t) == sizeof(raft_index), "MDB_INTEGERKEY takes a size_t");

/* ---- opening ---- */

raft_index log_index_of(const MDB_val *key)
{
    raft_index index;

    if (key->mv_size != sizeof index)
        return 0;
    memcpy(&index, key->mv_data, sizeof index);
    return index;
}

static MDB_val key_of(const raft_index *index)
{
    return env_val(view_of(index, sizeof *index));
}

int log_read_pair(struct env *e, MDB_txn *txn, const char *name, uint64_t *a, uint64_t *b)
{
    uint64_t pair[2];
    int err = env_numbers_get(e, txn, name, pair, 2);

    *a = pair[0];
    *b = pair[1];
    return err;
}

static int load_run(struct log_table *t, const MDB_val *key, const MDB_val *data)
{
    struct raft_pos run = {.index = log_index_of(key)};

    if (data->mv_size != sizeof run.term)
        return ERR_CORRUPT;
    run.term = codec_get_u64(data->mv_data);
    if (run.index <= t->shape.base.index || run.index > t->shape.last ||
        run.term <= log_shape_term(&t->shape, run.index))
        return ERR_CORRUPT;
    log_shape_add_run(&t->shape, run);
    return 0;
}

static int load_config(struct log_table *t, const MDB_val *key, const MDB_val *data)
{
    raft_index index = log_index_of(key);

    (void)data;
    if (index <= t->shape.base.index || index > t->shape.last)
        return ERR_CORRUPT;
    log_shape_add_config(&t->shape, index);
    return 0;
}

static int load_table(struct log_table *t, MDB_txn *txn, unsigned table,
                      int (*load)(struct log_table *, const MDB_val *, const MDB_val *))
{
    MDB_cursor *c;
    MDB_val key, data;
    int err = env_error(t->env, mdb_cursor_open(txn, env_table(t->env, table), &c));

    if (err != 0)
        return err;
    for (;;) {
        err = env_error(t->env, mdb_cursor_get(c, &key, &data, MDB_NEXT));
        if (err == 0)
            err = load(t, &key, &data);
        if (err != 0)
            break;
    }
    mdb_cursor_close(c);
    return err == ERR_NOT_FOUND ? 0 : err;
}

/* The entries must be base + 1 .. last without a gap, which their number proves. */
static int load_ends(struct log_table *t, MDB_txn *txn, MDB_cursor *c)
{
    MDB_val key, data;
    MDB_stat st;
    raft_index first;
    int err = env_error(t->env, mdb_stat(txn, env_table(t->env, ENTRIES), &st));

    t->shape.last = t->shape.base.index;
    if (err != 0 || st.ms_entries == 0)
        return err;
    err = env_error(t->env, mdb_cursor_get(c, &key, &data, MDB_FIRST));
    if (err != 0)
        return err;
    first = log_index_of(&key);
    err = env_error(t->env, mdb_cursor_get(c, &key, &data, MDB_LAST));
    if (err != 0)
        return err;
    t->shape.last = log_index_of(&key);
    return first == t->shape.base.index + 1 && t->shape.last == t->shape.base.index + st.ms_entries ? 0 : ERR_CORRUPT;
}

static int load_journal(struct log_table *t, MDB_txn *txn)
{
    struct view value;
    int err = env_meta_get(t->env, txn, "journal", &value);

    if (err == ERR_NOT_FOUND)
        return 0; /* a new log */
    if (err == 0)
        err = log_read_pair(t->env, txn, "journal", &t->journal.checkpointed, &t->journal.salt);
    return err == 0 && t->journal.salt == 0 ? ERR_CORRUPT : err;
}

static int load(struct log_table *t)
{
    struct env_reader *r;
    MDB_cursor *c;
    int err = env_read_begin(t->env, &r);

    if (err != 0)
        return err;
    err = env_reader_cursor(t->env, r, ENTRIES, &c);
    if (err == 0)
        err = log_read_pair(t->env, r->txn, "hard", &t->shape.hard.term, &t->shape.hard.vote);
    if (err == 0)
        err = log_read_pair(t->env, r->txn, "base", &t->shape.base.index, &t->shape.base.term);
    if (err == 0)
        err = load_journal(t, r->txn);
    if (err == 0)
        err = load_ends(t, r->txn, c);
    if (err == 0)
        err = load_table(t, r->txn, RUNS, load_run);
    if (err == 0)
        err = load_table(t, r->txn, CONFIGS, load_config);
    if (err == 0)
        t->used = env_used(t->env, r->txn);
    env_read_end(t->env, r);
    return err;
}

const struct env_options log_env_options = {
    .kind = "raftdlog",
    .format = LOG_STORE_FIRST,
    .newest = LOG_STORE_FORMAT,
    .oldest = LOG_STORE_FIRST,
    .flags = 0, /* every commit is synced: a vote or an acknowledged entry must never be lost */
    .readers = LOG_READERS,
    .advice = "this member's log is damaged: " LOG_ADVICE,
    .table_count = LOG_TABLES,
    .tables = {[ENTRIES] = {"entries", MDB_INTEGERKEY, 0},
               [RUNS] = {"runs", MDB_INTEGERKEY, 0},
               [CONFIGS] = {"configs", MDB_INTEGERKEY, 0}}};

int log_table_open(const char *path, uint64_t max_size, struct log_table **out, struct why *why)
{
    struct env_options options = log_env_options;
    struct log_table *t = xcalloc(1, sizeof *t);
    int err = 0;

    options.map_size = max_size;
    err = env_open(path, &options, &t->env, why);
    if (err != 0)
        goto out;
    env_work(t->env, true);
    err = load(t);
    env_work(t->env, false);
    if (err != 0) {
        why_set(why, err, "%s is inconsistent: %s", path, err_text(err));
        goto out;
    }
    t->raised = env_format(t->env) == LOG_STORE_FORMAT;
    *out = t;
    t = NULL;
out:
    log_table_close(t);
    return err;
}

void log_table_close(struct log_table *t)
{
    if (t == NULL)
        return;
    env_close(t->env);
    log_shape_clear(&t->shape);
    free(t);
}

/* ---- writing ---- */

static int put_pair(struct log_table *t, MDB_txn *txn, const char *name, uint64_t a, uint64_t b)
{
    return env_numbers_put(t->env, txn, name, (uint64_t[]){a, b}, 2);
}

/* Deletes entries from .. to, which must be at the end of the table that `op` goes to. */
static int delete_range(struct log_table *t, MDB_txn *txn, unsigned table, raft_index from, raft_index to,
                        MDB_cursor_op op)
{
    MDB_cursor *c;
    MDB_val key, data;
    int rc = mdb_cursor_open(txn, env_table(t->env, table), &c);

    if (rc != 0)
        return env_error(t->env, rc);
    for (;;) {
        rc = mdb_cursor_get(c, &key, &data, op);
        if (rc != 0 || log_index_of(&key) < from || log_index_of(&key) > to)
            break;
        rc = mdb_cursor_del(c, 0);
        if (rc != 0)
            break;
    }
    mdb_cursor_close(c);
    return rc == MDB_NOTFOUND ? 0 : env_error(t->env, rc);
}

static int delete_everywhere(struct log_table *t, MDB_txn *txn, raft_index from, raft_index to, MDB_cursor_op op)
{
    int err = 0;

    for (unsigned table = 0; table < LOG_TABLES && err == 0; table++)
        err = delete_range(t, txn, table, from, to, op);
    return err;
}

static int put_index(struct log_table *t, MDB_txn *txn, unsigned table, raft_index index, MDB_val *data)
{
    MDB_val key = key_of(&index);

    return env_error(t->env, mdb_put(txn, env_table(t->env, table), &key, data, MDB_APPEND));
}

static int put_run_and_config(struct log_table *t, MDB_txn *txn, const struct entry *e, raft_term before)
{
    struct raft_pos pos = entry_pos(e);
    uint8_t term[8];
    MDB_val data = {.mv_size = sizeof term, .mv_data = term};
    MDB_val nothing = {.mv_size = 0, .mv_data = term};
    int err = 0;

    codec_put_u64(term, pos.term);
    if (pos.term != before)
        err = put_index(t, txn, RUNS, pos.index, &data);
    if (err == 0 && entry_type(e) == RAFT_CONFIG)
        err = put_index(t, txn, CONFIGS, pos.index, &nothing);
    return err;
}

/* Writes the entries after the base; those that the same write deletes are skipped. */
static int put_entries(struct log_table *t, MDB_txn *txn, const struct log_write *w, struct raft_pos base)
{
    raft_index first = w->first > base.index ? w->first : base.index + 1;
    raft_term before = first == base.index + 1 ? base.term : log_shape_term(&t->shape, first - 1);
    MDB_cursor *c;
    int err = env_error(t->env, mdb_cursor_open(txn, env_table(t->env, ENTRIES), &c));

    if (err != 0)
        return err;
    for (raft_index i = first; i <= w->last; i++) {
        struct entry *e = w->entries[i - w->first];
        struct raft_pos pos = entry_pos(e);
        MDB_val key = key_of(&pos.index);
        MDB_val data = {.mv_size = e->size, .mv_data = e->bytes};

        CHECK(pos.index == i);
        CHECK(pos.term >= before);
        err = env_error(t->env, mdb_cursor_put(c, &key, &data, MDB_APPEND));
        if (err == 0)
            err = put_run_and_config(t, txn, e, before);
        if (err != 0)
            break;
        before = pos.term;
    }
    mdb_cursor_close(c);
    return err;
}

static int empty_all(struct log_table *t, MDB_txn *txn)
{
    int err = 0;

    for (unsigned table = 0; table < LOG_TABLES && err == 0; table++)
        err = env_error(t->env, mdb_drop(txn, env_table(t->env, table), 0));
    return err;
}

static int put_anew(struct log_table *t, MDB_txn *txn, const struct log_write *w)
{
    int err = empty_all(t, txn);

    if (err == 0)
        err = put_pair(t, txn, "base", w->base.index, w->base.term);
    if (err == 0 && w->first <= w->last)
        err = put_entries(t, txn, w, w->base);
    return err;
}

/* Deletes before it writes, so that new entries can use the pages of deleted ones. */
static int put_all(struct log_table *t, MDB_txn *txn, const struct log_write *w, struct raft_pos base)
{
    const struct log_shape *s = &t->shape;
    int err = 0;

    if (w->hard.term != s->hard.term || w->hard.vote != s->hard.vote)
        err = put_pair(t, txn, "hard", w->hard.term, w->hard.vote);
    if (err == 0 && w->reset)
        return put_anew(t, txn, w);
    if (err == 0 && w->first <= w->last && w->first <= s->last)
        err = delete_everywhere(t, txn, w->first, s->last, MDB_LAST);
    if (err == 0 && base.index != s->base.index) {
        err = delete_everywhere(t, txn, s->base.index + 1, base.index, MDB_FIRST);
        if (err == 0)
            err = put_pair(t, txn, "base", base.index, base.term);
    }
    if (err == 0 && w->first <= w->last)
        err = put_entries(t, txn, w, base);
    return err;
}

int log_table_write(struct log_table *t, const struct log_write *w, struct raft_pos base, uint64_t checkpointed)
{
    MDB_txn *txn;
    uint64_t used = 0;
    int err = env_write_begin(t->env, &txn);

    if (err != 0)
        return err;
    env_work(t->env, true);
    err = put_all(t, txn, w, base);
    if (err == 0)
        err = put_pair(t, txn, "journal", checkpointed, t->journal.salt);
    env_work(t->env, false);
    if (err != 0)
        return env_write_abort(t->env, txn, err);
    used = env_used(t->env, txn);
    FAILPOINT("log-table-ready");
    err = env_write_commit(t->env, txn);
    if (err == 0 || err == ERR_NO_SPACE)
        /* the log has no limit of its own here */
        env_trim(t->env, err == 0 ? used : t->used, UINT64_MAX / 2);
    if (err != 0)
        return err;
    FAILPOINT("log-table-committed");
    log_shape_write(&t->shape, w, base);
    t->journal.checkpointed = checkpointed;
    t->used = used;
    return 0;
}

int log_table_adopt_journal(struct log_table *t)
{
    uint64_t salt = clock_random() | 1; /* not 0 */
    MDB_txn *txn;
    int err = env_write_begin(t->env, &txn);

    if (err != 0)
        return err;
    err = put_pair(t, txn, "journal", 0, salt);
    if (err != 0)
        return env_write_abort(t->env, txn, err);
    err = env_write_commit(t->env, txn);
    if (err == 0)
        t->journal = (struct log_journal_id){.checkpointed = 0, .salt = salt};
    return err;
}

int log_table_raise_format(struct log_table *t)
{
    MDB_txn *txn;
    int err = env_write_begin(t->env, &txn);

    if (err != 0)
        return err;
    err = env_put_format(t->env, txn, LOG_STORE_FORMAT);
    err = err == 0 ? env_write_commit(t->env, txn) : env_write_abort(t->env, txn, err);
    t->raised = err == 0;
    return err;
}

/* ---- reading ---- */

static int read_entry(raft_index index, const MDB_val *key, const MDB_val *data, struct entry **out)
{
    struct view in = view_of(data->mv_data, data->mv_size);
    struct entry *e;

    if (log_index_of(key) != index || entry_decode(&in, &e) != 0)
        return ERR_CORRUPT;
    if (in.size != 0 || entry_pos(e).index != index) {
        entry_unref(e);
        return ERR_CORRUPT;
    }
    *out = e;
    return 0;
}

static int read_entries(struct log_table *t, struct env_reader *r, MDB_cursor *c, raft_index first, raft_index last,
                        uint64_t max_bytes, unsigned max_count, struct entry **out, unsigned *count)
{
    MDB_val key = key_of(&first);
    MDB_val data;
    unsigned n = 0;
    uint64_t bytes = 0;
    int err = env_error(t->env, mdb_cursor_get(c, &key, &data, MDB_SET_KEY));

    while (err == 0) {
        bytes += data.mv_size;
        if (n > 0 && bytes > max_bytes)
            break;
        err = env_holds(r, data.mv_data, data.mv_size) ? read_entry(first + n, &key, &data, &out[n]) : ERR_CORRUPT;
        if (err != 0)
            break;
        n++;
        if (n == max_count || first + n > last)
            break;
        err = env_error(t->env, mdb_cursor_get(c, &key, &data, MDB_NEXT));
    }
    if (err == ERR_NOT_FOUND && n > 0)
        err = 0; /* the end of the log */
    if (err != 0) {
        while (n > 0)
            entry_unref(out[--n]);
        return err;
    }
    *count = n;
    return 0;
}

int log_table_read(struct log_table *t, raft_index first, raft_index last, uint64_t max_bytes, unsigned max_count,
                   struct entry **out, unsigned *count)
{
    struct env_reader *r;
    MDB_cursor *c;
    int err;

    CHECK(first <= last);
    CHECK(max_count > 0);
    err = env_read_begin(t->env, &r);
    if (err != 0)
        return err;
    env_work(t->env, true);
    err = env_reader_cursor(t->env, r, ENTRIES, &c);
    if (err == 0)
        err = read_entries(t, r, c, first, last, max_bytes, max_count, out, count);
    env_work(t->env, false);
    env_read_end(t->env, r);
    return err;
}

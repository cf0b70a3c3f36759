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

/* Adds the records of RUNS or CONFIGS to the shape. */
static int load_table(struct log_table *t, struct env_reader *r, unsigned table)
{
    struct log_shape *s = &t->shape;
    MDB_cursor *c;
    MDB_val key, data;
    int err = env_reader_cursor(t->env, r, table, &c);

    while (err == 0 && (err = env_error(t->env, mdb_cursor_get(c, &key, &data, MDB_NEXT))) == 0) {
        raft_index index = log_index_of(&key);
        raft_term term = data.mv_size == sizeof term ? codec_get_u64(data.mv_data) : 0;

        if (index <= s->base.index || index > s->last || (table == RUNS && term <= log_shape_term(s, index)))
            return ERR_CORRUPT;
        if (table == RUNS)
            log_shape_add_run(s, (struct raft_pos){.index = index, .term = term});
        else
            log_shape_add_config(s, index);
    }
    return err == ERR_NOT_FOUND ? 0 : err;
}

/* The entries must be base + 1 .. last without a gap, which their number proves. */
static int load_ends(struct log_table *t, MDB_txn *txn, MDB_cursor *c)
{
    MDB_val first, last, data;
    MDB_stat st = {0};
    int rc = mdb_stat(txn, env_table(t->env, ENTRIES), &st);

    t->shape.last = t->shape.base.index + st.ms_entries;
    if (rc != 0 || st.ms_entries == 0)
        return env_error(t->env, rc);
    rc = mdb_cursor_get(c, &first, &data, MDB_FIRST);
    if (rc == 0)
        rc = mdb_cursor_get(c, &last, &data, MDB_LAST);
    if (rc != 0)
        return env_error(t->env, rc);
    return log_index_of(&first) == t->shape.base.index + 1 && log_index_of(&last) == t->shape.last ? 0 : ERR_CORRUPT;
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
        err = load_table(t, r, RUNS);
    if (err == 0)
        err = load_table(t, r, CONFIGS);
    if (err == 0)
        t->used = env_used(t->env, r->txn);
    env_read_end(t->env, r);
    return err;
}

static int put_pair(struct log_table *t, MDB_txn *txn, const char *name, uint64_t a, uint64_t b)
{
    return env_numbers_put(t->env, txn, name, (uint64_t[]){a, b}, 2);
}

/* Makes the journal and notes its salt. After that the log cannot be opened without it. */
static int make_journal(struct log_table *t, const char *path, struct why *why)
{
    MDB_txn *txn;
    int err = log_journal_make(path, why);

    if (err != 0)
        return err;
    t->journal.salt = clock_random() | 1; /* not 0 */
    err = env_write_begin(t->env, &txn);
    if (err == 0)
        err = env_write_end(t->env, txn, put_pair(t, txn, "journal", 0, t->journal.salt));
    return err == 0 ? 0 : why_set(why, err, "%s cannot be written: %s", path, err_text(err));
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
    if (err != 0)
        why_set(why, err, "%s is inconsistent: %s", path, err_text(err));
    else if (t->journal.salt == 0)
        err = make_journal(t, path, why);
    if (err != 0)
        goto out;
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

/* Deletes entries from .. to, which must be at the end of the tables that `op` goes to. */
static int delete_range(struct log_table *t, MDB_txn *txn, raft_index from, raft_index to, MDB_cursor_op op)
{
    for (unsigned table = 0; table < LOG_TABLES; table++) {
        MDB_cursor *c = NULL;
        MDB_val key, data;
        int rc = mdb_cursor_open(txn, env_table(t->env, table), &c);

        while (rc == 0 && (rc = mdb_cursor_get(c, &key, &data, op)) == 0 && log_index_of(&key) >= from &&
               log_index_of(&key) <= to)
            rc = mdb_cursor_del(c, 0);
        mdb_cursor_close(c);
        if (rc != 0 && rc != MDB_NOTFOUND)
            return env_error(t->env, rc);
    }
    return 0;
}

/* Writes the entries after the base; those that the same write deletes are skipped. */
static int put_entries(struct log_table *t, MDB_txn *txn, const struct log_write *w, struct raft_pos base)
{
    raft_index first = w->first > base.index ? w->first : base.index + 1;
    raft_term before = first == base.index + 1 ? base.term : log_shape_term(&t->shape, first - 1);
    MDB_cursor *c = NULL;
    int rc = mdb_cursor_open(txn, env_table(t->env, ENTRIES), &c);

    for (raft_index i = first; rc == 0 && i <= w->last; i++) {
        struct entry *e = w->entries[i - w->first];
        struct raft_pos pos = entry_pos(e);
        MDB_val key = key_of(&pos.index), data = {.mv_size = e->size, .mv_data = e->bytes};
        uint8_t term[8];

        CHECK(pos.index == i);
        CHECK(pos.term >= before);
        codec_put_u64(term, pos.term);
        rc = mdb_cursor_put(c, &key, &data, MDB_APPEND);
        if (rc == 0 && pos.term != before)
            rc = mdb_put(txn, env_table(t->env, RUNS), &key, &(MDB_val){sizeof term, term}, MDB_APPEND);
        if (rc == 0 && entry_type(e) == RAFT_CONFIG)
            rc = mdb_put(txn, env_table(t->env, CONFIGS), &key, &(MDB_val){0, term}, MDB_APPEND);
        before = pos.term;
    }
    mdb_cursor_close(c);
    return env_error(t->env, rc);
}

/* Deletes before it writes, so that new entries can use the pages of deleted ones. */
static int put_all(struct log_table *t, MDB_txn *txn, const struct log_write *w, struct raft_pos base)
{
    const struct log_shape *s = &t->shape;
    int err = 0;

    if (w->hard.term != s->hard.term || w->hard.vote != s->hard.vote)
        err = put_pair(t, txn, "hard", w->hard.term, w->hard.vote);
    for (unsigned table = 0; err == 0 && w->reset && table < LOG_TABLES; table++)
        err = env_error(t->env, mdb_drop(txn, env_table(t->env, table), 0));
    if (err == 0 && !w->reset && w->first <= w->last && w->first <= s->last)
        err = delete_range(t, txn, w->first, s->last, MDB_LAST);
    if (err == 0 && !w->reset && base.index != s->base.index)
        err = delete_range(t, txn, s->base.index + 1, base.index, MDB_FIRST);
    if (err == 0 && (w->reset || base.index != s->base.index))
        err = put_pair(t, txn, "base", base.index, base.term);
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

int log_table_raise_format(struct log_table *t)
{
    MDB_txn *txn;
    int err = env_write_begin(t->env, &txn);

    if (err == 0)
        err = env_write_end(t->env, txn, env_put_format(t->env, txn, LOG_STORE_FORMAT));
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

int log_table_read(struct log_table *t, raft_index first, raft_index last, uint64_t max_bytes, unsigned max_count,
                   struct entry **out, unsigned *count)
{
    MDB_val key = key_of(&first), data;
    struct env_reader *r;
    MDB_cursor *c;
    unsigned n = 0;
    int err = env_read_begin(t->env, &r);

    CHECK(first <= last);
    CHECK(max_count > 0);
    if (err != 0)
        return err;
    env_work(t->env, true);
    err = env_reader_cursor(t->env, r, ENTRIES, &c);
    for (uint64_t bytes = 0; err == 0 && n < max_count && first + n <= last; bytes += data.mv_size) {
        err = env_error(t->env, mdb_cursor_get(c, &key, &data, n == 0 ? MDB_SET_KEY : MDB_NEXT));
        if (err != 0 || (n > 0 && bytes + data.mv_size > max_bytes))
            break;
        err = env_holds(r, data.mv_data, data.mv_size) ? read_entry(first + n, &key, &data, &out[n]) : ERR_CORRUPT;
        n += err == 0;
    }
    env_work(t->env, false);
    env_read_end(t->env, r);
    if (err == ERR_NOT_FOUND && n > 0)
        err = 0; /* the end of the log */
    if (err == 0)
        *count = n;
    while (err != 0 && n > 0)
        entry_unref(out[--n]);
    return err;
}

/* Tables: "entries" index -> a row (log_row.h) that ends with that entry; "runs" index -> u64 term,
 * for the first entry of each term after the base's; "configs" index -> nothing, for each
 * configuration entry. Records: "hard" u64 term, u64 vote; "base" u64 index, u64 term; "journal"
 * u64 generation up to which the journal is checkpointed, u64 salt of its records; from
 * FORMAT_PACKED on, "packed" u64 number of entries minus number of rows.
 *
 * Each transaction begins a new row, so an append never rewrites entries. A row is deleted with its
 * last entry, so the first row may still hold entries up to the base. */
#include "store/log/log_table.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/bytes.h"
#include "base/check.h"
#include "base/clock.h"
#include "base/codec.h"
#include "base/err.h"
#include "base/failpoint.h"
#include "store/lmdb/env.h"
#include "store/log/limits.h"
#include "store/log/log_journal.h"
#include "store/log/log_row.h"
#include "store/log/log_state.h"
#include "store/log/log_store.h"
#include "wire/entry.h"
#include "wire/metadata.h"

static_assert(sizeof(size_t) == sizeof(raft_index), "MDB_INTEGERKEY takes a size_t");

/* ---- opening ---- */

raft_index log_index_of(const MDB_val *key)
{
    raft_index index = 0;

    if (key->mv_size == sizeof index)
        memcpy(&index, key->mv_data, sizeof index);
    return index;
}

raft_term log_term_of(const MDB_val *data)
{
    return data->mv_size == sizeof(raft_term) ? codec_get_u64(data->mv_data) : 0;
}

/* A new log has no such record, which reads as zeros. */
static enum err get_pair(struct log_table *t, MDB_txn *txn, const char *name, uint64_t pair[2], struct why *why)
{
    const enum err err = env_numbers_get(t->env, txn, name, pair, 2);

    if (err != 0)
        return why_set(why, err, "its record \"%s\" is wrong: %s", name, err_text(err));
    return 0;
}

static enum err count_entries(struct log_table *t, MDB_txn *txn, uint64_t *out, struct why *why)
{
    uint64_t packed = 0, rows = 0;
    enum err err = env_numbers_get(t->env, txn, "packed", &packed, 1);

    if (err != 0)
        return why_set(why, err, "its record \"packed\" is wrong: %s", err_text(err));
    err = env_count(t->env, txn, ENTRIES, &rows);
    if (err != 0)
        return why_set(why, err, "its entries cannot be counted: %s", err_text(err));
    *out = rows + packed;
    return 0;
}

enum err log_table_read_records(struct log_table *t, MDB_txn *txn, struct log_state *s, struct why *why)
{
    uint64_t hard[2], base[2], journal[2];
    struct view value;
    enum err err = get_pair(t, txn, "hard", hard, why);

    if (err == 0)
        err = get_pair(t, txn, "base", base, why);
    if (err == 0)
        err = get_pair(t, txn, "journal", journal, why);
    if (err == 0)
        err = count_entries(t, txn, &t->use.entries, why);
    if (err != 0)
        return err;
    t->use.base = base[0];
    t->use.bytes = env_used(t->env, txn);
    s->hard = (struct raft_hard_state){.term = hard[0], .vote = hard[1]};
    s->base = (struct raft_pos){.index = base[0], .term = base[1]};
    t->journal = (struct log_journal_id){.checkpointed = journal[0], .salt = journal[1]};
    if (t->journal.salt == 0 && env_meta_get(t->env, txn, "journal", &value) != ERR_NOT_FOUND)
        return why_set(why, ERR_CORRUPT, "its record \"journal\" has no salt");
    return 0;
}

/* Adds the records of RUNS, or after them those of CONFIGS, to the state. */
static enum err load_table(struct env *e, struct env_reader *r, unsigned table, struct log_state *s)
{
    for (;;) {
        MDB_val key, data;
        struct raft_pos pos = {};
        const enum err err = env_step(e, r, table, MDB_NEXT, &key, &data);

        if (err != 0)
            return err == ERR_NOT_FOUND ? 0 : err;
        pos.index = log_index_of(&key);
        if (pos.index <= s->base.index || pos.index > s->last)
            return ERR_CORRUPT;
        if (table == CONFIGS) {
            log_state_add(s, pos, RAFT_CONFIG); /* with term 0 it begins no run */
            continue;
        }
        pos.term = log_term_of(&data);
        if (pos.term <= log_term(s, s->last))
            return ERR_CORRUPT;
        log_state_add(s, pos, RAFT_NOOP);
    }
}

/* Checks that the rows begin after the base, and end with the entry that their count implies. A
 * lost row would otherwise look like a shorter log. */
static enum err check_ends(struct env *e, struct env_reader *r, const struct log_state *s)
{
    MDB_val key, data;
    uint64_t rows = 0;
    enum err err = env_step(e, r, ENTRIES, MDB_LAST, &key, &data);

    if (s->last == s->base.index)
        return err == ERR_NOT_FOUND ? 0 : ERR_CORRUPT;
    if (err == 0 && log_index_of(&key) != s->last)
        return ERR_CORRUPT;
    if (err == 0)
        err = env_count(e, r->txn, ENTRIES, &rows);
    if (err == 0)
        err = env_step(e, r, ENTRIES, MDB_FIRST, &key, &data);
    if (err != 0)
        return err == ERR_NOT_FOUND ? ERR_CORRUPT : err;
    /* Each further row has at least one entry. */
    return log_index_of(&key) > s->base.index && log_index_of(&key) <= s->last - (rows - 1) ? 0 : ERR_CORRUPT;
}

static enum err load(struct log_table *t, struct log_state *s)
{
    struct env_reader *r;
    enum err err = env_read_begin(t->env, &r);

    if (err != 0)
        return err;
    err = log_table_read_records(t, r->txn, s, NULL);
    s->last = s->base.index + t->use.entries;
    if (err == 0)
        err = check_ends(t->env, r, s);
    log_state_add(s, s->base, RAFT_NOOP); /* its term lasts until the first run of the table */
    if (err == 0)
        err = load_table(t->env, r, RUNS, s);
    if (err == 0)
        err = load_table(t->env, r, CONFIGS, s);
    log_state_keep(s, s->base, s->last);
    env_read_end(t->env, r);
    return err;
}

static enum err put_pair(struct log_table *t, MDB_txn *txn, const char *name, uint64_t a, uint64_t b)
{
    return env_numbers_put(t->env, txn, name, (uint64_t[]){a, b}, 2);
}

/* Makes the journal and notes its salt. After that the log cannot be opened without it. */
static enum err make_journal(struct log_table *t, const char *path, struct why *why)
{
    MDB_txn *txn;
    enum err err = log_journal_make(path, why);

    if (err != 0)
        return err;
    t->journal.salt = clock_random() | 1; /* not 0 */
    err = env_write_begin(t->env, &txn);
    if (err == 0)
        err = env_write_end(t->env, txn, put_pair(t, txn, "journal", 0, t->journal.salt));
    if (err != 0)
        return why_set(why, err, "%s cannot be written: %s", path, err_text(err));
    return 0;
}

const struct env_options log_env_options = {
    .kind = "raftdlog",
    .format = LOG_STORE_FIRST,
    .newest = LOG_STORE_FORMAT,
    .oldest = LOG_STORE_FIRST,
    .flags = 0, /* every commit is synced: a vote or an acknowledged entry must never be lost */
    .readers = LOG_READERS,
    .guard.advice = "this member's log is corrupt: " LOG_ADVICE,
    .records = (const char *const[]){"base", "hard", "journal", "packed", NULL},
    .table_count = LOG_TABLES,
    .tables = {[ENTRIES] = {"entries", MDB_INTEGERKEY, 0},
               [RUNS] = {"runs", MDB_INTEGERKEY, 0},
               [CONFIGS] = {"configs", MDB_INTEGERKEY, 0}}};

enum err log_table_open(struct log_table *t, const char *path, uint64_t max_size, struct log_state *s, struct why *why)
{
    struct env_options options = log_env_options;
    enum err err;

    options.map_size = max_size;
    options.address_part = LOG_ADDRESS_PART;
    t->disk_max = ENV_ANY_SIZE;
    err = env_open(path, &options, &t->env, why);
    if (err != 0)
        return err;
    /* The process before may have been killed in a commit that shows but is not durable. A power
     * cut would then bring back a state that needs the pages which that commit has freed. */
    err = env_sync(t->env);
    if (err != 0)
        return why_set(why, err, "%s cannot be flushed: %s; check the disk", path, err_text(err));
    t->format = (unsigned)t->env->format;
    env_work_begin(t->env);
    err = load(t, s);
    env_work_end(t->env);
    if (err != 0)
        return why_set(why, err, "%s is inconsistent: %s", path, err_text(err));
    return 0;
}

enum err log_table_prepare_writes(struct log_table *t, const char *path, struct why *why)
{
    const enum err err = env_check_pages(t->env, why);

    if (err != 0)
        return err;
    return t->journal.salt == 0 ? make_journal(t, path, why) : 0;
}

/* ---- writing ---- */

/* One transaction of log_table_write. */
struct writing {
    struct log_table *table;
    const struct log_write *write;
    struct raft_pos base;
    uint64_t checkpointed;
    size_t row_bytes;   /* the maximum size of a row with several entries */
    struct log_use use; /* afterwards */
};

/* Deletes records from .. to, which must be at the end of the table that `op` goes to. This
 * function and the following ones up to change_tables return LMDB's code. */
static int delete_range(MDB_cursor *c, raft_index from, raft_index to, MDB_cursor_op op)
{
    int rc = 0;

    while (rc == 0) {
        MDB_val key, data;
        raft_index index;

        rc = mdb_cursor_get(c, &key, &data, op);
        if (rc != 0)
            break;
        index = log_index_of(&key);
        if (index < from || index > to)
            break;
        rc = mdb_cursor_del(c, 0);
    }
    return rc == MDB_NOTFOUND ? 0 : rc;
}

/* Truncates the log at `index` if that entry is in the middle of a row, by replacing the row with
 * its earlier entries. */
static int cut_row(MDB_cursor *c, raft_index index)
{
    raft_index last_kept = index - 1;
    MDB_val key = {sizeof index, &index}, data;
    struct view rest;
    void *kept;
    int rc = mdb_cursor_get(c, &key, &data, MDB_SET_RANGE);

    if (rc != 0)
        return rc == MDB_NOTFOUND ? 0 : rc;
    rest = view_of(data.mv_data, data.mv_size);
    if (!log_row_seek(&rest, index))
        return MDB_CORRUPTED;
    data.mv_size -= rest.size;
    if (data.mv_size == 0)
        return 0;
    kept = xmalloc(data.mv_size); /* the deletion invalidates the row's memory */
    data.mv_data = memcpy(kept, data.mv_data, data.mv_size);
    key = (MDB_val){sizeof last_kept, &last_kept};
    rc = delete_range(c, index, UINT64_MAX, MDB_LAST);
    if (rc == 0)
        rc = mdb_cursor_put(c, &key, &data, MDB_APPEND);
    free(kept);
    return rc;
}

/* Appends one row, which has `size` bytes and these entries. */
static int put_row(MDB_cursor *c, struct entry *const *entries, size_t count, size_t size)
{
    raft_index last = entry_pos(entries[count - 1]).index;
    MDB_val row = {.mv_size = size};
    const int rc = mdb_cursor_put(c, &(MDB_val){sizeof last, &last}, &row, MDB_APPEND | MDB_RESERVE);
    uint8_t *at = row.mv_data;

    for (size_t i = 0; rc == 0 && i < count; i++) {
        memcpy(at, entries[i]->bytes, entries[i]->size);
        at += entries[i]->size;
    }
    return rc;
}

/* Appends the write's entries from `first` on. */
static int put_rows(MDB_cursor *c, const struct log_write *w, raft_index first, size_t row_bytes)
{
    int rc = 0;

    while (rc == 0 && first <= w->last) {
        struct entry *const *entries = w->entries + (first - w->first);
        size_t count = 1, size = entries[0]->size;

        while (first + count <= w->last && size + entries[count]->size <= row_bytes)
            size += entries[count++]->size;
        rc = put_row(c, entries, count, size);
        first += count;
    }
    return rc;
}

/* Lists the terms and configurations among the write's entries after the base. */
static int put_runs_and_configs(MDB_cursor *const c[LOG_TABLES], const struct log_write *w, struct raft_pos base)
{
    MDB_val key, run;
    int rc = mdb_cursor_get(c[RUNS], &key, &run, MDB_LAST);
    raft_term before = rc == 0 ? log_term_of(&run) : base.term;

    if (rc == MDB_NOTFOUND)
        rc = 0;
    for (raft_index i = MAX(w->first, base.index + 1); rc == 0 && i <= w->last; i++) {
        const struct entry *e = w->entries[i - w->first];
        struct raft_pos pos = entry_pos(e);
        uint8_t term[8];

        CHECK(pos.index == i);
        if (pos.term < before) /* the table is corrupt, for log_state_write checks the entries */
            return MDB_CORRUPTED;
        codec_put_u64(term, pos.term);
        key = (MDB_val){sizeof pos.index, &pos.index};
        if (pos.term != before)
            rc = mdb_cursor_put(c[RUNS], &key, &(MDB_val){sizeof term, term}, MDB_APPEND);
        if (rc == 0 && entry_type(e) == RAFT_CONFIG)
            rc = mdb_cursor_put(c[CONFIGS], &key, &(MDB_val){0, term}, MDB_APPEND);
        before = pos.term;
    }
    return rc;
}

/* Deletes before it writes, so that new entries can use the pages of deleted ones. Entries that the
 * same write deletes are not written. */
static int change_tables(const struct writing *writing, MDB_txn *txn)
{
    const struct log_table *t = writing->table;
    const struct log_write *w = writing->write;
    const struct raft_pos base = writing->base;
    const raft_index first = MAX(w->first, base.index + 1);
    MDB_cursor *c[LOG_TABLES]; /* they end with the transaction */
    int rc = 0;

    for (unsigned table = 0; rc == 0 && table < LOG_TABLES; table++) {
        if (w->reset)
            rc = mdb_drop(txn, env_table(t->env, table), 0);
        if (rc == 0)
            rc = mdb_cursor_open(txn, env_table(t->env, table), &c[table]);
        if (rc == 0 && table == ENTRIES && log_write_has_entries(w) && first > base.index + 1)
            rc = cut_row(c[table], first);
        if (rc == 0 && log_write_has_entries(w))
            rc = delete_range(c[table], first, t->use.base + t->use.entries, MDB_LAST);
        if (rc == 0)
            rc = delete_range(c[table], t->use.base + 1, base.index, MDB_FIRST);
    }
    if (rc == 0)
        rc = put_runs_and_configs(c, w, base);
    return rc == 0 ? put_rows(c[ENTRIES], w, first, writing->row_bytes) : rc;
}

void log_table_return_pages(struct log_table *t)
{
    env_trim_all(t->env, t->use.bytes + LOG_IDLE_KEPT_BYTES, t->disk_max);
}

/* The counterpart of count_entries. */
static enum err put_entry_count(struct log_table *t, MDB_txn *txn, uint64_t entries)
{
    uint64_t rows = 0;
    const enum err err = env_count(t->env, txn, ENTRIES, &rows);

    return err == 0 ? env_numbers_put(t->env, txn, "packed", (uint64_t[]){entries - rows}, 1) : err;
}

static enum err write_tables(void *context, MDB_txn *txn)
{
    struct writing *w = context;
    struct log_table *t = w->table;
    enum err err = 0;

    env_work_begin(t->env);
    err = env_error(t->env, change_tables(w, txn));
    if (err == 0)
        err = put_pair(t, txn, "hard", w->write->hard.term, w->write->hard.vote);
    if (err == 0)
        err = put_pair(t, txn, "base", w->base.index, w->base.term);
    if (err == 0)
        err = put_pair(t, txn, "journal", w->checkpointed, t->journal.salt);
    if (err == 0 && t->format >= FORMAT_PACKED)
        err = put_entry_count(t, txn, w->use.entries);
    w->use.bytes = env_used(t->env, txn);
    env_work_end(t->env);
    FAILPOINT("log-table-ready");
    return err;
}

/* Returns the index of the last entry in the tables after the write. */
static raft_index last_after(const struct log_table *t, const struct log_write *w)
{
    if (log_write_has_entries(w))
        return w->last;
    return w->reset ? w->base.index : t->use.base + t->use.entries;
}

enum err log_table_write(struct log_table *t, const struct log_write *w, struct raft_pos base, uint64_t checkpointed)
{
    struct writing writing = {.table = t,
                              .write = w,
                              .base = base,
                              .checkpointed = checkpointed,
                              .row_bytes = t->format >= FORMAT_PACKED ? LOG_ROW_BYTES : 0,
                              .use = {.base = base.index, .entries = last_after(t, w) - base.index}};
    enum err err = env_write(t->env, write_tables, &writing);

    /* A row needs adjacent pages. If the file cannot grow, its scattered free pages may still hold
     * the entries one by one. */
    if (err == ERR_NO_SPACE && writing.row_bytes > 0 && w->first < w->last) {
        writing.row_bytes = 0;
        err = env_write(t->env, write_tables, &writing);
    }
    if (err == 0)
        t->use = writing.use;
    if (err == 0 || err == ERR_NO_SPACE)
        env_trim_all(t->env, t->use.bytes, t->disk_max);
    FAILPOINT("log-table-committed");
    return err;
}

struct raising {
    struct env *env;
    unsigned format;
};

static enum err write_format(void *context, MDB_txn *txn)
{
    const struct raising *r = context;

    return env_put_format(r->env, txn, r->format);
}

enum err log_table_raise_format(struct log_table *t, unsigned format)
{
    const enum err err = env_write(t->env, write_format, &(struct raising){t->env, format});

    if (err == 0)
        t->format = format;
    return err;
}

/* ---- reading ---- */

/* The entries of a row that have not been read yet. */
struct row {
    struct view rest;
    raft_index last; /* the row's key */
};

/* Moves to the entry `index`. `op` is MDB_SET_RANGE, or MDB_NEXT if that entry begins the next row.
 * Returns ERR_NOT_FOUND if the entry has been deleted, or is beyond the end. */
static enum err find_entry(struct log_table *t, struct env_reader *r, MDB_cursor_op op, raft_index index,
                           struct row *out)
{
    MDB_val key = {sizeof index, &index}, data;
    uint64_t base[2];
    enum err err = env_step(t->env, r, ENTRIES, op, &key, &data);

    if (err != 0)
        return err;
    *out = (struct row){.rest = view_of(data.mv_data, data.mv_size), .last = log_index_of(&key)};
    if (!env_holds(r, data.mv_data, data.mv_size))
        return ERR_CORRUPT;
    if (log_row_seek(&out->rest, index))
        return 0;
    err = get_pair(t, r->txn, "base", base, NULL);
    if (err != 0)
        return err;
    return index <= base[0] ? ERR_NOT_FOUND : ERR_CORRUPT;
}

/* Decodes the bytes that must be the entry `index`. */
static enum err decode_entry(struct view in, raft_index index, struct entry **out)
{
    struct entry *e = NULL;

    if (entry_decode(&in, &e) != 0)
        return ERR_CORRUPT;
    if (entry_pos(e).index != index) {
        entry_unref(e);
        return ERR_CORRUPT;
    }
    *out = e;
    return 0;
}

enum err log_table_read(struct log_table *t, raft_index first, raft_index last, uint64_t max_bytes, unsigned max_count,
                        struct entry **out, unsigned *count)
{
    struct row row = {};
    struct env_reader *r;
    uint64_t bytes = 0;
    unsigned n = 0;
    enum err err = env_read_begin(t->env, &r);

    CHECK(first <= last);
    CHECK(max_count > 0);
    if (err != 0)
        return err;
    env_work_begin(t->env);
    while (n < max_count && first + n <= last) {
        struct view in;

        if (first + n > row.last)
            err = find_entry(t, r, n == 0 ? MDB_SET_RANGE : MDB_NEXT, first + n, &row);
        if (err != 0)
            break;
        in = log_row_take(&row.rest);
        if (n > 0 && bytes + in.size > max_bytes)
            break;
        err = decode_entry(in, first + n, &out[n]);
        if (err != 0)
            break;
        bytes += in.size;
        n++;
    }
    env_work_end(t->env);
    env_read_end(t->env, r);
    if (err == ERR_NOT_FOUND && n > 0)
        err = 0; /* the end of the log */
    if (err == 0)
        *count = n;
    while (err != 0 && n > 0)
        entry_unref(out[--n]);
    return err;
}

/* ---- a new file ---- */

/* Appends the next entries of `from` to `to`. It writes the other records even if none is left. */
static enum err copy_batch(struct log_table *from, struct log_table *to, struct raft_hard_state hard,
                           struct raft_pos base, uint64_t checkpointed)
{
    const raft_index first = to->use.base + to->use.entries + 1, last = from->use.base + from->use.entries;
    struct entry *entries[LOG_COPY_ENTRIES];
    unsigned count = 0;
    enum err err = 0;

    if (first <= last)
        err = log_table_read(from, first, last, LOG_COPY_BYTES, LOG_COPY_ENTRIES, entries, &count);

    const struct log_write w = {.hard = hard, .first = first, .last = first + count - 1, .entries = entries};
    if (err == 0)
        err = log_table_write(to, &w, base, checkpointed);
    while (count > 0)
        entry_unref(entries[--count]);
    return err;
}

enum err log_table_rewrite(struct log_table *t, struct raft_hard_state hard, struct raft_pos base,
                           uint64_t checkpointed)
{
    const uint64_t kept = t->use.base + t->use.entries - base.index;
    struct log_table fresh = {.journal = t->journal, .use.base = base.index, .disk_max = ENV_ANY_SIZE};
    enum err err = env_open_shadow(t->env, &fresh.env);

    CHECK(base.index >= t->use.base);
    CHECK(kept <= t->use.entries);
    if (err == 0)
        err = log_table_raise_format(&fresh, t->format);
    if (err == 0)
        err = copy_batch(t, &fresh, hard, base, checkpointed);
    while (err == 0 && fresh.use.entries < kept)
        err = copy_batch(t, &fresh, hard, base, checkpointed);
    if (err == 0)
        err = env_swap(t->env, fresh.env);
    if (err == 0)
        t->use = fresh.use;
    env_discard_shadow(t->env, fresh.env, NULL);
    return err;
}

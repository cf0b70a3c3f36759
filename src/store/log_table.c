/* Tables: "entries" index -> the bytes of entry.h; "runs" index -> u64 term, for the first entry of
 * each term after the base's; "configs" index -> nothing, for each configuration entry. Records:
 * "hard" u64 term, u64 vote; "base" u64 index, u64 term; "journal" u64 generation up to which the
 * journal is checkpointed, u64 salt of its records. */
#include "store/log_table.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/failpoint.h"

/* for senders, the applier and a snapshot transfer; a further reader gets ERR_NO_RESOURCES */
#define LOG_READERS   32u
#define PACED_ENTRIES 64u /* between two calls of file_pace, which reads the clock */

static_assert(sizeof(size_t) == sizeof(raft_index), "MDB_INTEGERKEY takes a size_t");

/* ---- the state in memory ---- */

void log_state_clear(struct log_state *s)
{
    free(s->runs);
    free(s->configs);
}

void log_state_add(struct log_state *s, struct raft_pos pos, enum raft_entry_type type)
{
    if (s->run_count == 0 || s->runs[s->run_count - 1].term < pos.term) {
        s->runs = xrealloc(s->runs, (s->run_count + 1) * sizeof *s->runs);
        s->runs[s->run_count++] = pos;
    }
    if (type == RAFT_CONFIG) {
        s->configs = xrealloc(s->configs, (s->config_count + 1) * sizeof *s->configs);
        s->configs[s->config_count++] = pos.index;
    }
}

/* Forgets all entries but those after the base up to `last`. */
static void keep(struct log_state *s, struct raft_pos base, raft_index last)
{
    unsigned runs = 0, configs = 0;

    for (unsigned i = 0; i < s->run_count; i++) {
        const raft_index first = s->runs[i].index > base.index ? s->runs[i].index : base.index + 1;

        if (first <= last && (i + 1 == s->run_count || first < s->runs[i + 1].index))
            s->runs[runs++] = (struct raft_pos){.index = first, .term = s->runs[i].term};
    }
    for (unsigned i = 0; i < s->config_count; i++)
        if (s->configs[i] > base.index && s->configs[i] <= last)
            s->configs[configs++] = s->configs[i];
    s->run_count = runs;
    s->config_count = configs;
    s->base = base;
    s->last = last;
}

void log_state_write(struct log_state *s, const struct log_write *w, struct raft_pos base)
{
    const raft_index kept = w->reset ? base.index : w->first <= w->last ? w->first - 1 : s->last;

    s->hard = w->hard;
    if (w->reset || base.index != s->base.index || kept != s->last)
        keep(s, base, kept);
    for (raft_index i = w->first; i <= w->last; i++) {
        const struct entry *e = w->entries[i - w->first];

        CHECK(entry_pos(e).term >= log_term(s, s->last));
        log_state_add(s, entry_pos(e), entry_type(e));
        s->last = i;
    }
}

int log_state_check(const struct log_state *s, const struct log_write *w, struct raft_pos base, struct why *why)
{
    if (w->hard.term < s->hard.term || base.index < s->base.index || base.index > s->last ||
        (w->first <= w->last && (w->first <= base.index || w->first > s->last + 1)))
        return why_set(why, ERR_CORRUPT,
                       "a write of entries %" PRIu64 " to %" PRIu64 " does not fit the log of %" PRIu64 " to %" PRIu64,
                       w->first, w->last, s->base.index + 1, s->last);
    for (raft_index i = w->first; i <= w->last; i++) {
        const raft_term before = i == w->first ? log_term(s, i - 1) : entry_pos(w->entries[i - w->first - 1]).term;
        const raft_term term = entry_pos(w->entries[i - w->first]).term;

        if (term < before)
            return why_set(why, ERR_CORRUPT, "entry %" PRIu64 ": its term is %" PRIu64 ", after %" PRIu64, i, term,
                           before);
    }
    return 0;
}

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

int log_table_read_records(struct log_table *t, MDB_txn *txn, struct log_state *s, struct why *why)
{
    static const char *const names[] = {"hard", "base", "journal"};
    uint64_t pairs[3][2]; /* a new log has none, which reads as zeros */
    struct view value;

    for (unsigned i = 0; i < 3; i++) {
        int err = env_numbers_get(t->env, txn, names[i], pairs[i], 2);

        if (err != 0)
            return why_set(why, err, "its record \"%s\" is wrong: %s", names[i], err_text(err));
    }
    s->hard = (struct raft_hard_state){.term = pairs[0][0], .vote = pairs[0][1]};
    s->base = (struct raft_pos){.index = pairs[1][0], .term = pairs[1][1]};
    t->journal = (struct log_journal_id){.checkpointed = pairs[2][0], .salt = pairs[2][1]};
    if (t->journal.salt == 0 && env_meta_get(t->env, txn, "journal", &value) != ERR_NOT_FOUND)
        return why_set(why, ERR_CORRUPT, "its record \"journal\" has no salt");
    return 0;
}

/* Adds the records of RUNS, or after them those of CONFIGS, to the state. */
static int load_table(struct env *e, struct env_reader *r, unsigned table, struct log_state *s)
{
    MDB_val key, data;
    int err;

    while ((err = env_step(e, r, table, MDB_NEXT, &key, &data)) == 0) {
        const struct raft_pos pos = {.index = log_index_of(&key), .term = table == RUNS ? log_term_of(&data) : 0};

        if (pos.index <= s->base.index || pos.index > s->last || (table == RUNS && pos.term <= log_term(s, s->last)))
            return ERR_CORRUPT;
        log_state_add(s, pos, table == RUNS ? RAFT_NOOP : RAFT_CONFIG);
    }
    return err == ERR_NOT_FOUND ? 0 : err;
}

static int check_end(struct env *e, struct env_reader *r, MDB_cursor_op end, raft_index index)
{
    MDB_val key, data;
    int err = env_step(e, r, ENTRIES, end, &key, &data);

    return err == 0 && log_index_of(&key) != index ? ERR_CORRUPT : err;
}

static int load(struct log_table *t, struct log_state *s)
{
    struct env_reader *r;
    int err = env_read_begin(t->env, &r);

    if (err != 0)
        return err;
    err = log_table_read_records(t, r->txn, s, NULL);
    t->use = (struct log_use){.base = s->base.index, .bytes = env_used(t->env, r->txn)};
    if (err == 0)
        err = env_count(t->env, r->txn, ENTRIES, &t->use.entries);
    /* The entries must be base + 1 .. last without a gap, which their number proves. */
    s->last = s->base.index + t->use.entries;
    if (err == 0 && t->use.entries > 0)
        err = check_end(t->env, r, MDB_FIRST, s->base.index + 1);
    if (err == 0 && t->use.entries > 0)
        err = check_end(t->env, r, MDB_LAST, s->last);
    log_state_add(s, s->base, RAFT_NOOP); /* its term lasts until the first run of the table */
    for (unsigned table = RUNS; err == 0 && table <= CONFIGS; table++)
        err = load_table(t->env, r, table, s);
    keep(s, s->base, s->last);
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
    .guard.advice = "this member's log is damaged: " LOG_ADVICE,
    .table_count = LOG_TABLES,
    .tables = {[ENTRIES] = {"entries", MDB_INTEGERKEY, 0},
               [RUNS] = {"runs", MDB_INTEGERKEY, 0},
               [CONFIGS] = {"configs", MDB_INTEGERKEY, 0}}};

int log_table_open(struct log_table *t, const char *path, uint64_t max_size, struct log_state *s, struct why *why)
{
    struct env_options options = log_env_options;
    int err;

    options.map_size = max_size;
    err = env_open(path, &options, &t->env, why);
    if (err != 0)
        return err;
    t->raised = t->env->format == LOG_STORE_FORMAT;
    env_work(t->env, true);
    err = load(t, s);
    env_work(t->env, false);
    if (err != 0)
        return why_set(why, err, "%s is inconsistent: %s", path, err_text(err));
    return t->journal.salt == 0 ? make_journal(t, path, why) : 0;
}

/* ---- writing ---- */

/* Deletes records from .. to, which must be at the end of the table that `op` goes to. This
 * function and the next two return LMDB's code. */
static int delete_range(MDB_cursor *c, raft_index from, raft_index to, MDB_cursor_op op)
{
    MDB_val key, data;
    int rc = 0;

    while (rc == 0 && (rc = mdb_cursor_get(c, &key, &data, op)) == 0 && log_index_of(&key) >= from &&
           log_index_of(&key) <= to) {
        if (log_index_of(&key) % PACED_ENTRIES == 0)
            file_pace();
        rc = mdb_cursor_del(c, 0);
    }
    return rc == MDB_NOTFOUND ? 0 : rc;
}

/* Appends the entries after the base; those that the same write deletes are skipped. */
static int put_entries(MDB_cursor *const c[LOG_TABLES], const struct log_write *w, struct raft_pos base)
{
    MDB_val key, run;
    int rc = mdb_cursor_get(c[RUNS], &key, &run, MDB_LAST);
    raft_term before = rc == 0 ? log_term_of(&run) : base.term;

    rc = rc == MDB_NOTFOUND ? 0 : rc;
    for (raft_index i = w->first > base.index ? w->first : base.index + 1; rc == 0 && i <= w->last; i++) {
        struct entry *e = w->entries[i - w->first];
        struct raft_pos pos = entry_pos(e);
        MDB_val data = {.mv_size = e->size, .mv_data = e->bytes};
        uint8_t term[8];

        CHECK(pos.index == i);
        if (pos.term < before) /* the table is damaged, for log_state_write checks the entries */
            return MDB_CORRUPTED;
        codec_put_u64(term, pos.term);
        key = (MDB_val){sizeof pos.index, &pos.index};
        rc = mdb_cursor_put(c[ENTRIES], &key, &data, MDB_APPEND);
        if (rc == 0 && pos.term != before)
            rc = mdb_cursor_put(c[RUNS], &key, &(MDB_val){sizeof term, term}, MDB_APPEND);
        if (rc == 0 && entry_type(e) == RAFT_CONFIG)
            rc = mdb_cursor_put(c[CONFIGS], &key, &(MDB_val){0, term}, MDB_APPEND);
        before = pos.term;
        if (i % PACED_ENTRIES == 0)
            file_pace();
    }
    return rc;
}

/* Deletes before it writes, so that new entries can use the pages of deleted ones. */
static int change_tables(struct log_table *t, MDB_txn *txn, const struct log_write *w, struct raft_pos base)
{
    MDB_cursor *c[LOG_TABLES]; /* they end with the transaction */
    int rc = 0;

    for (unsigned table = 0; rc == 0 && table < LOG_TABLES; table++) {
        rc = w->reset ? mdb_drop(txn, env_table(t->env, table), 0) : 0;
        if (rc == 0)
            rc = mdb_cursor_open(txn, env_table(t->env, table), &c[table]);
        if (rc == 0 && w->first <= w->last)
            rc = delete_range(c[table], w->first, t->use.base + t->use.entries, MDB_LAST);
        if (rc == 0)
            rc = delete_range(c[table], t->use.base + 1, base.index, MDB_FIRST);
    }
    return rc == 0 ? put_entries(c, w, base) : rc;
}

int log_table_write(struct log_table *t, const struct log_write *w, struct raft_pos base, uint64_t checkpointed)
{
    struct log_use use = {.base = base.index};
    MDB_txn *txn;
    int err = env_write_begin(t->env, &txn);

    if (err != 0)
        return err;
    env_work(t->env, true);
    err = env_error(t->env, change_tables(t, txn, w, base));
    if (err == 0)
        err = put_pair(t, txn, "hard", w->hard.term, w->hard.vote);
    if (err == 0)
        err = put_pair(t, txn, "base", base.index, base.term);
    if (err == 0)
        err = put_pair(t, txn, "journal", checkpointed, t->journal.salt);
    if (err == 0)
        err = env_count(t->env, txn, ENTRIES, &use.entries);
    use.bytes = env_used(t->env, txn);
    env_work(t->env, false);
    FAILPOINT("log-table-ready");
    err = env_write_end(t->env, txn, err);
    if (err == 0)
        t->use = use;
    if (err == 0 || err == ERR_NO_SPACE)
        env_trim(t->env, t->use.bytes, UINT64_MAX / 2); /* the log has no limit of its own here */
    FAILPOINT("log-table-committed");
    return err;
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

int log_table_read(struct log_table *t, raft_index first, raft_index last, uint64_t max_bytes, unsigned max_count,
                   struct entry **out, unsigned *count)
{
    MDB_val key = {sizeof first, &first}, data;
    struct env_reader *r;
    unsigned n = 0;
    int err = env_read_begin(t->env, &r);

    CHECK(first <= last);
    CHECK(max_count > 0);
    if (err != 0)
        return err;
    env_work(t->env, true);
    for (uint64_t bytes = 0; err == 0 && n < max_count && first + n <= last; bytes += data.mv_size) {
        const raft_index index = first + n;
        struct view in;

        err = env_step(t->env, r, ENTRIES, n == 0 ? MDB_SET_KEY : MDB_NEXT, &key, &data);
        if (err != 0 || (n > 0 && bytes + data.mv_size > max_bytes))
            break;
        in = view_of(data.mv_data, data.mv_size);
        if (!env_holds(r, in.data, in.size) || log_index_of(&key) != index || entry_decode(&in, &out[n]) != 0)
            err = ERR_CORRUPT;
        else
            err = entry_pos(out[n++]).index == index && in.size == 0 ? 0 : ERR_CORRUPT;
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

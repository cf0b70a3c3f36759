#include "store/verify.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#include "base/codec.h"
#include "store/kv_private.h"
#include "store/log_journal.h"
#include "store/log_private.h"
#include "store/log_shape.h"
#include "wire/command.h"

#define READERS 2u
/* reported for each part; a file that is damaged throughout needs no more */
#define FAULTS_MAX 100u

void verify_fault(struct verify *v, const char *format, ...)
{
    char line[400];
    va_list args;

    if (v->faults++ > FAULTS_MAX)
        return;
    va_start(args, format);
    vsnprintf(line, sizeof line, format, args);
    va_end(args);
    v->report(v->context, v->faults > FAULTS_MAX ? "there are more faults, which are not listed" : line);
}

static int open_env(const char *path, const struct env_options *options, struct env **env, struct env_reader **reader,
                    struct verify *v)
{
    struct env_options o = *options;
    struct why why = {""};
    int err = 0;

    o.read_only = true;
    o.readers = READERS;
    err = env_open(path, &o, env, &why);
    if (err != 0) {
        verify_fault(v, "%s", why.text);
        return err;
    }
    err = env_read_begin(*env, reader);
    if (err != 0) {
        verify_fault(v, "it cannot be read: %s", err_text(err));
        env_close(*env);
    }
    return err;
}

/* ---- the key-value store ---- */

struct store_walk {
    struct verify *v;
    const struct verify_store *store;
    struct kv_store *kv;
    MDB_txn *txn;
    unsigned table;
    struct view last; /* the key before; valid as long as the transaction */
    uint64_t count, sum;
};

static void look_at_record(void *context, const MDB_val *k, const MDB_val *data)
{
    struct store_walk *w = context;
    struct view key = view_of(k->mv_data, k->mv_size), indexed;
    struct record r;
    uint64_t hash = 0;

    w->count++;
    if (!record_key_is_valid(key)) {
        verify_fault(w->v, "record %" PRIu64 ": its key has %zu bytes", w->count, key.size);
        return;
    }
    if (w->last.size > 0 && view_compare(w->last, key) >= 0)
        verify_fault(w->v, "record %" PRIu64 ": its key is not greater than the one before it", w->count);
    w->last = key;
    if (kv_record_split(key, data, &r) != 0)
        verify_fault(w->v, "record %" PRIu64 ": its hash is not that of its key, index and value", w->count);
    if (kv_record_head(key, data, &r, &hash) != 0)
        return;
    w->sum += hash;
    if (r.index == 0 || r.index > w->store->applied.index)
        verify_fault(w->v, "record %" PRIu64 ": it was changed by entry %" PRIu64 ", but the store is at %" PRIu64,
                     w->count, r.index, w->store->applied.index);
    if ((r.lease != 0 || r.ttl_ms != 0) &&
        (kv_record_find_leased(w->kv, w->txn, w->table, r.lease, key, &indexed) != 0 || !view_equal(indexed, key)))
        verify_fault(w->v, "record %" PRIu64 ": the index of leases and times to live does not have it", w->count);
}

/* Calls `look` for each record; 0 at the end of the table. */
static int walk_table(struct env *env, MDB_txn *txn, unsigned table,
                      void (*look)(void *, const MDB_val *, const MDB_val *), void *context, uint64_t *expected)
{
    MDB_cursor *c = NULL;
    MDB_val key, data;
    MDB_stat st = {.ms_entries = 0};
    uint64_t seen = 0;
    int err = env_error(env, mdb_stat(txn, env_table(env, table), &st));

    if (err == 0)
        err = env_error(env, mdb_cursor_open(txn, env_table(env, table), &c));
    *expected = st.ms_entries;
    /* The count ends the walk, because a damaged tree may have cycles. */
    while (err == 0 && seen++ <= *expected && (err = env_error(env, mdb_cursor_get(c, &key, &data, MDB_NEXT))) == 0)
        look(context, &key, &data);
    mdb_cursor_close(c);
    return err == ERR_NOT_FOUND ? 0 : err;
}

static void walk_store(struct kv_store *s, MDB_txn *txn, const struct kv_position *p,
                       const struct kv_restoring *restoring, struct verify *v, struct verify_store *out)
{
    struct store_walk w = {.v = v, .store = out, .kv = s, .txn = txn, .table = restoring->live};
    uint64_t expected = 0;
    int err = walk_table(s->env, txn, w.table, look_at_record, &w, &expected);

    if (err != 0)
        verify_fault(v, "the records cannot be read beyond number %" PRIu64 ": %s", w.count, err_text(err));
    else if (w.count != expected)
        verify_fault(v, "it has %" PRIu64 " records, but counts %" PRIu64, w.count, expected);
    if (w.sum + content_config_hash(p->config_index, &p->members) != p->hash)
        verify_fault(v, "the hash of its content is not the one that was stored with entry %" PRIu64, p->applied.index);
    out->keys = w.count;
}

/* Checks the records of a restore in progress. */
static void walk_partial_restore(struct kv_store *s, MDB_txn *txn, const struct kv_restoring *restoring,
                                 struct verify *v, const struct verify_store *store)
{
    struct store_walk w = {.v = v, .store = store, .kv = s, .txn = txn, .table = kv_staging_table(restoring)};
    uint64_t ignored = 0;
    int err = walk_table(s->env, txn, w.table, look_at_record, &w, &ignored);

    if (err != 0)
        verify_fault(v, "the records of a restore in progress cannot be read beyond number %" PRIu64 ": %s", w.count,
                     err_text(err));
    else if (w.count != restoring->count || w.sum != restoring->sum)
        verify_fault(v, "a restore in progress has %" PRIu64 " records, but counts %" PRIu64 ", or their hash is wrong",
                     w.count, restoring->count);
}

void verify_store(const char *path, struct verify *v, struct verify_store *out)
{
    struct kv_store s = {.env = NULL};
    struct kv_quarantine note = {.there = false};
    struct kv_state state;
    struct kv_position p;
    struct env_reader *r = NULL;
    int err = kv_quarantine_read(path, &note);

    if (err != 0 || note.there)
        verify_fault(v, "it is quarantined: %s", err != 0 ? err_text(err) : note.reason);
    err = open_env(path, &kv_env_options, &s.env, &r, v);
    if (err != 0)
        return;
    err = kv_read_position(&s, r->txn, &p);
    if (err == 0)
        err = kv_read_state(&s, r->txn, &state);
    if (err != 0) {
        verify_fault(v, "a metadata record (position, members, installed, restoring) is wrong: %s", err_text(err));
    } else {
        *out = (struct verify_store){
            .applied = p.applied, .config_index = p.config_index, .hash = p.hash, .installed = p.installed};
        if (p.config_index > p.applied.index)
            verify_fault(v, "its configuration is of entry %" PRIu64 ", but it is at %" PRIu64, p.config_index,
                         p.applied.index);
        walk_store(&s, r->txn, &p, &state.restoring, v, out);
        walk_partial_restore(&s, r->txn, &state.restoring, v, out);
        out->whole = true;
    }
    env_read_end(s.env, r);
    env_close(s.env);
}

/* ---- the log ---- */

struct log_walk {
    struct verify *v;
    struct env *env;
    MDB_txn *txn;
    struct log_shape shape; /* built from the entries read so far */
};

/* Whether the table has that index; its value to *data. */
static bool look_up(struct log_walk *w, unsigned table, raft_index index, MDB_val *data)
{
    MDB_val key = env_val(view_of(&index, sizeof index));

    return mdb_get(w->txn, env_table(w->env, table), &key, data) == 0;
}

static void check_payload(struct log_walk *w, const struct entry *e)
{
    raft_index index = entry_pos(e).index;
    struct members members;

    switch (entry_type(e)) {
    case RAFT_NOOP:
        return;
    case RAFT_COMMAND:
        if (command_verify(entry_payload(e)) != 0)
            verify_fault(w->v, "entry %" PRIu64 ": its command does not decode", index);
        return;
    case RAFT_CONFIG:
        if (members_decode(entry_payload(e), &members) != 0)
            verify_fault(w->v, "entry %" PRIu64 ": its configuration does not decode", index);
        return;
    }
    verify_fault(w->v, "entry %" PRIu64 ": there is no type %d", index, (int)entry_type(e));
}

/* Checks the tables that a start reads instead of the entries: where terms begin, and where
 * configurations are. */
static void check_run_and_config(struct log_walk *w, const struct entry *e, raft_index index)
{
    raft_term before = log_shape_term(&w->shape, index - 1), term = entry_pos(e).term;
    MDB_val data;

    if (term < before)
        verify_fault(w->v, "entry %" PRIu64 ": its term is %" PRIu64 ", after %" PRIu64, index, term, before);
    if (term > before) {
        log_shape_add_run(&w->shape, (struct raft_pos){index, term});
        if (!look_up(w, RUNS, index, &data) || data.mv_size != sizeof term || codec_get_u64(data.mv_data) != term)
            verify_fault(w->v, "term %" PRIu64 " begins at entry %" PRIu64 ", but is not listed so", term, index);
    }
    if (entry_type(e) == RAFT_CONFIG) {
        log_shape_add_config(&w->shape, index);
        if (!look_up(w, CONFIGS, index, &data))
            verify_fault(w->v, "entry %" PRIu64 " is a configuration, but is not listed as one", index);
    }
}

static void look_at_entry(void *context, const MDB_val *key, const MDB_val *data)
{
    struct log_walk *w = context;
    struct view in = view_of(data->mv_data, data->mv_size);
    struct entry *e = NULL;
    raft_index index = log_index_of(key);
    int err = 0;

    if (index <= w->shape.last) {
        verify_fault(w->v, "a key of the entries, after %" PRIu64 ", is no index that could follow", w->shape.last);
        return;
    }
    if (index != w->shape.last + 1)
        verify_fault(w->v, "after entry %" PRIu64 " comes entry %" PRIu64, w->shape.last, index);
    w->shape.last = index;
    err = entry_decode(&in, &e);
    if (err != 0) {
        verify_fault(w->v, "entry %" PRIu64 ": %s", index,
                     err == ERR_CORRUPT ? "its checksum is wrong" : "it does not decode");
        return;
    }
    if (in.size != 0)
        verify_fault(w->v, "entry %" PRIu64 ": there are bytes after it", index);
    if (entry_pos(e).index != index)
        verify_fault(w->v, "entry %" PRIu64 " says that it is %" PRIu64, index, entry_pos(e).index);
    check_run_and_config(w, e, index);
    check_payload(w, e);
    entry_unref(e);
}

static bool read_pair(struct log_walk *w, const char *name, uint64_t *a, uint64_t *b)
{
    int err = log_read_pair(w->env, w->txn, name, a, b);

    if (err != 0)
        verify_fault(w->v, "its record \"%s\" is wrong: %s", name, err_text(err));
    return err == 0;
}

static uint64_t count_of(struct log_walk *w, unsigned table)
{
    MDB_stat st = {.ms_entries = 0};

    /* on an error 0, which differs from the expected number and is reported */
    (void)mdb_stat(w->txn, env_table(w->env, table), &st);
    return st.ms_entries;
}

static void walk_tables(struct log_walk *w)
{
    const struct log_shape *s = &w->shape;
    uint64_t expected = 0;
    int err = walk_table(w->env, w->txn, ENTRIES, look_at_entry, w, &expected);

    if (err != 0)
        verify_fault(w->v, "the entries cannot be read beyond %" PRIu64 ": %s", s->last, err_text(err));
    else if (s->last - s->base.index != expected)
        verify_fault(w->v, "it counts %" PRIu64 " entries after %" PRIu64 ", but the last is %" PRIu64, expected,
                     s->base.index, s->last);
    if (count_of(w, CONFIGS) != s->config_count)
        verify_fault(w->v, "%" PRIu64 " configurations are listed, but there are %u", count_of(w, CONFIGS),
                     s->config_count);
    if (count_of(w, RUNS) != s->run_count)
        verify_fault(w->v, "%" PRIu64 " beginnings of terms are listed, but there are %u", count_of(w, RUNS),
                     s->run_count);
}

/* ---- its journal ---- */

/* Checks that a record of the journal can be applied to the log. */
static int look_at_write(void *context, uint64_t generation, const struct log_write *write, struct raft_pos base)
{
    struct log_walk *w = context;
    const struct log_shape *s = &w->shape;
    bool has_entries = write->first <= write->last;
    raft_term term = 0;

    (void)generation;
    if (write->hard.term < s->hard.term || base.index < s->base.index || base.index > s->last ||
        (has_entries && (write->first <= base.index || write->first > s->last + 1))) {
        verify_fault(w->v,
                     "the journal: a write of entries %" PRIu64 " to %" PRIu64 " does not fit the log of %" PRIu64
                     " to %" PRIu64,
                     write->first, write->last, s->base.index + 1, s->last);
        return ERR_STOPPED; /* later records make no sense then */
    }
    if (has_entries)
        term = log_shape_term(s, write->first - 1);
    for (raft_index i = write->first; i <= write->last; i++) {
        const struct entry *e = write->entries[i - write->first];

        if (entry_pos(e).term < term)
            verify_fault(w->v, "the journal: entry %" PRIu64 ": its term is %" PRIu64 ", after %" PRIu64, i,
                         entry_pos(e).term, term);
        term = entry_pos(e).term;
        check_payload(w, e);
    }
    log_shape_write(&w->shape, write, base);
    return 0;
}

static void walk_journal(struct log_walk *w, const char *path)
{
    struct log_journal *journal = NULL;
    struct log_journal_id id = {.checkpointed = 0};
    struct why why = {""};
    struct view value;
    int err = 0;

    if (env_meta_get(w->env, w->txn, "journal", &value) == ERR_NOT_FOUND)
        return; /* there is no journal yet */
    if (!read_pair(w, "journal", &id.checkpointed, &id.salt))
        return;
    err = log_journal_open(path, id, true, &journal, &why);
    if (err == 0)
        err = log_journal_replay(journal, look_at_write, w, &why);
    if (err != 0 && err != ERR_STOPPED)
        verify_fault(w->v, "%s", why.text);
    log_journal_close(journal);
}

/* ---- log and store together ---- */

static void check_fit(struct log_walk *w, const struct verify_store *store)
{
    const struct log_shape *s = &w->shape;
    raft_index at = store->applied.index;

    if (at >= s->base.index && at <= s->last && log_shape_term(s, at) == store->applied.term)
        return;
    if (!store->installed) /* else a start resets the log to begin after the store's position */
        verify_fault(w->v,
                     "the store is at entry %" PRIu64 " of term %" PRIu64 ", which is not in the log of %" PRIu64
                     " to %" PRIu64 ": log and store are not of one member",
                     at, store->applied.term, s->base.index + 1, s->last);
}

void verify_log(const char *path, const struct verify_store *store, struct verify *v, struct verify_log *out)
{
    struct log_walk w = {.v = v};
    struct log_shape *s = &w.shape;
    struct env_reader *r = NULL;
    int err = open_env(path, &log_env_options, &w.env, &r, v);

    if (err != 0)
        return;
    w.txn = r->txn;
    if (read_pair(&w, "hard", &s->hard.term, &s->hard.vote) && read_pair(&w, "base", &s->base.index, &s->base.term)) {
        s->last = s->base.index;
        walk_tables(&w);
        walk_journal(&w, path);
        if (s->hard.term < log_shape_term(s, s->last))
            verify_fault(v, "its hard state has term %" PRIu64 ", but its last entry %" PRIu64, s->hard.term,
                         log_shape_term(s, s->last));
        if (store->whole)
            check_fit(&w, store);
        *out = (struct verify_log){.whole = true, .hard = s->hard, .base = s->base, .last = s->last};
    }
    log_shape_clear(s);
    env_read_end(w.env, r);
    env_close(w.env);
}

#include "store/verify.h"

#include <inttypes.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/advice.h"
#include "base/bytes.h"
#include "base/check.h"
#include "base/err.h"
#include "store/kv/kv_private.h"
#include "store/kv/queue/queue_items.h"
#include "store/limits.h"
#include "store/lmdb/env.h"
#include "store/log/log_applied.h"
#include "store/log/log_journal.h"
#include "store/log/log_row.h"
#include "store/log/log_state.h"
#include "store/log/log_store.h"
#include "store/log/log_table.h"
#include "wire/command.h"
#include "wire/entry.h"
#include "wire/members.h"
#include "wire/record.h"

void verify_error(struct verify *v, const char *format, ...)
{
    char line[400];
    va_list args;

    if (v->errors++ > VERIFY_ERRORS_MAX)
        return;
    va_start(args, format);
    vsnprintf(line, sizeof line, advice(format), args);
    va_end(args);
    v->on_error(v->context, v->errors > VERIFY_ERRORS_MAX ? "there are more errors, which are not listed" : line);
}

/* The state of a walk through the store or the log. */
struct walk {
    struct verify *v;
    struct env *env;
    struct env_reader *r;
    uint64_t count, listed; /* records of one table: seen so far, and as LMDB counts them */
    uint64_t leases;        /* of those, in a table of their own */
    struct kv_store kv;     /* has its environment and its state only */
    struct kv_cursors cursors;
    struct queue queue;
    struct bytes last;        /* the key before */
    uint64_t sum;             /* of the hashes */
    raft_index last_revision; /* of the history read so far */
    struct log_state log;     /* built from the entries read so far */
    unsigned runs;            /* terms that began in them */
};

static void report_progress(const struct walk *w, const char *step, uint64_t done, uint64_t total)
{
    if (w->v->on_progress != NULL)
        w->v->on_progress(w->v->context, step, done, total);
}

static bool open_env(struct walk *w, const char *path, struct env_options o)
{
    struct why why = {};
    enum err err;

    o.flags |= MDB_RDONLY | MDB_NOLOCK; /* the caller makes sure that nothing writes */
    o.readers = VERIFY_READERS;
    report_progress(w, "verifying the pages", 0, 0);
    err = env_open(path, &o, &w->env, &why);
    if (err == 0 && env_check_pages(w->env, &why) != 0)
        verify_error(w->v, "%s", why.text); /* the records can still show what is affected */
    if (err == 0) {
        err = env_read_begin(w->env, &w->r);
        if (err != 0)
            why_printf(&why, "it cannot be read: %s", err_text(err));
    }
    if (err != 0) {
        verify_error(w->v, "%s", why.text);
        env_close(w->env);
    }
    return err == 0;
}

/* Calls `look` for each record; 0 at the end of the table. */
static enum err walk(struct walk *w, unsigned table, void (*look)(struct walk *, const MDB_val *, const MDB_val *))
{
    MDB_val key, data;
    enum err err = env_count(w->env, w->r->txn, table, &w->listed);

    w->count = 0;
    /* The count ends the walk, because a corrupt tree may have cycles. */
    while (err == 0 && w->count <= w->listed) {
        err = env_step(w->env, w->r, table, MDB_NEXT, &key, &data);
        if (err != 0)
            break;
        w->count++;
        report_progress(w, "verifying the log", w->count, w->listed);
        look(w, &key, &data);
    }
    return err == ERR_NOT_FOUND ? 0 : err;
}

/* Whether the index of leases and times to live has the key. */
static bool is_indexed(struct walk *w, uint64_t lease, struct view key)
{
    struct view found;

    if (kv_record_find_leased(&w->cursors, lease, key, &found) != 0)
        return false;
    return view_equal(found, key);
}

/* ---- the key-value store ---- */

static struct kv_values values_of(struct walk *w)
{
    return (struct kv_values){.env = w->env, .txn = w->r->txn, .reader = w->r, .state = &w->kv.state.values};
}

static void check_revision(struct walk *w, const struct record *r)
{
    if (r->revision == 0 || r->revision > w->kv.state.applied.index)
        verify_error(w->v, "record %" PRIu64 ": it was changed by entry %" PRIu64 ", but the store is at %" PRIu64,
                     w->count, r->revision, w->kv.state.applied.index);
}

static void inspect_record(struct walk *w, struct view key, const MDB_val *data)
{
    const struct kv_values values = values_of(w);
    struct record r;
    uint64_t hash = 0;

    if (!record_name_is_valid((struct record_name){.key = key})) {
        verify_error(w->v, "record %" PRIu64 ": its key has %zu bytes", w->count, key.size);
        return;
    }
    if (w->last.size > 0 && view_compare(bytes_view(&w->last), key) >= 0)
        verify_error(w->v, "record %" PRIu64 ": its key is not greater than the one before it", w->count);
    bytes_reset(&w->last);
    bytes_append(&w->last, key.data, key.size);
    if (kv_record_read(&values, key, data, &r) != 0)
        verify_error(w->v, "record %" PRIu64 ": its hash does not match its key, index and value", w->count);
    if (kv_record_head(key, data, &r, &hash) != 0)
        return;
    w->sum += hash;
    check_revision(w, &r);
    if ((r.lease != 0 || r.ttl_ms != 0) && !is_indexed(w, r.lease, key))
        verify_error(w->v, "record %" PRIu64 ": it is missing from the index of leases and TTLs", w->count);
}

static enum err walk_keys(struct walk *w)
{
    struct queue_cursor c = {.queue = &w->queue, .rows = &w->cursors.records};
    enum err err = queue_cursor_seek(&c, view_of(NULL, 0), QUEUE_EXISTING);

    /* The count ends the walk, because a corrupt tree may have cycles. */
    while (err == 0 && w->count <= w->listed) {
        MDB_val value = c.at.row;

        w->count++;
        report_progress(w, "verifying the keys", w->count, w->listed);
        if (c.at.has_item && queue_value(&w->queue, &c.at, &value) != 0)
            verify_error(w->v, "record %" PRIu64 ": its update in the queue is corrupt", w->count);
        else
            inspect_record(w, c.at.key, &value);
        err = queue_cursor_step(&c);
    }
    queue_cursor_close(&c);
    return err == ERR_NOT_FOUND ? 0 : err;
}

static enum err walk_leases(struct walk *w, unsigned table)
{
    struct kv_read_txn t = {.store = &w->kv, .reader = w->r, .state = w->kv.state, .table = table};
    const struct kv_leases leases = kv_read_leases(&t);
    struct record r = {};
    enum err err = kv_leases_count(&leases, &w->leases);

    w->listed += w->leases;
    if (err == 0)
        err = kv_read_txn_next_lease(&t, r.key, &r);
    while (err == 0 && w->count <= w->listed) {
        w->count++;
        w->sum += content_record_hash(&r);
        check_revision(w, &r);
        err = kv_read_txn_next_lease(&t, r.key, &r);
    }
    return err == ERR_NOT_FOUND ? 0 : err;
}

/* Of TABLE_1 or TABLE_2; 0 at their end. */
static enum err walk_records(struct walk *w, unsigned table)
{
    enum err err = 0;

    w->count = 0;
    w->sum = 0;
    if (table != w->kv.state.restoring.live) /* it comes second, and has no queue */
        w->queue.index = NULL;
    bytes_init(&w->last, COMMAND_KEY_MAX);
    kv_cursors_open(&w->cursors, w->env, w->r->txn, table);
    err = queue_count_keys(&w->queue, &w->cursors.records.table, &w->listed);
    if (err == 0)
        err = walk_keys(w);
    kv_cursors_close(&w->cursors);
    bytes_clear(&w->last);
    return err == 0 ? walk_leases(w, table) : err;
}

/* Checks the live records and those of a restore in progress. Returns the number of keys. */
static uint64_t walk_store(struct walk *w)
{
    const struct kv_state *s = &w->kv.state;
    enum err err = walk_records(w, s->restoring.live);
    const uint64_t records = w->count, keys = records - MIN(w->leases, records);

    if (err != 0)
        verify_error(w->v, "the records cannot be read beyond number %" PRIu64 ": %s", records, err_text(err));
    else if (records != w->listed)
        verify_error(w->v, "it has %" PRIu64 " records, but counts %" PRIu64, records, w->listed);
    if (w->sum != s->records)
        verify_error(w->v, "the hash of its content does not match the hash stored with entry %" PRIu64,
                     s->applied.index);
    err = walk_records(w, kv_staging_table(&s->restoring));
    if (err != 0)
        verify_error(w->v, "the records of a restore in progress cannot be read beyond number %" PRIu64 ": %s",
                     w->count, err_text(err));
    else if (w->count != s->restoring.count || w->sum != s->restoring.sum)
        verify_error(w->v,
                     "a restore in progress has %" PRIu64 " records, but counts %" PRIu64 ", or their hash is wrong",
                     w->count, s->restoring.count);
    return keys;
}

static enum err inspect_row(void *walk, const struct history_row *row, const struct record *old)
{
    struct walk *w = walk;
    const struct kv_values values = values_of(w);
    const struct metadata *m = &w->kv.state.metadata;

    w->last_revision = row->position.revision;
    report_progress(w, "verifying the history", w->last_revision - m->compact_revision,
                    m->store_revision - m->compact_revision);
    return kv_values_check_retired(&values, old, row->position.revision);
}

static void walk_history(struct walk *w)
{
    struct kv_read_txn t = {.store = &w->kv, .reader = w->r, .state = w->kv.state};

    w->last_revision = t.state.metadata.compact_revision;
    const enum err err = kv_rows_visit_all(&t, inspect_row, w);
    mdb_cursor_close(t.rows.cursor);
    if (err != 0)
        verify_error(w->v, "its history is corrupt, or lacks changes; it can be read up to revision %" PRIu64,
                     w->last_revision);
}

static void walk_values(struct walk *w)
{
    const struct kv_values values = values_of(w);
    uint64_t after = 0;

    kv_cursors_open(&w->cursors, w->env, w->r->txn, w->kv.state.restoring.live);
    if (kv_values_check(&values, kv_record_owns_value, &w->cursors.records.table, &after, UINT_MAX) != ERR_NOT_FOUND)
        verify_error(w->v, "its table of large values does not match the keys and the history");
    kv_cursors_close(&w->cursors);
}

static enum err inspect_auth(void *census, const struct record *r)
{
    auth_census_add(census, (enum auth_kind)r->key.data[0]);
    return 0;
}

static struct auth_census walk_auth(struct walk *w)
{
    struct kv_read_txn t = {.store = &w->kv, .reader = w->r, .state = w->kv.state};
    struct auth_census census = {0, 0, 0};

    if (kv_auth_visit_all(&t, inspect_auth, &census) != 0)
        verify_error(w->v, "a user, role or rate limit record is corrupt or missing");
    return census;
}

static void inspect_store(struct walk *w, struct verify_store *out)
{
    struct kv_position p;
    enum err err = kv_read_position(&w->kv, w->r->txn, &p);

    if (err == 0)
        err = kv_read_state(&w->kv, w->r->txn, &w->kv.state);
    if (err != 0) {
        verify_error(w->v, "a metadata record (position, members, installed, restoring, history, queue) is wrong: %s",
                     err_text(err));
        return;
    }
    if (p.config_index > p.applied.index)
        verify_error(w->v, "its configuration is from entry %" PRIu64 ", but it is at %" PRIu64, p.config_index,
                     p.applied.index);
    walk_history(w);
    walk_values(w);
    w->queue = (struct queue){.env = w->env, .txn = w->r->txn, .reader = w->r, .extent = &w->kv.state.queue};
    struct queue_versions *versions = queue_versions_new();
    if (queue_build_index(&w->queue, versions) != 0)
        verify_error(w->v, "its update queue is corrupt, or lacks records");
    *out = (struct verify_store){
        .is_valid = true, .applied = p.applied, .keys = walk_store(w), .hash = p.hash, .installed = p.installed};
    out->auth = p.metadata.auth;
    out->census = walk_auth(w);
    queue_close(&w->queue);
    queue_versions_free(versions);
}

void verify_store(const char *path, struct verify *v, struct verify_store *out)
{
    struct walk *w = xcalloc(1, sizeof *w);
    struct kv_quarantine marker;
    const enum err err = kv_quarantine_read(path, &marker);

    if (err != 0 || marker.there)
        verify_error(v, "it is quarantined: %s", err != 0 ? err_text(err) : marker.reason);
    w->v = v;
    if (open_env(w, path, kv_env_options)) {
        w->kv.env = w->env;
        inspect_store(w, out);
        env_read_end(w->env, w->r);
        env_close(w->env);
    }
    free(w);
}

/* ---- the log ---- */

/* Whether the table has that index; its value to *data. */
static bool look_up(struct walk *w, unsigned table, raft_index index, MDB_val *data)
{
    return mdb_get(w->r->txn, env_table(w->env, table), &(MDB_val){sizeof index, &index}, data) == 0;
}

static void check_payload(struct walk *w, const struct entry *e)
{
    raft_index index = entry_pos(e).index;
    struct members members;

    /* entry_decode has checked the type */
    if (entry_type(e) == RAFT_COMMAND && command_verify(entry_payload(e)) != 0)
        verify_error(w->v, "entry %" PRIu64 ": its command cannot be decoded", index);
    if (entry_type(e) == RAFT_CONFIG && members_decode(entry_payload(e), &members) != 0)
        verify_error(w->v, "entry %" PRIu64 ": its configuration cannot be decoded", index);
}

/* Checks the tables that a start reads instead of the entries: where terms begin, and where
 * configurations are. */
static void check_run_and_config(struct walk *w, const struct entry *e, raft_index index)
{
    raft_term before = log_term(&w->log, index - 1), term = entry_pos(e).term;
    MDB_val data;

    if (term < before)
        verify_error(w->v, "entry %" PRIu64 ": its term is %" PRIu64 ", after %" PRIu64, index, term, before);
    if (term > before && (!look_up(w, RUNS, index, &data) || log_term_of(&data) != term))
        verify_error(w->v, "term %" PRIu64 " begins at entry %" PRIu64 ", but is not in the list of terms", term,
                     index);
    if (entry_type(e) == RAFT_CONFIG && !look_up(w, CONFIGS, index, &data))
        verify_error(w->v, "entry %" PRIu64 " is a configuration, but is not listed as one", index);
    if (term > before)
        w->runs++;
    log_state_add(&w->log, (struct raft_pos){index, term > before ? term : before}, entry_type(e));
}

/* Returns whether `in` could be decoded. */
static bool inspect_entry(struct walk *w, struct view in, raft_index index)
{
    struct entry *e = NULL;
    const enum err err = entry_decode(&in, &e);

    if (err != 0) {
        verify_error(w->v, "entry %" PRIu64 ": %s", index,
                     err == ERR_CORRUPT ? "its checksum is wrong" : "it cannot be decoded");
        return false;
    }
    if (entry_pos(e).index != index)
        verify_error(w->v, "entry %" PRIu64 " contains the index %" PRIu64, index, entry_pos(e).index);
    check_run_and_config(w, e, index);
    check_payload(w, e);
    entry_unref(e);
    return true;
}

static void inspect_log_row(struct walk *w, const MDB_val *key, const MDB_val *data)
{
    struct view row = view_of(data->mv_data, data->mv_size);
    const raft_index last = log_index_of(key), first = log_row_first(row);
    raft_index index = w->log.last + 1;

    if (last < index) {
        verify_error(w->v, "the entry after %" PRIu64 " has an invalid index as its key", w->log.last);
        return;
    }
    if (w->count == 1)
        log_row_seek(&row, index); /* skips deleted entries */
    if (log_row_first(row) > index && first <= last) {
        verify_error(w->v, "after entry %" PRIu64 " comes entry %" PRIu64, w->log.last, first);
        index = first;
    }
    for (; index <= last && row.size > 0; index++) {
        w->log.last = index;
        /* If the corruption is in an entry's size, the rest of the row cannot be located. */
        if (!inspect_entry(w, log_row_take(&row), index) && log_row_first(row) != index + 1)
            row.size = 0;
    }
    if (index <= last)
        verify_error(w->v, "entries %" PRIu64 " to %" PRIu64 " cannot be found in their row", index, last);
    if (row.size > 0)
        verify_error(w->v, "entry %" PRIu64 ": there are bytes after it", last);
    w->log.last = last;
}

/* `entries` is the number of entries that the log claims to have. */
static void walk_tables(struct walk *w, uint64_t entries)
{
    const struct log_state *s = &w->log;
    enum err err = walk(w, ENTRIES, inspect_log_row);

    if (err != 0)
        verify_error(w->v, "the entries cannot be read beyond %" PRIu64 ": %s", s->last, err_text(err));
    else if (s->last - s->base.index != entries)
        verify_error(w->v, "it counts %" PRIu64 " entries after %" PRIu64 ", but the last is %" PRIu64, entries,
                     s->base.index, s->last);
    if (env_count(w->env, w->r->txn, CONFIGS, &w->listed) != 0 || w->listed != s->config_count)
        verify_error(w->v, "%" PRIu64 " configurations are listed, but there are %u", w->listed, s->config_count);
    if (env_count(w->env, w->r->txn, RUNS, &w->listed) != 0 || w->listed != w->runs)
        verify_error(w->v, "%" PRIu64 " beginnings of terms are listed, but there are %u", w->listed, w->runs);
}

/* Checks that a record of the journal can be applied to the log. */
static enum err inspect_write(void *context, uint64_t, const struct log_write *write, struct raft_pos base)
{
    struct walk *w = context;
    struct why why;

    if (log_state_check(&w->log, write, base, &why) != 0) {
        verify_error(w->v, "the journal: %s", why.text);
        return ERR_STOPPED; /* later records make no sense then */
    }
    for (raft_index i = write->first; i <= write->last; i++)
        check_payload(w, write->entries[i - write->first]);
    log_state_write(&w->log, write, base);
    return 0;
}

static void check_store_position(struct verify *v, const struct log_state *s, const struct verify_store *store)
{
    /* A start resets the log to begin after a store that was just installed. */
    const bool will_reset = store->installed && log_is_superseded(s, store->applied);

    if (store->is_valid && !will_reset && !log_holds(s, store->applied))
        verify_error(v,
                     "the store is at entry %" PRIu64 " of term %" PRIu64 ", which is not in the log of %" PRIu64
                     " to %" PRIu64 ": log and store belong to different members, or one is outdated or corrupt",
                     store->applied.index, store->applied.term, s->base.index + 1, s->last);
}

void verify_log(const char *path, const struct verify_store *store, struct verify *v, struct verify_log *out)
{
    struct walk w = {.v = v};
    struct log_state *s = &w.log;
    struct log_table table;
    struct log_journal journal = {};
    struct why why;

    if (!open_env(&w, path, log_env_options))
        return;
    table.env = w.env;
    if (log_table_read_records(&table, w.r->txn, s, &why) != 0) {
        verify_error(v, "%s", why.text);
        goto out;
    }
    s->last = s->base.index;
    walk_tables(&w, table.use.entries);
    if (table.journal.salt != 0) { /* else the log has no journal yet */
        const enum err err = log_journal_replay(&journal, path, table.journal, inspect_write, &w, &why);

        if (err != 0 && err != ERR_STOPPED) /* inspect_write has named that error */
            verify_error(v, "%s", why.text);
    }
    if (s->hard.term < log_term(s, s->last))
        verify_error(v, "its hard state has term %" PRIu64 ", but its last entry %" PRIu64, s->hard.term,
                     log_term(s, s->last));
    check_store_position(v, s, store);
    *out = (struct verify_log){.is_valid = true, .hard = s->hard, .base = s->base, .last = s->last};
    out->applied = log_applied_index(path, journal.salt, journal.applied, s, store->applied.index);
    if (out->applied > s->last)
        verify_error(v, "it ends at entry %" PRIu64 ", but entry %" PRIu64 " was applied: it is outdated or corrupt",
                     s->last, out->applied);
out:
    log_state_clear(s);
    env_read_end(w.env, w.r);
    env_close(w.env);
}

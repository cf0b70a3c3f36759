/* kv_salvage.c -- an obsolete record has a valid hash too, so the choice of pages matters
 * (lmdb/env_salvage.h). The metadata has the sum of the hashes of all current records. Trial passes
 * look for a choice that gives this sum, which proves that no record is missing or obsolete. If
 * there is none, pages that may be obsolete are left out. */
#include "store/kv/kv_salvage.h"

#include <stdlib.h>

#include "base/check.h"
#include "store/kv/kv_private.h"
#include "store/kv/queue/queue_items.h"
#include "store/lmdb/env_salvage.h"
#include "wire/old/old_lease.h"

#define TABLE_BIT(table)   (UINT32_C(1) << (table))
#define BOTH_TABLES(first) (TABLE_BIT(first) | TABLE_BIT((first) + 1))
/* The sets of tables whose rows look alike. */
#define LIKE_KEYS   (BOTH_TABLES(TABLE_1) | TABLE_BIT(AUTH_RECORDS))
#define LIKE_TAILS  (BOTH_TABLES(TAILS) | BOTH_TABLES(TAILS + LEASES))
#define LIKE_LEASES BOTH_TABLES(LEASE_RECORDS)

struct kv_salvage {
    struct kv_store from; /* has only its environment, its state and its index */
    struct env_reader *reader;
    struct env_salvage *pages;
    struct kv_position position;
    struct queue queue;     /* all of it is held in memory */
    bool has_corrupt_queue; /* if so, some keys may revert to their records in the table */
};

/* The new store's totals for one group of tables. */
struct written {
    uint64_t keys, leases, sum;
    struct auth_totals auth;
    struct kv_values_state values; /* of the whole store */
};

/* One pass over a group of tables whose hashes have a common sum. */
struct pass {
    const struct kv_salvage *salvage;
    struct kv_store *to; /* NULL: a trial, which only adds up the hashes */
    kv_loss_visitor *on_loss;
    void *context;
    unsigned table; /* TABLE_1 or TABLE_2 with their leases, AUTH_RECORDS, or another table */
    enum env_pages pages;
    bool is_complete;           /* all records were found, although some may be corrupt */
    bool has_gap;               /* one was reported */
    uint64_t corrupt_keys;      /* that were reported */
    uint64_t found_sum;         /* of the stored hashes */
    struct bytes links;         /* struct link, of the long keys */
    struct bytes batch;         /* record_append: verified, but not written yet */
    struct bytes value;         /* of the last record that had a large one */
    struct queue_index *unseen; /* the index without merged creations; NULL for staged keys */
    bool has_seen_rows;         /* if so, the remaining keys are queued creations, without a row */
    struct written written, committed;
};

static void report(const struct pass *p, enum kv_loss_kind kind, struct view key)
{
    if (p->on_loss != NULL)
        p->on_loss(p->context, &(struct kv_loss){.kind = kind, .key = key});
}

static unsigned format_of(const struct pass *p)
{
    return p->salvage->from.state.metadata.format;
}

/* ---- writing. A transaction may be repeated ---- */

static enum err write_raw(const struct pass *p, MDB_txn *txn, const struct record *r)
{
    MDB_val key = env_val(r->key), value = env_val(r->value);
    MDB_cursor *c = NULL;
    int rc = mdb_cursor_open(txn, env_table(p->to->env, p->table), &c);

    if (rc == 0)
        rc = env_put(p->to->env, c, &key, &value, 0);
    mdb_cursor_close(c);
    return env_error(p->to->env, rc);
}

static enum err write_auth(struct pass *p, MDB_txn *txn, const struct record *r)
{
    MDB_cursor *c = NULL;
    int rc = mdb_cursor_open(txn, env_table(p->to->env, AUTH_RECORDS), &c);

    if (rc == 0)
        rc = kv_record_put(p->to->env, c, env_val(r->key), r, MDB_NOOVERWRITE, &p->written.sum);
    if (rc == 0)
        auth_count_record(&p->written.auth, r);
    mdb_cursor_close(c);
    return rc == MDB_KEYEXIST ? 0 : env_error(p->to->env, rc);
}

static struct kv_leases new_leases(const struct pass *p, MDB_txn *txn)
{
    return (struct kv_leases){.env = p->to->env, .txn = txn, .table = p->table, .format = format_of(p)};
}

static struct kv_values new_values(struct pass *p, MDB_txn *txn)
{
    return (struct kv_values){.env = p->to->env, .txn = txn, .state = &p->written.values};
}

static enum err write_lease(struct pass *p, MDB_txn *txn, const struct record *r)
{
    const struct kv_leases leases = new_leases(p, txn);

    p->written.leases++;
    return kv_leases_write(&leases, &(struct key_change){.kind = KEY_SET, .record = *r}, &p->written.sum);
}

static enum err write_key(struct pass *p, MDB_txn *txn, const struct record *r)
{
    const struct kv_values values = new_values(p, txn);
    struct kv_cursors c;
    enum err err = 0;

    kv_cursors_open(&c, p->to->env, txn, p->table);
    err = key_cursor_find(&c.records, r->key); /* so that a duplicate cannot falsify the sum */
    if (err == ERR_NOT_FOUND) {
        p->written.keys++;
        err = kv_record_set(&c, r, &p->written.sum);
        if (err == 0 && format_of(p) >= FORMAT_ATTRIBUTES)
            err = kv_record_update_index(&c, &(struct record){}, r);
        if (err == 0)
            err = kv_values_claim(&values, r, 0);
    }
    kv_cursors_close(&c);
    return err;
}

static enum err write_record(struct pass *p, MDB_txn *txn, const struct record *r)
{
    const struct kv_values values = new_values(p, txn);

    if (p->table == VALUES)
        return kv_values_adopt(&values, r->key, r->value);
    if (p->table == AUTH_RECORDS)
        return write_auth(p, txn, r);
    if (p->table == HISTORY_ROWS || p->table == HISTORY_RECORDS)
        return write_raw(p, txn, r);
    return r->is_lease ? write_lease(p, txn, r) : write_key(p, txn, r);
}

static enum err write_batch(void *pass, MDB_txn *txn)
{
    struct pass *p = pass;
    struct record r;
    enum err err = 0;

    p->written = p->committed;
    for (struct view rest = bytes_view(&p->batch); err == 0 && record_take(&rest, &r);)
        err = write_record(p, txn, &r);
    return err;
}

static enum err flush(struct pass *p)
{
    const enum err err = p->batch.size > 0 ? env_write(p->to->env, write_batch, p) : 0;

    p->committed = p->written;
    bytes_reset(&p->batch);
    return err;
}

static enum err keep(struct pass *p, const struct record *r)
{
    if (p->to == NULL)
        return 0;
    record_append(&p->batch, r);
    return p->batch.size < KV_SALVAGE_BATCH_BYTES ? 0 : flush(p);
}

/* ---- reading ---- */

static enum err visit(struct pass *p, struct env_salvage_visit v)
{
    enum err err = 0;

    v.pages = p->pages;
    v.context = p;
    err = env_salvage_table(p->salvage->pages, &v);
    return err == 0 ? flush(p) : err;
}

/* The large values have been copied to the new store already. */
static enum err load_large_value(struct pass *p, struct record *r)
{
    struct env_reader *reader = NULL;

    if (p->table != p->salvage->from.state.restoring.live) /* the row is from another table */
        return ERR_CORRUPT;
    enum err err = env_read_begin(p->to->env, &reader);
    if (err != 0)
        return err;
    err = kv_values_load(&(struct kv_values){.env = p->to->env, .txn = reader->txn}, r);
    if (err == 0) {
        bytes_reset(&p->value);
        bytes_append(&p->value, r->value.data, r->value.size);
        r->value = bytes_view(&p->value);
    }
    env_read_end(p->to->env, reader);
    return err;
}

/* ERR_CORRUPT: the record does not verify. ERR_NOT_FOUND: likewise, but the row may be a valid one
 * of another table. */
static enum err verify(struct pass *p, struct record_name name, const struct env_row *row, struct record *out)
{
    const MDB_val value = env_val(row->value);
    uint64_t hash = 0;
    enum err err = record_name_is_valid(name) ? kv_record_head(name.key, &value, out, &hash) : ERR_CORRUPT;

    out->is_lease = name.is_lease;
    if (err == 0 && out->value_id != 0 && p->to != NULL)
        err = load_large_value(p, out);
    if (err == 0)
        err = kv_record_verify(out, hash);
    if (err != 0 && row->may_be_foreign)
        return ERR_NOT_FOUND;
    p->found_sum += hash;
    return err;
}

static bool is_old_lease(const struct pass *p, const struct env_row *row)
{
    return format_of(p) < FORMAT_HISTORY && old_lease_is_key(row->key);
}

static enum err take_lease(void *pass, const struct env_row *row)
{
    struct pass *p = pass;
    struct record_name name = {.key = row->key, .is_lease = true};
    struct record r;
    enum err err = 0;

    if (is_old_lease(p, row))
        name = old_lease_decode(row->key);
    else if (format_of(p) < FORMAT_HISTORY)
        return 0; /* a key */
    err = verify(p, name, row, &r);
    return err == 0 ? keep(p, &r) : 0; /* the count shows the loss */
}

/* The TTL of a missing lease is unknown, and a guess could make its keys expire early. */
static enum err detach_if_lease_is_lost(const struct pass *p, struct record *r)
{
    uint8_t buffer[RECORD_LEASE_KEY_SIZE];
    struct env_reader *reader = NULL;
    struct kv_leases leases;
    struct record lease;
    enum err err = env_read_begin(p->to->env, &reader);

    if (err != 0)
        return err;
    leases = new_leases(p, reader->txn);
    err = kv_leases_find(&leases, record_lease_key(r->lease, buffer), 0, &lease);
    env_read_end(p->to->env, reader);
    if (err != ERR_NOT_FOUND)
        return err;
    r->lease = 0;
    report(p, KV_LOSS_EXPIRY, r->key);
    return 0;
}

static enum err take_key(struct pass *p, const struct env_row *stored)
{
    struct queue queue = p->salvage->queue;
    struct env_row row = *stored;
    MDB_val value = env_val(row.value);
    struct key_state k;
    struct record r;

    queue.index = p->unseen;
    enum err err = queue_look_up(&queue, row.key, p->has_seen_rows ? NULL : &value, &k);
    CHECK(err == 0); /* the index has only records that have verified, and they are in memory */
    err = queue_value(&queue, &k, &value);
    if (err == ERR_NOT_FOUND)
        return 0;
    row.value = view_of(value.mv_data, err == 0 ? value.mv_size : 0);
    err = verify(p, (struct record_name){.key = row.key}, &row, &r);
    if (k.has_row && key_has_creation(&k))
        CHECK(queue_items_remove(&queue, row.key) == 0);
    if (err == ERR_CORRUPT) {
        p->corrupt_keys++;
        report(p, KV_LOSS_KEY, row.key);
    }
    if (err != 0)
        return 0;
    if (r.lease != 0 && p->to != NULL)
        err = detach_if_lease_is_lost(p, &r);
    return err == 0 ? keep(p, &r) : err;
}

static void note_range_gap(void *pass, struct view from, struct view end)
{
    struct pass *p = pass;

    if (p->is_complete || p->on_loss == NULL)
        return;
    p->has_gap = true;
    p->on_loss(p->context, &(struct kv_loss){.kind = KV_LOSS_RANGE, .key = from, .end = end});
}

/* ---- long keys, which are reassembled from their rows (key_table.c) ---- */

struct link {
    uint64_t id, parent;
    bool is_intact;
    size_t size;
    uint8_t segment[ENV_KEY_MAX];
};

/* A corrupt link is kept too, since the hash of each record verifies its whole key. */
static void note_link(struct pass *p, const struct env_row *row, const struct key_row *decoded)
{
    struct link link = {decoded->link, decoded->parent, decoded->is_intact, decoded->segment.size, {}};

    if (row->may_be_foreign && !link.is_intact)
        return;
    memcpy(link.segment, decoded->segment.data, link.size);
    bytes_append(&p->links, &link, sizeof link);
}

static int compare_links(const void *a, const void *b)
{
    const struct link *x = a, *y = b;

    return x->id != y->id ? (x->id > y->id) - (x->id < y->id) : y->is_intact - x->is_intact;
}

/* Prefers an intact link. NULL: there is none. */
static const struct link *find_link(const struct pass *p, uint64_t id)
{
    const struct link *links = (const void *)p->links.data;
    const size_t count = p->links.size / sizeof *links;
    size_t begin = 0, end = count;

    while (begin < end) {
        const size_t middle = (begin + end) / 2;

        if (links[middle].id < id)
            begin = middle + 1;
        else
            end = middle;
    }
    return begin < count && links[begin].id == id ? &links[begin] : NULL;
}

/* Fills `buffer` from its end. Empty: a link is missing. */
static struct view assemble(const struct pass *p, const struct key_row *last, uint8_t buffer[COMMAND_KEY_MAX])
{
    size_t at = COMMAND_KEY_MAX - last->segment.size;

    memcpy(buffer + at, last->segment.data, last->segment.size);
    for (uint64_t id = last->parent; id != 0;) {
        const struct link *link = find_link(p, id);

        if (link == NULL || link->size > at)
            return view_of(NULL, 0);
        at -= link->size;
        memcpy(buffer + at, link->segment, link->size);
        id = link->parent;
    }
    return view_of(buffer + at, COMMAND_KEY_MAX - at);
}

/* The gap's bounds are not keys of clients. */
static void note_tail_gap(void *pass, struct view, struct view)
{
    struct pass *p = pass;

    if (p->is_complete)
        return;
    p->has_gap = true;
    report(p, KV_LOSS_LONG_KEY, view_of(NULL, 0));
}

static enum err take_head(void *pass, const struct env_row *row)
{
    struct pass *p = pass;
    struct key_row link;

    if (is_old_lease(p, row))
        return 0;
    if (!key_row_decode_head_link(row->key, row->value, &link))
        return take_key(p, row);
    note_link(p, row, &link);
    return 0;
}

static enum err take_tail_link(void *pass, const struct env_row *row)
{
    struct key_row decoded;

    if (key_row_decode_tail(row->key, row->value, &decoded) && decoded.link != 0)
        note_link(pass, row, &decoded);
    return 0;
}

static enum err take_tail(void *pass, const struct env_row *row)
{
    uint8_t buffer[COMMAND_KEY_MAX];
    struct env_row whole = {.may_be_foreign = row->may_be_foreign};
    struct key_row decoded = {};

    if (key_row_decode_tail(row->key, row->value, &decoded) && decoded.link == 0) {
        whole.key = assemble(pass, &decoded, buffer);
        whole.value = decoded.value;
    }
    if (whole.key.size > 0)
        return take_key(pass, &whole);
    if (decoded.link == 0 && !row->may_be_foreign)
        note_tail_gap(pass, whole.key, whole.key);
    return 0;
}

/* ---- the groups of tables ---- */

static enum err take_creations(struct pass *p)
{
    struct queue queue = p->salvage->queue;
    struct queue_iterator it = queue_index_before(p->unseen, view_of_text(""));
    bytes_auto_t key = {.limit = BYTES_NO_LIMIT};
    struct queue_item item;
    enum err err = 0;

    p->has_seen_rows = true;
    while (err == 0 && queue_index_next(&it, &key, &item)) {
        err = queue_items_expand(&queue, item, &key);
        if (err == 0)
            err = take_key(p, &(struct env_row){.key = bytes_view(&key)});
    }
    return err == 0 ? flush(p) : err;
}

/* Leases come first, because their keys refer to them. */
static enum err pass_over_keys(struct pass *p)
{
    const unsigned leases = format_of(p) >= FORMAT_HISTORY ? LEASE_RECORDS + p->table : p->table;
    const unsigned tails = TAILS + p->table;
    enum err err =
        visit(p, (struct env_salvage_visit){.table = leases, .lookalikes = LIKE_LEASES, .on_row = take_lease});
    struct queue_index *copy = queue_versions_begin(p->salvage->from.queue_versions);

    p->unseen = p->table == p->salvage->from.state.restoring.live ? copy : NULL;
    if (err == 0)
        err = visit(p, (struct env_salvage_visit){
                           .table = p->table, .lookalikes = LIKE_KEYS, .on_row = take_head, .on_gap = note_range_gap});
    if (err == 0)
        err = visit(p, (struct env_salvage_visit){.table = tails, .lookalikes = LIKE_TAILS, .on_row = take_tail_link});
    if (p->links.size > 0)
        qsort(p->links.data, p->links.size / sizeof(struct link), sizeof(struct link), compare_links);
    if (err == 0)
        err = visit(p, (struct env_salvage_visit){
                           .table = tails, .lookalikes = LIKE_TAILS, .on_row = take_tail, .on_gap = note_tail_gap});
    if (err == 0)
        err = take_creations(p);
    queue_versions_abort(p->salvage->from.queue_versions);
    bytes_clear(&p->links);
    return err;
}

/* Holders are derived from the users: without its holder, a user would keep a removed role. */
static enum err take_auth(void *pass, const struct env_row *row)
{
    struct pass *p = pass;
    struct auth_record decoded;
    struct record r;
    struct view role;
    enum err err = verify(p, (struct record_name){.key = row->key}, row, &r);

    if (err == ERR_CORRUPT)
        report(p, KV_LOSS_AUTH, row->key);
    if (err != 0 || auth_record_decode(r.key, r.value, &decoded) != 0 || decoded.kind == AUTH_HOLDER)
        return 0;
    err = keep(p, &r);
    while (err == 0 && auth_names_take(&decoded.roles, &role)) {
        const struct auth_key holder = auth_key_of_holder(role, decoded.name);

        err = keep(p, &(struct record){.key = auth_key_view(&holder), .revision = r.revision});
    }
    return err;
}

static enum err pass_over(struct pass *p)
{
    enum err err = 0;

    if (p->table == AUTH_RECORDS)
        err = visit(p, (struct env_salvage_visit){.table = p->table, .lookalikes = LIKE_KEYS, .on_row = take_auth});
    else
        err = pass_over_keys(p);
    bytes_clear(&p->value);
    bytes_clear(&p->batch);
    return err;
}

static bool gives_sum(const struct pass *p, enum env_pages pages, uint64_t sum)
{
    struct pass trial = {.salvage = p->salvage, .table = p->table, .pages = pages, .links.limit = BYTES_NO_LIMIT};

    return pass_over(&trial) == 0 && trial.found_sum == sum;
}

static void choose_pages(struct pass *p, uint64_t sum)
{
    p->pages = ENV_PAGES_LINKED;
    p->is_complete = gives_sum(p, p->pages, sum);
    if (p->is_complete)
        return;
    p->pages = ENV_PAGES_NOT_FREE;
    p->is_complete = gives_sum(p, p->pages, sum);
    if (!p->is_complete && !env_salvage_trusts_free_list(p->salvage->pages))
        p->pages = ENV_PAGES_CERTAIN;
}

static enum err count_original(const struct kv_salvage *s, struct kv_salvage_counts *counts)
{
    const struct kv_leases leases = {.env = s->from.env,
                                     .txn = s->reader->txn,
                                     .table = s->from.state.restoring.live,
                                     .format = s->from.state.metadata.format};
    struct kv_cursors c;
    enum err err = 0;

    kv_cursors_open(&c, leases.env, leases.txn, leases.table);
    err = queue_count_keys(&s->queue, &c.records.table, &counts->original_keys);
    kv_cursors_close(&c);
    if (err == ERR_CORRUPT) { /* the count of links, which the copy does not need */
        counts->original_keys = KV_SALVAGE_UNKNOWN;
        err = 0;
    }
    if (leases.format < FORMAT_HISTORY) { /* leases count as keys */
        counts->keys += counts->leases;
        counts->leases = 0;
    }
    return err == 0 ? kv_leases_count(&leases, &counts->original_leases) : err;
}

/* Whether the sum is wrong, and neither a gap nor the corrupt records account for that. */
static bool has_unexplained_loss(const struct pass *p, const struct kv_salvage_counts *counts)
{
    if (p->is_complete || p->has_gap)
        return false;
    if (counts->keys + p->corrupt_keys < counts->original_keys)
        return true;
    if (p->salvage->has_corrupt_queue)
        return false;
    return p->corrupt_keys == 0 && counts->leases == counts->original_leases;
}

static enum err take_value(void *pass, const struct env_row *row)
{
    return keep(pass, &(struct record){.key = row->key, .value = row->value});
}

static void note_value_gap(void *pass, struct view, struct view)
{
    ((struct pass *)pass)->has_gap = true;
}

/* These five take a copy of a pass that has not begun. A large value never changes, and its record
 * verifies it, so the pages that the tree has lost are safe to read. */
static enum err copy_values(struct pass p, struct kv_values_state *state)
{
    const struct env_salvage_visit rows = {.table = VALUES, .on_row = take_value, .on_gap = note_value_gap};
    enum err err = 0;

    p.table = VALUES;
    p.written.values = (struct kv_values_state){.last_id = state->last_id};
    p.committed = p.written;
    p.pages = ENV_PAGES_LINKED;
    err = visit(&p, rows);
    p.pages = ENV_PAGES_NOT_FREE;
    if (err == 0 && p.has_gap)
        err = visit(&p, rows);
    *state = p.written.values;
    bytes_clear(&p.batch);
    return err;
}

static enum err copy_live(struct pass p, struct kv_state *state, struct kv_salvage_counts *counts)
{
    enum err err = 0;

    p.table = state->restoring.live;
    p.written.values = state->values;
    p.committed = p.written;
    choose_pages(&p, state->records);
    err = pass_over(&p);
    state->values = p.written.values;
    state->records = p.written.sum;
    *counts = (struct kv_salvage_counts){.keys = p.written.keys, .leases = p.written.leases};
    if (err == 0)
        err = count_original(p.salvage, counts);
    if (err != 0)
        return err;
    if (counts->leases < counts->original_leases)
        report(&p, KV_LOSS_LEASES, view_of(NULL, 0));
    if (!p.is_complete && p.salvage->has_corrupt_queue)
        report(&p, KV_LOSS_UPDATES, view_of(NULL, 0));
    if (has_unexplained_loss(&p, counts))
        report(&p, KV_LOSS_RANGE, view_of(NULL, 0));
    return 0;
}

static enum err copy_staged(struct pass p, struct kv_restoring *restoring)
{
    const struct pass reporting = p;
    enum err err = 0;

    p.table = kv_staging_table(restoring);
    p.on_loss = NULL; /* clients have never seen these keys */
    choose_pages(&p, restoring->sum);
    err = pass_over(&p);
    if (err == 0 && p.written.sum != restoring->sum)
        report(&reporting, KV_LOSS_RESTORE, view_of(NULL, 0));
    restoring->sum = p.written.sum;
    restoring->count = p.written.keys + p.written.leases;
    return err;
}

static enum err copy_auth(struct pass p, struct auth_totals *totals)
{
    enum err err = 0;

    p.table = AUTH_RECORDS;
    choose_pages(&p, totals->sum);
    err = pass_over(&p);
    if (err == 0 && !p.is_complete)
        report(&p, KV_LOSS_AUTH, view_of(NULL, 0));
    *totals = p.written.auth;
    return err;
}

/* The rows are verified later, all together. */
static enum err take_history(void *pass, const struct env_row *row)
{
    const struct pass *p = pass;
    const size_t key_size = (p->table == HISTORY_ROWS ? 2 : 1) * sizeof(uint64_t);

    return row->key.size == key_size ? keep(pass, &(struct record){.key = row->key, .value = row->value}) : 0;
}

static enum err copy_history(struct pass p)
{
    enum err err = 0;

    p.pages = ENV_PAGES_LINKED;
    for (p.table = HISTORY_ROWS; err == 0 && p.table <= HISTORY_RECORDS; p.table++)
        err = visit(&p, (struct env_salvage_visit){.table = p.table, .on_row = take_history});
    bytes_clear(&p.batch);
    return err;
}

/* ---- the new store's metadata ---- */

struct placing {
    struct kv_store *to;
    struct kv_state state;
    const struct kv_position *position;
};

static enum err write_format(void *placing, MDB_txn *txn)
{
    const struct placing *p = placing;

    return env_put_format(p->to->env, txn, p->state.metadata.format);
}

static enum err write_position(void *placing, MDB_txn *txn)
{
    const struct placing *p = placing;
    bytes_auto_t members = {.limit = MEMBERS_SIZE_MAX};
    enum err err = kv_put_state(p->to, txn, &p->state);

    members_encode(&p->position->members, p->state.metadata.format, &members);
    if (err == 0 && p->position->config_index != 0)
        err = kv_put_members(p->to, txn, p->position->config_index, bytes_view(&members));
    return err;
}

static enum err write_without_history(void *placing, MDB_txn *txn)
{
    const struct placing *p = placing;
    enum err err = kv_put_state(p->to, txn, &p->state);

    for (unsigned table = HISTORY_ROWS; err == 0 && table <= HISTORY_RECORDS; table++)
        err = env_error(p->to->env, mdb_drop(txn, env_table(p->to->env, table), 0));
    return err;
}

static enum err delete_history(struct kv_store *to, struct metadata metadata)
{
    struct placing p = {.to = to, .state = to->state};
    enum err err = 0;

    if (!metadata_has_history(&metadata))
        return 0;
    metadata_restart(&metadata, metadata.store_revision, metadata.latest_ms);
    metadata.dropped = (struct history_totals){0, 0};
    p.state.metadata = metadata;
    p.state.stream_end = 0;
    err = env_write(to->env, write_without_history, &p);
    if (err == 0)
        to->state = p.state;
    return err;
}

struct history_check {
    const struct pass *pass;
    struct kv_read_txn *txn; /* of the new store */
    struct bytes claims;     /* struct claim */
    struct kv_state state;   /* after the claims */
};

/* A large value that the history refers to. Only the sizes in the record's views are valid. */
struct claim {
    struct record old;
    raft_index revision;
};

/* A key whose record was replaced, according to the history, has lost that update. */
static void find_lost_update(const struct history_check *check, const struct history_row *row, const struct record *old)
{
    struct record r;

    if (old->revision == row->position.revision)
        return;
    if (kv_read_txn_get(check->txn, row->key, &r) == 0 && r.revision == old->revision)
        report(check->pass, KV_LOSS_UPDATES, row->key);
}

static enum err inspect_row(void *context, const struct history_row *row, const struct record *old)
{
    struct history_check *check = context;
    const struct claim claim = {*old, row->position.revision};

    find_lost_update(check, row, old);
    if (old->value_id != 0)
        bytes_append(&check->claims, &claim, sizeof claim);
    return 0;
}

static enum err write_claims(void *context, MDB_txn *txn)
{
    struct history_check *check = context;
    struct kv_store *to = check->pass->to;
    const struct kv_values values = {.env = to->env, .txn = txn, .state = &check->state.values};
    const struct claim *claims = (const void *)check->claims.data;
    enum err err = 0;

    check->state = to->state;
    for (size_t i = 0; err == 0 && i < check->claims.size / sizeof *claims; i++)
        err = kv_values_claim(&values, &claims[i].old, claims[i].revision);
    return err == 0 ? kv_put_state(to, txn, &check->state) : err;
}

static enum err verify_history(const struct pass *p)
{
    struct history_check check = {.pass = p, .claims.limit = BYTES_NO_LIMIT};
    enum err err = kv_read_txn_open(p->to, &check.txn);

    if (err == 0)
        err = kv_rows_visit_all(check.txn, inspect_row, &check);
    kv_read_txn_close(check.txn);
    if (err == 0)
        err = env_write(p->to->env, write_claims, &check);
    if (err == 0)
        p->to->state = check.state;
    bytes_clear(&check.claims);
    if (err != ERR_CORRUPT && err != ERR_NOT_FOUND)
        return err;
    report(p, KV_LOSS_HISTORY, view_of(NULL, 0));
    return delete_history(p->to, p->to->state.metadata);
}

enum err kv_salvage_copy(struct kv_salvage *s, struct kv_store *to, kv_loss_visitor *on_loss, void *context,
                         struct kv_salvage_counts *counts)
{
    const struct pass pass = {.salvage = s,
                              .to = to,
                              .on_loss = on_loss,
                              .context = context,
                              .links.limit = BYTES_NO_LIMIT,
                              .batch.limit = BYTES_NO_LIMIT,
                              .value.limit = BYTES_NO_LIMIT};
    struct placing p = {.to = to, .state = s->from.state, .position = &s->position};
    enum err err = env_write(to->env, write_format, &p);

    p.state.queue = (struct queue_extent){}; /* the copy merges it */
    p.state.config = content_config_hash(s->position.config_index, &s->position.members);
    if (err == 0)
        err = copy_values(pass, &p.state.values);
    if (err == 0)
        err = copy_live(pass, &p.state, counts);
    if (err == 0 && p.state.restoring.begin != 0)
        err = copy_staged(pass, &p.state.restoring);
    if (err == 0)
        err = copy_auth(pass, &p.state.metadata.auth.totals);
    if (err == 0)
        err = copy_history(pass);
    if (err == 0)
        err = env_write(to->env, write_position, &p);
    if (err != 0)
        return err;
    to->state = p.state;
    kv_recent_restart(to->recent, p.state.applied.index);
    return verify_history(&pass);
}

enum err kv_salvage_finish(struct kv_store *to, struct metadata metadata)
{
    const enum err err = delete_history(to, metadata);

    return err == 0 ? env_sync(to->env) : err;
}

/* ---- the corrupt store ---- */

static enum err take_queue_piece(void *queue, const struct env_row *row)
{
    queue_hold_piece(queue, row->key, row->value);
    return 0;
}

/* Missing pieces stay zeros, which no record is mistaken for. */
static void read_queue(struct kv_salvage *s)
{
    struct queue_extent *extent = &s->from.state.queue;
    const size_t size = extent->end - extent->begin;
    const struct env_salvage_visit pieces = {
        .table = QUEUE, .pages = ENV_PAGES_LINKED, .context = &s->queue, .on_row = take_queue_piece};

    s->queue = (struct queue){.extent = extent};
    s->from.queue_versions = queue_versions_new();
    if (extent->count == 0)
        return;
    s->queue.held = (struct bytes){.data = xcalloc(size, 1), .size = size, .capacity = size, .limit = size};
    const enum err err = env_salvage_table(s->pages, &pieces);
    CHECK(err == 0); /* take_queue_piece cannot fail */
    s->has_corrupt_queue = queue_build_index(&s->queue, s->from.queue_versions) != 0;
}

static enum err read_metadata(struct kv_salvage *s)
{
    struct env *e = s->from.env;
    enum err err = env_read_begin(e, &s->reader);

    env_work_begin(e);
    if (err == 0)
        err = kv_read_position(&s->from, s->reader->txn, &s->position);
    if (err == 0)
        err = kv_read_state(&s->from, s->reader->txn, &s->from.state);
    env_work_end(e);
    return err == 0 ? env_salvage_open(e, s->reader, &s->pages) : err;
}

enum err kv_salvage_open(const char *path, struct kv_salvage **out, struct kv_position *position, struct why *why)
{
    const struct path original = kv_quarantine_original(path);
    struct kv_salvage *s = xcalloc(1, sizeof *s);
    struct env_options o = kv_env_options;
    enum err err = 0;

    o.flags |= MDB_RDONLY | MDB_NOLOCK;
    o.readers = 1;
    o.guard.advice = "it cannot be salvaged: restore a backup with raftd restore";
    err = env_open(original.text, &o, &s->from.env, why);
    if (err == 0) {
        err = read_metadata(s);
        if (err != 0)
            why_printf(why, "the metadata of %s cannot be read: %s", original.text, err_text(err));
    }
    if (err != 0) {
        kv_salvage_close(s);
        return err;
    }
    read_queue(s);
    *position = s->position;
    *out = s;
    return 0;
}

void kv_salvage_close(struct kv_salvage *s)
{
    if (s == NULL)
        return;
    queue_close(&s->queue);
    queue_versions_free(s->from.queue_versions);
    env_salvage_close(s->pages);
    if (s->reader != NULL)
        env_read_end(s->from.env, s->reader);
    env_close(s->from.env);
    free(s);
}

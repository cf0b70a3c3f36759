/* fake_kv_store.c -- kv_store.h in memory, for the few keys of the simulator's clients. A crash
 * undoes the open transaction; a power cut may also undo the last committed ones, each as a whole,
 * as MDB_NOMETASYNC allows. Reads of uncommitted changes use the real store/kv/kv_recent.c. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "sim.h"
#include "store/kv/kv_command.h"
#include "store/kv/kv_cost.h"

struct kv_read_txn {
    struct store_record records[SIM_KEYS_MAX];
    uint32_t corrupt;
    raft_index applied;
    uint8_t value[SIM_KEPT_MAX];
    struct kv_store *store; /* which does not change while it is open */
    struct kv_tables tables;
};

static void state_copy(struct store_state *to, const struct store_state *from)
{
    *to = *from;
    if (to->config != NULL)
        entry_ref(to->config);
}

static void state_clear(struct store_state *s)
{
    entry_unref(s->config);
    memset(s, 0, sizeof *s);
}

static void state_replace(struct store_state *to, const struct store_state *from)
{
    state_clear(to);
    state_copy(to, from);
}

static void push_undo(struct kv_store *s)
{
    if (s->undo_count == STORE_UNDO)
        state_clear(&s->undo[--s->undo_count]);
    memmove(&s->undo[1], &s->undo[0], s->undo_count * sizeof s->undo[0]);
    s->undo_count++;
    state_copy(&s->undo[0], &s->committed);
}

void disk_store_crash(struct kv_store *s, unsigned transactions)
{
    if (transactions > s->undo_count)
        transactions = s->undo_count;
    if (transactions > 0)
        state_replace(&s->committed, &s->undo[transactions - 1]);
    while (transactions > 0 && s->undo_count > 0)
        state_clear(&s->undo[--s->undo_count]);
    state_replace(&s->now, &s->committed);
    kv_recent_restart(s->recent, s->committed.applied.index);
}

void disk_store_synced(struct kv_store *s)
{
    while (s->undo_count > 0)
        state_clear(&s->undo[--s->undo_count]);
}

void disk_store_clear(struct kv_store *s)
{
    state_clear(&s->now);
    state_clear(&s->committed);
    while (s->undo_count > 0)
        state_clear(&s->undo[--s->undo_count]);
    kv_recent_restart(s->recent, 0);
}

enum err kv_store_position(struct kv_store *s, struct kv_position *out)
{
    memset(out, 0, sizeof *out);
    out->applied = s->committed.applied;
    out->hash = s->committed.hash;
    out->quarantined = s->quarantined;
    memcpy(out->quarantine_reason, s->quarantine_reason, sizeof out->quarantine_reason);
    out->config_index = s->committed.config_index;
    out->metadata = s->committed.metadata;
    out->restoring = s->committed.staged.begin;
    out->installed = s->committed.installed != 0 && s->committed.installed == s->committed.applied.index;
    if (s->committed.config != NULL)
        CHECK(members_decode(entry_payload(s->committed.config), &out->members) == 0);
    return 0;
}

uint64_t store_record_hash(unsigned key, const struct store_record *slot)
{
    uint64_t attributes = sim_mix(slot->created << 32 | slot->version, slot->lease << 32 | slot->ttl_ms);

    attributes += (uint64_t)(2 * slot->form.kind + slot->form.is_compressed) << 56;
    return slot->revision == 0
               ? 0
               : sim_mix(sim_mix(key + attributes + slot->started_ms * SIM_KEYS_MAX, slot->revision), slot->value);
}

struct store_record store_record_of(const struct record *r)
{
    struct store_record slot = {.revision = r->revision,
                                .created = r->created,
                                .version = r->version,
                                .lease = r->lease,
                                .ttl_ms = r->ttl_ms,
                                .started_ms = r->started_ms};

    value_take(r, &slot);
    return slot;
}

bool store_records_look_alike(struct store_record a, struct store_record b)
{
    a.started_ms = b.started_ms;
    a.form.is_compressed = b.form.is_compressed;
    return memcmp(&a, &b, sizeof a) == 0;
}

struct record store_record_show(unsigned key, const struct store_record *slot, uint8_t value[SIM_KEPT_MAX])
{
    struct record r = {.key = key_name(key),
                       .revision = slot->revision,
                       .created = slot->created,
                       .version = slot->version,
                       .lease = slot->lease,
                       .ttl_ms = slot->ttl_ms,
                       .started_ms = slot->started_ms};

    value_show(slot, value, &r);
    return r;
}

/* SIM_KEYS_MAX: all keys are less. */
static unsigned first_from(const struct store_record *records, struct view from)
{
    unsigned key = 0;

    while (key < SIM_KEYS_MAX && (records[key].revision == 0 || view_compare(key_name(key), from) < 0))
        key++;
    return key;
}

/* As the real store: a condition on a corrupt record is an error, and an overwritten record is
 * intact again. */
static enum err find(void *context, struct view key, unsigned flags, struct record *out)
{
    static uint8_t value[SIM_KEPT_MAX];
    const struct kv_store *s = context;
    unsigned number = (flags & KV_FIND_FROM) != 0 ? first_from(s->now.records, key) : key_number(key);

    if (number == SIM_KEYS_MAX)
        return ERR_NOT_FOUND;
    if ((flags & KV_FIND_VERIFIED) != 0 && (s->now.corrupt & 1u << number) != 0)
        return ERR_CORRUPT;
    *out = store_record_show(number, &s->now.records[number], value);
    return out->revision != 0 ? 0 : ERR_NOT_FOUND;
}

/* An undo compares values, so with a wrong one it would decide otherwise than the model. */
static enum err find_true(void *context, struct view key, unsigned flags, struct record *out)
{
    static uint8_t value[SIM_KEPT_MAX];
    const struct kv_store *s = context;
    enum err err = find(context, key, flags, out);

    if (err == 0) {
        const struct store_record truth = store_true_record(&s->now, key_number(out->key));

        *out = store_record_show(key_number(out->key), &truth, value);
    }
    return err;
}

static enum err write_change(void *context, const struct key_change *change)
{
    struct kv_store *s = context;
    const struct record *r = &change->record;
    unsigned key = key_number(r->key);
    struct store_record *slot = &s->now.records[key];

    s->now.corrupt &= ~(1u << key);
    s->now.wrong &= ~(1u << key);
    s->now.hash -= store_record_hash(key, slot);
    *slot = change->kind == KEY_SET ? store_record_of(r) : (struct store_record){};
    s->now.hash += store_record_hash(key, slot);
    return 0;
}

/* A wrong value stays wrong. */
static enum err renew(void *context, const struct record *r)
{
    struct kv_store *s = context;
    const unsigned key = key_number(r->key);
    struct store_record *slot = &s->now.records[key];

    s->now.hash -= store_record_hash(key, slot);
    *slot = store_record_of(r);
    s->now.hash += store_record_hash(key, slot);
    return 0;
}

/* False: the keys do not ascend. */
static bool stage_one(struct staged_restore *g, unsigned key, struct store_record slot)
{
    for (unsigned i = key; i < SIM_KEYS_MAX; i++)
        if (g->records[i].revision != 0)
            return false;
    g->records[key] = slot;
    g->count++;
    return true;
}

static void stage(struct staged_restore *g, struct view records, raft_index index, struct command_result *result)
{
    struct record r;

    while (records.size > 0) {
        CHECK(command_part_take(&records, &r) == 0);
        r.revision = index;
        r.created = r.created != 0 && r.created < index ? r.created : index;
        r.version = r.version != 0 ? r.version : 1;
        if (stage_one(g, key_number(r.key), store_record_of(&r)))
            continue;
        *g = (struct staged_restore){};
        *result = (struct command_result){.outcome = COMMAND_ABANDONED};
        return;
    }
}

static void install_staged(struct store_state *s, raft_index index)
{
    metadata_record_restore(&s->metadata, index);
    memcpy(s->records, s->staged.records, sizeof s->records);
    s->corrupt = s->wrong = 0;
    s->hash = 0;
    for (unsigned key = 0; key < SIM_KEYS_MAX; key++)
        s->hash += store_record_hash(key, &s->records[key]);
}

static void apply_restore(struct kv_store *s, const struct command *c, raft_index index, struct command_result *result)
{
    struct staged_restore *g = &s->now.staged;

    command_record_time(c, &s->now.metadata);
    command_decide_restore(c, index, g->begin, g->count, result);
    if (result->outcome == COMMAND_FAILED_CONDITION)
        return;
    if (c->op == COMMAND_RESTORE_PART && result->outcome == COMMAND_STAGED) {
        stage(g, c->value, index, result);
        return;
    }
    if (result->outcome == COMMAND_RESTORED)
        install_staged(&s->now, index);
    *g = (struct staged_restore){.begin = c->op == COMMAND_RESTORE_BEGIN ? index : 0};
}

static enum err apply_command(struct kv_store *s, struct entry *e, struct changes *changes, struct bytes *output,
                              struct command_result *result)
{
    struct kv_tables tables = {.context = s,
                               .find = find,
                               .write = write_change,
                               .renew = renew,
                               .rows = sim_rows_open(s),
                               .auth = users_table(s)};
    raft_index index = entry_pos(e).index;
    struct command c;

    CHECK(command_decode(entry_payload(e), &c) == 0);
    if (c.op == COMMAND_UNDO)
        tables.find = find_true;
    if (!command_is_restore(&c))
        return kv_command_apply(&tables, e, &c, &s->now.metadata, changes, output, result);
    apply_restore(s, &c, index, result);
    if (result->outcome == COMMAND_RESTORED)
        changes->unlisted = index;
    return 0;
}

static enum err apply_one(struct kv_store *s, struct entry *e, struct changes *changes, struct bytes *output,
                          struct command_result *result)
{
    enum err err = 0;

    switch (entry_type(e)) {
    case RAFT_NOOP:
        break;
    case RAFT_COMMAND:
        err = apply_command(s, e, changes, output, result);
        break;
    case RAFT_CONFIG:
        entry_unref(s->now.config);
        s->now.config = entry_ref(e);
        s->now.config_index = entry_pos(e).index;
        break;
    }
    if (err != 0)
        return err;
    s->now.applied = entry_pos(e);
    check_applied(s, e);
    return 0;
}

/* A disk that is full or fails. Each error rolls back the open transaction. */
static enum err fails(struct kv_store *s)
{
    struct machine *m = s->machine;
    enum err err = 0;

    if (m->disk_full && sim_random_event(m->world, 500))
        err = ERR_NO_SPACE;
    else if (disk_fails(m))
        err = ERR_IO;
    if (err != 0)
        state_replace(&s->now, &s->committed);
    return err;
}

/* The same, or a page that LMDB cannot split. */
static enum err fails_or_repeats(struct kv_store *s)
{
    if (!sim_random_event(s->machine->world, s->machine->world->config.repeats))
        return fails(s);
    state_replace(&s->now, &s->committed);
    return ERR_AGAIN;
}

enum err kv_store_apply_for(struct kv_store *s, struct entry *const *entries, unsigned count, const bool *awaited,
                            struct command_result *results, uint64_t *hashes, struct changes **changes)
{
    struct machine *m = s->machine;

    if (changes == NULL) {
        struct changes *unused = NULL;
        const enum err result = kv_store_apply_for(s, entries, count, awaited, results, hashes, &unused);

        changes_unref(unused);
        return result;
    }
    enum err err = fails_or_repeats(s);
    if (err != 0)
        return err;
    check_apply(s, entries, count);
    *changes = changes_new(entry_pos(entries[0]).index);
    for (unsigned i = 0; i < count; i++) {
        struct bytes *output = awaited == NULL || awaited[i] ? changes_begin_output(*changes) : NULL;

        err = apply_one(s, entries[i], *changes, output, &results[i]);
        if (err != 0) {
            state_replace(&s->now, &s->committed);
            return err;
        }
        if (hashes != NULL)
            hashes[i] = s->now.hash;
    }
    (*changes)->last = s->now.applied.index;
    kv_recent_add(s->recent, entries, changes_finish(*changes), 0);
    trace(m->world, TRACE_APPLY, m, entry_pos(entries[0]).index, entry_pos(entries[count - 1]).index, s->now.hash, 0);
    return 0;
}

enum err kv_store_commit(struct kv_store *s)
{
    enum err err = fails_or_repeats(s);

    if (err != 0 || s->now.applied.index == s->committed.applied.index)
        return err;
    push_undo(s);
    state_replace(&s->committed, &s->now);
    kv_recent_committed(s->recent, s->now.applied.index);
    trace(s->machine->world, TRACE_STORE_COMMIT, s->machine, s->now.applied.index, 0, 0, 0);
    return 0;
}

enum err kv_store_explain(const struct kv_store *, enum err err, struct why *why)
{
    return why_set(why, err, "the store cannot be written: %s", err_text(err));
}

/* The process may end between the commit and its sync. */
enum err kv_store_bump(struct kv_store *s, const struct entry *e, uint64_t *hash)
{
    struct command c;
    enum err err = fails(s);

    if (err != 0)
        return err;
    CHECK(s->now.applied.index == s->committed.applied.index);
    CHECK(command_decode(entry_payload(e), &c) == 0);
    command_record_time(&c, &s->now.metadata);
    s->now.applied = (struct raft_pos){command_bump_of(e), entry_pos(e).term};
    s->now.installed = s->now.applied.index;
    check_bumped(s, e);
    push_undo(s);
    state_replace(&s->committed, &s->now);
    kv_recent_restart(s->recent, s->now.applied.index);
    trace(s->machine->world, TRACE_STORE_COMMIT, s->machine, s->now.applied.index, 0, 0, 0);
    *hash = s->now.hash;
    if (disk_fails(s->machine))
        return ERR_IO;
    disk_store_synced(s);
    return 0;
}

/* More than any transaction changes, so the entries applied decide when to commit. */
uint64_t kv_store_used(const struct kv_store *)
{
    return UINT64_MAX;
}

struct kv_space kv_store_space(struct kv_store *s)
{
    const uint64_t room = s->machine->disk_full ? 0 : UINT64_MAX;

    return (struct kv_space){.for_set = room,
                             .on_disk = room,
                             .for_delete = UINT64_MAX,
                             .beside_data = UINT64_MAX,
                             .disk_left = room,
                             .used = kv_store_used(s)};
}

void kv_cost_complete(struct kv_store *, struct entry *, uint64_t)
{
    /* It has no pages to copy. */
}

struct kv_space kv_store_measure_space(struct kv_store *s)
{
    return kv_store_space(s);
}

uint64_t kv_store_history_pending(const struct kv_store *)
{
    return 0;
}

enum err kv_read_txn_open(struct kv_store *s, struct kv_read_txn **out)
{
    *out = xmalloc(sizeof **out);
    memcpy((*out)->records, s->committed.records, sizeof(*out)->records);
    (*out)->corrupt = s->committed.corrupt;
    (*out)->applied = s->committed.applied.index;
    (*out)->store = s;
    return 0;
}

void kv_read_txn_close(struct kv_read_txn *t)
{
    free(t);
}

raft_index kv_read_txn_applied(const struct kv_read_txn *t)
{
    return t->applied;
}

enum err kv_read_txn_get(struct kv_read_txn *t, struct view key, struct record *out)
{
    unsigned number = key_number(key);

    if (number >= SIM_KEYS_MAX || t->records[number].revision == 0)
        return ERR_NOT_FOUND;
    *out = store_record_show(number, &t->records[number], t->value);
    return (t->corrupt & 1u << number) != 0 ? ERR_CORRUPT : 0;
}

const struct metadata *kv_read_txn_metadata(const struct kv_read_txn *t)
{
    return &t->store->committed.metadata;
}

static enum err find_committed(void *context, struct view key, unsigned flags, struct record *out)
{
    struct kv_read_txn *t = context;

    if ((flags & KV_FIND_FROM) == 0)
        return kv_read_txn_get(t, key, out);
    if (first_from(t->records, key) == SIM_KEYS_MAX)
        return ERR_NOT_FOUND;
    return kv_read_txn_get(t, key_name(first_from(t->records, key)), out);
}

const struct kv_tables *kv_read_txn_tables(struct kv_read_txn *t, struct budget *)
{
    t->tables = (struct kv_tables){.context = t, .find = find_committed, .rows = sim_rows_committed(t->store)};
    return &t->tables;
}

enum err kv_read_txn_find_ttl(struct kv_read_txn *t, struct view from, struct record *out)
{
    for (unsigned key = first_from(t->records, from); key < SIM_KEYS_MAX; key++)
        if (t->records[key].ttl_ms != 0)
            return kv_read_txn_get(t, key_name(key), out);
    return ERR_NOT_FOUND;
}

struct kv_recent *kv_store_recent(struct kv_store *s)
{
    return s->recent;
}

uint64_t kv_store_steps(const struct kv_store *s)
{
    const struct machine *m = s->machine;

    return m->world->now < m->long_entry_until ? m->world->now : m->long_entry_until;
}

raft_index kv_store_readable(const struct kv_store *s)
{
    return kv_recent_upto(s->recent);
}

/* The simulator's clients use no leases. */
enum err kv_store_get_lease(struct kv_store *, struct view, struct bytes *, struct record *, struct kv_as_of *)
{
    return ERR_NOT_FOUND;
}

enum err kv_read_txn_get_lease(struct kv_read_txn *, struct view, struct record *)
{
    return ERR_NOT_FOUND;
}

enum err kv_read_txn_next_lease(struct kv_read_txn *, struct view, struct record *)
{
    return ERR_NOT_FOUND;
}

enum err kv_store_as_of(struct kv_store *s, struct kv_as_of *as_of)
{
    *as_of = kv_recent_as_of(s->recent);
    if (s->committed.metadata.store_revision > as_of->store_revision)
        as_of->store_revision = s->committed.metadata.store_revision;
    return 0;
}

enum err kv_store_get_stored(struct kv_store *s, struct view key, struct bytes *value, struct record *out,
                             struct kv_as_of *as_of)
{
    struct kv_read_txn *v = NULL;
    enum err err = 0;

    if (kv_recent_find(s->recent, (struct record_name){.key = key}, value, out, as_of))
        return out->revision != 0 ? 0 : ERR_NOT_FOUND;
    (void)kv_store_as_of(s, as_of);
    CHECK(kv_read_txn_open(s, &v) == 0);
    err = kv_read_txn_get(v, key, out);
    if (err == 0) {
        bytes_append(value, out->value.data, out->value.size);
        out->value = bytes_view(value);
    }
    kv_read_txn_close(v);
    return err;
}

/* ---- quarantine ---- */

static void note_quarantine(struct kv_store *s, const char *reason)
{
    s->quarantined = true;
    snprintf(s->quarantine_reason, sizeof s->quarantine_reason, "%s", reason);
}

enum err kv_store_quarantine(struct kv_store *s, const char *reason)
{
    note_quarantine(s, reason);
    return 0;
}

enum err kv_store_end_quarantine(struct kv_store *s)
{
    s->quarantined = false;
    return 0;
}

enum err kv_store_scrub_leases(struct kv_store *, struct bytes *, unsigned, unsigned *checked)
{
    *checked = 0;
    return ERR_NOT_FOUND;
}

/* This store has no pages. */
bool kv_store_find_corrupt_page(struct kv_store *, uint64_t, uint64_t *page)
{
    *page = 0;
    return false;
}

enum err kv_store_scrub_values(struct kv_store *, uint64_t *, unsigned)
{
    return ERR_NOT_FOUND;
}

enum err kv_store_scrub_pages(struct kv_store *, struct kv_page_pass *, const atomic_bool *)
{
    return ERR_NOT_FOUND;
}

enum err kv_store_scrub(struct kv_store *s, struct bytes *after, unsigned max, uint64_t, unsigned *checked)
{
    for (*checked = 0; *checked < max; (*checked)++) {
        unsigned next = after->size == 0 ? 0 : key_number(bytes_view(after)) + 1;

        if (next >= SIM_KEYS_MAX)
            return ERR_NOT_FOUND;
        bytes_reset(after);
        bytes_append(after, key_name(next).data, key_name(next).size);
        if ((s->now.corrupt & 1u << next) != 0)
            return ERR_CORRUPT;
    }
    return 0;
}

#define WRONG_BIT (UINT64_C(1) << 40) /* no client writes such a value */

struct store_record store_true_record(const struct store_state *s, unsigned key)
{
    struct store_record slot = s->records[key];

    if ((s->wrong & 1u << key) != 0)
        slot.value ^= WRONG_BIT;
    return slot;
}

uint64_t store_right_hash(const struct store_state *s)
{
    uint64_t hash = s->hash;

    for (unsigned key = 0; s->wrong != 0 && key < SIM_KEYS_MAX; key++) {
        struct store_record truth = store_true_record(s, key);

        hash += store_record_hash(key, &truth) - store_record_hash(key, &s->records[key]);
    }
    return hash;
}

uint64_t store_true_hash(const struct store_state *s)
{
    const struct metadata *m = &s->metadata;
    const uint64_t of_history = sim_mix(sim_mix(m->compact_revision, m->first), sim_mix(m->compacted, m->kept.bytes));
    uint64_t hash =
        store_right_hash(s) + 2 * m->store_revision + 2 * of_history + 2 * sim_mix(m->elapsed_ms, m->times_from_ms);

    hash += 2 * users_digest(s->users.bits, m->auth.is_on, m->auth.revision);
    if (s->staged.begin == 0)
        return hash;
    hash = sim_mix(sim_mix(hash, s->staged.begin), s->staged.count);
    for (unsigned key = 0; key < SIM_KEYS_MAX; key++)
        hash += store_record_hash(key, &s->staged.records[key]);
    return hash;
}

static void corrupt(struct store_state *state, unsigned key, bool wrong)
{
    struct store_record *slot = &state->records[key];

    if (!wrong) {
        state->corrupt |= 1u << key;
        return;
    }
    state->hash -= store_record_hash(key, slot);
    slot->value ^= WRONG_BIT;
    state->hash += store_record_hash(key, slot);
    state->wrong |= 1u << key;
}

bool disk_store_corrupt(struct kv_store *s, unsigned key, bool wrong)
{
    if (s->committed.records[key].revision == 0 || s->now.records[key].revision != s->committed.records[key].revision)
        return false;
    corrupt(&s->now, key, wrong);
    corrupt(&s->committed, key, wrong);
    if (wrong)
        s->ever_wrong |= 1u << key;
    return true;
}

void disk_store_lose(struct kv_store *s)
{
    disk_store_clear(s);
    note_quarantine(s, "it cannot be read");
}

static bool is_intact(const struct store_state *state)
{
    return (state->corrupt | state->wrong) == 0;
}

bool disk_store_is_correct(const struct kv_store *s)
{
    return !s->quarantined && is_intact(&s->committed) && is_intact(&s->now);
}

bool disk_store_is_intact(const struct kv_store *s)
{
    for (unsigned i = 0; i < s->undo_count; i++) /* a power cut may bring them back */
        if (!is_intact(&s->undo[i]))
            return false;
    return disk_store_is_correct(s);
}

/* model.c -- what each committed entry must do to the keys, by raftd-http(7) and wire/txn.h.
 *
 * It shares only the decoders with raftd. Stores, results, reads and watches are compared with it.
 * A command makes the next records from a copy of the old ones; their difference is its changes. */
#include <string.h>

#include "base/check.h"
#include "sim.h"
#include "wire/txn.h"

struct turn {
    struct world *world;
    struct store_state *model; /* its records are those before the entry */
    raft_index index;
    struct proposal proposal; /* of a command */
    struct store_record next[SIM_KEYS_MAX];
    struct command_result result;
};

struct version *model_version(const struct key_fact *k, raft_index index)
{
    uint64_t low = 0;
    uint64_t high = k->count;

    while (low < high) {
        uint64_t middle = (low + high) / 2;

        if (k->versions[middle].since <= index)
            low = middle + 1;
        else
            high = middle;
    }
    return low == 0 ? NULL : &k->versions[low - 1];
}

/* ---- single keys ---- */

static struct store_record first_version(const struct turn *t, const struct record *r)
{
    struct store_record slot = {
        .revision = t->index, .created = t->index, .version = 1, .lease = r->lease, .ttl_ms = r->ttl_ms};

    value_take(r, &slot);
    return slot;
}

static void set(struct turn *t, const struct record *r)
{
    unsigned key = key_number(r->key);
    const struct store_record *old = &t->model->records[key];

    t->next[key] = first_version(t, r);
    if (r->ttl_ms != 0)
        t->next[key].started_ms = t->model->metadata.elapsed_ms;
    if (old->revision != 0) {
        t->next[key].created = old->created;
        t->next[key].version = old->version + 1;
    }
}

static void drop(struct turn *t, unsigned key)
{
    t->result.deleted += t->next[key].revision != 0;
    t->next[key] = (struct store_record){};
}

/* The clients use two conditions: a revision, and absence with `expected` 0. */
static void apply_single(struct turn *t, const struct command *c)
{
    unsigned key = key_number(c->key);
    raft_index revision = t->next[key].revision;

    if (c->condition != COMMAND_ALWAYS && c->expected != revision) {
        t->result.outcome = COMMAND_FAILED_CONDITION;
    } else if (c->op == COMMAND_DELETE) {
        t->result.outcome = revision != 0 ? COMMAND_DELETED : COMMAND_ABSENT;
        drop(t, key);
    } else {
        t->result.outcome = revision != 0 ? COMMAND_REPLACED : COMMAND_CREATED;
        set(t, &(struct record){.key = c->key, .value = c->value, .ttl_ms = c->ttl_ms, .plain_size = c->plain_size});
    }
    t->result.key_revision = t->next[key].revision;
}

/* Clients name the revision that they have read. A renewal makes no version. */
static void apply_renewal(struct turn *t, const struct command *c)
{
    const unsigned key = key_number(c->key);
    struct store_record *r = &t->model->records[key];

    t->result.key_revision = r->revision;
    if (c->expected != r->revision) {
        t->result.outcome = COMMAND_FAILED_CONDITION;
        return;
    }
    t->model->hash -= store_record_hash(key, r);
    r->started_ms = t->model->metadata.elapsed_ms;
    t->model->hash += store_record_hash(key, r);
    model_version(&t->world->checker.keys[key], t->index)->served_ms = 0;
    t->world->tally.logged_renewals++;
}

/* ---- transactions ---- */

static bool names(const struct txn_step *s, unsigned key)
{
    int order = view_compare(key_name(key), s->key);

    if (s->end.size == 0)
        return order == 0;
    return order >= 0 && (s->end.data[0] == 0 || view_compare(key_name(key), s->end) < 0);
}

/* The clients compare no values: a corrupt store would decide otherwise. */
static bool holds_for(const struct txn_step *s, const struct store_record *r)
{
    uint64_t is = s->target == TXN_CREATED ? r->created : s->target == TXN_VERSION ? r->version : r->revision;

    if (is == s->operand)
        return s->relation == TXN_EQUAL;
    return s->relation == TXN_NOT_EQUAL || s->relation == (is > s->operand ? TXN_GREATER : TXN_LESS);
}

static bool holds(const struct turn *t, const struct txn_step *s)
{
    bool any = false;

    for (unsigned key = 0; key < SIM_KEYS_MAX; key++) {
        if (t->model->records[key].revision == 0 || !names(s, key))
            continue;
        if (!holds_for(s, &t->model->records[key]))
            return false;
        any = true;
    }
    return any || holds_for(s, &(struct store_record){});
}

static void drop_named(struct turn *t, const struct txn_step *s)
{
    for (unsigned key = 0; key < SIM_KEYS_MAX; key++) {
        if (!names(s, key))
            continue;
        t->world->tally.range_deletions += s->end.size > 0 && t->next[key].revision != 0;
        drop(t, key);
    }
}

static void apply_txn(struct turn *t, struct view steps)
{
    unsigned skip = 0, compares = 0;
    struct txn_step s;

    while (txn_take(&steps, &s)) {
        bool fails = s.kind == TXN_COMPARE && !holds(t, &s);

        if (s.kind == TXN_COMPARE)
            t->result.failed.bits[0] |= (uint64_t)fails << compares++;
        if (skip > 0) {
            skip--;
        } else if (fails) {
            t->result.outcome = COMMAND_FAILED_CONDITION;
            skip = s.skip;
        } else if (s.kind == TXN_SKIP) {
            skip = s.skip;
        } else if (s.kind == TXN_PUT) {
            set(t, &(struct record){.key = s.key, .value = s.value, .ttl_ms = s.ttl_ms, .plain_size = s.plain_size});
        } else if (s.kind == TXN_DELETE) {
            drop_named(t, &s);
        }
    }
}

/* ---- the history ---- */

struct store_record model_record(const struct world *w, unsigned key, raft_index revision)
{
    const struct version *v = model_version(&w->checker.keys[key], revision);

    return v != NULL ? v->record : (struct store_record){};
}

static void refuse(struct turn *t, enum command_absence why)
{
    t->result.outcome = COMMAND_ABSENT;
    t->result.absent = why;
}

static void move_compact_revision(struct turn *t, raft_index compact_revision, raft_index first)
{
    struct metadata *m = &t->model->metadata;

    m->compact_revision = compact_revision;
    m->first = first;
    m->kept.bytes = 0;
    for (unsigned key = 0; key < SIM_KEYS_MAX; key++) {
        const struct key_fact *k = &t->world->checker.keys[key];

        for (uint64_t i = k->count; i > 0 && k->versions[i - 1].since >= first; i--)
            m->kept.bytes += k->versions[i - 1].history_bytes;
    }
}

static void upgrade_format(struct turn *t, const struct command *c)
{
    struct metadata *m = &t->model->metadata;
    const raft_index last_change = m->store_revision != 0 ? m->store_revision : t->index - 1;

    if (c->format <= m->format)
        return;
    if (c->format >= FORMAT_HISTORY && m->format < FORMAT_HISTORY)
        move_compact_revision(t, last_change, last_change == 1 ? 1 : last_change + 1);
    if (c->format >= FORMAT_USERS && m->format < FORMAT_USERS) {
        m->hash_key = c->hash_key;
        m->auth.revision = AUTH_FIRST_REVISION;
    }
    m->format = (unsigned)c->format;
    m->store_revision = t->index;
}

static void apply_compact_revision(struct turn *t, raft_index compact_revision)
{
    struct metadata *m = &t->model->metadata;

    if (compact_revision > m->store_revision + 1)
        sim_fail(t->world, "compact revision", "entry %llu raises it beyond the store", (unsigned long long)t->index);
    if (compact_revision > m->compact_revision)
        move_compact_revision(t, compact_revision, compact_revision);
    if (m->first > m->store_revision)
        m->store_revision = t->index;
}

static void apply_compact(struct turn *t, raft_index compact_revision)
{
    struct metadata *m = &t->model->metadata;

    if (compact_revision <= m->compacted) {
        refuse(t, COMMAND_PAST_REVISION);
    } else if (compact_revision > m->store_revision) {
        refuse(t, COMMAND_FUTURE_REVISION);
    } else {
        m->compacted = compact_revision;
        if (compact_revision > m->compact_revision)
            move_compact_revision(t, compact_revision, compact_revision);
    }
}

static void apply_erase(struct turn *t, raft_index revision)
{
    struct metadata *m = &t->model->metadata;

    if (revision > m->store_revision) {
        refuse(t, COMMAND_FUTURE_REVISION);
        return;
    }
    if (revision >= m->first)
        move_compact_revision(t, revision, revision + 1);
    if (revision > m->erased)
        m->erased = revision;
    if (m->first > m->store_revision)
        m->store_revision = t->index;
}

static raft_index last_change_of(const struct turn *t, unsigned key)
{
    const struct version *v = model_version(&t->world->checker.keys[key], t->index);

    return v != NULL ? v->since : 0;
}

static bool is_undone(const struct turn *t, const struct undo *u, unsigned key, const struct store_record *then)
{
    const struct version *v = model_version(&t->world->checker.keys[key], u->revision);

    if (u->scope == UNDO_REVISION)
        return v != NULL && v->since == u->revision;
    return view_starts_with(key_name(key), u->prefix) && then->revision != t->model->records[key].revision;
}

static bool expires(const struct store_record *r)
{
    return r->ttl_ms != 0 || r->lease != 0;
}

/* An undo makes the keys what a read of then shows, but for those that have or had a time. */
static void undo_keys(struct turn *t, const struct undo *u)
{
    const bool of_revision = u->scope == UNDO_REVISION;
    const raft_index unchanged_since = of_revision ? u->revision : u->seen;

    for (unsigned key = 0; key < SIM_KEYS_MAX; key++) {
        const struct store_record then = model_record(t->world, key, of_revision ? u->revision - 1 : u->revision);
        const struct store_record *now = &t->model->records[key];
        uint8_t value[SIM_KEPT_MAX];

        if (!is_undone(t, u, key, &then))
            continue;
        if (expires(&then) || expires(now)) {
            t->result.skipped++;
        } else if (unchanged_since != 0 && last_change_of(t, key) > unchanged_since) {
            t->result.outcome = COMMAND_FAILED_CONDITION;
        } else if (then.revision == 0) {
            drop(t, key);
        } else if (now->revision == 0 || now->value != then.value) {
            const struct record r = store_record_show(key, &then, value);

            set(t, &r);
            t->result.restored++;
        }
    }
}

/* The clients give an undo all room, or none. */
static void apply_undo(struct turn *t, const struct undo *u)
{
    const struct metadata *m = &t->model->metadata;
    const raft_index min = u->scope == UNDO_REVISION ? m->first : m->compact_revision;

    if (u->revision > m->store_revision || u->seen > m->store_revision)
        refuse(t, COMMAND_FUTURE_REVISION);
    else if (u->revision < min || (u->seen != 0 && u->seen + 1 < m->first))
        refuse(t, COMMAND_PAST_REVISION);
    else
        undo_keys(t, u);
    if (t->result.outcome == COMMAND_DONE && t->result.restored > 0 && u->bytes_max == 0)
        refuse(t, COMMAND_NO_SPACE);
    if (t->result.outcome == COMMAND_DONE)
        return;
    memcpy(t->next, t->model->records, sizeof t->next);
    t->result.restored = t->result.deleted = t->result.skipped = 0;
}

/* Counts the row for the last version of that key, which has replaced `old`. */
static void count_row(struct turn *t, const struct command *c, unsigned key, struct store_record old, uint64_t number)
{
    struct key_fact *k = &t->world->checker.keys[key];
    const struct history_row row = {.position = {t->index, number}, .key = key_name(key), .origin = c->envelope.origin};
    uint8_t value[SIM_KEPT_MAX];
    const struct record shown = store_record_show(key, &old, value);

    k->versions[k->count - 1].history_bytes = history_row_bytes(&row, &shown);
    t->model->metadata.kept.bytes += history_row_bytes(&row, &shown);
}

/* ---- entries ---- */

/* No checker looks at the results of a restore before its end. */
static void apply_restore(struct turn *t, const struct command *c)
{
    struct staged_restore *g = &t->model->staged;
    struct record r;

    if (c->op != COMMAND_RESTORE_BEGIN && c->restore_begin != g->begin)
        return;
    if (c->op == COMMAND_RESTORE_PART && c->records == g->count) {
        for (struct view rest = c->value; command_part_take(&rest, &r) == 0; g->count++)
            g->records[key_number(r.key)] = first_version(t, &r);
        return;
    }
    if (c->op == COMMAND_RESTORE_END && c->records == g->count) {
        memcpy(t->next, g->records, sizeof t->next);
        t->model->metadata.times_from_ms = t->model->metadata.elapsed_ms;
        t->result.outcome = COMMAND_RESTORED;
    }
    *g = (struct staged_restore){.begin = c->op == COMMAND_RESTORE_BEGIN ? t->index : 0};
}

static unsigned format_needed(const struct command *c)
{
    if (c->plain_size != 0)
        return FORMAT_COMPRESSED;
    return c->op == COMMAND_BUMP || c->op == COMMAND_AUTH ? FORMAT_USERS : FORMAT_HISTORY;
}

static void apply_command(struct turn *t, const struct command *c)
{
    struct run_counts *tally = &t->world->tally;
    struct record r;

    t->result = (struct command_result){.outcome = COMMAND_DONE, .key_revision = t->index};
    if (c->op != COMMAND_FORMAT && format_needed(c) > t->model->metadata.format)
        sim_fail(t->world, "format upgrade", "entry %llu needs a format that comes later",
                 (unsigned long long)t->index);
    if (c->envelope.elapsed_ms > t->model->metadata.elapsed_ms)
        t->model->metadata.elapsed_ms = c->envelope.elapsed_ms;
    switch (c->op) {
    case COMMAND_RENEW:
        apply_renewal(t, c);
        break;
    case COMMAND_RENEW_LEASE:
        sim_fail(t->world, "result", "entry %llu renews a lease, which nobody grants", (unsigned long long)t->index);
        break;
    case COMMAND_INCREMENT:
        sim_fail(t->world, "result", "entry %llu is an increment, which no client sends", (unsigned long long)t->index);
        break;
    case COMMAND_ELAPSED:
        tally->times_logged++;
        break;
    case COMMAND_BUMP:
        tally->bumps++;
        break;
    case COMMAND_AUTH:
        if (users_model_apply(t->model, c->value))
            tally->users_changed++;
        else
            t->result.outcome = COMMAND_FAILED_CONDITION;
        break;
    case COMMAND_SET:
    case COMMAND_SET_TTL:
    case COMMAND_DELETE:
        apply_single(t, c);
        break;
    case COMMAND_SET_MANY:
        for (struct view rest = c->value; command_part_take(&rest, &r) == 0;)
            set(t, &r);
        t->result.outcome = COMMAND_ALL_SET;
        break;
    case COMMAND_RESTORE_BEGIN:
    case COMMAND_RESTORE_PART:
    case COMMAND_RESTORE_END:
    case COMMAND_RESTORE_ABANDON:
        apply_restore(t, c);
        break;
    case COMMAND_FORMAT:
        tally->format_upgrades += t->world->checker.format_proposed != 0;
        upgrade_format(t, c);
        break;
    case COMMAND_AUTO_COMPACT:
        apply_compact_revision(t, c->compact_revision);
        break;
    case COMMAND_COMPACT:
        apply_compact(t, c->compact_revision);
        break;
    case COMMAND_ERASE:
        apply_erase(t, c->compact_revision);
        break;
    case COMMAND_UNDO:
        apply_undo(t, &c->undo);
        tally->undone_keys += t->result.restored + t->result.deleted;
        break;
    case COMMAND_TXN:
        apply_txn(t, c->value);
        tally->txns++;
        tally->txns_failed += t->result.outcome != COMMAND_DONE;
        break;
    case COMMAND_EXPIRE:
        apply_txn(t, c->value);
        tally->expiries_void += t->result.outcome != COMMAND_DONE;
        break;
    }
}

static void note_version(struct turn *t, unsigned key, enum key_event kind)
{
    struct world *w = t->world;
    struct key_fact *k = &w->checker.keys[key];

    if (k->count == k->capacity) {
        k->capacity = 2 * k->capacity + 64;
        k->versions = xrealloc(k->versions, k->capacity * sizeof *k->versions);
    }
    k->versions[k->count++] = (struct version){.since = t->index,
                                               .record = t->next[key],
                                               .kind = kind,
                                               .at = w->now,
                                               .fresh = fastest_clock(w),
                                               .sent = t->proposal.sent};
    w->tally.long_sets += time_is_long(w, t->next[key].ttl_ms);
    w->tally.long_expiries += kind == KEY_EXPIRED && time_is_long(w, t->model->records[key].ttl_ms);
    t->model->hash += store_record_hash(key, &t->next[key]) - store_record_hash(key, &t->model->records[key]);
    t->model->records[key] = t->next[key];
    w->tally.compressed_sets += t->next[key].form.is_compressed;
    w->tally.incompressible_sets += t->next[key].form.kind == VALUE_INCOMPRESSIBLE;
    w->tally.ttl_sets += t->next[key].ttl_ms != 0;
    w->tally.expiries += kind == KEY_EXPIRED;
}

static bool keeps_no_history(const struct turn *t, const struct command *c, const struct fact *f)
{
    if (t->result.outcome == COMMAND_RESTORED)
        return true;
    return f->changed != 0 && c->has_envelope && t->model->metadata.kept.bytes > c->envelope.history_limit;
}

void model_apply(struct world *w, const struct entry *e, struct fact *f)
{
    struct store_state *model = &w->checker.model;
    struct turn t = {.world = w, .model = model, .index = entry_pos(e).index};
    struct command c = {};

    memcpy(t.next, model->records, sizeof t.next);
    if (entry_type(e) == RAFT_COMMAND) {
        CHECK(command_decode(entry_payload(e), &c) == 0);
        t.proposal = time_of_proposal(w, entry_pos(e));
        check_elapsed(w, &t.proposal, &c);
        apply_command(&t, &c);
    }
    for (unsigned key = 0; key < SIM_KEYS_MAX; key++) {
        const struct store_record old = model->records[key];

        if (t.next[key].revision == old.revision)
            continue;
        if (c.op == COMMAND_EXPIRE) {
            trace(w, TRACE_EXPIRE, NULL, key, model->records[key].revision, t.index, 0);
            check_expiry(w, key, entry_pos(e).term);
        }
        note_version(&t, key, t.next[key].revision != 0 ? KEY_SET : c.op == COMMAND_EXPIRE ? KEY_EXPIRED : KEY_DELETED);
        count_row(&t, &c, key, old, (uint64_t)__builtin_popcount(f->changed));
        f->changed |= 1u << key;
    }
    if (keeps_no_history(&t, &c, f))
        move_compact_revision(&t, t.index, t.index + 1);
    if (f->changed != 0 || t.result.outcome == COMMAND_RESTORED)
        model->metadata.store_revision = t.index;
    f->result = t.result;
    f->result.store_revision = command_is_restore(&c) ? 0 : model->metadata.store_revision;
    f->is_txn = c.op == COMMAND_TXN;
    f->store_hash = store_true_hash(model) | 1;
    f->reported = model->hash;
    f->users = users_digest(model->users.bits, model->metadata.auth.is_on, model->metadata.auth.revision);
}

/* client_history.c -- a client of the history. It reads the past and the changes at any member, and
 * compares them with the model; at a leader it compacts and undoes, without waiting for a response:
 * the model says what each store must be after those entries. */
#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "sim.h"
#include "store/kv/history/kv_history.h"
#include "store/kv/history/kv_past.h"
#include "store/kv/kv_overlay.h"
#include "store/kv/kv_txn.h"
#include "wire/txn.h"
#include "wire/txn_output.h"

#define RECENT_REVISIONS 20u

/* Mostly a recent one, since a run has thousands. */
static raft_index revision_draw(struct world *w, raft_index min, raft_index max)
{
    if (max - min > RECENT_REVISIONS && sim_random_event(w, 900))
        min = max - RECENT_REVISIONS;
    return sim_between(w, min, max);
}

/* One key, or a prefix. *keys: their bits. */
static struct key_span span_draw(struct world *w, uint8_t end[COMMAND_KEY_MAX], uint32_t *keys)
{
    const struct view prefix = prefix_draw(w, keys);

    if (key_number(prefix) != SIM_KEYS_MAX)
        return (struct key_span){.key = prefix};
    return (struct key_span){prefix, txn_prefix_end(prefix, end)};
}

/* A renewal changes no history, so the model does not know all that it does to a record. */
static bool is_same(const struct record *r, struct store_record right)
{
    const struct store_record is = record_exists(r) ? store_record_of(r) : (struct store_record){};

    return is.revision == right.revision && is.value == right.value && is.form.kind == right.form.kind &&
           is.created == right.created && is.version == right.version && is.ttl_ms == right.ttl_ms;
}

/* ---- a read at a revision equals the replay of all changes up to it ---- */

struct drawn_span {
    struct key_span span;
    uint32_t keys; /* their bits */
};

static bool shows_model(struct world *w, const struct kv_tables *tables, raft_index revision, struct drawn_span drawn)
{
    struct kv_past *past = kv_past_new(tables, revision, drawn.span);
    struct record r;
    bool is_right = true;

    for (unsigned key = 0; key < SIM_KEYS_MAX && is_right; key++) {
        const struct store_record right = model_record(w, key, revision);

        if ((drawn.keys & 1u << key) != 0 && right.revision != 0)
            is_right = kv_past_next(past, &r) == 0 && key_number(r.key) == key && is_same(&r, right);
    }
    is_right = is_right && kv_past_next(past, &r) == ERR_NOT_FOUND;
    kv_past_close(past);
    return is_right;
}

/* Checks the oldest and the newest unpublished index that an overlay claims to serve. */
static void read_unpublished(struct machine *m, struct kv_read_txn *t, struct drawn_span drawn)
{
    struct kv_overlay *overlay = kv_overlay_new(&m->kv, &drawn.span, 1);

    if (overlay == NULL) /* large values exceed its limit */
        return;
    const raft_index published = kv_read_txn_metadata(t)->store_revision;
    const raft_index oldest = MAX(kv_overlay_last_change(overlay), published);
    const raft_index newest = kv_overlay_as_of(overlay).applied;

    if (kv_overlay_as_of(overlay).store_revision > published) {
        const struct kv_tables *tables = kv_overlay_tables(overlay, kv_read_txn_tables(t, NULL));

        if (!shows_model(m->world, tables, oldest, drawn) || !shows_model(m->world, tables, newest, drawn))
            sim_fail(m->world, "unpublished", "m%u reads wrong keys at index %" PRIu64 " or %" PRIu64, m->slot + 1,
                     oldest, newest);
    }
    kv_overlay_free(overlay);
}

/* Appends a comparison that holds: of the key's value with the model's plain value. */
static void append_value_comparison(const struct world *w, unsigned key, raft_index revision, struct bytes *steps)
{
    struct store_record right = model_record(w, key, revision);
    uint8_t value[SIM_KEPT_MAX];

    right.form.is_compressed = false;
    const struct record r = store_record_show(key, &right, value);

    if (record_exists(&r))
        txn_append(
            steps,
            &(struct txn_step){
                .kind = TXN_COMPARE, .key = r.key, .target = TXN_VALUE, .relation = TXN_EQUAL, .value = r.value});
}

static bool is_output_of_model(struct world *w, struct view output, raft_index revision, uint32_t keys)
{
    struct txn_item item;

    for (unsigned key = 0; key < SIM_KEYS_MAX; key++) {
        const struct store_record right = model_record(w, key, revision);

        if ((keys & 1u << key) == 0 || right.revision == 0)
            continue;
        if (!txn_output_take(&output, &item) || item.kind != TXN_ITEM_RECORD)
            return false;
        check_plain(w, &item.record);
        if (key_number(item.record.key) != key || !is_same(&item.record, right))
            return false;
    }
    return txn_output_take(&output, &item) && item.kind == TXN_ITEM_RANGE_END;
}

/* A read-only transaction compares and returns plain values. */
static void read_by_txn(struct machine *m, struct kv_read_txn *t, raft_index revision, struct drawn_span drawn)
{
    const struct metadata *metadata = kv_read_txn_metadata(t);
    bytes_auto_t steps = {.limit = BYTES_NO_LIMIT};
    bytes_auto_t output = {.limit = BYTES_NO_LIMIT};
    struct command_result result;

    append_value_comparison(m->world, (unsigned)(revision % m->world->config.keys), metadata->store_revision, &steps);
    txn_append(&steps, &(struct txn_step){.kind = TXN_READ,
                                          .key = drawn.span.key,
                                          .end = drawn.span.end,
                                          .store_revision = revision,
                                          .limit = TXN_NO_LIMIT,
                                          .with_values = true});
    const enum err err = kv_txn_read(kv_read_txn_tables(t, NULL), bytes_view(&steps), metadata, &output, &result);

    if (err != 0 || result.outcome != COMMAND_DONE)
        sim_fail(m->world, "result", "a transaction that must succeed fails on m%u", m->slot + 1);
    else if (!is_output_of_model(m->world, bytes_view(&output), revision, drawn.keys))
        sim_fail(m->world, "result", "a transaction on m%u reads wrong keys at revision %" PRIu64, m->slot + 1,
                 revision);
}

static void read_keys(struct machine *m, struct kv_read_txn *t)
{
    struct world *w = m->world;
    const struct metadata *metadata = kv_read_txn_metadata(t);
    const raft_index revision = revision_draw(w, metadata->compact_revision, metadata->store_revision);
    uint8_t end[COMMAND_KEY_MAX];
    struct drawn_span drawn = {};

    drawn.span = span_draw(w, end, &drawn.keys);
    if (!shows_model(w, kv_read_txn_tables(t, NULL), revision, drawn))
        sim_fail(w, "past", "m%u reads other keys at revision %" PRIu64 " than its changes left", m->slot + 1,
                 revision);
    w->tally.past_reads++;
    read_unpublished(m, t, drawn);
    if (w->config.medium != 0) /* the other runs save the time */
        read_by_txn(m, t, revision, drawn);
}

/* ---- the changes are those of the model ---- */

static bool is_change_of_model(const struct world *w, const struct history_change *c)
{
    const unsigned key = key_number(c->record.key);
    const struct version *v = model_version(&w->checker.keys[key], c->position.revision);

    if (v == NULL || v->since != c->position.revision || v->kind != c->kind)
        return false;
    if (c->kind == KEY_SET && !is_same(&c->record, v->record))
        return false;
    return is_same(&c->previous, model_record(w, key, c->position.revision - 1));
}

static void read_changes(struct machine *m, struct kv_read_txn *t)
{
    struct world *w = m->world;
    const struct metadata *metadata = kv_read_txn_metadata(t);
    struct history_query query = {.end = HISTORY_END, .with_values = true, .with_previous = true};
    struct kv_replay *replay = NULL;
    struct history_change change;
    uint8_t end[COMMAND_KEY_MAX];
    uint64_t right = 0, all = 0;
    uint32_t keys = 0;
    enum err err = 0;

    query.keys = span_draw(w, end, &keys);
    query.begin.revision = revision_draw(w, metadata->first, metadata->store_revision + 1);
    query.newest_first = sim_random_event(w, 500);
    for (raft_index i = query.begin.revision; i <= metadata->store_revision; i++)
        all += (uint64_t)__builtin_popcount(w->checker.facts[i].changed & keys);
    replay = kv_replay_open(t, NULL, &query);
    while ((err = kv_replay_next(replay, &change)) == 0 && is_change_of_model(w, &change))
        right++;
    kv_replay_close(replay);
    if (err != ERR_NOT_FOUND || right != all)
        sim_fail(w, "history", "m%u has %" PRIu64 " of the %" PRIu64 " changes from revision %" PRIu64 " on",
                 m->slot + 1, right, all, query.begin.revision);
}

/* ---- entries ---- */

static void propose(struct machine *leader, const struct command *c)
{
    struct entry *e = envelopes_entry(&leader->shared.envelopes, c);

    if (shared_propose(&leader->shared, machine_ms(leader), e, NULL) == 0)
        entry_unref(e);
    machine_touched(leader);
}

/* Also some that are beyond the compact revision or the store. */
static raft_index any_revision(struct world *w, const struct metadata *metadata)
{
    return revision_draw(w, metadata->compact_revision > 2 ? metadata->compact_revision - 2 : 1,
                         metadata->store_revision + 1);
}

/* The plan is of the published store, so other entries come between it and its own. False: it has
 * been refused. */
static bool plan_undo(struct machine *leader, struct undo *u, struct bytes *runs)
{
    struct kv_read_txn *t = NULL;
    struct undo_plan plan;
    enum err err = 0;

    CHECK(kv_read_txn_open(&leader->kv, &t) == 0);
    if (kv_read_txn_metadata(t)->format >= FORMAT_USERS) {
        err = kv_history_plan_undo(t, NULL, u, UNDO_SKIPS_TTLS, NULL, NULL, runs, &plan);
        u->planned = kv_read_txn_metadata(t)->store_revision;
        u->runs = bytes_view(runs);
    }
    kv_read_txn_close(t);
    return u->planned == 0 || (err == 0 && plan.keys[UNDO_CHANGED] == 0);
}

static void undo(struct machine *leader)
{
    struct world *w = leader->world;
    const struct metadata *metadata = &leader->shared.store.metadata;
    struct undo u = {.scope = UNDO_REVISION, .revision = any_revision(w, metadata)};
    struct bytes runs = {.limit = BYTES_NO_LIMIT};
    uint32_t keys = 0;
    bool has_plan = false;

    u.bytes_max = sim_random_event(w, 900) ? UINT64_MAX : 0;
    if (sim_random_event(w, 500)) {
        u.scope = UNDO_PREFIX;
        u.prefix = prefix_draw(w, &keys);
        u.seen = sim_random_event(w, 500) ? any_revision(w, metadata) : 0;
    }
    /* The model knows no plans: an undo has the same effect with and without one. */
    has_plan = u.bytes_max != 0 && disk_store_is_correct(&leader->kv) && sim_random_event(w, 500);
    if (!has_plan || plan_undo(leader, &u, &runs))
        propose(leader, &(struct command){.op = COMMAND_UNDO, .undo = u});
    bytes_clear(&runs);
}

/* An undo brings old values back, which the exhaustive search takes to be unique; and it could
 * write the key that the run leaves alone. */
static bool may_undo(const struct world *w)
{
    return !w->config.whole_history && w->quiet == 0;
}

/* The simulator has no eraser, so an erasure only compacts the history. */
static enum command_op compaction_of(const struct machine *m)
{
    const bool can_erase = m->shared.format_upgrade.format >= FORMAT_COMPRESSED;

    return can_erase && m->shared.store.applied % 4 == 0 ? COMMAND_ERASE : COMMAND_COMPACT;
}

void history_use(struct machine *m)
{
    struct world *w = m->world;

    if (disk_store_is_correct(&m->kv)) {
        struct kv_read_txn *t = NULL;

        CHECK(kv_read_txn_open(&m->kv, &t) == 0);
        read_keys(m, t);
        read_changes(m, t);
        kv_read_txn_close(t);
    }
    if (!raft_is_leader(m->shared.raft))
        return;
    if (sim_random_event(w, 100))
        propose(m, &(struct command){.op = compaction_of(m),
                                     .compact_revision = any_revision(w, &m->shared.store.metadata)});
    else if (sim_random_event(w, 500) && may_undo(w))
        undo(m);
}

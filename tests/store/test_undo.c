/* test_undo.c -- an undo with a plan, against a model that knows no plans; what its entry costs;
 * and the filter that it shares with the search. */
#include <stdio.h>
#include <string.h>

#include "store/kv/history/kv_history.h"
#include "store/kv/kv_tables.h"
#include "store_test.h"
#include "wire/txn.h"

#define T(text) view_of_text(text)

static struct kv_store *s;
static raft_index last;
static struct command_result result;
static const char *author; /* of the next entries */
static struct bytes runs, prefixes, steps;

static void apply_entry(struct entry *e)
{
    ck_assert(entry_type(e) != RAFT_COMMAND || command_verify(entry_payload(e)) == 0);
    ck_assert_int_eq(kv_store_apply(s, &e, 1, &result, NULL, NULL), 0);
    entry_unref(e);
}

static raft_index apply(struct command c)
{
    c.has_envelope = true;
    c.envelope = (struct envelope){.origin = {.time_ms = 1, .user = T(author)}, .history_limit = UINT64_MAX};
    apply_entry(command_at(++last, 1, &c));
    return last;
}

static void begin_store(uint64_t max_size)
{
    ck_assert_int_eq(kv_store_open(temp_path("kv"), max_size, 4, &s, NULL), 0);
    last = 1;
    apply_entry(config_at(1, 1, 1));
    apply((struct command){.op = COMMAND_FORMAT, .format = FORMAT_USERS, .hash_key = {1, 2}});
}

static void setup(void)
{
    temp_make();
    author = "ann";
    bytes_init(&runs, BYTES_NO_LIMIT);
    bytes_init(&prefixes, BYTES_NO_LIMIT);
    bytes_init(&steps, BYTES_NO_LIMIT);
}

static void teardown(void)
{
    ck_assert_int_eq(kv_store_commit(s), 0);
    kv_store_close(s);
    bytes_clear(&runs);
    bytes_clear(&prefixes);
    bytes_clear(&steps);
    temp_remove(temp_path(""));
}

static struct kv_read_txn *read_txn(void)
{
    struct kv_read_txn *t = NULL;

    ck_assert_int_eq(kv_store_commit(s), 0);
    ck_assert_int_eq(kv_read_txn_open(s, &t), 0);
    return t;
}

/* Gives *u its plan, as a leader does. */
static struct undo_plan plan(struct undo *u)
{
    struct kv_read_txn *t = read_txn();
    struct undo_plan effect;

    bytes_reset(&runs);
    ck_assert_int_eq(kv_history_plan_undo(t, NULL, u, UNDO_SKIPS_TTLS, NULL, NULL, &runs, &effect), 0);
    u->planned = kv_read_txn_store_revision(t);
    u->runs = bytes_view(&runs);
    u->bytes_max = UINT64_MAX;
    kv_read_txn_close(t);
    return effect;
}

static void undo(struct undo u)
{
    apply((struct command){.op = COMMAND_UNDO, .undo = u});
}

static raft_index run_steps(enum command_op op)
{
    apply((struct command){.op = op, .value = bytes_view(&steps)});
    bytes_reset(&steps);
    return last;
}

/* ---- the model: each key after each entry ---- */

#define KEYS    12u
#define ENTRIES 6000u

struct state {
    char value; /* 0: absent */
    bool has_ttl;
    raft_index changed; /* by this entry last; 0: never */
    const char *author; /* of that; "": it has expired */
};
static struct state model[ENTRIES + 100][KEYS];
static const char *const authors[] = {"ann", "bob"};

/* a/0 to d/2. */
static struct view key_of(unsigned key)
{
    static char texts[KEYS][3];

    memcpy(texts[key], (char[]){(char)('a' + key / 3), '/', (char)('0' + key % 3)}, 3);
    return view_of(texts[key], 3);
}

static void note(struct state *next, char value, bool has_ttl)
{
    *next = (struct state){value, has_ttl, last + 1, author};
}

static void random_change(void)
{
    struct state *next = memcpy(model[last + 1], model[last], sizeof model[last]);
    const bool is_expiry = random_below(10) == 0;

    author = is_expiry ? "" : authors[random_below(4) == 0];
    for (unsigned key = 0; key < KEYS; key++) {
        const char value = (char)('x' + random_below(3));
        const bool has_ttl = random_below(8) == 0;

        if (is_expiry ? !next[key].has_ttl : random_below(6) != 0)
            continue;
        if (next[key].value != 0 && (is_expiry || random_below(3) == 0)) {
            txn_append(&steps, &(struct txn_step){.kind = TXN_DELETE, .key = key_of(key)});
            note(&next[key], 0, false);
        } else {
            txn_append(&steps, &(struct txn_step){.kind = TXN_PUT,
                                                  .key = key_of(key),
                                                  .value = view_of(&value, 1),
                                                  .ttl_ms = has_ttl ? 5000 : 0});
            note(&next[key], value, has_ttl);
        }
    }
    run_steps(is_expiry ? COMMAND_EXPIRE : COMMAND_TXN);
}

static bool is_chosen(const struct undo *u, unsigned key)
{
    struct view rest = u->more_prefixes, prefix = u->prefix;

    do {
        if (view_starts_with(key_of(key), prefix))
            return true;
    } while (history_prefixes_take(&rest, &prefix));
    return false;
}

static bool is_of_another_user(const struct undo *u, raft_index index, unsigned key)
{
    const struct state *state = &model[index][key];

    return state->changed == index && state->author[0] != '\0' && !view_equal(T(state->author), u->user);
}

/* The revision to which the undo takes the key back; 0: it does not concern the key. */
static raft_index target_of(const struct undo *u, unsigned key)
{
    raft_index target = 0;

    if (u->scope == UNDO_REVISION)
        return model[u->revision][key].changed == u->revision ? u->revision - 1 : 0;
    if (!is_chosen(u, key) || model[last][key].changed <= u->revision)
        return 0;
    if (u->user.size == 0)
        return u->revision;
    for (raft_index index = last; index > u->revision && !is_of_another_user(u, index, key); index--) {
        if (model[index][key].changed == index && model[index][key].author[0] != '\0')
            target = index - 1;
    }
    return target;
}

/* Returns whether the undo fails for a key that has changed. */
static bool undo_in_model(const struct undo *u, struct state *next, uint64_t *skipped)
{
    const raft_index since = u->scope == UNDO_REVISION ? u->revision : u->seen;
    bool fails = false;

    for (unsigned key = 0; key < KEYS; key++) {
        const raft_index target = target_of(u, key);
        const struct state then = model[target][key], now = model[last][key];

        if (target == 0 || (u->scope == UNDO_PREFIX && then.value == 0 && now.value == 0))
            continue;
        if (then.has_ttl || now.has_ttl)
            (*skipped)++;
        else if (since != 0 && now.changed > since)
            fails = true;
        else if (then.value != now.value)
            note(&next[key], then.value, false);
    }
    return fails;
}

/* The entry of one user's undo may then fail, and the leader plans again. */
static bool has_another_user_after_plan(const struct undo *u)
{
    for (raft_index index = u->planned + 1; u->user.size > 0 && index <= last; index++) {
        for (unsigned key = 0; key < KEYS; key++) {
            if (is_chosen(u, key) && is_of_another_user(u, index, key))
                return true;
        }
    }
    return false;
}

static raft_index recent_revision(void)
{
    return kv_store_metadata(s).store_revision - random_below(12);
}

static struct undo random_undo(void)
{
    static const char *const some[] = {"", "a/", "a/1", "b", "c/", "d/2", "e"};
    struct undo u = {.scope = UNDO_PREFIX, .revision = recent_revision(), .prefix = T(some[random_below(7)])};

    if (random_below(5) == 0)
        return (struct undo){.scope = UNDO_REVISION, .revision = u.revision};
    bytes_reset(&prefixes);
    for (unsigned more = random_below(4); more > 0; more--)
        history_prefixes_append(&prefixes, T(some[1 + random_below(6)]));
    u.more_prefixes = bytes_view(&prefixes);
    if (random_below(2) == 0)
        u.user = T(authors[random_below(2)]);
    if (random_below(4) == 0)
        u.seen = kv_store_metadata(s).store_revision;
    return u;
}

static void compare_keys(void)
{
    struct kv_read_txn *t = read_txn();
    const struct kv_tables *tables = kv_read_txn_tables(t, NULL);

    for (unsigned key = 0; key < KEYS; key++) {
        const struct state *state = &model[last][key];
        struct record r = {};
        const enum err err = tables->find(tables->context, key_of(key), KV_FIND_VERIFIED, &r);

        ck_assert_int_eq(err, state->value != 0 ? 0 : ERR_NOT_FOUND);
        ck_assert(err != 0 || (r.revision == state->changed && view_equal(r.value, view_of(&state->value, 1))));
    }
    kv_read_txn_close(t);
}

/* Returns whether keys have changed both between plan and entry, and by the entry. */
static bool undo_after_changes(struct undo u)
{
    struct state *next = NULL;
    uint64_t skipped = 0;
    bool fails = false, may_fail = false;

    if (plan(&u).keys[UNDO_CHANGED] > 0)
        return false;
    for (unsigned between = random_below(4); between > 0; between--)
        random_change();
    author = authors[random_below(2)];
    next = memcpy(model[last + 1], model[last], sizeof model[last]);
    fails = undo_in_model(&u, next, &skipped);
    may_fail = has_another_user_after_plan(&u);
    undo(u);
    if (fails || (may_fail && result.outcome != COMMAND_DONE)) {
        ck_assert_int_eq(result.outcome, COMMAND_FAILED_CONDITION);
        memcpy(model[last], model[last - 1], sizeof model[last]);
    } else {
        ck_assert_int_eq(result.outcome, COMMAND_DONE);
        ck_assert(result.skipped == skipped || may_fail);
    }
    compare_keys();
    return u.planned < last - 1 && result.store_revision == last;
}

START_TEST(an_undo_is_right_whatever_changes_after_its_plan)
{
    unsigned of_users = 0, others = 0;

    begin_store(1u << 30);
    random_seed(1);
    while (last < 50)
        random_change();
    while (last < ENTRIES) {
        const struct undo u = random_undo();

        if (undo_after_changes(u))
            *(u.user.size > 0 ? &of_users : &others) += 1;
        random_change();
    }
    ck_assert_uint_gt(of_users, 100);
    ck_assert_uint_gt(others, 100);
}
END_TEST

/* ---- the search ---- */

static enum change_kind kind_in_model(raft_index index, unsigned key)
{
    const struct state *state = &model[index][key];

    if (state->value != 0)
        return model[index - 1][key].value != 0 ? CHANGE_CHANGED : CHANGE_CREATED;
    return state->author[0] != '\0' ? CHANGE_DELETED : CHANGE_EXPIRED;
}

static bool is_found_in_model(const struct undo *u, unsigned kinds, raft_index index, unsigned key)
{
    if (model[index][key].changed != index || !is_chosen(u, key))
        return false;
    if (u->user.size > 0 && !view_equal(u->user, T(model[index][key].author)))
        return false;
    return kinds == 0 || (kinds & 1u << kind_in_model(index, key)) != 0;
}

struct search {
    struct kv_read_txn *txn;
    struct history_query query;
    struct kv_replay *replay;
};

/* Goes on with the next page when one has ended. */
static enum err next_found(struct search *search, struct history_change *out)
{
    enum err err = kv_replay_next(search->replay, out);

    while (err == ERR_NOT_FOUND && kv_replay_rest(search->replay, &search->query.end)) {
        ck_assert_uint_eq(search->query.end.number, 0);
        kv_replay_close(search->replay);
        search->replay = kv_replay_open(search->txn, NULL, &search->query);
        err = kv_replay_next(search->replay, out);
    }
    return err;
}

static void compare_search(struct kv_read_txn *t, const struct undo *u, unsigned kinds)
{
    struct history_filter filter;
    struct search search = {t, .query = {KEY_SPAN_ALL, .end = HISTORY_END, .filter = &filter, .newest_first = true,
                                         .with_values = true, .rows_max = 1 + random_below(100)}};
    struct history_change change;

    history_filter_init(&filter, &(struct history_choice){u->prefix, u->more_prefixes, u->user, kinds});
    search.replay = kv_replay_open(t, NULL, &search.query);
    for (raft_index index = last; index > 0; index--) {
        for (unsigned key = KEYS; key-- > 0;) {
            const char *value = &model[index][key].value;

            if (!is_found_in_model(u, kinds, index, key))
                continue;
            ck_assert_int_eq(next_found(&search, &change), 0);
            ck_assert(change.position.revision == index && view_equal(change.record.key, key_of(key)));
            ck_assert(view_equal(change.record.value, view_of(value, *value != 0)));
        }
    }
    ck_assert_int_eq(next_found(&search, &change), ERR_NOT_FOUND);
    kv_replay_close(search.replay);
    history_filter_clear(&filter);
}

START_TEST(a_search_finds_each_change_once_over_its_pages)
{
    struct kv_read_txn *t = NULL;

    begin_store(1u << 30);
    random_seed(2);
    while (last < 300)
        random_change();
    t = read_txn();
    for (unsigned i = 0; i < 100; i++) {
        const struct undo u = random_undo();

        compare_search(t, &u, random_below(1u << CHANGE_KINDS));
    }
    kv_read_txn_close(t);
}
END_TEST

/* ---- many keys ---- */

static raft_index set_many(const char *prefix, unsigned count, const char *value)
{
    for (unsigned i = 0; i < count; i++) {
        char key[32];

        snprintf(key, sizeof key, "%s%06u", prefix, i);
        command_part_append(&steps, &(struct record){.key = T(key), .value = T(value)});
    }
    return run_steps(COMMAND_SET_MANY);
}

static raft_index erase_range(const char *key, const char *end)
{
    txn_append(&steps, &(struct txn_step){.kind = TXN_DELETE, .key = T(key), .end = T(end)});
    return run_steps(COMMAND_TXN);
}

/* A step is the reading of one row or record. */
START_TEST(the_entry_reads_no_row_but_its_own_and_those_after_the_plan)
{
    struct undo undos[] = {{.scope = UNDO_PREFIX, .prefix = T("few/")},
                           {.scope = UNDO_PREFIX, .user = T("bob")},
                           {.scope = UNDO_REVISION}};
    struct undo *u = &undos[_i];
    uint64_t steps_before = 0;

    begin_store(1u << 30);
    u->revision = set_many("few/", 3, "old");
    author = "bob";
    erase_range("few/", "few0");
    if (u->scope == UNDO_REVISION)
        u->revision = last;
    author = "ann";
    for (unsigned i = 0; i < 5; i++)
        erase_range("other/", (set_many("other/", 2000, "v"), "other0"));
    ck_assert_uint_eq(plan(u).keys[UNDO_RESTORE], 3);
    ck_assert_uint_le(u->runs.size, 3);
    set_many("other/", 2, "late");

    steps_before = kv_store_steps(s);
    undo(*u);
    ck_assert_uint_eq(result.restored, 3);
    ck_assert_uint_lt(kv_store_steps(s) - steps_before, 50);
}
END_TEST

/* Its keys come before another one, so their pages stay half empty. */
START_TEST(an_undo_beyond_the_limit_is_applied_and_so_is_a_set_behind_it)
{
    const uint64_t limit = 4u << 20;
    struct undo u = {.scope = UNDO_REVISION};
    struct undo_plan effect;

    begin_store(limit);
    set_many("k/", 40000, "a value of thirty bytes or so.");
    set_many("z", 1, "v");
    u.revision = erase_range("k/", "k0");
    effect = plan(&u);
    ck_assert_uint_lt(effect.min_bytes, limit * 2 / 3);
    undo(u);
    ck_assert_uint_eq(result.restored, 40000);
    ck_assert_uint_gt(kv_store_used(s), limit);
    ck_assert_uint_lt(kv_store_used(s), effect.bytes);
    ck_assert_uint_eq(kv_store_space(s).for_set, 0);
    set_many("z", 2, "was on its way");
}
END_TEST

static void add(TCase *c)
{
    tcase_add_test(c, an_undo_is_right_whatever_changes_after_its_plan);
    tcase_add_test(c, a_search_finds_each_change_once_over_its_pages);
    tcase_add_loop_test(c, the_entry_reads_no_row_but_its_own_and_those_after_the_plan, 0, 3);
    tcase_add_test(c, an_undo_beyond_the_limit_is_applied_and_so_is_a_set_behind_it);
}

int main(void)
{
    return run_tests("undo", setup, teardown, add);
}

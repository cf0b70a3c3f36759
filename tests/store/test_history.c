/* test_history.c -- the store's history: reads of the past, the replay of changes, the compact
 * revision and undo, against a model that keeps all versions; also through restarts, snapshots,
 * power cuts and corruption. */
#include <fcntl.h>
#include <malloc.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/codec.h"
#include "crash_disk.h"
#include "store/kv/history/kv_history.h"
#include "store/kv/history/kv_past.h"
#include "store/verify.h"
#include "store_test.h"
#include "wire/txn.h"
#include "wire/txn_output.h"

#define T(text)    view_of_text(text)
#define CLUSTER    7u
#define FIRST_TIME UINT64_C(1800000000000)

static struct kv_store *s;
static raft_index last;
static struct command_result result;
static uint64_t hash;            /* of the store after the last entry */
static struct envelope envelope; /* for the next entries */
static struct bytes scratch, output;

static struct kv_store *open_store(const char *name)
{
    struct kv_store *store = NULL;

    ck_assert_int_eq(kv_store_open(temp_path(name), 1u << 30, 4, &store, NULL), 0);
    return store;
}

static void apply_entry(struct entry *e)
{
    struct changes *changes = NULL;

    ck_assert_int_eq(kv_store_apply(s, &e, 1, &result, &hash, &changes), 0);
    bytes_reset(&output);
    bytes_append(&output, changes->outputs.data, changes->outputs.size);
    changes_unref(changes);
    entry_unref(e);
}

/* Each entry comes a second after the one before it. */
static uint64_t time_of(raft_index index)
{
    return FIRST_TIME + 1000 * index;
}

static raft_index apply(struct command c)
{
    c.has_envelope = true;
    c.envelope = envelope;
    last++;
    if (c.envelope.origin.time_ms == 0)
        c.envelope.origin.time_ms = time_of(last);
    apply_entry(command_at(last, 1, &c));
    return last;
}

static void begin_store(uint64_t format)
{
    s = open_store("kv");
    last = 2;
    apply_entry(config_at(1, 1, 1));
    apply_entry(command_at(2, 1, &(struct command){.op = COMMAND_FORMAT, .format = format}));
}

static void setup(void)
{
    crash_disk_in_memory();
    temp_make();
    envelope = (struct envelope){.origin = {.user = T("ann"), .client = T("192.0.2.1")}, .history_limit = UINT64_MAX};
    bytes_init(&scratch, BYTES_NO_LIMIT);
    bytes_init(&output, BYTES_NO_LIMIT);
    begin_store(FORMAT_HISTORY);
}

static void note_fault(void *first, const char *line)
{
    if (*(char *)first == '\0')
        snprintf(first, 400, "%s", line);
}

/* The first fault of a closed store, or "". */
static const char *fault_of(const char *name)
{
    static char first[400];
    struct verify_store verified;

    first[0] = '\0';
    verify_store(temp_path(name), &(struct verify){.on_error = note_fault, .context = first}, &verified);
    return first;
}

static void commit(void)
{
    ck_assert_int_eq(kv_store_commit(s), 0);
}

static void teardown(void)
{
    commit();
    kv_store_close(s);
    ck_assert_str_eq(fault_of("kv"), "");
    bytes_clear(&scratch);
    bytes_clear(&output);
    temp_remove(temp_path(""));
}

static raft_index set(const char *key, const char *value)
{
    return apply((struct command){.op = COMMAND_SET, .key = T(key), .value = T(value)});
}

static raft_index erase(const char *key)
{
    return apply((struct command){.op = COMMAND_DELETE, .key = T(key)});
}

static raft_index run_step(struct txn_step step)
{
    bytes_reset(&scratch);
    txn_append(&scratch, &step);
    return apply((struct command){.op = COMMAND_TXN, .value = bytes_view(&scratch)});
}

static raft_index erase_range(const char *key, const char *end)
{
    return run_step((struct txn_step){.kind = TXN_DELETE, .key = T(key), .end = T(end)});
}

static raft_index raise_compact_revision(raft_index compact_revision)
{
    return apply((struct command){.op = COMMAND_AUTO_COMPACT, .compact_revision = compact_revision});
}

static raft_index undo(struct undo u)
{
    u.bytes_max = UINT64_MAX;
    return apply((struct command){.op = COMMAND_UNDO, .undo = u});
}

static struct kv_read_txn *read_txn(void)
{
    struct kv_read_txn *t = NULL;

    commit();
    ck_assert_int_eq(kv_read_txn_open(s, &t), 0);
    return t;
}

/* All keys as of a revision, as "KEY=VALUE ". */
static const char *keys_at(raft_index revision)
{
    struct kv_read_txn *t = read_txn();
    struct kv_past *past = kv_past_new(kv_read_txn_tables(t, NULL), revision, KEY_SPAN_ALL);
    struct record r;

    bytes_reset(&scratch);
    while (kv_past_next(past, &r) == 0)
        bytes_printf(&scratch, "%.*s=%.*s ", (int)r.key.size, (const char *)r.key.data, (int)r.value.size,
                     (const char *)r.value.data);
    bytes_append_char(&scratch, '\0');
    kv_past_close(past);
    kv_read_txn_close(t);
    return (const char *)scratch.data;
}

/* ---- the model: the state of each key after each entry ---- */

#define KEYS    40u
#define ENTRIES 1500u

struct state {
    raft_index revision; /* 0: absent */
    uint32_t value;      /* a number, from which its bytes follow */
    bool has_ttl;
};
static struct state model[ENTRIES + 1][KEYS];

static const char *key_text(unsigned key)
{
    static char texts[KEYS + 1][8];

    snprintf(texts[key], sizeof texts[key], "k/%02u", key % 100);
    return texts[key];
}

/* Most are short. Others fill a piece of the stream nearly, exactly, or several of them. */
static struct view value_of(uint32_t number)
{
    static uint8_t bytes[20000];
    static const size_t sizes[] = {0, 1, 9, 40, 40, 300, 300, 4032, 4064, 4080, 9000, 20000};
    const size_t size = sizes[number % countof(sizes)];

    for (size_t i = 0; i < size; i++)
        bytes[i] = (uint8_t)(number * 31 + (number >> 8) + i);
    return view_of(bytes, size);
}

static bool have_equal_values(struct state a, struct state b)
{
    bytes_reset(&scratch);
    bytes_append(&scratch, value_of(a.value).data, value_of(a.value).size);
    return view_equal(bytes_view(&scratch), value_of(b.value));
}

static bool is_changed_by(raft_index revision, unsigned key)
{
    return model[revision][key].revision != model[revision - 1][key].revision;
}

static void expect_record(const struct record *r, unsigned key, struct state state)
{
    ck_assert_uint_eq(r->revision, state.revision);
    if (state.revision == 0)
        return;
    ck_assert(view_equal(r->key, T(key_text(key))));
    ck_assert(view_equal(r->value, value_of(state.value)));
    ck_assert(state.has_ttl == (r->ttl_ms != 0));
}

/* The keys first..last_key; one of them as a single key. */
static struct key_span span_of(unsigned first, unsigned last_key)
{
    return (struct key_span){T(key_text(first)), T(first == last_key ? "" : key_text(last_key + 1))};
}

static void expect_past(struct kv_read_txn *t, raft_index revision, unsigned first, unsigned last_key)
{
    struct kv_past *past = kv_past_new(kv_read_txn_tables(t, NULL), revision, span_of(first, last_key));
    struct record r;

    for (unsigned key = first; key <= last_key; key++) {
        if (model[revision][key].revision == 0)
            continue;
        ck_assert_int_eq(kv_past_next(past, &r), 0);
        expect_record(&r, key, model[revision][key]);
    }
    ck_assert_int_eq(kv_past_next(past, &r), ERR_NOT_FOUND);
    kv_past_close(past);
}

/* Takes the next change, by as many queries as that needs. False: there is none. */
static bool next_change(struct kv_read_txn *t, struct kv_replay **replay, struct history_query *q,
                        struct history_change *out)
{
    for (;;) {
        const bool stops_early = *replay != NULL && random_below(50) == 0;
        enum err err = *replay == NULL || stops_early ? ERR_NOT_FOUND : kv_replay_next(*replay, out);

        if (err == 0)
            return true;
        ck_assert_int_eq(err, ERR_NOT_FOUND);
        if (*replay != NULL && !kv_replay_rest(*replay, q->newest_first ? &q->end : &q->begin))
            return false;
        kv_replay_close(*replay);
        *replay = kv_replay_open(t, NULL, q);
    }
}

static void expect_change(const struct history_change *c, raft_index revision, unsigned key)
{
    const struct state now = model[revision][key];

    ck_assert_uint_eq(c->position.revision, revision);
    ck_assert(view_equal(c->record.key, T(key_text(key))));
    ck_assert_int_eq(c->kind, now.revision != 0 ? KEY_SET : KEY_DELETED);
    if (now.revision != 0)
        expect_record(&c->record, key, now);
    expect_record(&c->previous, key, model[revision - 1][key]);
    ck_assert_uint_eq(c->origin.time_ms, time_of(revision));
    ck_assert(view_equal(c->origin.user, T("ann")) && view_equal(c->origin.client, T("192.0.2.1")));
}

static bool wants_all(void *, struct history_position, struct view)
{
    return true;
}

static void expect_changes(struct kv_read_txn *t, raft_index from, unsigned first, unsigned last_key)
{
    struct history_query q = {.keys = span_of(first, last_key),
                              .begin = {from, 0},
                              .end = HISTORY_END,
                              .with_values = true,
                              .with_previous = true};
    struct kv_replay *replay = NULL;
    struct history_change c;

    q.newest_first = random_below(2) == 0;
    q.rows_max = random_below(2) == 0 ? 0 : 1 + random_below(300);
    q.wants = random_below(4) == 0 ? wants_all : NULL;
    for (raft_index i = 0; i < last + 1 - from; i++) {
        const raft_index revision = q.newest_first ? last - i : from + i;
        uint64_t left = 0; /* bits of keys */

        for (unsigned key = first; key <= last_key; key++)
            left |= (uint64_t)is_changed_by(revision, key) << key;
        while (left != 0) {
            unsigned key = first;

            ck_assert(next_change(t, &replay, &q, &c));
            while (key < last_key && !view_equal(c.record.key, T(key_text(key))))
                key++;
            ck_assert((left >> key & 1) != 0);
            left &= ~(UINT64_C(1) << key);
            expect_change(&c, revision, key);
        }
    }
    ck_assert(!next_change(t, &replay, &q, &c));
    kv_replay_close(replay);
}

static raft_index random_from(raft_index least, raft_index most)
{
    return least + random_below((uint32_t)(most - least + 1));
}

static void compare_with_model(void)
{
    struct kv_read_txn *t = read_txn();
    const struct metadata *m = kv_read_txn_metadata(t);
    const unsigned first = random_below(KEYS);
    const unsigned last_key = random_below(3) == 0 ? first : (unsigned)random_from(first, KEYS - 1);

    expect_past(t, m->compact_revision, 0, KEYS - 1);
    expect_past(t, random_from(m->compact_revision, last), first, last_key);
    expect_changes(t, random_from(MAX(m->first, 2), last + 1), first, last_key);
    kv_read_txn_close(t);
}

/* ---- random entries ---- */

static void random_set(struct state *next)
{
    const unsigned key = random_below(2) == 0 ? random_below(3) : random_below(KEYS);
    const uint32_t value = random_below(100);
    const bool has_ttl = random_below(10) == 0;

    next[key] = (struct state){last + 1, value, has_ttl};
    apply((struct command){.op = has_ttl ? COMMAND_SET_TTL : COMMAND_SET,
                           .key = T(key_text(key)),
                           .value = value_of(value),
                           .ttl_ms = has_ttl ? 5000 : 0});
}

static void random_deletion(struct state *next)
{
    const unsigned first = random_below(KEYS), end = MIN(KEYS, first + 1 + (first % 3 == 0 ? 9 : 0));

    memset(next + first, 0, (end - first) * sizeof *next);
    erase_range(key_text(first), key_text(end));
}

static bool has_changed_after(raft_index revision, unsigned key)
{
    for (raft_index i = revision + 1; i <= last; i++) {
        if (is_changed_by(i, key))
            return true;
    }
    return false;
}

/* Returns whether the undo fails for a key that has changed. */
static bool undo_in_model(const struct undo *u, struct state *next, uint64_t *skipped)
{
    const bool of_revision = u->scope == UNDO_REVISION;
    const raft_index since = of_revision ? u->revision : u->seen;
    bool fails = false;

    for (unsigned key = 0; key < KEYS; key++) {
        const struct state then = model[of_revision ? u->revision - 1 : u->revision][key], now = model[last][key];

        if (of_revision ? !is_changed_by(u->revision, key) : then.revision == now.revision)
            continue;
        if (!view_starts_with(T(key_text(key)), u->prefix))
            continue;
        if (then.has_ttl || now.has_ttl)
            (*skipped)++;
        else if (since != 0 && has_changed_after(since, key))
            fails = true;
        else if (then.revision == 0)
            next[key] = then;
        else if (now.revision == 0 || !have_equal_values(then, now))
            next[key] = (struct state){last + 1, then.value, false};
    }
    return fails;
}

static unsigned undos_done, undos_failed;

static void random_undo(struct state *next)
{
    const struct metadata m = kv_store_metadata(s);
    const raft_index recent = m.store_revision - MIN(m.store_revision - m.compact_revision, random_below(12));
    struct undo u = {
        .scope = UNDO_PREFIX, .revision = random_from(m.compact_revision, m.store_revision), .prefix = T("k/1")};
    uint64_t skipped = 0;
    bool fails = false;

    if (random_below(2) == 0 && recent >= MAX(m.first, 2))
        u = (struct undo){.scope = UNDO_REVISION, .revision = recent};
    else if (random_below(2) == 0)
        u = (struct undo){.scope = UNDO_PREFIX, .revision = u.revision, .seen = recent};
    fails = undo_in_model(&u, next, &skipped);
    if (fails)
        memcpy(next, model[last], sizeof model[last]);
    undo(u);
    ck_assert_int_eq(result.outcome, fails ? COMMAND_FAILED_CONDITION : COMMAND_DONE);
    ck_assert_uint_eq(result.skipped, fails ? 0 : skipped);
    *(fails ? &undos_failed : &undos_done) += 1;
}

static void random_entry(void)
{
    struct state *next = model[last + 1];
    const struct metadata m = kv_store_metadata(s);
    const unsigned choice = random_below(200);

    memcpy(next, model[last], sizeof model[last]);
    envelope.history_limit = random_below(600) == 0 ? m.kept.bytes + 200 : UINT64_MAX;
    if (choice < 150)
        random_set(next);
    else if (choice < 175)
        random_deletion(next);
    else if (choice < 199)
        random_undo(next);
    else
        raise_compact_revision(random_from(m.compact_revision, m.store_revision + 1));
}

/* Replaces the store by a new one that has loaded its snapshot. */
static void go_through_snapshot(void)
{
    static const atomic_bool never;
    struct kv_position position;
    struct dump_id id;

    commit();
    ck_assert_int_eq(kv_store_dump(s, CLUSTER, temp_path("fresh"), temp_path("dump"), &never, &id), 0);
    kv_store_close(s);
    ck_assert_str_eq(fault_of("kv"), "");
    ck_assert_int_eq(kv_store_remove(temp_path("kv")), 0);
    s = open_store("kv");
    ck_assert_int_eq(kv_store_load(s, CLUSTER, temp_path("dump"), &never), 0);
    ck_assert_int_eq(kv_store_position(s, &position), 0);
    ck_assert_uint_eq(position.hash, hash);
}

static void restart(void)
{
    commit();
    kv_store_close(s);
    s = open_store("kv");
}

static void run_random(uint32_t seed, bool with_snapshots)
{
    random_seed(seed);
    memset(model, 0, sizeof model);
    while (last < ENTRIES) {
        random_entry();
        if (random_below(10) == 0)
            compare_with_model();
        if (random_below(200) == 0)
            restart();
        if (last % 400 == 0 && with_snapshots)
            go_through_snapshot();
    }
}

START_TEST(the_history_agrees_with_the_model)
{
    for (uint32_t seed = 1; seed <= 3; seed++) {
        uint64_t hash_with_snapshots = 0;

        run_random(seed, true);
        hash_with_snapshots = hash;
        teardown();
        setup();
        run_random(seed, false);
        ck_assert_uint_eq(hash, hash_with_snapshots);
        teardown();
        setup();
    }
    ck_assert_uint_gt(undos_done, 100);
    ck_assert_uint_gt(undos_failed, 20);
}
END_TEST

/* ---- the compact revision ---- */

START_TEST(a_new_cluster_has_its_history_from_revision_1)
{
    const struct metadata m = kv_store_metadata(s);

    ck_assert(metadata_can_read(&m, 1) && metadata_can_follow(&m, 0));
    set("a", "1");
    ck_assert_str_eq(keys_at(1), "");
}
END_TEST

START_TEST(the_history_begins_after_the_last_change_before_the_format_upgrade)
{
    struct metadata m;

    teardown();
    temp_make();
    begin_store(FORMAT_ATTRIBUTES);
    apply_entry(set_at(++last, 1, "a", "old", 3));
    set("a", "with an envelope"); /* comes too early */
    ck_assert_int_eq(result.outcome, COMMAND_FAILED_CONDITION);
    apply((struct command){.op = COMMAND_FORMAT, .format = FORMAT_HISTORY});
    m = kv_store_metadata(s);
    ck_assert(m.compact_revision == 3 && m.store_revision == 5 && m.compact_time_ms == time_of(5));
    ck_assert(metadata_can_follow(&m, 3) && !metadata_can_follow(&m, 2));

    apply_entry(set_at(++last, 1, "a", "new", 3)); /* was made before the format upgrade */
    ck_assert_str_eq(keys_at(3), "a=old ");
    ck_assert_uint_eq(kv_store_metadata(s).changed_ms, time_of(5));
}
END_TEST

static enum command_outcome compact(raft_index compact_revision)
{
    apply((struct command){.op = COMMAND_COMPACT, .compact_revision = compact_revision});
    return result.outcome;
}

START_TEST(a_compaction_fails_only_at_or_below_an_earlier_one)
{
    const raft_index one = set("a", "1"), two = set("a", "2"), three = set("a", "3");

    raise_compact_revision(two);
    ck_assert_int_eq(compact(one), COMMAND_DONE);
    ck_assert_uint_eq(kv_store_metadata(s).compact_revision, two);
    ck_assert(compact(one) == COMMAND_ABSENT && result.absent == COMMAND_PAST_REVISION);
    ck_assert(compact(three + 1) == COMMAND_ABSENT && result.absent == COMMAND_FUTURE_REVISION);
    ck_assert_int_eq(compact(three), COMMAND_DONE);
    ck_assert_uint_eq(result.store_revision, three);
    /* The compact revision's own changes. */
    undo((struct undo){.scope = UNDO_REVISION, .revision = three});
    ck_assert_str_eq(keys_at(last), "a=2 ");
}
END_TEST

START_TEST(an_entry_without_room_keeps_no_history)
{
    raft_index deletion = 0;
    struct metadata m;

    set("a", "1");
    set("b", "1");
    set("c", "1");
    envelope.history_limit = kv_store_metadata(s).kept.bytes + 200; /* for one of the two */
    deletion = erase_range("a", "c");
    m = kv_store_metadata(s);
    ck_assert(result.deleted == 2 && m.compact_revision == deletion && m.kept.bytes == 0);
    ck_assert(!metadata_can_follow(&m, deletion - 1));
    undo((struct undo){.scope = UNDO_REVISION, .revision = deletion});
    ck_assert(result.outcome == COMMAND_ABSENT && result.absent == COMMAND_PAST_REVISION);

    /* So that a watch can begin at the store's revision, the compact revision command makes an
     * empty one. */
    raise_compact_revision(deletion);
    ck_assert_uint_eq(result.store_revision, last);
    ck_assert_uint_eq(kv_store_metadata(s).compact_revision, deletion);
    raise_compact_revision(deletion);
    ck_assert_uint_lt(result.store_revision, last);
    ck_assert_str_eq(keys_at(deletion), "c=1 ");
}
END_TEST

START_TEST(a_restore_is_the_compact_revision)
{
    const raft_index begin = (set("a", "1"), apply((struct command){.op = COMMAND_RESTORE_BEGIN}));
    const raft_index end = apply((struct command){.op = COMMAND_RESTORE_END, .restore_begin = begin});
    const struct metadata m = kv_store_metadata(s);

    ck_assert(m.compact_revision == end && m.compact_time_ms == time_of(end) && m.kept.bytes == 0);
    ck_assert(metadata_can_follow(&m, end) && !metadata_can_follow(&m, end - 1));
}
END_TEST

static raft_index found(enum err (*find)(struct kv_read_txn *, uint64_t, raft_index *), uint64_t argument)
{
    struct kv_read_txn *t = read_txn();
    raft_index revision = 0;
    enum err err = find(t, argument, &revision);

    kv_read_txn_close(t);
    ck_assert(err == 0 || err == ERR_NOT_FOUND);
    return revision;
}

#define MINUTE_MS UINT64_C(60000)
#define HOUR_MS   (60 * MINUTE_MS)

static enum err revision_at(struct kv_read_txn *t, uint64_t time_ms, raft_index *out)
{
    return kv_history_revision_at(t, NULL, time_ms, out);
}

/* The clock shows an hour later. */
static enum err compact_revision_for_time(struct kv_read_txn *t, uint64_t time_ms, raft_index *out)
{
    return kv_history_compact_revision_for_age(t, (struct history_age){.now_ms = time_ms + HOUR_MS, .max_ms = HOUR_MS},
                                               out);
}

START_TEST(times_and_sizes_lead_to_revisions)
{
    const raft_index one = set("a", "1"), two = set("a", "2"), gap = erase("absent"), four = set("a", "4");
    struct kv_read_txn *t = read_txn();
    struct history_revision described;

    ck_assert_int_eq(kv_history_describe(t, gap, &described), 0);
    kv_read_txn_close(t);
    ck_assert(described.revision == two && described.changes == 1 && described.time_ms == time_of(two));

    ck_assert_uint_eq(found(revision_at, time_of(one) - 1), 1);
    ck_assert_uint_eq(found(revision_at, time_of(two) - 1), one);
    ck_assert_uint_eq(found(revision_at, time_of(gap)), two);
    ck_assert_uint_eq(found(revision_at, UINT64_MAX), four);

    ck_assert_uint_eq(found(compact_revision_for_time, time_of(one) - 1), 1);
    ck_assert_uint_eq(found(compact_revision_for_time, time_of(one)), one);
    ck_assert_uint_eq(found(compact_revision_for_time, time_of(two)), gap);
    ck_assert_uint_eq(found(compact_revision_for_time, time_of(four)), four + 1);

    ck_assert_uint_eq(found(kv_history_compact_revision_for_size, kv_store_metadata(s).kept.bytes), 1);
    ck_assert_uint_eq(found(kv_history_compact_revision_for_size, 2 * described.bytes), two);
    ck_assert_uint_eq(found(kv_history_compact_revision_for_size, 2 * described.bytes - 1), gap);
    ck_assert_uint_eq(found(kv_history_compact_revision_for_size, 0), four + 1);

    raise_compact_revision(gap);
    ck_assert_uint_eq(found(revision_at, time_of(two)), gap);
    ck_assert_uint_eq(found(revision_at, time_of(two) - 1), 0);
    raise_compact_revision(four + 1);
    ck_assert_uint_eq(kv_store_metadata(s).compact_time_ms, time_of(four));
}
END_TEST

START_TEST(times_ascend_unless_a_clock_was_wrong)
{
    const uint64_t right = time_of(set("a", "1"));

    envelope.origin.time_ms = right - 500;
    set("a", "2");
    ck_assert_uint_eq(kv_store_metadata(s).changed_ms, right);
    envelope.origin.time_ms = 2 * right;
    set("a", "3");
    envelope.origin.time_ms = right + 1;
    set("a", "4");
    ck_assert_uint_eq(kv_store_metadata(s).changed_ms, right + 1);
}
END_TEST

static uint64_t clock_at(unsigned hour, unsigned minute)
{
    return time_of(0) + hour * HOUR_MS + minute * MINUTE_MS;
}

static raft_index set_when(unsigned hour, unsigned minute)
{
    envelope.origin.time_ms = clock_at(hour, minute);
    return set("a", "value");
}

/* Wherever the wrong revisions lie among the others, as a binary search would meet them. */
START_TEST(a_clock_that_was_ahead_hides_no_later_change)
{
    const raft_index before = set_when(10, 0);

    for (unsigned i = 0; i < 4; i++)
        set_when(12, 1 + i);
    const raft_index after = set_when(10, 6);
    ck_assert_uint_eq(found(revision_at, clock_at(10, 0)), before);
    ck_assert_uint_eq(found(revision_at, clock_at(10, 7)), after);
    ck_assert_uint_eq(found(revision_at, clock_at(12, 2)), after);

    /* The next change comes just when the wrong times have come true. */
    const raft_index much_later = set_when(12, 5);
    ck_assert_uint_eq(found(revision_at, clock_at(11, 0)), after);
    ck_assert_uint_eq(found(revision_at, clock_at(12, 5)), much_later);

    raise_compact_revision(after - 1);
    ck_assert_uint_eq(found(revision_at, clock_at(10, 7)), after);
    ck_assert_uint_eq(found(revision_at, clock_at(10, 5)), 0);
}
END_TEST

START_TEST(a_clock_that_was_behind_brings_no_change_forward)
{
    const raft_index one = set_when(12, 0), two = set_when(12, 1);

    set_when(10, 2);
    const raft_index behind = set_when(10, 3), right = set_when(12, 4);
    ck_assert_uint_eq(found(revision_at, clock_at(12, 0)), one);
    ck_assert_uint_eq(found(revision_at, clock_at(12, 3)), behind);
    ck_assert_uint_eq(found(revision_at, clock_at(12, 4)), right);

    ck_assert_uint_eq(found(compact_revision_for_time, clock_at(11, 5)), 1);
    ck_assert_uint_eq(found(compact_revision_for_time, clock_at(12, 0)), two - 1);
}
END_TEST

START_TEST(a_time_that_is_far_ahead_keeps_no_change_for_ever)
{
    set_when(10, 0);
    set_when(100000, 0);
    const raft_index old = set_when(10, 1);

    set_when(11, 0);
    ck_assert_uint_eq(found(compact_revision_for_time, clock_at(10, 30)), old);
}
END_TEST

static void set_as(const char *user, const char *key, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        envelope.origin.user = view_of_text(user);
        set(key, "value");
    }
}

START_TEST(the_user_and_prefix_with_the_most_bytes_have_filled_the_history)
{
    struct history_top_writer top_writer;

    set_as("web", "app/a", 20);
    set_as("cron", "jobs/nightly/a", 25);
    set_as("cron", "jobs/nightly/b", 25);
    set_as("cron", "jobs/weekly/a", 10);
    set_as("dns", "jobs/weekly/a", 20);
    struct kv_read_txn *t = read_txn();
    ck_assert_int_eq(kv_history_find_top_writer(t, &top_writer), 0);
    kv_read_txn_close(t);
    ck_assert(view_equal(history_name_view(&top_writer.user), view_of_text("cron")));
    ck_assert(view_equal(history_name_view(&top_writer.prefix), view_of_text("jobs/nightly/")));
    ck_assert(top_writer.percent >= 47 && top_writer.percent <= 54);
}
END_TEST

/* ---- transactions and undo ---- */

START_TEST(a_transaction_reads_the_past_beside_its_own_writes)
{
    const raft_index one = set("a", "1"), two = set("a", "2");
    struct view items;
    struct txn_item item;

    bytes_reset(&scratch);
    txn_append(&scratch, &(struct txn_step){.kind = TXN_PUT, .key = T("a"), .value = T("3")});
    for (raft_index revision = one; revision <= two; revision++)
        txn_append(&scratch,
                   &(struct txn_step){.kind = TXN_READ, .key = T("a"), .store_revision = revision, .limit = 1});
    apply((struct command){.op = COMMAND_TXN, .value = bytes_view(&scratch)});
    items = bytes_view(&output);
    for (raft_index revision = one; revision <= two; revision++) {
        ck_assert(txn_output_take(&items, &item) && item.record.revision == revision);
        ck_assert(txn_output_take(&items, &item) && item.count == 1);
    }
    raise_compact_revision(two);
    run_step((struct txn_step){.kind = TXN_READ, .key = T("a"), .store_revision = one});
    ck_assert(result.outcome == COMMAND_ABSENT && result.absent == COMMAND_PAST_REVISION);
}
END_TEST

/* The cursor has a copy of the key, which grows by a byte when it moves on. */
START_TEST(a_single_key_of_any_size_is_read_with_its_name)
{
    static char key[COMMAND_KEY_MAX + 1];

    for (size_t size = 1; size <= COMMAND_KEY_MAX; size++) {
        struct kv_read_txn *t = NULL;
        struct kv_past *past = NULL;
        struct record r;

        key[size - 1] = 'k';
        set(key, "v");
        t = read_txn();
        past = kv_past_new(kv_read_txn_tables(t, NULL), last, (struct key_span){.key = view_of(key, size)});
        ck_assert_int_eq(kv_past_next(past, &r), 0);
        ck_assert_msg(view_equal(r.key, view_of(key, size)), "the key of %zu bytes differs", size);
        kv_past_close(past);
        kv_read_txn_close(t);
        erase(key);
    }
}
END_TEST

/* ---- the old value of a single key ---- */

#define OTHER_CHANGES 20000u

/* Returns the revision of the key's record as of `revision`, or 0. Sets *rows to the work. */
static raft_index key_at(const char *key, raft_index revision, uint64_t *rows)
{
    struct kv_read_txn *t = read_txn();
    struct budget budget = budget_unlimited();
    struct kv_past *past = kv_past_new(kv_read_txn_tables(t, &budget), revision, (struct key_span){.key = T(key)});
    struct record r;
    const enum err err = kv_past_next(past, &r);

    ck_assert(err == 0 || err == ERR_NOT_FOUND);
    kv_past_close(past);
    kv_read_txn_close(t);
    *rows = budget.work / KV_ROW_WORK;
    return err == 0 ? r.revision : 0;
}

/* Each key is set before the revision that is read, and then changes as its row says. */
static const struct {
    const char *key;
    unsigned first, period; /* among the other changes */
    unsigned erased_at;     /* 0: never */
    uint64_t rows_max;
} old_keys[] = {
    {"changed once, at the end", OTHER_CHANGES - 1, OTHER_CHANGES, 0, 300},
    {"changed often, but late", OTHER_CHANGES - 20, 1, 0, 1000},
    {"changed often", 100, 100, 0, 120},
    {"changed regularly", 2000, 100, 0, 2040},
    {"deleted and created again", OTHER_CHANGES - 1, OTHER_CHANGES, 5000, 5200},
    {"deleted", OTHER_CHANGES, OTHER_CHANGES, 5000, 5200},
};

static void change_old_keys(void)
{
    for (unsigned i = 1; i < OTHER_CHANGES; i++) {
        set("other", "");
        for (unsigned k = 0; k < countof(old_keys); k++) {
            if (i == old_keys[k].erased_at)
                erase(old_keys[k].key);
            if (i >= old_keys[k].first && (i - old_keys[k].first) % old_keys[k].period == 0)
                set(old_keys[k].key, "new");
        }
    }
}

START_TEST(an_old_value_is_found_by_the_shorter_way)
{
    raft_index revisions[countof(old_keys)], then = 0;
    uint64_t rows = 0;

    for (unsigned k = 0; k < countof(old_keys); k++)
        revisions[k] = set(old_keys[k].key, "old");
    then = last;
    change_old_keys();
    set("created later", "new");
    for (unsigned k = 0; k < countof(old_keys); k++) {
        ck_assert_uint_eq(key_at(old_keys[k].key, then, &rows), revisions[k]);
        ck_assert_msg(rows <= old_keys[k].rows_max, "%s: %llu rows", old_keys[k].key, (unsigned long long)rows);
    }
    ck_assert_uint_eq(key_at("created later", then, &rows), 0);
}
END_TEST

/* Sets 100 keys in one revision. Their order is rotated by `shift`. */
static raft_index set_batch(unsigned shift)
{
    bytes_reset(&scratch);
    for (unsigned i = 0; i < 100; i++) {
        char key[16];

        snprintf(key, sizeof key, "batch %u", (i + shift) % 100);
        txn_append(&scratch, &(struct txn_step){.kind = TXN_PUT, .key = T(key)});
    }
    return apply((struct command){.op = COMMAND_TXN, .value = bytes_view(&scratch)});
}

START_TEST(an_old_value_is_found_through_large_revisions)
{
    const bool keeps_order = _i == 0;
    const raft_index then = set_batch(0);
    uint64_t rows = 0;

    for (unsigned i = 0; i < OTHER_CHANGES; i++)
        set("other", "");
    for (unsigned i = 0; i < 20; i++)
        set_batch(keeps_order ? 0 : 7 * i);
    ck_assert_uint_eq(key_at("batch 90", then, &rows), then);
    ck_assert_uint_lt(rows, keeps_order ? 1500 : OTHER_CHANGES / 2);
}
END_TEST

/* Expects the newest change of the key up to `until`, and returns the work as a number of rows. */
static uint64_t expect_last_change(const char *key, raft_index until, const char *value)
{
    const struct history_query q = {
        .keys.key = T(key), .end = {until + 1, 0}, .newest_first = true, .with_values = true};
    struct kv_read_txn *t = read_txn();
    struct budget budget = budget_unlimited();
    struct kv_replay *replay = kv_replay_open(t, &budget, &q);
    struct history_change change;

    ck_assert_int_eq(kv_replay_next(replay, &change), 0);
    ck_assert(view_equal(change.record.value, T(value)));
    kv_replay_close(replay);
    kv_read_txn_close(t);
    return budget.work / KV_ROW_WORK;
}

static raft_index change_others(void)
{
    for (unsigned i = 0; i < OTHER_CHANGES / 4; i++)
        set("other", "");
    return last;
}

START_TEST(the_changes_of_a_key_are_found_without_a_scan)
{
    raft_index between = 0;

    change_others();
    set("key", "first");
    between = change_others();
    change_others();
    set("key", "second");
    change_others();
    ck_assert_uint_lt(expect_last_change("key", last, "second"), 30);
    ck_assert_uint_lt(expect_last_change("key", between, "first"), 600);
}
END_TEST

START_TEST(an_undo_beyond_its_bound_changes_nothing)
{
    struct undo u = {.scope = UNDO_REVISION, .revision = (set("a", "1"), set("b", "1"), erase_range("a", "c"))};
    struct kv_read_txn *t = read_txn();
    struct undo_plan plan;

    ck_assert_int_eq(kv_history_plan_undo(t, NULL, &u, UNDO_SKIPS_TTLS, NULL, NULL, NULL, &plan), 0);
    kv_read_txn_close(t);
    ck_assert_uint_eq(plan.keys[UNDO_RESTORE], 2);
    u.bytes_max = plan.bytes - 1;
    apply((struct command){.op = COMMAND_UNDO, .undo = u});
    ck_assert(result.outcome == COMMAND_ABSENT && result.absent == COMMAND_NO_SPACE);
    ck_assert_uint_eq(result.store_revision, u.revision);
    u.bytes_max++;
    apply((struct command){.op = COMMAND_UNDO, .undo = u});
    ck_assert_str_eq(keys_at(last), "a=1 b=1 ");
}
END_TEST

/* ---- many keys ---- */

static uint32_t scattered(uint32_t i)
{
    return i * 2654435761u;
}

/* In one entry; their order has nothing to do with that of the entries. */
static void set_many(uint32_t begin, uint32_t end, const char *value)
{
    bytes_reset(&scratch);
    for (uint32_t i = begin; i < end; i++) {
        char key[64];

        snprintf(key, sizeof key, "many/a-key-of-some-length/%08x", scattered(i));
        command_part_append(&scratch, &(struct record){.key = T(key), .value = T(value)});
    }
    apply((struct command){.op = COMMAND_SET_MANY, .value = bytes_view(&scratch)});
}

static uint64_t count_at(struct kv_store *store, raft_index revision, const char *value)
{
    struct kv_read_txn *t = NULL;
    struct kv_past *past = NULL;
    struct record r;
    uint64_t count = 0;
    char before[64] = "";

    ck_assert_int_eq(kv_read_txn_open(store, &t), 0);
    past = kv_past_new(kv_read_txn_tables(t, NULL), revision, KEY_SPAN_ALL);
    /* An assertion for each key would take longer than the test. */
    while (kv_past_next(past, &r) == 0 && view_compare(T(before), r.key) < 0 && view_equal(r.value, T(value))) {
        snprintf(before, sizeof before, "%.*s", (int)r.key.size, (const char *)r.key.data);
        count++;
    }
    kv_past_close(past);
    kv_read_txn_close(t);
    return count;
}

/* They are more than a cursor holds at a time, and than a commit deletes. */
START_TEST(many_changes_are_read_undone_and_deleted_in_pieces)
{
    const uint32_t keys = 40000;
    raft_index old = 0;
    unsigned commits = 0;

    set_many(0, keys, "old");
    old = last;
    set_many(keys / 2, keys + 1000, "new");
    erase_range("many/a-key-of-some-length/8", "many0");
    commit();
    ck_assert_uint_eq(count_at(s, old, "old"), keys);
    undo((struct undo){.scope = UNDO_PREFIX, .revision = old, .prefix = T("many/")});
    ck_assert_uint_lt(kv_store_readable(s), last); /* so many keys are not kept in memory */
    commit();
    ck_assert_uint_eq(count_at(s, last, "old"), keys);

    ck_assert_uint_gt(kv_store_history_used(s), kv_store_metadata(s).kept.bytes / 2);
    raise_compact_revision(last + 1);
    for (commit(); kv_store_needs_trim(s) && commits < 100; commits++)
        restart();
    ck_assert_uint_ge(commits, 2);
    commit();
    ck_assert_uint_eq(kv_store_history_used(s), 0);
}
END_TEST

/* ---- power cuts ---- */

#define CUT_KEYS 3000u
static uint64_t hashes[40];
static unsigned cuts;

static void look_after_power_cut(void)
{
    struct kv_position position;
    struct kv_store *cut = NULL;

    if (random_below(8) != 0)
        return;
    crash_disk_make(temp_path("cut"));
    cut = open_store("cut");
    ck_assert_int_eq(kv_store_position(cut, &position), 0);
    ck_assert_uint_eq(position.hash, hashes[position.applied.index]);
    /* Revision 3 has all keys, and after it each deletion is followed by its undo and a compact
     * revision. */
    ck_assert_uint_eq(count_at(cut, position.metadata.compact_revision, "v"), CUT_KEYS);
    kv_store_close(cut);
    ck_assert_str_eq(fault_of("cut"), "");
    cuts++;
}

static void note_and_commit(void)
{
    hashes[last] = hash;
    commit();
}

START_TEST(a_power_cut_during_an_undo_or_a_trim_leaves_a_whole_history)
{
    raft_index synced = 0;

    set_many(0, CUT_KEYS, "v");
    raise_compact_revision(last);
    note_and_commit();
    ck_assert_int_eq(kv_store_sync(s, &synced), 0);
    crash_disk_record(temp_path("kv"), look_after_power_cut);
    for (unsigned round = 0; round < 10; round++) {
        erase_range("many/", "many0");
        note_and_commit();
        undo((struct undo){.scope = UNDO_REVISION, .revision = last});
        note_and_commit();
        raise_compact_revision(last);
        note_and_commit();
    }
    crash_disk_stop();
    ck_assert_uint_gt(cuts, 20);
}
END_TEST

/* ---- corruption ---- */

/* Changes a byte in each place of the closed store's file that has this text. */
static void corrupt_data(const char *text)
{
    static char content[1 << 20];
    const int fd = open(temp_path("kv/data.mdb"), O_RDWR);
    const ssize_t size = pread(fd, content, sizeof content, 0);

    ck_assert_int_gt(size, 0);
    for (char *at = content; (at = memmem(at, (size_t)(content + size - at), text, strlen(text))) != NULL; at++)
        ck_assert_int_eq(pwrite(fd, "#", 1, at - content), 1);
    close(fd);
}

static void expect_corruption_is_found(const char *text)
{
    static const atomic_bool never;
    const raft_index old = set("a-key", "an old value");
    struct kv_history_pass pass = {};
    struct kv_read_txn *t = NULL;
    struct kv_past *past = NULL;
    struct dump_id id;
    struct record r;
    unsigned looked = 0;

    erase("a-key");
    commit();
    ck_assert_int_eq(kv_store_scrub_history(s, &pass, 10, 1000, &looked), ERR_NOT_FOUND);
    ck_assert_uint_eq(looked, 2);
    kv_store_close(s);
    corrupt_data(text);
    ck_assert_ptr_nonnull(strstr(fault_of("kv"), "its history is corrupt"));
    s = open_store("kv");

    pass = (struct kv_history_pass){};
    ck_assert_int_eq(kv_store_scrub_history(s, &pass, 10, 1000, &looked), ERR_CORRUPT);
    ck_assert_int_eq(kv_store_dump(s, CLUSTER, temp_path("fresh"), temp_path("dump"), &never, &id), ERR_CORRUPT);
    t = read_txn();
    past = kv_past_new(kv_read_txn_tables(t, NULL), old, KEY_SPAN_ALL);
    ck_assert_int_eq(kv_past_next(past, &r), ERR_CORRUPT);
    kv_past_close(past);
    kv_read_txn_close(t);
    raise_compact_revision(last + 1); /* after which the teardown finds no fault */
}

START_TEST(a_corrupt_row_is_found_and_can_be_dropped)
{
    expect_corruption_is_found("a-key");
}
END_TEST

START_TEST(a_corrupt_old_record_is_found_and_can_be_dropped)
{
    expect_corruption_is_found("an old value");
}
END_TEST

START_TEST(the_hash_covers_the_history_from_the_compact_revision_on)
{
    uint64_t with_history[2], without[2];

    for (unsigned i = 0; i < 2; i++) {
        set("a", i == 0 ? "one value" : "another");
        set("a", "the same");
        with_history[i] = hash;
        raise_compact_revision(last + 1);
        without[i] = hash;
        teardown();
        setup();
    }
    ck_assert_uint_ne(with_history[0], with_history[1]);
    ck_assert_uint_eq(without[0], without[1]);
}
END_TEST

/* A large transaction writes its pages out and frees them (store/lmdb/env_spill.c). The value that
 * is going into the history at that moment may be on such pages. */
START_TEST(a_value_outlasts_the_pages_that_it_is_read_from)
{
    enum { ROUNDS = 3, VALUES = 40 };
    static const uint8_t value[1 << 20];

    mallopt(M_PERTURB, 'x');
    for (unsigned round = 0; round < ROUNDS; round++) {
        for (unsigned i = 0; i < VALUES; i++) {
            const uint8_t key[] = {'k', (uint8_t)i};

            apply((struct command){
                .op = COMMAND_SET, .key = view_of(key, sizeof key), .value = view_of(value, sizeof value)});
        }
        erase_range("k", "l");
    }
    mallopt(M_PERTURB, 0);
    commit();
    kv_store_close(s);
    ck_assert_str_eq(fault_of("kv"), "");
    s = open_store("kv");
}
END_TEST

static void add(TCase *c)
{
    tcase_add_test(c, the_history_agrees_with_the_model);
    tcase_add_test(c, a_new_cluster_has_its_history_from_revision_1);
    tcase_add_test(c, the_history_begins_after_the_last_change_before_the_format_upgrade);
    tcase_add_test(c, a_compaction_fails_only_at_or_below_an_earlier_one);
    tcase_add_test(c, an_entry_without_room_keeps_no_history);
    tcase_add_test(c, a_restore_is_the_compact_revision);
    tcase_add_test(c, times_and_sizes_lead_to_revisions);
    tcase_add_test(c, times_ascend_unless_a_clock_was_wrong);
    tcase_add_test(c, a_clock_that_was_ahead_hides_no_later_change);
    tcase_add_test(c, a_clock_that_was_behind_brings_no_change_forward);
    tcase_add_test(c, a_time_that_is_far_ahead_keeps_no_change_for_ever);
    tcase_add_test(c, the_user_and_prefix_with_the_most_bytes_have_filled_the_history);
    tcase_add_test(c, a_transaction_reads_the_past_beside_its_own_writes);
    tcase_add_test(c, a_single_key_of_any_size_is_read_with_its_name);
    tcase_add_test(c, an_old_value_is_found_by_the_shorter_way);
    tcase_add_loop_test(c, an_old_value_is_found_through_large_revisions, 0, 2);
    tcase_add_test(c, the_changes_of_a_key_are_found_without_a_scan);
    tcase_add_test(c, an_undo_beyond_its_bound_changes_nothing);
    tcase_add_test(c, many_changes_are_read_undone_and_deleted_in_pieces);
    tcase_add_test(c, a_power_cut_during_an_undo_or_a_trim_leaves_a_whole_history);
    tcase_add_test(c, a_value_outlasts_the_pages_that_it_is_read_from);
    tcase_add_test(c, a_corrupt_row_is_found_and_can_be_dropped);
    tcase_add_test(c, a_corrupt_old_record_is_found_and_can_be_dropped);
    tcase_add_test(c, the_hash_covers_the_history_from_the_compact_revision_on);
}

int main(void)
{
    return run_tests("history", setup, teardown, add);
}

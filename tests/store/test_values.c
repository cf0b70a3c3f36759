/* Compressed and large values in the store: readers get them whole, and each large value exists
 * exactly as long as a key or the history needs it (kv_values.h). */
#include <stdio.h>

#include "../filler.h"
#include "store/disk/dump_file.h"
#include "store/kv/kv_private.h"
#include "store/kv/kv_range.h"
#include "store/kv/kv_salvage.h"
#include "store/verify.h"
#include "store_test.h"
#include "wire/command_compression.h"
#include "wire/reader.h"
#include "wire/txn.h"

#define KEYS       12u
#define ENTRIES    600u
#define CLUSTER    7u
#define LARGE      100000u
#define HOUR_MS    3600000u
#define NO_HISTORY 0u

/* A value is named by a number, which determines its kind and its bytes. */
enum kind { SMALL, COMPRESSED, RANDOM, LARGE_COMPRESSED, LARGE_RANDOM, KINDS };

static struct kv_store *store;
static raft_index last;
static uint64_t history_limit;
static unsigned values[ENTRIES + 1][KEYS]; /* after each entry; 0: the key is absent */
static unsigned last_value;

static struct view key_of(unsigned i)
{
    static char key[3000];

    memset(key, 'x', sizeof key);
    key[0] = (char)('a' + i);
    return view_of(key, i % 4 == 3 ? sizeof key : 4);
}

static unsigned new_value(enum kind kind)
{
    return ++last_value * KINDS + kind;
}

static struct view bytes_of(unsigned value)
{
    static const size_t sizes[] = {100, 5000, 5000, LARGE, LARGE};
    static uint8_t bytes[LARGE];
    const enum kind kind = value % KINDS;

    if (kind == COMPRESSED || kind == LARGE_COMPRESSED)
        fill_compressible(bytes, sizes[kind], value);
    else
        fill_incompressible(bytes, sizes[kind], value);
    return view_of(bytes, sizes[kind]);
}

/* ---- commands ---- */

static struct command_result apply(struct command c)
{
    bytes_auto_t compressed = {.limit = BYTES_NO_LIMIT};
    struct command_result result;

    ck_assert_uint_lt(last, ENTRIES);
    if (kv_store_metadata(store).format >= FORMAT_COMPRESSED)
        command_compress(&c, &compressed);
    c.has_envelope = true;
    c.envelope = (struct envelope){.history_limit = history_limit, .elapsed_ms = last + 1};
    struct entry *e = command_at(++last, 1, &c);
    ck_assert_int_eq(kv_store_apply(store, &e, 1, &result, NULL, NULL), 0);
    entry_unref(e);
    memcpy(values[last], values[last - 1], sizeof values[0]);
    return result;
}

static struct command_result apply_step(struct txn_step step)
{
    bytes_auto_t steps = {.limit = BYTES_NO_LIMIT};

    txn_append(&steps, &step);
    return apply((struct command){.op = COMMAND_TXN, .value = bytes_view(&steps)});
}

static void upgrade(unsigned format)
{
    apply((struct command){.op = COMMAND_FORMAT, .format = format, .hash_key = {1, 2}});
}

static void set(unsigned key, unsigned value, uint64_t ttl_ms)
{
    apply((struct command){.op = COMMAND_SET_TTL, .key = key_of(key), .value = bytes_of(value), .ttl_ms = ttl_ms});
    values[last][key] = value;
}

static void erase_from(unsigned first)
{
    apply_step((struct txn_step){.kind = TXN_DELETE, .key = key_of(first), .end = TXN_END_OF_KEYS});
    for (unsigned key = first; key < KEYS; key++)
        values[last][key] = 0;
}

static void undo_to(raft_index revision)
{
    const struct undo undo = {.scope = UNDO_PREFIX, .revision = revision, .bytes_max = UINT64_MAX};

    ck_assert_int_eq(apply((struct command){.op = COMMAND_UNDO, .undo = undo}).outcome, COMMAND_DONE);
    memcpy(values[last], values[revision], sizeof values[0]);
}

static void compact(raft_index revision)
{
    apply((struct command){.op = COMMAND_AUTO_COMPACT, .compact_revision = revision});
}

static void restore(unsigned key, unsigned value)
{
    bytes_auto_t part = {.limit = BYTES_NO_LIMIT};
    const raft_index begin = apply((struct command){.op = COMMAND_RESTORE_BEGIN}).restore_begin;

    command_part_append(&part, &(struct record){.key = key_of(key), .value = bytes_of(value)});
    apply((struct command){.op = COMMAND_RESTORE_PART, .restore_begin = begin, .value = bytes_view(&part)});
    apply((struct command){.op = COMMAND_RESTORE_END, .restore_begin = begin, .records = 1});
    memset(values[last], 0, sizeof values[0]);
    values[last][key] = value;
}

static void commit(void)
{
    ck_assert_int_eq(kv_store_commit(store), 0);
    for (unsigned i = 0; i < 100 && store->needs_trim; i++)
        ck_assert_int_eq(kv_store_commit(store), 0);
}

/* ---- checks ---- */

static uint64_t rows_of(unsigned table)
{
    struct kv_read_txn *t = NULL;
    uint64_t rows = 0;

    ck_assert_int_eq(kv_read_txn_open(store, &t), 0);
    ck_assert_int_eq(env_count(store->env, t->reader->txn, table, &rows), 0);
    kv_read_txn_close(t);
    return rows;
}

static void expect_keys_at(raft_index revision)
{
    struct kv_read_txn *t = NULL;
    struct kv_range *range = NULL;
    struct record r;

    ck_assert_int_eq(kv_read_txn_open(store, &t), 0);
    ck_assert_int_eq(
        kv_range_open(t, NULL, &(struct kv_range_query){.keys = KEY_SPAN_ALL, .revision = revision}, &range), 0);
    for (unsigned key = 0; key < KEYS; key++) {
        if (values[revision][key] == 0)
            continue;
        ck_assert_int_eq(kv_range_next(range, &r), 0);
        ck_assert(view_equal(r.key, key_of(key)));
        ck_assert(view_equal(r.value, bytes_of(values[revision][key])));
    }
    ck_assert_int_eq(kv_range_next(range, &r), ERR_NOT_FOUND);
    kv_range_close(range);
    kv_read_txn_close(t);
}

static enum err scrub_values(void)
{
    uint64_t after = 0;
    enum err err = 0;

    while (err == 0)
        err = kv_store_scrub_values(store, &after, 3);
    return err;
}

static enum err scrub_history(void)
{
    unsigned checked = 0;

    return kv_store_scrub_history(store, &(struct kv_history_pass){}, UINT32_MAX, UINT64_MAX, &checked);
}

static void ignore_error(void *, const char *)
{
}

static void open_store(const char *name)
{
    ck_assert_int_eq(kv_store_open(temp_path(name), 1u << 30, 1, &store, NULL), 0);
}

/* Closes the store, and opens it again. */
static unsigned errors_of_verify(const char *name)
{
    struct verify v = {.on_error = ignore_error};

    kv_store_close(store);
    verify_store(temp_path(name), &v, &(struct verify_store){});
    open_store(name);
    return v.errors;
}

static uint64_t hash_of_store(void)
{
    struct kv_position position;

    ck_assert_int_eq(kv_store_position(store, &position), 0);
    return position.hash;
}

static void setup(void)
{
    struct entry *config = config_at(1, 1, 1);

    temp_make();
    open_store("kv");
    ck_assert_int_eq(apply_and_commit(store, &config, 1, &(struct command_result){}), 0);
    entry_unref(config);
    last = 1;
    history_limit = UINT64_MAX;
    memset(values, 0, sizeof values);
    upgrade(FORMAT_QUEUED);
}

static void teardown(void)
{
    kv_store_close(store);
    temp_remove(temp_path(""));
}

/* ---- all commands together ---- */

static raft_index readable_revision(void)
{
    const struct metadata m = kv_store_metadata(store);

    return m.compact_revision + random_below((uint32_t)(m.store_revision - m.compact_revision) + 1);
}

static void apply_random_command(void)
{
    const unsigned key = random_below(KEYS), choice = random_below(100);

    history_limit = random_below(40) == 0 ? NO_HISTORY : UINT64_MAX;
    if (choice < 70)
        set(key, new_value(random_below(KINDS)), 0);
    else if (choice < 80)
        apply_step((struct txn_step){.kind = TXN_PUT, .key = key_of(key), .keeps_value = true});
    else if (choice < 86)
        erase_from(key);
    else if (choice < 93)
        undo_to(readable_revision());
    else if (choice < 99)
        compact(readable_revision());
    else
        restore(key, new_value(random_below(KINDS)));
}

static void reload_from_snapshot(void)
{
    const uint64_t hash = hash_of_store();
    struct dump_id id;

    ck_assert_int_eq(kv_store_dump(store, CLUSTER, temp_path("fresh"), temp_path("snapshot"), NULL, &id), 0);
    ck_assert_int_eq(kv_store_load(store, CLUSTER, temp_path("snapshot"), NULL), 0);
    ck_assert_uint_eq(hash_of_store(), hash);
}

START_TEST(values_stay_whole_and_owned_through_any_commands)
{
    random_seed((uint32_t)_i + 1);
    for (unsigned round = 0; round < 60; round++) {
        if (round == 5)
            upgrade(FORMAT_COMPRESSED);
        for (unsigned n = random_below(12); n > 0; n--)
            apply_random_command();
        commit();
        if (round % 16 == 15)
            reload_from_snapshot();
        if (round % 8 == 0)
            ck_assert_uint_eq(errors_of_verify("kv"), 0);
        expect_keys_at(kv_store_metadata(store).store_revision);
        expect_keys_at(readable_revision());
        ck_assert_int_eq(scrub_values(), ERR_NOT_FOUND);
        ck_assert_int_eq(scrub_history(), ERR_NOT_FOUND);
    }
    erase_from(0);
    compact(last + 1);
    commit();
    ck_assert_uint_eq(rows_of(VALUES) + rows_of(RETIRED_VALUES), 0);
    ck_assert_uint_eq(store->state.values.retired_bytes, 0);
}
END_TEST

/* ---- what is written ---- */

START_TEST(the_history_refers_to_a_large_value_and_counts_it_until_it_is_freed)
{
    upgrade(FORMAT_COMPRESSED);
    for (unsigned i = 0; i < 10; i++)
        set(0, new_value(LARGE_RANDOM), 0);
    commit();
    ck_assert_uint_lt(store->state.stream_end, 1000);
    ck_assert_uint_eq(rows_of(VALUES), 10);
    ck_assert_uint_gt(kv_store_history_used(store), 9 * LARGE);
    ck_assert_uint_lt(kv_store_used(store), 2 * LARGE);

    compact(last - 1); /* the changes of the compact revision keep their old records */
    commit();
    ck_assert_uint_eq(rows_of(VALUES), 3);
    ck_assert_uint_lt(kv_store_history_used(store), 3 * LARGE);
}
END_TEST

START_TEST(more_values_than_one_commit_frees_are_freed_after_a_restart)
{
    upgrade(FORMAT_COMPRESSED);
    for (unsigned i = 0; i < 2 * KV_TRIM_VALUES; i++)
        set(0, new_value(LARGE_COMPRESSED), 0);
    commit();
    compact(last + 1);
    ck_assert_int_eq(kv_store_commit(store), 0);
    ck_assert_uint_gt(rows_of(VALUES), 1);
    ck_assert_uint_eq(errors_of_verify("kv"), 0);
    commit();
    ck_assert_uint_eq(rows_of(VALUES), 1);
}
END_TEST

START_TEST(a_renewal_rewrites_no_large_value)
{
    upgrade(FORMAT_COMPRESSED);
    set(0, new_value(LARGE_COMPRESSED), HOUR_MS);
    commit();
    const uint64_t hash = hash_of_store();

    ck_assert_int_eq(apply((struct command){.op = COMMAND_RENEW, .key = key_of(0)}).outcome, COMMAND_DONE);
    ck_assert_uint_lt(store->open.bytes, 100);
    commit();
    ck_assert_uint_ne(hash_of_store(), hash);
    ck_assert_uint_eq(store->state.values.last_id, 1);
    ck_assert_uint_eq(rows_of(RETIRED_VALUES), 0);
    expect_keys_at(last - 1);
}
END_TEST

START_TEST(an_undo_leaves_a_value_that_differs_only_in_its_stored_form)
{
    const unsigned value = new_value(COMPRESSED);

    set(0, value, 0);
    const raft_index plain = last;
    upgrade(FORMAT_COMPRESSED);
    set(0, value, 0);
    undo_to(plain);
    ck_assert_uint_eq(kv_store_metadata(store).store_revision, last - 1);
    commit();
}
END_TEST

START_TEST(a_backup_has_plain_values_and_its_restore_compresses_them)
{
    struct dump_file *file = dump_file_new(temp_path("backup"));
    struct kv_position position;
    struct dump_id id;

    upgrade(FORMAT_COMPRESSED);
    for (unsigned key = 0; key < KEYS; key++)
        set(key, new_value(key % KINDS), 0);
    commit();
    const uint64_t records = store->state.records;
    ck_assert_int_eq(kv_store_position(store, &position), 0);
    ck_assert_int_eq(dump_file_create(file), 0);
    ck_assert_int_eq(kv_store_backup(store, CLUSTER, BACKUP_OF_KEYS, AUTH_MODE_UNKNOWN, file, NULL, &id), 0);
    ck_assert_uint_gt(id.size, 4 * LARGE);

    struct reader *backup = dump_file_reader(file);
    ck_assert(dump_read_header(backup));
    ck_assert_uint_eq(backup->header.metadata.format, FORMAT_HISTORY);
    metadata_restart(&position.metadata, last, 0);
    ck_assert_int_eq(kv_store_restore(store, backup, &position), 0);
    ck_assert_uint_eq(store->state.records, records);
    ck_assert_uint_eq(rows_of(VALUES), 4);
    expect_keys_at(last);
    reader_free(backup);
    dump_file_free(file);
}
END_TEST

/* ---- corruption ---- */

enum fault { FLIP_LAST_BYTE, DELETE_ROW };

struct corruption {
    unsigned table, row;
    enum fault fault;
    enum err of_read, of_values, of_history; /* the first is for key 0 */
    unsigned lost_keys;
    bool loses_history;
};

/* Key 0 has value number 2, and had number 1. Key 1 has number 3, and key 2 a compressed value. */
static const struct corruption corruptions[] = {
    {VALUES, 1, FLIP_LAST_BYTE, ERR_CORRUPT, ERR_NOT_FOUND, ERR_NOT_FOUND, 1, false},
    {VALUES, 1, DELETE_ROW, ERR_CORRUPT, ERR_NOT_FOUND, ERR_NOT_FOUND, 1, false},
    {VALUES, 0, FLIP_LAST_BYTE, 0, ERR_NOT_FOUND, ERR_CORRUPT, 0, true},
    {VALUES, 0, DELETE_ROW, 0, ERR_CORRUPT, ERR_CORRUPT, 0, true},
    {RETIRED_VALUES, 0, FLIP_LAST_BYTE, 0, ERR_CORRUPT, ERR_NOT_FOUND, 0, false},
    {RETIRED_VALUES, 0, DELETE_ROW, 0, ERR_CORRUPT, ERR_CORRUPT, 0, false},
    {TABLE_1, 0, FLIP_LAST_BYTE, ERR_CORRUPT, ERR_CORRUPT, ERR_NOT_FOUND, 1, false},
    {TABLE_1, 1, DELETE_ROW, 0, ERR_CORRUPT, ERR_NOT_FOUND, 1, false},
    {TABLE_1, 2, FLIP_LAST_BYTE, 0, ERR_NOT_FOUND, ERR_NOT_FOUND, 1, false},
};

static enum err write_fault(void *corruption, MDB_txn *txn)
{
    const struct corruption *c = corruption;
    bytes_auto_t copy = {.limit = BYTES_NO_LIMIT};
    MDB_cursor *cursor = NULL;
    MDB_val key, row;

    ck_assert_int_eq(mdb_cursor_open(txn, env_table(store->env, c->table), &cursor), 0);
    for (unsigned i = 0; i <= c->row; i++)
        ck_assert_int_eq(mdb_cursor_get(cursor, &key, &row, MDB_NEXT), 0);
    bytes_append(&copy, row.mv_data, row.mv_size);
    copy.data[copy.size - 1] ^= 1;
    row.mv_data = copy.data;
    if (c->fault == DELETE_ROW)
        ck_assert_int_eq(mdb_cursor_del(cursor, 0), 0);
    else
        ck_assert_int_eq(mdb_cursor_put(cursor, &key, &row, MDB_CURRENT), 0);
    mdb_cursor_close(cursor);
    return 0;
}

static void fill_and_corrupt(struct corruption c)
{
    upgrade(FORMAT_COMPRESSED);
    set(0, new_value(LARGE_COMPRESSED), 0);
    set(0, new_value(LARGE_COMPRESSED), 0);
    set(1, new_value(LARGE_RANDOM), 0);
    set(2, new_value(COMPRESSED), 0);
    commit();
    ck_assert_int_eq(env_write(store->env, write_fault, &c), 0);
}

static enum err get(unsigned key)
{
    bytes_auto_t value = {.limit = BYTES_NO_LIMIT};
    struct record r;
    const enum err err = kv_store_get(store, key_of(key), &value, &r, &(struct kv_as_of){});

    ck_assert(err != 0 || view_equal(r.value, bytes_of(values[last][key])));
    return err;
}

static void count_loss(void *counts, const struct kv_loss *loss)
{
    ((unsigned *)counts)[loss->kind]++;
}

START_TEST(corruption_is_found_and_a_salvage_keeps_the_rest)
{
    const struct corruption c = corruptions[_i];
    unsigned losses[KV_LOSS_HISTORY + 1] = {}, lost = 0;
    struct kv_salvage_counts counts;
    struct kv_salvage *salvage = NULL;
    struct kv_position position;

    fill_and_corrupt(c);
    ck_assert_int_eq(get(0), c.of_read);
    ck_assert_int_eq(scrub_values(), c.of_values);
    ck_assert_int_eq(scrub_history(), c.of_history);
    ck_assert_uint_gt(errors_of_verify("kv"), 0);

    kv_store_close(store);
    open_store("salvaged");
    ck_assert_int_eq(kv_salvage_open(temp_path("kv"), &salvage, &position, NULL), 0);
    ck_assert_int_eq(kv_salvage_copy(salvage, store, count_loss, losses, &counts), 0);
    kv_salvage_close(salvage);
    for (unsigned key = 0; key < 3; key++)
        lost += get(key) == ERR_NOT_FOUND;
    ck_assert_uint_eq(lost, c.lost_keys);
    ck_assert_uint_eq(losses[KV_LOSS_KEY] + losses[KV_LOSS_RANGE], c.lost_keys);
    ck_assert_uint_eq(losses[KV_LOSS_HISTORY], c.loses_history);
    ck_assert_uint_eq(errors_of_verify("salvaged"), 0);

    erase_from(0);
    compact(last + 1);
    commit();
    ck_assert_uint_eq(rows_of(VALUES), 0);
}
END_TEST

START_TEST(a_corrupt_value_can_be_replaced)
{
    fill_and_corrupt(corruptions[_i]);
    for (unsigned key = 0; key < 3; key++)
        set(key, new_value(LARGE_COMPRESSED), 0);
    commit();
    expect_keys_at(last);
}
END_TEST

static void add(TCase *t)
{
    tcase_add_loop_test(t, values_stay_whole_and_owned_through_any_commands, 0, 4);
    tcase_add_test(t, the_history_refers_to_a_large_value_and_counts_it_until_it_is_freed);
    tcase_add_test(t, more_values_than_one_commit_frees_are_freed_after_a_restart);
    tcase_add_test(t, a_renewal_rewrites_no_large_value);
    tcase_add_test(t, an_undo_leaves_a_value_that_differs_only_in_its_stored_form);
    tcase_add_test(t, a_backup_has_plain_values_and_its_restore_compresses_them);
    tcase_add_loop_test(t, corruption_is_found_and_a_salvage_keeps_the_rest, 0, countof(corruptions));
    tcase_add_loop_test(t, a_corrupt_value_can_be_replaced, 0, countof(corruptions));
}

int main(void)
{
    return run_tests("values", setup, teardown, add);
}

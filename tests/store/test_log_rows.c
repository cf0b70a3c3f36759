/* The rows of the log's table (log_row.h): from FORMAT_PACKED on, entries are stored back to back,
 * and the log behaves as it does with one entry in each row. */
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "store/disk/file.h"
#include "store/log/limits.h"
#include "store/log/log_state.h"
#include "store/log/log_table.h"
#include "store/verify.h"
#include "store_test.h"
#include "wire/metadata.h"

#define LOG_SIZE  (1ull << 30)
#define BATCH_MAX 256u
#define MODEL_MAX 40000u

static struct log_store *s;
static unsigned format; /* the cluster's */

/* The expected content of the log. */
static struct {
    struct raft_pos base;
    raft_index last;
    raft_term term;
    struct entry *entries[MODEL_MAX]; /* by index */
} model;

static void open_log(uint64_t max_size)
{
    struct why why = {};

    ck_assert_msg(log_store_open(temp_path("log"), max_size, &s, &why) == 0, "%s", why.text);
}

static void close_log(void)
{
    log_store_close(s);
    s = NULL;
}

/* Moves all entries from the journal to the table. */
static void reopen(void)
{
    close_log();
    open_log(LOG_SIZE);
}

static void setup(void)
{
    temp_make();
    memset(&model, 0, sizeof model);
    model.term = 1;
    format = FORMAT_PACKED;
    open_log(LOG_SIZE);
}

static void teardown(void)
{
    close_log();
    for (unsigned i = 0; i < MODEL_MAX; i++)
        entry_unref(model.entries[i]);
    temp_remove(temp_path(""));
}

static struct log_state state(void)
{
    struct log_state out;

    ck_assert_int_eq(log_store_state(s, &out), 0);
    return out;
}

/* Makes the entry `index` the last one of the model. Its value begins with "entry INDEX;". */
static void model_put(raft_index index, size_t value_size)
{
    static char value[2 * JOURNAL_RECORD_MAX];

    ck_assert(index < MODEL_MAX && value_size <= sizeof value);
    snprintf(value, sizeof value, "entry %" PRIu64 ";", index);
    entry_unref(model.entries[index]);
    model.entries[index] = set_at(index, model.term, "key", value, value_size);
    model.last = index;
}

/* Writes the model's entries from w.first on. */
static void write_model(struct log_write w)
{
    w.hard.term = model.term;
    w.last = model.last;
    w.entries = &model.entries[w.first];
    w.format = format;
    ck_assert_int_eq(log_store_write(s, &w), 0);

    const struct raft_pos base = state().base;

    if (base.index != model.base.index) {
        ck_assert(base.index > model.base.index && base.index < w.keep_from);
        model.base = entry_pos(model.entries[base.index]);
    }
}

static void append(unsigned count, size_t value_size)
{
    const raft_index first = model.last + 1;

    for (unsigned i = 0; i < count; i++)
        model_put(first + i, value_size);
    write_model((struct log_write){.first = first});
}

static void delete_before(raft_index index)
{
    write_model((struct log_write){.first = model.last + 1, .keep_from = index, .frees_space = true});
}

static enum err read_one(raft_index index)
{
    struct entry *e = NULL;
    unsigned count = 0;
    const enum err err = log_store_read(s, index, index, 1, 1, &e, &count);

    entry_unref(e);
    return err;
}

/* Reads the whole log in pieces of random sizes. */
static void expect_model(void)
{
    const struct log_state st = state();
    uint64_t bytes = 0, entries = 0;

    ck_assert(st.base.index == model.base.index && st.base.term == model.base.term);
    ck_assert_uint_eq(st.last, model.last);
    log_store_used(s, &bytes, &entries);
    ck_assert_uint_eq(entries, model.last - model.base.index);
    ck_assert_int_eq(read_one(model.base.index), ERR_NOT_FOUND);
    ck_assert_int_eq(read_one(model.last + 1), ERR_NOT_FOUND);
    for (raft_index next = model.base.index + 1; next <= model.last;) {
        const unsigned max_bytes = random_below(4 * LOG_ROW_BYTES), max_count = 1 + random_below(BATCH_MAX);
        struct entry *read[BATCH_MAX];
        unsigned count = 0;

        ck_assert_int_eq(log_store_read(s, next, UINT64_MAX, max_bytes, max_count, read, &count), 0);
        bytes = 0;
        for (unsigned i = 0; i < count; i++, next++) {
            const struct entry *e = model.entries[next];

            if (next > model.last || read[i]->size != e->size || memcmp(read[i]->bytes, e->bytes, e->size) != 0)
                ck_abort_msg("entry %" PRIu64 " differs", next);
            bytes += e->size;
        }
        ck_assert(count == 1 || (count > 1 && count <= max_count && bytes <= max_bytes));
        unref_all(read, count);
    }
}

static char reported[4096];

static void note(void *, const char *error)
{
    const size_t used = strlen(reported);

    snprintf(reported + used, sizeof reported - used, "%s\n", error);
}

/* Returns what raftd verify reports about the closed log. */
static const char *verify(void)
{
    struct verify_log log;

    reported[0] = '\0';
    verify_log(temp_path("log"), &(struct verify_store){.is_valid = false}, &(struct verify){.on_error = note}, &log);
    return reported;
}

/* Opens the closed log without log_store.c. */
static struct env *open_env(void)
{
    struct env_options options = log_env_options;
    struct env *e = NULL;

    options.map_size = LOG_SIZE;
    ck_assert_int_eq(env_open(temp_path("log"), &options, &e, NULL), 0);
    return e;
}

static uint64_t count_rows(void)
{
    struct env *e = open_env();
    struct env_reader *r = NULL;
    uint64_t rows = 0;

    ck_assert_int_eq(env_read_begin(e, &r), 0);
    ck_assert_int_eq(env_count(e, r->txn, ENTRIES, &rows), 0);
    env_read_end(e, r);
    env_close(e);
    return rows;
}

/* ---- a model ---- */

static size_t random_value_size(void)
{
    if (random_below(400) == 0)
        return random_below(2 * JOURNAL_RECORD_MAX);
    if (random_below(100) == 0)
        return LOG_ROW_BYTES - random_below(100);
    return random_below(random_below(2) == 0 ? 100 : 6000);
}

static void write_randomly(void)
{
    const uint32_t length = (uint32_t)(model.last - model.base.index), count = random_below(80);
    struct log_write w = {.first = model.last + 1, .paced = random_below(2), .frees_space = random_below(4) == 0};

    if (random_below(40) == 0) {
        model.base = (struct raft_pos){model.base.index + 1 + random_below(length + 50), ++model.term};
        model.last = model.base.index;
        w = (struct log_write){.reset = true, .base = model.base, .first = model.last + 1};
    } else if (count > 0 && length > 0 && random_below(4) == 0) {
        w.first = random_below(8) == 0 ? model.base.index + 1 : model.last - random_below(MIN(length, 100));
        model.term++;
    }
    if (!w.reset && random_below(4) == 0)
        w.keep_from = model.base.index + random_below(length + 10);
    for (unsigned i = 0; i < count; i++)
        model_put(w.first + i, random_value_size());
    write_model(w);
}

START_TEST(random_writes_equal_a_model_before_and_after_the_format_upgrade)
{
    random_seed((uint32_t)_i);
    for (unsigned step = 0; step < 300; step++) {
        format = step < 30 * (unsigned)_i ? FORMAT_PACKED - 1 : FORMAT_PACKED;
        write_randomly();
        if (random_below(8) == 0)
            ck_assert_int_eq(log_store_checkpoint(s), 0);
        if (random_below(8) == 0) {
            close_log();
            ck_assert_str_eq(verify(), "");
            open_log(LOG_SIZE);
        }
        expect_model();
    }
}
END_TEST

/* ---- when entries are packed ---- */

START_TEST(entries_take_little_more_than_their_size)
{
    static const size_t value_sizes[] = {10, 256, 1400, 2100, 4096, 9000};
    uint64_t used = 0, entries = 0;

    while (model.last < (2u << 20) / (value_sizes[_i] + 60))
        append(50, value_sizes[_i]);
    reopen();
    log_store_used(s, &used, &entries);
    ck_assert_uint_lt(used, entries * model.entries[1]->size / 8 * 9 + 8 * (uint64_t)sysconf(_SC_PAGESIZE));
}
END_TEST

/* The previous release must be able to open the log until the format upgrade. */
START_TEST(an_older_format_keeps_one_entry_in_each_row)
{
    struct env_options previous = log_env_options;
    struct env *e = NULL;

    format = FORMAT_PACKED - 1;
    append(100, 10);
    close_log();
    ck_assert_uint_eq(count_rows(), 100);
    previous.map_size = LOG_SIZE;
    previous.newest = format;
    previous.records = (const char *const[]){"base", "hard", "journal", NULL};
    ck_assert_int_eq(env_open(temp_path("log"), &previous, &e, NULL), 0);
    env_close(e);
}
END_TEST

START_TEST(the_format_upgrade_entry_begins_the_packing)
{
    format = FORMAT_PACKED - 1;
    append(100, 10);
    reopen();
    model.entries[++model.last] =
        command_at(101, 1, &(struct command){.op = COMMAND_FORMAT, .format = FORMAT_PACKED, .hash_key = {1, 2}});
    write_model((struct log_write){.first = 101});
    reopen();
    append(100, 10);
    close_log();
    ck_assert_uint_eq(count_rows(), 102);
}
END_TEST

/* ---- space ---- */

START_TEST(deleting_entries_frees_their_rows)
{
    uint64_t before = 0, after = 0, entries = 0;

    append(250, 4000);
    log_store_used(s, &before, &entries);
    delete_before(126);
    log_store_used(s, &after, &entries);
    ck_assert_uint_lt(after, before / 2 + 2 * (uint64_t)LOG_ROW_BYTES);
    delete_before(251);
    close_log();
    ck_assert_uint_eq(count_rows(), 0);
}
END_TEST

/* Appends the entries 2 .. 2 * half + 1 to the closed log, so that the pages of the two halves
 * alternate in the file. Returns the file's size. */
static uint64_t interleave_halves(raft_index half)
{
    struct env *e = open_env();
    MDB_txn *txn = NULL;
    uint64_t size = 0;

    ck_assert_int_eq(env_write_begin(e, &txn), 0);
    for (raft_index i = 0; i < 2 * half; i++) {
        raft_index index = 2 + i / 2 + i % 2 * half;

        model_put(index, e->page_size * 3 / 4);
        ck_assert_int_eq(mdb_put(txn, env_table(e, ENTRIES), &(MDB_val){sizeof index, &index},
                                 &(MDB_val){model.entries[index]->size, model.entries[index]->bytes}, 0),
                         0);
    }
    ck_assert_int_eq(env_write_end(e, txn, 0), 0);
    size = env_file_size(e);
    env_close(e);
    return size;
}

START_TEST(a_file_that_cannot_grow_uses_its_scattered_free_pages)
{
    const uint64_t page_size = MIN((uint64_t)sysconf(_SC_PAGESIZE), 32768);

    append(1, 10);
    close_log();
    open_log(interleave_halves(500) + 30 * page_size);
    delete_before(450);
    delete_before(502); /* LMDB reuses pages only after a further transaction */
    append(200, page_size * 3 / 4);
    reopen();
    expect_model();
}
END_TEST

/* ---- corruption ---- */

/* Flips a bit of the entry `index` in the closed log. */
static void corrupt_entry(raft_index index, size_t offset)
{
    static uint8_t data[8u << 20];
    const int size = file_load(temp_path("log/data.mdb"), data, sizeof data);
    uint8_t *found = NULL;

    ck_assert_int_gt(size, 0);
    found = memmem(data, (size_t)size, model.entries[index]->bytes, model.entries[index]->size);
    ck_assert_ptr_nonnull(found);
    found[offset] ^= 4;
    ck_assert_int_eq(file_save(temp_path("log/data.mdb"), data, (size_t)size), 0);
}

/* CATALOGUE A12. */
START_TEST(a_corrupt_entry_does_not_affect_the_others_in_its_row)
{
    static const size_t offsets[] = {ENTRY_AT_CHECKSUM, ENTRY_AT_TERM + 1, ENTRY_HEADER_SIZE + 50};

    append(20, 100);
    close_log();
    corrupt_entry(10, offsets[_i]);
    ck_assert_str_eq(verify(), "entry 10: its checksum is wrong\n");
    open_log(LOG_SIZE);
    for (raft_index i = 1; i <= 20; i++)
        ck_assert_int_eq(read_one(i), i == 10 ? ERR_CORRUPT : 0);
}
END_TEST

START_TEST(a_corrupt_size_affects_only_the_rest_of_its_row)
{
    append(20, 100);
    reopen();
    append(20, 100);
    close_log();
    corrupt_entry(10, ENTRY_AT_SIZE + (size_t)_i);
    ck_assert_ptr_nonnull(strstr(verify(), "entry 10: "));
    ck_assert_ptr_nonnull(strstr(verify(), "entries 11 to 20 cannot be found in their row"));
    open_log(LOG_SIZE);
    for (raft_index i = 1; i <= 40; i++)
        ck_assert_int_eq(read_one(i), i >= 10 && i <= 20 ? ERR_CORRUPT : 0);
}
END_TEST

/* A member that has lost acknowledged entries must not vote. */
START_TEST(a_lost_row_is_found_at_startup)
{
    raft_index key = 20 * (raft_index)_i;
    MDB_txn *txn = NULL;
    struct env *e = NULL;

    for (unsigned row = 0; row < 3; row++) {
        append(20, 100);
        reopen();
    }
    close_log();
    e = open_env();
    ck_assert_int_eq(env_write_begin(e, &txn), 0);
    ck_assert_int_eq(mdb_del(txn, env_table(e, ENTRIES), &(MDB_val){sizeof key, &key}, NULL), 0);
    ck_assert_int_eq(env_write_end(e, txn, 0), 0);
    env_close(e);
    ck_assert_int_eq(log_store_open(temp_path("log"), LOG_SIZE, &s, NULL), ERR_CORRUPT);
    ck_assert_ptr_nonnull(strstr(verify(), "it counts 59 entries"));
}
END_TEST

/* A reader may reach the table after the entry that it wants has been deleted. */
START_TEST(a_deleted_entry_is_not_mistaken_for_corruption)
{
    struct log_table table = {};
    struct log_state st = {};
    struct entry *e = NULL;
    unsigned count = 0;

    append(100, 4000);
    delete_before(50);
    close_log();
    ck_assert_int_eq(log_table_open(&table, temp_path("log"), LOG_SIZE, &st, NULL), 0);
    ck_assert_int_eq(log_table_read(&table, 1, 1, 1, 1, &e, &count), ERR_NOT_FOUND);
    env_close(table.env);
    log_state_clear(&st);
}
END_TEST

static void add(TCase *t)
{
    tcase_add_loop_test(t, random_writes_equal_a_model_before_and_after_the_format_upgrade, 0, 4);
    tcase_add_loop_test(t, entries_take_little_more_than_their_size, 0, 6);
    tcase_add_test(t, an_older_format_keeps_one_entry_in_each_row);
    tcase_add_test(t, the_format_upgrade_entry_begins_the_packing);
    tcase_add_test(t, deleting_entries_frees_their_rows);
    tcase_add_test(t, a_file_that_cannot_grow_uses_its_scattered_free_pages);
    tcase_add_loop_test(t, a_corrupt_entry_does_not_affect_the_others_in_its_row, 0, 3);
    tcase_add_loop_test(t, a_corrupt_size_affects_only_the_rest_of_its_row, 0, 4);
    tcase_add_loop_test(t, a_lost_row_is_found_at_startup, 1, 4);
    tcase_add_test(t, a_deleted_entry_is_not_mistaken_for_corruption);
}

int main(void)
{
    return run_tests("log_rows", setup, teardown, add);
}

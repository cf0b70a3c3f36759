/* Corruption of LMDB's own structures must not hide intact data [CATALOGUE A12]. */
#include <string.h>

#include "store/disk/file.h"
#include "store/lmdb/env.h"
#include "store/lmdb/library.h"
#include "store_test.h"

#define MAP_SIZE (1ull << 28)
#define LOG_FILE "log/data.mdb"

static uint8_t data[32u << 20];
static size_t size;

static void setup(void)
{
    struct log_store *log = NULL;
    struct kv_store *kv = NULL;
    struct entry *e = config_at(1, 1, 3);
    struct command_result result;
    const struct log_write w = {.hard = {.term = 1, .vote = 2}, .first = 1, .last = 1, .entries = &e};

    temp_make();
    ck_assert_int_eq(log_store_open(temp_path("log"), MAP_SIZE, &log, NULL), 0);
    ck_assert_int_eq(log_store_write(log, &w), 0);
    log_store_close(log);
    ck_assert_int_eq(kv_store_open(temp_path("kv"), MAP_SIZE, 1, &kv, NULL), 0);
    ck_assert_int_eq(apply_and_commit(kv, &e, 1, &result), 0);
    kv_store_close(kv);
    entry_unref(e);
}

static void teardown(void)
{
    temp_remove(temp_path(""));
}

static void load(const char *file)
{
    const int n = file_load(temp_path(file), data, sizeof data);

    ck_assert(n > 0 && (size_t)n < sizeof data);
    size = (size_t)n;
}

static void save(const char *file)
{
    ck_assert_int_eq(file_save(temp_path(file), data, size), 0);
}

/* Flips the lowest bit at `offset` from each occurrence of the name, including obsolete pages. */
static void flip_near(const char *file, const char *name, size_t offset)
{
    unsigned found = 0;

    load(file);
    for (uint8_t *at = data; (at = memmem(at, (size_t)(data + size - at), name, strlen(name))) != NULL; at++) {
        at[offset] ^= 1;
        found++;
    }
    ck_assert_uint_gt(found, 0);
    save(file);
}

static enum err open_log(void)
{
    struct log_store *log = NULL;
    const enum err err = log_store_open(temp_path("log"), MAP_SIZE, &log, NULL);

    log_store_close(log);
    return err;
}

START_TEST(a_corrupt_name_in_the_log_is_found)
{
    static const char *const names[] = {"journal", "hard", "base"};

    flip_near(LOG_FILE, names[_i], 3);
    ck_assert_int_eq(open_log(), ERR_CORRUPT);
}
END_TEST

START_TEST(a_corrupt_name_in_the_store_is_found)
{
    static const char *const names[] = {"position", "members"};
    struct kv_store *kv = NULL;

    flip_near("kv/data.mdb", names[_i], 3);
    ck_assert_int_eq(kv_store_open(temp_path("kv"), MAP_SIZE, 1, &kv, NULL), ERR_CORRUPT);
}
END_TEST

/* The entry continues the term of the base, so no other table refers to it. */
START_TEST(an_entry_count_that_became_zero_is_found)
{
    const size_t name_size = strlen("entries") + (library_page_header() == LMDB_1_0_PAGE_HEADER);
    const size_t count_offset = 32; /* in the record of a table */
    struct entry *e = noop_at(6, 1);
    const struct log_write w = {.hard.term = 1, .reset = true, .base = {5, 1}, .first = 6, .last = 6, .entries = &e};
    struct log_store *log = NULL;

    ck_assert_int_eq(log_store_open(temp_path("log"), MAP_SIZE, &log, NULL), 0);
    ck_assert_int_eq(log_store_write(log, &w), 0);
    log_store_close(log);
    entry_unref(e);
    flip_near(LOG_FILE, "entries", name_size + count_offset);
    ck_assert_int_eq(open_log(), ERR_CORRUPT);
}
END_TEST

START_TEST(a_corrupt_transaction_id_is_found)
{
    const size_t page_size_offset = 24;
    uint8_t *meta = data + library_page_header();
    uint32_t page_size = 0;

    ck_assert_int_eq(open_log(), 0);
    load(LOG_FILE);
    memcpy(&page_size, meta + page_size_offset, sizeof page_size);
    meta[(size_t)_i * page_size + LMDB_META_TXN_ID] ^= 16;
    save(LOG_FILE);
    ck_assert_int_eq(open_log(), ERR_CORRUPT);
}
END_TEST

static void add(TCase *t)
{
    tcase_add_loop_test(t, a_corrupt_name_in_the_log_is_found, 0, 3);
    tcase_add_loop_test(t, a_corrupt_name_in_the_store_is_found, 0, 2);
    tcase_add_test(t, an_entry_count_that_became_zero_is_found);
    tcase_add_loop_test(t, a_corrupt_transaction_id_is_found, 0, 2);
}

int main(void)
{
    return run_tests("hidden_data", setup, teardown, add);
}

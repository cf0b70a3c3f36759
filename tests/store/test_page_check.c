/* env_check_pages accepts whatever LMDB writes, and finds each flipped bit in the structure of a
 * page [CATALOGUE A12]. */
#include <endian.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "store/disk/file.h"
#include "store/lmdb/env.h"
#include "store/lmdb/library.h"
#include "store_test.h"

#define SKIPPED 77

/* Offsets in a page, in a node and in the record of a tree. */
enum { PAGE_TYPE = 10, PAGE_FREE_BEGIN = 12, PAGE_DATA = 16, META_FREE_LIST = 40, META_PAGE_SIZE = 40 };
enum { META_TXN_ID = PAGE_DATA + LMDB_META_TXN_ID };
enum { NODE_KEY = 8, NODE_VALUE = 16 };
enum { TREE_ROOT = 40 };

static struct env *env;
static int fd;
static uint8_t filler[1u << 20];

static void setup(void)
{
    const struct env_options options = {.kind = "pagetest",
                                        .map_size = 1u << 30,
                                        .flags = MDB_NOSYNC,
                                        .readers = 2,
                                        .table_count = 2,
                                        .tables = {{"table", MDB_INTEGERKEY, 0}, {"texts", 0, 0}}};

    temp_make();
    ck_assert_int_eq(env_open(temp_path("env"), &options, &env, NULL), 0);
    fd = open(temp_path("env/data.mdb"), O_RDWR);
    ck_assert_int_ge(fd, 0);
}

static void teardown(void)
{
    close(fd);
    env_close(env);
    temp_remove(temp_path(""));
}

static MDB_txn *begin(void)
{
    MDB_txn *txn = NULL;

    ck_assert_int_eq(env_write_begin(env, &txn), 0);
    return txn;
}

static void commit(MDB_txn *txn)
{
    struct why why = {};

    ck_assert_int_eq(env_write_end(env, txn, 0), 0);
    ck_assert_msg(env_check_pages(env, &why) == 0, "%s", why.text);
}

static void put(MDB_txn *txn, uint64_t key, size_t size)
{
    ck_assert_int_eq(mdb_put(txn, env_table(env, 0), &(MDB_val){sizeof key, &key}, &(MDB_val){size, filler}, 0), 0);
}

static void fill(unsigned count, size_t size)
{
    MDB_txn *txn = begin();

    for (unsigned i = 0; i < count; i++)
        put(txn, i, size);
    commit(txn);
}

static uint64_t read_u64(uint64_t at)
{
    uint64_t number = 0;

    ck_assert_int_eq(file_read(fd, at, &number, sizeof number), 0);
    return number;
}

static uint16_t read_u16(uint64_t at)
{
    uint16_t number = 0;

    ck_assert_int_eq(file_read(fd, at, &number, sizeof number), 0);
    return number;
}

/* These functions return offsets in the file. */

static uint64_t root_of(const char *name)
{
    MDB_txn *txn = begin();
    MDB_val key = env_val(view_of_text(name)), tree;
    MDB_dbi unnamed = 0;
    uint64_t root = 0;

    ck_assert_int_eq(mdb_dbi_open(txn, NULL, 0, &unnamed), 0);
    ck_assert_int_eq(mdb_get(txn, unnamed, &key, &tree), 0);
    memcpy(&root, (uint8_t *)tree.mv_data + TREE_ROOT, sizeof root);
    commit(txn);
    return root * env->page_size;
}

static uint64_t table_root(void)
{
    return root_of("table");
}

static uint64_t newest_meta(void)
{
    return read_u64(META_TXN_ID) > read_u64(env->page_size + META_TXN_ID) ? 0 : env->page_size;
}

static uint64_t free_list_root(void)
{
    return read_u64(newest_meta() + META_FREE_LIST + TREE_ROOT) * env->page_size;
}

static uint64_t first_node(uint64_t page)
{
    return page + read_u16(page + PAGE_DATA);
}

static void flip(uint64_t at, unsigned bit)
{
    uint8_t byte = 0;

    ck_assert_int_eq(file_read(fd, at, &byte, 1), 0);
    byte ^= (uint8_t)(1u << bit);
    ck_assert_int_eq(pwrite(fd, &byte, 1, (off_t)at), 1);
}

static void expect_flips_found(uint64_t at, unsigned size)
{
    for (unsigned bit = 0; bit < size * 8; bit++) {
        flip(at + bit / 8, bit % 8);
        ck_assert_msg(env_check_pages(env, NULL) == ERR_CORRUPT, "bit %u after offset %lu", bit, (unsigned long)at);
        flip(at + bit / 8, bit % 8);
    }
    ck_assert_int_eq(env_check_pages(env, NULL), 0);
}

static void expect_header_flips_found(uint64_t page)
{
    expect_flips_found(page, sizeof page);
    expect_flips_found(page + PAGE_TYPE, PAGE_DATA - PAGE_TYPE);
}

START_TEST(a_corrupt_leaf_is_found)
{
    fill(10, 100);
    const uint64_t page = table_root();

    expect_header_flips_found(page);
    expect_flips_found(page + PAGE_DATA, (unsigned)read_u16(page + PAGE_FREE_BEGIN) - PAGE_DATA);
    expect_flips_found(first_node(page), NODE_KEY);
}
END_TEST

START_TEST(a_corrupt_branch_is_found)
{
    fill(1000, 100);
    expect_header_flips_found(table_root());
    expect_flips_found(first_node(table_root()), NODE_KEY);
}
END_TEST

static uint64_t second_key(uint64_t page)
{
    return page + read_u16(page + PAGE_DATA + 2) + NODE_KEY;
}

/* The keys are consecutive, so any other separator hides one of them. */
START_TEST(a_corrupt_integer_separator_is_found)
{
    fill(_i == 0 ? 1000 : 40000, 100); /* two levels, and three */
    expect_flips_found(second_key(table_root()), sizeof(uint64_t));
}
END_TEST

START_TEST(a_corrupt_text_separator_is_found)
{
    MDB_txn *txn = begin();

    for (uint64_t i = 0; i < (_i == 0 ? 1000 : 40000); i++) {
        uint64_t key = htobe64(i);

        ck_assert_int_eq(mdb_put(txn, env_table(env, 1), &(MDB_val){sizeof key, &key}, &(MDB_val){100, filler}, 0), 0);
    }
    commit(txn);
    expect_flips_found(second_key(root_of("texts")), sizeof(uint64_t));
}
END_TEST

START_TEST(a_corrupt_overflow_page_is_found)
{
    fill(2, 100000);
    const uint64_t reference = first_node(table_root()) + NODE_VALUE;

    expect_flips_found(reference, sizeof reference);
    expect_header_flips_found(read_u64(reference) * env->page_size);
}
END_TEST

/* LMDB would overwrite a page that is in use. */
START_TEST(a_corrupt_free_list_is_found)
{
    fill(1000, 100);
    const uint64_t count = first_node(free_list_root()) + NODE_VALUE;

    expect_header_flips_found(free_list_root());
    expect_flips_found(count + 1, sizeof count - 2); /* a lower count only leaks pages */
    expect_flips_found(count + sizeof count, sizeof count);
}
END_TEST

/* If it were taken for a concurrent commit, the scrub of an idle store would retry forever. */
START_TEST(a_corrupt_transaction_id_is_found)
{
    uint64_t page = UINT64_MAX;

    for (int i = 0; i <= _i; i++)
        fill(10, 100);
    const uint64_t newest = newest_meta(), older = env->page_size - newest;

    expect_flips_found(newest + META_TXN_ID, sizeof(uint64_t));
    expect_flips_found(older + META_TXN_ID + 1, sizeof(uint64_t) - 1); /* LMDB ignores a lower ID */
    flip(older + META_TXN_ID, 7);
    ck_assert_int_eq(env_check_page_range(env, &(struct env_page_check){}, &page), ERR_CORRUPT);
    ck_assert_uint_eq(page, older / env->page_size);
}
END_TEST

/* A commit writes its meta page before it becomes visible to readers. */
START_TEST(a_commit_in_progress_does_not_stop_the_check)
{
    fill(10, 100);
    const uint64_t root = table_root(), newest = newest_meta(), next_id = read_u64(newest + META_TXN_ID) + 1;

    ck_assert_int_eq(file_write(fd, env->page_size - newest + META_TXN_ID, &next_id, sizeof next_id), 0);
    expect_header_flips_found(root);
}
END_TEST

static enum err check_range(uint64_t from, uint64_t to)
{
    uint64_t page = 0;

    return env_check_page_range(env, &(struct env_page_check){.begin = from, .end = to}, &page);
}

/* The obsolete value is intact, so only the free list shows that the reference is wrong. */
START_TEST(an_obsolete_value_is_found_in_the_range_of_its_leaf)
{
    fill(1, 100000);
    const uint64_t obsolete = read_u64(first_node(table_root()) + NODE_VALUE);

    fill(1, 100000);
    const uint64_t leaf = table_root();

    ck_assert_int_eq(file_write(fd, first_node(leaf) + NODE_VALUE, &obsolete, sizeof obsolete), 0);
    ck_assert_int_eq(check_range(0, leaf), 0);
    ck_assert_int_eq(check_range(leaf, leaf + 1), ERR_CORRUPT);
    ck_assert_int_eq(check_range(leaf + 1, UINT64_MAX), 0);
}
END_TEST

START_TEST(an_obsolete_leaf_is_found_in_any_range)
{
    fill(1000, 100);
    const uint64_t obsolete = read_u64(first_node(table_root()));

    fill(1, 100);
    ck_assert_int_eq(file_write(fd, first_node(table_root()), &obsolete, sizeof obsolete), 0);
    ck_assert_int_eq(check_range(0, 0), ERR_CORRUPT);
}
END_TEST

START_TEST(a_cancelled_check_has_no_result)
{
    const atomic_bool cancel = true;
    uint64_t page = 0;

    ck_assert_int_eq(env_check_page_range(env, &(struct env_page_check){.cancel = &cancel}, &page), ERR_AGAIN);
}
END_TEST

/* Keys of all sizes, many of which are prefixes of others. */
static void change_text(MDB_txn *txn, uint64_t number)
{
    uint8_t text[ENV_KEY_MAX];
    MDB_val key = {1 + number * 37 % ENV_KEY_MAX, text};

    memset(text, (int)(number % 3 * 127), sizeof text);
    text[number % key.mv_size] = (uint8_t)(number / 7);
    if (random_below(2) == 0)
        (void)mdb_del(txn, env_table(env, 1), &key, NULL);
    else
        ck_assert_int_eq(mdb_put(txn, env_table(env, 1), &key, &(MDB_val){random_below(300), filler}, 0), 0);
}

/* commit checks the pages after each transaction. */
static void change_randomly(unsigned keys)
{
    for (unsigned round = 0; round < 150; round++) {
        MDB_txn *txn = begin();

        if (random_below(40) == 0)
            ck_assert_int_eq(mdb_drop(txn, env_table(env, 0), 0), 0);
        for (unsigned i = random_below(200); i > 0; i--) {
            uint64_t key = random_below(keys);

            change_text(txn, key);
            if (random_below(3) == 0)
                (void)mdb_del(txn, env_table(env, 0), &(MDB_val){sizeof key, &key}, NULL);
            else
                put(txn, key, random_below(random_below(20) == 0 ? 200000 : 500));
        }
        commit(txn);
    }
}

/* A false alarm would keep a healthy member from starting. */
START_TEST(random_changes_leave_valid_pages)
{
    random_seed((uint32_t)_i + 1);
    change_randomly(10u << (3 * _i));
}
END_TEST

static atomic_bool is_written;

static void *check_until_written(void *unused)
{
    enum err err = 0;

    do {
        err = check_range(0, UINT64_MAX);
    } while (err == ERR_AGAIN || (err == 0 && !is_written));
    ck_assert_int_eq(err, 0);
    return unused;
}

START_TEST(concurrent_commits_cause_no_false_alarm)
{
    pthread_t checker;

    random_seed(1);
    ck_assert_int_eq(pthread_create(&checker, NULL, check_until_written, NULL), 0);
    change_randomly(1000);
    is_written = true;
    ck_assert_int_eq(pthread_join(checker, NULL), 0);
}
END_TEST

/* Replaces the environment's file with an empty one from a host that has other pages. */
static void swap_in_page_size(uint32_t size)
{
    struct env *shadow = NULL;
    MDB_env *mdb = NULL;
    MDB_txn *txn = NULL, *own = begin();
    MDB_dbi unnamed = 0, table = 0;
    char name[] = "format";
    MDB_val key = {strlen(name), name}, format;
    uint8_t meta[256];

    ck_assert_int_eq(mkdir(temp_path("moved"), 0700), 0);
    ck_assert_int_eq(mdb_env_create(&mdb), 0);
    ck_assert_int_eq(mdb_env_open(mdb, temp_path("moved"), 0, 0600), 0);
    mdb_env_close(mdb);
    close(fd);
    fd = open(temp_path("moved/data.mdb"), O_RDWR);
    ck_assert_int_eq(file_read(fd, 0, meta, sizeof meta), 0);
    memcpy(meta + META_PAGE_SIZE, &size, sizeof size);
    ck_assert_int_eq(file_write(fd, 0, meta, sizeof meta), 0);
    ck_assert_int_eq(file_write(fd, size, meta, sizeof meta), 0);

    ck_assert_int_eq(mdb_env_create(&mdb), 0);
    ck_assert_int_eq(mdb_env_set_maxdbs(mdb, 2), 0);
    ck_assert_int_eq(mdb_env_open(mdb, temp_path("moved"), 0, 0600), 0);
    ck_assert_int_eq(mdb_txn_begin(mdb, NULL, 0, &txn), 0);
    ck_assert_int_eq(mdb_dbi_open(txn, "table", MDB_CREATE | MDB_INTEGERKEY, &table), 0);
    ck_assert_int_eq(mdb_dbi_open(txn, "texts", MDB_CREATE, &table), 0);
    ck_assert_int_eq(mdb_dbi_open(txn, NULL, 0, &unnamed), 0);
    ck_assert_int_eq(mdb_get(own, unnamed, &key, &format), 0);
    ck_assert_int_eq(mdb_put(txn, unnamed, &key, &format, 0), 0);
    ck_assert_int_eq(mdb_txn_commit(txn), 0);
    mdb_env_close(mdb);
    commit(own);

    ck_assert_int_eq(env_open(temp_path("moved"), &env->options, &shadow, NULL), 0);
    atomic_ullong steps = 0;
    ck_assert_int_eq(env_swap(env, shadow), 0);
    env_discard_shadow(env, shadow, &steps);
}

/* With the previous file's page size, holes would be punched in pages that are in use. */
START_TEST(a_swap_can_change_the_page_size)
{
    const uint32_t size = env->page_size == 16384 ? 8192 : 16384;

    swap_in_page_size(size);
    for (unsigned i = 0; i < 3; i++)
        fill(20000, 1000);
    env_trim_all(env, 0, 0);
    ck_assert_int_eq(env_check_pages(env, NULL), 0);
    ck_assert_uint_eq(env->page_size, size);
}
END_TEST

static void add(TCase *t)
{
    tcase_add_test(t, a_corrupt_leaf_is_found);
    tcase_add_test(t, a_corrupt_branch_is_found);
    tcase_add_loop_test(t, a_corrupt_integer_separator_is_found, 0, 2);
    tcase_add_loop_test(t, a_corrupt_text_separator_is_found, 0, 2);
    tcase_add_test(t, a_corrupt_overflow_page_is_found);
    tcase_add_test(t, a_corrupt_free_list_is_found);
    tcase_add_loop_test(t, a_corrupt_transaction_id_is_found, 0, 2);
    tcase_add_test(t, a_commit_in_progress_does_not_stop_the_check);
    tcase_add_test(t, an_obsolete_value_is_found_in_the_range_of_its_leaf);
    tcase_add_test(t, an_obsolete_leaf_is_found_in_any_range);
    tcase_add_test(t, a_cancelled_check_has_no_result);
    tcase_add_test(t, concurrent_commits_cause_no_false_alarm);
    tcase_add_test(t, a_swap_can_change_the_page_size);
    tcase_add_loop_test(t, random_changes_leave_valid_pages, 0, 4);
}

int main(void)
{
    if (library_page_header() != LMDB_0_9_PAGE_HEADER) {
        puts("skipped: pages are checked only with LMDB 0.9");
        return SKIPPED;
    }
    return run_tests("page_check", setup, teardown, add);
}

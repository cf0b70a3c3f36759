/* An environment: while one thread writes and another reads, and while it is rewritten. */
#include <fcntl.h>
#include <sched.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/uio.h>
#include <unistd.h>

#include "base/err.h"
#include "base/thread.h"
#include "store/disk/whole_write.h"
#include "store/lmdb/env.h"
#include "store/lmdb/limits.h"
#include "store_test.h"

/* The moment at which a commit is visible and the handle of its table is not lasts less than a
 * microsecond. With two processors a reader meets it in some of so many environments. */
#define ENVIRONMENTS 200

static const char *const table_names[ENV_TABLES_MAX] = {"a", "b", "c", "d", "e", "f", "g", "h",
                                                        "i", "j", "k", "l", "m", "n", "o", "p"};
static const char *directory;

static void setup(void)
{
    directory = temp_make();
}

static void teardown(void)
{
    temp_remove(directory);
}

/* Each format adds one table. */
static struct env *open_first_format(void)
{
    struct env_options o = {.kind = "for test",
                            .format = 1,
                            .oldest = 1,
                            .newest = ENV_TABLES_MAX,
                            .map_size = 128u << 20,
                            .flags = MDB_NOSYNC | MDB_NOMETASYNC,
                            .readers = 1,
                            .table_count = ENV_TABLES_MAX};
    struct env *e = NULL;
    struct why why = {};

    for (unsigned i = 0; i < ENV_TABLES_MAX; i++)
        o.tables[i] = (struct env_table){.name = table_names[i], .since = i + 1};
    ck_assert_int_eq(env_remove(temp_path("env")), 0);
    ck_assert_msg(env_open(temp_path("env"), &o, &e, &why) == 0, "%s", why.text);
    return e;
}

/* Commits the format, with a record of the number of the table that it adds. */
static void add_table(struct env *e, uint64_t table)
{
    MDB_txn *txn = NULL;

    ck_assert_int_eq(env_write_begin(e, &txn), 0);
    ck_assert_int_eq(env_put_format(e, txn, table + 1), 0);
    ck_assert_int_eq(env_write_end(e, txn, env_numbers_put(e, txn, "last table", &table, 1)), 0);
}

static enum err read_last_table(struct env *e, uint64_t *table)
{
    struct env_reader *r = NULL;
    MDB_cursor *cursor = NULL;
    enum err err = env_read_begin(e, &r);

    if (err != 0)
        return err;
    err = env_numbers_get(e, r->txn, "last table", table, 1);
    if (err == 0)
        err = env_reader_cursor(e, r, (unsigned)*table, &cursor);
    env_read_end(e, r);
    return err;
}

struct reading {
    struct env *env;
    atomic_bool has_begun;
    enum err err;
};

static void *read_until_last_table(void *arg)
{
    struct reading *reading = arg;
    uint64_t table = 0;

    atomic_store(&reading->has_begun, true);
    while (reading->err == 0 && table < ENV_TABLES_MAX - 1)
        reading->err = read_last_table(reading->env, &table);
    return NULL;
}

START_TEST(a_reader_that_sees_a_format_can_open_its_tables)
{
    for (unsigned i = 0; i < ENVIRONMENTS; i++) {
        struct reading reading = {.env = open_first_format()};
        pthread_t reader;

        ck_assert_int_eq(thread_start(&reader, "reader", 0, read_until_last_table, &reading), 0);
        while (!atomic_load(&reading.has_begun))
            sched_yield();
        for (uint64_t table = 1; table < ENV_TABLES_MAX; table++)
            add_table(reading.env, table);
        ck_assert_int_eq(pthread_join(reader, NULL), 0);
        ck_assert_int_eq(reading.err, 0);
        env_close(reading.env);
    }
}
END_TEST

/* The next transaction has the number of the one that was given up. */
START_TEST(a_format_that_was_given_up_delays_no_reader)
{
    struct env *e = open_first_format();
    MDB_txn *txn = NULL;
    uint64_t table = 0;

    ck_assert_int_eq(env_write_begin(e, &txn), 0);
    ck_assert_int_eq(env_put_format(e, txn, 2), 0);
    ck_assert_int_eq(read_last_table(e, &table), 0);
    ck_assert_int_eq(env_write_end(e, txn, ERR_NO_SPACE), ERR_NO_SPACE);

    ck_assert_int_eq(env_write_begin(e, &txn), 0);
    ck_assert_int_eq(env_write_end(e, txn, env_numbers_put(e, txn, "last table", &table, 1)), 0);
    ck_assert_int_eq(read_last_table(e, &table), 0);
    ck_assert_uint_eq(table, 0);
    env_close(e);
}
END_TEST

/* The other mapping has the inode of the environment's file, as a file of another disk may, and
 * comes first in the list of mappings. */
START_TEST(another_mapping_is_not_taken_for_its_own)
{
    struct env *e = open_first_format();
    const struct env_options options = e->options;
    const int fd = open(temp_path("env" ENV_DATA), O_RDONLY);
    void *other = mmap((void *)(uintptr_t)0x10000000, 1, PROT_READ, MAP_SHARED, fd, 0);
    struct env_reader *r = NULL;
    struct view format;

    ck_assert_ptr_ne(other, MAP_FAILED);
    env_close(e);
    ck_assert_int_eq(env_open(temp_path("env"), &options, &e, NULL), 0);
    ck_assert_int_eq(env_read_begin(e, &r), 0);
    ck_assert_int_eq(env_meta_get(e, r->txn, "format", &format), 0);
    ck_assert(env_holds(r, format.data, format.size));
    ck_assert(!env_holds(r, other, 1));
    env_read_end(e, r);
    env_close(e);
    munmap(other, 1);
    close(fd);
}
END_TEST

/* ---- the reuse of free pages (env_reuse.c) ---- */

static struct whole_write_calls real_calls;
static unsigned write_calls; /* LMDB makes one for each run of adjacent pages */

static ssize_t count_pwrite(int fd, const void *data, size_t size, off_t offset)
{
    write_calls++;
    return real_calls.pwrite(fd, data, size, offset);
}

static ssize_t count_writev(int fd, const struct iovec *parts, int count)
{
    write_calls++;
    return real_calls.writev(fd, parts, count);
}

static unsigned page_count(const struct env *e)
{
    return (unsigned)(ENV_HELD_MIN_BYTES / e->page_size);
}

/* Replaces each value of one page once, in an order that depends on the odd number `stride`.
 * Returns the number of write calls. */
static unsigned rewrite(struct env *e, unsigned stride, uint64_t held_bytes)
{
    const unsigned per_commit = page_count(e) / 16;

    real_calls = whole_write_calls;
    whole_write_calls = (struct whole_write_calls){count_pwrite, count_writev};
    write_calls = 0;
    for (unsigned n = 0; n < page_count(e);) {
        MDB_txn *txn = NULL;
        int rc = 0;

        ck_assert_int_eq(env_write_begin(e, &txn), 0);
        for (const unsigned end = n + per_commit; n < end && rc == 0; n++) {
            unsigned key = n * stride % page_count(e);
            MDB_val value = {.mv_size = e->page_size - 100};

            rc = mdb_put(txn, env_table(e, 0), &(MDB_val){sizeof key, &key}, &value, MDB_RESERVE);
            if (rc == 0)
                memset(value.mv_data, 0, value.mv_size);
        }
        ck_assert_int_eq(env_write_end(e, txn, env_error(e, rc)), 0);
        env_hold_pages(e, held_bytes);
    }
    whole_write_calls = real_calls;
    return write_calls;
}

/* Scatters the pages, and returns the write calls of later passes in the same order. */
static unsigned calls_of_aged_file(uint64_t held_bytes)
{
    struct env *e = open_first_format();
    unsigned calls = 0;

    (void)rewrite(e, 1, held_bytes);
    for (unsigned pass = 0; pass < 3; pass++)
        (void)rewrite(e, 183, held_bytes);
    const uint64_t size = env_file_size(e);
    for (unsigned pass = 0; pass < 6; pass++)
        calls += rewrite(e, 183, held_bytes);
    ck_assert_uint_le(env_file_size(e), size + size / 16);
    env_close(e);
    return calls;
}

START_TEST(held_pages_are_reused_in_runs_and_the_file_stops_growing)
{
    const unsigned at_once = calls_of_aged_file(0);
    const unsigned held = calls_of_aged_file(2 * ENV_HELD_MIN_BYTES);

    ck_assert_msg(3 * held < at_once, "%u calls, and %u if no pages are held", held, at_once);
}
END_TEST

/* raftd does not know this reader, as it would not know one in another process. */
START_TEST(a_foreign_reader_does_not_make_the_sort_extend_the_file)
{
    struct env *e = open_first_format();
    MDB_txn *foreign = NULL;

    (void)rewrite(e, 1, 0);
    ck_assert_int_eq(mdb_txn_begin(e->file->mdb, NULL, MDB_RDONLY, &foreign), 0);
    (void)rewrite(e, 1, UINT32_MAX);
    const uint64_t size = env_file_size(e);

    env_hold_pages(e, ENV_HELD_MIN_BYTES);

    ck_assert_uint_eq(e->held.commits, 0);
    ck_assert_uint_eq(env_file_size(e), size);
    mdb_txn_abort(foreign);
    env_close(e);
}
END_TEST

START_TEST(released_pages_are_reused)
{
    struct env *e = open_first_format();

    (void)rewrite(e, 1, 0);
    (void)rewrite(e, 1, UINT32_MAX);
    const uint64_t size = env_file_size(e);
    ck_assert_uint_gt(size, 3 * ENV_HELD_MIN_BYTES / 2);

    env_release_pages(e);
    (void)rewrite(e, 1, UINT32_MAX);

    ck_assert_uint_le(env_file_size(e), size + size / 8);
    env_close(e);
}
END_TEST

static void tests(TCase *tc)
{
    tcase_add_test(tc, held_pages_are_reused_in_runs_and_the_file_stops_growing);
    tcase_add_test(tc, a_foreign_reader_does_not_make_the_sort_extend_the_file);
    tcase_add_test(tc, released_pages_are_reused);
    tcase_add_test(tc, a_reader_that_sees_a_format_can_open_its_tables);
    tcase_add_test(tc, another_mapping_is_not_taken_for_its_own);
    tcase_add_test(tc, a_format_that_was_given_up_delays_no_reader);
}

int main(void)
{
    return run_tests("env", setup, teardown, tests);
}

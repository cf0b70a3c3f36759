/* An environment, while one thread writes and another reads. */
#include <fcntl.h>
#include <sched.h>
#include <stdatomic.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/err.h"
#include "base/thread.h"
#include "store/lmdb/env.h"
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
                            .map_size = 64u << 20,
                            .flags = MDB_NOSYNC,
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

static void tests(TCase *tc)
{
    tcase_add_test(tc, a_reader_that_sees_a_format_can_open_its_tables);
    tcase_add_test(tc, another_mapping_is_not_taken_for_its_own);
    tcase_add_test(tc, a_format_that_was_given_up_delays_no_reader);
}

int main(void)
{
    return run_tests("env", setup, teardown, tests);
}

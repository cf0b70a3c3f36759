/* test_split.c -- mixes of tiny and large rows, whose pages LMDB cannot split
 * (store/lmdb/env_split.c), with each size of pages that Linux has. The tests also require that
 * they have met such pages, where this version of LMDB has the fault. SEED chooses other mixes,
 * which may meet none. */
#include <stdcountof.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/check.h"
#include "store/kv/kv_private.h"
#include "store/lmdb/env.h"
#include "store/verify.h"
#include "store_test.h"
#include "wire/old/old_lease.h"

#define CLUSTER 7u

static const long kernel_pages[] = {4096, 16384, 65536};
static long kernel_page; /* 0: that of this machine */

/* LMDB asks for the size of pages when it makes a file. */
long sysconf(int name)
{
    if (name == _SC_PAGESIZE && kernel_page != 0)
        return kernel_page;
    return __sysconf(name);
}

static uint32_t page_size(void)
{
    int major = 0;

    mdb_version(&major, NULL, NULL);
    return (uint32_t)MIN(kernel_page, major == 0 ? 32768 : 65536); /* LMDB has no larger ones */
}

/* From 0.9.30 on, LMDB counts only in pages with so many rows that large pages are safe. */
static bool has_fault(void)
{
    int major = 0, minor = 0, patch = 0;

    mdb_version(&major, &minor, &patch);
    return kernel_page == 4096 || MDB_VERINT(major, minor, patch) < MDB_VERINT(0, 9, 30);
}

static uint32_t random_between(uint32_t least, uint32_t most)
{
    return least + random_below(most - least + 1);
}

/* ---- rows ---- */

/* The key is the number in three bytes, big-endian, and then zeros up to its size. */
struct row {
    uint32_t number, key_size, value_size;
    bool deletes;
};

#define NUMBER_SIZE 3u
#define NUMBERS     (1u << 18)
#define PLAN_MAX    (1u << 16)

static struct row model[NUMBERS]; /* key_size 0: there is no such row */
static struct row plan[PLAN_MAX]; /* the changes that come next */
static unsigned planned;

static struct view key_of(const struct row *r)
{
    static uint8_t key[COMMAND_KEY_MAX];

    for (unsigned i = 0; i < NUMBER_SIZE; i++)
        key[i] = (uint8_t)(r->number >> 8 * (NUMBER_SIZE - 1 - i));
    return view_of(key, r->key_size);
}

static struct view value_of(const struct row *r)
{
    static uint8_t value[1u << 22];

    return view_of(memset(value, (uint8_t)r->number, r->value_size), r->value_size);
}

static void plan_put(uint32_t number, uint32_t key_size, uint32_t value_size)
{
    CHECK(number < NUMBERS);
    CHECK(planned < PLAN_MAX);
    if (model[number].key_size != 0)
        key_size = model[number].key_size;
    model[number] = (struct row){number, key_size, value_size, false};
    plan[planned++] = model[number];
}

static void plan_deletion(uint32_t number)
{
    CHECK(planned < PLAN_MAX);
    if (model[number].key_size == 0)
        return;
    plan[planned] = model[number];
    plan[planned++].deletes = true;
    model[number].key_size = 0;
}

/* ---- the search ---- */

#define MIX_NUMBERS MAX(2048u, page_size() / 16) /* of one mix */
#define SPACING     8u                           /* of its first rows */

/* Tiny rows beside heavy ones, which fill about one page: as rows in a leaf, or as the keys of a
 * branch page, each with a leaf of its own. */
struct mix {
    uint32_t tiny_rows, heavy_rows;
    uint32_t tiny_value, heavy_key, heavy_value;
    bool tiny_first;
};

static struct mix mix_of_leaf(void)
{
    const uint32_t heavy_bytes = random_between(page_size() / 32, page_size() / 16 - 40);

    return (struct mix){.tiny_rows = random_between(16, 30),
                        .heavy_rows = random_between(8, page_size() / heavy_bytes),
                        .heavy_key = NUMBER_SIZE,
                        .heavy_value = heavy_bytes,
                        .tiny_first = random_below(2) == 0};
}

static struct mix mix_of_branch(void)
{
    const uint32_t heavy_key = page_size() == 4096 ? random_between(245, 250) : 480;
    const uint32_t half = page_size() / (heavy_key + 10);

    return (struct mix){.tiny_rows = half + random_between(1, 2),
                        .heavy_rows = half + random_below(2),
                        .tiny_value = page_size() * 3 / 8,
                        .heavy_key = heavy_key,
                        .heavy_value = page_size() * 3 / 8,
                        .tiny_first = random_below(2) == 0};
}

/* The rows of a mix in their order, and then some changes among the heavy ones. */
static void plan_mix(void)
{
    const struct mix m = random_below(2) == 0 ? mix_of_leaf() : mix_of_branch();
    const uint32_t first_heavy = m.tiny_first ? m.tiny_rows : 0;
    const uint32_t rows = m.tiny_rows + m.heavy_rows;

    for (uint32_t i = 0; i < rows; i++) {
        if (i >= first_heavy && i < first_heavy + m.heavy_rows)
            plan_put(i * SPACING, m.heavy_key, m.heavy_value);
        else
            plan_put(i * SPACING, NUMBER_SIZE, m.tiny_value);
    }
    for (unsigned i = 0; i < 24; i++) {
        const uint32_t number = first_heavy * SPACING + random_below(m.heavy_rows * SPACING);

        if (random_below(4) == 0)
            plan_deletion(number / SPACING * SPACING);
        else
            plan_put(number, m.heavy_key - random_below(m.heavy_key / 16 + 1), m.heavy_value);
    }
}

static void plan_deletion_of_mix(void)
{
    const uint32_t from = random_below(MIX_NUMBERS);

    for (uint32_t i = 0; i < MIX_NUMBERS; i++)
        plan_deletion((from + i) % MIX_NUMBERS);
}

/* ---- one table of an environment ---- */

static struct env *env;
static struct {
    unsigned puts, deletions, commits;
} repeated;

static void open_env(long page)
{
    const struct env_options o = {.kind = "for test",
                                  .format = 1,
                                  .oldest = 1,
                                  .newest = 1,
                                  .map_size = 1u << 30,
                                  .flags = MDB_NOSYNC,
                                  .readers = 2,
                                  .table_count = 1,
                                  .tables = {{"rows", 0, 1}}};

    kernel_page = page;
    ck_assert_int_eq(env_open(temp_path("env"), &o, &env, NULL), 0);
    ck_assert_uint_eq(env->page_size, page_size());
}

static enum err change_row(MDB_cursor *c, const struct row *r)
{
    MDB_val key = env_val(key_of(r)), value = env_val(value_of(r));
    enum err err = 0;

    if (r->deletes) {
        CHECK(mdb_cursor_get(c, &key, NULL, MDB_SET) == 0);
        err = env_error(env, env_delete(env, c));
        repeated.deletions += err == ERR_AGAIN;
    } else {
        err = env_error(env, env_put(env, c, &key, &value, 0));
        repeated.puts += err == ERR_AGAIN;
    }
    return err;
}

static enum err change_rows(void *wholes, MDB_txn *txn)
{
    MDB_cursor *c = NULL;
    enum err err = env_error(env, mdb_cursor_open(txn, env_table(env, 0), &c));

    for (unsigned i = 0; err == 0 && i < planned; i++)
        err = change_row(c, &plan[i]);
    *(unsigned *)wholes += err == 0;
    return err;
}

/* In one transaction. */
static void write_plan(void)
{
    unsigned wholes = 0;
    const enum err err = env_write(env, change_rows, &wholes);

    if (err != 0)
        ck_abort_msg("a valid transaction has failed: %s", env_error_text(err));
    repeated.commits += wholes - 1;
    planned = 0;
}

static void expect_model_in_env(uint32_t numbers)
{
    struct env_reader *r = NULL;
    MDB_val key, value;

    ck_assert_int_eq(env_read_begin(env, &r), 0);
    for (const struct row *row = model; row < model + numbers; row++) {
        if (row->key_size == 0)
            continue;
        CHECK(env_step(env, r, 0, MDB_NEXT, &key, &value) == 0);
        CHECK(view_equal(view_of(key.mv_data, key.mv_size), key_of(row)));
        CHECK(view_equal(view_of(value.mv_data, value.mv_size), value_of(row)));
    }
    ck_assert_int_eq(env_step(env, r, 0, MDB_NEXT, &key, &value), ERR_NOT_FOUND);
    env_read_end(env, r);
}

START_TEST(a_table_takes_every_mix_of_sizes)
{
    open_env(kernel_pages[_i]);
    for (unsigned round = 0; round < 600; round++) {
        plan_mix();
        write_plan();
        expect_model_in_env(MIX_NUMBERS);
        plan_deletion_of_mix();
        write_plan();
    }
    expect_model_in_env(MIX_NUMBERS);
    env_close(env);
    if (has_fault() && getenv("SEED") == NULL)
        ck_assert_uint_gt(repeated.puts, 0);
}
END_TEST

static size_t branch_pages(void)
{
    struct env_reader *r = NULL;
    MDB_stat table;

    CHECK(env_read_begin(env, &r) == 0);
    CHECK(mdb_stat(r->txn, env_table(env, 0), &table) == 0);
    env_read_end(env, r);
    return table.ms_branch_pages;
}

/* Appends rows, each with a leaf of its own, until the root has so many branch pages below it.
 * Returns the next number. */
static uint32_t grow_root(uint32_t number, uint32_t key_size, size_t children)
{
    for (; branch_pages() < 1 + children; number += SPACING) {
        plan_put(number, key_size, 1500);
        write_plan();
    }
    return number;
}

/* Each tiny key in the root has a branch page and hundreds of leaves below it. So the filler must
 * be many rows, or go far from the change. */
START_TEST(a_root_above_branch_pages_is_split)
{
    uint32_t begin = 0, end = 0;

    open_env(4096);
    begin = grow_root(grow_root(0, NUMBER_SIZE, 17), 246, 24);
    end = grow_root(begin, 240, 25);
    grow_root(end, 246, 32);
    for (uint32_t number = begin; number < end; number++)
        plan_put(number, 240, 1500);
    write_plan();
    expect_model_in_env(NUMBERS);
    env_close(env);
    ck_assert_uint_gt(repeated.puts, 0);
}
END_TEST

/* A leaf that has lost its row takes one from its neighbour. The key of that row, which is longer,
 * then stands for the leaf in a branch page that is full. */
START_TEST(a_deletion_that_lengthens_a_key_of_a_branch_page_succeeds)
{
    enum { TINY = 17, HEAVY = 15, VICTIM = TINY + 8 };

    open_env(4096);
    for (uint32_t i = 0; i < TINY + HEAVY + 2; i++)
        plan_put(i * SPACING, i < TINY || i == VICTIM ? NUMBER_SIZE : 244 + i % 2 * 2, 1500);
    plan_put((VICTIM - 1) * SPACING + 1, 244, 1500);
    plan_deletion(VICTIM * SPACING);
    write_plan();
    expect_model_in_env(MIX_NUMBERS);
    env_close(env);
    ck_assert_uint_gt(repeated.deletions, 0);
}
END_TEST

static void commit_tiny_changes(unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        plan_put(0, NUMBER_SIZE, 0);
        write_plan();
    }
}

/* While a reader is open, each commit leaves a record of the pages that it has freed. Here some
 * long records and many tiny ones fill a page. The last commit puts a record before them all. */
static void fill_list_of_free_pages(uint32_t more_pages)
{
    enum { LONG_RECORDS = 8, PAGES = 222 };
    struct env_reader *older = NULL, *newer = NULL;

    for (uint32_t i = 1; i <= LONG_RECORDS; i++)
        plan_put(i, NUMBER_SIZE, (i == 1 ? PAGES - 30 + more_pages : PAGES + 4) * page_size());
    write_plan();
    ck_assert_int_eq(env_read_begin(env, &older), 0);
    commit_tiny_changes(2);
    ck_assert_int_eq(env_read_begin(env, &newer), 0);
    for (uint32_t i = 1; i <= LONG_RECORDS; i++) {
        plan_deletion(i);
        write_plan();
    }
    commit_tiny_changes(25);
    env_read_end(env, older);
    plan_put(1, NUMBER_SIZE, 120 * page_size());
    plan_deletion(1);
    write_plan();
    env_read_end(env, newer);
}

START_TEST(a_commit_succeeds_with_any_list_of_free_pages)
{
    for (uint32_t more_pages = 0; more_pages < 60 && repeated.commits == 0; more_pages += 6) {
        open_env(16384);
        model[0].key_size = 0;
        fill_list_of_free_pages(more_pages);
        expect_model_in_env(MIX_NUMBERS);
        env_close(env);
        ck_assert_int_eq(env_remove(temp_path("env")), 0);
    }
    if (has_fault())
        ck_assert_uint_gt(repeated.commits, 0);
}
END_TEST

/* ---- all tables of the store ---- */

static struct kv_store *store;
static raft_index last;

/* Its key is in the table of heads, or behind a link in that of tails. With a time to live it is in
 * the index of leases, too. */
struct placing {
    uint32_t link_size, ttl_ms;
};

static struct view key_in_store(const struct row *r, struct placing where)
{
    static uint8_t key[2 * COMMAND_KEY_MAX];
    const struct view own = key_of(r);

    memset(key, 'k', where.link_size);
    memcpy(key + where.link_size, own.data, own.size);
    return view_of(key, where.link_size + own.size);
}

static struct entry *entry_of(const struct row *r, struct placing where)
{
    struct command c = {.op = COMMAND_DELETE, .key = key_in_store(r, where), .has_envelope = true};

    c.envelope.history_limit = UINT64_MAX;
    if (!r->deletes) {
        c.op = where.ttl_ms != 0 ? COMMAND_SET_TTL : COMMAND_SET;
        c.value = value_of(r);
        c.ttl_ms = where.ttl_ms;
    }
    return command_at(++last, 1, &c);
}

static void apply_plan(struct placing where)
{
    static struct entry *entries[PLAN_MAX];
    static struct command_result results[PLAN_MAX];
    enum err err = 0;

    for (unsigned i = 0; i < planned; i++)
        entries[i] = entry_of(&plan[i], where);
    while ((err = apply_and_commit(store, entries, planned, results)) == ERR_AGAIN)
        repeated.puts++;
    ck_assert_int_eq(err, 0);
    unref_all(entries, planned);
    planned = 0;
}

static void open_store(const char *name)
{
    ck_assert_int_eq(kv_store_open(temp_path(name), 1u << 30, 4, &store, NULL), 0);
}

static void begin_store(long page)
{
    struct entry *first[] = {
        config_at(1, 1, 1),
        command_at(2, 1, &(struct command){.op = COMMAND_FORMAT, .format = KV_STORE_FORMAT, .hash_key = {1, 2}})};

    kernel_page = page;
    open_store("kv");
    ck_assert_int_eq(apply_and_commit(store, first, 2, (struct command_result[2]){}), 0);
    unref_all(first, 2);
    last = 2;
}

static void expect_model_in_store(struct placing where)
{
    struct kv_read_txn *t = NULL;
    struct record found;

    ck_assert_int_eq(kv_read_txn_open(store, &t), 0);
    ck_assert_int_eq(kv_read_txn_seek(t, view_of(NULL, 0), false), 0);
    for (const struct row *row = model; row < model + MIX_NUMBERS; row++) {
        if (row->key_size == 0)
            continue;
        CHECK(kv_read_txn_next(t, &found) == 0);
        CHECK(view_equal(found.key, key_in_store(row, where)));
        CHECK(view_equal(found.value, value_of(row)));
    }
    ck_assert_int_eq(kv_read_txn_next(t, &found), ERR_NOT_FOUND);
    kv_read_txn_close(t);
}

static void fail_for_fault(void *, const char *fault)
{
    ck_abort_msg("%s", fault);
}

static void close_and_verify(const char *name)
{
    struct verify_store verified;

    kv_store_close(store);
    verify_store(temp_path(name), &(struct verify){.on_error = fail_for_fault}, &verified);
    ck_assert(verified.is_valid);
}

START_TEST(the_store_applies_every_mix_of_sizes)
{
    begin_store(kernel_pages[_i]);
    for (unsigned round = 0; round < 180; round++) {
        const struct placing where = {.link_size = round % 3 == 0 ? OLD_KEY_MAX + 1 : 0,
                                      .ttl_ms = round % 4 == 0 ? 1000 : 0};

        store->reserve = round < 120 ? store->max_size : 0; /* the first rounds bypass the queue */
        plan_mix();
        apply_plan(where);
        expect_model_in_store(where);
        plan_deletion_of_mix();
        apply_plan(where);
    }
    close_and_verify("kv");
    if (has_fault() && getenv("SEED") == NULL)
        ck_assert_uint_gt(repeated.puts, 0);
}
END_TEST

/* The keys of a snapshot are in their order, but their tails are not: those of the first link go on
 * after that of a longer key, which has a second link, and after the tiny ones behind it. */
START_TEST(a_snapshot_with_such_a_mix_is_loaded)
{
    enum { FIRST_LINK = OLD_KEY_MAX + 1, SECOND_LINK = 503 };
    struct dump_id id;

    begin_store(16384);
    for (uint32_t i = 0; i < 18; i++)
        plan_put(i, NUMBER_SIZE, 0);
    apply_plan((struct placing){.link_size = FIRST_LINK + SECOND_LINK});
    memset(model, 0, sizeof model);
    for (uint32_t i = 0; i < 40; i++)
        plan_put(i, NUMBER_SIZE, 950);
    /* These begin with a greater byte than the second link. */
    for (unsigned i = 0; i < planned; i++)
        plan[i].number += (uint32_t)'z' << 16;
    apply_plan((struct placing){.link_size = FIRST_LINK});
    ck_assert_int_eq(kv_store_dump(store, CLUSTER, temp_path("fresh"), temp_path("dump"), NULL, &id), 0);
    kv_store_close(store);

    open_store("loaded");
    ck_assert_int_eq(kv_store_load(store, CLUSTER, temp_path("dump"), NULL), 0);
    close_and_verify("loaded");
}
END_TEST

static void setup(void)
{
    const char *seed = getenv("SEED");

    temp_make();
    memset(model, 0, sizeof model);
    memset(&repeated, 0, sizeof repeated);
    random_seed(seed != NULL ? (uint32_t)strtoul(seed, NULL, 10) : 1);
}

static void teardown(void)
{
    kernel_page = 0;
    temp_remove(temp_path(""));
}

static void add(TCase *c)
{
    const int sizes = countof(kernel_pages);

    tcase_add_loop_test(c, a_table_takes_every_mix_of_sizes, 0, sizes);
    tcase_add_test(c, a_root_above_branch_pages_is_split);
    tcase_add_test(c, a_deletion_that_lengthens_a_key_of_a_branch_page_succeeds);
    tcase_add_test(c, a_commit_succeeds_with_any_list_of_free_pages);
    tcase_add_loop_test(c, the_store_applies_every_mix_of_sizes, 0, sizes);
    tcase_add_test(c, a_snapshot_with_such_a_mix_is_loaded);
}

int main(void)
{
    return run_tests("split", setup, teardown, add);
}

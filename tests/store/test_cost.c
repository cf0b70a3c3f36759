/* The cost of an entry (wire/cost.h) is at least the space that the store takes to apply it. */
#include <stdcountof.h>
#include <stdio.h>

#include "store/kv/kv_cost.h"
#include "store/kv/kv_private.h"
#include "store_test.h"
#include "wire/txn.h"

#define KEYS       3000u
#define VALUE_MAX  2100u
#define SOME_PRIME 619u
#define VIEWS      4u

struct sizes {
    unsigned least, most;
};

/* A transaction that puts every stride-th key. */
struct puts {
    struct sizes values;
    unsigned stride;
    bool is_shuffled;
    struct mix {
        unsigned large, period; /* only the first `large` of every `period` values are not empty */
    } mix;
};

static const char *directory;
static struct kv_store *s;
static struct kv_read_txn *oldest_reader;
static raft_index applied;

static struct entry *entry_of(struct bytes *steps)
{
    const struct command txn = {.op = COMMAND_TXN, .value = bytes_view(steps), .has_envelope = true};
    struct entry *e = command_at(++applied, 1, &txn);

    bytes_clear(steps);
    return e;
}

static struct entry *entry_of_puts(struct puts puts)
{
    static const uint8_t zeros[VALUE_MAX];
    struct bytes steps = {.limit = COMMAND_PART_MAX};
    char key[16];

    for (unsigned i = 0; i < KEYS; i += puts.stride) {
        const unsigned number = puts.is_shuffled ? i * SOME_PRIME % KEYS : i;
        const bool is_empty = puts.mix.period != 0 && number % puts.mix.period >= puts.mix.large;
        const unsigned size = is_empty ? 0 : puts.values.least + random_below(puts.values.most - puts.values.least + 1);

        snprintf(key, sizeof key, "k/%06u", number);
        txn_append(&steps,
                   &(struct txn_step){.kind = TXN_PUT, .key = view_of_text(key), .value = view_of(zeros, size)});
    }
    return entry_of(&steps);
}

static uint64_t file_size(void)
{
    MDB_envinfo info;

    ck_assert_int_eq(mdb_env_info(mdb_txn_env(oldest_reader->reader->txn), &info), 0);
    return (uint64_t)info.me_last_pgno * s->env->page_size;
}

/* Returns the bytes of all pages that the store has written, and frees e. */
static uint64_t apply(struct entry *e)
{
    const uint64_t before = file_size();
    struct command_result result;

    ck_assert_int_eq(apply_and_commit(s, &e, 1, &result), 0);
    unref_all(&e, 1);
    return file_size() - before;
}

static uint64_t estimate(struct entry *e)
{
    kv_cost_complete(s, e, 0);
    return e->cost.written + e->cost.copied;
}

/* The reader prevents the reuse of pages, so that each written page extends the file. */
static void setup(void)
{
    directory = temp_make();
    ck_assert_int_eq(kv_store_open(temp_path("kv"), 1u << 30, VIEWS, &s, NULL), 0);
    applied = 0;
    ck_assert_int_eq(kv_read_txn_open(s, &oldest_reader), 0);
    apply(command_at(++applied, 1, &(struct command){.op = COMMAND_FORMAT, .format = FORMAT_HISTORY}));
}

static void teardown(void)
{
    kv_read_txn_close(oldest_reader);
    kv_store_close(s);
    temp_remove(directory);
}

/* The first values, and their replacements. With 4 KiB pages, a leaf holds four values of 980
 * bytes, three of 1320 or two of 1990, until they are rewritten and get an extension. */
static const struct sizes rewrites[][2] = {
    {{0, 0}, {0, 0}},
    {{100, 100}, {100, 100}},
    {{980, 980}, {980, 980}},
    {{1000, 1000}, {1000, 1000}},
    {{1320, 1320}, {1320, 1320}},
    {{1990, 1990}, {1990, 1990}},
    {{2100, 2100}, {2100, 2100}},
    {{100, 100}, {1000, 1000}},
    {{980, 980}, {1400, 1400}},
    {{980, 980}, {1950, 1950}},
    {{1000, 1000}, {2100, 2100}},
    {{2100, 2100}, {1000, 1000}},
    {{1000, 1000}, {0, 0}},
    {{0, 2100}, {0, 2100}},
    {{0, 300}, {0, 300}},
};

/* In order, shuffled, only every third key, and in order after a shuffled load, which leaves some
 * leaves full. */
START_TEST(a_rewrite_takes_no_more_than_its_cost)
{
    const struct sizes before = rewrites[_i % countof(rewrites)][0], after = rewrites[_i % countof(rewrites)][1];
    const struct puts second = {
        .values = after, .stride = _i / countof(rewrites) == 2 ? 3 : 1, .is_shuffled = _i / countof(rewrites) == 1};

    random_seed((unsigned)_i + 1);
    apply(entry_of_puts((struct puts){.values = before, .stride = 1, .is_shuffled = _i / countof(rewrites) == 3}));

    struct entry *e = entry_of_puts(second);
    const uint64_t cost = estimate(e), taken = apply(e);

    printf("%u..%u to %u..%u bytes, stride %u%s: cost %llu KiB, taken %llu KiB\n", before.least, before.most,
           after.least, after.most, second.stride, second.is_shuffled ? ", shuffled" : "",
           (unsigned long long)cost >> 10, (unsigned long long)taken >> 10);
    ck_assert_uint_gt(taken, 0);
    ck_assert_uint_le(taken, cost);
}
END_TEST

/* The extension splits leaves with two large rows, and leaves pages that hold only tiny rows. */
static const struct puts mixed_loads[] = {
    {.values = {1950, 1950}, .stride = 1, .mix = {1, 2}, .is_shuffled = true},
    {.values = {1950, 1950}, .stride = 1, .mix = {5, 8}},
    {.values = {1950, 1950}, .stride = 1, .mix = {5, 13}},
};

START_TEST(a_rewrite_of_mixed_sizes_takes_no_more_than_its_cost)
{
    struct puts puts = mixed_loads[_i];

    apply(entry_of_puts(puts));
    puts.is_shuffled = false;

    struct entry *e = entry_of_puts(puts);
    const uint64_t cost = estimate(e);

    ck_assert_uint_le(apply(e), cost);
}
END_TEST

/* The second store has the same records, but each in its own leaf, since they were once larger. */
START_TEST(the_cost_of_a_rewrite_holds_for_a_follower_with_emptier_leaves)
{
    const struct puts puts = {.values = {1000, 1000}, .stride = 1};

    apply(entry_of_puts(puts));

    struct entry *e = entry_of_puts(puts);
    const uint64_t cost = estimate(e);

    unref_all(&e, 1);
    teardown();
    setup();
    apply(entry_of_puts((struct puts){.values = {1950, 1950}, .stride = 1}));
    apply(entry_of_puts(puts));
    ck_assert_uint_le(apply(entry_of_puts(puts)), cost);
}
END_TEST

/* It costs a leaf, and a little for branch pages. */
START_TEST(a_replaced_record_is_not_counted_twice)
{
    const struct puts puts = {.values = {1000, 1000}, .stride = 1};

    apply(entry_of_puts(puts));

    struct entry *e = entry_of_puts(puts);

    ck_assert_uint_le(estimate(e), (uint64_t)KEYS * s->env->page_size * 21 / 20);
    unref_all(&e, 1);
}
END_TEST

/* A put does not merge leaves, so these have far less content than cost.written assumes. */
START_TEST(a_nearly_empty_leaf_costs_a_whole_page)
{
    const struct puts empty = {.values = {0, 0}, .stride = 1};

    apply(entry_of_puts((struct puts){.values = {1000, 1000}, .stride = 1}));
    apply(entry_of_puts(empty));

    struct entry *e = entry_of_puts(empty);
    const uint64_t cost = estimate(e);

    ck_assert_uint_le(apply(e), cost);
}
END_TEST

/* The leader makes the estimate before the entries in flight are applied. */
START_TEST(the_cost_of_a_rewrite_holds_after_its_keys_are_deleted)
{
    struct puts puts = {.values = {1000, 1000}, .stride = 1};
    struct bytes steps = {.limit = COMMAND_PART_MAX};

    apply(entry_of_puts(puts));
    txn_append(&steps, &(struct txn_step){.kind = TXN_DELETE, .key = view_of_text("k/"), .end = TXN_END_OF_KEYS});

    struct entry *deletion = entry_of(&steps), *e = entry_of_puts(puts);
    const uint64_t cost = estimate(e);

    apply(deletion);
    ck_assert_uint_le(apply(e), cost);
}
END_TEST

static void add(TCase *t)
{
    tcase_add_loop_test(t, a_rewrite_takes_no_more_than_its_cost, 0, 4 * countof(rewrites));
    tcase_add_loop_test(t, a_rewrite_of_mixed_sizes_takes_no_more_than_its_cost, 0, countof(mixed_loads));
    tcase_add_test(t, the_cost_of_a_rewrite_holds_for_a_follower_with_emptier_leaves);
    tcase_add_test(t, a_replaced_record_is_not_counted_twice);
    tcase_add_test(t, a_nearly_empty_leaf_costs_a_whole_page);
    tcase_add_test(t, the_cost_of_a_rewrite_holds_after_its_keys_are_deleted);
}

int main(void)
{
    return run_tests("cost", setup, teardown, add);
}

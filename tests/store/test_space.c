/* A set that kv_store_space had space for can be applied, whatever was stored and deleted before:
 * values of all sizes, near the limit. */
#include <signal.h>
#include <stdcountof.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>

#include "../records.h"
#include "store_test.h"

#define LIMIT     (16u << 20)
#define VALUE_MAX (1u << 20)
#define KEYS      20000u
#define BATCH_MAX 32u
/* Bytes that are proposed, but not applied when the next set asks. */
#define IN_FLIGHT    (1u << 20)
#define VIEWS        4u
#define COMMIT_BYTES (6u << 20)  /* as the applier */
#define FILE_MORE    (32u << 20) /* that the file may take beyond its limit */

static const char *directory;
static struct kv_store *s;
static raft_index applied;
static uint32_t sizes[KEYS]; /* of the present value of each key; 0: none */

static void setup(void)
{
    directory = temp_make();
    ck_assert_int_eq(kv_store_open(temp_path("kv"), LIMIT, VIEWS, &s, NULL), 0);
    applied = 0;
    memset(sizes, 0, sizeof sizes);
}

/* With sanitizers all tests run in one process, so the limit of one must not stay for the next. */
static void teardown(void)
{
    ck_assert_int_eq(setrlimit(RLIMIT_FSIZE, &(struct rlimit){RLIM_INFINITY, RLIM_INFINITY}), 0);
    kv_store_close(s);
    temp_remove(directory);
}

static void name_of(unsigned key, char out[16])
{
    snprintf(out, 16, "%08x", key * 2654435761u); /* anywhere in the tree */
}

static struct entry *change(unsigned key, uint32_t size, raft_index index)
{
    static uint8_t value[VALUE_MAX];
    char name[16];
    struct command gone = {.op = COMMAND_DELETE};

    name_of(key, name);
    if (size == 0) {
        gone.key = view_of_text(name);
        return command_at(index, 1, &gone);
    }
    memset(value, (int)key, size);
    return set_at(index, 1, name, value, size);
}

static struct entry *batch[BATCH_MAX];
static unsigned batched;
static uint64_t in_flight; /* bytes of the batch */

/* A member applies many entries at once, and commits at any time. */
static void apply_batch(void)
{
    struct command_result results[BATCH_MAX];

    if (batched > 0)
        ck_assert_int_eq(kv_store_apply(s, batch, batched, results, NULL, NULL), 0);
    if (random_below(16) == 0)
        ck_assert_int_eq(kv_store_commit(s), 0);
    applied += batched;
    unref_all(batch, batched);
    batched = 0;
    in_flight = 0;
}

static void propose(unsigned key, uint32_t size)
{
    if (batched == BATCH_MAX || in_flight + size > IN_FLIGHT)
        apply_batch();
    batch[batched] = change(key, size, applied + batched + 1);
    in_flight += batch[batched++]->size;
    sizes[key] = size;
}

/* Writes values of about that size until there is no space for more, counting those in flight, as a
 * leader does. */
static void fill(uint32_t size)
{
    for (unsigned tries = 0; tries < KEYS; tries++) {
        uint32_t wanted = size - random_below(size / 4 + 1);

        if (kv_store_space(s).for_set < in_flight + wanted + 100)
            break;
        propose(random_below(KEYS), wanted);
    }
    apply_batch();
}

/* Applies one entry at a time, and commits when the applier would. */
static void apply_at_once(uint64_t *uncommitted)
{
    struct command_result result;

    *uncommitted += batch[0]->size;
    ck_assert_int_eq(kv_store_apply(s, batch, 1, &result, NULL, NULL), 0);
    if (*uncommitted > COMMIT_BYTES || kv_store_space(s).txn_is_large) {
        ck_assert_int_eq(kv_store_commit(s), 0);
        *uncommitted = 0;
    }
    applied++;
    unref_all(batch, 1);
    batched = 0;
    in_flight = 0;
}

static void delete_some(unsigned of, unsigned from)
{
    for (unsigned key = 0; key < KEYS; key++)
        if (sizes[key] != 0 && random_below(of) < from)
            propose(key, 0);
    apply_batch();
}

static void commit_command(struct command c)
{
    apply_batch();
    batch[batched++] = command_at(applied + 1, 1, &c);
    apply_batch();
    ck_assert_int_eq(kv_store_commit(s), 0);
}

static void begin_history(void)
{
    commit_command((struct command){.op = COMMAND_FORMAT, .format = FORMAT_HISTORY});
}

static void drop_history(void)
{
    commit_command((struct command){.op = COMMAND_AUTO_COMPACT, .compact_revision = applied + 1, .has_envelope = true});
}

static void expect_all(void)
{
    struct kv_read_txn *v;
    struct view value;
    raft_index index;
    char name[16];

    ck_assert_int_eq(kv_store_commit(s), 0);
    ck_assert_int_eq(kv_read_txn_open(s, &v), 0);
    for (unsigned key = 0; key < KEYS; key++) {
        enum err err;

        name_of(key, name);
        err = view_get(v, view_of_text(name), &value, &index);
        ck_assert_int_eq(err, sizes[key] == 0 ? ERR_NOT_FOUND : 0);
        ck_assert(err != 0 || (value.size == sizes[key] && value.data[0] == (uint8_t)key));
    }
    kv_read_txn_close(v);
}

START_TEST(promised_space_is_available)
{
    static const uint32_t some[] = {20, 300, 3000, 5000, 20000, 100000, 1000000};
    const bool has_history = _i % 2 == 1;

    random_seed((uint32_t)_i + 1);
    if (has_history)
        begin_history();
    for (unsigned round = 0; round < 12; round++) {
        fill(some[random_below(countof(some))]);
        delete_some(4, 1 + random_below(4));
        if (has_history && random_below(2) == 0)
            drop_history();
    }
    expect_all();
}
END_TEST

/* The worst case for an allocator that moves nothing [Robson 1977]: of each size some values stay,
 * so that none of the next size fits between them. The file then has holes, and the disk gets their
 * space back. */
START_TEST(a_fragmented_store_takes_the_space_of_its_content)
{
    struct kv_stats stats;
    unsigned key = 0;

    for (uint32_t size = 3000; size < VALUE_MAX; size = size * 2 + 4096) {
        for (; key < KEYS && kv_store_space(s).for_set > in_flight + size + 100; key++)
            propose(key, size);
        apply_batch();
        for (unsigned i = 0, n = 0; i < key; i++)
            if (sizes[i] != 0 && n++ % 2 == 0)
                propose(i, 0);
        apply_batch();
    }
    for (unsigned i = 0; i < 50; i++) { /* each commit frees what it can within some milliseconds */
        propose(0, 20);
        apply_batch();
        ck_assert_int_eq(kv_store_commit(s), 0);
    }
    ck_assert_int_eq(kv_store_stats(s, &stats), 0);
    ck_assert_uint_le(stats.bytes_file, LIMIT + FILE_MORE);
    expect_all();
}
END_TEST

/* A fast client has many values set before the store commits, and only then does the file show
 * them. Those that kv_store_space had space for fit, all can be deleted, and then others of any
 * size fit. */
START_TEST(a_file_size_limit_leaves_space_for_deletes)
{
    static const uint32_t values[] = {256u << 10, 100000, 300000, 50000, 900000, 256u << 10};
    const struct rlimit limit = {.rlim_cur = 24u << 20, .rlim_max = RLIM_INFINITY};

    signal(SIGXFSZ, SIG_IGN);
    ck_assert_int_eq(setrlimit(RLIMIT_FSIZE, &limit), 0);
    ck_assert_int_eq(kv_store_commit(s), 0);
    kv_store_close(s);
    ck_assert_int_eq(kv_store_open(temp_path("limited"), 1u << 30, VIEWS, &s, NULL), 0);
    for (unsigned i = 0; i < countof(values); i++) {
        uint64_t taken = 0, uncommitted = 0;
        unsigned key = 0;

        for (; kv_store_space(s).for_set >= values[i] + 100; key++) {
            ck_assert_uint_lt(key, KEYS);
            propose(key, values[i]);
            apply_at_once(&uncommitted);
            taken += values[i];
        }
        ck_assert_uint_gt(taken, 12u << 20);
        while (key-- > 0) {
            propose(key, 0);
            apply_at_once(&uncommitted);
        }
        ck_assert_int_eq(kv_store_commit(s), 0);
    }
    expect_all();
}
END_TEST

/* A deletion frees the pages of its values only after the commit, and adds as many to the history.
 * That counts for the file at once, and never for the limit of the store. */
START_TEST(the_history_counts_for_the_file_but_not_as_data)
{
    const struct rlimit limit = {.rlim_cur = 32u << 20, .rlim_max = RLIM_INFINITY};
    const unsigned count = 8;
    struct kv_space empty;
    struct command_result results[BATCH_MAX];

    ck_assert_int_eq(setrlimit(RLIMIT_FSIZE, &limit), 0);
    begin_history();
    empty = kv_store_space(s);
    for (unsigned key = 0; key < count; key++)
        propose(key, VALUE_MAX);
    apply_batch();
    ck_assert_int_eq(kv_store_commit(s), 0);
    for (unsigned key = 0; key < count; key++)
        propose(key, 0);
    ck_assert_int_eq(kv_store_apply(s, batch, batched, results, NULL, NULL), 0);
    unref_all(batch, batched);
    batched = 0;
    ck_assert_uint_le(kv_store_space(s).on_disk, limit.rlim_cur - 2 * count * VALUE_MAX);
    ck_assert_uint_ge(kv_store_space(s).beside_data, empty.beside_data - VALUE_MAX);
    ck_assert_int_eq(kv_store_commit(s), 0);
}
END_TEST

/* Neither the disk nor the limit needs the space, but a directory must not grow without bound. */
START_TEST(free_pages_take_a_bounded_part_of_the_disk)
{
    struct kv_stats stats;

    kv_store_close(s);
    ck_assert_int_eq(kv_store_open(temp_path("large"), 1u << 30, VIEWS, &s, NULL), 0);
    begin_history();
    for (unsigned i = 0; i < 2 * FILE_MORE / VALUE_MAX; i++)
        propose(0, VALUE_MAX);
    apply_batch();
    drop_history();
    for (unsigned commits = 0; kv_store_needs_trim(s); commits++) {
        ck_assert_int_eq(kv_store_commit(s), 0);
        ck_assert_uint_lt(commits, 1000);
    }
    ck_assert_int_eq(kv_store_stats(s, &stats), 0);
    ck_assert_uint_le(stats.bytes_file, 2 * stats.bytes_used + FILE_MORE);
    expect_all();
}
END_TEST

static void add(TCase *t)
{
    tcase_add_test(t, a_file_size_limit_leaves_space_for_deletes);
    tcase_add_test(t, a_fragmented_store_takes_the_space_of_its_content);
    tcase_add_test(t, the_history_counts_for_the_file_but_not_as_data);
    tcase_add_test(t, free_pages_take_a_bounded_part_of_the_disk);
    tcase_add_loop_test(t, promised_space_is_available, 0, 4);
}

int main(void)
{
    return run_tests("space", setup, teardown, add);
}

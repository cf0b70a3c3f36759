/* test_spill.c -- entries that change far more than fits into memory (store/lmdb/env_spill.c). */
#include <malloc.h>
#include <stdcountof.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "crash_disk.h"
#include "store/kv/history/kv_history.h"
#include "store/verify.h"
#include "store_test.h"
#include "wire/txn.h"

#define T(text)      view_of_text(text)
#define MB           (1u << 20)
#define MEMORY_MAX   (40 * MB) /* that an entry may leave allocated until its commit */
#define MANY_AT_ONCE (MB / 2)  /* bytes of an entry that sets keys */

static struct kv_store *s;
static raft_index last;
static struct command_result result;
static uint64_t hash; /* of the store after the last entry */
static struct bytes scratch;
static uint64_t history_limit;

static struct kv_store *open_store(const char *name)
{
    struct kv_store *store = NULL;

    ck_assert_int_eq(kv_store_open(temp_path(name), 1u << 30, 4, &store, NULL), 0);
    return store;
}

static void apply_entry(struct entry *e)
{
    ck_assert_int_eq(kv_store_apply(s, &e, 1, &result, &hash, NULL), 0);
    entry_unref(e);
}

static raft_index apply(struct command c)
{
    c.has_envelope = true;
    c.envelope = (struct envelope){.origin.time_ms = 1, .history_limit = history_limit};
    apply_entry(command_at(++last, 1, &c));
    return last;
}

static void commit(void)
{
    ck_assert_int_eq(kv_store_commit(s), 0);
}

static void setup(void)
{
    crash_disk_in_memory();
    temp_make();
    bytes_init(&scratch, BYTES_NO_LIMIT);
    history_limit = UINT64_MAX;
    s = open_store("kv");
    apply_entry(config_at(1, 1, 1));
    apply_entry(
        command_at(2, 1, &(struct command){.op = COMMAND_FORMAT, .format = KV_STORE_FORMAT, .hash_key = {1, 2}}));
    last = 2;
}

static void fail_for_fault(void *, const char *fault)
{
    ck_abort_msg("%s", fault);
}

static void close_and_verify(struct kv_store *store, const char *name)
{
    struct verify_store verified;

    kv_store_close(store);
    verify_store(temp_path(name), &(struct verify){.on_error = fail_for_fault}, &verified);
    ck_assert(verified.is_valid);
}

static void teardown(void)
{
    commit();
    close_and_verify(s, "kv");
    bytes_clear(&scratch);
    temp_remove(temp_path(""));
}

/* Bytes that malloc has given out. A sanitizer has a malloc of its own, and then this is 0. */
static size_t allocated(void)
{
    const struct mallinfo2 info = mallinfo2();

    return info.uordblks + info.hblkhd;
}

struct keys {
    uint32_t begin, end, value_size;
};

static raft_index set_keys(struct keys k)
{
    static const uint8_t value[MB];

    for (uint32_t i = k.begin; i < k.end;) {
        bytes_reset(&scratch);
        for (; i < k.end && scratch.size < MANY_AT_ONCE; i++) {
            char key[16];

            snprintf(key, sizeof key, "k%07u", i);
            command_part_append(&scratch, &(struct record){.key = T(key), .value = view_of(value, k.value_size)});
        }
        apply((struct command){.op = COMMAND_SET_MANY, .value = bytes_view(&scratch)});
        commit();
    }
    return last;
}

static raft_index run_step(struct txn_step step)
{
    bytes_reset(&scratch);
    txn_append(&scratch, &step);
    return apply((struct command){.op = COMMAND_TXN, .value = bytes_view(&scratch)});
}

static raft_index erase_from(const char *key)
{
    return run_step((struct txn_step){.kind = TXN_DELETE, .key = T(key), .end = T("l")});
}

static void undo(struct undo u)
{
    u.bytes_max = UINT64_MAX;
    apply((struct command){.op = COMMAND_UNDO, .undo = u});
}

static uint64_t committed_keys(struct kv_store *store)
{
    struct kv_stats stats;

    ck_assert_int_eq(kv_store_stats(store, &stats), 0);
    return stats.keys;
}

/* ---- memory ---- */

/* In the leaves, on a page of their own, and on many. */
static const uint32_t value_sizes[] = {1000, 4000, MB};

START_TEST(a_large_deletion_and_its_undo_take_little_memory_and_show_at_once)
{
    const uint32_t keys = 56 * MB / value_sizes[_i];
    const size_t before = allocated();
    raft_index deletion = 0;

    set_keys((struct keys){0, keys, value_sizes[_i]});
    deletion = erase_from("k");
    ck_assert_uint_lt(allocated(), before + MEMORY_MAX);
    ck_assert_uint_eq(committed_keys(s), keys);
    commit();
    ck_assert_uint_eq(committed_keys(s), 0);

    undo((struct undo){.scope = UNDO_REVISION, .revision = deletion});
    ck_assert_uint_lt(allocated(), before + MEMORY_MAX);
    ck_assert_uint_eq(committed_keys(s), 0);
    commit();
    ck_assert_uint_eq(committed_keys(s), keys);
}
END_TEST

START_TEST(an_undo_that_is_too_large_for_a_list_of_changes_fills_none)
{
    const struct undo u = {.scope = UNDO_REVISION,
                           .revision = (set_keys((struct keys){0, 65, MB}), erase_from("k")),
                           .bytes_max = UINT64_MAX};
    struct entry *e = command_at(++last, 1,
                                 &(struct command){.op = COMMAND_UNDO,
                                                   .undo = u,
                                                   .has_envelope = true,
                                                   .envelope = {.origin.time_ms = 1, .history_limit = history_limit}});
    struct changes *changes = NULL;

    ck_assert_int_eq(kv_store_apply(s, &e, 1, &result, &hash, &changes), 0);
    ck_assert_uint_eq(result.restored, 65);
    ck_assert_uint_eq(changes->unlisted, last);
    ck_assert_uint_eq(changes->list.size, 0);
    changes_unref(changes);
    entry_unref(e);
}
END_TEST

/* It writes next to nothing, but each of its keys is in another page. */
START_TEST(an_entry_that_changes_many_pages_takes_little_memory)
{
    enum { KEYS = 42000, A_PAGE = 3 };
    const size_t before = allocated();

    set_keys((struct keys){0, KEYS, 1000});
    bytes_reset(&scratch);
    for (uint32_t i = 0; i < KEYS; i += A_PAGE) {
        char key[16];

        snprintf(key, sizeof key, "k%07u.", i);
        command_part_append(&scratch, &(struct record){.key = T(key), .value = T("v")});
    }
    apply((struct command){.op = COMMAND_SET_MANY, .value = bytes_view(&scratch)});
    ck_assert_uint_lt(allocated(), before + MEMORY_MAX);
}
END_TEST

/* LMDB would read each long value back, to write the short one into its pages. */
START_TEST(long_values_of_the_same_transaction_are_replaced_in_little_memory)
{
    enum { KEYS = 56 };
    const size_t before = allocated();
    raft_index deletion = 0;
    uint64_t used = 0;

    set_keys((struct keys){0, KEYS, MB});
    used = kv_store_used(s);
    deletion = erase_from("k");
    commit();
    undo((struct undo){.scope = UNDO_REVISION, .revision = deletion});
    history_limit = 0;
    bytes_reset(&scratch);
    for (uint32_t i = 0; i < KEYS; i++) {
        char key[16];

        snprintf(key, sizeof key, "k%07u", i);
        command_part_append(&scratch, &(struct record){.key = T(key), .value = T("v")});
    }
    apply((struct command){.op = COMMAND_SET_MANY, .value = bytes_view(&scratch)});
    ck_assert_uint_lt(allocated(), before + MEMORY_MAX);
    ck_assert_uint_lt(kv_store_used(s), used / KEYS);
}
END_TEST

/* LMDB 0.9.24 would lose a megabyte with each. */
START_TEST(large_transactions_leak_no_memory)
{
    size_t before = 0;

    set_keys((struct keys){0, 10, MB});
    for (unsigned round = 0; round < 12; round++) {
        if (round == 2)
            before = allocated();
        undo((struct undo){.scope = UNDO_REVISION, .revision = erase_from("k")});
        commit();
    }
    ck_assert_uint_lt(allocated(), before + 4 * MB);
}
END_TEST

static struct undo_plan plan_of(struct undo u)
{
    struct kv_read_txn *t = NULL;
    struct undo_plan plan;

    ck_assert_int_eq(kv_read_txn_open(s, &t), 0);
    ck_assert_int_eq(kv_history_plan_undo(t, NULL, &u, UNDO_SKIPS_TTLS, NULL, NULL, NULL, &plan), 0);
    kv_read_txn_close(t);
    return plan;
}

/* An undo finds out for half a million keys at a time whether they have existed, or were deleted
 * later. */
START_TEST(an_undo_of_more_keys_than_it_holds_knows_them_all)
{
    enum { KEYS = 540000, AGAIN = 1000, NEW = 7 };
    const raft_index full = set_keys((struct keys){0, KEYS, 1});
    const raft_index deletion = erase_from("k");

    set_keys((struct keys){0, AGAIN, 2});
    set_keys((struct keys){KEYS - 1, KEYS, 2});
    erase_from("k0539999");
    run_step((struct txn_step){.kind = TXN_DELETE, .key = T("k0000000")});
    commit();
    ck_assert_uint_eq(plan_of((struct undo){.scope = UNDO_REVISION, .revision = deletion}).keys[UNDO_CHANGED],
                      AGAIN + 1);

    set_keys((struct keys){KEYS - AGAIN, KEYS + NEW, 2});
    undo((struct undo){.scope = UNDO_PREFIX, .revision = full});
    ck_assert_uint_eq(result.restored, KEYS);
    ck_assert_uint_eq(result.deleted, NEW);
}
END_TEST

/* ---- power cuts ---- */

#define CUT_KEYS   10u
#define LOOK_EVERY 24u /* moments between two operations on the disk */
static uint64_t hashes[2 * CUT_KEYS];
static unsigned moments, cuts_before_commit;
static bool commits;

static void look_after_power_cut(void)
{
    struct kv_position position;
    struct kv_store *cut = NULL;

    if (++moments % LOOK_EVERY != 0)
        return;
    crash_disk_make(temp_path("cut"));
    cut = open_store("cut");
    ck_assert_int_eq(kv_store_position(cut, &position), 0);
    ck_assert_uint_eq(position.hash, hashes[position.applied.index]);
    ck_assert_uint_eq(committed_keys(cut) % CUT_KEYS, 0);
    close_and_verify(cut, "cut");
    cuts_before_commit += !commits;
}

static void note_and_commit(void)
{
    CHECK(last < countof(hashes));
    hashes[last] = hash;
    commits = true;
    commit();
    commits = false;
}

START_TEST(a_power_cut_while_pages_are_written_out_leaves_whole_revisions)
{
    raft_index synced = 0;

    set_keys((struct keys){0, CUT_KEYS, MB});
    note_and_commit();
    ck_assert_int_eq(kv_store_sync(s, &synced), 0);
    crash_disk_record(temp_path("kv"), look_after_power_cut);
    erase_from("k");
    note_and_commit();
    undo((struct undo){.scope = UNDO_REVISION, .revision = last});
    note_and_commit();
    crash_disk_stop();
    ck_assert_uint_gt(cuts_before_commit, 0);
}
END_TEST

static void add(TCase *c)
{
    tcase_add_loop_test(c, a_large_deletion_and_its_undo_take_little_memory_and_show_at_once, 0, countof(value_sizes));
    tcase_add_test(c, an_undo_that_is_too_large_for_a_list_of_changes_fills_none);
    tcase_add_test(c, an_entry_that_changes_many_pages_takes_little_memory);
    tcase_add_test(c, long_values_of_the_same_transaction_are_replaced_in_little_memory);
    tcase_add_test(c, large_transactions_leak_no_memory);
    tcase_add_test(c, an_undo_of_more_keys_than_it_holds_knows_them_all);
    tcase_add_test(c, a_power_cut_while_pages_are_written_out_leaves_whole_revisions);
}

int main(void)
{
    return run_tests("spill", setup, teardown, add);
}

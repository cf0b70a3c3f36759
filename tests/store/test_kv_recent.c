/* Entries that are applied but not committed: reads of one key see them, and no client reads an
 * older state than another was told of. */
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

#include "../records.h"
#include "store_test.h"

#define READERS 4u

static struct kv_store *s;
static raft_index applied; /* by the test */

static void open_map(const char *name, uint64_t size)
{
    struct why why = {};

    ck_assert_msg(kv_store_open(temp_path(name), size, READERS, &s, &why) == 0, "%s", why.text);
}

static void setup(void)
{
    temp_make();
    applied = 0;
    open_map("kv", 1u << 30);
}

static void teardown(void)
{
    ck_assert_int_eq(kv_store_commit(s), 0);
    kv_store_close(s);
    temp_remove(temp_path(""));
}

static enum err try_apply(struct entry *e, struct command_result *result)
{
    enum err err = kv_store_apply(s, &e, 1, result, NULL, NULL);

    applied += err == 0;
    entry_unref(e);
    return err;
}

static enum command_outcome apply(const struct command *c)
{
    struct command_result result = {};

    ck_assert_int_eq(try_apply(command_at(applied + 1, 1, c), &result), 0);
    return result.outcome;
}

static void set(const char *key, const char *value)
{
    apply(&(struct command){.op = COMMAND_SET, .key = view_of_text(key), .value = view_of_text(value)});
}

static void commit(void)
{
    ck_assert_int_eq(kv_store_commit(s), 0);
    ck_assert_uint_eq(kv_store_readable(s), applied);
}

/* `value` NULL: the key does not exist. */
static void expect(const char *key, const char *value, raft_index index)
{
    struct bytes got;
    raft_index changed = 0, as_of = 0;
    enum err err = 0;

    bytes_init(&got, 100);
    err = store_get(s, view_of_text(key), &got, &changed, &as_of);
    ck_assert_int_eq(err, value != NULL ? 0 : ERR_NOT_FOUND);
    ck_assert(value == NULL || view_equal(bytes_view(&got), view_of_text(value)));
    ck_assert_uint_eq(changed, index);
    ck_assert_uint_eq(as_of, kv_store_readable(s));
    bytes_clear(&got);
}

static void expect_in_view(const char *key, enum err expected)
{
    struct kv_read_txn *v = NULL;
    struct view value;
    raft_index index = 0;

    ck_assert_int_eq(kv_read_txn_open(s, &v), 0);
    ck_assert_int_eq(view_get(v, view_of_text(key), &value, &index), expected);
    kv_read_txn_close(v);
}

START_TEST(an_applied_key_is_read_before_the_commit)
{
    set("a", "1");
    set("b", "1");
    commit();
    set("a", "2");

    expect("a", "2", 3);
    expect("b", "1", 2);
    expect("c", NULL, 0);
    expect_in_view("a", 0);
    set("c", "3");
    expect_in_view("c", ERR_NOT_FOUND);
    expect("c", "3", 4);
    commit();
    expect_in_view("c", 0);
    expect("c", "3", 4);
    expect("a", "2", 3);
}
END_TEST

START_TEST(a_deleted_key_is_absent_before_the_commit)
{
    struct command del = {.op = COMMAND_DELETE, .key = view_of_text("a")};

    set("a", "1");
    commit();

    ck_assert_int_eq(apply(&del), COMMAND_DELETED);

    expect_in_view("a", 0);
    expect("a", NULL, 0);
    ck_assert_int_eq(apply(&del), COMMAND_ABSENT);
    expect("a", NULL, 0);
    commit();
    expect("a", NULL, 0);
}
END_TEST

START_TEST(a_write_that_fails_its_condition_is_not_read)
{
    struct command c = {
        .op = COMMAND_SET, .condition = COMMAND_IF_ABSENT, .key = view_of_text("a"), .value = view_of_text("2")};

    set("a", "1");

    ck_assert_int_eq(apply(&c), COMMAND_FAILED_CONDITION);

    expect("a", "1", 1);
}
END_TEST

/* An entry with many keys is not listed: until the commit, reads show the state before it, for
 * later entries, too. */
START_TEST(an_entry_with_many_keys_is_read_after_the_commit)
{
    struct bytes records;

    set("a", "1");
    bytes_init(&records, 100);
    part_append(&records, view_of_text("a"), view_of_text("2"));
    part_append(&records, view_of_text("b"), view_of_text("2"));

    ck_assert_int_eq(apply(&(struct command){.op = COMMAND_SET_MANY, .value = bytes_view(&records)}), COMMAND_ALL_SET);
    set("a", "3");

    ck_assert_uint_eq(kv_store_readable(s), 1);
    expect("a", "1", 1);
    expect("b", NULL, 0);
    commit();
    expect("a", "3", 3);
    expect("b", "2", 2);
    set("b", "4");
    expect("b", "4", 4);
    bytes_clear(&records);
}
END_TEST

/* The list has a limit; changes beyond it can be read after the commit. */
static void fill(unsigned keys, size_t size)
{
    static uint8_t value[100000];
    struct command_result result;
    char key[16];

    for (unsigned i = 0; i < keys; i++) {
        snprintf(key, sizeof key, "%u", i);
        ck_assert_int_eq(try_apply(set_at(applied + 1, 1, key, value, size), &result), 0);
    }
}

START_TEST(the_list_of_changes_has_a_limit)
{
    fill(100000, 1);
    ck_assert_uint_lt(kv_store_readable(s), applied);
    ck_assert_uint_gt(kv_store_readable(s), 1000);
    commit();
    fill(100, 100000);
    ck_assert_uint_lt(kv_store_readable(s), applied - 10);
    commit();
    for (unsigned i = 0; i < 1000; i++) /* replacing the same keys takes no more space */
        fill(10, 1000);
    ck_assert_uint_eq(kv_store_readable(s), applied);
    set("9", "last");
    expect("9", "last", applied);
}
END_TEST

/* An error rolls back what is not committed. A client that was told of it, or has read it, must
 * never see it undone. */
START_TEST(a_value_that_was_read_stays_visible_after_a_rollback)
{
    commit();
    kv_store_close(s);
    open_map("small", 1u << 20);
    set("a", "1");
    commit();
    set("a", "2");
    set("a", "3");
    set("b", "4");

    roll_back_for_space(s, (struct raft_pos){5, 1});

    expect_in_view("b", ERR_NOT_FOUND);
    expect("a", "3", 3);
    expect("b", "4", 4);
    applied = 1;
    set("a", "2");
    expect("a", "3", 3);
    ck_assert_int_eq(kv_store_commit(s), 0); /* of a restore */
    expect("a", "3", 3);
    expect("b", "4", 4);
    set("a", "3");
    set("b", "4");
    commit();
    expect_in_view("b", 0);
    expect("a", "3", 3);
    set("a", "5");
    expect("a", "5", 5);
}
END_TEST

START_TEST(a_loaded_snapshot_clears_the_list)
{
    const atomic_bool never = false;
    struct dump_id id;

    set("a", "1");
    commit();
    ck_assert_int_eq(kv_store_dump(s, 7, temp_path("fresh"), temp_path("dump"), &never, &id), 0);
    kv_store_close(s);
    open_map("other", 1u << 30);
    expect("a", NULL, 0);

    ck_assert_int_eq(kv_store_load(s, 7, temp_path("dump"), &never), 0);

    expect("a", "1", 1);
    set("a", "2");
    expect("a", "2", 2);
}
END_TEST

/* ---- reads during commits ---- */

#define ROUNDS 10000u
#define KEYS   5u

static _Atomic raft_index responded; /* the last entry whose client has its response */

/* Entry i sets key i % KEYS to i. */
static void *read_rising(void *arg)
{
    struct bytes value;
    raft_index seen[KEYS] = {};

    bytes_init(&value, sizeof(raft_index));
    for (unsigned n = 0; responded < ROUNDS; n++) {
        raft_index least = responded, changed = 0, as_of = 0, content = 0;
        char key[2] = {(char)('0' + n % KEYS), '\0'};
        enum err err = 0;

        bytes_reset(&value);
        err = store_get(s, view_of_text(key), &value, &changed, &as_of);
        ck_assert_int_eq(err, least < KEYS && err != 0 ? ERR_NOT_FOUND : 0);
        if (err != 0)
            continue;
        memcpy(&content, value.data, sizeof content);
        ck_assert_uint_eq(content, changed);
        ck_assert_uint_eq(changed % KEYS, n % KEYS);
        ck_assert_uint_ge(as_of, least);
        ck_assert_uint_le(changed, as_of);
        ck_assert_uint_gt(changed + KEYS, as_of); /* the last change up to that position */
        ck_assert_uint_ge(changed, seen[n % KEYS]);
        seen[n % KEYS] = changed;
    }
    bytes_clear(&value);
    return arg;
}

START_TEST(reads_during_commits_never_go_back)
{
    pthread_t threads[READERS];
    struct command_result result;
    char key[2] = "";

    for (unsigned i = 0; i < READERS; i++)
        ck_assert_int_eq(pthread_create(&threads[i], NULL, read_rising, NULL), 0);
    for (raft_index i = 1; i <= ROUNDS; i++) {
        key[0] = (char)('0' + i % KEYS);
        ck_assert_int_eq(try_apply(set_at(i, 1, key, &i, sizeof i), &result), 0);
        responded = i;
        if (random_below(10) == 0)
            ck_assert_int_eq(kv_store_commit(s), 0);
    }
    for (unsigned i = 0; i < READERS; i++)
        pthread_join(threads[i], NULL);
}
END_TEST

static void add(TCase *t)
{
    tcase_add_test(t, an_applied_key_is_read_before_the_commit);
    tcase_add_test(t, a_deleted_key_is_absent_before_the_commit);
    tcase_add_test(t, a_write_that_fails_its_condition_is_not_read);
    tcase_add_test(t, an_entry_with_many_keys_is_read_after_the_commit);
    tcase_add_test(t, the_list_of_changes_has_a_limit);
    tcase_add_test(t, a_value_that_was_read_stays_visible_after_a_rollback);
    tcase_add_test(t, a_loaded_snapshot_clears_the_list);
    tcase_add_test(t, reads_during_commits_never_go_back);
}

int main(void)
{
    return run_tests("kv_recent", setup, teardown, add);
}

/* A restore by commands of the log: nothing is visible before its end, then everything at once; an
 * incomplete one has no effect. It continues after a restart, and on a member that got a snapshot
 * in the middle of it. */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "../records.h"
#include "store/disk/dump_file.h"
#include "store/verify.h"
#include "store_test.h"

#define MAP_SIZE (1ull << 28)
#define PART     50u /* records in each part */

static struct kv_store *s;
static raft_index applied;
static atomic_bool cancel;

static struct kv_store *open_store(const char *name)
{
    struct kv_store *opened = NULL;
    struct why why = {};

    ck_assert_msg(kv_store_open(temp_path(name), MAP_SIZE, 4, &opened, &why) == 0, "%s", why.text);
    return opened;
}

/* ---- commands ---- */

static struct command_result apply_to(struct kv_store *to, raft_index index, const struct command *c)
{
    struct entry *e = command_at(index, 1, c);
    struct command_result result = {};

    ck_assert_int_eq(apply_and_commit(to, &e, 1, &result), 0);
    entry_unref(e);
    return result;
}

static struct command_result apply(const struct command *c)
{
    return apply_to(s, ++applied, c);
}

static void set(const char *key, const char *value)
{
    apply(&(struct command){.op = COMMAND_SET, .key = view_of_text(key), .value = view_of_text(value)});
}

static raft_index begin(void)
{
    struct command_result result = apply(&(struct command){.op = COMMAND_RESTORE_BEGIN});

    ck_assert_int_eq(result.outcome, COMMAND_STAGED);
    ck_assert_uint_eq(result.restore_begin, applied);
    return applied;
}

/* A command with PART records "r0000".. from number `count` on; each value equals its key. */
static enum command_outcome part_to(struct kv_store *to, raft_index index, raft_index restore, uint64_t count)
{
    struct command c = {.op = COMMAND_RESTORE_PART, .restore_begin = restore, .records = count};
    struct bytes records;
    enum command_outcome outcome;
    char key[16];

    bytes_init(&records, 1 << 20);
    for (uint64_t i = count; i < count + PART; i++) {
        snprintf(key, sizeof key, "r%04u", (unsigned)i);
        part_append(&records, view_of_text(key), view_of_text(key));
    }
    c.value = bytes_view(&records);
    outcome = apply_to(to, index, &c).outcome;
    bytes_clear(&records);
    return outcome;
}

static enum command_outcome part(raft_index restore, uint64_t count)
{
    return part_to(s, ++applied, restore, count);
}

static enum command_outcome end(raft_index restore, uint64_t count)
{
    return apply(&(struct command){.op = COMMAND_RESTORE_END, .restore_begin = restore, .records = count}).outcome;
}

/* ---- the content ---- */

static uint64_t keys_of(struct kv_store *of)
{
    struct kv_stats stats;

    ck_assert_int_eq(kv_store_stats(of, &stats), 0);
    return stats.keys;
}

static raft_index index_of(struct kv_store *of, const char *key)
{
    struct kv_read_txn *v;
    struct view value;
    raft_index index = 0;

    ck_assert_int_eq(kv_read_txn_open(of, &v), 0);
    if (view_get(v, view_of_text(key), &value, &index) != 0)
        index = 0;
    kv_read_txn_close(v);
    return index;
}

static struct kv_position position_of(struct kv_store *of)
{
    struct kv_position p;

    ck_assert_int_eq(kv_store_position(of, &p), 0);
    return p;
}

static void print(void *, const char *fault)
{
    fprintf(stderr, "%s\n", fault);
}

/* Also checks everything that verify checks. */
static void expect_sound(void)
{
    struct verify v = {.on_error = print};
    struct verify_store checked = {};

    kv_store_close(s);
    verify_store(temp_path("map"), &v, &checked);
    ck_assert(checked.is_valid);
    ck_assert_uint_eq(v.errors, 0);
    s = open_store("map");
}

static void expect_old(void)
{
    ck_assert_uint_eq(keys_of(s), 2);
    ck_assert_uint_ne(index_of(s, "old"), 0);
    ck_assert_uint_eq(index_of(s, "r0001"), 0);
    expect_sound();
}

static void setup(void)
{
    temp_make();
    atomic_store(&cancel, false);
    applied = 0;
    s = open_store("map");
    set("old", "1");
    set("older", "2");
}

static void teardown(void)
{
    kv_store_close(s);
    temp_remove(temp_path(""));
}

/* ---- tests ---- */

START_TEST(a_restore_becomes_visible_at_its_end)
{
    raft_index restore = begin(), first = 0;
    struct kv_read_txn *before = NULL;
    struct view value;

    ck_assert_int_eq(part(restore, 0), COMMAND_STAGED);
    first = applied;
    set("meanwhile", "3"); /* the old content is still live */
    ck_assert_int_eq(part(restore, PART), COMMAND_STAGED);
    ck_assert_uint_eq(keys_of(s), 3);
    ck_assert_uint_eq(position_of(s).restoring, restore);
    ck_assert_int_eq(kv_read_txn_open(s, &before), 0);
    ck_assert_int_eq(end(restore, 2 * PART), COMMAND_RESTORED);
    ck_assert_uint_eq(keys_of(s), 2 * PART);
    ck_assert_uint_eq(index_of(s, "old"), 0);
    ck_assert_uint_eq(index_of(s, "meanwhile"), 0);
    ck_assert_uint_eq(index_of(s, "r0001"), first); /* a revision that was never used before */
    ck_assert_uint_eq(position_of(s).restoring, 0);
    ck_assert_int_eq(view_get(before, view_of_text("meanwhile"), &value, &first), 0);
    kv_read_txn_close(before);
    set("r0001", "changed");
    ck_assert_uint_eq(index_of(s, "r0001"), applied);
    expect_sound();
    ck_assert_uint_eq(index_of(s, "r0001"), applied); /* after a restart, too */
}
END_TEST

START_TEST(several_restores_can_follow_each_other)
{
    for (unsigned i = 1; i <= 4; i++) {
        raft_index restore = begin();

        for (unsigned k = 0; k < i; k++)
            ck_assert_int_eq(part(restore, k * PART), COMMAND_STAGED);
        ck_assert_int_eq(end(restore, i * PART), COMMAND_RESTORED);
        ck_assert_uint_eq(keys_of(s), i * PART);
        expect_sound();
    }
    ck_assert_int_eq(end(begin(), 0), COMMAND_RESTORED); /* by an empty store */
    ck_assert_uint_eq(keys_of(s), 0);
    ck_assert(!kv_store_has_client_data(s));
    expect_sound();
}
END_TEST

START_TEST(an_incomplete_restore_changes_nothing)
{
    raft_index restore = begin(), other = 0;

    ck_assert_int_eq(part(restore, 0), COMMAND_STAGED);
    ck_assert_int_eq(end(restore, PART + 1), COMMAND_ABANDONED); /* the last part was lost */
    ck_assert_int_eq(end(restore, PART), COMMAND_FAILED_CONDITION);
    expect_old();
    restore = begin();
    ck_assert_int_eq(part(restore, 0), COMMAND_STAGED);
    /* a part in the middle was lost */
    ck_assert_int_eq(part(restore, 2 * PART), COMMAND_ABANDONED);
    ck_assert_int_eq(part(restore, PART), COMMAND_FAILED_CONDITION);
    ck_assert_uint_eq(position_of(s).restoring, 0);
    restore = begin();
    ck_assert_int_eq(part(restore, 0), COMMAND_STAGED);
    other = begin();
    /* another restore replaced it */
    ck_assert_int_eq(part(restore, PART), COMMAND_FAILED_CONDITION);
    ck_assert_uint_eq(position_of(s).restoring, other);
    ck_assert_int_eq(part(other, 0), COMMAND_STAGED);
    ck_assert_int_eq(apply(&(struct command){.op = COMMAND_RESTORE_ABANDON, .restore_begin = restore}).outcome,
                     COMMAND_FAILED_CONDITION);
    ck_assert_int_eq(apply(&(struct command){.op = COMMAND_RESTORE_ABANDON, .restore_begin = other}).outcome,
                     COMMAND_ABANDONED);
    ck_assert_int_eq(end(other, PART), COMMAND_FAILED_CONDITION);
    expect_old();
}
END_TEST

START_TEST(a_restore_with_unordered_keys_changes_nothing)
{
    raft_index restore = begin();
    struct bytes records;
    struct command c = {.op = COMMAND_RESTORE_PART, .restore_begin = restore};

    bytes_init(&records, 1000);
    part_append(&records, view_of_text("b"), view_of_text("1"));
    part_append(&records, view_of_text("a"), view_of_text("2"));
    c.value = bytes_view(&records);
    ck_assert_int_eq(apply(&c).outcome, COMMAND_ABANDONED);
    bytes_clear(&records);
    expect_old();
}
END_TEST

/* A member that gets a snapshot in the middle of a restore applies the following commands like the
 * others. */
START_TEST(a_snapshot_includes_a_restore_in_progress)
{
    struct kv_store *other = open_store("other");
    raft_index restore = begin();
    struct dump_id first, second;

    ck_assert_int_eq(part(restore, 0), COMMAND_STAGED);
    ck_assert_int_eq(kv_store_dump(s, 5, temp_path("fresh"), temp_path("dump"), &cancel, &first), 0);
    ck_assert_int_eq(kv_store_load(other, 5, temp_path("dump"), &cancel), 0);
    ck_assert_uint_eq(position_of(other).restoring, restore);
    ck_assert_uint_eq(keys_of(other), 2);
    ck_assert_int_eq(kv_store_dump(other, 5, temp_path("fresh"), temp_path("dump"), &cancel, &second), 0);
    ck_assert(dump_id_equal(&first, &second));
    kv_store_close(other);
    other = open_store("other");
    ck_assert_int_eq(part(restore, PART), COMMAND_STAGED);
    ck_assert_int_eq(part_to(other, applied, restore, PART), COMMAND_STAGED);
    ck_assert_int_eq(end(restore, 2 * PART), COMMAND_RESTORED);
    ck_assert_int_eq(
        apply_to(other, applied,
                 &(struct command){.op = COMMAND_RESTORE_END, .restore_begin = restore, .records = 2 * PART})
            .outcome,
        COMMAND_RESTORED);
    ck_assert_uint_eq(position_of(s).hash, position_of(other).hash);
    ck_assert_uint_eq(index_of(other, "r0060"), index_of(s, "r0060"));
    kv_store_close(other);
}
END_TEST

static enum err restore_file(struct kv_store *into, struct dump_file *f, const struct kv_position *as, struct why *why)
{
    struct reader *r = dump_file_reader(f);
    enum err err = 0;

    ck_assert(reader_begin_backup(r));
    err = kv_store_restore(into, r, as);
    *why = r->why;
    reader_free(r);
    return err;
}

/* A backup made meanwhile has the old content. */
START_TEST(a_backup_excludes_a_restore_in_progress)
{
    struct kv_store *other = open_store("other");
    struct dump_file *f = dump_file_new(temp_path("scratch"));
    struct kv_position as = {.applied = {100, 9}, .metadata.format = FORMAT_OLDEST};
    struct dump_id id;
    struct why why = {};

    ck_assert_int_eq(part(begin(), 0), COMMAND_STAGED);
    ck_assert_int_eq(dump_file_create_nameless(f), 0);
    ck_assert_int_eq(kv_store_backup(s, 5, BACKUP_WITH_USERS, AUTH_MODE_NONE, f, &cancel, &id), 0);
    ck_assert_msg(restore_file(other, f, &as, &why) == 0, "%s", why.text);
    ck_assert_uint_eq(keys_of(other), 2);
    ck_assert_uint_eq(position_of(other).restoring, 0);
    dump_file_free(f);
    ck_assert_int_eq(kv_store_dump(s, 5, temp_path("fresh"), temp_path("dump"), &cancel, &id), 0);
    f = dump_file_new(temp_path("dump")); /* a snapshot for a member is not a backup */
    ck_assert_int_eq(dump_file_open(f, NULL), 0);
    ck_assert_int_eq(restore_file(other, f, &as, &why), ERR_FORMAT);
    dump_file_free(f);
    kv_store_close(other);
}
END_TEST

/* A kill at any moment: what was applied is there, and the same entries lead to the same result. */
START_TEST(a_restore_continues_after_a_kill)
{
    raft_index restore = begin(), last = applied + 41;

    kv_store_close(s);
    for (unsigned us = 200; position_of(s = open_store("map")).applied.index < last; us = us * 3 / 2) {
        pid_t pid = 0;

        ck_assert_uint_eq(position_of(s).restoring, restore);
        kv_store_close(s);
        pid = fork_to_kill();
        if (pid == 0) {
            s = open_store("map");
            for (applied = position_of(s).applied.index; applied < last - 1;)
                (void)part(restore, (applied - restore) * PART);
            _exit(end(restore, 40 * PART) == COMMAND_RESTORED ? 0 : 1);
        }
        usleep(us);
        kill(pid, SIGKILL);
        waitpid(pid, NULL, 0);
    }
    ck_assert_uint_eq(keys_of(s), 40 * PART);
    ck_assert_uint_eq(position_of(s).restoring, 0);
    expect_sound();
}
END_TEST

static void add(TCase *tc)
{
    tcase_add_test(tc, a_restore_becomes_visible_at_its_end);
    tcase_add_test(tc, several_restores_can_follow_each_other);
    tcase_add_test(tc, an_incomplete_restore_changes_nothing);
    tcase_add_test(tc, a_restore_with_unordered_keys_changes_nothing);
    tcase_add_test(tc, a_snapshot_includes_a_restore_in_progress);
    tcase_add_test(tc, a_backup_excludes_a_restore_in_progress);
    tcase_add_test(tc, a_restore_continues_after_a_kill);
}

int main(void)
{
    return run_tests("restore", setup, teardown, add);
}

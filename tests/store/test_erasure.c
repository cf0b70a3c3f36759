/* test_erasure.c -- COMMAND_ERASE, and the new files for the store and the log. The files are
 * searched for the old values. */
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "../filler.h"
#include "store/disk/file.h"
#include "store/kv/history/kv_history.h"
#include "store/kv/kv_copy.h"
#include "store/verify.h"
#include "store_test.h"

#define T(text)     view_of_text(text)
#define MARKER      "kQ7zXw2RfLp9VbN4"
#define FIRST_TIME  UINT64_C(1800000000000)
#define ENTRIES_MAX 4096

static struct kv_store *s;
static struct log_store *raft_log;
static struct entry *entries[ENTRIES_MAX]; /* by index */
static raft_index last;
static struct command_result result;

static void open_both(void)
{
    ck_assert_int_eq(kv_store_open(temp_path("kv"), 1u << 30, 4, &s, NULL), 0);
    ck_assert_int_eq(log_store_open(temp_path("log"), 1u << 30, &raft_log, NULL), 0);
}

static void close_both(void)
{
    ck_assert_int_eq(kv_store_commit(s), 0);
    kv_store_close(s);
    log_store_close(raft_log);
}

static raft_index append(struct entry *e)
{
    ck_assert_uint_lt(++last, ENTRIES_MAX);
    entries[last] = e;

    const struct log_write w = {.hard = {.term = 1, .vote = 7}, .first = last, .last = last, .entries = &e};
    ck_assert_int_eq(log_store_write(raft_log, &w), 0);
    ck_assert_int_eq(kv_store_apply(s, &e, 1, &result, NULL, NULL), 0);
    return last;
}

static raft_index apply(struct command c)
{
    c.has_envelope = true;
    c.envelope = (struct envelope){.origin.time_ms = FIRST_TIME + last + 1, .history_limit = UINT64_MAX};
    return append(command_at(last + 1, 1, &c));
}

static raft_index set(const char *key, struct view value)
{
    return apply((struct command){.op = COMMAND_SET, .key = T(key), .value = value});
}

static raft_index erase(raft_index revision)
{
    return apply((struct command){.op = COMMAND_ERASE, .compact_revision = revision});
}

static void setup(void)
{
    temp_make();
    open_both();
    last = 0;
    append(config_at(1, 1, 1));
    apply((struct command){.op = COMMAND_FORMAT, .format = FORMAT_COMPRESSED, .hash_key = {1, 2}});
}

static void teardown(void)
{
    close_both();
    unref_all(entries + 1, (unsigned)last);
    temp_remove(temp_path(""));
}

static bool has_marker(const char *name)
{
    struct stat st;

    ck_assert_int_eq(stat(temp_path(name), &st), 0);
    char *content = malloc((size_t)st.st_size);
    ck_assert_int_eq(file_load(temp_path(name), content, (size_t)st.st_size), st.st_size);

    const bool is_found = memmem(content, (size_t)st.st_size, MARKER, strlen(MARKER)) != NULL;
    free(content);
    return is_found;
}

static void report(void *, const char *error)
{
    ck_abort_msg("%s", error);
}

static void verify_and_reopen(void)
{
    struct verify v = {.on_error = report};
    struct verify_store store;
    struct verify_log checked;

    close_both();
    verify_store(temp_path("kv"), &v, &store);
    verify_log(temp_path("log"), &store, &v, &checked);
    ck_assert_uint_eq(checked.last, last);
    ck_assert_uint_eq(checked.hard.vote, 7);
    open_both();
}

/* ---- the command ---- */

static struct history_extent measure(raft_index revision)
{
    struct history_extent extent;
    struct kv_read_txn *t = NULL;

    ck_assert_int_eq(kv_store_commit(s), 0);
    ck_assert_int_eq(kv_read_txn_open(s, &t), 0);
    ck_assert_int_eq(kv_history_measure(t, NULL, revision, &extent), 0);
    kv_read_txn_close(t);
    return extent;
}

START_TEST(an_erasure_discards_the_changes_of_its_own_revision_too)
{
    const raft_index one = set("a", T("1")), two = set("a", T("2")), three = set("b", T("3"));

    ck_assert_uint_eq(measure(two).changes, 2);
    ck_assert_uint_eq(measure(two).first_ms, FIRST_TIME + one);
    ck_assert_uint_eq(measure(two).last_ms, FIRST_TIME + two);
    erase(two);
    ck_assert_int_eq(result.outcome, COMMAND_DONE);
    ck_assert_uint_eq(result.store_revision, three);
    ck_assert_uint_eq(measure(two).changes, 0);
    ck_assert_uint_eq(measure(three).changes, 1);
    verify_and_reopen();
    ck_assert_uint_eq(kv_store_metadata(s).compact_revision, two);
    ck_assert_uint_eq(kv_store_metadata(s).erased, two);

    erase(one);
    ck_assert_int_eq(result.outcome, COMMAND_DONE);
    ck_assert_uint_eq(kv_store_metadata(s).erased, two);
    erase(three + 1);
    ck_assert(result.outcome == COMMAND_ABSENT && result.absent == COMMAND_FUTURE_REVISION);
    ck_assert_uint_eq(measure(three).changes, 1);

    /* A watch must be able to begin at the store's revision. */
    const raft_index entry = erase(three);
    ck_assert_uint_eq(result.store_revision, entry);
    ck_assert_uint_eq(kv_store_metadata(s).kept.bytes, 0);
    verify_and_reopen();
}
END_TEST

START_TEST(an_erasure_follows_a_compaction_to_the_same_revision)
{
    set("a", T("1"));
    const raft_index two = set("a", T("2"));

    apply((struct command){.op = COMMAND_COMPACT, .compact_revision = two});
    ck_assert_uint_eq(measure(two).changes, 1);
    erase(two);
    ck_assert_uint_eq(measure(two).changes, 0);
}
END_TEST

/* ---- the store ---- */

static struct kv_store *open_copy(void)
{
    struct kv_store *copy = NULL;

    ck_assert_int_eq(kv_store_commit(s), 0);
    ck_assert_int_eq(kv_copy_open(s, temp_path("scratch"), NULL, &copy), 0);
    return copy;
}

static void set_scattered(unsigned count, const char *value)
{
    for (unsigned i = 0; i < count; i++) {
        char key[16];

        snprintf(key, sizeof key, "k%04u", i * 397 % count);
        set(key, T(value));
    }
}

static void expect_value(struct kv_read_txn *t, const char *key, const char *value)
{
    struct record r;

    ck_assert_int_eq(kv_read_txn_get(t, T(key), &r), 0);
    ck_assert(view_equal(r.value, T(value)));
}

/* In a record, in overflow pages, and in the table of large values. */
static const size_t sizes[] = {sizeof MARKER, 9000, 100000};

START_TEST(a_copy_has_the_content_of_the_store_without_the_old_values)
{
    static char secret[100000];
    struct kv_position before, after;
    struct kv_read_txn *old = NULL, *fresh = NULL;

    fill_incompressible(secret, sizeof secret, 1);
    memcpy(secret, MARKER, strlen(MARKER));
    set_scattered(300, "first");
    set("secret", view_of(secret, sizes[_i]));
    ck_assert_int_eq(kv_store_commit(s), 0);
    const raft_index copied = erase(set("secret", T("changed")));
    struct kv_store *copy = open_copy();
    ck_assert(has_marker("kv/data.mdb"));

    set_scattered(300, "second");
    ck_assert_int_eq(kv_store_commit(s), 0);
    for (raft_index i = copied + 1; i <= last; i++)
        ck_assert_int_eq(kv_store_apply(copy, &entries[i], 1, &result, NULL, NULL), 0);
    ck_assert_int_eq(kv_store_commit(copy), 0);
    ck_assert_int_eq(kv_copy_settle(copy), 0);
    ck_assert_int_eq(kv_store_position(s, &before), 0);
    ck_assert_int_eq(kv_read_txn_open(s, &old), 0);
    ck_assert_int_eq(kv_copy_swap(s, copy), 0);
    kv_copy_close(s, copy);

    ck_assert(!has_marker("kv/data.mdb"));
    ck_assert(!path_exists(temp_path("kv.next")));
    ck_assert(!kv_store_is_replaced(s));
    ck_assert_int_eq(kv_store_position(s, &after), 0);
    ck_assert_uint_eq(after.hash, before.hash);
    ck_assert_int_eq(kv_read_txn_open(s, &fresh), 0);
    expect_value(old, "k0007", "second");
    expect_value(fresh, "k0007", "second");
    kv_read_txn_close(old);
    kv_read_txn_close(fresh);
    ck_assert_uint_eq(measure(last).changes, 300);
    set_scattered(300, "third");
    verify_and_reopen();
}
END_TEST

START_TEST(a_copy_that_differs_does_not_replace_the_store)
{
    struct kv_store *copy = open_copy();
    struct entry *other = set_at(last + 1, 1, "a", "2", 1);
    struct kv_read_txn *t = NULL;

    set("a", T("1"));
    ck_assert_int_eq(kv_store_commit(s), 0);
    ck_assert_int_eq(kv_store_apply(copy, &other, 1, &result, NULL, NULL), 0);
    entry_unref(other);
    ck_assert_int_eq(kv_store_commit(copy), 0);
    ck_assert_int_eq(kv_copy_settle(copy), 0);
    ck_assert_int_eq(kv_copy_swap(s, copy), ERR_CORRUPT);
    kv_copy_close(s, copy);
    ck_assert(!path_exists(temp_path("kv.next")));
    ck_assert_int_eq(kv_read_txn_open(s, &t), 0);
    expect_value(t, "a", "1");
    kv_read_txn_close(t);
}
END_TEST

/* ---- the log ---- */

static enum err read_entry(raft_index index)
{
    struct entry *e = NULL;
    unsigned count = 0;
    const enum err err = log_store_read(raft_log, index, index, UINT64_MAX, 1, &e, &count);

    if (err != 0)
        return err;
    ck_assert(view_equal(entry_payload(e), entry_payload(entries[index])));
    entry_unref(e);
    return 0;
}

/* None, fewer than a write would delete, and more than one transaction copies. */
static const unsigned kept_counts[] = {0, 3, LOG_COPY_ENTRIES + 1};

START_TEST(an_erased_log_has_only_the_later_entries)
{
    set("in the table", T(MARKER));
    verify_and_reopen();
    const raft_index cut = set("in the journal", T(MARKER));
    ck_assert(has_marker("log/data.mdb"));
    ck_assert(has_marker("log/journal"));
    set_scattered(kept_counts[_i], "kept");

    ck_assert_int_eq(log_store_erase(raft_log, cut + 1), 0);
    ck_assert(!has_marker("log/data.mdb"));
    ck_assert(!has_marker("log/journal"));
    ck_assert(!path_exists(temp_path("log.next")));
    ck_assert(!log_store_is_replaced(raft_log));
    set("later", T("1"));
    for (unsigned round = 0; round < 2; round++) {
        ck_assert_int_eq(read_entry(cut), ERR_NOT_FOUND);
        for (raft_index i = cut + 1; i <= last; i++)
            ck_assert_int_eq(read_entry(i), 0);
        verify_and_reopen();
    }
}
END_TEST

static void add(TCase *c)
{
    tcase_add_test(c, an_erasure_discards_the_changes_of_its_own_revision_too);
    tcase_add_test(c, an_erasure_follows_a_compaction_to_the_same_revision);
    tcase_add_loop_test(c, a_copy_has_the_content_of_the_store_without_the_old_values, 0, countof(sizes));
    tcase_add_test(c, a_copy_that_differs_does_not_replace_the_store);
    tcase_add_loop_test(c, an_erased_log_has_only_the_later_entries, 0, countof(kept_counts));
}

int main(void)
{
    return run_tests("erasure", setup, teardown, add);
}

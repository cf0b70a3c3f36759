/* The hashes of the store and of its records: corruption on the disk is noticed [CATALOGUE A12,
 * D8]. */
#include <fcntl.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "../records.h"
#include "corrupt.h"
#include "store/disk/dump_file.h"
#include "store/lmdb/guard.h"
#include "store/lmdb/library.h"
#include "store_test.h"

#define MAP_SIZE (1ull << 28)
#define READERS  4u

static struct kv_store *s;
static raft_index applied;

static struct kv_store *open_at(const char *name)
{
    struct kv_store *out = NULL;
    struct why why = {};

    ck_assert_msg(kv_store_open(temp_path(name), MAP_SIZE, READERS, &out, &why) == 0, "%s", why.text);
    return out;
}

static void setup(void)
{
    temp_make();
    applied = 0;
    s = open_at("kv");
}

static void teardown(void)
{
    kv_store_close(s);
    temp_remove(temp_path(""));
}

static uint64_t hash_of(struct kv_store *store)
{
    struct kv_position p;

    ck_assert_int_eq(kv_store_position(store, &p), 0);
    return p.hash;
}

static void apply_to(struct kv_store *store, struct entry *e)
{
    struct command_result result;

    ck_assert_int_eq(apply_and_commit(store, &e, 1, &result), 0);
    entry_unref(e);
}

static void set(const char *key, const char *value)
{
    apply_to(s, set_at(++applied, 1, key, value, strlen(value)));
}

static void delete_key(const char *key)
{
    apply_to(s, command_at(++applied, 1, &(struct command){.op = COMMAND_DELETE, .key = view_of_text(key)}));
}

static enum err get(const char *key)
{
    struct kv_read_txn *v = NULL;
    struct view value;
    raft_index index;
    enum err err;

    ck_assert_int_eq(kv_read_txn_open(s, &v), 0);
    err = view_get(v, view_of_text(key), &value, &index);
    kv_read_txn_close(v);
    return err;
}

static void reopen(void)
{
    kv_store_close(s);
    s = open_at("kv");
}

static void flip_bit(const char *key, size_t bit)
{
    kv_store_close(s);
    ck_assert_int_eq(corrupt_record(temp_path("kv"), key, bit), 0);
    s = open_at("kv");
}

START_TEST(the_hash_depends_on_the_content_only)
{
    uint64_t empty = hash_of(s), one = 0, two = 0;

    set("a", "1");
    one = hash_of(s);
    set("b", "2");
    two = hash_of(s);
    ck_assert_uint_ne(empty, one);
    ck_assert_uint_ne(one, two);
    delete_key("b");
    ck_assert_uint_eq(hash_of(s), one); /* however the content came about */
    delete_key("absent");
    ck_assert_uint_eq(hash_of(s), one);
    set("a", "1");
    ck_assert_uint_ne(hash_of(s), one); /* it has another index, and so another ETag */
    delete_key("a");
    ck_assert_uint_eq(hash_of(s), empty);
    reopen();
    ck_assert_uint_eq(hash_of(s), empty);
}
END_TEST

START_TEST(the_hash_covers_the_configuration)
{
    uint64_t before = hash_of(s), first = 0;

    apply_to(s, config_at(++applied, 1, 3));
    first = hash_of(s);
    ck_assert_uint_ne(before, first);
    apply_to(s, config_at(++applied, 1, 2));
    ck_assert_uint_ne(first, hash_of(s));
    first = hash_of(s);
    reopen();
    ck_assert_uint_eq(first, hash_of(s));
    set("a", "1");
    delete_key("a");
    ck_assert_uint_eq(first, hash_of(s));
}
END_TEST

/* The same entries in other batches, with other commits, give the same hash after each entry. */
START_TEST(each_entry_has_a_hash)
{
    struct kv_store *other = open_at("other");
    struct entry *entries[40];
    struct command_result results[40];
    uint64_t at_once[40], one = 0;
    unsigned count = countof(entries);

    random_seed(5);
    for (unsigned i = 0; i < count; i++) {
        char key[8], value[8];

        snprintf(key, sizeof key, "k%u", random_below(5));
        snprintf(value, sizeof value, "v%u", i);
        entries[i] = i == 7 ? config_at(i + 1, 1, 3)
                     : random_below(4) == 0
                         ? command_at(i + 1, 1, &(struct command){.op = COMMAND_DELETE, .key = view_of_text(key)})
                         : set_at(i + 1, 1, key, value, strlen(value));
    }
    ck_assert_int_eq(kv_store_apply(s, entries, count, results, at_once, NULL), 0);
    ck_assert_int_eq(kv_store_commit(s), 0);
    ck_assert_uint_eq(at_once[count - 1], hash_of(s));
    for (unsigned i = 0; i < count; i++) {
        ck_assert_int_eq(kv_store_apply(other, &entries[i], 1, results, &one, NULL), 0);
        ck_assert_uint_eq(one, at_once[i]);
        if (random_below(3) == 0)
            ck_assert_int_eq(kv_store_commit(other), 0);
    }
    ck_assert_int_eq(kv_store_commit(other), 0);
    ck_assert_uint_eq(hash_of(other), hash_of(s));
    unref_all(entries, count);
    kv_store_close(other);
}
END_TEST

/* Any bit of index, hash or value. */
START_TEST(a_flipped_bit_is_noticed_by_every_read)
{
    static const size_t bits[] = {0, 13, 63, 64, 127, 128, 150, 1u << 20};

    set("good", "value");
    for (size_t i = 0; i < countof(bits); i++) {
        uint64_t before = 0;

        set("key", "a value of some bytes");
        before = hash_of(s);
        ck_assert_int_eq(get("key"), 0);
        flip_bit("key", bits[i]);
        ck_assert_int_eq(get("key"), ERR_CORRUPT);
        ck_assert_int_eq(get("good"), 0);
        /* LMDB does not notice, hence the hash in each record */
        ck_assert_uint_eq(hash_of(s), before);
    }
}
END_TEST

/* Flips a bit in every page that contains the key. */
static void change_key(const char *key, size_t byte)
{
    static char data[4u << 20];
    FILE *f = fopen(temp_path("kv/data.mdb"), "r+");
    size_t size = 0;
    char *at = data;

    ck_assert_ptr_nonnull(f);
    size = fread(data, 1, sizeof data, f);
    ck_assert_uint_lt(size, sizeof data);
    while ((at = memmem(at, size - (size_t)(at - data), key, strlen(key))) != NULL) {
        at[byte] ^= 1;
        at++;
    }
    ck_assert_int_eq(fseek(f, 0, SEEK_SET), 0);
    ck_assert_uint_eq(fwrite(data, 1, size, f), size);
    fclose(f);
}

/* The record is there under another key, so "no such key" would be a wrong response. */
START_TEST(a_flipped_bit_in_a_key_does_not_make_it_absent)
{
    for (unsigned i = 0; i < 300; i++) {
        char key[16];

        snprintf(key, sizeof key, "key-%03u-", i);
        set(key, "value");
    }
    for (size_t byte = 0; byte < 8; byte++) {
        char changed[] = "key-117-";

        changed[byte] ^= 1;
        kv_store_close(s);
        change_key("key-117-", byte);
        s = open_at("kv");
        ck_assert_int_eq(get("key-117-"), ERR_CORRUPT);
        ck_assert_int_eq(get("key-110-"), 0);
        ck_assert_int_eq(get("key-110"), ERR_NOT_FOUND);
        ck_assert_int_eq(get("a"), ERR_NOT_FOUND);
        ck_assert_int_eq(get("z"), ERR_NOT_FOUND);
        kv_store_close(s);
        change_key(changed, byte); /* as before */
        s = open_at("kv");
    }
}
END_TEST

START_TEST(a_scan_reports_a_corrupt_key_and_continues)
{
    struct view key, value;
    struct kv_read_txn *v = NULL;
    raft_index index;

    set("a", "1");
    set("b", "2");
    set("c", "3");
    flip_bit("b", 130);
    ck_assert_int_eq(kv_read_txn_open(s, &v), 0);
    ck_assert_int_eq(kv_read_txn_seek(v, view_of(NULL, 0), false), 0);
    ck_assert_int_eq(read_txn_next(v, &key, &value, &index), 0);
    ck_assert_int_eq(read_txn_next(v, &key, &value, &index), ERR_CORRUPT);
    ck_assert(view_equal(key, view_of_text("b")));
    ck_assert_int_eq(read_txn_next(v, &key, &value, &index), 0);
    ck_assert(view_equal(key, view_of_text("c")));
    ck_assert_int_eq(read_txn_next(v, &key, &value, &index), ERR_NOT_FOUND);
    kv_read_txn_close(v);
}
END_TEST

/* A condition must not depend on a corrupt record. A write without condition replaces the record,
 * and the corruption with it. */
START_TEST(a_condition_on_a_corrupt_record_is_an_error)
{
    struct command c = {.op = COMMAND_SET,
                        .condition = COMMAND_IF_REVISION,
                        .expected = 1,
                        .key = view_of_text("key"),
                        .value = view_of_text("x")};
    struct command_result result;
    struct entry *e = NULL;

    set("key", "value");
    flip_bit("key", 1);
    e = command_at(2, 1, &c);
    ck_assert_int_eq(kv_store_apply(s, &e, 1, &result, NULL, NULL), ERR_CORRUPT);
    entry_unref(e);
}
END_TEST

START_TEST(an_overwritten_record_is_valid_again)
{
    uint64_t expected = 0;

    set("key", "value");
    set("key", "other");
    expected = hash_of(s);
    delete_key("key");
    applied = 0;
    kv_store_close(s);
    temp_remove(temp_path("kv"));
    s = open_at("kv");
    set("key", "value");
    flip_bit("key", 140);
    set("key", "other");
    ck_assert_int_eq(get("key"), 0);
    ck_assert_uint_eq(hash_of(s), expected);
}
END_TEST

static enum err dump(struct kv_store *store, struct dump_id *id)
{
    static atomic_bool cancel;

    return kv_store_dump(store, 7, temp_path("dump.new"), temp_path("dump"), &cancel, id);
}

/* CATALOGUE D8. */
START_TEST(an_installed_store_has_the_same_hash_as_its_source)
{
    struct kv_store *other = open_at("other");
    static atomic_bool cancel;
    struct dump_id id;

    apply_to(s, config_at(++applied, 1, 3));
    for (unsigned i = 0; i < 500; i++) {
        char key[16];

        snprintf(key, sizeof key, "key-%u", i * 7919 % 1000);
        set(key, key);
    }
    delete_key("key-0");
    ck_assert_int_eq(dump(s, &id), 0);
    ck_assert_int_eq(kv_store_load(other, 7, temp_path("dump"), &cancel), 0);
    ck_assert_uint_eq(hash_of(other), hash_of(s));
    kv_store_close(other);
    other = open_at("other");
    ck_assert_uint_eq(hash_of(other), hash_of(s));
    kv_store_close(other);
}
END_TEST

/* A store with corrupt records is not sent to other members. */
START_TEST(no_snapshot_is_made_of_a_corrupt_store)
{
    struct dump_id id;

    set("a", "1");
    set("b", "2");
    ck_assert_int_eq(dump(s, &id), 0);
    flip_bit("b", 129);
    ck_assert_int_eq(dump(s, &id), ERR_CORRUPT);
}
END_TEST

/* A lost or reappeared record is valid in itself; only the sum of the hashes shows it. */
START_TEST(no_snapshot_is_made_of_a_store_with_a_wrong_hash)
{
    struct dump_id id;

    set("a", "1");
    kv_store_close(s);
    ck_assert_int_eq(corrupt_sum(temp_path("kv"), 1), 0);
    s = open_at("kv");
    ck_assert_int_eq(get("a"), 0);
    ck_assert_int_eq(dump(s, &id), ERR_CORRUPT);
}
END_TEST

/* As after a bug in raftd: only a comparison with other members finds it. */
START_TEST(another_value_gives_another_hash)
{
    uint64_t before = 0;
    struct dump_id id;

    set("a", "1");
    before = hash_of(s);
    kv_store_close(s);
    ck_assert_int_eq(corrupt_value(temp_path("kv"), "a", "3", 1), 0);
    s = open_at("kv");
    ck_assert_uint_ne(hash_of(s), before);
    ck_assert_int_eq(get("a"), 0);
    ck_assert_int_eq(dump(s, &id), 0);
}
END_TEST

/* No release wrote it. */
START_TEST(a_store_of_format_1_is_refused)
{
    struct entry *e = set_at(1, 1, "k", "v", 1);
    struct command_result result;
    struct kv_store *old = NULL;
    struct why why;

    ck_assert_int_eq(kv_store_open(temp_path("old"), 0, 1, &old, &why), 0);
    ck_assert_int_eq(apply_and_commit(old, &e, 1, &result), 0);
    entry_unref(e);
    kv_store_close(old);
    ck_assert_int_eq(corrupt_format(temp_path("old")), 0);
    ck_assert_int_eq(kv_store_open(temp_path("old"), 0, 1, &old, &why), ERR_FORMAT);
    ck_assert_ptr_nonnull(strstr(why.text, "has format 1"));
}
END_TEST

/* ---- quarantine ---- */

static struct kv_position position_of(struct kv_store *store)
{
    struct kv_position p;

    ck_assert_int_eq(kv_store_position(store, &p), 0);
    return p;
}

START_TEST(a_quarantine_survives_a_restart_and_ends_with_a_load)
{
    static atomic_bool cancel;
    struct dump_id id;

    set("a", "1");
    ck_assert_int_eq(dump(s, &id), 0);
    ck_assert(!position_of(s).quarantined);
    ck_assert_int_eq(kv_store_quarantine(s, "it differs"), 0);
    ck_assert(position_of(s).quarantined);
    reopen();
    ck_assert(position_of(s).quarantined);
    auto reopened = position_of(s);
    ck_assert_str_eq(reopened.quarantine_reason, "it differs");
    ck_assert_int_eq(get("a"), 0); /* whether it may be read is decided elsewhere */
    ck_assert_int_eq(kv_store_load(s, 7, temp_path("dump"), &cancel), 0);
    ck_assert(!position_of(s).quarantined);
    ck_assert(!path_exists(temp_path("kv.doubt")));
    ck_assert_int_eq(get("a"), 0);
    reopen();
    ck_assert(!position_of(s).quarantined);
    ck_assert_uint_eq(position_of(s).applied.index, 1);
}
END_TEST

START_TEST(a_quarantine_can_be_ended)
{
    ck_assert_int_eq(kv_store_quarantine(s, "it differs"), 0);
    ck_assert_int_eq(kv_store_end_quarantine(s), 0);
    reopen();
    ck_assert(!position_of(s).quarantined);
}
END_TEST

/* An invalid snapshot must not destroy the present store. */
START_TEST(a_quarantined_store_stays_until_the_snapshot_was_verified)
{
    static atomic_bool cancel;
    struct dump_id id;

    set("a", "1");
    ck_assert_int_eq(dump(s, &id), 0);
    ck_assert_int_eq(corrupt_file(temp_path("dump"), 400, 1) > 0, true);
    ck_assert_int_eq(kv_store_quarantine(s, "it differs"), 0);
    ck_assert_int_ne(kv_store_load(s, 7, temp_path("dump"), &cancel), 0);
    ck_assert_int_eq(get("a"), 0);
    ck_assert(position_of(s).quarantined);
}
END_TEST

static void overwrite(const char *path, long at, long size)
{
    FILE *f = fopen(path, "r+b");

    ck_assert_ptr_nonnull(f);
    ck_assert_int_eq(fseek(f, at, SEEK_SET), 0);
    while (size-- > 0)
        ck_assert_int_ne(fputc(0x5a, f), EOF);
    ck_assert_int_eq(fclose(f), 0);
}

START_TEST(an_unreadable_store_is_renamed)
{
    static atomic_bool cancel;
    struct why why = {};
    struct dump_id id;

    set("a", "1");
    ck_assert_int_eq(dump(s, &id), 0);
    kv_store_close(s);
    s = NULL;
    overwrite(temp_path("kv/data.mdb"), 0, 8192); /* LMDB's two meta pages */
    ck_assert_int_eq(kv_store_open(temp_path("kv"), MAP_SIZE, READERS, &s, &why), ERR_CORRUPT);
    ck_assert_int_eq(kv_store_set_aside(temp_path("kv"), why.text, &why), 0);
    s = open_at("kv");
    ck_assert(position_of(s).quarantined);
    ck_assert_uint_eq(position_of(s).applied.index, 0);
    ck_assert(path_exists(temp_path("kv.damaged")));
    ck_assert_int_eq(kv_store_load(s, 7, temp_path("dump"), &cancel), 0);
    ck_assert_int_eq(get("a"), 0);
    ck_assert(!path_exists(temp_path("kv.damaged")));
}
END_TEST

/* The note written by a signal handler (guard.h): the store is not opened again. */
START_TEST(a_note_written_by_a_signal_handler_is_read)
{
    struct why why = {};
    FILE *f = NULL;

    set("a", "1");
    kv_store_close(s);
    s = NULL;
    f = fopen(temp_path("kv.doubt"), "w");
    ck_assert_ptr_nonnull(f);
    fputs("unreadable\nit has an invalid page\n", f);
    ck_assert_int_eq(fclose(f), 0);
    ck_assert_int_eq(kv_store_open(temp_path("kv"), MAP_SIZE, READERS, &s, &why), ERR_CORRUPT);
    ck_assert_ptr_nonnull(strstr(why.text, "an invalid page"));
    ck_assert_int_eq(kv_store_set_aside(temp_path("kv"), "again", &why), 0);
    /* as after a crash in between */
    ck_assert_int_eq(kv_store_set_aside(temp_path("kv"), "again", &why), 0);
    ck_assert(path_exists(temp_path("kv.damaged")));
    s = open_at("kv");
    ck_assert(position_of(s).quarantined);
}
END_TEST

/* sanitizers report the signal themselves */
#if !defined __SANITIZE_ADDRESS__ && !defined __SANITIZE_THREAD__
/* [CATALOGUE G10] The file is truncated while the store is open: reading it causes SIGBUS, and the
 * process ends with a message. */
START_TEST(a_truncated_file_ends_the_process_with_a_message)
{
    struct why why = {};
    int status = 0;
    pid_t pid;

    for (unsigned i = 0; i < 100; i++)
        set("a", "1");
    kv_store_close(s);
    s = NULL;
    pid = fork();
    ck_assert_int_ge(pid, 0);
    if (pid == 0) {
        alarm(60);
        guard_install();
        s = open_at("kv");
        if (truncate(temp_path("kv/data.mdb"), 8192) != 0) /* only LMDB's two meta pages are left */
            _exit(2);
        (void)get("a");
        _exit(3);
    }
    ck_assert_int_eq(waitpid(pid, &status, 0), pid);
    ck_assert(WIFEXITED(status));
    ck_assert_int_eq(WEXITSTATUS(status), 1);
    ck_assert_int_eq(kv_store_open(temp_path("kv"), MAP_SIZE, READERS, &s, &why), ERR_CORRUPT);
}
END_TEST

/* LMDB divides by it. That does not trap on every processor, so an error is right, too. */
START_TEST(a_page_size_of_zero_is_reported)
{
    const off_t page_size_at = (off_t)library_page_header() + 24; /* in the first meta page */
    struct why why = {};
    int status = 0, fd;
    pid_t pid;

    kv_store_close(s);
    s = NULL;
    fd = open(temp_path("kv/data.mdb"), O_WRONLY);
    ck_assert_int_eq(pwrite(fd, &(uint32_t){0}, 4, page_size_at), 4);
    close(fd);
    pid = fork();
    ck_assert_int_ge(pid, 0);
    if (pid == 0) {
        guard_install();
        _exit(kv_store_open(temp_path("kv"), MAP_SIZE, READERS, &s, &why) != 0);
    }
    ck_assert_int_eq(waitpid(pid, &status, 0), pid);
    ck_assert(WIFEXITED(status));
    ck_assert_int_eq(WEXITSTATUS(status), 1);
}
END_TEST
#endif

START_TEST(a_scrub_finds_each_corrupt_record)
{
    struct bytes after;
    unsigned looked = 0, total = 0, bad = 0;
    enum err err = 0;

    bytes_init(&after, COMMAND_KEY_MAX);
    for (unsigned i = 0; i < 300; i++) {
        char key[16];

        snprintf(key, sizeof key, "key-%03u", i);
        set(key, "value");
    }
    flip_bit("key-000", 3);
    flip_bit("key-117", 70);
    flip_bit("key-299", 130);
    for (unsigned i = 0; i < 100 && err != ERR_NOT_FOUND; i++) {
        err = kv_store_scrub(s, &after, 32, 1u << 20, &looked);
        total += looked;
        bad += err == ERR_CORRUPT;
        ck_assert(err == 0 || err == ERR_CORRUPT || err == ERR_NOT_FOUND);
    }
    ck_assert_int_eq(err, ERR_NOT_FOUND);
    ck_assert_uint_eq(bad, 3);
    ck_assert_uint_eq(total, 300);
    bytes_clear(&after);
}
END_TEST

static void tests(TCase *c)
{
    tcase_add_test(c, the_hash_depends_on_the_content_only);
    tcase_add_test(c, the_hash_covers_the_configuration);
    tcase_add_test(c, each_entry_has_a_hash);
    tcase_add_test(c, a_flipped_bit_is_noticed_by_every_read);
    tcase_add_test(c, a_flipped_bit_in_a_key_does_not_make_it_absent);
    tcase_add_test(c, a_scan_reports_a_corrupt_key_and_continues);
    tcase_add_test(c, a_condition_on_a_corrupt_record_is_an_error);
    tcase_add_test(c, an_overwritten_record_is_valid_again);
    tcase_add_test(c, an_installed_store_has_the_same_hash_as_its_source);
    tcase_add_test(c, no_snapshot_is_made_of_a_corrupt_store);
    tcase_add_test(c, no_snapshot_is_made_of_a_store_with_a_wrong_hash);
    tcase_add_test(c, another_value_gives_another_hash);
    tcase_add_test(c, a_store_of_format_1_is_refused);
    tcase_add_test(c, a_quarantine_survives_a_restart_and_ends_with_a_load);
    tcase_add_test(c, a_quarantine_can_be_ended);
    tcase_add_test(c, a_quarantined_store_stays_until_the_snapshot_was_verified);
    tcase_add_test(c, an_unreadable_store_is_renamed);
    tcase_add_test(c, a_note_written_by_a_signal_handler_is_read);
#if !defined __SANITIZE_ADDRESS__ && !defined __SANITIZE_THREAD__
    tcase_add_test(c, a_truncated_file_ends_the_process_with_a_message);
    tcase_add_test(c, a_page_size_of_zero_is_reported);
#endif
    tcase_add_test(c, a_scrub_finds_each_corrupt_record);
}

int main(void)
{
    return run_tests("integrity", setup, teardown, tests);
}

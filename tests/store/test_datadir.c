/* The data directory: one owner, an identity that is replaced atomically, and no corruption of
 * directories of other programs. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/check.h"
#include "base/err.h"
#include "store/datadir.h"
#include "store_test.h"

#define OWNER "localhost:4001"

static const struct identity someone = {.cluster = 0xfeedfacecafebeefull,
                                        .id = (1ull << 53) - 1,
                                        .name = "node.1-a_b",
                                        .joined = 12345678901234ull,
                                        .removed = true};

static void setup(void)
{
    temp_make();
}

static void teardown(void)
{
    temp_remove(temp_path(""));
}

static struct datadir *open_dir(const char *name)
{
    struct datadir *d;
    struct why why = {};

    ck_assert_msg(datadir_open(temp_path(name), OWNER, &d, &why) == 0, "%s", why.text);
    return d;
}

static void write_text(const char *name, const char *text)
{
    FILE *f = fopen(temp_path(name), "w");

    ck_assert_ptr_nonnull(f);
    fputs(text, f);
    fclose(f);
}

static size_t read_text(const char *name, char *text, size_t size)
{
    FILE *f = fopen(temp_path(name), "r");
    size_t n;

    ck_assert_ptr_nonnull(f);
    n = fread(text, 1, size - 1, f);
    text[n] = '\0';
    fclose(f);
    return n;
}

static void expect_identity(const struct datadir *d, const struct identity *want)
{
    const struct identity *got = datadir_identity(d);

    ck_assert_uint_eq(got->cluster, want->cluster);
    ck_assert_uint_eq(got->id, want->id);
    ck_assert_str_eq(got->name, want->name);
    ck_assert_uint_eq(got->joined, want->joined);
    ck_assert_int_eq(got->removed, want->removed);
}

static void expect_refused(const char *name, enum err want, const char *word)
{
    struct datadir *d = NULL;
    struct why why = {};

    ck_assert_int_eq(datadir_open(temp_path(name), OWNER, &d, &why), want);
    ck_assert_ptr_null(d);
    ck_assert_msg(strstr(why.text, word) != NULL, "\"%s\" does not say \"%s\"", why.text, word);
}

START_TEST(a_new_directory_is_made_with_its_parents)
{
    struct datadir *d = open_dir("a/b/c");
    struct stat st;

    expect_identity(d, &(struct identity){});
    ck_assert_int_eq(stat(temp_path("a"), &st), 0);
    ck_assert_uint_eq(st.st_mode & 07777, 0700);
    ck_assert_int_eq(stat(temp_path("a/b/c"), &st), 0);
    ck_assert_uint_eq(st.st_mode & 07777, 0700);
    ck_assert_str_eq(datadir_path(d, DATADIR_LOG), temp_path("a/b/c/log"));
    ck_assert_str_eq(datadir_path(d, DATADIR_KV), temp_path("a/b/c/kv"));
    datadir_close(d);
    datadir_close(NULL);
}
END_TEST

START_TEST(the_identity_survives)
{
    struct datadir *d = open_dir("d");

    ck_assert_int_eq(datadir_save(d, &someone, NULL), 0);
    expect_identity(d, &someone);
    datadir_close(d);
    d = open_dir("d/");
    expect_identity(d, &someone);
    datadir_close(d);
}
END_TEST

START_TEST(a_second_owner_is_refused_with_the_name_of_the_first)
{
    struct datadir *d = open_dir("d");
    char pid[32];

    snprintf(pid, sizeof pid, "%ld", (long)getpid());
    expect_refused("d", ERR_LOCKED, OWNER);
    expect_refused("d", ERR_LOCKED, pid);
    datadir_close(d);
    datadir_close(open_dir("d"));
}
END_TEST

/* CATALOGUE G7: LMDB would admit a second process. */
START_TEST(a_second_process_is_refused)
{
    struct datadir *d = open_dir("d");
    int status;
    pid_t child = fork();

    ck_assert_int_ge(child, 0);
    if (child == 0) {
        struct datadir *other;

        _exit(datadir_open(temp_path("d"), OWNER, &other, NULL) == ERR_LOCKED ? 0 : 1);
    }
    ck_assert_int_eq(waitpid(child, &status, 0), child);
    ck_assert(WIFEXITED(status) && WEXITSTATUS(status) == 0);
    datadir_close(d);
}
END_TEST

START_TEST(a_directory_of_another_program_is_not_changed)
{
    mkdir(temp_path("home"), 0755);
    write_text("home/letter.txt", "Dear ...");
    expect_refused("home", ERR_FORMAT, "letter.txt");
    ck_assert(!path_exists(temp_path("home/lock")));
    ck_assert(!path_exists(temp_path("home/raftd")));
}
END_TEST

/* A log without an identity belongs to a member whose identity was lost; a new one must not vote in
 * its place. */
START_TEST(a_lost_identity_is_not_replaced_by_a_new_one)
{
    struct datadir *d = open_dir("d");

    datadir_close(d);
    mkdir(temp_path("d/log"), 0700);
    unlink(temp_path("d/raftd"));
    expect_refused("d", ERR_FORMAT, "log");
}
END_TEST

START_TEST(an_existing_empty_directory_is_accepted)
{
    mkdir(temp_path("d"), 0755);
    mkdir(temp_path("d/lost+found"), 0700); /* with a file system of its own */
    datadir_close(open_dir("d"));
}
END_TEST

START_TEST(a_file_in_place_of_the_directory_is_refused)
{
    write_text("file", "x");
    expect_refused("file", ERR_EXISTS, "not a directory");
}
END_TEST

START_TEST(a_name_that_is_too_long_is_refused)
{
    char name[5000];
    struct datadir *d;
    struct why why;

    memset(name, 'x', sizeof name - 1);
    name[sizeof name - 1] = '\0';
    ck_assert_int_eq(datadir_open(name, OWNER, &d, &why), ERR_TOO_LONG);
}
END_TEST

START_TEST(a_newer_format_is_refused_with_both_numbers)
{
    datadir_close(open_dir("d"));
    write_text("d/raftd", "format=42\nsomething=new\n");
    expect_refused("d", ERR_FORMAT, "format 42");
    expect_refused("d", ERR_FORMAT, "format 1");
}
END_TEST

START_TEST(every_corrupt_byte_is_found)
{
    struct datadir *d = open_dir("d");
    char text[1000];
    size_t size;
    FILE *f;

    ck_assert_int_eq(datadir_save(d, &someone, NULL), 0);
    datadir_close(d);
    size = read_text("d/raftd", text, sizeof text);
    for (size_t i = 0; i < size; i++) {
        struct datadir *other = NULL;
        enum err err;

        text[i] ^= 1;
        f = fopen(temp_path("d/raftd"), "w");
        ck_assert_uint_eq(fwrite(text, 1, size, f), size);
        fclose(f);
        err = datadir_open(temp_path("d"), OWNER, &other, NULL);
        ck_assert_msg(err == ERR_CORRUPT || err == ERR_FORMAT, "byte %zu: %d", i, err);
        text[i] ^= 1;
    }
    for (size_t cut = 0; cut < size; cut += 3) {
        struct datadir *other = NULL;

        f = fopen(temp_path("d/raftd"), "w");
        ck_assert_uint_eq(fwrite(text, 1, cut, f), cut);
        fclose(f);
        ck_assert_int_ne(datadir_open(temp_path("d"), OWNER, &other, NULL), 0);
    }
}
END_TEST

START_TEST(a_half_written_identity_is_ignored)
{
    struct datadir *d = open_dir("d");

    ck_assert_int_eq(datadir_save(d, &someone, NULL), 0);
    datadir_close(d);
    write_text("d/raftd.new", "format=1\nclu");
    d = open_dir("d");
    expect_identity(d, &someone);
    datadir_close(d);

    unlink(temp_path("d/raftd")); /* interrupted during the very first start */
    d = open_dir("d");
    expect_identity(d, &(struct identity){});
    datadir_close(d);
}
END_TEST

static void make_stores(const struct datadir *d)
{
    struct log_store *log;
    struct kv_store *kv;

    ck_assert_int_eq(log_store_open(datadir_path(d, DATADIR_LOG), 1 << 20, &log, NULL), 0);
    log_store_close(log);
    ck_assert_int_eq(kv_store_open(datadir_path(d, DATADIR_KV), 1 << 20, 1, &kv, NULL), 0);
    kv_store_close(kv);
}

START_TEST(wiping_removes_log_and_store)
{
    struct identity fresh = {.id = 5, .name = "again"};
    struct datadir *d = open_dir("d");

    ck_assert_int_eq(datadir_save(d, &someone, NULL), 0);
    make_stores(d);
    ck_assert(path_exists(temp_path("d/log/data.mdb")));
    ck_assert_int_eq(datadir_wipe(d, &fresh, NULL), 0);
    ck_assert(!path_exists(temp_path("d/log")));
    ck_assert(!path_exists(temp_path("d/kv")));
    expect_identity(d, &fresh);
    make_stores(d);
    datadir_close(d);

    d = open_dir("d"); /* a completed wipe is not repeated */
    expect_identity(d, &fresh);
    ck_assert(path_exists(temp_path("d/log/data.mdb")));
    struct datadir *replaced = open_dir("e");
    ck_assert_int_eq(rename(temp_path("e"), temp_path("away")), 0);
    ck_assert_int_eq(rename(temp_path("d"), temp_path("e")), 0);
    ck_assert_int_eq(datadir_wipe(replaced, &fresh, NULL), ERR_IO);
    ck_assert(path_exists(temp_path("e/log/data.mdb")));
    datadir_close(replaced);
    datadir_close(d);
}
END_TEST

/* An interrupted wipe is finished by the next open. */
START_TEST(an_interrupted_wipe_is_finished)
{
    struct identity fresh = {.id = 5, .name = "again"};
    struct datadir *d = open_dir("d");

    ck_assert_int_eq(datadir_save(d, &someone, NULL), 0);
    make_stores(d);
    write_text("d/kv/in.the.way", "");
    ck_assert_int_ne(datadir_wipe(d, &fresh, NULL), 0);
    datadir_close(d);
    unlink(temp_path("d/kv/in.the.way"));
    ck_assert(path_exists(temp_path("d/kv")));

    d = open_dir("d");
    ck_assert(!path_exists(temp_path("d/kv")));
    expect_identity(d, &fresh);
    datadir_close(d);
}
END_TEST

START_TEST(a_lack_of_permission_is_reported)
{
    if (geteuid() == 0)
        return; /* root has all permissions */
    mkdir(temp_path("closed"), 0500);
    expect_refused("closed/d", ERR_PERMISSION, "closed");
}
END_TEST

/* Paper 5.1: votes and entries are on disk before they are acknowledged; without them a member must
 * not take part again. */
START_TEST(a_member_without_its_log_is_refused)
{
    struct datadir *d = open_dir("d");
    struct why why = {};

    ck_assert_int_eq(datadir_check_log(d, &why), 0); /* not a member yet */
    ck_assert_int_eq(datadir_save(d, &someone, NULL), 0);
    ck_assert_int_eq(datadir_check_log(d, &why), ERR_CORRUPT);
    ck_assert_ptr_nonnull(strstr(why.text, "d/log/data.mdb"));
    ck_assert_int_eq(mkdir(temp_path("d/log"), 0700), 0);
    write_text("d/log/data.mdb", "");
    ck_assert_int_eq(datadir_check_log(d, &why), 0);
    datadir_close(d);
}
END_TEST

START_TEST(a_symbolic_link_in_place_of_the_lock_is_not_followed)
{
    char text[32];

    ck_assert_int_eq(mkdir(temp_path("d"), 0700), 0);
    write_text("precious", "precious");
    ck_assert_int_eq(symlink(temp_path("precious"), temp_path("d/lock")), 0);
    expect_refused("d", err_from_errno(ELOOP), "d/lock");
    read_text("precious", text, sizeof text);
    ck_assert_str_eq(text, "precious");
}
END_TEST

START_TEST(a_pipe_in_place_of_the_identity_does_not_block)
{
    ck_assert_int_eq(mkdir(temp_path("d"), 0700), 0);
    ck_assert_int_eq(mkfifo(temp_path("d/raftd"), 0600), 0);
    expect_refused("d", ERR_CORRUPT, "d/raftd");
}
END_TEST

static void expect_taken(const char *name)
{
    struct datadir *d = NULL;

    expect_refused(name, ERR_LOCKED, "in use");
    ck_assert_int_eq(datadir_open_read_only(temp_path(name), &d, NULL), ERR_LOCKED);
    ck_assert_int_ne(datadir_create(temp_path(name), OWNER, &d, NULL), 0);
}

START_TEST(a_removed_lock_file_admits_no_second_process)
{
    struct datadir *d = open_dir("d");

    unlink(temp_path("d/lock"));
    expect_taken("d");
    write_text("d/lock", "");
    expect_taken("d");
    ck_assert_int_eq(rename(temp_path("d"), temp_path("e")), 0);
    expect_taken("e");
    datadir_close(d);
    datadir_close(open_dir("e"));
}
END_TEST

/* The lock of the first release, which uses no other. */
static int lock_as_before(const char *name)
{
    int fd = open(temp_path(name), O_RDWR | O_CREAT | O_CLOEXEC, 0600);

    ck_assert_int_ge(fd, 0);
    if (flock(fd, LOCK_EX | LOCK_NB) == 0)
        return fd;
    close(fd);
    return -1;
}

START_TEST(the_first_release_and_this_one_exclude_each_other)
{
    struct datadir *d = open_dir("d");
    int lock = lock_as_before("d/lock");

    ck_assert_int_lt(lock, 0);
    datadir_close(d);
    lock = lock_as_before("d/lock");
    ck_assert_int_ge(lock, 0);
    expect_taken("d");
    close(lock);
    datadir_close(open_dir("d"));
}
END_TEST

START_TEST(a_replaced_lock_file_is_locked_again)
{
    struct datadir *d = open_dir("d");
    struct why why = {};
    int lock = -1;

    make_stores(d);
    unlink(temp_path("d/lock"));
    write_text("d/lock", "");
    ck_assert_msg(datadir_check_files(d, (struct replaced_files){}, &why) == 0, "%s", why.text);
    ck_assert_int_lt(lock_as_before("d/lock"), 0);
    expect_refused("d", ERR_LOCKED, OWNER);

    unlink(temp_path("d/lock"));
    lock = lock_as_before("d/lock"); /* as if another process had been faster */
    ck_assert_int_ge(lock, 0);
    ck_assert_int_eq(datadir_check_files(d, (struct replaced_files){}, &why), ERR_LOCKED);
    close(lock);
    datadir_close(d);
}
END_TEST

static void expect_loss(struct datadir *d, const char *word)
{
    struct why why = {};

    ck_assert_int_eq(datadir_check_files(d, (struct replaced_files){}, &why), ERR_IO);
    ck_assert_msg(strstr(why.text, word) != NULL, "\"%s\" does not say \"%s\"", why.text, word);
}

static void expect_no_loss(struct datadir *d)
{
    struct why why = {};

    ck_assert_msg(datadir_check_files(d, (struct replaced_files){}, &why) == 0, "%s", why.text);
}

/* A member that writes to a deleted file would lose acknowledged writes at its next start. */
START_TEST(a_running_member_notices_that_its_files_are_gone)
{
    static const char *const parts[] = {"d/raftd", "d/log/data.mdb", "d/log/journal", "d/kv/data.mdb", "d/log", "d"};
    struct datadir *d = open_dir("d");

    make_stores(d);
    expect_no_loss(d);
    for (size_t i = 0; i < countof(parts); i++) {
        ck_assert_int_eq(rename(temp_path(parts[i]), temp_path("elsewhere")), 0);
        expect_loss(d, temp_path(parts[i]));
        ck_assert_int_eq(rename(temp_path("elsewhere"), temp_path(parts[i])), 0);
        expect_no_loss(d);
    }
    datadir_close(d);
}
END_TEST

START_TEST(a_running_member_notices_that_its_files_were_replaced)
{
    struct datadir *d = open_dir("d");

    make_stores(d);
    expect_no_loss(d);
    ck_assert_int_eq(datadir_save(d, &someone, NULL), 0); /* by a copy with another inode */
    expect_no_loss(d);
    ck_assert_int_eq(rename(temp_path("d/log/journal"), temp_path("journal")), 0);
    write_text("d/log/journal", "another");
    expect_loss(d, "d/log/journal");
    ck_assert_int_eq(rename(temp_path("journal"), temp_path("d/log/journal")), 0);
    expect_no_loss(d);

    ck_assert_int_eq(rename(temp_path("d"), temp_path("elsewhere")), 0);
    datadir_close(open_dir("d"));
    expect_loss(d, "/d was");
    datadir_close(d);
}
END_TEST

static struct datadir *open_member(void)
{
    struct datadir *d = open_dir("d");
    struct identity member = someone;

    member.removed = false;
    ck_assert_int_eq(datadir_save(d, &member, NULL), 0);
    make_stores(d);
    expect_no_loss(d);
    return d;
}

static int watch_new_files(void)
{
    const int watch = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);

    ck_assert_int_ge(inotify_add_watch(watch, temp_path("d"), IN_CREATE | IN_MOVED_TO), 0);
    return watch;
}

static void expect_no_new_file(int watch)
{
    char event[sizeof(struct inotify_event) + NAME_MAX + 1] = "";

    ck_assert_msg(read(watch, event, sizeof event) < 0, "%s was created", event + sizeof(struct inotify_event));
    close(watch);
}

START_TEST(a_removal_is_recorded_without_a_new_file)
{
    struct datadir *d = open_member();
    const int watch = watch_new_files();

    ck_assert_int_eq(datadir_save(d, &someone, NULL), 0);
    expect_identity(d, &someone);
    datadir_close(d);
    expect_no_new_file(watch);
    d = open_dir("d");
    expect_identity(d, &someone);
    datadir_close(d);
}
END_TEST

START_TEST(a_removal_leaves_another_identity_unchanged)
{
    struct datadir *d = open_member();

    datadir_close(open_dir("other"));
    ck_assert_int_eq(rename(temp_path("other/raftd"), temp_path("d/raftd")), 0);
    ck_assert_int_eq(datadir_save(d, &someone, NULL), ERR_CORRUPT);
    datadir_close(d);
    d = open_dir("d");
    expect_identity(d, &(struct identity){});
    datadir_close(d);
}
END_TEST

/* kubeadm reset deletes the files, in any order, while the removed member is still running. */
START_TEST(nothing_is_created_while_the_directory_is_emptied)
{
    struct datadir *d = open_member();
    const int watch = watch_new_files();

    unlink(temp_path("d/lock"));
    expect_no_loss(d);
    unlink(temp_path("d/raftd"));
    ck_assert_int_eq(datadir_save(d, &someone, NULL), 0);
    datadir_close(d);
    expect_no_new_file(watch);
}
END_TEST

START_TEST(an_emptied_directory_keeps_no_snapshot)
{
    struct datadir *d = open_member();

    temp_remove(temp_path("d/kv"));
    temp_remove(temp_path("d/log"));
    unlink(temp_path("d/lock"));
    unlink(temp_path("d/raftd"));
    ck_assert_int_eq(mkdir(temp_path("d/kv.next"), 0700), 0);
    write_text("d/kv.next/data.mdb", "");
    write_text("d/incoming", "");
    write_text("d/dump", "");
    write_text("d/ballast", "");
    datadir_close(d);
    ck_assert_int_eq(rmdir(temp_path("d")), 0);
}
END_TEST

static void add(TCase *t)
{
    tcase_add_test(t, a_removed_lock_file_admits_no_second_process);
    tcase_add_test(t, the_first_release_and_this_one_exclude_each_other);
    tcase_add_test(t, a_replaced_lock_file_is_locked_again);
    tcase_add_test(t, a_removal_is_recorded_without_a_new_file);
    tcase_add_test(t, a_removal_leaves_another_identity_unchanged);
    tcase_add_test(t, nothing_is_created_while_the_directory_is_emptied);
    tcase_add_test(t, an_emptied_directory_keeps_no_snapshot);
    tcase_add_test(t, a_running_member_notices_that_its_files_are_gone);
    tcase_add_test(t, a_running_member_notices_that_its_files_were_replaced);
    tcase_add_test(t, a_member_without_its_log_is_refused);
    tcase_add_test(t, a_symbolic_link_in_place_of_the_lock_is_not_followed);
    tcase_add_test(t, a_pipe_in_place_of_the_identity_does_not_block);
    tcase_add_test(t, a_new_directory_is_made_with_its_parents);
    tcase_add_test(t, the_identity_survives);
    tcase_add_test(t, a_second_owner_is_refused_with_the_name_of_the_first);
    tcase_add_test(t, a_second_process_is_refused);
    tcase_add_test(t, a_directory_of_another_program_is_not_changed);
    tcase_add_test(t, a_lost_identity_is_not_replaced_by_a_new_one);
    tcase_add_test(t, an_existing_empty_directory_is_accepted);
    tcase_add_test(t, a_file_in_place_of_the_directory_is_refused);
    tcase_add_test(t, a_name_that_is_too_long_is_refused);
    tcase_add_test(t, a_newer_format_is_refused_with_both_numbers);
    tcase_add_test(t, every_corrupt_byte_is_found);
    tcase_add_test(t, a_half_written_identity_is_ignored);
    tcase_add_test(t, wiping_removes_log_and_store);
    tcase_add_test(t, an_interrupted_wipe_is_finished);
    tcase_add_test(t, a_lack_of_permission_is_reported);
}

int main(void)
{
    return run_tests("datadir", setup, teardown, add);
}

/* A full disk: writes end in ERR_NO_SPACE and change nothing, reads continue, and writes continue
 * in the same environment once there is space [CATALOGUE A7, G5]. Needs root, for a small file
 * system in a mount namespace of its own. */
#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "../records.h"
#include "history.h"
#include "store/disk/ballast.h"
#include "store_test.h"

#define MAP_SIZE   (1ull << 30)
#define EXIT_SKIP  77
#define DISK_SIZE  "size=6m"
#define READERS    200u
#define VALUE_SIZE 100000u

static const char *directory;

static bool has_no_holes; /* the file system cannot punch them */

int fallocate(int fd, int mode, off_t offset, off_t len)
{
    if (!has_no_holes || (mode & FALLOC_FL_PUNCH_HOLE) == 0)
        return (int)syscall(SYS_fallocate, fd, mode, offset, len);
    errno = EOPNOTSUPP;
    return -1;
}

/* The disk passes for ext4, whose reserve for root has so many blocks left; 0: it does not. */
static fsblkcnt_t left_to_root;
static uid_t user;

int statfs(const char *file, struct statfs *buf)
{
    const int rc = (int)syscall(SYS_statfs, file, buf);

    if (rc == 0 && left_to_root != 0) {
        buf->f_type = EXT4_SUPER_MAGIC;
        buf->f_bfree += left_to_root;
    }
    return rc;
}

uid_t geteuid(void)
{
    return user;
}

static void setup(void)
{
    left_to_root = 0;
    has_no_holes = false;
    directory = temp_make();
    ck_assert_int_eq(mount("raftd-test", directory, "tmpfs", 0, DISK_SIZE), 0);
}

static void teardown(void)
{
    ck_assert_int_eq(umount(directory), 0);
    temp_remove(directory);
}

/* Fills the disk up to `leave` bytes. */
static void fill_disk(size_t leave)
{
    static const char page[4096];
    const char *path = temp_path("filler");
    int fd = open(path, O_WRONLY | O_CREAT | O_APPEND, 0600);
    off_t size;

    ck_assert_int_ge(fd, 0);
    while (write(fd, page, sizeof page) == sizeof page)
        ;
    size = lseek(fd, 0, SEEK_END);
    ck_assert_int_eq(ftruncate(fd, size - (off_t)leave), 0);
    close(fd);
}

static void empty_disk(void)
{
    ck_assert_int_eq(unlink(temp_path("filler")), 0);
}

START_TEST(the_log_continues_when_there_is_space_again)
{
    static struct log_history before, h;
    struct log_store *s, *other;
    struct log_write w;
    struct entry *entries[HISTORY_BATCH_MAX];
    struct why why = {};
    enum err err = 0;

    memset(&h, 0, sizeof h);
    ck_assert_int_eq(log_store_open(temp_path("log"), MAP_SIZE, &s, NULL), 0);
    fill_disk(100000);
    for (unsigned i = 0; err == 0; i++) {
        before = h;
        log_history_next(&h, &w, entries);
        w.keep_from = h.keep_from = 0;
        err = log_store_write(s, &w);
        log_history_drop(&w);
        ck_assert_uint_lt(i, 2000);
    }
    ck_assert_int_eq(err, ERR_NO_SPACE);
    h = before;
    ck_assert_msg(log_history_holds(&h, s, &why), "%s", why.text);
    ck_assert_int_eq(log_store_open(temp_path("other"), MAP_SIZE, &other, &why), ERR_NO_SPACE);

    empty_disk();
    for (unsigned i = 0; i < 50; i++) {
        log_history_next(&h, &w, entries);
        ck_assert_int_eq(log_store_write(s, &w), 0);
        log_history_drop(&w);
    }
    log_store_close(s);
    ck_assert_int_eq(log_store_open(temp_path("log"), MAP_SIZE, &s, &why), 0);
    ck_assert_msg(log_history_holds(&h, s, &why), "%s", why.text);
    log_store_close(s);
}
END_TEST

START_TEST(the_store_continues_when_there_is_space_again)
{
    struct kv_store *s;
    struct command_result result;
    static uint8_t value[2000];
    struct entry *e;
    struct kv_read_txn *v;
    struct view got;
    struct why why;
    raft_index applied = 0, index;
    char key[16];
    enum err err = 0;

    ck_assert_int_eq(kv_store_open(temp_path("kv"), MAP_SIZE, 2, &s, NULL), 0);
    fill_disk(100000);
    while (err == 0) {
        snprintf(key, sizeof key, "%u", (unsigned)applied);
        e = set_at(applied + 1, 1, key, value, sizeof value);
        err = apply_and_commit(s, &e, 1, &result);
        entry_unref(e);
        applied += err == 0;
        ck_assert_uint_lt(applied, 2000);
    }
    ck_assert_int_eq(err, ERR_NO_SPACE);
    ck_assert_int_eq(kv_read_txn_open(s, &v), 0);
    ck_assert_uint_eq(kv_read_txn_applied(v), applied);
    ck_assert_int_eq(view_get(v, view_of_text("0"), &got, &index), 0);
    kv_read_txn_close(v);

    empty_disk();
    e = set_at(applied + 1, 1, key, value, sizeof value);
    ck_assert_int_eq(apply_and_commit(s, &e, 1, &result), 0);
    entry_unref(e);
    ck_assert_int_eq(result.outcome, COMMAND_CREATED);
    kv_store_close(s);
    fill_disk(0);
    ck_assert_int_eq(kv_store_open(temp_path("other"), MAP_SIZE, 2, &s, &why), ERR_NO_SPACE);
    ck_assert_ptr_nonnull(strstr(why.text, "full"));
}
END_TEST

/* Their slots are in several pages of LMDB's lock file. */
static void open_all_readers_on_a_full_disk(void)
{
    struct kv_read_txn *readers[READERS];
    struct kv_store *s = NULL;

    ck_assert_int_eq(kv_store_open(temp_path("kv"), MAP_SIZE, READERS, &s, NULL), 0);
    fill_disk(0);
    for (unsigned i = 0; i < READERS; i++)
        ck_assert_int_eq(kv_read_txn_open(s, &readers[i]), 0);
    for (unsigned i = 0; i < READERS; i++)
        kv_read_txn_close(readers[i]);
    kv_store_close(s);
}

START_TEST(a_full_disk_stops_neither_a_reader_nor_the_next_start)
{
    open_all_readers_on_a_full_disk();
    open_all_readers_on_a_full_disk();
}
END_TEST

static void commit_command(struct kv_store *s, raft_index index, struct command c)
{
    struct entry *e = command_at(index, 1, &c);
    struct command_result result;

    ck_assert_int_eq(apply_and_commit(s, &e, 1, &result), 0);
    entry_unref(e);
}

/* No further entry brings the commits that this takes. */
START_TEST(a_dropped_history_returns_its_space_to_a_full_disk)
{
    static const uint8_t value[20000];
    const struct command set = {.op = COMMAND_SET, .key = view_of_text("key"), .value = view_of(value, sizeof value)};
    struct kv_store *s;
    raft_index index = 1;

    ck_assert_int_eq(kv_store_open(temp_path("kv"), MAP_SIZE, 2, &s, NULL), 0);
    commit_command(s, index, (struct command){.op = COMMAND_FORMAT, .format = FORMAT_HISTORY});
    while (kv_store_history_used(s) < (4u << 20))
        commit_command(s, ++index, set);
    fill_disk(0);
    index++;
    commit_command(s, index,
                   (struct command){.op = COMMAND_AUTO_COMPACT, .compact_revision = index, .has_envelope = true});
    for (unsigned commits = 0; kv_store_needs_trim(s); commits++) {
        const enum err err = kv_store_commit(s);

        ck_assert(err == 0 || err == ERR_NO_SPACE);
        ck_assert_uint_lt(commits, 100);
    }
    ck_assert_uint_ge(kv_store_space(s).disk_left, 2u << 20);
    kv_store_close(s);
}
END_TEST

/* A store with a ballast, on a disk of 32 MB. */
struct served {
    struct kv_store *store;
    struct ballast *ballast;
    raft_index applied;
};

static struct served open_served(void)
{
    struct served m = {};

    ck_assert_int_eq(mount(NULL, directory, NULL, MS_REMOUNT, "size=32m"), 0);
    ck_assert_int_eq(kv_store_open(temp_path("kv"), MAP_SIZE, 2, &m.store, NULL), 0);
    m.ballast = ballast_open(temp_path("ballast"));
    ballast_make(m.ballast);
    kv_store_use_ballast(m.store, m.ballast);
    return m;
}

static void close_served(struct served *m)
{
    kv_store_close(m->store);
    ballast_close(m->ballast);
}

/* Size 0 deletes the key. */
static void change_key(struct served *m, unsigned number, size_t size)
{
    static const uint8_t value[VALUE_SIZE];
    char key[16];

    snprintf(key, sizeof key, "%u", number);
    commit_command(m->store, ++m->applied,
                   (struct command){.op = size == 0 ? COMMAND_DELETE : COMMAND_SET,
                                    .key = view_of_text(key),
                                    .value = view_of(value, size)});
}

/* Returns the number of keys that it has set. */
static unsigned fill_store(struct served *m)
{
    unsigned count = 0;

    while (kv_store_space(m->store).for_set > VALUE_SIZE)
        change_key(m, count++, VALUE_SIZE);
    return count;
}

/* Another program takes all that becomes free. The deletions write far more than the ballast has,
 * most of it into holes, and the first set was accepted before the disk was full. */
START_TEST(deletes_go_on_while_a_disk_is_kept_full)
{
    struct served m = open_served();
    const unsigned large = fill_store(&m), small = 500;

    for (unsigned i = 0; i < large; i++)
        change_key(&m, i, 0);
    for (unsigned i = 0; i < small; i++)
        change_key(&m, i, 10);
    fill_disk(0);
    change_key(&m, 0, VALUE_SIZE);
    for (unsigned i = 0; i < small; i++) {
        fill_disk(0);
        ck_assert(!kv_store_space(m.store).lacks_ballast);
        change_key(&m, i, 0);
    }
    close_served(&m);
}
END_TEST

START_TEST(a_spent_ballast_shows_until_there_is_space)
{
    struct served m = open_served();

    ck_assert(ballast_release(m.ballast, MAP_SIZE));
    fill_disk(0);
    ck_assert(kv_store_space(m.store).lacks_ballast);
    empty_disk();
    ck_assert_uint_ge(kv_store_measure_space(m.store).for_set, VALUE_SIZE + VALUE_SIZE / 2);
    fill_disk(0);
    ck_assert(!kv_store_space(m.store).lacks_ballast);
    close_served(&m);
}
END_TEST

START_TEST(a_ballast_that_root_has_left_is_replaced)
{
    struct ballast *b = NULL;

    ck_assert_int_eq(chdir(directory), 0);
    ck_assert_int_eq(chmod(".", 0777), 0);
    b = ballast_open("./ballast");
    ballast_make(b);
    ballast_close(b);
    ck_assert_int_eq(seteuid(1), 0);
    b = ballast_open("./ballast");
    ck_assert_int_eq(seteuid(0), 0);
    ck_assert_int_eq(ballast_level(b), BALLAST_AMPLE);
    ballast_close(b);
    ck_assert_int_eq(chdir("/"), 0);
}
END_TEST

/* The ballast has 512 blocks. Run 0 is that of root, who gets all of them back. */
START_TEST(a_ballast_that_would_only_refill_the_reserve_of_root_is_spent)
{
    struct served m;

    user = (uid_t)_i;
    left_to_root = 2000;
    m = open_served();
    fill_disk(0);
    left_to_root = 1800;
    ck_assert(!kv_store_space(m.store).lacks_ballast);
    left_to_root = 1400;
    ck_assert(kv_store_space(m.store).lacks_ballast == (user != 0));
    left_to_root = 2000;
    ck_assert(!kv_store_space(m.store).lacks_ballast);
    close_served(&m);
}
END_TEST

START_TEST(without_holes_new_values_take_the_place_of_deleted_ones)
{
    struct served m;
    unsigned first = 0, count = 0;

    has_no_holes = true;
    m = open_served();
    ck_assert(kv_store_space(m.store).keeps_free_pages);
    first = count = fill_store(&m);
    for (unsigned round = 0; round < 3; round++) {
        ck_assert_uint_lt(kv_store_measure_space(m.store).for_set, VALUE_SIZE);
        for (unsigned i = 0; i < count; i++)
            change_key(&m, i, 0);
        ck_assert_uint_ge(kv_store_measure_space(m.store).for_set, VALUE_SIZE + VALUE_SIZE / 2);
        count = fill_store(&m);
        ck_assert_uint_gt(count, first / 2);
    }
    close_served(&m);
}
END_TEST

/* XFS allocates them by itself. */
START_TEST(blocks_beyond_the_end_of_the_log_return_to_the_disk)
{
    struct log_store *s = NULL;
    struct stat st;
    int fd = -1;

    has_no_holes = _i == 1;
    ck_assert_int_eq(mount(NULL, directory, NULL, MS_REMOUNT, "size=32m"), 0);
    ck_assert_int_eq(log_store_open(temp_path("log"), MAP_SIZE, &s, NULL), 0);
    fd = open(temp_path("log/data.mdb"), O_WRONLY);
    ck_assert_int_eq(fstat(fd, &st), 0);
    ck_assert_int_eq(fallocate(fd, FALLOC_FL_KEEP_SIZE, st.st_size, 24u << 20), 0);
    close(fd);
    ck_assert_int_eq(log_store_checkpoint(s), 0);
    ck_assert_uint_lt(log_store_disk_size(s), 1u << 20);
    log_store_close(s);
}
END_TEST

START_TEST(a_full_disk_does_not_change_the_identity)
{
    struct identity old = identity_history(1), new = identity_history(2);
    struct datadir *d, *other;
    struct why why = {};

    ck_assert_int_eq(datadir_open(temp_path("d"), "nobody", &d, NULL), 0);
    ck_assert_int_eq(datadir_save(d, &old, NULL), 0);
    fill_disk(0);
    ck_assert_int_eq(datadir_save(d, &new, &why), ERR_NO_SPACE);
    ck_assert(identity_history_holds(1, datadir_identity(d)));
    ck_assert(!path_exists(temp_path("d/raftd.new")));
    ck_assert_int_eq(datadir_open(temp_path("other"), "nobody", &other, &why), ERR_NO_SPACE);
    datadir_close(d);
    /* a full disk does not prevent a start */
    ck_assert_int_eq(datadir_open(temp_path("d"), "nobody", &d, NULL), 0);
    ck_assert(identity_history_holds(1, datadir_identity(d)));
    empty_disk();
    ck_assert_int_eq(datadir_save(d, &new, NULL), 0);
    datadir_close(d);
}
END_TEST

static void add(TCase *t)
{
    tcase_add_test(t, the_log_continues_when_there_is_space_again);
    tcase_add_test(t, the_store_continues_when_there_is_space_again);
    tcase_add_test(t, a_dropped_history_returns_its_space_to_a_full_disk);
    tcase_add_test(t, a_full_disk_stops_neither_a_reader_nor_the_next_start);
    tcase_add_test(t, deletes_go_on_while_a_disk_is_kept_full);
    tcase_add_test(t, a_spent_ballast_shows_until_there_is_space);
    tcase_add_test(t, a_ballast_that_root_has_left_is_replaced);
    tcase_add_loop_test(t, a_ballast_that_would_only_refill_the_reserve_of_root_is_spent, 0, 2);
    tcase_add_test(t, without_holes_new_values_take_the_place_of_deleted_ones);
    tcase_add_loop_test(t, blocks_beyond_the_end_of_the_log_return_to_the_disk, 0, 2);
    tcase_add_test(t, a_full_disk_does_not_change_the_identity);
}

int main(void)
{
    if (unshare(CLONE_NEWNS) != 0 || mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) != 0) {
        fprintf(stderr, "SKIPPED: a full disk needs root, to mount a small file system: %s\n", strerror(errno));
        return EXIT_SKIP;
    }
    return run_tests("full_disk", setup, teardown, add);
}

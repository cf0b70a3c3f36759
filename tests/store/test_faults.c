/* Each system call that changes a file fails once, in each possible way. The caller gets an error,
 * nothing acknowledged is lost, an error after which the state of the disk is unknown is permanent,
 * and the next process can start [CATALOGUE A7, C9, G6].
 *
 * This program replaces libc's write, fdatasync, fsync and rename, and the pwrite and writev below
 * those of raftd. */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/uio.h>
#include <unistd.h>

#include "../records.h"
#include "history.h"
#include "store/disk/file.h"
#include "store/disk/whole_write.h"
#include "store_test.h"

#define MAP_SIZE (64u << 20)
#define SHORT    (-1) /* instead of an errno: only half is written, as on a disk that fills up */

static struct {
    bool on;
    unsigned calls; /* how many calls succeed before the one that fails */
    int how;        /* errno or SHORT */
    bool failed;
} fault;

static const int ways[] = {EIO, ENOSPC, SHORT};

static void arm(unsigned calls, int how)
{
    fault.on = true;
    fault.failed = false;
    fault.calls = calls;
    fault.how = how;
}

static bool disarm(void)
{
    fault.on = false;
    return fault.failed;
}

static bool is_due(void)
{
    if (!fault.on || fault.failed || --fault.calls > 0)
        return false;
    fault.failed = true;
    return true;
}

/* libc's own function, which is replaced here. ISO C has no conversion for the pointer. */
static void find_real(const char *name, void *function)
{
    void *symbol = dlsym(RTLD_NEXT, name);

    ck_assert_ptr_nonnull(symbol);
    memcpy(function, &symbol, sizeof symbol);
}

static int strike(void)
{
    errno = fault.how;
    return -1;
}

/* A quota: the largest size of a file. A write of n bytes at `offset` is cut short there. */
static off_t quota = INT64_MAX;

static size_t within_quota(off_t offset, size_t n)
{
    return offset >= quota ? 0 : (off_t)n <= quota - offset ? n : (size_t)(quota - offset);
}

/* The disk loses the data of the next write. The kernel reports that once to each descriptor, and
 * another thread may flush before the thread that wrote. */
static struct {
    struct kv_store *store; /* not NULL: called at the next write */
    bool lost;
    int reported[4];
    unsigned count;
} write_back;

static void lose_write(void)
{
    struct kv_store *s = write_back.store;
    raft_index synced;

    if (s == NULL)
        return;
    write_back.store = NULL;
    write_back.lost = true;
    ck_assert_int_eq(kv_store_sync(s, &synced), ERR_IO);
}

static bool hears_of_loss(int fd)
{
    for (unsigned i = 0; i < write_back.count; i++)
        if (write_back.reported[i] == fd)
            return false;
    if (write_back.lost)
        write_back.reported[write_back.count++] = fd;
    return write_back.lost;
}

#define DISK_SHORT (1u << 20) /* so little space that each commit punches holes for free pages */
static uint64_t disk_free;    /* bytes that the disk reports at most */

int statvfs(const char *file, struct statvfs *buf)
{
    int (*real)(const char *, struct statvfs *);
    int rc;

    find_real("statvfs", &real);
    rc = real(file, buf);
    if (rc == 0 && buf->f_bavail > disk_free / buf->f_frsize)
        buf->f_bavail = disk_free / buf->f_frsize;
    return rc;
}

/* Starts a reader after LMDB has written a commit's meta page, and before it shows the commit to
 * readers. */
static struct {
    struct kv_store *store; /* not NULL: called at the next such moment */
    struct kv_read_txn *view;
} early;

static void begin_early(off_t offset)
{
    struct kv_store *s = early.store;

    if (s == NULL || offset >= 2 * (off_t)4096)
        return;
    early.store = NULL;
    ck_assert_int_eq(kv_read_txn_open(s, &early.view), 0);
}

static struct {
    bool lack_space; /* for the extents that a hole adds */
    unsigned tried;
} holes;

int fallocate(int fd, int mode, off_t offset, off_t len)
{
    int (*real)(int, int, off_t, off_t);

    find_real("fallocate", &real);
    holes.tried += (mode & FALLOC_FL_PUNCH_HOLE) != 0;
    if ((mode & FALLOC_FL_PUNCH_HOLE) != 0 && holes.lack_space) {
        errno = ENOSPC;
        return -1;
    }
    if ((mode & FALLOC_FL_PUNCH_HOLE) != 0 || within_quota(offset, (size_t)len) == (size_t)len)
        return real(fd, mode, offset, len);
    errno = EDQUOT;
    return -1;
}

static ssize_t faulty_pwrite(int fd, const void *buf, size_t n, off_t offset)
{
    ssize_t (*real)(int, const void *, size_t, off_t), done;

    find_real("pwrite", &real);
    lose_write();
    if (within_quota(offset, n) < n) {
        errno = EDQUOT;
        return within_quota(offset, n) == 0 ? -1 : real(fd, buf, within_quota(offset, n), offset);
    }
    if (!is_due()) {
        done = real(fd, buf, n, offset);
        begin_early(offset);
        return done;
    }
    return fault.how == SHORT ? real(fd, buf, n / 2, offset) : strike();
}

ssize_t write(int fd, const void *buf, size_t n)
{
    ssize_t (*real)(int, const void *, size_t);

    find_real("write", &real);
    if (!is_due())
        return real(fd, buf, n);
    return fault.how == SHORT ? real(fd, buf, n / 2) : strike();
}

static ssize_t faulty_writev(int fd, const struct iovec *iovec, int count)
{
    ssize_t (*real)(int, const struct iovec *, int);

    find_real("writev", &real);
    lose_write();
    if (within_quota(lseek(fd, 0, SEEK_CUR), (size_t)count * iovec[0].iov_len) < (size_t)count * iovec[0].iov_len) {
        errno = EDQUOT;
        return -1;
    }
    if (!is_due())
        return real(fd, iovec, count);
    return fault.how == SHORT ? real(fd, iovec, 1) : strike();
}

static struct {
    ino_t inode;
    bool is_flushed;
} watched;

static void record_flush(int fd)
{
    struct stat st;

    if (fstat(fd, &st) == 0 && st.st_ino == watched.inode)
        watched.is_flushed = true;
}

/* For calls that cannot be done by half SHORT means success. */
int fdatasync(int fildes)
{
    int (*real)(int);

    find_real("fdatasync", &real);
    record_flush(fildes);
    if (hears_of_loss(fildes)) {
        errno = EIO;
        return -1;
    }
    return is_due() && fault.how != SHORT ? strike() : real(fildes);
}

int fsync(int fd)
{
    int (*real)(int);

    find_real("fsync", &real);
    record_flush(fd);
    return is_due() && fault.how != SHORT ? strike() : real(fd);
}

int rename(const char *old, const char *new)
{
    int (*real)(const char *, const char *);

    find_real("rename", &real);
    return is_due() && fault.how != SHORT ? strike() : real(old, new);
}

static void setup(void)
{
    temp_make();
    disk_free = UINT64_MAX;
}

static void teardown(void)
{
    temp_remove(temp_path(""));
}

/* ---- the log ---- */

static enum err write_log(struct log_store *s, struct log_history *h)
{
    struct entry *entries[HISTORY_BATCH_MAX];
    struct log_write w;
    enum err err;

    log_history_next(h, &w, entries);
    err = log_store_write(s, &w);
    log_history_drop(&w);
    return err;
}

static struct log_store *open_log(void)
{
    struct log_store *s;
    struct why why = {};

    ck_assert_msg(log_store_open(temp_path("log"), MAP_SIZE, &s, &why) == 0, "%s", why.text);
    return s;
}

/* Writes until the fault occurs. *h is then the acknowledged state, and *next the write in
 * flight. */
static enum err write_until_fault(struct log_store *s, struct log_history *h, struct log_history *next)
{
    enum err err = 0;

    *next = *h;
    while (err == 0) {
        *h = *next;
        err = write_log(s, next);
        if (err == 0 && fault.failed)
            *h = *next; /* the failed call did not matter */
        if (fault.failed)
            break;
    }
    return err;
}

START_TEST(the_log_reports_each_fault)
{
    static struct log_history h, next, more;
    unsigned no_space = 0, io = 0;
    struct why why = {};

    memset(&h, 0, sizeof h);
    for (unsigned round = 0; round < 30 * countof(ways); round++) {
        struct log_store *s = open_log();
        enum err err;

        arm(1 + round / countof(ways), ways[round % countof(ways)]);
        err = write_until_fault(s, &h, &next);
        ck_assert(disarm());
        ck_assert(err == ERR_IO || err == ERR_NO_SPACE || (err == 0 && fault.how != EIO));
        if (fault.how == EIO)
            ck_assert_int_eq(err, ERR_IO);
        if (fault.how == SHORT)
            ck_assert_int_eq(err, 0);
        if (err == ERR_IO) {
            more = h;
            ck_assert_int_eq(write_log(s, &more), ERR_IO); /* a second attempt must not succeed */
            io++;
        }
        if (err == ERR_NO_SPACE) {
            ck_assert_msg(log_history_holds(&h, s, &why), "%s", why.text);
            ck_assert_int_eq(write_log(s, &h), 0);
            next = h;
            no_space++;
        }
        log_store_close(s);

        s = open_log();
        if (log_history_holds(&next, s, &why))
            h = next;
        else
            ck_assert_msg(log_history_holds(&h, s, &why), "%s", why.text);
        log_store_close(s);
    }
    ck_assert_uint_ge(io, 30);
    ck_assert_uint_ge(no_space, 10);
}
END_TEST

/* A killed process may have left a commit that is not durable, and whose freed pages must not
 * become holes. */
START_TEST(the_log_is_flushed_before_its_first_write)
{
    struct log_store *s = NULL;
    struct why why = {};

    log_store_close(open_log());
    arm(1, EIO);
    ck_assert_int_eq(log_store_open(temp_path("log"), MAP_SIZE, &s, &why), ERR_IO);
    ck_assert(disarm());
    ck_assert_ptr_nonnull(strstr(why.text, "/log cannot be flushed"));
}
END_TEST

/* ---- the store ---- */

static enum err apply(struct kv_store *s, raft_index *applied)
{
    struct entry *entries[HISTORY_BATCH_MAX];
    struct command_result results[HISTORY_BATCH_MAX];
    unsigned count = kv_history_next(*applied, entries);
    enum err err = apply_and_commit(s, entries, count, results);

    unref_all(entries, count);
    if (err == 0)
        *applied += count;
    return err;
}

static struct kv_store *open_map(void)
{
    struct kv_store *s;
    struct why why = {};

    ck_assert_msg(kv_store_open(temp_path("kv"), MAP_SIZE, 2, &s, &why) == 0, "%s", why.text);
    return s;
}

START_TEST(the_store_reports_each_fault)
{
    raft_index applied = 0, after = 0;
    struct why why = {};

    for (unsigned round = 0; round < 20 * countof(ways); round++) {
        struct kv_store *s = open_map();
        enum err err = 0;

        arm(1 + round / countof(ways), ways[round % countof(ways)]);
        while (err == 0 && !fault.failed)
            err = apply(s, &applied);
        ck_assert(disarm());
        ck_assert(err == ERR_IO || err == ERR_NO_SPACE || (err == 0 && fault.how != EIO));
        if (fault.how == EIO)
            ck_assert_int_eq(err, ERR_IO);
        if (fault.how == SHORT)
            ck_assert_int_eq(err, 0);
        if (err == ERR_IO)
            ck_assert_int_eq(apply(s, &applied), ERR_IO);
        if (err == ERR_NO_SPACE)
            ck_assert_int_eq(apply(s, &applied), 0);
        kv_store_close(s);

        s = open_map();
        ck_assert_msg(kv_history_holds(s, &after, &why), "%s", why.text);
        ck_assert_uint_ge(after, applied);
        applied = after;
        kv_store_close(s);
    }
}
END_TEST

/* After a failed flush it is unknown what the kernel has dropped, even if the next flush
 * succeeds. */
START_TEST(a_failed_sync_of_the_store_is_permanent)
{
    struct kv_store *s = open_map();
    raft_index applied = 0, synced = 0;

    ck_assert_int_eq(apply(s, &applied), 0);
    arm(1, EIO);
    ck_assert_int_eq(kv_store_sync(s, &synced), ERR_IO);
    ck_assert(disarm());
    ck_assert_uint_eq(synced, 0);
    ck_assert_int_eq(kv_store_sync(s, &synced), ERR_IO);
    ck_assert_int_eq(apply(s, &applied), ERR_IO);
    kv_store_close(s);
}
END_TEST

/* The kernel reports a failed write once to each descriptor. If another thread's flush got that
 * report instead of the commit, the commit would count as durable. */
START_TEST(each_flush_reports_a_lost_write)
{
    struct kv_store *s = open_map();
    raft_index applied = 0;

    ck_assert_int_eq(apply(s, &applied), 0);
    write_back.store = s;
    ck_assert_int_eq(apply(s, &applied), ERR_IO);
    ck_assert(write_back.lost);
    write_back.lost = false;
    kv_store_close(s);
}
END_TEST

static enum err set_next(struct kv_store *s, raft_index *applied)
{
    static uint8_t value[3000];
    struct command_result result;
    char key[16];
    struct entry *e;
    enum err err;

    snprintf(key, sizeof key, "%u", (unsigned)*applied);
    e = set_at(*applied + 1, 1, key, value, sizeof value);
    err = apply_and_commit(s, &e, 1, &result);
    entry_unref(e);
    *applied += err == 0;
    return err;
}

/* A disk that fails is not taken for one that is only full. */
START_TEST(an_io_error_on_a_full_disk_is_permanent)
{
    struct kv_store *s = open_map();
    raft_index applied = 0;

    ck_assert_int_eq(set_next(s, &applied), 0);
    disk_free = 0;
    arm(1, EIO);
    ck_assert_int_eq(set_next(s, &applied), ERR_IO);
    ck_assert(disarm());
    kv_store_close(s);
}
END_TEST

/* With a quota the disk still reports free space, and writes are cut short. */
START_TEST(a_quota_counts_as_a_full_disk)
{
    struct kv_store *s = open_map();
    raft_index applied = 0;
    enum err err = 0;

    ck_assert_uint_gt(kv_store_space(s).for_set, 0);
    quota = 1000000;
    while (err == 0 && applied < 1000)
        err = set_next(s, &applied);
    ck_assert_int_eq(err, ERR_NO_SPACE);
    ck_assert_uint_eq(kv_store_measure_space(s).for_set, 0);
    quota = INT64_MAX;
    ck_assert_uint_ge(kv_store_measure_space(s).for_set, 10000);
    ck_assert_int_eq(set_next(s, &applied), 0);
    kv_store_close(s);
}
END_TEST

#define LARGE 30u /* values of 600 KB */

static void set_large(struct kv_store *s, raft_index *applied, uint8_t fill, bool gone)
{
    static uint8_t value[600000];
    struct command_result results[LARGE];
    struct entry *entries[LARGE];
    char key[16];

    memset(value, fill, sizeof value);
    for (unsigned i = 0; i < LARGE; i++) {
        struct command c = {.op = gone ? COMMAND_DELETE : COMMAND_SET};

        snprintf(key, sizeof key, "%u", i);
        c.key = view_of_text(key);
        c.value = view_of(value, gone ? 0 : sizeof value);
        entries[i] = command_at(*applied + 1 + i, 1, &c);
    }
    ck_assert_int_eq(kv_store_apply(s, entries, LARGE, results, NULL, NULL), 0);
    unref_all(entries, LARGE);
    *applied += LARGE;
}

START_TEST(a_reader_keeps_its_pages_when_the_disk_is_short)
{
    struct kv_store *s = open_map();
    raft_index applied = 0, index;
    struct view value;
    char key[16];

    disk_free = DISK_SHORT;
    set_large(s, &applied, 1, false);
    ck_assert_int_eq(kv_store_commit(s), 0);
    set_large(s, &applied, 2, false);
    early.store = s;
    ck_assert_int_eq(kv_store_commit(s), 0);
    for (unsigned i = 0; i < 3; i++) {
        ck_assert_int_eq(set_next(s, &applied), 0);
        ck_assert_int_eq(kv_store_commit(s), 0);
    }
    ck_assert_uint_eq(kv_read_txn_applied(early.view), LARGE);
    for (unsigned i = 0; i < LARGE; i++) {
        snprintf(key, sizeof key, "%u", i);
        ck_assert_int_eq(view_get(early.view, view_of_text(key), &value, &index), 0);
        ck_assert_uint_eq(value.data[0], 1);
    }
    kv_read_txn_close(early.view);
    kv_store_close(s);
}
END_TEST

/* The number of holes that the store tries when its large values are deleted. */
static unsigned holes_of_a_deletion(struct kv_store *s, raft_index *applied)
{
    set_large(s, applied, 1, false);
    ck_assert_int_eq(kv_store_commit(s), 0);
    holes.tried = 0;
    set_large(s, applied, 1, true);
    ck_assert_int_eq(kv_store_commit(s), 0);
    return holes.tried;
}

START_TEST(a_hole_that_lacks_space_is_not_the_last)
{
    struct kv_store *s = open_map();
    raft_index applied = 0;

    disk_free = DISK_SHORT;
    holes.lack_space = true;
    ck_assert_uint_gt(holes_of_a_deletion(s, &applied), 0);
    holes.lack_space = false;
    ck_assert_uint_gt(holes_of_a_deletion(s, &applied), 0);
    kv_store_close(s);
}
END_TEST

/* A commit that frees much is followed by an empty one. Whichever of their calls finds the disk
 * full, entries are applied once. */
START_TEST(a_large_deletion_is_applied_once)
{
    for (unsigned calls = 1; calls < 10; calls++) {
        struct kv_store *s = open_map();
        struct kv_position position;
        raft_index applied = 0, before = 0;
        enum err err = 0;

        ck_assert_int_eq(kv_store_position(s, &position), 0);
        applied = position.applied.index;
        set_large(s, &applied, 1, false);
        ck_assert_int_eq(kv_store_commit(s), 0);
        before = applied;
        set_large(s, &applied, 1, true);
        arm(calls, ENOSPC);
        err = kv_store_commit(s);
        (void)disarm();
        if (err != 0)
            applied = before;
        err = set_next(s, &applied);
        ck_assert(err == 0 || err == ERR_IO); /* permanent, if LMDB could not write its meta page */
        kv_store_close(s);
        s = open_map();
        ck_assert_int_eq(kv_store_position(s, &position), 0);
        ck_assert_uint_eq(position.applied.index, applied);
        kv_store_close(s);
    }
}
END_TEST

/* ---- first start, and the identity ---- */

static enum err start_all(uint32_t step)
{
    struct identity identity = identity_history(step);
    struct datadir *d = NULL;
    struct log_store *log = NULL;
    struct kv_store *kv = NULL;
    enum err err = datadir_open(temp_path("d"), "nobody", &d, NULL);

    if (err == 0)
        err = log_store_open(datadir_path(d, DATADIR_LOG), MAP_SIZE, &log, NULL);
    if (err == 0)
        err = kv_store_open(datadir_path(d, DATADIR_KV), MAP_SIZE, 2, &kv, NULL);
    if (err == 0)
        err = datadir_save(d, &identity, NULL);
    kv_store_close(kv);
    log_store_close(log);
    datadir_close(d);
    return err;
}

START_TEST(a_start_reports_each_fault)
{
    unsigned faults = 0;

    for (size_t way = 0; way < countof(ways); way++) {
        for (unsigned calls = 1;; calls++) {
            enum err err;

            temp_remove(temp_path("d"));
            arm(calls, ways[way]);
            err = start_all(1);
            if (!disarm())
                break;
            ck_assert(err <= 0);
            ck_assert_msg(start_all(1) == 0, "way %zu, call %u", way, calls);
            faults++;
        }
    }
    ck_assert_uint_gt(faults, 60);
}
END_TEST

static const char *const trusted_files[] = {
    "", "d", "d/raftd", "d/log", "d/log/journal", "d/log/data.mdb", "d/kv", "d/kv/data.mdb", "d/kv.doubt"};

/* The previous process may have been killed between a change and its flush. */
START_TEST(a_start_flushes_each_file_that_it_trusts)
{
    struct datadir *d = NULL;
    struct log_store *log = NULL;
    struct stat st;

    ck_assert_int_eq(start_all(1), 0);
    ck_assert_int_eq(file_save(temp_path("d/kv.doubt"), "", 0), 0);
    ck_assert_int_eq(stat(temp_path(trusted_files[_i]), &st), 0);
    watched.inode = st.st_ino;
    watched.is_flushed = false;
    ck_assert_int_eq(datadir_open(temp_path("d"), "nobody", &d, NULL), 0);
    ck_assert_int_eq(log_store_open(datadir_path(d, DATADIR_LOG), MAP_SIZE, &log, NULL), 0);
    ck_assert_msg(watched.is_flushed, "./%s is not flushed", trusted_files[_i]);
    log_store_close(log);
    datadir_close(d);
}
END_TEST

START_TEST(the_identity_is_old_or_new)
{
    uint32_t step = 1;

    ck_assert_int_eq(start_all(step), 0);
    for (unsigned round = 0; round < 5 * countof(ways); round++) {
        struct identity next = identity_history(step + 1);
        struct datadir *d;
        enum err err;

        ck_assert_int_eq(datadir_open(temp_path("d"), "nobody", &d, NULL), 0);
        arm(1 + round / countof(ways), ways[round % countof(ways)]);
        err = datadir_save(d, &next, NULL);
        if (!disarm() || fault.how == SHORT)
            ck_assert(err == 0 || err == ERR_NO_SPACE);
        else
            ck_assert(err == ERR_IO || err == ERR_NO_SPACE);
        datadir_close(d);
        ck_assert_int_eq(datadir_open(temp_path("d"), "nobody", &d, NULL), 0);
        if (identity_history_holds(step + 1, datadir_identity(d)))
            step++;
        else {
            ck_assert_int_ne(err, 0);
            ck_assert(identity_history_holds(step, datadir_identity(d)));
        }
        datadir_close(d);
    }
}
END_TEST

static void add(TCase *t)
{
    tcase_add_test(t, the_log_reports_each_fault);
    tcase_add_test(t, the_log_is_flushed_before_its_first_write);
    tcase_add_test(t, the_store_reports_each_fault);
    tcase_add_test(t, a_failed_sync_of_the_store_is_permanent);
    tcase_add_test(t, each_flush_reports_a_lost_write);
    tcase_add_test(t, an_io_error_on_a_full_disk_is_permanent);
    tcase_add_test(t, a_quota_counts_as_a_full_disk);
    tcase_add_test(t, a_reader_keeps_its_pages_when_the_disk_is_short);
    tcase_add_test(t, a_hole_that_lacks_space_is_not_the_last);
    tcase_add_test(t, a_large_deletion_is_applied_once);
    tcase_add_test(t, a_start_reports_each_fault);
    tcase_add_loop_test(t, a_start_flushes_each_file_that_it_trusts, 0, countof(trusted_files));
    tcase_add_test(t, the_identity_is_old_or_new);
}

int main(void)
{
    whole_write_calls = (struct whole_write_calls){.pwrite = faulty_pwrite, .writev = faulty_writev};
    return run_tests("faults", setup, teardown, add);
}

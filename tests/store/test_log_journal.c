/* The log's journal: after a kill every acknowledged write is there, whether checkpointed or not.
 * An incomplete last record is not reported as corruption, and corruption is not taken for an
 * incomplete record. */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/checksum.h"
#include "base/codec.h"
#include "history.h"
#include "store/disk/file.h"
#include "store/lmdb/env.h"
#include "store/log/limits.h"
#include "store/log/log_journal.h"
#include "store/log/log_state.h"
#include "store/log/log_table.h"
#include "store/verify.h"
#include "store_test.h"

#define LOG_SIZE (1ull << 30)
#define BLOCK    4096
#define SECTOR   512
#define PAYLOAD  504 /* of a sector; its checksum follows */

static struct log_store *s;
static struct log_history h;

/* This program replaces libc's pwrite and open. */
static struct {
    /* the errno of the journal's next write, which is executed nonetheless; 0: success */
    int fails;
    bool needs_more; /* O_DIRECT writes need a larger alignment than they have */
    bool read_only;  /* open fails for writing */
    unsigned direct; /* number of O_DIRECT writes */
} disk;

/* libc's own function, which is replaced here. ISO C has no conversion for the pointer. */
static void find_real(const char *name, void *function)
{
    void *symbol = dlsym(RTLD_NEXT, name);

    ck_assert_ptr_nonnull(symbol);
    memcpy(function, &symbol, sizeof symbol);
}

ssize_t pwrite(int fd, const void *buf, size_t n, off_t offset)
{
    ssize_t (*real)(int, const void *, size_t, off_t);
    int flags = fcntl(fd, F_GETFL);

    find_real("pwrite", &real);
    if (disk.needs_more && (flags & O_DIRECT) != 0) {
        disk.direct++;
        errno = EINVAL;
        return -1;
    }
    if (disk.fails == 0 || (flags & O_DSYNC) == 0)
        return real(fd, buf, n, offset);
    ck_assert_int_eq(real(fd, buf, n, offset), (ssize_t)n);
    errno = disk.fails;
    disk.fails = 0;
    return -1;
}

int open(const char *file, int oflag, ...)
{
    int (*real)(const char *, int, ...);
    va_list args;
    mode_t mode = 0;

    va_start(args, oflag);
    if ((oflag & O_CREAT) != 0)
        mode = va_arg(args, mode_t);
    va_end(args);
    find_real("open", &real);
    if (disk.read_only && (oflag & O_ACCMODE) != O_RDONLY) {
        errno = EROFS;
        return -1;
    }
    return real(file, oflag, mode);
}

static struct log_store *open_at(const char *name)
{
    struct log_store *opened = NULL;
    struct why why = {};

    ck_assert_msg(log_store_open(temp_path(name), LOG_SIZE, &opened, &why) == 0, "%s", why.text);
    return opened;
}

static void setup(void)
{
    temp_make();
    memset(&disk, 0, sizeof disk);
    memset(&h, 0, sizeof h);
    s = open_at("log");
}

static void teardown(void)
{
    log_store_close(s);
    temp_remove(temp_path(""));
}

static void write_steps(unsigned steps)
{
    for (unsigned i = 0; i < steps; i++) {
        struct entry *entries[HISTORY_BATCH_MAX];
        struct log_write w;

        log_history_next(&h, &w, entries);
        ck_assert_int_eq(log_store_write(s, &w), 0);
        log_history_drop(&w);
    }
}

static void copy_file(const char *from, const char *to)
{
    static char data[64 << 20];
    FILE *in = fopen(from, "r"), *out = fopen(to, "w");
    size_t size;

    ck_assert_ptr_nonnull(in);
    ck_assert_ptr_nonnull(out);
    size = fread(data, 1, sizeof data, in);
    ck_assert_uint_lt(size, sizeof data);
    ck_assert_uint_eq(fwrite(data, 1, size, out), size);
    fclose(in);
    fclose(out);
}

/* Copies what a kill at this moment would leave to another directory. */
static void copy_log(void)
{
    temp_remove(temp_path("copy"));
    ck_assert_int_eq(mkdir(temp_path("copy"), 0700), 0);
    copy_file(temp_path("log/data.mdb"), temp_path("copy/data.mdb"));
    copy_file(temp_path("log/journal"), temp_path("copy/journal"));
}

static void expect_history(struct log_store *of)
{
    struct why why = {};

    ck_assert_msg(log_history_holds(&h, of, &why), "after step %u: %s", h.step, why.text);
}

static void expect_copy(void)
{
    struct log_store *copy;

    copy_log();
    copy = open_at("copy");
    expect_history(copy);
    log_store_close(copy);
    copy = open_at("copy"); /* and remove the effects of closing the log */
    expect_history(copy);
    log_store_close(copy);
}

/* The half of the file with generation 1. */
static const uint8_t *read_half(void)
{
    static uint8_t half[JOURNAL_HALF_SIZE];
    FILE *f = fopen(temp_path("log/journal"), "r");

    ck_assert_ptr_nonnull(f);
    ck_assert_int_eq(fseek(f, JOURNAL_HALF_SIZE, SEEK_SET), 0);
    ck_assert_uint_eq(fread(half, 1, sizeof half, f), sizeof half);
    fclose(f);
    return half;
}

/* Finds the beginnings of the records of generation 1 in that half; returns their number. */
static unsigned find_records(size_t offsets[JOURNAL_HALF_SIZE / BLOCK])
{
    const uint8_t *half = read_half();
    unsigned found = 0;
    size_t at = 0;

    while (at < JOURNAL_HALF_SIZE && memcmp(half + at + 8, "raftdjnl", 8) == 0) {
        size_t sectors = (88 + codec_get_u32(half + at + 84) + PAYLOAD - 1) / PAYLOAD;

        offsets[found++] = at;
        at += (sectors * SECTOR + BLOCK - 1) / BLOCK * BLOCK;
    }
    return found;
}

/* Steps until there is another record: some steps write nothing. */
static void write_record(void)
{
    size_t offsets[JOURNAL_HALF_SIZE / BLOCK];
    unsigned before = find_records(offsets);

    while (find_records(offsets) == before)
        write_steps(1);
}

static void write_records(unsigned count)
{
    while (count-- > 0)
        write_record();
}

/* In the copy, inverts a bit of record `number` of generation 1, `offset` bytes after its
 * beginning. */
static void corrupt_journal(unsigned number, off_t offset)
{
    size_t offsets[JOURNAL_HALF_SIZE / BLOCK];
    int fd = open(temp_path("copy/journal"), O_RDWR);
    uint8_t byte = 0;

    ck_assert_uint_lt(number, find_records(offsets));
    offset += (off_t)(JOURNAL_HALF_SIZE + offsets[number]);
    ck_assert_int_ge(fd, 0);
    ck_assert_int_eq(pread(fd, &byte, 1, offset), 1);
    byte ^= 1;
    ck_assert_int_eq(pwrite(fd, &byte, 1, offset), 1);
    close(fd);
}

/* Repeated, because a journal that was refused once must not be accepted by the next start. */
static void expect_refused(const char *text)
{
    for (unsigned start = 0; start < 3; start++) {
        struct log_store *copy = NULL;
        struct why why = {};

        ck_assert_int_eq(log_store_open(temp_path("copy"), LOG_SIZE, &copy, &why), ERR_CORRUPT);
        ck_assert_msg(strstr(why.text, text) != NULL, "%s", why.text);
        ck_assert_ptr_null(copy);
    }
}

START_TEST(a_kill_loses_no_acknowledged_write)
{
    for (unsigned i = 0; i < 60; i++) {
        write_steps(23);
        expect_history(s);
        expect_copy();
        if (i % 3 == 0 && log_store_wants_checkpoint(s))
            ck_assert_int_eq(log_store_checkpoint(s), 0);
    }
}
END_TEST

START_TEST(a_full_half_wants_a_checkpoint)
{
    unsigned steps = 0;

    while (!log_store_wants_checkpoint(s)) {
        write_steps(1);
        ck_assert_uint_lt(steps++, 2 * JOURNAL_HALF_SIZE / BLOCK);
    }
    ck_assert_uint_gt(steps, JOURNAL_HALF_SIZE / BLOCK / HISTORY_BATCH_MAX);
    expect_copy();
    ck_assert_int_eq(log_store_checkpoint(s), 0);
    ck_assert(!log_store_wants_checkpoint(s));
    expect_history(s);
    expect_copy();
    ck_assert_int_eq(log_store_checkpoint(s), 0); /* no checkpoint is due */
}
END_TEST

/* Without log_store_checkpoint, writes make the checkpoints. */
START_TEST(writes_make_checkpoints_if_there_is_no_checkpointer)
{
    write_steps(4 * JOURNAL_HALF_SIZE / BLOCK);
    expect_history(s);
    expect_copy();
}
END_TEST

/* Writes a record of several sectors and returns its number. *before: the log without it. */
static unsigned write_a_large_record_at_last(struct log_history *before)
{
    size_t offsets[JOURNAL_HALF_SIZE / BLOCK];

    write_records(10);
    do {
        *before = h;
        write_records(1);
    } while (codec_get_u32(read_half() + offsets[find_records(offsets) - 1] + 84) < 4 * SECTOR);
    return find_records(offsets) - 1;
}

/* In the copy, restores the old content of a sector of record `number` of generation 1. */
static void tear_journal(unsigned number, unsigned sector)
{
    static const uint8_t before[SECTOR];
    size_t offsets[JOURNAL_HALF_SIZE / BLOCK];
    int fd = open(temp_path("copy/journal"), O_RDWR);
    off_t at;

    ck_assert_int_ge(fd, 0);
    ck_assert_uint_lt(number, find_records(offsets));
    at = (off_t)(JOURNAL_HALF_SIZE + offsets[number] + sector * SECTOR);
    ck_assert_int_eq(pwrite(fd, before, sizeof before, at), (ssize_t)sizeof before);
    close(fd);
}

START_TEST(an_incomplete_last_record_is_ignored)
{
    struct log_history before;
    struct log_store *copy;
    unsigned last = write_a_large_record_at_last(&before);

    h = before;
    for (unsigned sector = 0; sector < 4; sector++) {
        copy_log();
        tear_journal(last, sector);
        copy = open_at("copy");
        expect_history(copy);
        log_store_close(copy);
    }
}
END_TEST

/* The record may have been acknowledged: a member that has lost it must not start. */
START_TEST(a_corrupt_last_record_is_reported)
{
    struct log_history before;
    unsigned last = write_a_large_record_at_last(&before);

    for (unsigned i = 0; i < 4 * SECTOR; i += 97) {
        copy_log();
        corrupt_journal(last, (off_t)i);
        expect_refused("journal is corrupt");
    }
}
END_TEST

/* The log continues in the place of an incomplete record, whose remains do no harm. */
START_TEST(the_log_continues_after_an_incomplete_record)
{
    struct log_history before;
    unsigned last = write_a_large_record_at_last(&before);

    copy_log();
    tear_journal(last, 2);
    log_store_close(s);
    h = before;
    s = open_at("copy");
    write_steps(5);
    expect_history(s);
    log_store_close(s);
    s = open_at("copy");
    expect_history(s);
}
END_TEST

START_TEST(corruption_before_a_valid_record_is_reported)
{
    write_records(10);
    for (unsigned i = 0; i < 9; i++) {
        copy_log();
        corrupt_journal(i, 20);
        expect_refused("journal is corrupt");
    }
}
END_TEST

START_TEST(a_missing_generation_is_reported)
{
    size_t offsets[JOURNAL_HALF_SIZE / BLOCK];

    while (!log_store_wants_checkpoint(s))
        write_steps(1);
    write_steps(1); /* generation 2 is in half 0, generation 1 in half 1 */
    copy_log();
    for (unsigned i = find_records(offsets); i > 0; i--)
        tear_journal(i - 1, 0);
    expect_refused("generation 1 is missing");
}
END_TEST

START_TEST(a_log_without_its_journal_is_refused)
{
    write_steps(3);
    copy_log();
    ck_assert_int_eq(unlink(temp_path("copy/journal")), 0);
    expect_refused("journal: No such file");
    copy_log();
    ck_assert_int_eq(truncate(temp_path("copy/journal"), BLOCK), 0);
    expect_refused("should have");
}
END_TEST

/* A value whose blocks look like records of the journal, and lie where a record may begin. */
START_TEST(a_value_is_not_taken_for_a_record)
{
    static uint8_t value[20 * BLOCK];
    struct log_store *copy;
    struct entry *e = noop_at(1, 1);
    struct log_write w = {.hard = {.term = 1}, .first = 1, .last = 1, .entries = &e};
    uint8_t record[BLOCK];
    FILE *f;

    ck_assert_int_eq(log_store_write(s, &w), 0);
    entry_unref(e);
    f = fopen(temp_path("log/journal"), "r");
    ck_assert_ptr_nonnull(f);
    ck_assert_int_eq(fseek(f, JOURNAL_HALF_SIZE, SEEK_SET), 0); /* generation 1 */
    ck_assert_uint_eq(fread(record, 1, sizeof record, f), sizeof record);
    fclose(f);
    /* one of these puts it at the beginning of a block */
    for (unsigned shift = 0; shift < 300; shift++) {
        memset(value, 0, sizeof value);
        for (size_t at = BLOCK - shift; at + BLOCK <= sizeof value; at += BLOCK)
            memcpy(value + at, record, 200);
        e = set_at(2 + shift, 1, "key", value, sizeof value);
        w.first = w.last = 2 + shift;
        ck_assert_int_eq(log_store_write(s, &w), 0);
        entry_unref(e);
    }
    copy_log();
    copy = open_at("copy");
    log_store_close(copy);
}
END_TEST

/* A write that is too large for the journal bypasses it, in order. */
START_TEST(large_writes_bypass_the_journal)
{
    static uint8_t value[JOURNAL_RECORD_MAX];
    struct log_write w = {.hard = {.term = 1}};
    struct entry *e[4];
    struct log_state st;

    for (raft_index i = 1; i < 40; i += 4) {
        size_t size = i % 3 == 0 ? sizeof value : sizeof value / 2 / (1 + i % 7);

        for (unsigned k = 0; k < 4; k++)
            e[k] = set_at(i + k, 1, "key", value, size);
        w.first = i;
        w.last = i + 3;
        w.entries = e;
        ck_assert_int_eq(log_store_write(s, &w), 0);
        unref_all(e, 4);
        copy_log();
        struct log_store *copy = open_at("copy");

        ck_assert_int_eq(log_store_state(copy, &st), 0);
        ck_assert_uint_eq(st.last, i + 3);
        log_store_close(copy);
    }
}
END_TEST

/* Writes an entry, and checks that it survives a kill. */
static bool is_journalled(raft_index index, size_t size)
{
    static uint8_t value[JOURNAL_RECORD_MAX], before[2 * JOURNAL_HALF_SIZE + 1], after[sizeof before];
    struct entry *e = set_at(index, 1, "key", value, size);
    const struct log_write w = {.hard.term = 1, .first = index, .last = index, .entries = &e, .paced = true};
    struct log_state st;

    ck_assert_int_gt(file_load(temp_path("log/journal"), before, sizeof before), 0);
    ck_assert_int_eq(log_store_write(s, &w), 0);
    ck_assert_int_gt(file_load(temp_path("log/journal"), after, sizeof after), 0);
    entry_unref(e);
    copy_log();
    struct log_store *copy = open_at("copy");
    ck_assert_int_eq(log_store_state(copy, &st), 0);
    ck_assert_uint_eq(st.last, index);
    log_store_close(copy);
    return memcmp(before, after, sizeof before) != 0;
}

START_TEST(an_entry_is_journalled_if_it_fits_into_a_record)
{
    ck_assert(is_journalled(1, 100));
    ck_assert(is_journalled(2, JOURNAL_RECORD_MAX - 100));
    ck_assert(!is_journalled(3, JOURNAL_RECORD_MAX));
    ck_assert(is_journalled(4, JOURNAL_RECORD_MAX - 100));
}
END_TEST

/* After reset no record of the journal comes back. */
START_TEST(a_reset_makes_the_journal_void)
{
    struct log_write w = {.hard = {.term = 9}, .reset = true, .base = {.index = 5000, .term = 7}, .first = 1};
    struct log_state st;
    struct log_store *copy;

    write_steps(40);
    w.hard.term = h.hard.term + 1;
    w.base.term = h.hard.term;
    ck_assert_int_eq(log_store_write(s, &w), 0);
    copy_log();
    copy = open_at("copy");
    ck_assert_int_eq(log_store_state(copy, &st), 0);
    ck_assert_uint_eq(st.base.index, 5000);
    ck_assert_uint_eq(st.last, 5000);
    ck_assert_uint_eq(st.hard.term, w.hard.term);
    log_store_close(copy);
}
END_TEST

/* Fills the present generation and writes `records` to the next one, without a checkpoint of the
 * first. */
static void go_beyond_a_half(unsigned records)
{
    while (!log_store_wants_checkpoint(s))
        write_steps(1);
    write_steps(records);
}

/* The last record of a generation is followed by the first of the next, so it cannot be
 * incomplete. */
START_TEST(corruption_at_the_end_of_a_generation_is_reported)
{
    size_t offsets[JOURNAL_HALF_SIZE / BLOCK];

    go_beyond_a_half(0);
    copy_log();
    corrupt_journal(find_records(offsets) - 1, 20);
    expect_refused("journal is corrupt");
    write_steps(5);
    copy_log();
    corrupt_journal(find_records(offsets) - 1, 20);
    expect_refused("journal is corrupt");
}
END_TEST

/* The record has only a hard state, which would fit to any log. */
START_TEST(corruption_between_generations_is_reported_whatever_follows)
{
    size_t offsets[JOURNAL_HALF_SIZE / BLOCK];
    struct log_write w = {.hard = {.term = 1}, .first = 1, .last = 0};

    write_records(1);
    w.first = h.last + 1;
    w.last = h.last;
    w.hard = h.hard;
    while (!log_store_wants_checkpoint(s)) {
        w.hard.term++;
        ck_assert_int_eq(log_store_write(s, &w), 0);
    }
    copy_log();
    corrupt_journal(find_records(offsets) - 1, 20);
    expect_refused("journal is corrupt");
}
END_TEST

static uint64_t journal_u64(off_t offset)
{
    int fd = open(temp_path("log/journal"), O_RDONLY);
    uint8_t data[8];

    ck_assert_int_ge(fd, 0);
    ck_assert_int_eq(pread(fd, data, sizeof data, offset), (ssize_t)sizeof data);
    close(fd);
    return codec_get_u64(data);
}

/* A forgery by a client who knows everything but the salt: the first or the hundredth record of a
 * future generation. */
static void forge(uint8_t *at, uint64_t generation, uint64_t sequence)
{
    memset(at, 0, 88);
    memcpy(at + 8, "raftdjnl", 8);
    codec_put_u64(at + 16, generation);
    codec_put_u64(at + 24, 12345);
    codec_put_u64(at + 32, sequence);
    codec_put_u64(at + 40, 1);
    codec_put_u64(at + 72, 1);
    codec_put_u64(at, checksum(at + 8, 80, 0));
}

/* Whatever a client writes, the log can be opened after a kill. */
START_TEST(a_forged_record_of_a_future_generation_is_ignored)
{
    static uint8_t value[40 * BLOCK];
    struct log_write w = {.hard = {.term = 1}};

    for (raft_index i = 1; i < 40; i++) {
        const size_t room = BLOCK / SECTOR * PAYLOAD;
        struct log_store *copy;
        uint64_t generation = journal_u64(16) > journal_u64(JOURNAL_HALF_SIZE + 16)
                                  ? journal_u64(16)
                                  : journal_u64(JOURNAL_HALF_SIZE + 16);
        struct entry *e = set_at(i, 1, "key", value, sizeof value);
        /* offset in it at which a block of the record begins */
        size_t shift = room - (88 + e->size - sizeof value) % room;

        entry_unref(e);
        for (unsigned k = 0; shift + 100 + k * room < sizeof value; k++)
            forge(value + shift + k * room, generation + 1 + k / 10, k % 2 == 0 ? 0 : 1000);
        e = set_at(i, 1, "key", value, sizeof value);
        w.first = w.last = i;
        w.entries = &e;
        ck_assert_int_eq(log_store_write(s, &w), 0);
        entry_unref(e);
        copy_log();
        copy = open_at("copy");
        log_store_close(copy);
    }
}
END_TEST

static void write_one(raft_term term, raft_index first, unsigned count, size_t size, enum err expected)
{
    static uint8_t value[JOURNAL_RECORD_MAX + 1];
    struct entry *entries[1000];
    struct log_write w = {.hard = {.term = term}, .first = first, .last = first + count - 1, .entries = entries};

    for (unsigned i = 0; i < count; i++)
        entries[i] = set_at(first + i, term, "key", value, size);
    ck_assert_int_eq(log_store_write(s, &w), expected);
    unref_all(entries, count);
}

static void expect_last(struct log_store *of, raft_index last)
{
    struct log_state st;

    ck_assert_int_eq(log_store_state(of, &st), 0);
    ck_assert_uint_eq(st.last, last);
}

static void expect_last_of_copy(raft_index last)
{
    struct log_store *copy;

    copy_log();
    copy = open_at("copy");
    expect_last(copy, last);
    log_store_close(copy);
}

/* A disk may report that it is full although it has written the data. The next write replaces that
 * record, which must not come back and undo it. */
START_TEST(a_write_that_failed_does_not_come_back)
{
    write_one(1, 1, 3, 10, 0);
    log_store_close(s); /* everything is checkpointed, and the generation empty */
    s = open_at("log");
    disk.fails = ENOSPC;
    write_one(1, 4, 2, 10, ERR_NO_SPACE);
    expect_last(s, 3);
    write_one(1, 4, 1, JOURNAL_RECORD_MAX, 0); /* bypasses the journal */
    expect_last_of_copy(4);
    write_one(1, 5, 10, 10, 0);
    expect_last_of_copy(14);
}
END_TEST

START_TEST(a_write_that_failed_does_not_come_back_before_a_new_generation)
{
    raft_index last = 0;

    /* in the second generation, with space for a small record only */
    while (!log_store_wants_checkpoint(s))
        write_one(1, ++last, 1, 200000, 0);
    ck_assert_int_eq(log_store_checkpoint(s), 0);
    for (unsigned i = 0; i < 4; i++)
        write_one(1, ++last, 1, 200000, 0);
    disk.fails = ENOSPC;
    write_one(1, last + 1, 9, 10, ERR_NO_SPACE);
    expect_last(s, last);
    write_one(1, last + 1, 1, JOURNAL_RECORD_MAX - 1000, 0);
    write_one(1, last + 2, 1, JOURNAL_RECORD_MAX - 1000, 0);
    expect_last_of_copy(last + 2);
    write_one(1, last + 3, 1, 10, 0);
    expect_last_of_copy(last + 3);
}
END_TEST

/* Whatever the next write is, and whether it bypasses the journal or not. */
START_TEST(nothing_is_written_after_an_error)
{
    struct log_write reset = {.hard = {.term = 3}, .reset = true, .base = {9, 2}, .first = 10, .last = 9};

    write_one(1, 1, 3, 10, 0);
    disk.fails = EIO;
    write_one(1, 4, 2, 10, ERR_IO);
    write_one(1, 4, 2, 10, ERR_IO);
    write_one(1, 4, 1, JOURNAL_RECORD_MAX, ERR_IO);
    ck_assert_int_eq(log_store_write(s, &reset), ERR_IO);
    expect_last(s, 3);
}
END_TEST

/* Some disks and file systems need a larger alignment than 4096 bytes, or write less than the whole
 * buffer. */
START_TEST(the_page_cache_is_used_if_the_alignment_is_insufficient)
{
    disk.needs_more = true;
    write_steps(300);
    ck_assert_uint_le(disk.direct, 1);
    expect_history(s);
    expect_copy();
}
END_TEST

static void fail_with(void *, const char *fault)
{
    ck_abort_msg("%s", fault);
}

START_TEST(verify_does_not_write_to_the_journal)
{
    struct verify_log found = {};
    struct log_state st;

    write_steps(5);
    disk.read_only = true;
    verify_log(temp_path("log"), &(struct verify_store){.is_valid = false}, &(struct verify){.on_error = fail_with},
               &found);
    ck_assert_int_eq(log_store_state(s, &st), 0);
    ck_assert(found.is_valid && found.last == st.last);
}
END_TEST

/* A power failure can lose the file with the note, which is never flushed. */
START_TEST(verify_finds_the_applied_entry_in_the_journal)
{
    struct verify_log found = {};
    struct log_state st;

    write_steps(5);
    ck_assert_int_eq(log_store_state(s, &st), 0);
    ck_assert_uint_gt(st.last, 0);
    log_store_record_applied(s, (struct log_applied){.pos = {st.last, log_term(&st, st.last)}});
    st.hard.term++;
    ck_assert_int_eq(log_store_write(s, &(struct log_write){.hard = st.hard, .first = st.last + 1, .last = st.last}),
                     0);
    ck_assert_int_eq(unlink(temp_path("log" LOG_APPLIED_SUFFIX)), 0);
    verify_log(temp_path("log"), &(struct verify_store){.is_valid = false}, &(struct verify){.on_error = fail_with},
               &found);
    ck_assert_uint_eq(found.applied, st.last);
}
END_TEST

/* Each write may delete a thousand entries. A checkpoint includes many writes, and must not take
 * long either. */
START_TEST(a_checkpoint_never_has_too_much_to_delete)
{
    static struct entry *entries[2000];
    struct log_write w = {.hard = {1, 1}, .entries = entries};
    struct log_state st;
    raft_index last = 0;

    while (last < 120000) {
        w.first = last + 1;
        w.last = last + 2000;
        for (unsigned i = 0; i < 2000; i++)
            entries[i] = noop_at(w.first + i, 1);
        ck_assert_int_eq(log_store_write(s, &w), 0);
        unref_all(entries, 2000);
        last = w.last;
    }
    ck_assert_int_eq(log_store_checkpoint(s), 0);
    w.first = last + 1;
    w.last = last;
    w.keep_from = 110000;
    do {
        struct log_table table = {};
        struct log_state of_table = {};
        raft_index taken;

        for (unsigned i = 0; i < 7; i++) {
            w.hard.term++;
            ck_assert_int_eq(log_store_write(s, &w), 0);
        }
        ck_assert_int_eq(log_store_state(s, &st), 0);
        copy_log();
        ck_assert_int_eq(log_table_open(&table, temp_path("copy"), LOG_SIZE, &of_table, NULL), 0);
        taken = of_table.base.index;
        env_close(table.env);
        log_state_clear(&of_table);
        ck_assert_uint_le(st.base.index - taken, 17000);
        ck_assert_uint_lt(w.hard.term, 200);
    } while (st.base.index < w.keep_from - 1);
    expect_last_of_copy(last);
}
END_TEST

/* ---- readers and the checkpointer during writes ---- */

static atomic_bool over;

static void *take_over_all_the_time(void *arg)
{
    while (!atomic_load(&over))
        ck_assert_int_eq(log_store_checkpoint(s), 0);
    return arg;
}

/* Entries have the index that was asked for, and their terms never decrease, whether they come from
 * memory or LMDB. */
static void *read_all_the_time(void *arg)
{
    struct entry *entries[100];
    unsigned count = 0;

    for (raft_index first = 1; !atomic_load(&over); first += 1 + count) {
        enum err err = log_store_read(s, first, first + 99, UINT64_MAX, 100, entries, &count);

        if (err != 0) {
            ck_assert_int_eq(err, ERR_NOT_FOUND);
            count = 0;
            first = first > 3000 ? 0 : first;
            continue;
        }
        for (unsigned i = 0; i < count; i++) {
            ck_assert_uint_eq(entry_pos(entries[i]).index, first + i);
            ck_assert(i == 0 || entry_pos(entries[i]).term >= entry_pos(entries[i - 1]).term);
        }
        unref_all(entries, count);
    }
    return arg;
}

START_TEST(reads_and_checkpoints_work_during_writes)
{
    void *(*const runs[])(void *) = {take_over_all_the_time, read_all_the_time, read_all_the_time};
    pthread_t threads[3];

    atomic_store(&over, false);
    for (unsigned i = 0; i < 3; i++)
        ck_assert_int_eq(pthread_create(&threads[i], NULL, runs[i], NULL), 0);
    write_steps(1000);
    atomic_store(&over, true);
    for (unsigned i = 0; i < 3; i++)
        pthread_join(threads[i], NULL);
    expect_history(s);
    expect_copy();
}
END_TEST

static void add(TCase *t)
{
    tcase_add_test(t, a_kill_loses_no_acknowledged_write);
    tcase_add_test(t, a_full_half_wants_a_checkpoint);
    tcase_add_test(t, writes_make_checkpoints_if_there_is_no_checkpointer);
    tcase_add_test(t, an_incomplete_last_record_is_ignored);
    tcase_add_test(t, a_corrupt_last_record_is_reported);
    tcase_add_test(t, the_log_continues_after_an_incomplete_record);
    tcase_add_test(t, corruption_before_a_valid_record_is_reported);
    tcase_add_test(t, a_missing_generation_is_reported);
    tcase_add_test(t, a_log_without_its_journal_is_refused);
    tcase_add_test(t, a_value_is_not_taken_for_a_record);
    tcase_add_test(t, large_writes_bypass_the_journal);
    tcase_add_test(t, an_entry_is_journalled_if_it_fits_into_a_record);
    tcase_add_test(t, a_reset_makes_the_journal_void);
    tcase_add_test(t, corruption_at_the_end_of_a_generation_is_reported);
    tcase_add_test(t, corruption_between_generations_is_reported_whatever_follows);
    tcase_add_test(t, a_forged_record_of_a_future_generation_is_ignored);
    tcase_add_test(t, a_write_that_failed_does_not_come_back);
    tcase_add_test(t, a_write_that_failed_does_not_come_back_before_a_new_generation);
    tcase_add_test(t, nothing_is_written_after_an_error);
    tcase_add_test(t, the_page_cache_is_used_if_the_alignment_is_insufficient);
    tcase_add_test(t, verify_finds_the_applied_entry_in_the_journal);
    tcase_add_test(t, verify_does_not_write_to_the_journal);
    tcase_add_test(t, a_checkpoint_never_has_too_much_to_delete);
    tcase_add_test(t, reads_and_checkpoints_work_during_writes);
}

int main(void)
{
    random_seed(1);
    return run_tests("log_journal", setup, teardown, add);
}

/* env_space.c -- disk space of an environment, and how free pages are given back.
 *
 * LMDB's file never shrinks, and a value of several pages needs adjacent pages: a file whose values
 * vary in size grows beyond its content. So free pages are turned into holes. The file then takes
 * little more disk space than its content, and the free space of the disk says how much more can be
 * stored, whatever the order of sizes and deletes.
 *
 * Pages that transaction F freed may still be needed by readers of an older state, and by a start
 * after a power cut that undid F. All others can become holes. LMDB uses them again like any free
 * page, and so needs blocks even on a full disk: the ballast has them. */
#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/err.h"
#include "store/disk/file.h"
#include "store/lmdb/env.h"
#include "store/lmdb/env_private.h"
#include "store/lmdb/limits.h"

#define FIRST_PAGE_AT 1 /* in a record of free pages, after their count */

/* ---- the disk ---- */

/* Whether the file can grow by so many bytes; a quota may forbid what the disk has. They stay
 * allocated after its end. True if the file system cannot tell. */
static bool can_allocate(int fd, uint64_t size, uint64_t bytes)
{
    if (fallocate(fd, FALLOC_FL_KEEP_SIZE, (off_t)size, (off_t)bytes) == 0)
        return true;
    return err_from_errno(errno) != ERR_NO_SPACE;
}

/* A file at the limit on the size of files says nothing about its disk. It stays at that limit for
 * good, and can still use its free pages. */
static bool disk_refuses_growth(int fd, uint64_t size)
{
    if (file_growth(size) < ENV_AHEAD_MAX)
        return false;
    return !can_allocate(fd, size, ENV_AHEAD_MAX);
}

void env_use_ballast(struct env *e, struct ballast *b)
{
    e->ballast = b;
}

uint64_t env_disk_free(struct env *e)
{
    struct env_file *f = env_file_use(e);
    struct stat st;

    if (atomic_load(&e->cannot_grow) && fstat(f->fd, &st) == 0)
        atomic_store(&e->cannot_grow, disk_refuses_growth(f->fd, (uint64_t)st.st_size));
    env_file_release(f);
    return atomic_load(&e->cannot_grow) ? 0 : dir_free(e->path);
}

uint64_t env_file_size(struct env *e)
{
    struct env_file *f = env_file_use(e);
    MDB_envinfo info = {};

    mdb_env_info(f->mdb, &info);
    env_file_release(f);
    return (info.me_last_pgno + 1) * e->page_size; /* without the zeros ahead, which LMDB can use */
}

uint64_t env_disk_size(struct env *e)
{
    struct env_file *f = env_file_use(e);
    struct stat st;
    uint64_t size = fstat(f->fd, &st) == 0 ? (uint64_t)st.st_blocks * FILE_STAT_BLOCK : 0;

    env_file_release(f);
    return size;
}

/* Extends the file with zeros ahead of LMDB. A write beyond the end of a file makes the next sync
 * wait for the file system's journal, and so for other files, which takes several times as long as
 * overwriting blocks. Blocks that are only reserved would need the journal, too. If the disk has no
 * space for that, it may still have enough for LMDB.
 *
 * If the last commit has used up much of an extension, most commits would wait for the journal
 * anyway, and the zeros would double their writes. Then the space is only reserved. */
enum err env_stay_ahead(struct env *e)
{
    static const uint8_t zeros[ENV_AHEAD_MIN];
    MDB_envinfo info;
    uint64_t used, grown, chunk, end;

    if ((e->options.flags & MDB_NOSYNC) != 0 || mdb_env_info(e->file->mdb, &info) != 0)
        return 0;
    used = (info.me_last_pgno + 1) * e->page_size;
    grown = used - MIN(e->used_before, used);
    e->used_before = used;
    e->ready = MAX(e->ready, used);
    chunk = MIN(MAX(used / ENV_AHEAD_PART, ENV_AHEAD_MIN), ENV_AHEAD_MAX) / ENV_AHEAD_MIN * ENV_AHEAD_MIN;
    end = e->ready + chunk;
    if (e->ready - used > chunk / 2)
        return 0; /* enough zeros are left */
    if (end > info.me_mapsize)
        return 0;
    if (grown >= ENV_AHEAD_FAST_BYTES && can_allocate(e->file->fd, e->ready, chunk))
        return 0;
    while (e->ready < end) {
        const enum err err = file_write(e->file->fd, e->ready, zeros, sizeof zeros);

        if (err == ERR_IO)
            return err;
        if (err != 0) {
            atomic_store(&e->cannot_grow, true);
            return 0;
        }
        e->ready += sizeof zeros;
    }
    return 0;
}

/* Other errors pass: a hole may need a block for the extents of the file. */
static void punch_hole(struct env *e, uint64_t offset, uint64_t size)
{
    if (fallocate(e->file->fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, (off_t)offset, (off_t)size) == 0)
        ballast_fill(e->ballast);
    else if (errno == EOPNOTSUPP || errno == ENOSYS)
        atomic_store(&e->no_holes, true);
}

void env_probe_holes(struct env *e)
{
    if ((e->options.flags & MDB_RDONLY) == 0)
        punch_hole(e, MAX(e->ready, env_file_size(e)), e->page_size); /* beyond the end */
}

/* XFS allocates blocks beyond the end of a file that grows, up to the size of the file, and may
 * keep them as long as it is open. A truncation frees them, even if the size stays. */
static void free_blocks_beyond_end(struct env *e)
{
    struct stat st;

    if (fstat(e->file->fd, &st) == 0 && ftruncate(e->file->fd, st.st_size) == 0)
        ballast_fill(e->ballast);
}

void env_trim_end(struct env *e)
{
    const uint64_t end = env_file_size(e) + 2 * (uint64_t)ENV_AHEAD_MAX; /* with all zeros ahead */
    struct stat st;

    if (fstat(e->file->fd, &st) != 0 || (uint64_t)st.st_size <= end || ftruncate(e->file->fd, (off_t)end) != 0)
        return;
    e->ready = MIN(e->ready, end);
    ballast_fill(e->ballast);
}

/* ---- LMDB's list of free pages: transaction -> count and page numbers, descending ---- */

/* The newest transaction whose free pages are needed neither by a reader other than `own` nor by a
 * start after a power cut. e->held.txn does not count, because it reads nothing. */
static size_t newest_to_trim(struct env *e, const struct env_reader *own)
{
    const size_t last = mdb_txn_id(own->txn);
    size_t newest = (e->options.flags & MDB_NOMETASYNC) != 0 ? last - 1 : last;

    pthread_mutex_lock(&e->lock);
    for (unsigned i = 0; i < e->options.readers; i++) {
        const struct env_reader *r = &e->readers[i];

        if (r != own && r->file == e->file)
            newest = MIN(newest, r->since);
    }
    pthread_mutex_unlock(&e->lock);
    return newest;
}

/* Number i of an MDB_IDL, or of a key, which may be unaligned. */
static size_t number_at(const MDB_val *v, size_t i)
{
    size_t number;

    memcpy(&number, (const uint8_t *)v->mv_data + i * sizeof number, sizeof number);
    return number;
}

/* Punches a hole for the adjacent pages of a record from position i on. Returns their number. */
static size_t punch(struct env *e, const MDB_val *pages, size_t i)
{
    const size_t count = number_at(pages, 0), last = number_at(pages, i);
    size_t run = 1;

    while (i + run <= count && number_at(pages, i + run) + run == last)
        run++;
    punch_hole(e, (last - run + 1) * e->page_size, run * e->page_size);
    return run;
}

/* Gives back so many bytes. Goes from the newest free pages to the oldest, and continues where the
 * last call stopped. */
static void trim(struct env *e, struct env_reader *r, uint64_t bytes)
{
    const uint64_t until = clock_now_ms() + ENV_TRIM_MS;
    const size_t newest = newest_to_trim(e, r);
    size_t from = e->trim_next != 0 && e->trim_next < newest ? e->trim_next : newest;
    size_t at = from == e->trim_next ? e->trim_at : FIRST_PAGE_AT;
    uint64_t done = 0;
    MDB_val key = {.mv_size = sizeof from, .mv_data = &from}, pages;
    enum err err = env_step(e, r, ENV_FREE_PAGES, MDB_SET_RANGE, &key, &pages);

    if (err != 0 || number_at(&key, 0) != from) {
        /* Transaction `from` has no record, so the next older one is the first. */
        err = env_step(e, r, ENV_FREE_PAGES, err == 0 ? MDB_PREV : MDB_LAST, &key, &pages);
        at = FIRST_PAGE_AT;
    }
    while (err == 0 && !e->no_holes && done < bytes && clock_now_ms() < until) {
        const size_t run = at <= number_at(&pages, 0) ? punch(e, &pages, at) : 0;

        done += run * e->page_size;
        at += run;
        if (at > number_at(&pages, 0)) {
            err = env_step(e, r, ENV_FREE_PAGES, MDB_PREV, &key, &pages);
            at = FIRST_PAGE_AT;
        }
    }
    e->trim_next = err == 0 ? number_at(&key, 0) : 0;
    e->trim_at = at;
}

static void note_run(uint64_t *longest, unsigned count, uint64_t run)
{
    for (unsigned i = 0; i < count && run > 0; i++) {
        const uint64_t shorter = MIN(longest[i], run);

        longest[i] = MAX(longest[i], run);
        run = shorter;
    }
}

/* Marks the free pages of all records together: so LMDB merges them when it looks for a run. */
void env_free_runs(struct env *e, uint64_t size, struct free_list_part part, uint64_t *runs, unsigned count)
{
    const size_t end = size / e->page_size;
    size_t run = 0, newest;
    MDB_val key, pages;
    struct env_reader *r;
    uint8_t *metadata;

    memset(runs, 0, count * sizeof *runs);
    if (env_read_begin(e, &r) != 0)
        return;
    metadata = xcalloc(end + 1, 1);
    env_work_begin(e);
    newest = newest_to_trim(e, r);
    for (; part.records > 0 && part.bytes > 0; part.records--) {
        if (env_step(e, r, ENV_FREE_PAGES, MDB_NEXT, &key, &pages) != 0 || number_at(&key, 0) > newest)
            break;
        for (size_t i = number_at(&pages, 0); i > 0; i--)
            if (number_at(&pages, i) < end)
                metadata[number_at(&pages, i)] = 1;
        part.bytes -= MIN(number_at(&pages, 0) * e->page_size, part.bytes);
    }
    env_work_end(e);
    env_read_end(e, r);
    for (size_t i = 0; i <= end; i++) {
        if (metadata[i] == 0)
            note_run(runs, count, run * e->page_size);
        run = metadata[i] != 0 ? run + 1 : 0;
    }
    free(metadata);
}

uint64_t env_free_run(struct env *e, uint64_t size)
{
    uint64_t longest = 0;

    env_free_runs(e, size, (struct free_list_part){.records = UINT64_MAX, .bytes = UINT64_MAX}, &longest, 1);
    return longest;
}

enum env_trimmed env_trim(struct env *e, uint64_t used, uint64_t max)
{
    const uint64_t size = env_disk_size(e), kept = used + ENV_TRIM_MIN_BYTES;
    struct env_reader *r;

    if (size <= kept)
        return ENV_TRIM_NEEDLESS;
    if (size - kept < env_disk_free(e) / 2 && size < max + ENV_TRIM_SLACK_BYTES)
        return ENV_TRIM_NEEDLESS; /* neither the disk nor the limit needs the space */
    if (e->trim_next == 0)        /* once in a pass over the free pages */
        free_blocks_beyond_end(e);
    if (e->no_holes)
        return ENV_TRIM_NEEDLESS;
    if (env_read_begin(e, &r) != 0)
        return ENV_TRIM_IN_VAIN;
    env_work_begin(e);
    trim(e, r, MAX(env_disk_size(e), kept) - kept);
    env_work_end(e);
    env_read_end(e, r);
    return env_disk_size(e) + ENV_TRIM_MIN_BYTES <= size ? ENV_TRIM_GAINED : ENV_TRIM_IN_VAIN;
}

void env_trim_all(struct env *e, uint64_t used, uint64_t max)
{
    const uint64_t until = clock_now_ms() + ENV_TRIM_MS;
    /* A pass that is under way has missed the pages that were freed since it began. */
    unsigned passes = e->trim_next == 0 ? 1 : 2;

    while (env_trim(e, used, max) != ENV_TRIM_NEEDLESS) {
        if (e->trim_next == 0)
            passes--;
        if (passes == 0 || clock_now_ms() >= until)
            return;
    }
}

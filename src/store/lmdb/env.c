/* env.c -- errors, files and read transactions of an open environment, and
 * the records of raftd itself. */
#include "store/lmdb/env.h"

#include <errno.h>
#include <sched.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/check.h"
#include "base/checksum.h"
#include "base/codec.h"
#include "base/err.h"
#include "store/disk/file.h"
#include "store/lmdb/env_private.h"
#include "store/lmdb/guard.h"

#define CHECKSUM_SIZE 8u
#define META_PAGES    2u /* at the start of each file of LMDB */

/* ---- errors ---- */

/* The last error of this thread. */
static thread_local struct {
    int rc;
    enum err err;
} last;

static enum err translate(int rc)
{
    switch (rc) {
    case 0:
        return 0;
    case MDB_NOTFOUND:
        return ERR_NOT_FOUND;
    case MDB_MAP_FULL:
        return ERR_NO_SPACE;
    case MDB_CORRUPTED:
    case MDB_PAGE_NOTFOUND:
    case MDB_INVALID:
    case MDB_BAD_DBI:
    case MDB_INCOMPATIBLE:
#if MDB_VERSION_MAJOR >= 1
    case MDB_PROBLEM:        /* where 0.9 returns MDB_CORRUPTED */
    case MDB_ENV_ENCRYPTION: /* raftd turns neither of these features on */
    case MDB_BAD_CHECKSUM:
#endif
        return ERR_CORRUPT;
    case MDB_VERSION_MISMATCH:
        return ERR_FORMAT;
    case MDB_READERS_FULL:
    case MDB_TXN_FULL:
    case MDB_DBS_FULL:
        return ERR_NO_RESOURCES;
    case MDB_PANIC: /* the write of a meta page has failed */
        return ERR_IO;
    case ENV_REPEAT:
        return ERR_AGAIN;
    default:
        return rc > 0 ? err_from_errno(rc) : ERR_INTERNAL;
    }
}

enum err env_error_of(int rc)
{
    const enum err err = translate(rc);

    if (err != 0) {
        last.rc = rc;
        last.err = err;
    }
    return err;
}

const char *env_error_text(enum err err)
{
    if (err != last.err)
        return err_text(err);
    return mdb_strerror(last.rc);
}

enum err env_error(struct env *, int rc)
{
    return env_error_of(rc);
}

/* ---- files and tables ---- */

/* False also if that cannot be told: a file that is missing is noticed by datadir_check_files. */
static bool names_another_file(const char *path, int fd)
{
    struct stat ours, there;

    if (fstat(fd, &ours) != 0 || stat(path, &there) != 0)
        return false;
    return ours.st_ino != there.st_ino || ours.st_dev != there.st_dev;
}

bool env_is_replaced(struct env *e)
{
    const unsigned moves = atomic_load(&e->moves);
    struct env_file *f = env_file_use(e);
    const bool other = names_another_file(path_add(e->path, ENV_DATA).text, f->fd);

    env_file_release(f);
    if (moves % 2 != 0 || atomic_load(&e->moves) != moves)
        return false; /* env_swap was at work meanwhile, and renames the file itself */
    return other;
}

void env_work_begin(struct env *e)
{
    guard_at_work = &e->options.guard;
}

void env_work_end(struct env *)
{
    guard_at_work = NULL;
}

bool env_holds(struct env_reader *r, const void *data, size_t size)
{
    struct env_file *f = r->file;
    uintptr_t offset = (uintptr_t)data - (uintptr_t)f->guard.base;
    struct stat st;

    if (f->guard.base == NULL)
        return true;
    if (offset >= f->guard.size || size > f->guard.size - offset)
        return false;
    if (offset + size <= atomic_load_explicit(&f->end, memory_order_relaxed))
        return true;
    if (fstat(f->fd, &st) != 0)
        return false;
    atomic_store_explicit(&f->end, (uint64_t)st.st_size, memory_order_relaxed);
    return offset + size <= (uint64_t)st.st_size;
}

void env_reader_clear(struct env_reader *r)
{
    mdb_txn_abort(r->txn); /* NULL is fine */
    r->txn = NULL;
}

struct env_file *env_file_use(struct env *e)
{
    struct env_file *f;

    pthread_mutex_lock(&e->lock);
    f = e->file;
    f->users++;
    pthread_mutex_unlock(&e->lock);
    return f;
}

void env_file_release(struct env_file *f)
{
    if (--f->users > 0)
        return;
    guard_replace(&f->guard, NULL);
    mdb_env_close(f->mdb); /* NULL is fine */
    if (f->sync_fd >= 0)
        close(f->sync_fd);
    free(f);
}

MDB_dbi env_table(const struct env *e, unsigned which)
{
    CHECK(which < e->options.table_count || which == ENV_FREE_PAGES);
    return which == ENV_FREE_PAGES ? FREE_DBI : FIRST_DBI + which;
}

MDB_val env_val(struct view v)
{
    MDB_val val = {.mv_size = v.size};

    memcpy(&val.mv_data, &v.data, sizeof v.data); /* a cast would drop the const */
    return val;
}

/* ---- the state of the writer (env_write.c) ---- */

enum err env_write_failed(struct env *e, enum err err)
{
    if (err == ERR_IO || err == ERR_CORRUPT)
        atomic_store(&e->failed, err);
    return err;
}

enum err env_failure(struct env *e)
{
    return atomic_load(&e->failed);
}

bool env_format_is_changing(struct env *e)
{
    return atomic_load(&e->format_changes) % 2 != 0;
}

/* ---- reading ---- */

static bool is_newest(const struct env_reader *r)
{
    MDB_envinfo info;

    return mdb_env_info(r->file->mdb, &info) == 0 && info.me_last_txnid == mdb_txn_id(r->txn);
}

/* Returns LMDB's code. */
static int begin_or_renew(struct env_reader *r)
{
    size_t before = 0;
    int rc = 0;

    if (r->txn == NULL) { /* as it is after the file was replaced */
        r->state_number++;
        return mdb_txn_begin(r->file->mdb, NULL, MDB_RDONLY, &r->txn);
    }
    before = mdb_txn_id(r->txn);
    rc = mdb_txn_renew(r->txn);
    if (rc != 0 || mdb_txn_id(r->txn) != before || !is_newest(r))
        r->state_number++;
    return rc;
}

/* Whether the reader may see tables whose handles it has not got. `changes_before`: format_changes
 * before it began. A reader of the state before the new format never waits for that commit. */
static bool may_lack_handles(struct env *e, const struct env_reader *r, unsigned changes_before)
{
    if (changes_before % 2 != 0 && mdb_txn_id(r->txn) >= atomic_load(&e->format_txn))
        return true;
    /* Last, so that format_txn was not that of a later change. */
    return atomic_load(&e->format_changes) != changes_before;
}

/* Returns LMDB's code. */
static int begin_with_handles(struct env *e, struct env_reader *r)
{
    for (;;) {
        const unsigned changes = atomic_load(&e->format_changes);
        const int rc = begin_or_renew(r);

        if (rc != 0 || !may_lack_handles(e, r, changes))
            return rc;
        mdb_txn_reset(r->txn);
        sched_yield(); /* the writer has only a few instructions left */
    }
}

enum err env_read_begin(struct env *e, struct env_reader **out)
{
    struct env_reader *r;
    MDB_envinfo info;
    int rc;

    pthread_mutex_lock(&e->lock);
    r = e->idle;
    if (r != NULL) {
        mdb_env_info(e->file->mdb, &info);
        e->idle = r->next;
        e->open++;
        /* LMDB writes the meta page first, and shows the commit to readers a moment later */
        r->since = info.me_last_txnid - 1;
        r->file = e->file;
        r->file->users++;
    }
    pthread_mutex_unlock(&e->lock);
    if (r == NULL)
        return ERR_NO_RESOURCES;
    rc = begin_with_handles(e, r);
    if (rc == 0)
        *out = r;
    else
        env_read_end(e, r);
    return env_error(e, rc);
}

enum err env_reader_renew(struct env *e, struct env_reader *r)
{
    mdb_txn_reset(r->txn);
    return env_error(e, begin_with_handles(e, r));
}

void env_read_end(struct env *e, struct env_reader *r)
{
    struct env_file *f = r->file;

    mdb_cursor_close(r->cursor); /* NULL is fine for both */
    mdb_txn_reset(r->txn);
    r->cursor = NULL;
    pthread_mutex_lock(&e->lock);
    if (f != e->file)
        env_reader_clear(r);
    r->file = NULL;
    /* The reader used last is reused first: its memory is warm, and few are ever made. */
    r->next = e->idle;
    e->idle = r;
    e->open--;
    pthread_mutex_unlock(&e->lock);
    env_file_release(f);
}

enum err env_reader_cursor(struct env *e, struct env_reader *r, unsigned table, MDB_cursor **out)
{
    int rc = 0;

    if (r->cursor == NULL || mdb_cursor_dbi(r->cursor) != env_table(e, table)) {
        mdb_cursor_close(r->cursor);
        r->cursor = NULL;
        rc = mdb_cursor_open(r->txn, env_table(e, table), &r->cursor);
    }
    *out = r->cursor;
    return env_error(e, rc);
}

enum err env_step(struct env *e, struct env_reader *r, unsigned table, MDB_cursor_op op, MDB_val *key, MDB_val *data)
{
    MDB_cursor *c;
    enum err err = env_reader_cursor(e, r, table, &c);

    if (err != 0)
        return err;
    return env_error(e, mdb_cursor_get(c, key, data, op));
}

enum err env_count(struct env *e, MDB_txn *txn, unsigned table, uint64_t *count)
{
    MDB_stat st = {};
    int rc = mdb_stat(txn, env_table(e, table), &st);

    *count = st.ms_entries;
    return env_error(e, rc);
}

/* ---- records of raftd itself ---- */

int env_put_meta(MDB_txn *txn, const char *name, struct view value)
{
    MDB_val key = env_val(view_of_text(name));
    MDB_val data = {.mv_size = CHECKSUM_SIZE + value.size, .mv_data = NULL};
    int rc = mdb_put(txn, META_DBI, &key, &data, MDB_RESERVE);

    if (rc != 0)
        return rc;
    codec_put_u64(data.mv_data, checksum(value.data, value.size, 0));
    if (value.size > 0)
        memcpy((uint8_t *)data.mv_data + CHECKSUM_SIZE, value.data, value.size);
    return 0;
}

enum err env_meta_get(struct env *e, MDB_txn *txn, const char *name, struct view *out)
{
    MDB_val key = env_val(view_of_text(name));
    MDB_val data;
    int rc = mdb_get(txn, META_DBI, &key, &data);
    struct view value;

    if (rc != 0)
        return env_error(e, rc);
    if (data.mv_size < CHECKSUM_SIZE)
        return ERR_CORRUPT;
    value = view_of((const uint8_t *)data.mv_data + CHECKSUM_SIZE, data.mv_size - CHECKSUM_SIZE);
    if (codec_get_u64(data.mv_data) != checksum(value.data, value.size, 0))
        return ERR_CORRUPT;
    *out = value;
    return 0;
}

enum err env_meta_put(struct env *e, MDB_txn *txn, const char *name, struct view value)
{
    return env_error(e, env_put_meta(txn, name, value));
}

enum err env_numbers_get(struct env *e, MDB_txn *txn, const char *name, uint64_t *out, size_t count)
{
    struct view value = {NULL, 0};
    enum err err = env_meta_get(e, txn, name, &value);

    memset(out, 0, count * sizeof *out);
    if (err == ERR_NOT_FOUND)
        return 0;
    if (err != 0)
        return err;
    if (value.size != count * sizeof *out)
        return ERR_CORRUPT;
    CHECK(value.data != NULL);
    for (size_t i = 0; i < count; i++)
        out[i] = codec_get_u64(value.data + i * sizeof *out);
    return 0;
}

enum err env_numbers_put(struct env *e, MDB_txn *txn, const char *name, const uint64_t *numbers, size_t count)
{
    uint8_t value[ENV_NUMBERS_MAX * sizeof *numbers] = {};

    CHECK(count <= ENV_NUMBERS_MAX);
    for (size_t i = 0; i < count; i++)
        codec_put_u64(value + i * sizeof *numbers, numbers[i]);
    return env_meta_put(e, txn, name, view_of(value, count * sizeof *numbers));
}

/* ---- sizes ---- */

static uint64_t pages_of(MDB_txn *txn, MDB_dbi dbi)
{
    MDB_stat st;

    if (mdb_stat(txn, dbi, &st) != 0)
        return 0; /* the format lacks the table */
    return st.ms_branch_pages + st.ms_leaf_pages + st.ms_overflow_pages;
}

uint64_t env_used(struct env *e, MDB_txn *txn)
{
    uint64_t pages = META_PAGES;

    for (MDB_dbi dbi = FREE_DBI; dbi < FIRST_DBI + e->options.table_count; dbi++)
        pages += pages_of(txn, dbi);
    return pages * e->page_size;
}

uint64_t env_table_used(struct env *e, MDB_txn *txn, unsigned table)
{
    return pages_of(txn, env_table(e, table)) * e->page_size;
}

enum err env_sync(struct env *e)
{
    struct env_file *f;
    int rc;

    if (env_failure(e) != 0)
        return env_failure(e);
    f = env_file_use(e);
    rc = fdatasync(f->sync_fd); /* that of flush.c */
    env_file_release(f);
    /* Every error is permanent: after a failed sync the kernel may have dropped the data that it
     * could not write. */
    return rc == 0 ? 0 : env_write_failed(e, ERR_IO);
}

#include "store/env_private.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "base/checksum.h"
#include "base/codec.h"

#define CHECKSUM_SIZE 8u

/* ---- errors ---- */

int env_error_at(const char *path, int rc)
{
    switch (rc) {
    case 0:
        return 0;
    case MDB_NOTFOUND:
        return ERR_NOT_FOUND;
    case MDB_MAP_FULL:
        return ERR_NO_SPACE;
    case EIO: /* also the result of a short write in LMDB */
        return env_disk_is_full(path) ? ERR_NO_SPACE : ERR_IO;
    case MDB_CORRUPTED:
    case MDB_PAGE_NOTFOUND:
    case MDB_INVALID:
    case MDB_BAD_DBI:
    case MDB_INCOMPATIBLE:
        return ERR_CORRUPT;
    case MDB_VERSION_MISMATCH:
        return ERR_FORMAT;
    case MDB_READERS_FULL:
    case MDB_TXN_FULL:
    case MDB_DBS_FULL:
        return ERR_NO_RESOURCES;
    default: /* also MDB_PANIC */
        return rc > 0 ? err_from_errno(rc) : ERR_IO;
    }
}

int env_error(struct env *e, int rc)
{
    return env_error_at(e->path, rc);
}

/* ---- files and tables ---- */

bool env_is_replaced(struct env *e)
{
    unsigned moves = atomic_load(&e->moves);
    struct env_file *f = env_file_use(e);
    struct stat ours, there;
    bool other = fstat(f->fd, &ours) == 0 && stat(e->data_path, &there) == 0 &&
                 (ours.st_ino != there.st_ino || ours.st_dev != there.st_dev);

    env_file_release(e, f);
    return other && moves % 2 == 0 && atomic_load(&e->moves) == moves;
}

void env_work(struct env *e, bool begins)
{
    guard_work(begins ? &e->guard : NULL);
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
    mdb_cursor_close(r->cursor); /* NULL is fine for both */
    mdb_txn_abort(r->txn);
    r->cursor = NULL;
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

void env_file_release(struct env *e, struct env_file *f)
{
    bool last;

    pthread_mutex_lock(&e->lock);
    last = --f->users == 0;
    pthread_mutex_unlock(&e->lock);
    if (!last)
        return;
    guard_forget(&f->guard);
    mdb_env_close(f->mdb); /* NULL is fine */
    if (f->sync_fd >= 0)
        close(f->sync_fd);
    free(f);
}

void env_close(struct env *e)
{
    if (e == NULL)
        return;
    CHECK(e->open == 0);
    for (unsigned i = 0; i < e->options.readers; i++)
        env_reader_clear(&e->readers[i]);
    if (e->file != NULL)
        env_file_release(e, e->file);
    pthread_mutex_destroy(&e->lock);
    free(e->readers);
    free(e->path);
    free(e);
}

MDB_dbi env_table(const struct env *e, unsigned which)
{
    CHECK(which < e->options.table_count);
    return FIRST_DBI + which;
}

MDB_val env_val(struct view v)
{
    MDB_val val = {.mv_size = v.size};

    memcpy(&val.mv_data, &v.data, sizeof v.data); /* a cast would drop the const */
    return val;
}

/* ---- writing ---- */

int env_write_failed(struct env *e, int err)
{
    if (err == ERR_IO || err == ERR_CORRUPT)
        atomic_store(&e->failed, err);
    return err;
}

int env_write_begin(struct env *e, MDB_txn **out)
{
    int err = atomic_load(&e->failed);

    if (err == 0)
        err = env_stay_ahead(e);
    if (err == 0)
        err = env_error(e, mdb_txn_begin(e->file->mdb, NULL, 0, out));
    return env_write_failed(e, err);
}

/* After a commit that failed for lack of space the environment is usable, unless writing the meta
 * page failed: then LMDB refuses every further transaction. */
static bool is_unusable(struct env *e)
{
    MDB_txn *txn;
    int rc = mdb_txn_begin(e->file->mdb, NULL, MDB_RDONLY, &txn);

    if (rc == 0)
        mdb_txn_abort(txn);
    return rc == MDB_PANIC;
}

int env_write_commit(struct env *e, MDB_txn *txn)
{
    int rc, err;

    env_work(e, true); /* a commit reads the list of free pages and may change others */
    rc = mdb_txn_commit(txn);
    env_work(e, false);
    err = env_error(e, rc);
    if (err == ERR_NO_SPACE && is_unusable(e))
        err = ERR_IO;
    return err == 0 ? 0 : env_write_failed(e, err);
}

int env_write_abort(struct env *e, MDB_txn *txn, int err)
{
    mdb_txn_abort(txn);
    return env_write_failed(e, err);
}

int env_write_end(struct env *e, MDB_txn *txn, int err)
{
    return err == 0 ? env_write_commit(e, txn) : env_write_abort(e, txn, err);
}

/* ---- reading ---- */

static struct env_reader *pool_take(struct env *e)
{
    struct env_reader *r;
    MDB_envinfo info;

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
    return r;
}

static void pool_give(struct env *e, struct env_reader *r)
{
    struct env_file *f = r->file;

    pthread_mutex_lock(&e->lock);
    if (f->replaced)
        env_reader_clear(r);
    r->file = NULL;
    /* last used, first reused: its memory is warm, and few transactions are ever made */
    r->next = e->idle;
    e->idle = r;
    e->open--;
    pthread_mutex_unlock(&e->lock);
    env_file_release(e, f);
}

int env_read_begin(struct env *e, struct env_reader **out)
{
    struct env_reader *r = pool_take(e);
    int rc;

    if (r == NULL)
        return ERR_NO_RESOURCES;
    if (r->txn == NULL)
        rc = mdb_txn_begin(r->file->mdb, NULL, MDB_RDONLY, &r->txn);
    else
        rc = mdb_txn_renew(r->txn);
    if (rc != 0) {
        pool_give(e, r);
        return env_error(e, rc);
    }
    *out = r;
    return 0;
}

void env_read_end(struct env *e, struct env_reader *r)
{
    if (r == NULL)
        return;
    mdb_txn_reset(r->txn);
    pool_give(e, r);
}

int env_reader_cursor(struct env *e, struct env_reader *r, unsigned table, MDB_cursor **out)
{
    int rc = 0;

    if (r->cursor != NULL && mdb_cursor_dbi(r->cursor) != env_table(e, table)) {
        mdb_cursor_close(r->cursor);
        r->cursor = NULL;
    }
    if (r->cursor == NULL)
        rc = mdb_cursor_open(r->txn, env_table(e, table), &r->cursor);
    else
        rc = mdb_cursor_renew(r->txn, r->cursor);
    if (rc != 0)
        return env_error(e, rc);
    *out = r->cursor;
    return 0;
}

unsigned env_readers_open(struct env *e)
{
    unsigned open;

    pthread_mutex_lock(&e->lock);
    open = e->open;
    pthread_mutex_unlock(&e->lock);
    return open;
}

/* ---- records of raftd itself ---- */

int env_txn_put_meta(MDB_txn *txn, const char *name, struct view value)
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

int env_meta_get(struct env *e, MDB_txn *txn, const char *name, struct view *out)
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

int env_meta_put(struct env *e, MDB_txn *txn, const char *name, struct view value)
{
    return env_error(e, env_txn_put_meta(txn, name, value));
}

int env_numbers_get(struct env *e, MDB_txn *txn, const char *name, uint64_t *out, size_t count)
{
    struct view value = {NULL, 0};
    int err = env_meta_get(e, txn, name, &value);

    for (size_t i = 0; i < count; i++)
        out[i] = value.data != NULL && value.size == 8 * count ? codec_get_u64(value.data + 8 * i) : 0;
    return err == ERR_NOT_FOUND ? 0 : err == 0 && value.size != 8 * count ? ERR_CORRUPT : err;
}

int env_numbers_put(struct env *e, MDB_txn *txn, const char *name, const uint64_t *numbers, size_t count)
{
    uint8_t value[4 * 8] = {0};

    CHECK(8 * count <= sizeof value);
    for (size_t i = 0; i < count; i++)
        codec_put_u64(value + 8 * i, numbers[i]);
    return env_meta_put(e, txn, name, view_of(value, 8 * count));
}

/* ---- sizes ---- */

static uint64_t pages_of(MDB_txn *txn, MDB_dbi dbi)
{
    MDB_stat st;

    if (mdb_stat(txn, dbi, &st) != 0)
        return 0;
    return st.ms_branch_pages + st.ms_leaf_pages + st.ms_overflow_pages;
}

uint64_t env_used(struct env *e, MDB_txn *txn)
{
    uint64_t pages = 2 + pages_of(txn, FREE_DBI) + pages_of(txn, META_DBI); /* 2 meta pages */

    for (unsigned i = 0; i < e->options.table_count; i++)
        pages += pages_of(txn, env_table(e, i)); /* 0 if the format lacks it */
    return pages * e->page_size;
}

uint64_t env_page_size(const struct env *e)
{
    return e->page_size;
}

int env_sync(struct env *e)
{
    struct env_file *f;
    int rc;

    if (atomic_load(&e->failed) != 0)
        return atomic_load(&e->failed);
    f = env_file_use(e);
    rc = fdatasync(f->sync_fd);
    env_file_release(e, f);
    /* For any error: after a failed sync the kernel may have dropped the data it could not
     * write. */
    return rc == 0 ? 0 : env_write_failed(e, ERR_IO);
}

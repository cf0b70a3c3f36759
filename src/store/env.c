#include "store/env.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "base/checksum.h"
#include "base/codec.h"
#include "base/failpoint.h"

#define META_DBI       1u /* the unnamed database: what mdb_dbi_open gives for no name */
#define FIRST_DBI      2u /* LMDB numbers the tables in the order in which they are opened */
#define FREE_DBI       0u /* LMDB's list of free pages, readable through mdb_stat */
#define CHECKSUM_SIZE  8u
#define RESERVED_SLOTS 8u /* reader slots beyond those of the pool, for mdb_stat and the like */
/* LMDB maps its lock file: on a full disk that would end in SIGBUS */
#define DISK_START_BYTES (256u << 10)
#define KIND_SIZE        8u

/* ---- errors ---- */

static int error_at(const char *path, int rc)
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
    return error_at(e->path, rc);
}

/* ---- files and tables ---- */

bool env_is_replaced(struct env *e)
{
    unsigned moves = atomic_load(&e->moves);
    struct env_file *f = env_file_use(e);
    struct stat ours, there;
    bool other = fstat(f->fd, &ours) == 0 && stat(path_add(e->path, ENV_DATA).text, &there) == 0 &&
                 (ours.st_ino != there.st_ino || ours.st_dev != there.st_dev);

    env_file_release(f);
    return other && moves % 2 == 0 && atomic_load(&e->moves) == moves;
}

void env_work(struct env *e, bool begins)
{
    guard_at_work = begins ? &e->options.guard : NULL;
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

static void reader_clear(struct env_reader *r)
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

void env_close(struct env *e)
{
    if (e == NULL)
        return;
    CHECK(e->open == 0);
    for (unsigned i = 0; i < e->options.readers; i++)
        reader_clear(&e->readers[i]);
    if (e->file != NULL)
        env_file_release(e->file);
    pthread_mutex_destroy(&e->lock);
    free(e->path);
    free(e);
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

/* ---- writing ---- */

/* Returns err, and remembers it if it is permanent. */
static int write_failed(struct env *e, int err)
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
    return write_failed(e, err);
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

int env_write_end(struct env *e, MDB_txn *txn, int err)
{
    if (err != 0) {
        mdb_txn_abort(txn);
        return write_failed(e, err);
    }
    env_work(e, true); /* a commit reads the list of free pages and may change others */
    err = env_error(e, mdb_txn_commit(txn));
    env_work(e, false);
    return write_failed(e, err == ERR_NO_SPACE && is_unusable(e) ? ERR_IO : err);
}

/* ---- reading ---- */

int env_read_begin(struct env *e, struct env_reader **out)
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
    rc = r->txn == NULL ? mdb_txn_begin(r->file->mdb, NULL, MDB_RDONLY, &r->txn) : mdb_txn_renew(r->txn);
    if (rc == 0)
        *out = r;
    else
        env_read_end(e, r);
    return env_error(e, rc);
}

void env_read_end(struct env *e, struct env_reader *r)
{
    struct env_file *f = r->file;

    mdb_cursor_close(r->cursor); /* NULL is fine for both */
    mdb_txn_reset(r->txn);
    r->cursor = NULL;
    pthread_mutex_lock(&e->lock);
    if (f != e->file)
        reader_clear(r);
    r->file = NULL;
    /* last used, first reused: its memory is warm, and few transactions are ever made */
    r->next = e->idle;
    e->idle = r;
    e->open--;
    pthread_mutex_unlock(&e->lock);
    env_file_release(f);
}

int env_reader_cursor(struct env *e, struct env_reader *r, unsigned table, MDB_cursor **out)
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

int env_step(struct env *e, struct env_reader *r, unsigned table, MDB_cursor_op op, MDB_val *key, MDB_val *data)
{
    MDB_cursor *c;
    int err = env_reader_cursor(e, r, table, &c);

    return err == 0 ? env_error(e, mdb_cursor_get(c, key, data, op)) : err;
}

int env_count(struct env *e, MDB_txn *txn, unsigned table, uint64_t *count)
{
    MDB_stat st = {.ms_entries = 0};
    int rc = mdb_stat(txn, env_table(e, table), &st);

    *count = st.ms_entries;
    return env_error(e, rc);
}

/* ---- records of raftd itself ---- */

/* Returns LMDB's code. */
static int put_meta(MDB_txn *txn, const char *name, struct view value)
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
    return env_error(e, put_meta(txn, name, value));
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

uint64_t env_used(struct env *e, MDB_txn *txn)
{
    uint64_t pages = 2; /* the meta pages */
    MDB_stat st;

    for (MDB_dbi dbi = FREE_DBI; dbi < FIRST_DBI + e->options.table_count; dbi++)
        if (mdb_stat(txn, dbi, &st) == 0) /* else the format lacks the table */
            pages += st.ms_branch_pages + st.ms_leaf_pages + st.ms_overflow_pages;
    return pages * e->page_size;
}

int env_sync(struct env *e)
{
    struct env_file *f;
    int rc;

    if (atomic_load(&e->failed) != 0)
        return atomic_load(&e->failed);
    f = env_file_use(e);
    rc = fdatasync(f->sync_fd);
    env_file_release(f);
    /* For any error: after a failed sync the kernel may have dropped the data it could not
     * write. */
    return rc == 0 ? 0 : write_failed(e, ERR_IO);
}

/* ---- making, opening and removing ---- */

int env_remove(const char *path)
{
    /* "journal": of the log (log_journal.h) */
    static const char *const files[] = {"/journal", ENV_DATA, "/lock.mdb"};
    int err = 0;

    for (unsigned i = 0; err == 0 && i < sizeof files / sizeof files[0]; i++)
        err = file_remove(path_add(path, files[i]).text);
    return err == 0 && rmdir(path) != 0 && errno != ENOENT ? err_from_errno(errno) : err;
}

/* The least address space that the environment at `path` can be opened with. */
static uint64_t map_least_for(const char *path, const struct env_options *o)
{
    uint64_t size = o->map_least != 0 ? o->map_least : o->map_size;
    struct stat st;

    return stat(path_add(path, ENV_DATA).text, &st) == 0 ? MAX(size, (uint64_t)st.st_size + o->headroom) : size;
}

static int why_open(struct why *why, const char *path, const struct env_options *o, int rc)
{
    int err = error_at(path, rc);

    if (rc == ENOMEM)
        return why_set(why, err,
                       "cannot reserve %" PRIu64
                       " MiB of address space for %s, or there is no memory: raise \"ulimit -v\" and \"ulimit -d\"",
                       map_least_for(path, o) >> 20, path);
    if (err == ERR_CORRUPT)
        return why_set(why, err, "%s is damaged: %s", path, mdb_strerror(rc));
    if (err == ERR_FORMAT)
        return why_set(why, err, "%s was written by another version of LMDB: %s", path, mdb_strerror(rc));
    return why_set(why, err, "cannot open %s: %s", path, mdb_strerror(rc));
}

static void on_assert(MDB_env *mdb, const char *text)
{
    guard_end(mdb_env_get_userctx(mdb), text);
}

static int mdb_start_with(const char *path, const struct env_options *o, uint64_t map_size, MDB_env **out)
{
    const uint64_t unit = (uint64_t)sysconf(_SC_PAGESIZE);
    MDB_env *mdb = NULL;
    int rc = mdb_env_create(&mdb);

    if (rc == 0)
        rc = mdb_env_set_mapsize(mdb, (size_t)((map_size + unit - 1) / unit * unit));
    if (rc == 0)
        rc = mdb_env_set_maxreaders(mdb, o->readers + RESERVED_SLOTS);
    if (rc == 0)
        rc = mdb_env_set_maxdbs(mdb, ENV_TABLES_MAX);
    if (rc == 0)
        rc = mdb_env_open(mdb, path, o->flags | MDB_NOTLS, 0600);
    if (rc == 0)
        *out = mdb;
    else
        mdb_env_close(mdb);
    return rc;
}

/* A limit on the address space of the process must leave some for other purposes, so the
 * environment then gets the minimum. */
static int mdb_start(const char *path, const struct env_options *o, MDB_env **out)
{
    const uint64_t least = map_least_for(path, o);
    int rc = o->map_size > least ? mdb_start_with(path, o, o->map_size, out) : ENOMEM;

    return rc == ENOMEM ? mdb_start_with(path, o, least, out) : rc;
}

/* Opens the tables of that format. `flags`: of mdb_dbi_open, whose code it returns. */
static int open_handles(MDB_txn *txn, const struct env_options *o, uint64_t format, unsigned flags)
{
    MDB_dbi dbi = 0;
    int rc = 0;

    for (unsigned i = 0; rc == 0 && i < o->table_count && o->tables[i].since <= format; i++) {
        rc = mdb_dbi_open(txn, o->tables[i].name, o->tables[i].flags | flags, &dbi);
        CHECK(rc != 0 || dbi == FIRST_DBI + i);
    }
    return rc;
}

static int put_format(MDB_txn *txn, const struct env_options *o, uint64_t format)
{
    uint8_t value[KIND_SIZE + sizeof format];
    int rc = open_handles(txn, o, format, MDB_CREATE);

    CHECK(strlen(o->kind) == KIND_SIZE);
    memcpy(value, o->kind, KIND_SIZE);
    codec_put_u64(value + KIND_SIZE, format);
    return rc == 0 ? put_meta(txn, "format", view_of(value, sizeof value)) : rc;
}

/* Returns LMDB's code. */
static int write_tables(const char *path, const struct env_options *o)
{
    MDB_env *mdb = NULL;
    MDB_txn *txn = NULL;
    int rc = mdb_start(path, o, &mdb);

    if (rc == 0)
        rc = mdb_txn_begin(mdb, NULL, 0, &txn);
    if (rc == 0)
        rc = put_format(txn, o, o->format);
    if (rc == 0)
        rc = mdb_txn_commit(txn);
    else
        mdb_txn_abort(txn);
    mdb_env_close(mdb);
    return rc;
}

/* Makes the environment under another name and renames it when it is complete and durable. */
static int make(const char *path, const struct env_options *options, struct why *why)
{
    const struct path fresh = path_add(path, ".new");
    struct env_options o = *options;
    int rc, err = env_remove(fresh.text); /* left by an interrupted start */

    if (err != 0)
        return file_explain(why, err, "remove", fresh.text);
    if (mkdir(fresh.text, 0700) != 0)
        return file_explain(why, err_from_errno(errno), "make", fresh.text);
    o.flags = 0; /* fully synced */
    rc = write_tables(fresh.text, &o);
    if (rc != 0)
        return why_open(why, fresh.text, &o, rc);
    err = dir_sync(fresh.text);
    if (err == 0)
        err = env_remove(path); /* a lock file without data */
    if (err == 0)
        err = file_result(rename(fresh.text, path));
    return file_explain(why, err == 0 ? dir_sync_parent(path) : err, "make", path);
}

static int make_if_missing(struct env *e, const char *data, struct why *why)
{
    const bool writes = (e->options.flags & MDB_RDONLY) == 0;
    const uint64_t space = dir_free(path_parent(e->path).text);

    if (writes && space == UINT64_MAX)
        return file_explain(why, err_from_errno(errno), "look at the disk of", e->path);
    if (writes && space < DISK_START_BYTES)
        return why_set(why, ERR_NO_SPACE, "the disk of %s is full: raftd needs at least %u KiB free to start", e->path,
                       DISK_START_BYTES >> 10);
    if (access(data, F_OK) == 0)
        return 0;
    if (errno != ENOENT)
        return file_explain(why, err_from_errno(errno), "open", data);
    return writes ? make(e->path, &e->options, why) : why_set(why, ERR_NOT_FOUND, "%s is not there", data);
}

static int check_format(struct env *e, MDB_txn *txn, const struct env_options *o, struct why *why)
{
    struct view value = {NULL, 0};
    int err = env_meta_get(e, txn, "format", &value);

    if (err == ERR_NOT_FOUND || (err == 0 && (value.size < KIND_SIZE || memcmp(value.data, o->kind, KIND_SIZE) != 0)))
        return why_set(why, ERR_FORMAT, "%s is not a %s of raftd, or it is damaged", e->path, o->kind);
    if (err != 0 || value.size != KIND_SIZE + sizeof e->format)
        return why_set(why, ERR_CORRUPT, "%s is damaged: its format record is invalid", e->path);
    e->format = codec_get_u64(value.data + KIND_SIZE);
    if (e->format > o->newest || e->format < o->oldest)
        return why_set(why, ERR_FORMAT,
                       "%s has format %" PRIu64 ", but this version of raftd knows only format %" PRIu64
                       " to format %" PRIu64,
                       e->path, e->format, o->oldest, o->newest);
    return 0;
}

static int open_tables(struct env *e, const struct env_options *o, struct why *why)
{
    MDB_txn *txn = NULL;
    MDB_dbi meta;
    int err = 0;
    int rc = mdb_txn_begin(e->file->mdb, NULL, MDB_RDONLY, &txn);

    if (rc == 0)
        rc = mdb_dbi_open(txn, NULL, 0, &meta);
    if (rc == 0) {
        CHECK(meta == META_DBI);
        err = check_format(e, txn, o, why);
    }
    if (rc == 0 && err == 0)
        rc = open_handles(txn, o, e->format, 0);
    if (rc != 0 || err != 0)
        mdb_txn_abort(txn);
    else
        rc = mdb_txn_commit(txn); /* a table's handle lives on only if its transaction commits */
    if (rc == MDB_NOTFOUND)
        rc = MDB_CORRUPTED; /* a table is missing */
    return rc != 0 ? why_open(why, e->path, o, rc) : err;
}

/* Finds the mapping of LMDB's file in /proc/self/maps, because LMDB does not tell. If that fails,
 * addresses are not checked. */
static void find_mapping(struct guard *g, ino_t file)
{
    FILE *maps = fopen("/proc/self/maps", "re");
    unsigned long long begin, end, inode;

    if (maps == NULL)
        return;
    while (g->base == NULL && fscanf(maps, "%llx-%llx %*s %*x %*x:%*x %llu%*[^\n]", &begin, &end, &inode) == 3) {
        if (inode == file) {
            g->base = (const void *)(uintptr_t)begin;
            g->size = (size_t)(end - begin);
        }
    }
    fclose(maps);
}

/* Makes f known to the guard as the file of e, and reads its size. */
static void adopt(struct env *e, struct env_file *f)
{
    struct stat st;

    guard_replace(&f->guard, NULL);
    f->guard = e->options.guard;
    e->ready = fstat(f->fd, &st) == 0 ? (uint64_t)st.st_size : 0;
    if (e->ready > 0)
        find_mapping(&f->guard, st.st_ino);
    mdb_env_set_userctx(f->mdb, &f->guard);
    mdb_env_set_assert(f->mdb, on_assert);
    guard_replace(NULL, &f->guard);
}

static int open_file(struct env *e, struct why *why)
{
    const struct path data = path_add(e->path, ENV_DATA);
    struct env_file *f = e->file;
    MDB_stat st;
    int rc, err = make_if_missing(e, data.text, why);

    if (err != 0)
        return err;
    rc = mdb_start(e->path, &e->options, &f->mdb);
    if (rc != 0)
        return why_open(why, e->path, &e->options, rc);
    mdb_env_get_fd(f->mdb, &f->fd);
    f->sync_fd = open(data.text, O_RDONLY | O_CLOEXEC);
    if (f->sync_fd < 0)
        return file_explain(why, err_from_errno(errno), "open", data.text);
    adopt(e, f);
    /* slots of killed processes would keep old pages from being reused */
    mdb_reader_check(f->mdb, NULL);
    mdb_env_stat(f->mdb, &st);
    e->page_size = st.ms_psize;
    return open_tables(e, &e->options, why);
}

int env_open(const char *path, const struct env_options *options, struct env **out, struct why *why)
{
    struct env *e = xcalloc(1, sizeof *e + options->readers * sizeof e->readers[0]);
    int err = 0;

    CHECK(options->table_count >= 1 && options->table_count <= ENV_TABLES_MAX);
    CHECK(pthread_mutex_init(&e->lock, NULL) == 0);
    e->options = *options;
    e->options.guard.path = e->path = xstrdup(path);
    e->file = xmalloc(sizeof *e->file);
    *e->file = (struct env_file){.users = 1, .sync_fd = -1};
    for (unsigned i = options->readers; i-- > 0;) {
        e->readers[i] = (struct env_reader){.id = i, .next = e->idle};
        e->idle = &e->readers[i];
    }
    env_work(e, true);
    err = open_file(e, why);
    env_work(e, false);
    if (err == 0)
        *out = e;
    else
        env_close(e);
    return err;
}

int env_put_format(struct env *e, MDB_txn *txn, uint64_t format)
{
    return env_error(e, put_format(txn, &e->options, format));
}

/* ---- the shadow ---- */

/* One large transaction in the existing environment would not do: LMDB keeps up to 512 MB of its
 * pages in memory, writes them all at once at the end, and leaves a file with space for old and new
 * content for good. */
int env_open_shadow(struct env *e, struct env **out)
{
    const struct path path = path_add(e->path, ENV_SHADOW);
    struct env_options o = e->options;
    int err = env_remove(path.text);

    o.flags |= MDB_NOSYNC; /* what a crash leaves of it is removed */
    o.map_least += o.headroom;
    return err == 0 ? env_open(path.text, &o, out, NULL) : err;
}

void env_discard_shadow(struct env *e, struct env *shadow)
{
    if (shadow == NULL)
        return;
    env_close(shadow);
    (void)env_remove(path_add(e->path, ENV_SHADOW).text); /* or the next call or start does it */
}

/* The rename of the data file is the moment of the swap. LMDB's lock file follows; if a crash comes
 * between the two, the next start, which is alone, makes a new one. */
static int move_files(const struct env *e, const struct env *shadow)
{
    static const char *const files[] = {ENV_DATA, "/lock.mdb"};

    for (unsigned i = 0; i < sizeof files / sizeof files[0]; i++) {
        if (rename(path_add(shadow->path, files[i]).text, path_add(e->path, files[i]).text) != 0)
            return err_from_errno(errno);
        FAILPOINT("store-moving");
    }
    return dir_sync(e->path);
}

int env_swap(struct env *e, struct env *shadow)
{
    struct env_file *old = e->file;
    int err = env_sync(shadow);

    CHECK(shadow->open == 0);
    if (err == 0)
        err = env_error(shadow, mdb_env_set_flags(shadow->file->mdb, MDB_NOSYNC, 0));
    if (err != 0)
        return err;
    FAILPOINT("store-loaded");
    atomic_fetch_add(&e->moves, 1);
    err = move_files(e, shadow);
    FAILPOINT("store-moved");
    if (err != 0)
        return write_failed(e, ERR_IO); /* it is unknown which file the next start will find */
    adopt(e, shadow->file);
    pthread_mutex_lock(&e->lock);
    e->file = shadow->file;
    for (struct env_reader *r = e->idle; r != NULL; r = r->next)
        reader_clear(r);
    pthread_mutex_unlock(&e->lock);
    atomic_fetch_add(&e->moves, 1);
    shadow->file = NULL;
    e->trim_next = 0;
    atomic_store(&e->failed, 0); /* it concerned the old file */
    env_file_release(old);
    return 0;
}

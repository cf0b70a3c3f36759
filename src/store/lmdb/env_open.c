/* env_open.c -- making, opening, closing and removing an environment. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/check.h"
#include "base/codec.h"
#include "base/err.h"
#include "store/disk/file.h"
#include "store/lmdb/env.h"
#include "store/lmdb/env_private.h"
#include "store/lmdb/guard.h"
#include "store/lmdb/library.h"
#include "store/lmdb/limits.h"

#define SLOT_BYTES      64u   /* of a reader in LMDB's lock file */
#define LOCK_HEAD_BYTES 1024u /* more than precedes them */
#define KIND_SIZE       8u    /* the record "format" has the kind, then the format */

enum err env_remove(const char *path)
{
    /* The log keeps its journal in the directory of its environment (log_journal.h). */
    static const char *const files[] = {"/journal", ENV_DATA, ENV_LOCK};

    for (unsigned i = 0; i < countof(files); i++) {
        const enum err err = file_remove(path_add(path, files[i]).text);

        if (err != 0)
            return err;
    }
    if (rmdir(path) != 0 && errno != ENOENT)
        return err_from_errno(errno);
    return 0;
}

/* The size of a memory map in bytes, and the size to fall back to if that cannot be reserved. */
struct map_size {
    uint64_t wanted, least;
};

static bool can_reserve(uint64_t size)
{
    void *map = mmap(NULL, size, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);

    if (map == MAP_FAILED)
        return false;
    return munmap(map, size) == 0;
}

/* Returns how many bytes can be mapped in one piece, up to `enough`, while leaving some for the
 * heap and the stacks. Only a trial covers the kernel's layout, ulimit -v and emulators alike. */
static uint64_t free_address_space(uint64_t enough)
{
    uint64_t size = enough;

    while (size >= ENV_MAP_SPARE_PART && !can_reserve(size + size / ENV_MAP_SPARE_PART))
        size -= size / ENV_MAP_SPARE_PART;
    return size;
}

/* Returns 0 if the environment has no file yet. */
static uint64_t data_file_size(const char *path)
{
    struct stat st;

    if (stat(path_add(path, ENV_DATA).text, &st) != 0)
        return 0;
    return (uint64_t)st.st_size;
}

/* A map cannot grow while it is open, so it is normally far larger than its file. But many ARM
 * boards have only 512 GiB of address space, and a process may map the log, the store and a
 * replacement for the store at once. Each map therefore takes only a part of the free address
 * space, unless its file or its quota needs more. */
static struct map_size map_size_for(const char *path, const struct env_options *o)
{
    const uint64_t file = data_file_size(path);
    const uint64_t disk = dir_disk_size(path);
    const uint64_t usable_quota = MIN(o->quota, disk);
    const uint64_t least = MAX(file, usable_quota) + o->headroom;
    uint64_t wanted = o->map_size;

    if (o->address_part != 0) {
        const uint64_t available = free_address_space(wanted * o->address_part);
        const uint64_t beyond_file = available - MIN(file, available);

        wanted = MIN(wanted, file + beyond_file / o->address_part);
    }
    return (struct map_size){.wanted = MAX(wanted, least), .least = least};
}

static enum err why_open(struct why *why, const char *path, const struct env_options *o, int rc)
{
    enum err err = env_error_of(rc);

    if (rc == ENOMEM)
        return why_set(why, err,
                       "cannot reserve %" PRIu64
                       " MiB of address space for %s, or there is no memory: raise \"ulimit -v\" and \"ulimit -d\"",
                       map_size_for(path, o).least >> 20, path);
    if (rc == MDB_INVALID && library_check_file(path, why) != 0)
        return ERR_FORMAT;
    if (err == ERR_CORRUPT)
        return why_set(why, err, "%s is corrupt: %s", path, mdb_strerror(rc));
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
        rc = mdb_env_set_maxreaders(mdb, o->readers + ENV_RESERVED_READERS);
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

/* LMDB maps its lock file without blocks: on a full disk a new reader would end in SIGBUS. Returns
 * an errno. */
static int allocate_lock_file(const char *path, const struct env_options *o)
{
    const off_t size = LOCK_HEAD_BYTES + (off_t)(o->readers + ENV_RESERVED_READERS) * SLOT_BYTES;
    const struct path lock = path_add(path, ENV_LOCK);
    struct stat st;
    int fd = -1, rc = 0;

    if (stat(lock.text, &st) == 0 && st.st_blocks * FILE_STAT_BLOCK >= size)
        return 0;
    fd = open(lock.text, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0)
        return errno;
    rc = posix_fallocate(fd, 0, size);
    close(fd);
    return rc;
}

static int mdb_start(const char *path, const struct env_options *o, MDB_env **out)
{
    const struct map_size map = map_size_for(path, o);
    int rc = 0;

    if ((o->flags & MDB_RDONLY) == 0)
        rc = allocate_lock_file(path, o);
    if (rc != 0)
        return rc;
    rc = mdb_start_with(path, o, map.wanted, out);
    if (rc == ENOMEM)
        rc = mdb_start_with(path, o, map.least, out);
    return rc;
}

/* Opens the tables of that format. `flags`: of mdb_dbi_open, whose code it returns. */
static int open_handles(MDB_txn *txn, const struct env_options *o, uint64_t format, unsigned flags)
{
    for (unsigned i = 0; i < o->table_count; i++) {
        MDB_dbi dbi = 0;
        int rc;

        if (o->tables[i].since > format)
            break;
        rc = mdb_dbi_open(txn, o->tables[i].name, o->tables[i].flags | flags, &dbi);
        if (rc != 0)
            return rc;
        CHECK(dbi == FIRST_DBI + i);
    }
    return 0;
}

static int put_format(MDB_txn *txn, const struct env_options *o, uint64_t format)
{
    uint8_t value[KIND_SIZE + sizeof format];
    int rc = open_handles(txn, o, format, MDB_CREATE);

    CHECK(strlen(o->kind) == KIND_SIZE);
    if (rc != 0)
        return rc;
    memcpy(value, o->kind, KIND_SIZE);
    codec_put_u64(value + KIND_SIZE, format);
    return env_put_meta(txn, "format", view_of(value, sizeof value));
}

static int put_page_header(MDB_txn *txn)
{
    uint8_t value[sizeof(uint64_t)];

    if (library_page_header() == LMDB_0_9_PAGE_HEADER)
        return 0;
    codec_put_u64(value, library_page_header());
    return env_put_meta(txn, ENV_PAGE_HEADER, view_of(value, sizeof value));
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
        rc = put_page_header(txn);
    if (rc == 0)
        rc = mdb_txn_commit(txn);
    else
        mdb_txn_abort(txn);
    mdb_env_close(mdb);
    return rc;
}

/* Makes the environment under another name and renames it when it is complete and durable. */
static enum err make(const char *path, const struct env_options *options, struct why *why)
{
    const struct path fresh = path_add(path, ".new");
    struct env_options o = *options;
    int rc;
    enum err err = env_remove(fresh.text); /* left by an interrupted start */

    if (err != 0)
        return file_explain(why, err, "remove", fresh.text);
    if (mkdir(fresh.text, 0700) != 0)
        return file_failed(why, "make", fresh.text);
    o.flags = 0; /* fully synced */
    rc = write_tables(fresh.text, &o);
    if (rc != 0)
        return why_open(why, fresh.text, &o, rc);
    err = dir_sync(fresh.text);
    if (err == 0)
        err = env_remove(path); /* a lock file without data */
    if (err == 0)
        err = file_result(rename(fresh.text, path));
    if (err == 0)
        err = dir_sync_parent(path);
    return file_explain(why, err, "make", path);
}

static enum err make_if_missing(struct env *e, const char *data, struct why *why)
{
    const uint64_t space = dir_free(path_parent(e->path).text);

    if (access(data, F_OK) == 0)
        return 0;
    if (errno != ENOENT)
        return file_failed(why, "open", data);
    if ((e->options.flags & MDB_RDONLY) != 0)
        return why_set(why, ERR_NOT_FOUND, "%s does not exist", data);
    if (space < ENV_DISK_START_BYTES)
        return why_set(why, ERR_NO_SPACE, "the disk of %s is full: raftd needs at least %u KiB free to start", e->path,
                       ENV_DISK_START_BYTES >> 10);
    return make(e->path, &e->options, why);
}

static bool is_of_kind(struct view format_record, const char *kind)
{
    return view_starts_with(format_record, view_of(kind, KIND_SIZE));
}

/* Finds the mapping that has the address `within` in /proc/self/maps, because LMDB does not tell
 * where its file is. Inode and device would not do: on btrfs and overlayfs they may differ from
 * those of stat, and a file may be mapped twice. If this fails, addresses are not checked. */
static void find_mapping(struct guarded_file *g, const void *within)
{
    FILE *maps = fopen("/proc/self/maps", "re");
    unsigned long long begin, end;

    if (maps == NULL)
        return;
    while (g->base == NULL && fscanf(maps, "%llx-%llx%*[^\n]", &begin, &end) == 2) {
        if (begin <= (uintptr_t)within && (uintptr_t)within < end) {
            g->size = (size_t)(end - begin);
            g->base = (const void *)(uintptr_t)begin;
        }
    }
    fclose(maps);
}

/* The record of the format is the first that is read, so it also shows where f is mapped. */
static enum err check_format(struct env *e, struct env_file *f, MDB_txn *txn, struct why *why)
{
    const struct env_options *o = &e->options;
    struct view value = {NULL, 0};
    enum err err = env_meta_get(e, txn, "format", &value);

    if (err == ERR_NOT_FOUND || (err == 0 && !is_of_kind(value, o->kind)))
        return why_set(why, ERR_FORMAT, "%s is not a raftd %s, or it is corrupt", e->path, o->kind);
    if (err != 0 || value.size != KIND_SIZE + sizeof e->format)
        return why_set(why, ERR_CORRUPT, "%s is corrupt: its format record is invalid", e->path);
    find_mapping(&f->guard, value.data);
    e->format = codec_get_u64(value.data + KIND_SIZE);
    if (e->format > o->newest || e->format < o->oldest)
        return why_set(why, ERR_FORMAT,
                       "%s has format %" PRIu64 ", but this version of raftd supports only format %" PRIu64
                       " to format %" PRIu64,
                       e->path, e->format, o->oldest, o->newest);
    return 0;
}

static enum err read_page_header(struct env *e, struct env_file *f, MDB_txn *txn, struct why *why)
{
    uint64_t size = 0;

    if (env_numbers_get(e, txn, ENV_PAGE_HEADER, &size, 1) != 0 || size > LMDB_1_0_PAGE_HEADER)
        return why_set(why, ERR_CORRUPT, "%s is corrupt: its record " ENV_PAGE_HEADER " is invalid", e->path);
    f->page_header = MAX(size, LMDB_0_9_PAGE_HEADER);
    return 0;
}

static enum err open_tables(struct env *e, struct env_file *f, struct why *why)
{
    const struct env_options *o = &e->options;
    MDB_txn *txn = NULL;
    MDB_dbi meta;
    enum err err = 0;
    int rc = mdb_txn_begin(f->mdb, NULL, MDB_RDONLY, &txn);

    if (rc == 0)
        rc = mdb_dbi_open(txn, NULL, 0, &meta);
    if (rc == 0) {
        CHECK(meta == META_DBI);
        err = check_format(e, f, txn, why);
    }
    if (rc == 0 && err == 0)
        err = read_page_header(e, f, txn, why);
    if (rc == 0 && err == 0)
        rc = open_handles(txn, o, e->format, 0);
    if (rc == 0 && err == 0)
        err = env_check(e, f, txn, why);
    if (rc != 0 || err != 0)
        mdb_txn_abort(txn);
    else
        rc = mdb_txn_commit(txn); /* a table's handle lives on only if its transaction commits */
    if (rc == MDB_NOTFOUND)
        rc = MDB_CORRUPTED; /* a table is missing */
    if (rc != 0)
        return why_open(why, e->path, o, rc);
    return err;
}

void env_adopt(struct env *e, struct env_file *f)
{
    struct guarded_file guard = e->options.guard;
    struct stat st;

    guard.base = f->guard.base; /* that of a shadow is known */
    guard.size = f->guard.size;
    guard_replace(&f->guard, NULL);
    f->guard = guard;
    e->ready = fstat(f->fd, &st) == 0 ? (uint64_t)st.st_size : 0;
    mdb_env_set_userctx(f->mdb, &f->guard);
    mdb_env_set_assert(f->mdb, on_assert);
    guard_replace(NULL, &f->guard);
}

static struct env_file *env_file_new(void)
{
    struct env_file *f = xmalloc(sizeof *f);

    *f = (struct env_file){.users = 1, .sync_fd = -1};
    return f;
}

/* Release `f` even after an error. */
static enum err env_file_open(struct env *e, struct env_file *f, struct why *why)
{
    const struct path data = path_add(e->path, ENV_DATA);
    const int rc = mdb_start(e->path, &e->options, &f->mdb);

    if (rc != 0)
        return why_open(why, e->path, &e->options, rc);
    mdb_env_get_fd(f->mdb, &f->fd);
    f->sync_fd = open(data.text, O_RDONLY | O_CLOEXEC);
    if (f->sync_fd < 0)
        return file_failed(why, "open", data.text);
    env_adopt(e, f);
    /* The reader slots of killed processes would keep old pages from being reused. */
    mdb_reader_check(f->mdb, NULL);
    return open_tables(e, f, why);
}

static enum err open_first_file(struct env *e, struct why *why)
{
    MDB_stat st;
    enum err err = make_if_missing(e, path_add(e->path, ENV_DATA).text, why);

    if (err == 0)
        err = env_file_open(e, e->file, why);
    if (err != 0)
        return err;
    mdb_env_stat(e->file->mdb, &st);
    e->page_size = st.ms_psize;
    env_probe_holes(e);
    return 0;
}

enum err env_open(const char *path, const struct env_options *options, struct env **out, struct why *why)
{
    struct env *e = xcalloc(1, sizeof *e + options->readers * sizeof e->readers[0]);
    enum err err = 0;

    CHECK(options->table_count >= 1 && options->table_count <= ENV_TABLES_MAX);
    CHECK(pthread_mutex_init(&e->lock, NULL) == 0);
    e->options = *options;
    e->path = xstrdup(path);
    e->options.guard.path = e->path;
    e->file = env_file_new();
    for (unsigned i = options->readers; i-- > 0;) {
        e->readers[i] = (struct env_reader){.id = i, .next = e->idle};
        e->idle = &e->readers[i];
    }
    env_work_begin(e);
    err = open_first_file(e, why);
    env_work_end(e);
    if (err == 0)
        *out = e;
    else
        env_close(e);
    return err;
}

void env_close(struct env *e)
{
    if (e == NULL)
        return;
    CHECK(e->open == 0);
    env_release_pages(e);
    for (unsigned i = 0; i < e->options.readers; i++)
        env_reader_clear(&e->readers[i]);
    if (e->file != NULL)
        env_file_release(e->file);
    pthread_mutex_destroy(&e->lock);
    free(e->path);
    free(e);
}

enum err env_put_format(struct env *e, MDB_txn *txn, uint64_t format)
{
    CHECK(format >= e->options.oldest);
    if (!env_format_is_changing(e)) {
        atomic_store(&e->format_txn, mdb_txn_id(txn));
        atomic_fetch_add(&e->format_changes, 1);
    }
    return env_error(e, put_format(txn, &e->options, format));
}

enum err env_get_format(struct env *e, MDB_txn *txn, unsigned *out)
{
    struct view value = {NULL, 0};
    const enum err err = env_meta_get(e, txn, "format", &value);
    uint64_t format = 0;

    if (err != 0)
        return err == ERR_NOT_FOUND ? ERR_CORRUPT : err;
    if (value.size != KIND_SIZE + sizeof format)
        return ERR_CORRUPT;
    format = codec_get_u64(value.data + KIND_SIZE);
    if (format < e->options.oldest || format > e->options.newest)
        return ERR_CORRUPT;
    *out = (unsigned)format;
    return 0;
}

/* env_open.c -- makes, opens and removes an environment. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/check.h"
#include "base/codec.h"
#include "base/text.h"
#include "store/env_private.h"
#include "store/file.h"

#define RESERVED_SLOTS 8u /* reader slots beyond those of the pool, for mdb_stat and the like */
/* LMDB maps its lock file: on a full disk that would end in SIGBUS */
#define DISK_START_BYTES (256u << 10)
#define KIND_SIZE        8u
#define FORMAT_NAME      "format"

int env_remove(const char *path)
{
    /* "journal": of the log (log_journal.h) */
    static const char *const files[] = {"journal", "data.mdb", "lock.mdb"};
    char file[PATH_MAX];

    for (unsigned i = 0; i < sizeof files / sizeof files[0]; i++) {
        int err = path_join(file, sizeof file, path, files[i]);

        if (err != 0)
            return err;
        if (unlink(file) != 0 && errno != ENOENT)
            return err_from_errno(errno);
    }
    if (rmdir(path) != 0 && errno != ENOENT)
        return err_from_errno(errno);
    return 0;
}

/* The least address space that the environment at `path` can be opened with. */
static uint64_t map_least_for(const char *path, const struct env_options *o)
{
    uint64_t size = o->map_least != 0 ? o->map_least : o->map_size;
    char file[PATH_MAX];
    struct stat st;

    if (path_join(file, sizeof file, path, "data.mdb") == 0 && stat(file, &st) == 0 &&
        size < (uint64_t)st.st_size + o->headroom)
        size = (uint64_t)st.st_size + o->headroom;
    return size;
}

static int why_open(struct why *why, const char *path, const struct env_options *o, int rc)
{
    int err = env_error_at(path, rc);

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

    if (rc != 0)
        return rc;
    rc = mdb_env_set_mapsize(mdb, (size_t)((map_size + unit - 1) / unit * unit));
    if (rc == 0)
        rc = mdb_env_set_maxreaders(mdb, o->readers + RESERVED_SLOTS);
    if (rc == 0)
        rc = mdb_env_set_maxdbs(mdb, ENV_TABLES_MAX);
    if (rc == 0)
        rc = mdb_env_open(mdb, path, o->flags | MDB_NOTLS, 0600);
    if (rc == 0) {
        *out = mdb;
        mdb = NULL;
    }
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
    return rc == 0 ? env_txn_put_meta(txn, FORMAT_NAME, view_of(value, sizeof value)) : rc;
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
    struct env_options o = *options;
    char fresh[PATH_MAX];
    int rc, err;

    if (path_add(fresh, path, ".new") != 0)
        return why_set(why, ERR_TOO_LONG, "%s: the name is too long", path);
    err = env_remove(fresh); /* left by an interrupted start */
    if (err != 0)
        return why_set(why, err, "cannot remove %s: %s", fresh, err_text(err));
    if (mkdir(fresh, 0700) != 0)
        return why_set(why, err_from_errno(errno), "cannot make %s: %s", fresh, strerror(errno));
    o.flags = 0; /* fully synced */
    rc = write_tables(fresh, &o);
    if (rc != 0)
        return why_open(why, fresh, &o, rc);
    err = dir_sync(fresh);
    if (err == 0)
        err = env_remove(path); /* a lock file without data */
    if (err == 0 && rename(fresh, path) != 0)
        err = err_from_errno(errno);
    if (err == 0)
        err = dir_sync_parent(path);
    return err == 0 ? 0 : why_set(why, err, "cannot make %s: %s", path, err_text(err));
}

static int make_if_missing(struct env *e, struct why *why)
{
    if (path_join(e->data_path, sizeof e->data_path, e->path, "data.mdb") != 0)
        return why_set(why, ERR_TOO_LONG, "%s: the name is too long", e->path);
    if (access(e->data_path, F_OK) == 0)
        return 0;
    if (errno != ENOENT)
        return why_set(why, err_from_errno(errno), "cannot open %s: %s", e->data_path, strerror(errno));
    if (e->options.read_only)
        return why_set(why, ERR_NOT_FOUND, "%s is not there", e->data_path);
    return make(e->path, &e->options, why);
}

static int check_format(struct env *e, MDB_txn *txn, const struct env_options *o, struct why *why)
{
    struct view value;
    int err = env_meta_get(e, txn, FORMAT_NAME, &value);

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

static int check_disk(const char *path, struct why *why)
{
    char parent[PATH_MAX];
    struct statvfs fs;
    int err = dir_of(path, parent);

    if (err != 0)
        return why_set(why, err, "%s: the name is too long", path);
    if (statvfs(parent, &fs) != 0)
        return why_set(why, err_from_errno(errno), "cannot look at %s: %s", parent, strerror(errno));
    if ((uint64_t)fs.f_bavail * fs.f_frsize < DISK_START_BYTES)
        return why_set(why, ERR_NO_SPACE, "the disk of %s is full: raftd needs at least %u KiB free to start", path,
                       DISK_START_BYTES >> 10);
    return 0;
}

static struct env *env_new(const char *path, const struct env_options *o)
{
    struct env *e = xcalloc(1, sizeof *e);

    e->path = xstrdup(path);
    e->options = *o;
    e->guard = (struct guard){.path = e->path, .note = o->note, .text = o->note_text, .advice = o->advice};
    e->file = xcalloc(1, sizeof *e->file);
    e->file->users = 1;
    e->file->sync_fd = -1;
    e->readers = xcalloc(o->readers, sizeof *e->readers);
    for (unsigned i = o->readers; i-- > 0;) {
        e->readers[i].id = i;
        e->readers[i].next = e->idle;
        e->idle = &e->readers[i];
    }
    CHECK(pthread_mutex_init(&e->lock, NULL) == 0);
    return e;
}

/* Finds the mapping of LMDB's file in /proc/self/maps, because LMDB does not tell. If that fails,
 * addresses are not checked. */
static void find_mapping(struct env_file *f)
{
    FILE *maps = fopen("/proc/self/maps", "re");
    unsigned long long begin, end, inode;
    char line[PATH_MAX + 128];
    struct stat st;

    if (maps == NULL)
        return;
    while (fstat(f->fd, &st) == 0 && f->guard.base == NULL && fgets(line, sizeof line, maps) != NULL) {
        if (sscanf(line, "%llx-%llx %*s %*x %*x:%*x %llu", &begin, &end, &inode) != 3 || inode != st.st_ino)
            continue;
        f->guard.base = (const void *)(uintptr_t)begin;
        f->guard.size = (size_t)(end - begin);
    }
    fclose(maps);
}

void env_watch(struct env *e, struct env_file *f)
{
    guard_forget(&f->guard);
    f->guard = e->guard;
    find_mapping(f);
    mdb_env_set_userctx(f->mdb, &f->guard);
    mdb_env_set_assert(f->mdb, on_assert);
    guard_watch(&f->guard);
}

void env_note_sizes(struct env *e)
{
    MDB_envinfo info;
    struct stat file;

    mdb_env_info(e->file->mdb, &info);
    e->map_pages = info.me_mapsize / e->page_size;
    e->ready = fstat(e->file->fd, &file) == 0 ? (uint64_t)file.st_size : 0;
}

static int open_file(struct env *e, struct why *why)
{
    struct env_options o = e->options;
    MDB_stat st;
    int dead, rc, err = 0;

    if (o.read_only)
        o.flags |= MDB_RDONLY | MDB_NOLOCK;
    else
        err = check_disk(e->path, why);
    if (err == 0)
        err = make_if_missing(e, why);
    if (err != 0)
        return err;
    rc = mdb_start(e->path, &o, &e->file->mdb);
    if (rc != 0)
        return why_open(why, e->path, &o, rc);
    mdb_env_get_fd(e->file->mdb, &e->file->fd);
    e->file->sync_fd = open(e->data_path, O_RDONLY | O_CLOEXEC);
    if (e->file->sync_fd < 0)
        return why_set(why, err_from_errno(errno), "cannot open %s: %s", e->data_path, err_text(err_from_errno(errno)));
    env_watch(e, e->file);
    /* slots of killed processes would keep old pages from being reused */
    mdb_reader_check(e->file->mdb, &dead);
    mdb_env_stat(e->file->mdb, &st);
    e->page_size = st.ms_psize;
    env_note_sizes(e);
    return open_tables(e, &o, why);
}

int env_open(const char *path, const struct env_options *options, struct env **out, struct why *why)
{
    struct env *e = env_new(path, options);
    int err = 0;

    CHECK(options->table_count >= 1 && options->table_count <= ENV_TABLES_MAX);
    env_work(e, true);
    err = open_file(e, why);
    env_work(e, false);
    if (err == 0)
        *out = e;
    else
        env_close(e);
    return err;
}

uint64_t env_format(const struct env *e)
{
    return e->format;
}

int env_put_format(struct env *e, MDB_txn *txn, uint64_t format)
{
    return env_error(e, put_format(txn, &e->options, format));
}

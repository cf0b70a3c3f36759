#include "store/datadir.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "base/err.h"
#include "base/text.h"
#include "store/datadir_private.h"
#include "store/disk/file.h"
#include "store/kv/kv_store.h"
#include "store/limits.h"
#include "store/lmdb/env.h"
#include "store/log/log_store.h"

#define IDENTITY_FRESH "raftd.new"
#define LOCK_FILE      "lock"
#define BALLAST_FILE   "ballast"
#define APPLIED_FILE   ("log" LOG_APPLIED_SUFFIX)
#define SCRATCH_FILE   "scratch"
#define ERASED_SIZE    24

static const char *const file_names[DATADIR_PATHS] = {
    [DATADIR_LOG] = "log",
    [DATADIR_APPLIED] = APPLIED_FILE,
    [DATADIR_ERASED] = "erased",
    [DATADIR_KV] = "kv",
    [DATADIR_BALLAST] = BALLAST_FILE,
    [DATADIR_DUMP] = "dump",
    [DATADIR_DUMP_FRESH] = "dump.new",
    [DATADIR_INCOMING] = "incoming",
    [DATADIR_SCRATCH] = SCRATCH_FILE,
    [DATADIR_IDENTITY] = IDENTITY_FILE,
    [DATADIR_IDENTITY_FRESH] = IDENTITY_FRESH,
    [DATADIR_LOCK] = LOCK_FILE,
};

/* ---- the directory ---- */

/* Calls `visit` for each name in the directory, until one call fails. */
static enum err each_name(const char *path, enum err (*visit)(const char *path, const char *name, struct why *why),
                          struct why *why)
{
    DIR *dir = opendir(path);
    enum err err = 0;

    if (dir == NULL)
        return file_failed(why, "read", path);
    while (err == 0) {
        const struct dirent *entry = readdir(dir);

        if (entry == NULL)
            break;
        err = visit(path, entry->d_name, why);
    }
    closedir(dir);
    return err;
}

bool datadir_is_name_of_file_system(const char *name)
{
    return strcmp(name, ".") == 0 || strcmp(name, "..") == 0 || strcmp(name, "lost+found") == 0;
}

bool datadir_owns_name(const char *name)
{
    static const char *const prefixes[] = {"kv.",           "log.",        "scratch.",  "recover-",
                                           "etcd-checksum", "etcd-forced", "etcd-peer", "etcd-reset"};

    for (unsigned i = 0; i < DATADIR_PATHS; i++)
        if (strcmp(name, file_names[i]) == 0)
            return true;
    for (unsigned i = 0; i < countof(prefixes); i++)
        if (strncmp(name, prefixes[i], strlen(prefixes[i])) == 0)
            return true;
    return false;
}

static enum err refuse_any(const char *path, const char *name, struct why *why)
{
    if (datadir_is_name_of_file_system(name))
        return 0;
    return why_set(why, ERR_EXISTS, "%s is not empty, it holds \"%.60s\": choose a new or an empty directory", path,
                   name);
}

static bool holds_no_data(const char *name)
{
    return strcmp(name, LOCK_FILE) == 0 || strcmp(name, IDENTITY_FRESH) == 0 || strcmp(name, BALLAST_FILE) == 0 ||
           strcmp(name, APPLIED_FILE) == 0;
}

/* "log" and "kv" are made after the identity: where they exist without one, it was lost. */
static enum err refuse_foreign(const char *path, const char *name, struct why *why)
{
    if (strcmp(name, "log") == 0 || strcmp(name, "kv") == 0)
        return why_set(
            why, ERR_FORMAT,
            "%s has a log or a store, but no file \"" IDENTITY_FILE
            "\" with the identity of the member: restore that file, or remove the member from its cluster and join "
            "with another DATADIR; if this is not a raftd data directory, choose a new or empty directory",
            path);
    if (!datadir_is_name_of_file_system(name) && !holds_no_data(name))
        return why_set(why, ERR_FORMAT,
                       "%s is not a raftd data directory: it holds \"%.60s\" but no file \"" IDENTITY_FILE
                       "\"; choose a new or an empty directory",
                       path, name);
    return 0;
}

enum err datadir_check_foreign(const char *path, struct why *why)
{
    const struct path identity = path_add(path, "/" IDENTITY_FILE);
    struct stat st;

    if (stat(identity.text, &st) == 0)
        return 0;
    if (errno != ENOENT)
        return file_failed(why, "access", identity.text);
    return each_name(path, refuse_foreign, why);
}

/* ---- the lock ---- */

static enum err why_locked(const struct datadir *d, struct why *why)
{
    char owner[OWNER_SIZE] = "";
    ssize_t size = pread(d->lock, owner, sizeof owner - 1, 0);

    owner[strcspn(owner, "\n")] = '\0';
    return why_set(why, ERR_LOCKED, "%s is in use by another process%s%s", d->path, size > 0 ? ": " : "", owner);
}

/* Two locks, because the file "lock" can be removed while it is locked, and another one be locked
 * in its place. A directory that is not empty cannot be removed. On a file system that cannot lock
 * directories only the file protects, and datadir_check_files makes it again. */
static enum err lock_directory(struct datadir *d, int how, struct why *why)
{
    d->directory = open(d->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (d->directory < 0)
        return 0;
    d->has_directory_lock = flock(d->directory, how | LOCK_NB) == 0;
    if (d->has_directory_lock)
        return 0;
    if (errno != EWOULDBLOCK)
        return 0; /* the file system cannot lock directories */
    /* The lock file names the owner. */
    d->lock = open(d->paths[DATADIR_LOCK], O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    return why_locked(d, why);
}

/* The first release of raftd looks at this lock only. `flags` are for open(2); O_RDONLY takes a
 * shared lock. */
static enum err lock_file(struct datadir *d, int flags, struct why *why)
{
    const int how = flags == O_RDONLY ? LOCK_SH : LOCK_EX;

    /* No symbolic link is followed: its target must not be overwritten. */
    d->lock = open(d->paths[DATADIR_LOCK], flags | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (d->lock < 0 && how == LOCK_SH)
        return 0; /* a read-only directory may have no lock file */
    if (d->lock < 0)
        return file_failed(why, "open", d->paths[DATADIR_LOCK]);
    if (flock(d->lock, how | LOCK_NB) != 0) {
        if (errno == EWOULDBLOCK)
            return why_locked(d, why);
        return file_failed(why, "lock", d->paths[DATADIR_LOCK]);
    }
    /* Information for people only, so a disk too full for this line is no error. */
    if (how == LOCK_EX && ftruncate(d->lock, 0) == 0)
        (void)file_write(d->lock, 0, d->owner, strlen(d->owner));
    return 0;
}

/* ---- what a start removes ---- */

/* Scratch files have a name only between two system calls (dump_file_create_nameless). */
static enum err remove_scratch(const char *path, const char *name, struct why *why)
{
    if (strncmp(name, SCRATCH_FILE ".", strlen(SCRATCH_FILE ".")) != 0 || strcmp(name, DATADIR_MARKER_ID) == 0)
        return 0;
    if (unlink(path_add(path_add(path, "/").text, name).text) != 0)
        return file_failed(why, "remove a temporary file in", path);
    return 0;
}

static enum err remove_file(const struct datadir *d, enum datadir_path which, struct why *why)
{
    return file_explain(why, file_remove(d->paths[which]), "remove", d->paths[which]);
}

static enum err remove_shadow(const char *path, struct why *why)
{
    return file_explain(why, env_remove(path_add(path, ENV_SHADOW).text), "remove an incomplete copy of", path);
}

/* Removes outgoing snapshots, which are of no use after a restart. An incoming one is kept, because
 * its transfer can be continued (server/incoming.h), unless the directory is being wiped. */
static enum err remove_dumps(const struct datadir *d, struct why *why)
{
    enum err err = remove_shadow(d->paths[DATADIR_KV], why);

    if (err == 0)
        err = remove_shadow(d->paths[DATADIR_LOG], why);
    if (err == 0)
        err = remove_file(d, DATADIR_DUMP, why);
    if (err == 0)
        err = remove_file(d, DATADIR_DUMP_FRESH, why);
    if (err == 0 && d->wipe)
        err = remove_file(d, DATADIR_INCOMING, why);
    if (err == 0 && d->wipe)
        err = remove_file(d, DATADIR_ERASED, why);
    if (err == 0)
        err = each_name(d->path, remove_scratch, why);
    return err;
}

/* Removes log and store as "wipe=1" demands, then clears that line. */
static enum err finish_wipe(struct datadir *d, struct why *why)
{
    enum err err = file_explain(why, env_remove(d->paths[DATADIR_LOG]), "remove", d->paths[DATADIR_LOG]);

    if (err == 0)
        err = file_explain(why, kv_store_remove(d->paths[DATADIR_KV]), "remove", d->paths[DATADIR_KV]);
    if (err == 0)
        err = remove_dumps(d, why);
    if (err == 0)
        err = datadir_write_identity(d, &d->identity, DATA_STAYS, why);
    return err;
}

/* ---- opening ---- */

/* The previous process may have been killed between a write or rename and its flush. This process
 * would act on that change, for example by resetting the log to an installed snapshot, and a power
 * failure would then undo the change. The log flushes its own files when it is opened. */
static enum err flush_inherited_files(const struct datadir *d, struct why *why)
{
    static const char *const names[] = {("/" IDENTITY_FILE), ("/kv" ENV_DATA), "/kv.doubt", "/kv", "/log", ""};

    for (unsigned i = 0; i < countof(names); i++) {
        const struct path path = path_add(d->path, names[i]);
        const enum err err = file_sync(path.text);

        /* The code that opens a file reports it if it is missing or inaccessible. */
        if (err != 0 && err != ERR_NOT_FOUND && err != ERR_PERMISSION)
            return file_explain(why, err, "flush", path.text);
    }
    (void)dir_sync_parent(d->path); /* it may be unreadable, or on a read-only file system */
    return 0;
}

/* Each of the next three functions locks the directory for one purpose. */
typedef enum err enter_function(struct datadir *d, struct why *why);

static enum err enter_to_serve(struct datadir *d, struct why *why)
{
    enum err err = dir_make_with_parents(d->path, why);

    if (err == 0)
        err = lock_directory(d, LOCK_EX, why);
    /* The check comes before the lock file, so that none is left in a foreign directory. */
    if (err == 0)
        err = datadir_check_foreign(d->path, why);
    if (err == 0)
        err = lock_file(d, O_RDWR | O_CREAT, why);
    if (err == 0)
        err = flush_inherited_files(d, why);
    if (err != 0)
        return err;
    err = datadir_read_identity(d, why);
    if (err == ERR_NOT_FOUND)
        return datadir_write_identity(d, &(struct identity){}, DATA_STAYS, why);
    if (err != 0)
        return err;
    if (d->wipe)
        return finish_wipe(d, why);
    return remove_dumps(d, why);
}

static enum err enter_to_fill(struct datadir *d, struct why *why)
{
    struct stat st;
    enum err err;

    d->made = stat(d->path, &st) != 0;
    err = dir_make_with_parents(d->path, why);
    if (err == 0)
        err = lock_directory(d, LOCK_EX, why);
    if (err == 0)
        err = each_name(d->path, refuse_any, why);
    if (err == 0)
        err = lock_file(d, O_RDWR | O_CREAT, why);
    return err;
}

static enum err enter_read_only(struct datadir *d, struct why *why)
{
    enum err err = lock_directory(d, LOCK_SH, why);

    if (err == 0)
        err = lock_file(d, O_RDONLY, why);
    if (err != 0)
        return err;
    err = datadir_read_identity(d, why);
    if (err == ERR_NOT_FOUND)
        return why_set(why, err, "%s is not a raftd data directory: it has no file \"" IDENTITY_FILE "\"", d->path);
    return err;
}

static enum err make_paths(struct datadir *d, const char *path, struct why *why)
{
    snprintf(d->path, sizeof d->path, "%s", path);
    for (unsigned i = 0; i < DATADIR_PATHS; i++)
        if (path_join(d->paths[i], sizeof d->paths[i], path, file_names[i]) != 0)
            return why_set(why, ERR_TOO_LONG, "the name of the data directory is too long");
    return 0;
}

static enum err open_with(enter_function *enter, const char *path, const char *owner, struct datadir **out,
                          struct why *why)
{
    struct datadir *d = xcalloc(1, sizeof *d);
    enum err err = make_paths(d, path, why);

    snprintf(d->owner, sizeof d->owner, "raftd with process id %ld, serving %.99s\n", (long)getpid(), owner);
    d->directory = -1;
    d->lock = -1;
    if (err == 0)
        err = enter(d, why);
    if (err == 0)
        *out = d;
    else
        datadir_close(d);
    return err;
}

enum err datadir_open(const char *path, const char *owner, struct datadir **out, struct why *why)
{
    return open_with(enter_to_serve, path, owner, out, why);
}

enum err datadir_create(const char *path, const char *owner, struct datadir **out, struct why *why)
{
    return open_with(enter_to_fill, path, owner, out, why);
}

enum err datadir_open_read_only(const char *path, struct datadir **out, struct why *why)
{
    return open_with(enter_read_only, path, "", out, why);
}

/* Removes in reverse order. A file that cannot be removed keeps the directory from being used, as
 * it should. */
void datadir_discard(struct datadir *d)
{
    static const char *const parts[] = {"/log", "/log.new", "/kv", "/kv.new", ("/kv" ENV_SHADOW)};

    if (d == NULL)
        return;
    unlink(d->paths[DATADIR_IDENTITY_FRESH]);
    for (unsigned i = 0; i < countof(parts); i++)
        (void)env_remove(path_add(d->path, parts[i]).text);
    unlink(d->paths[DATADIR_LOCK]);
    if (d->made)
        rmdir(d->path);
    datadir_close(d);
}

const struct identity *datadir_identity(const struct datadir *d)
{
    return &d->identity;
}

const char *datadir_path(const struct datadir *d, enum datadir_path which)
{
    return d->paths[which];
}

/* ---- files that must stay ---- */

enum err datadir_check_log(const struct datadir *d, struct why *why)
{
    const struct path file = path_add(d->paths[DATADIR_LOG], ENV_DATA);
    struct stat st;

    if (d->identity.joined == 0 || stat(file.text, &st) == 0)
        return 0;
    if (errno != ENOENT)
        return file_failed(why, "access", file.text);
    return why_set(why, ERR_CORRUPT,
                   "%s is missing, and with it the votes and entries of member %s: restore it, or remove the member "
                   "from its cluster and join with another DATADIR",
                   file.text, d->identity.name);
}

/* Whether `path` has no file, or another one than *known. Sets *known if its st_ino is 0. A path
 * that cannot be read proves nothing: if its disk fails, writes fail, too. */
static bool is_gone(int directory, const char *path, struct stat *known)
{
    struct stat st;

    if (fstatat(directory, path, &st, 0) != 0)
        return errno == ENOENT || errno == ENOTDIR;
    if (known->st_ino == 0)
        *known = st;
    return st.st_dev != known->st_dev || st.st_ino != known->st_ino;
}

/* A missing lock file may be the first file that "rm -r" has deleted, so it is created again only
 * after a delay, unless it is the only lock. */
static enum err retake_lock_file(struct datadir *d, struct why *why)
{
    const bool waits = d->has_directory_lock && d->checks_without_lock++ < DATADIR_LOCK_DELAY_CHECKS;
    int old = d->lock;
    enum err err = lock_file(d, waits ? O_RDWR : O_RDWR | O_CREAT, why);

    if (err != 0 && err != ERR_LOCKED) { /* no file, or a full disk: the next check tries again */
        if (d->lock >= 0)
            close(d->lock);
        d->lock = old;
        return 0;
    }
    close(old);
    return err;
}

/* For a file that raftd itself replaces by renames. */
static bool is_missing(int directory, const char *path)
{
    struct stat any = {};

    return is_gone(directory, path, &any);
}

static bool is_replaced(const struct datadir *d)
{
    struct stat own = {};

    (void)fstat(d->directory, &own);
    return is_gone(AT_FDCWD, d->path, &own);
}

/* The name of a file that is no longer the member's; "" is the directory itself; NULL: none. */
static const char *find_gone(struct datadir *d, struct replaced_files replaced)
{
    if (is_replaced(d))
        return "";
    if (is_missing(d->directory, IDENTITY_FILE))
        return IDENTITY_FILE;
    if (replaced.store || is_missing(d->directory, "kv/data.mdb"))
        return "kv/data.mdb";
    if (is_gone(d->directory, "log/journal", &d->log_journal))
        return "log/journal";
    if (replaced.log || is_missing(d->directory, "log/data.mdb"))
        return "log/data.mdb";
    return NULL;
}

void datadir_require_marker(struct datadir *d, const char *path)
{
    snprintf(d->marker, sizeof d->marker, "%s", path);
    (void)is_gone(AT_FDCWD, d->marker, &d->marker_status);
}

enum err datadir_check_files(struct datadir *d, struct replaced_files replaced, struct why *why)
{
    const char *gone = find_gone(d, replaced);
    struct stat lock = {};

    if (gone != NULL)
        return why_set(why, ERR_IO,
                       "%s%s%s was removed, moved or replaced while member %s was running, so it stops: restore it "
                       "unchanged, or remove the member from its cluster and join with a new DATADIR",
                       d->path, gone[0] != '\0' ? "/" : "", gone, d->identity.name);
    if (d->marker[0] != '\0' && is_gone(AT_FDCWD, d->marker, &d->marker_status))
        return why_set(why, ERR_IO,
                       "%.200s was removed or replaced while member %s was running, so it stops; unless that marker "
                       "is put back, the next start sets the data aside",
                       d->marker, d->identity.name);
    (void)fstat(d->lock, &lock);
    if (is_gone(d->directory, LOCK_FILE, &lock))
        return retake_lock_file(d, why);
    d->checks_without_lock = 0;
    return 0;
}

enum err datadir_record_seen_cluster(struct datadir *d, struct why *why)
{
    struct identity next = d->identity;

    CHECK(identity_state(&next) == IDENTITY_BLANK);
    next.has_seen_cluster = true;
    /* An operator may have put the data back. */
    const enum err err = datadir_check_files(d, (struct replaced_files){}, why);
    return err != 0 ? err : datadir_save(d, &next, why);
}

/* ---- erasure ---- */

raft_index datadir_erased(const struct datadir *d)
{
    char text[ERASED_SIZE] = "";
    uint64_t revision = 0;
    const int size = file_load(d->paths[DATADIR_ERASED], text, sizeof text - 1);

    if (size <= 0 || text[size - 1] != '\n')
        return 0;
    text[size - 1] = '\0';
    return text_u64(text, UINT64_MAX, &revision) == 0 ? revision : 0;
}

/* The sync also makes the removal of snapshot files durable. */
enum err datadir_record_erased(const struct datadir *d, raft_index revision)
{
    char text[ERASED_SIZE];
    const int size = snprintf(text, sizeof text, "%" PRIu64 "\n", revision);
    const enum err err = file_save(d->paths[DATADIR_ERASED], text, (size_t)size);

    return err == 0 ? dir_sync(d->path) : err;
}

/* ---- closing ---- */

static bool was_emptied_while_serving(const struct datadir *d)
{
    const bool has_served = d->log_journal.st_ino != 0;

    if (!has_served || d->directory < 0)
        return false;
    if (is_replaced(d))
        return false;
    return is_missing(d->directory, IDENTITY_FILE);
}

void datadir_close(struct datadir *d)
{
    if (d == NULL)
        return;
    /* Other threads may have created these files before the member noticed the loss. */
    if (was_emptied_while_serving(d)) {
        (void)remove_dumps(d, NULL);
        (void)remove_file(d, DATADIR_INCOMING, NULL);
        (void)remove_file(d, DATADIR_BALLAST, NULL);
        (void)remove_file(d, DATADIR_APPLIED, NULL);
    }
    if (d->lock >= 0)
        close(d->lock);
    if (d->directory >= 0)
        close(d->directory);
    free(d);
}

/* ---- a new identity ---- */

enum err datadir_wipe(struct datadir *d, const struct identity *fresh, struct why *why)
{
    CHECK(fresh->cluster == 0); /* without log and store a member is in no cluster */
    if (is_replaced(d))
        return why_set(why, ERR_IO, "%s was replaced while raftd was starting: start it again", d->path);
    const enum err err = datadir_write_identity(d, fresh, DATA_IS_WIPED, why);
    return err == 0 ? finish_wipe(d, why) : err;
}

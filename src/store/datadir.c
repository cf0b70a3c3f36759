#include "store/datadir.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/check.h"
#include "base/checksum.h"
#include "base/failpoint.h"
#include "store/env.h"
#include "store/file.h"
#include "store/kv_store.h"

#define IDENTITY_FILE  "raftd"
#define IDENTITY_FRESH "raftd.new"
#define LOCK_FILE      "lock"
#define SCRATCH_FILE   "scratch"
#define IDENTITY_MAX   4096u
#define CHECKSUM_LINE  26 /* bytes */
#define OWNER_SIZE     200
#define COPY_BLOCK     (64u << 10)

struct datadir {
    char path[PATH_MAX], paths[DATADIR_PATHS][PATH_MAX];
    char owner[OWNER_SIZE];   /* the line in the lock file */
    int directory, lock;      /* both locked; -1: not open */
    struct stat log_files[2]; /* what datadir_check_files saw first; st_ino 0: nothing yet */
    struct identity identity;
    bool wipe; /* log and store are to be removed */
    bool made; /* datadir_create made the directory itself */
};

static const char *const file_names[DATADIR_PATHS] = {
    [DATADIR_LOG] = "log",
    [DATADIR_KV] = "kv",
    [DATADIR_DUMP] = "dump",
    [DATADIR_DUMP_FRESH] = "dump.new",
    [DATADIR_INCOMING] = "incoming",
    [DATADIR_SCRATCH] = SCRATCH_FILE,
    [DATADIR_IDENTITY] = IDENTITY_FILE,
    [DATADIR_IDENTITY_FRESH] = IDENTITY_FRESH,
    [DATADIR_LOCK] = LOCK_FILE,
};

/* For a system call that has failed. */
static int fail(struct why *why, const char *what, const char *path)
{
    return file_explain(why, err_from_errno(errno), what, path);
}

/* ---- the directory ---- */

static int make_with_parents(const char *path, struct why *why)
{
    char part[PATH_MAX];
    struct stat st;
    int err = 0;

    if (stat(path, &st) == 0)
        return S_ISDIR(st.st_mode) ? 0 : why_set(why, ERR_EXISTS, "%s is a file, not a directory", path);
    for (const char *end = path; *end != '\0' && err == 0;) {
        end = strchrnul(end + 1, '/');
        snprintf(part, sizeof part, "%.*s", (int)(end - path), path);
        if (mkdir(part, 0700) == 0)
            err = file_explain(why, dir_sync_parent(part), "sync the directory of", part);
        else if (errno != EEXIST)
            err = fail(why, "make", part);
    }
    return err;
}

/* Calls `visit` for each name in the directory, until one call fails. */
static int each_name(const char *path, int (*visit)(const char *path, const char *name, struct why *why),
                     struct why *why)
{
    const struct dirent *entry;
    DIR *dir = opendir(path);
    int err = 0;

    if (dir == NULL)
        return fail(why, "read", path);
    while (err == 0 && (entry = readdir(dir)) != NULL)
        err = visit(path, entry->d_name, why);
    closedir(dir);
    return err;
}

static bool is_in_new_file_system(const char *name)
{
    return strcmp(name, ".") == 0 || strcmp(name, "..") == 0 || strcmp(name, "lost+found") == 0;
}

static int refuse_any(const char *path, const char *name, struct why *why)
{
    if (is_in_new_file_system(name))
        return 0;
    return why_set(why, ERR_EXISTS, "%s is not empty, it holds \"%.60s\": choose a new or an empty directory", path,
                   name);
}

/* "log" and "kv" are made after the identity: where they exist without one, it was lost. */
static int refuse_foreign(const char *path, const char *name, struct why *why)
{
    if (strcmp(name, "log") == 0 || strcmp(name, "kv") == 0)
        return why_set(
            why, ERR_FORMAT,
            "%s has a log or a store, but no file \"" IDENTITY_FILE
            "\" with the identity of the member: restore that file, or remove the member from its cluster and join "
            "with another DATADIR; if this is not a data directory of raftd, choose a new or an empty one",
            path);
    if (!is_in_new_file_system(name) && strcmp(name, LOCK_FILE) != 0 && strcmp(name, IDENTITY_FRESH) != 0)
        return why_set(why, ERR_FORMAT,
                       "%s is not a data directory of raftd: it holds \"%.60s\" but no file \"" IDENTITY_FILE
                       "\"; choose a new or an empty directory",
                       path, name);
    return 0;
}

int datadir_check_foreign(const char *path, struct why *why)
{
    const struct path identity = path_add(path, "/" IDENTITY_FILE);
    struct stat st;

    if (stat(identity.text, &st) == 0)
        return 0;
    return errno == ENOENT ? each_name(path, refuse_foreign, why) : fail(why, "look at", identity.text);
}

/* ---- the lock ---- */

static int why_locked(const struct datadir *d, struct why *why)
{
    char owner[OWNER_SIZE] = "";
    ssize_t size = pread(d->lock, owner, sizeof owner - 1, 0);

    owner[strcspn(owner, "\n")] = '\0';
    return why_set(why, ERR_LOCKED, "%s is in use by another process%s%s", d->path, size > 0 ? ": " : "", owner);
}

/* Two locks, because the file "lock" can be removed while it is locked, and another one be locked
 * in its place. A directory that is not empty cannot be removed. On a file system that cannot lock
 * directories only the file protects, and datadir_check_files makes it again. */
static int lock_directory(struct datadir *d, int how, struct why *why)
{
    d->directory = open(d->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (d->directory < 0 || flock(d->directory, how | LOCK_NB) == 0 || errno != EWOULDBLOCK)
        return 0;
    /* it names the owner */
    d->lock = open(d->paths[DATADIR_LOCK], O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    return why_locked(d, why);
}

/* The first release of raftd looks at this lock only. */
static int lock_file(struct datadir *d, int how, struct why *why)
{
    /* No symbolic link is followed: its target must not be overwritten. */
    const int flags = O_NOFOLLOW | O_CLOEXEC | (how == LOCK_EX ? O_RDWR | O_CREAT : O_RDONLY);

    d->lock = open(d->paths[DATADIR_LOCK], flags, 0600);
    if (d->lock < 0) /* a read-only directory may have no lock file */
        return how == LOCK_SH ? 0 : fail(why, "open", d->paths[DATADIR_LOCK]);
    if (flock(d->lock, how | LOCK_NB) != 0)
        return errno == EWOULDBLOCK ? why_locked(d, why) : fail(why, "lock", d->paths[DATADIR_LOCK]);
    /* Information for people only, so a disk too full for this line is no error. */
    if (how == LOCK_EX && ftruncate(d->lock, 0) == 0)
        (void)file_write(d->lock, 0, d->owner, strlen(d->owner));
    return 0;
}

/* ---- the identity ---- */

/* The file "raftd" has lines of key=value. The first is "format=N", the last "checksum=" and 16
 * hexadecimal digits over all bytes before it. "wipe=1" means that log and store are to be removed;
 * the next open finishes that. */
static size_t print_fields(char text[IDENTITY_MAX], const struct identity *i, bool wipe)
{
    return (size_t)snprintf(text, IDENTITY_MAX,
                            "format=%d\ncluster=%" PRIu64 "\nid=%" PRIu64 "\nname=%s\njoined=%" PRIu64
                            "\nremoved=%d\nwipe=%d\n",
                            DATADIR_FORMAT, i->cluster, i->id, i->name, i->joined, i->removed, wipe);
}

static char *print_checksum(char line[CHECKSUM_LINE + 1], const char *text, size_t size)
{
    snprintf(line, CHECKSUM_LINE + 1, "checksum=%016" PRIx64 "\n", checksum(text, size, 0));
    return line;
}

static const char *after(const char *text, const char *key)
{
    const char *at = strstr(text, key);

    return at != NULL ? at + strlen(key) : "";
}

/* The fields are valid if printing them gives the same lines. `size`: without the checksum. */
static bool parse_fields(struct datadir *d, const char *text, size_t size)
{
    struct identity *i = &d->identity;
    const char *name = after(text, "\nname=");
    char expected[IDENTITY_MAX] = "";

    i->cluster = strtoull(after(text, "\ncluster="), NULL, 10);
    i->id = strtoull(after(text, "\nid="), NULL, 10);
    snprintf(i->name, sizeof i->name, "%.*s", (int)strcspn(name, "\n"), name);
    i->joined = strtoull(after(text, "\njoined="), NULL, 10);
    i->removed = *after(text, "\nremoved=") == '1';
    d->wipe = *after(text, "\nwipe=") == '1';
    return strncmp(text, expected, print_fields(expected, i, d->wipe)) == 0 &&
           strcmp(text + size, print_checksum(expected, text, size)) == 0 &&
           (i->name[0] == '\0' || member_name_valid(i->name));
}

/* ERR_NOT_FOUND: there is none. */
static int read_identity(struct datadir *d, struct why *why)
{
    const char *file = d->paths[DATADIR_IDENTITY];
    char text[IDENTITY_MAX] = "", end;
    const int size = file_load(file, text, sizeof text - 1);
    uint64_t format;

    if (size < 0)
        return size == ERR_NOT_FOUND ? size : file_explain(why, size, "read", file);
    /* The format number comes first, because a newer format may differ in everything after it. */
    if (sscanf(text, "format=%19" SCNu64 "%c", &format, &end) != 2 || end != '\n')
        return why_set(why, ERR_CORRUPT, "%s is damaged: the format number is missing", file);
    if (format != DATADIR_FORMAT)
        return why_set(why, ERR_FORMAT, "%s has format %" PRIu64 ", but this version of raftd knows only format %d",
                       d->path, format, DATADIR_FORMAT);
    if (size < CHECKSUM_LINE || !parse_fields(d, text, (size_t)size - CHECKSUM_LINE))
        return why_set(why, ERR_CORRUPT, "%s is damaged: its checksum or a line is wrong", file);
    return 0;
}

/* Replaces the identity atomically and durably. */
static int write_identity(struct datadir *d, const struct identity *identity, bool wipe, struct why *why)
{
    const char *fresh = d->paths[DATADIR_IDENTITY_FRESH];
    char text[IDENTITY_MAX];
    const size_t size = print_fields(text, identity, wipe);
    int err;

    CHECK(identity->name[0] == '\0' || member_name_valid(identity->name)); /* so it is one line */
    print_checksum(text + size, text, size);
    err = file_explain(why, file_save(fresh, text, size + CHECKSUM_LINE), "write", fresh);
    FAILPOINT("identity-written");
    if (err == 0 && rename(fresh, d->paths[DATADIR_IDENTITY]) != 0)
        err = fail(why, "rename", fresh);
    if (err != 0) {
        unlink(fresh);
        return err;
    }
    FAILPOINT("identity-renamed");
    err = dir_sync(d->path);
    if (err != 0)
        return file_explain(why, err, "sync", d->path);
    d->identity = *identity;
    d->wipe = wipe;
    return 0;
}

/* ---- what a start removes ---- */

/* Scratch files have a name only between two system calls (dump_file_create_nameless). */
static int remove_scratch(const char *path, const char *name, struct why *why)
{
    if (strncmp(name, SCRATCH_FILE ".", strlen(SCRATCH_FILE ".")) != 0)
        return 0;
    return unlink(path_add(path_add(path, "/").text, name).text) == 0 ? 0 : fail(why, "remove a scratch file in", path);
}

/* Removes outgoing snapshots, which are of no use after a restart. An incoming one is kept, because
 * its transfer can be continued (server/incoming.h), unless the directory is being wiped. */
static int remove_dumps(const struct datadir *d, struct why *why)
{
    const char *const paths[] = {d->paths[DATADIR_DUMP], d->paths[DATADIR_DUMP_FRESH],
                                 d->wipe ? d->paths[DATADIR_INCOMING] : NULL, NULL};
    const char *kv = d->paths[DATADIR_KV];
    int err = file_explain(why, env_remove(path_add(kv, ENV_SHADOW).text), "remove an incomplete copy of", kv);

    for (unsigned i = 0; paths[i] != NULL && err == 0; i++)
        err = file_explain(why, file_remove(paths[i]), "remove", paths[i]);
    return err == 0 ? each_name(d->path, remove_scratch, why) : err;
}

/* Removes log and store as "wipe=1" demands, then clears that line. */
static int finish_wipe(struct datadir *d, struct why *why)
{
    int err = file_explain(why, env_remove(d->paths[DATADIR_LOG]), "remove", d->paths[DATADIR_LOG]);

    if (err == 0)
        err = file_explain(why, kv_store_remove(d->paths[DATADIR_KV]), "remove", d->paths[DATADIR_KV]);
    if (err == 0)
        err = remove_dumps(d, why);
    return err == 0 ? write_identity(d, &d->identity, false, why) : err;
}

/* ---- public ---- */

enum purpose { OPEN, CREATE, LOOK };

static int enter(struct datadir *d, const char *path, enum purpose purpose, struct why *why)
{
    const int how = purpose == LOOK ? LOCK_SH : LOCK_EX;
    struct stat st;
    int err;

    for (unsigned i = 0; i < DATADIR_PATHS; i++)
        if (path_join(d->paths[i], sizeof d->paths[i], path, file_names[i]) != 0)
            return why_set(why, ERR_TOO_LONG, "the name of the data directory is too long");
    d->made = purpose == CREATE && stat(path, &st) != 0;
    err = purpose == LOOK ? 0 : make_with_parents(path, why);
    if (err == 0)
        err = lock_directory(d, how, why);
    /* before a file is made, so that none is left in a directory of something else */
    if (err == 0 && purpose != LOOK)
        err = purpose == CREATE ? each_name(path, refuse_any, why) : datadir_check_foreign(path, why);
    if (err == 0)
        err = lock_file(d, how, why);
    if (err != 0 || purpose == CREATE)
        return err;
    err = read_identity(d, why);
    if (err == ERR_NOT_FOUND && purpose == LOOK)
        return why_set(why, err, "%s is not a data directory of raftd: it has no file \"" IDENTITY_FILE "\"", path);
    if (err == ERR_NOT_FOUND)
        return write_identity(d, &(struct identity){.id = 0}, false, why);
    if (err != 0 || purpose == LOOK)
        return err;
    return d->wipe ? finish_wipe(d, why) : remove_dumps(d, why);
}

static int open_for(enum purpose purpose, const char *path, const char *owner, struct datadir **out, struct why *why)
{
    struct datadir *d = xcalloc(1, sizeof *d);
    int err;

    snprintf(d->path, sizeof d->path, "%s", path);
    snprintf(d->owner, sizeof d->owner, "raftd with process id %ld, serving %.99s\n", (long)getpid(), owner);
    d->directory = d->lock = -1;
    err = enter(d, path, purpose, why);
    if (err == 0)
        *out = d;
    else
        datadir_close(d);
    return err;
}

int datadir_open(const char *path, const char *owner, struct datadir **out, struct why *why)
{
    return open_for(OPEN, path, owner, out, why);
}

int datadir_create(const char *path, const char *owner, struct datadir **out, struct why *why)
{
    return open_for(CREATE, path, owner, out, why);
}

int datadir_look(const char *path, struct datadir **out, struct why *why)
{
    return open_for(LOOK, path, "", out, why);
}

/* Removes in reverse order. A file that cannot be removed keeps the directory from being used, as
 * it should. */
void datadir_discard(struct datadir *d)
{
    static const char *const parts[] = {"/log", "/log.new", "/kv", "/kv.new", ("/kv" ENV_SHADOW)};

    if (d == NULL)
        return;
    unlink(d->paths[DATADIR_IDENTITY_FRESH]);
    for (unsigned i = 0; i < sizeof parts / sizeof parts[0]; i++)
        (void)env_remove(path_add(d->path, parts[i]).text);
    unlink(d->paths[DATADIR_LOCK]);
    if (d->made)
        rmdir(d->path);
    datadir_close(d);
}

void datadir_close(struct datadir *d)
{
    if (d == NULL)
        return;
    if (d->lock >= 0)
        close(d->lock);
    if (d->directory >= 0)
        close(d->directory);
    free(d);
}

const struct identity *datadir_identity(const struct datadir *d)
{
    return &d->identity;
}

const char *datadir_path(const struct datadir *d, enum datadir_path which)
{
    return d->paths[which];
}

int datadir_check_log(const struct datadir *d, struct why *why)
{
    const struct path file = path_add(d->paths[DATADIR_LOG], ENV_DATA);
    struct stat st;

    if (d->identity.joined == 0 || stat(file.text, &st) == 0)
        return 0;
    if (errno != ENOENT)
        return fail(why, "look at", file.text);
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

/* Makes the lock file again, for the next process that looks at it. */
static int retake_lock_file(struct datadir *d, struct why *why)
{
    int old = d->lock;
    int err = lock_file(d, LOCK_EX, why);

    if (err != 0 && err != ERR_LOCKED) { /* for example a full disk: the next check tries again */
        if (d->lock >= 0)
            close(d->lock);
        d->lock = old;
        return 0;
    }
    close(old);
    return err;
}

int datadir_check_files(struct datadir *d, bool store_is_replaced, struct why *why)
{
    static const char *const names[] = {"log/data.mdb", "log/journal", "kv/data.mdb", IDENTITY_FILE};
    struct stat own = {.st_ino = 0}, lock = {.st_ino = 0};
    const char *gone = NULL;

    (void)fstat(d->directory, &own);
    (void)fstat(d->lock, &lock);
    for (unsigned i = 0; i < sizeof names / sizeof names[0]; i++) {
        struct stat any = {.st_ino = 0}; /* raftd itself replaces store and identity by renames */

        if (is_gone(d->directory, names[i], i < 2 ? &d->log_files[i] : &any) || (i == 2 && store_is_replaced))
            gone = names[i];
    }
    if (is_gone(AT_FDCWD, d->path, &own))
        gone = "";
    if (gone != NULL)
        return why_set(why, ERR_IO,
                       "%s%s%s was removed, moved or replaced while member %s was running, so it stops: restore it "
                       "unchanged, or remove the member from its cluster and join with an empty DATADIR",
                       d->path, gone[0] != '\0' ? "/" : "", gone, d->identity.name);
    return is_gone(d->directory, LOCK_FILE, &lock) ? retake_lock_file(d, why) : 0;
}

int datadir_save(struct datadir *d, const struct identity *identity, struct why *why)
{
    return write_identity(d, identity, false, why);
}

int datadir_wipe(struct datadir *d, const struct identity *fresh, struct why *why)
{
    int err;

    CHECK(fresh->cluster == 0); /* without log and store a member is in no cluster */
    err = write_identity(d, fresh, true, why);
    return err == 0 ? finish_wipe(d, why) : err;
}

/* ---- a copy of identity and data, made before raftd recover changes them ---- */

static int copy_file(const char *from, const char *to, struct why *why)
{
    static char block[COPY_BLOCK];
    int in = open(from, O_RDONLY | O_CLOEXEC), out, err;
    ssize_t got = 0;

    if (in < 0)
        return fail(why, "open", from);
    out = open(to, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    err = file_result(out);
    for (uint64_t at = 0; err == 0 && (got = read(in, block, sizeof block)) != 0; at += (uint64_t)got)
        err = got < 0 ? err_from_errno(errno) : file_write(out, at, block, (size_t)got);
    close(in);
    return file_explain(why, out < 0 ? err : file_finish(out, err), got < 0 ? "read the original of" : "write", to);
}

int datadir_keep_copy(struct datadir *d, bool *has_store, char *out, size_t size, struct why *why)
{
    static const char *const parts[] = {("/" IDENTITY_FILE), "/log/data.mdb", "/log/journal", "/kv/data.mdb"};
    const uint64_t space = dir_free(d->path);
    const time_t now = time(NULL);
    struct path log, kv = path_add(d->paths[DATADIR_KV], ENV_DATA);
    char name[48];
    struct tm utc;
    struct stat st;
    int err = 0;

    *has_store = stat(kv.text, &st) == 0 && space != UINT64_MAX && (uint64_t)st.st_size < space / 2;
    strftime(name, sizeof name, "recover-%Y%m%dT%H%M%SZ", gmtime_r(&now, &utc));
    if (path_join(out, size, d->path, name) != 0)
        return why_set(why, ERR_TOO_LONG, "the name of the data directory is too long");
    log = path_add(out, "/log");
    kv = path_add(out, "/kv");
    if (mkdir(out, 0700) != 0 || mkdir(log.text, 0700) != 0 || mkdir(kv.text, 0700) != 0)
        return fail(why, "make", out);
    for (unsigned i = 0; i < sizeof parts / sizeof parts[0] - !*has_store && err == 0; i++)
        err = copy_file(path_add(d->path, parts[i]).text, path_add(out, parts[i]).text, why);
    if (err == 0 && (dir_sync(log.text) != 0 || dir_sync(kv.text) != 0 || dir_sync(out) != 0 || dir_sync(d->path) != 0))
        return why_set(why, ERR_IO, "cannot sync %s", out);
    return err;
}

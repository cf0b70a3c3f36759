#include "store/datadir.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

#include "base/check.h"
#include "base/checksum.h"
#include "base/failpoint.h"
#include "base/text.h"
#include "store/dump_file.h"
#include "store/env.h"
#include "store/file.h"
#include "store/kv_store.h"

#define IDENTITY_FILE  "raftd"
#define IDENTITY_FRESH "raftd.new"
#define LOCK_FILE      "lock"
#define SCRATCH_FILE   "scratch"
#define IDENTITY_MAX   4096u
#define OWNER_SIZE     200 /* bytes of the line in the lock file */
#define COPY_BLOCK     (64u << 10)

struct datadir {
    char path[PATH_MAX], paths[DATADIR_PATHS][PATH_MAX];
    char owner[OWNER_SIZE / 2]; /* shown to people */
    int directory, lock;        /* both locked; -1: not open */
    struct stat log_files[2];   /* what datadir_check_files saw first; st_ino 0: nothing yet */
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

/* Sets *why to "cannot WHAT PATH: " and the text of errno, and returns its error. */
static int fail(struct why *why, const char *what, const char *path)
{
    return why_set(why, err_from_errno(errno), "cannot %s %s: %s", what, path, strerror(errno));
}

/* The same for an error of ours, unless it is 0. */
static int explain(struct why *why, int err, const char *what, const char *path)
{
    return err == 0 ? 0 : why_set(why, err, "cannot %s %s: %s", what, path, err_text(err));
}

static int write_piece(int fd, const char *path, const void *data, size_t size, struct why *why)
{
    ssize_t written = write(fd, data, size);

    if (written < 0)
        return fail(why, "write", path);
    return (size_t)written == size ? 0 : why_set(why, ERR_NO_SPACE, "cannot write %s: the disk is full", path);
}

/* Syncs a file that was written with the result `err`, and closes it in any case. */
static int finish_file(int fd, const char *path, int err, struct why *why)
{
    if (err == 0 && fsync(fd) != 0)
        err = fail(why, "sync", path);
    return close(fd) != 0 && err == 0 ? fail(why, "close", path) : err;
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
            err = explain(why, dir_sync_parent(part), "sync the directory of", part);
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

/* "log" and "kv" are made after the identity: where they exist without one, it was lost. */
bool datadir_may_precede_identity(const char *name)
{
    return is_in_new_file_system(name) || strcmp(name, LOCK_FILE) == 0 || strcmp(name, IDENTITY_FRESH) == 0;
}

static int refuse_foreign(const char *path, const char *name, struct why *why)
{
    if (strcmp(name, "log") == 0 || strcmp(name, "kv") == 0)
        return why_set(
            why, ERR_FORMAT,
            "%s has a log or a store, but no file \"" IDENTITY_FILE
            "\" with the identity of the member: restore that file, or remove the member from its cluster and join "
            "with another DATADIR; if this is not a data directory of raftd, choose a new or an empty one",
            path);
    if (!datadir_may_precede_identity(name))
        return why_set(why, ERR_FORMAT,
                       "%s is not a data directory of raftd: it holds \"%.60s\" but no file \"" IDENTITY_FILE
                       "\"; choose a new or an empty directory",
                       path, name);
    return 0;
}

static int check_foreign(const struct datadir *d, struct why *why)
{
    struct stat st;

    if (stat(d->paths[DATADIR_IDENTITY], &st) == 0)
        return 0;
    return errno == ENOENT ? each_name(d->path, refuse_foreign, why) : fail(why, "look at", d->paths[DATADIR_IDENTITY]);
}

/* ---- the lock ---- */

static int why_locked(const struct datadir *d, struct why *why)
{
    char owner[OWNER_SIZE];
    ssize_t size = pread(d->lock, owner, sizeof owner - 1, 0);

    owner[size > 0 ? size : 0] = '\0';
    owner[strcspn(owner, "\n")] = '\0';
    if (owner[0] == '\0')
        return why_set(why, ERR_LOCKED, "%s is in use by another process", d->path);
    return why_set(why, ERR_LOCKED, "%s is in use by another process: %s", d->path, owner);
}

/* Information for people only, so a disk too full for this line is no error. */
static void note_owner(const struct datadir *d)
{
    char line[OWNER_SIZE];

    snprintf(line, sizeof line, "raftd with process id %ld, serving %s\n", (long)getpid(), d->owner);
    if (ftruncate(d->lock, 0) == 0)
        (void)file_write(d->lock, 0, line, strlen(line));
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
static int lock_file(struct datadir *d, struct why *why)
{
    /* No symbolic link is followed: its target must not be overwritten. */
    d->lock = open(d->paths[DATADIR_LOCK], O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (d->lock < 0)
        return fail(why, "open", d->paths[DATADIR_LOCK]);
    if (flock(d->lock, LOCK_EX | LOCK_NB) != 0)
        return errno == EWOULDBLOCK ? why_locked(d, why) : fail(why, "lock", d->paths[DATADIR_LOCK]);
    note_owner(d);
    return 0;
}

/* ---- the identity ---- */

/* The file "raftd" has lines of key=value. The first is "format=N", the last "checksum=" and 16
 * hexadecimal digits over all bytes before it. "wipe=1" means that log and store are to be removed;
 * the next open finishes that. */
static int write_fields(const char *path, const struct identity *i, bool wipe, struct why *why)
{
    char text[IDENTITY_MAX];
    size_t size = (size_t)snprintf(text, sizeof text,
                                   "format=%d\ncluster=%" PRIu64 "\nid=%" PRIu64 "\nname=%s\njoined=%" PRIu64
                                   "\nremoved=%d\nwipe=%d\n",
                                   DATADIR_FORMAT, i->cluster, i->id, i->name, i->joined, i->removed, wipe);
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);

    if (fd < 0)
        return fail(why, "make", path);
    snprintf(text + size, sizeof text - size, "checksum=%016" PRIx64 "\n", checksum(text, size, 0));
    return finish_file(fd, path, write_piece(fd, path, text, strlen(text), why), why);
}

/* Returns the value of line `key` at *text, NUL-terminated in place, and moves *text past the line.
 * NULL: another key, or no complete line. */
static char *take_line(char **text, const char *key)
{
    size_t size = strlen(key);
    char *end = strchr(*text, '\n');
    char *value;

    if (end == NULL || strncmp(*text, key, size) != 0 || (*text)[size] != '=')
        return NULL;
    *end = '\0';
    value = *text + size + 1;
    *text = end + 1;
    return value;
}

static bool take_number(char **text, const char *key, uint64_t max, uint64_t *out)
{
    const char *value = take_line(text, key);

    return value != NULL && text_u64(value, max, out) == 0;
}

static bool checksum_is_right(const char *text, size_t size)
{
    static const char key[] = "checksum=";
    const size_t line = sizeof key - 1 + 16 + 1;
    char expected[32];

    if (size < line)
        return false;
    snprintf(expected, sizeof expected, "%s%016" PRIx64 "\n", key, checksum(text, size - line, 0));
    return memcmp(text + size - line, expected, line) == 0;
}

static bool parse_fields(struct datadir *d, char *at)
{
    struct identity *i = &d->identity;
    uint64_t removed = 0, wipe = 0;
    const char *name;

    if (!take_number(&at, "cluster", UINT64_MAX, &i->cluster) || !take_number(&at, "id", UINT64_MAX, &i->id))
        return false;
    name = take_line(&at, "name");
    if (name == NULL || (name[0] != '\0' && !member_name_valid(name)))
        return false;
    snprintf(i->name, sizeof i->name, "%s", name); /* a valid name is short enough */
    if (!take_number(&at, "joined", UINT64_MAX, &i->joined) || !take_number(&at, "removed", 1, &removed) ||
        !take_number(&at, "wipe", 1, &wipe))
        return false;
    i->removed = removed == 1;
    d->wipe = wipe == 1;
    return true;
}

/* The format number comes first, because a newer format may differ in everything after it. */
static int parse_identity(struct datadir *d, char *text, size_t size, struct why *why)
{
    char *at = text;
    uint64_t format;
    bool whole = checksum_is_right(text, size);

    if (!take_number(&at, "format", UINT64_MAX, &format))
        return why_set(why, ERR_CORRUPT, "%s is damaged: the format number is missing", d->paths[DATADIR_IDENTITY]);
    if (format != DATADIR_FORMAT)
        return why_set(why, ERR_FORMAT, "%s has format %" PRIu64 ", but this version of raftd knows only format %d",
                       d->path, format, DATADIR_FORMAT);
    if (!whole || !parse_fields(d, at))
        return why_set(why, ERR_CORRUPT, "%s is damaged: its checksum or a line is wrong", d->paths[DATADIR_IDENTITY]);
    return 0;
}

/* ERR_NOT_FOUND: there is none. */
static int read_identity(struct datadir *d, struct why *why)
{
    char text[IDENTITY_MAX] = "";
    ssize_t size;
    int err;
    /* O_NONBLOCK: a named pipe must not block the start */
    int fd = open(d->paths[DATADIR_IDENTITY], O_RDONLY | O_NONBLOCK | O_CLOEXEC);

    if (fd < 0)
        return errno == ENOENT ? ERR_NOT_FOUND : fail(why, "open", d->paths[DATADIR_IDENTITY]);
    size = read(fd, text, sizeof text - 1);
    err = size < 0 ? fail(why, "read", d->paths[DATADIR_IDENTITY]) : parse_identity(d, text, (size_t)size, why);
    close(fd);
    return err;
}

/* Replaces the identity atomically and durably. */
static int write_identity(struct datadir *d, const struct identity *identity, bool wipe, struct why *why)
{
    int err;

    CHECK(identity->name[0] == '\0' || member_name_valid(identity->name)); /* so it is one line */
    err = write_fields(d->paths[DATADIR_IDENTITY_FRESH], identity, wipe, why);
    FAILPOINT("identity-written");
    if (err == 0 && rename(d->paths[DATADIR_IDENTITY_FRESH], d->paths[DATADIR_IDENTITY]) != 0)
        err = fail(why, "rename", d->paths[DATADIR_IDENTITY_FRESH]);
    if (err != 0) {
        unlink(d->paths[DATADIR_IDENTITY_FRESH]);
        return err;
    }
    FAILPOINT("identity-renamed");
    err = dir_sync(d->path);
    if (err != 0)
        return explain(why, err, "sync", d->path);
    d->identity = *identity;
    d->wipe = wipe;
    return 0;
}

/* ---- what a start removes ---- */

/* Scratch files have a name only between two system calls (dump_file_create_nameless). */
static int remove_scratch(const char *path, const char *name, struct why *why)
{
    char file[PATH_MAX + NAME_MAX + 1];

    if (strncmp(name, SCRATCH_FILE ".", strlen(SCRATCH_FILE ".")) != 0)
        return 0;
    snprintf(file, sizeof file, "%s/%s", path, name);
    return unlink(file) == 0 ? 0 : fail(why, "remove a scratch file in", path);
}

/* Removes outgoing snapshots, which are of no use after a restart. An incoming one is kept, because
 * its transfer can be continued (server/incoming.h), unless the directory is being wiped. */
static int remove_dumps(const struct datadir *d, struct why *why)
{
    const char *const paths[] = {d->paths[DATADIR_DUMP], d->paths[DATADIR_DUMP_FRESH],
                                 d->wipe ? d->paths[DATADIR_INCOMING] : NULL, NULL};
    const char *kv = d->paths[DATADIR_KV];
    int err = explain(why, env_remove_shadow(kv), "remove an incomplete copy of", kv);

    for (unsigned i = 0; paths[i] != NULL && err == 0; i++)
        err = explain(why, dump_file_remove(paths[i]), "remove", paths[i]);
    return err == 0 ? each_name(d->path, remove_scratch, why) : err;
}

/* Removes log and store as "wipe=1" demands, then clears that line. */
static int finish_wipe(struct datadir *d, struct why *why)
{
    int err = explain(why, env_remove(d->paths[DATADIR_LOG]), "remove", d->paths[DATADIR_LOG]);

    if (err == 0)
        err = explain(why, kv_store_remove(d->paths[DATADIR_KV]), "remove", d->paths[DATADIR_KV]);
    if (err == 0)
        err = remove_dumps(d, why);
    return err == 0 ? write_identity(d, &d->identity, false, why) : err;
}

static int load_or_make(struct datadir *d, struct why *why)
{
    static const struct identity new_identity;
    int err = read_identity(d, why);

    if (err == ERR_NOT_FOUND)
        return write_identity(d, &new_identity, false, why);
    if (err == 0 && d->wipe)
        return finish_wipe(d, why);
    return err == 0 ? remove_dumps(d, why) : err;
}

/* ---- public ---- */

static int init(struct datadir *d, const char *path, const char *owner, struct why *why)
{
    snprintf(d->path, sizeof d->path, "%s", path);
    snprintf(d->owner, sizeof d->owner, "%s", owner);
    d->directory = d->lock = -1;
    for (unsigned i = 0; i < DATADIR_PATHS; i++)
        if (path_join(d->paths[i], sizeof d->paths[i], path, file_names[i]) != 0)
            return why_set(why, ERR_TOO_LONG, "the name of the data directory is too long");
    return 0;
}

/* Returns d in *out, or closes it on an error. */
static int finish_open(struct datadir *d, int err, struct datadir **out)
{
    if (err == 0)
        *out = d;
    else
        datadir_close(d);
    return err;
}

int datadir_open(const char *path, const char *owner, struct datadir **out, struct why *why)
{
    struct datadir *d = xcalloc(1, sizeof *d);
    int err = init(d, path, owner, why);

    if (err == 0)
        err = make_with_parents(path, why);
    if (err == 0)
        err = lock_directory(d, LOCK_EX, why);
    if (err == 0)
        /* before a file is made, so that none is left in a directory of something else */
        err = check_foreign(d, why);
    if (err == 0)
        err = lock_file(d, why);
    if (err == 0)
        err = load_or_make(d, why);
    return finish_open(d, err, out);
}

static int refuse_any(const char *path, const char *name, struct why *why)
{
    if (is_in_new_file_system(name))
        return 0;
    return why_set(why, ERR_EXISTS, "%s is not empty, it holds \"%.60s\": choose a new or an empty directory", path,
                   name);
}

int datadir_create(const char *path, const char *owner, struct datadir **out, struct why *why)
{
    struct datadir *d = xcalloc(1, sizeof *d);
    struct stat st;
    int err = init(d, path, owner, why);

    if (err == 0) {
        d->made = stat(path, &st) != 0;
        err = make_with_parents(path, why);
    }
    if (err == 0)
        err = lock_directory(d, LOCK_EX, why);
    if (err == 0)
        err = each_name(path, refuse_any, why);
    if (err == 0)
        err = lock_file(d, why);
    return finish_open(d, err, out);
}

/* A read-only directory may have no lock file. */
static int share_lock_file(struct datadir *d, struct why *why)
{
    d->lock = open(d->paths[DATADIR_LOCK], O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    if (d->lock < 0 || flock(d->lock, LOCK_SH | LOCK_NB) == 0)
        return 0;
    return errno == EWOULDBLOCK ? why_locked(d, why) : fail(why, "lock", d->paths[DATADIR_LOCK]);
}

int datadir_look(const char *path, struct datadir **out, struct why *why)
{
    struct datadir *d = xcalloc(1, sizeof *d);
    int err = init(d, path, "", why);

    if (err == 0)
        err = lock_directory(d, LOCK_SH, why);
    if (err == 0)
        err = share_lock_file(d, why);
    if (err == 0)
        err = read_identity(d, why);
    if (err == ERR_NOT_FOUND)
        why_set(why, err, "%s is not a data directory of raftd: it has no file \"" IDENTITY_FILE "\"", path);
    return finish_open(d, err, out);
}

/* Removes in reverse order. A file that cannot be removed keeps the directory from being used, as
 * it should. */
void datadir_discard(struct datadir *d)
{
    static const char *const parts[] = {"log", "log.new", "kv", "kv.new", "kv.next"};
    char path[PATH_MAX];

    if (d == NULL)
        return;
    unlink(d->paths[DATADIR_IDENTITY_FRESH]);
    for (unsigned i = 0; i < sizeof parts / sizeof parts[0]; i++)
        if (path_join(path, sizeof path, d->path, parts[i]) == 0)
            (void)env_remove(path);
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
    char file[PATH_MAX];
    struct stat st;

    if (d->identity.joined == 0)
        return 0;
    if (path_join(file, sizeof file, d->paths[DATADIR_LOG], "data.mdb") != 0)
        return why_set(why, ERR_TOO_LONG, "the name of the data directory is too long");
    if (stat(file, &st) == 0)
        return 0;
    if (errno != ENOENT)
        return fail(why, "look at", file);
    return why_set(why, ERR_CORRUPT,
                   "%s is missing, and with it the votes and entries of member %s: restore it, or remove the member "
                   "from its cluster and join with another DATADIR",
                   file, d->identity.name);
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
    int err = lock_file(d, why);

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

static int copy_bytes(int from, int to, const char *name, struct why *why)
{
    char *block = xmalloc(COPY_BLOCK);
    ssize_t got = 0;
    int err = 0;

    while (err == 0 && (got = read(from, block, COPY_BLOCK)) > 0)
        err = write_piece(to, name, block, (size_t)got, why);
    if (err == 0 && got < 0)
        err = fail(why, "read the original of", name);
    free(block);
    return err;
}

/* Copies DATADIR/PART to COPY/PART. */
static int copy_part(const struct datadir *d, const char *copy, const char *part, struct why *why)
{
    char from[PATH_MAX], to[PATH_MAX];
    int in, out, err;

    if (path_join(from, sizeof from, d->path, part) != 0 || path_join(to, sizeof to, copy, part) != 0)
        return why_set(why, ERR_TOO_LONG, "the name of the data directory is too long");
    in = open(from, O_RDONLY | O_CLOEXEC);
    if (in < 0)
        return fail(why, "open", from);
    out = open(to, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    err = out < 0 ? fail(why, "make", to) : finish_file(out, to, copy_bytes(in, out, to, why), why);
    close(in);
    return err;
}

int datadir_keep_copy(struct datadir *d, bool *has_store, char *out, size_t size, struct why *why)
{
    static const char *const parts[] = {IDENTITY_FILE, "log/data.mdb", "log/journal", "kv/data.mdb"};
    char name[48], log_path[PATH_MAX], kv_path[PATH_MAX];
    time_t now = time(NULL);
    struct tm utc;
    struct statvfs fs;
    struct stat st;
    int err = 0;

    *has_store = path_join(kv_path, sizeof kv_path, d->path, "kv/data.mdb") == 0 && stat(kv_path, &st) == 0 &&
                 statvfs(d->path, &fs) == 0 && (uint64_t)st.st_size < (uint64_t)fs.f_bavail * fs.f_frsize / 2;
    gmtime_r(&now, &utc);
    strftime(name, sizeof name, "recover-%Y%m%dT%H%M%SZ", &utc);
    if (path_join(out, size, d->path, name) != 0 || path_join(log_path, sizeof log_path, out, "log") != 0 ||
        path_join(kv_path, sizeof kv_path, out, "kv") != 0)
        return why_set(why, ERR_TOO_LONG, "the name of the data directory is too long");
    if (mkdir(out, 0700) != 0 || mkdir(log_path, 0700) != 0 || mkdir(kv_path, 0700) != 0)
        return fail(why, "make", out);
    for (unsigned i = 0; i < sizeof parts / sizeof parts[0] - !*has_store && err == 0; i++)
        err = copy_part(d, out, parts[i], why);
    if (err == 0 && (dir_sync(log_path) != 0 || dir_sync(kv_path) != 0 || dir_sync(out) != 0 || dir_sync(d->path) != 0))
        return why_set(why, ERR_IO, "cannot sync %s", out);
    return err;
}

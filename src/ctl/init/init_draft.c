#include "ctl/init/init_draft.h"

#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <libgen.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/queue.h>
#include <sys/stat.h>
#include <unistd.h>

#include "auth/limits.h"
#include "base/check.h"
#include "base/clock.h"
#include "base/text.h"
#include "base/timestamp.h"
#include "ctl/io/exit_status.h"
#include "ctl/limits.h"

#define NOT_OPEN (-1)

struct file {
    char *name;
    struct bytes content;
    bool has_model; /* it takes the owner and the mode of another file */
    struct stat model;
    STAILQ_ENTRY(file) link;
};

enum move_kind {
    MOVE_ADDS,     /* from the temporary directory */
    MOVE_REPLACES, /* from there, over a file */
    MOVE_RETIRES   /* into this run's directory below DRAFT_REPLACED */
};

/* One rename. */
struct move {
    char *name;
    enum move_kind kind;
    TAILQ_ENTRY(move) link;
};

struct draft {
    const char *dir;
    int lock;              /* NOT_OPEN: `dir` is new */
    struct path temporary; /* while it is committed */
    struct path replaced;  /* this run's directory below DRAFT_REPLACED; "": it replaces nothing */
    STAILQ_HEAD(files, file) files;
    TAILQ_HEAD(moves, move) moves;
};

struct path path_of(const char *directory, const char *name)
{
    struct path path;

    if (path_join(path.text, sizeof path.text, directory, name) != 0)
        errx(EXIT_LOCAL_ERROR, "the path of -dir is too long");
    return path;
}

/* A dangling link counts, too. */
static bool exists(const char *path)
{
    struct stat ignored;

    return lstat(path, &ignored) == 0;
}

static struct draft *allocate(const char *dir, int lock)
{
    struct draft *d = xcalloc(1, sizeof *d);

    d->dir = dir;
    d->lock = lock;
    STAILQ_INIT(&d->files);
    TAILQ_INIT(&d->moves);
    return d;
}

struct draft *draft_new(const char *dir)
{
    if (exists(dir))
        errx(EXIT_LOCAL_ERROR,
             "%s already exists, and was not changed: use init add, remove, client, offsite or renew for its cluster, "
             "or specify a new directory with -dir",
             dir);
    return allocate(dir, NOT_OPEN);
}

struct draft *draft_open(const char *dir)
{
    const int lock = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (lock < 0)
        errx(EXIT_LOCAL_ERROR, "%s: %s; use -dir to specify the directory that raftctl init created", dir,
             strerror(errno));
    if (flock(lock, LOCK_EX) != 0)
        err(EXIT_LOCAL_ERROR, "%s cannot be locked", dir);
    return allocate(dir, lock);
}

void draft_free(struct draft *d)
{
    for (struct file *f = STAILQ_FIRST(&d->files), *next = NULL; f != NULL; f = next) {
        next = STAILQ_NEXT(f, link);
        bytes_clear(&f->content);
        free(f->name);
        free(f);
    }
    for (struct move *m = TAILQ_FIRST(&d->moves), *next = NULL; m != NULL; m = next) {
        next = TAILQ_NEXT(m, link);
        free(m->name);
        free(m);
    }
    if (d->lock != NOT_OPEN)
        close(d->lock);
    free(d);
}

/* ---- reading ---- */

bool draft_finds(const struct draft *d, const char *name)
{
    return exists(path_of(d->dir, name).text);
}

bool draft_finds_directory(const struct draft *d, const char *name)
{
    return draft_finds(d, path_of(name, ".").text);
}

/* A pipe or a device could block the reader for ever. */
static struct stat inspect_file(const char *path)
{
    struct stat st;

    if (stat(path, &st) != 0)
        errx(EXIT_LOCAL_ERROR, "%s: %s; -dir needs the files that raftctl init created", path, strerror(errno));
    if (!S_ISREG(st.st_mode) || st.st_size > USERS_FILE_MAX_MIB << 20)
        errx(EXIT_LOCAL_ERROR, "%s is not a regular file of at most %u MiB", path, USERS_FILE_MAX_MIB);
    return st;
}

static void read_bytes(const struct draft *d, const char *name, struct bytes *out)
{
    const struct path path = path_of(d->dir, name);
    const size_t size = (size_t)inspect_file(path.text).st_size;
    uint8_t *text = bytes_reserve(out, size + 1);
    FILE *file = fopen(path.text, "re");

    CHECK(text != NULL);
    if (file == NULL)
        err(EXIT_LOCAL_ERROR, "%s", path.text);
    if (fread(text, 1, size, file) != size)
        errx(EXIT_LOCAL_ERROR, "%s cannot be read to its end", path.text);
    fclose(file);
    out->size += size;
}

void draft_read(const struct draft *d, const char *name, enum text_file_rule rule, struct bytes *out)
{
    bytes_auto_t bytes = {.limit = BYTES_NO_LIMIT};
    text_file_auto_t file = {};
    struct why why;

    read_bytes(d, name, &bytes);
    if (text_file_decode(&file, bytes_view(&bytes), rule, &why) != 0)
        errx(EXIT_LOCAL_ERROR, "%s, %s", path_of(d->dir, name).text, why.text);
    bytes_append(out, file.text.data, file.text.size);
}

/* ---- collecting ---- */

static struct file *add_file(struct draft *d, const char *name)
{
    struct file *f = xcalloc(1, sizeof *f);

    f->name = xstrdup(name);
    bytes_init(&f->content, BYTES_NO_LIMIT);
    STAILQ_INSERT_TAIL(&d->files, f, link);
    return f;
}

static struct move *new_move(const char *name, enum move_kind kind)
{
    struct move *m = xcalloc(1, sizeof *m);

    m->name = xstrdup(name);
    m->kind = kind;
    return m;
}

void draft_add_directory(struct draft *d, const char *name)
{
    struct move *m = NULL;

    CHECK(d->lock != NOT_OPEN);
    if (draft_finds(d, name))
        errx(EXIT_LOCAL_ERROR, "%s already exists, and was not changed: choose another name, or see init renew",
             path_of(d->dir, name).text);
    m = new_move(name, MOVE_ADDS);
    TAILQ_INSERT_TAIL(&d->moves, m, link);
}

/* Makes this run's directory below DRAFT_REPLACED, once. */
static void add_replaced_directory(struct draft *d)
{
    if (d->replaced.text[0] != '\0')
        return;
    d->replaced = path_of(DRAFT_REPLACED, timestamp_of(clock_wall_ms()).text);
    draft_add_directory(d, draft_finds(d, DRAFT_REPLACED) ? d->replaced.text : DRAFT_REPLACED);
}

void draft_retire_directory(struct draft *d, const char *name)
{
    struct move *m = NULL;

    for (m = TAILQ_FIRST(&d->moves); m != NULL; m = TAILQ_NEXT(m, link))
        if (strcmp(m->name, name) == 0) /* the user has named it twice */
            return;
    add_replaced_directory(d);
    m = new_move(name, MOVE_RETIRES);
    TAILQ_INSERT_TAIL(&d->moves, m, link);
}

struct bytes *draft_add_file(struct draft *d, const char *name)
{
    return &add_file(d, name)->content;
}

static struct bytes *add_file_like(struct draft *d, const char *name, const struct stat *model)
{
    struct file *f = add_file(d, name);

    f->has_model = true;
    f->model = *model;
    return &f->content;
}

struct bytes *draft_replace_file(struct draft *d, const char *name)
{
    const struct stat old = inspect_file(path_of(d->dir, name).text);
    struct move *m = new_move(name, MOVE_REPLACES);

    TAILQ_INSERT_HEAD(&d->moves, m, link);
    add_replaced_directory(d);
    read_bytes(d, name, add_file_like(d, path_of(d->replaced.text, name).text, &old));
    return add_file_like(d, name, &old);
}

static bool has_content(const struct draft *d, const char *name, struct view content)
{
    bytes_auto_t old = {.limit = BYTES_NO_LIMIT};

    read_bytes(d, name, &old);
    return view_equal(bytes_view(&old), content);
}

static bool has_parent(const struct draft *d, const char *name)
{
    char *copy = xstrdup(name);
    const bool is_found = draft_finds(d, dirname(copy));

    free(copy);
    return is_found;
}

void draft_put_file(struct draft *d, const char *name, struct view content)
{
    if (draft_finds(d, name)) {
        if (!has_content(d, name, content))
            bytes_append(draft_replace_file(d, name), content.data, content.size);
        return;
    }
    if (has_parent(d, name)) { /* otherwise the file moves with its directory */
        struct move *m = new_move(name, MOVE_ADDS);

        TAILQ_INSERT_TAIL(&d->moves, m, link);
    }
    bytes_append(draft_add_file(d, name), content.data, content.size);
}

/* ---- writing; these return false with errno set ---- */

static bool sync_directory(const char *path)
{
    const int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (fd < 0)
        return false;
    const bool is_synced = fsync(fd) == 0;
    close(fd);
    return is_synced;
}

static bool sync_parent(const char *path)
{
    char *copy = xstrdup(path);
    const bool is_synced = sync_directory(dirname(copy));

    free(copy);
    return is_synced;
}

/* Makes the directories in `path` that follow its first `existing` bytes. */
static bool make_parents(char *path, size_t existing)
{
    for (char *slash = strchr(path + existing + 1, '/'); slash != NULL; slash = strchr(slash + 1, '/')) {
        *slash = '\0';
        const bool is_there = mkdir(path, 0700) == 0 ? sync_parent(path) : errno == EEXIST;
        *slash = '/';
        if (!is_there)
            return false;
    }
    return true;
}

/* Only root may give a file away. If that fails, the file stays for this user alone. */
static bool copy_access(int fd, const struct stat *model)
{
    if (fchown(fd, model->st_uid, model->st_gid) != 0)
        return true;
    return fchmod(fd, model->st_mode & ACCESSPERMS) == 0;
}

static bool fill(int fd, const struct file *f)
{
    for (size_t done = 0; done < f->content.size;) {
        const ssize_t size = write(fd, f->content.data + done, f->content.size - done);

        if (size < 0)
            return false;
        done += (size_t)size;
    }
    if (f->has_model && !copy_access(fd, &f->model))
        return false;
    return fsync(fd) == 0;
}

static bool write_file(const struct draft *d, const struct file *f)
{
    struct path path;

    if (path_join(path.text, sizeof path.text, d->temporary.text, f->name) != 0) {
        errno = ENAMETOOLONG;
        return false;
    }
    if (!make_parents(path.text, strlen(d->temporary.text)))
        return false;
    const int fd = open(path.text, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0)
        return false;
    const bool is_filled = fill(fd, f);
    close(fd);
    return is_filled && sync_parent(path.text);
}

/* ---- committing ---- */

static int remove_entry(const char *path, const struct stat *, int, struct FTW *)
{
    return remove(path);
}

static void remove_temporary(const struct draft *d)
{
    if (nftw(d->temporary.text, remove_entry, INIT_OPEN_DIRECTORIES_MAX, FTW_DEPTH | FTW_PHYS) != 0)
        warn("%s is left over: delete it", d->temporary.text);
}

/* The reason is in errno. */
[[noreturn]]
static void give_up(const struct draft *d, const char *path)
{
    warnx("%s: %s; nothing is changed", path, strerror(errno));
    remove_temporary(d);
    exit(EXIT_LOCAL_ERROR);
}

/* The place of a file or directory below DRAFT_REPLACED; `top` is d->dir or the temporary
 * directory. */
/* Its paths and those of its callers are too many for one frame. */
[[gnu::noinline]]
static struct path kept_in(const char *top, const struct draft *d, const struct move *m)
{
    return path_of(top, path_of(d->replaced.text, m->name).text);
}

static struct path source_of(const struct draft *d, const struct move *m)
{
    return path_of(m->kind == MOVE_RETIRES ? d->dir : d->temporary.text, m->name);
}

static struct path target_of(const struct draft *d, const struct move *m)
{
    return m->kind == MOVE_RETIRES ? kept_in(d->dir, d, m) : path_of(d->dir, m->name);
}

/* Takes back the moves before `failed`. That brings the old files back into the temporary directory
 * before they are needed. */
/* It has a frame of its own, as kept_in has. */
[[gnu::noinline]]
static void undo_moves(const struct draft *d, const struct move *failed)
{
    for (const struct move *m = TAILQ_PREV(failed, moves, link); m != NULL; m = TAILQ_PREV(m, moves, link)) {
        const bool replaces = m->kind == MOVE_REPLACES;
        const struct path place = target_of(d, m);
        const struct path aside = replaces ? kept_in(d->temporary.text, d, m) : source_of(d, m);
        const int status = replaces ? rename(aside.text, place.text) : rename(place.text, aside.text);

        if (status != 0)
            err(EXIT_LOCAL_ERROR, "%s cannot be rolled back; the old files are in %s/%s", place.text, d->temporary.text,
                d->replaced.text);
    }
}

/* The other files are still moved, because half a change would be worse. */
static bool sync_name(const char *path)
{
    if (sync_parent(path))
        return true;
    warn("%s is written, but a power failure may lose it", path);
    return false;
}

/* These two return whether the new names are flushed. */
static bool move_all(const struct draft *d)
{
    bool is_flushed = true;

    for (const struct move *m = TAILQ_FIRST(&d->moves); m != NULL; m = TAILQ_NEXT(m, link)) {
        const struct path place = target_of(d, m);

        if (rename(source_of(d, m).text, place.text) != 0) {
            const int reason = errno;

            undo_moves(d, m);
            errno = reason;
            give_up(d, place.text);
        }
        if (!sync_name(place.text))
            is_flushed = false;
    }
    remove_temporary(d);
    return is_flushed;
}

/* rename(2) replaces no directory that has files, so of two runs at the same time one fails. */
static bool move_whole(const struct draft *d)
{
    if (rename(d->temporary.text, d->dir) != 0)
        give_up(d, d->dir);
    return sync_name(d->dir);
}

static void make_temporary(struct draft *d)
{
    const char *suffix = d->lock == NOT_OPEN ? ".XXXXXX" : "/.new.XXXXXX";

    if ((size_t)snprintf(d->temporary.text, PATH_MAX, "%s%s", d->dir, suffix) >= PATH_MAX)
        errx(EXIT_LOCAL_ERROR, "the path of -dir is too long");
    if (mkdtemp(d->temporary.text) == NULL)
        errx(EXIT_LOCAL_ERROR, "%s cannot be written: %s; nothing is changed", d->dir, strerror(errno));
}

void draft_commit(struct draft *d)
{
    sigset_t all, before;

    sigfillset(&all);
    sigprocmask(SIG_BLOCK, &all, &before);
    make_temporary(d);
    for (const struct file *f = STAILQ_FIRST(&d->files); f != NULL; f = STAILQ_NEXT(f, link))
        if (!write_file(d, f))
            give_up(d, d->dir);
    const bool is_flushed = d->lock == NOT_OPEN ? move_whole(d) : move_all(d);
    sigprocmask(SIG_SETMASK, &before, NULL);
    if (!is_flushed)
        errx(EXIT_LOCAL_ERROR, "the disk of %s has failed to flush: check it before you use the files", d->dir);
}

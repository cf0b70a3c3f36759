/* A path is opened part by part, from the directory's descriptor and with O_NOFOLLOW. So a link
 * leads nowhere, even if it is made while raftctl runs. */
#include "ctl/files/directory.h"

#include <dirent.h>
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "base/check.h"
#include "base/text.h"
#include "ctl/args/consent.h"
#include "ctl/files/directory_private.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/visible.h"
#include "ctl/limits.h"

#define PERMISSIONS   (S_IRWXU | S_IRWXG | S_IRWXO)
#define DRAFT_PREFIX  ".raftctl-draft." /* of a temporary file; a number follows */
#define ACL_ATTRIBUTE "system.posix_acl_access"

struct directory_level {
    int fd;
    char part[NAME_MAX + 1];
};

/* ---- names ---- */

struct operand directory_parse_prefix(const struct arguments *args)
{
    const struct operand prefix = operand_parse_prefix(args);

    if (operand_ends_within_word(&prefix) && !consent_is_forced(args, PROBLEM_PREFIX))
        errx(EXIT_USAGE,
             "with this prefix the file x maps to the key %sx: did you mean -prefix %s/? If not, add -force=prefix",
             prefix.encoded, prefix.encoded);
    return prefix;
}

/* Some file systems ignore case. */
static bool is_of_git(struct view part)
{
    return text_equals_in_any_case(part, ".git");
}

/* It applies at any depth, because another export may own a subdirectory. */
static bool is_manifest(struct view part)
{
    if (!text_skip(&part, MANIFEST_PREFIX))
        return false;
    return part.size == MANIFEST_DIGITS && text_trim(part, "0123456789abcdefABCDEF").size == 0;
}

static bool is_draft(struct view part)
{
    if (!text_skip(&part, DRAFT_PREFIX))
        return false;
    return part.size > 0 && text_trim(part, "0123456789").size == 0;
}

static const char *part_fault(struct view part)
{
    if (part.size == 0)
        return "its path has an empty component";
    if (view_equal(part, view_of_text(".")) || view_equal(part, view_of_text("..")))
        return "its path has . or ..";
    if (is_of_git(part))
        return "its path has .git";
    if (is_manifest(part))
        return "its name is reserved for export -prune";
    if (part.size > NAME_MAX)
        return "a component of its path is longer than 255 bytes";
    if (memchr(part.data, '\0', part.size) != NULL)
        return "its path has a NUL byte";
    return NULL;
}

const char *directory_name_error(struct view name)
{
    if (name.size == 0)
        return "it is the prefix itself";
    if (name.data[name.size - 1] == '/')
        return "it ends with a slash";
    for (unsigned depth = 0; name.size > 0; depth++) {
        const struct view part = text_cut(&name, '/');
        const char *fault = part_fault(part);

        if (fault != NULL)
            return fault;
        if (name.size == 0 && is_draft(part)) /* apply would skip the file, and prune the key */
            return "its name is reserved for temporary files";
        if (depth > DIRECTORY_DEPTH_MAX)
            return "its path is nested too deeply";
    }
    return NULL;
}

bool directory_name_is_within(struct view name, struct view path)
{
    if (!view_starts_with(name, path))
        return false;
    return name.size == path.size || name.data[path.size] == '/';
}

int directory_compare_beginning(struct view beginning, const char *name)
{
    if (beginning.data[beginning.size - 1] == '/' && view_starts_with(view_of_text(name), beginning))
        return 0;
    return view_compare(beginning, view_of_text(name));
}

const char *directory_format_path(struct directory *f, struct view name)
{
    bytes_reset(&f->formatted_path);
    visible_append(&f->formatted_path, view_of_text(f->path));
    if (f->formatted_path.data[f->formatted_path.size - 1] != '/')
        bytes_append_char(&f->formatted_path, '/');
    visible_append(&f->formatted_path, name);
    bytes_append_char(&f->formatted_path, '\0');
    return (const char *)f->formatted_path.data;
}

void directory_fail(struct directory *f, struct view name)
{
    const int cause = errno;

    errx(EXIT_LOCAL_ERROR, "%s: %s", directory_format_path(f, name), strerror(cause));
}

/* ---- the list of its entries ---- */

static void add_entry(struct directory *f, struct view name, const struct stat *about)
{
    char *copy = text_new(name);

    if (f->count == f->capacity) {
        f->capacity = 2 * f->capacity + 1;
        f->entries = xrealloc(f->entries, f->capacity * sizeof *f->entries);
    }
    f->entries[f->count++] =
        (struct directory_entry){.name = copy, .is_file = S_ISREG(about->st_mode), .size = (uint64_t)about->st_size};
}

static void add_subdirectory(struct directory *f, struct view name)
{
    char *path = text_new(name);

    CHECK_ALLOC(json_object_set_new_nocheck(f->subdirectories, path, json_true()) == 0);
    free(path);
}

const char *directory_next_part(struct directory *f, DIR *dir, struct view name)
{
    for (;;) {
        errno = 0;
        const struct dirent *entry = readdir(dir);

        if (entry == NULL && errno != 0)
            directory_fail(f, name);
        if (entry == NULL)
            return NULL;
        if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0 &&
            !is_of_git(view_of_text(entry->d_name)) && !is_manifest(view_of_text(entry->d_name)))
            return entry->d_name;
    }
}

/* Takes over `fd`, which is that of the directory *name, or -1 after an error. */
static void list(struct directory *f, int fd, struct bytes *name, unsigned depth)
{
    DIR *dir = fd >= 0 ? fdopendir(fd) : NULL;
    const size_t own_size = name->size;
    const char *part = NULL;

    if (dir == NULL)
        directory_fail(f, bytes_view(name));
    if (depth > DIRECTORY_DEPTH_MAX)
        errx(EXIT_REFUSED, "%s is nested more than %u directories deep", f->path, DIRECTORY_DEPTH_MAX);
    while ((part = directory_next_part(f, dir, view_of(name->data, own_size))) != NULL) {
        struct stat about;

        name->size = own_size;
        bytes_append_text(name, part);
        if (fstatat(dirfd(dir), part, &about, AT_SYMLINK_NOFOLLOW) != 0) {
            if (errno == ENOENT && is_draft(view_of_text(part))) /* of a running export */
                continue;
            directory_fail(f, bytes_view(name));
        }
        if (f->filter.excludes != NULL && f->filter.excludes(f->filter.context, bytes_view(name), about.st_mode))
            continue;
        if (S_ISDIR(about.st_mode)) {
            add_subdirectory(f, bytes_view(name));
            bytes_append_char(name, '/');
            list(f, openat(dirfd(dir), part, OPEN_DIRECTORY), name, depth + 1);
        } else if (is_draft(view_of_text(part))) {
            warnx("%s is skipped: it is a temporary file of an unfinished export, and can be deleted",
                  directory_format_path(f, bytes_view(name)));
        } else {
            add_entry(f, bytes_view(name), &about);
        }
    }
    closedir(dir);
}

static int compare_entries(const void *first, const void *second)
{
    const struct directory_entry *a = first, *b = second;

    return strcmp(a->name, b->name);
}

void directory_open(struct directory *f, const char *path, struct directory_filter filter)
{
    bytes_auto_t name = {.limit = BYTES_NO_LIMIT};

    *f = (struct directory){.path = path,
                            .filter = filter,
                            .subdirectories = json_object(),
                            .levels = xcalloc(DIRECTORY_DEPTH_MAX, sizeof *f->levels),
                            .formatted_path.limit = BYTES_NO_LIMIT,
                            .last_written.limit = BYTES_NO_LIMIT,
                            .alias.limit = BYTES_NO_LIMIT};
    f->fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (f->fd < 0)
        err(EXIT_LOCAL_ERROR, "%s", path);
    list(f, openat(f->fd, ".", OPEN_DIRECTORY), &name, 0);
    if (f->count > 0)
        qsort(f->entries, f->count, sizeof *f->entries, compare_entries);
}

static void close_levels_from(struct directory *f, size_t depth)
{
    while (f->level_count > depth)
        close(f->levels[--f->level_count].fd);
}

void directory_close(struct directory *f)
{
    close_levels_from(f, 0);
    free(f->levels);
    for (size_t i = 0; i < f->count; i++)
        free(f->entries[i].name);
    free(f->entries);
    json_decref(f->subdirectories);
    bytes_clear(&f->formatted_path);
    bytes_clear(&f->last_written);
    bytes_clear(&f->alias);
    close(f->fd);
}

bool directory_was_empty(const struct directory *f)
{
    return f->count == 0 && json_object_size(f->subdirectories) == 0;
}

static int compare_with_entry(const void *beginning, const void *item)
{
    return directory_compare_beginning(*(const struct view *)beginning, ((const struct directory_entry *)item)->name);
}

const struct directory_entry *directory_find_entry(const struct directory *f, struct view beginning)
{
    return f->count > 0 ? bsearch(&beginning, f->entries, f->count, sizeof *f->entries, compare_with_entry) : NULL;
}

/* ---- the way to a file ---- */

static void enter_part(struct directory *f, struct place *p, size_t depth, enum missing_directories missing)
{
    CHECK(depth < DIRECTORY_DEPTH_MAX);
    struct directory_level *level = &f->levels[depth];

    if (depth < f->level_count && strcmp(level->part, p->part) == 0) {
        p->fd = level->fd;
        return;
    }
    close_levels_from(f, depth);
    level->fd = openat(p->fd, p->part, OPEN_DIRECTORY);
    if (level->fd < 0 && errno == ENOENT && missing == ARE_MADE && mkdirat(p->fd, p->part, S_IRWXU) == 0)
        level->fd = openat(p->fd, p->part, OPEN_DIRECTORY);
    p->cause = errno;
    p->fd = level->fd;
    if (p->fd < 0)
        return;
    memcpy(level->part, p->part, sizeof level->part);
    f->level_count++;
}

struct place directory_find_place(struct directory *f, struct view name, enum missing_directories missing)
{
    struct place p = {.fd = f->fd};
    struct view rest = name;

    for (size_t depth = 0; p.fd >= 0; depth++) {
        const struct view part = text_cut(&rest, '/');

        CHECK(part_fault(part) == NULL);
        CHECK(text_copy(p.part, sizeof p.part, part) == 0);
        p.reached = view_of(name.data, (size_t)(part.data - name.data) + part.size);
        if (rest.size == 0) {
            close_levels_from(f, depth);
            break;
        }
        enter_part(f, &p, depth, missing);
    }
    return p;
}

bool directory_stat_place(const struct place *p, struct stat *about)
{
    return p->fd >= 0 && fstatat(p->fd, p->part, about, AT_SYMLINK_NOFOLLOW) == 0;
}

[[noreturn]]
static void fail_on_the_way(struct directory *f, const struct place *p)
{
    errno = p->cause;
    directory_fail(f, p->reached);
}

struct view directory_find_obstacle(struct directory *f, struct view name)
{
    const struct place p = directory_find_place(f, name, ARE_AN_ERROR);
    const struct view none = view_of(NULL, 0);
    struct stat about;

    if (p.fd < 0 && p.cause == ENOENT)
        return none;
    if (p.fd < 0 && (p.cause == ENOTDIR || p.cause == ELOOP))
        return p.reached;
    if (p.fd < 0)
        fail_on_the_way(f, &p);
    const bool is_taken = directory_stat_place(&p, &about) && !S_ISREG(about.st_mode);
    return is_taken ? name : none;
}

/* ---- drafts ---- */

sigset_t directory_block_signals(void)
{
    sigset_t all, before;

    sigfillset(&all);
    sigprocmask(SIG_BLOCK, &all, &before);
    return before;
}

/* In a container, an export that was killed has often had the same process id. */
int directory_create_draft(const struct place *p, char *name, size_t size)
{
    for (long number = getpid();; number++) {
        snprintf(name, size, DRAFT_PREFIX "%ld", number);
        const int fd = openat(p->fd, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR);

        if (fd >= 0 || errno != EEXIST)
            return fd;
    }
}

/* ---- reading and writing ---- */

/* It stops when *value has more than `max` bytes. False: see errno. */
static bool read_file(const struct place *p, size_t max, struct bytes *value)
{
    const int fd = openat(p->fd, p->part, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    ssize_t size = 1;

    bytes_reset(value);
    if (fd < 0)
        return false;
    while (size > 0 && value->size <= max) {
        size = read(fd, bytes_reserve(value, DIRECTORY_READ_BYTES), DIRECTORY_READ_BYTES);
        if (size > 0)
            value->size += (size_t)size;
    }
    close(fd);
    return size >= 0;
}

void directory_read(struct directory *f, struct view name, struct bytes *value)
{
    const struct place p = directory_find_place(f, name, ARE_AN_ERROR);

    if (p.fd < 0)
        fail_on_the_way(f, &p);
    if (!read_file(&p, OPTIONS_VALUE_SIZE_MAX, value))
        directory_fail(f, name);
    directory_check_size(f, name, value->size);
}

void directory_check_size(struct directory *f, struct view name, uint64_t size)
{
    if (size > OPTIONS_VALUE_SIZE_MAX)
        errx(EXIT_REFUSED, "nothing was changed: %s is larger than %u MiB, the largest supported value size",
             directory_format_path(f, name), OPTIONS_VALUE_SIZE_MAX >> 20);
}

static bool has_value(const struct place *p, struct view value)
{
    bytes_auto_t old = {.limit = BYTES_NO_LIMIT};
    return read_file(p, value.size, &old) && view_equal(bytes_view(&old), value);
}

bool directory_has_value(struct directory *f, struct view name, struct view value)
{
    const struct place p = directory_find_place(f, name, ARE_AN_ERROR);

    return p.fd >= 0 && has_value(&p, value);
}

static bool write_all(int fd, struct view value)
{
    while (value.size > 0) {
        const ssize_t written = write(fd, value.data, value.size);

        if (written < 0)
            return false;
        value = view_of(value.data + written, value.size - (size_t)written);
    }
    return true;
}

/* Only root can give a file away, but other users may still be able to keep its group. */
static bool copy_owner(const struct stat *old, int fd)
{
    struct stat draft;

    if (fstat(fd, &draft) == 0 && draft.st_uid == old->st_uid && draft.st_gid == old->st_gid)
        return true;
    if (fchown(fd, old->st_uid, old->st_gid) == 0)
        return true;
    [[maybe_unused]]
    const int result = fchown(fd, (uid_t)-1, old->st_gid);
    return false;
}

/* The result is empty if the file has no ACL, and is valid until the next call. */
static struct view read_acl(const struct place *p)
{
    static char acl[XATTR_SIZE_MAX];
    const int fd = openat(p->fd, p->part, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);

    if (fd < 0)
        return view_of(acl, 0);
    /* The kernel allocates as much as it is offered, and most files have no ACL. */
    ssize_t size = fgetxattr(fd, ACL_ATTRIBUTE, NULL, 0);
    if (size > 0)
        size = fgetxattr(fd, ACL_ATTRIBUTE, acl, sizeof acl);
    close(fd);
    return view_of(acl, size > 0 ? (size_t)size : 0);
}

static bool copy_acl(const struct place *p, int fd)
{
    const struct view acl = read_acl(p);

    (void)fremovexattr(fd, ACL_ATTRIBUTE); /* inherited from the directory */
    return acl.size == 0 || fsetxattr(fd, ACL_ATTRIBUTE, acl.data, acl.size, 0) == 0;
}

/* Some file systems refuse to set a mode, and give all files the same. */
static bool copy_mode(const struct stat *old, int fd)
{
    struct stat draft;

    if (fchmod(fd, old->st_mode & PERMISSIONS) == 0)
        return true;
    return fstat(fd, &draft) == 0 && (draft.st_mode & PERMISSIONS) == (old->st_mode & PERMISSIONS);
}

/* Copies as much as it can. Returns what is lost, or NULL. */
static const char *copy_permissions(const struct place *p, const struct stat *old, int fd)
{
    const bool keeps_owner = copy_owner(old, fd);
    const bool keeps_acl = copy_acl(p, fd);
    const bool keeps_mode = copy_mode(old, fd);

    if (!keeps_owner)
        return "owner or group";
    if (!keeps_acl)
        return "ACL";
    return keeps_mode ? NULL : "mode";
}

/* The answer depends on capabilities, user namespaces and the file system, so a draft is tried. */
const char *directory_find_loss(struct directory *f, struct view name)
{
    const struct place p = directory_find_place(f, name, ARE_AN_ERROR);
    char draft[NAME_MAX + 1];
    struct stat old;

    if (!directory_stat_place(&p, &old))
        return NULL;
    if (old.st_uid == geteuid() && old.st_gid == getegid() && read_acl(&p).size == 0)
        return NULL;
    const sigset_t before = directory_block_signals();
    const int fd = directory_create_draft(&p, draft, sizeof draft);
    if (fd < 0)
        directory_fail(f, name);
    const char *loss = copy_permissions(&p, &old, fd);
    close(fd);
    unlinkat(p.fd, draft, 0);
    sigprocmask(SIG_SETMASK, &before, NULL);
    return loss;
}

struct replacement {
    struct view value;
    const struct stat *old; /* NULL for a new file, which only its owner may read */
    bool may_lose_permissions;
    bool is_flushed;
};

/* False: see errno. */
static bool fill_draft(const struct place *p, const struct replacement *r, int fd)
{
    const char *loss = r->old != NULL ? copy_permissions(p, r->old, fd) : NULL;

    if (loss != NULL && !r->may_lose_permissions) {
        errno = EPERM;
        return false;
    }
    if (!write_all(fd, r->value))
        return false;
    return !r->is_flushed || fdatasync(fd) == 0;
}

/* A draft takes the place of the file. Writing into that could leave half a value for apply, and
 * would reach its other names outside the directory. False: see errno. */
static bool replace_file(const struct place *p, const struct replacement *r)
{
    char draft[NAME_MAX + 1];
    const int fd = directory_create_draft(p, draft, sizeof draft);

    if (fd < 0)
        return false;
    const bool is_written = fill_draft(p, r, fd);
    if (close(fd) == 0 && is_written && renameat(p->fd, draft, p->fd, p->part) == 0)
        return true;
    const int cause = errno;
    unlinkat(p->fd, draft, 0);
    errno = cause;
    return false;
}

static enum directory_change replace_uninterrupted(struct directory *f, const struct place *p, struct replacement r)
{
    const sigset_t before = directory_block_signals();
    struct stat old;

    if (directory_stat_place(p, &old) && S_ISREG(old.st_mode)) {
        r.old = &old;
        r.is_flushed = true; /* or a power failure could leave neither value */
    }
    if (!replace_file(p, &r))
        directory_fail(f, p->reached);
    sigprocmask(SIG_SETMASK, &before, NULL);
    return r.old != NULL ? DIRECTORY_REPLACED : DIRECTORY_CREATED;
}

/* False: see errno. */
static bool create_file(const struct place *p, struct view value)
{
    const int fd = openat(p->fd, p->part, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR);

    if (fd < 0)
        return false;
    const bool is_written = write_all(fd, value);
    if (close(fd) == 0 && is_written)
        return true;
    const int cause = errno;
    unlinkat(p->fd, p->part, 0);
    errno = cause;
    return false;
}

static enum directory_change create_uninterrupted(struct directory *f, const struct place *p, struct view value)
{
    const sigset_t before = directory_block_signals();

    if (!create_file(p, value))
        directory_fail(f, p->reached);
    sigprocmask(SIG_SETMASK, &before, NULL);
    return DIRECTORY_CREATED;
}

enum directory_change directory_write(struct directory *f, struct view name, struct view value)
{
    const struct place p = directory_find_place(f, name, ARE_MADE);
    const struct replacement r = {.value = value, .may_lose_permissions = f->may_lose_permissions};

    if (p.fd < 0)
        fail_on_the_way(f, &p);
    bytes_reset(&f->last_written);
    bytes_append(&f->last_written, name.data, name.size);
    if (f->creates_in_place)
        return create_uninterrupted(f, &p, value);
    return replace_uninterrupted(f, &p, r);
}

/* Returns 0 or an errno. */
static int remove_entry(struct directory *f, struct view name, int flags)
{
    const struct place p = directory_find_place(f, name, ARE_AN_ERROR);

    if (p.fd < 0)
        return p.cause;
    return unlinkat(p.fd, p.part, flags) == 0 ? 0 : errno;
}

void directory_remove(struct directory *f, struct view name)
{
    f->has_removed = true;
    errno = remove_entry(f, name, 0);
    if (errno != 0 && errno != ENOENT)
        directory_fail(f, name);
    for (size_t size = name.size - 1; size > 0; size--)
        if (name.data[size] == '/' && remove_entry(f, view_of(name.data, size), AT_REMOVEDIR) != 0)
            return;
}

/* ---- the manifest ---- */

/* The place borrows the directory's descriptor. */
static void find_manifest(const struct directory *f, uint64_t id, struct place *p)
{
    *p = (struct place){.fd = f->fd};
    snprintf(p->part, sizeof p->part, MANIFEST_PREFIX "%0*" PRIx64, MANIFEST_DIGITS, id);
    p->reached = view_of_text(p->part);
}

bool directory_read_manifest(struct directory *f, uint64_t id, struct bytes *text)
{
    struct place p;

    find_manifest(f, id, &p);
    if (read_file(&p, BYTES_NO_LIMIT, text))
        return true;
    if (errno != ENOENT)
        directory_fail(f, p.reached);
    return false;
}

void directory_write_manifest(struct directory *f, uint64_t id, struct view text)
{
    const struct replacement r = {.value = text, .may_lose_permissions = true, .is_flushed = true};
    struct place p;

    find_manifest(f, id, &p);
    if (!has_value(&p, text))
        (void)replace_uninterrupted(f, &p, r);
}

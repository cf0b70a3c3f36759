/* A path is opened part by part, from the directory's descriptor and with O_NOFOLLOW. So a link
 * leads nowhere, even if it is made while raftctl runs. */
#include "ctl/files/directory.h"

#include <ctype.h>
#include <dirent.h>
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <locale.h>
#include <signal.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>
#include <wchar.h>
#include <wctype.h>

#include "base/check.h"
#include "base/text.h"
#include "ctl/args/consent.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/visible.h"
#include "ctl/limits.h"

#define OPEN_DIRECTORY  (O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
#define PERMISSIONS     (S_IRWXU | S_IRWXG | S_IRWXO)
#define DRAFT_PREFIX    ".raftctl-draft." /* of a temporary file; a number follows */
#define MANIFEST_PREFIX ".raftctl-manifest."
#define MANIFEST_DIGITS 16
#define ACL_ATTRIBUTE   "system.posix_acl_access"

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

char *directory_name_new(struct view name)
{
    return memcpy(xcalloc(name.size + 1, 1), name.data, name.size);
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

[[noreturn]]
static void fail(struct directory *f, struct view name)
{
    const int cause = errno;

    errx(EXIT_LOCAL_ERROR, "%s: %s", directory_format_path(f, name), strerror(cause));
}

/* ---- the list of its entries ---- */

static void add_entry(struct directory *f, struct view name, const struct stat *about)
{
    char *copy = directory_name_new(name);

    if (f->count == f->capacity) {
        f->capacity = 2 * f->capacity + 1;
        f->entries = xrealloc(f->entries, f->capacity * sizeof *f->entries);
    }
    f->entries[f->count++] =
        (struct directory_entry){.name = copy, .is_file = S_ISREG(about->st_mode), .size = (uint64_t)about->st_size};
}

static void add_subdirectory(struct directory *f, struct view name)
{
    char *path = directory_name_new(name);

    CHECK_ALLOC(json_object_set_new_nocheck(f->subdirectories, path, json_true()) == 0);
    free(path);
}

/* NULL: there is no other. */
static const char *next_part(struct directory *f, DIR *dir, struct view name)
{
    for (;;) {
        errno = 0;
        const struct dirent *entry = readdir(dir);

        if (entry == NULL && errno != 0)
            fail(f, name);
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
        fail(f, bytes_view(name));
    if (depth > DIRECTORY_DEPTH_MAX)
        errx(EXIT_REFUSED, "%s is nested more than %u directories deep", f->path, DIRECTORY_DEPTH_MAX);
    while ((part = next_part(f, dir, view_of(name->data, own_size))) != NULL) {
        struct stat about;

        name->size = own_size;
        bytes_append_text(name, part);
        if (fstatat(dirfd(dir), part, &about, AT_SYMLINK_NOFOLLOW) != 0) {
            if (errno == ENOENT && is_draft(view_of_text(part))) /* of a running export */
                continue;
            fail(f, bytes_view(name));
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

/* ---- the way to a file ---- */

enum missing_directories { ARE_AN_ERROR, ARE_MADE };

struct place {
    int fd;                  /* of the directory that has the file; -1: see `cause` */
    int cause;               /* an errno */
    char part[NAME_MAX + 1]; /* the last one that was reached ... */
    struct view reached;     /* ... and the name up to its end */
};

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

/* The descriptor is valid until the next call. `name` itself is not open, so it may be removed. */
static struct place find_place(struct directory *f, struct view name, enum missing_directories missing)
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

/* False: there is no such entry. */
static bool stat_place(const struct place *p, struct stat *about)
{
    return p->fd >= 0 && fstatat(p->fd, p->part, about, AT_SYMLINK_NOFOLLOW) == 0;
}

[[noreturn]]
static void fail_on_the_way(struct directory *f, const struct place *p)
{
    errno = p->cause;
    fail(f, p->reached);
}

struct view directory_find_obstacle(struct directory *f, struct view name)
{
    const struct place p = find_place(f, name, ARE_AN_ERROR);
    const struct view none = view_of(NULL, 0);
    struct stat about;

    if (p.fd < 0 && p.cause == ENOENT)
        return none;
    if (p.fd < 0 && (p.cause == ENOTDIR || p.cause == ELOOP))
        return p.reached;
    if (p.fd < 0)
        fail_on_the_way(f, &p);
    const bool is_taken = stat_place(&p, &about) && !S_ISREG(about.st_mode);
    return is_taken ? name : none;
}

/* ---- names that the file system treats as equal ---- */

static int compare_with_entry(const void *beginning, const void *item)
{
    return directory_compare_beginning(*(const struct view *)beginning, ((const struct directory_entry *)item)->name);
}

const struct directory_entry *directory_find_entry(const struct directory *f, struct view beginning)
{
    return f->count > 0 ? bsearch(&beginning, f->entries, f->count, sizeof *f->entries, compare_with_entry) : NULL;
}

static bool was_listed(const struct directory *f, struct view name)
{
    char *path = directory_name_new(name);
    const bool is_subdirectory = json_object_get(f->subdirectories, path) != NULL;

    free(path);
    return is_subdirectory || directory_find_entry(f, name) != NULL;
}

/* This avoids reading a directory again for each of its files. */
static bool is_known_spelling(const struct directory *f, struct view beginning)
{
    if (beginning.data[beginning.size - 1] == '/' && view_starts_with(bytes_view(&f->last_written), beginning))
        return true;
    return directory_find_entry(f, beginning) != NULL;
}

static bool is_same_name(const struct place *p, const char *part)
{
    return strcmp(part, p->part) == 0;
}

/* Returns the number of characters, or (size_t)-1 if `part` is not text in the current locale. */
static size_t to_upper_case(wchar_t out[NAME_MAX + 1], struct view part)
{
    char text[NAME_MAX + 1];

    CHECK(text_copy(text, sizeof text, part) == 0);
    const size_t count = mbstowcs(out, text, NAME_MAX + 1);
    for (size_t i = 0; count <= NAME_MAX && i < count; i++)
        out[i] = (wchar_t)towupper((wint_t)out[i]);
    return count;
}

void directory_fold_case(struct view part, struct bytes *out)
{
    static locale_t utf8; /* 0 if it is not installed, for which uselocale changes nothing */
    wchar_t upper[NAME_MAX + 1];

    if (utf8 == (locale_t)0)
        utf8 = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t)0);
    locale_t before = uselocale(utf8);
    const size_t count = to_upper_case(upper, part);
    uselocale(before);
    if (count <= NAME_MAX) {
        bytes_append(out, upper, count * sizeof *upper);
        return;
    }
    for (size_t i = 0; i < part.size; i++)
        bytes_append_char(out, (char)toupper(part.data[i]));
}

static bool is_same_in_any_case(const struct place *p, const char *part)
{
    bytes_auto_t own = {.limit = BYTES_NO_LIMIT};
    bytes_auto_t other = {.limit = BYTES_NO_LIMIT};

    if (strlen(part) > NAME_MAX) /* a file system that counts characters can list such a name */
        return false;
    directory_fold_case(view_of_text(p->part), &own);
    directory_fold_case(view_of_text(part), &other);
    return view_equal(bytes_view(&own), bytes_view(&other));
}

static bool is_same_inode(const struct place *p, const char *part)
{
    struct stat own, other;

    if (!stat_place(p, &own))
        return false;
    if (fstatat(p->fd, part, &other, AT_SYMLINK_NOFOLLOW) != 0)
        return false;
    return own.st_dev == other.st_dev && own.st_ino == other.st_ino;
}

static void set_alias(struct directory *f, const struct place *p, const char *part)
{
    bytes_reset(&f->alias);
    bytes_append(&f->alias, p->reached.data, p->reached.size - strlen(p->part));
    bytes_append_text(&f->alias, part);
}

/* Sets f->alias to the first matching entry of the place's directory, or returns false. */
static bool find_listed(struct directory *f, const struct place *p, bool (*matches)(const struct place *, const char *))
{
    const int fd = openat(p->fd, ".", OPEN_DIRECTORY);
    DIR *dir = fd >= 0 ? fdopendir(fd) : NULL;
    const char *part = NULL;
    bool is_found = false;

    if (dir == NULL)
        fail(f, p->reached);
    while (!is_found && (part = next_part(f, dir, p->reached)) != NULL)
        is_found = matches(p, part);
    if (is_found)
        set_alias(f, p, part);
    closedir(dir);
    return is_found;
}

/* After a removal, the kernel may still have a file's other spellings in its cache. */
static bool is_only_cached(const struct place *p)
{
    struct statx about;

    if (statx(p->fd, p->part, AT_SYMLINK_NOFOLLOW | AT_STATX_FORCE_SYNC, STATX_BASIC_STATS, &about) == 0)
        return false;
    return errno == ENOENT;
}

/* Sets f->alias if the existing place is listed under another name. Inodes come last, because hard
 * links share one, and FUSE may invent one for each spelling. */
static bool find_other_spelling(struct directory *f, const struct place *p)
{
    if (find_listed(f, p, is_same_name))
        return false;
    if (find_listed(f, p, is_same_in_any_case))
        return true;
    if (find_listed(f, p, is_same_inode))
        return true;
    set_alias(f, p, p->part);
    return !is_only_cached(p);
}

/* Only the file system knows its rules for case, Unicode normalisation and trailing dots. */
struct view directory_find_alias(struct directory *f, struct view name)
{
    for (struct view rest = name; rest.size > 0;) {
        const struct view part = text_cut(&rest, '/');
        const struct view reached = view_of(name.data, (size_t)(part.data - name.data) + part.size);
        struct stat about;

        if (is_known_spelling(f, view_of(name.data, name.size - rest.size)))
            continue;
        if (!f->has_removed && was_listed(f, reached))
            continue;
        const struct place p = find_place(f, reached, ARE_AN_ERROR);
        if (!stat_place(&p, &about))
            break;
        if (find_other_spelling(f, &p))
            return bytes_view(&f->alias);
    }
    return view_of(NULL, 0);
}

/* A signal such as SIGINT must wait until a draft is renamed or removed. Returns the old mask. */
static sigset_t block_signals(void)
{
    sigset_t all, before;

    sigfillset(&all);
    sigprocmask(SIG_BLOCK, &all, &before);
    return before;
}

/* In a container, an export that was killed has often had the same process id. -1: see errno. */
static int create_draft(const struct place *p, char *name, size_t size)
{
    for (long number = getpid();; number++) {
        snprintf(name, size, DRAFT_PREFIX "%ld", number);
        const int fd = openat(p->fd, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR);

        if (fd >= 0 || errno != EEXIST)
            return fd;
    }
}

/* It is named like a manifest, because no key can have such a name, and listings omit it. */
static bool create_probe_directory(const struct directory *f, char *name, size_t size)
{
    for (long number = getpid();; number++) {
        snprintf(name, size, MANIFEST_PREFIX "%0*ld", MANIFEST_DIGITS, number);
        if (mkdirat(f->fd, name, S_IRWXU) == 0)
            return true;
        if (errno != EEXIST)
            return false;
    }
}

/* Creates the parts in the empty directory `draft`, and appends what that lists then. */
static void probe_in(struct directory *f, const char *draft, const struct view *parts, size_t count, struct bytes *out)
{
    const int fd = openat(f->fd, draft, OPEN_DIRECTORY);
    DIR *dir = fd >= 0 ? fdopendir(fd) : NULL;
    char name[NAME_MAX + 1];
    const char *listed = NULL;
    bool is_complete = true;

    if (dir == NULL)
        return;
    for (size_t i = 0; i < count; i++) {
        CHECK(text_copy(name, sizeof name, parts[i]) == 0);
        if (mkdirat(fd, name, S_IRWXU) != 0 && errno != EEXIST)
            is_complete = false;
    }
    rewinddir(dir);
    while (is_complete && (listed = next_part(f, dir, view_of_text(draft))) != NULL)
        bytes_printf(out, "%s%s", out->size > 0 ? "/" : "", listed);
    for (size_t i = 0; i < count; i++) {
        CHECK(text_copy(name, sizeof name, parts[i]) == 0);
        unlinkat(fd, name, AT_REMOVEDIR);
    }
    closedir(dir);
}

/* Returns the names that the parts get, with slashes between them; nothing if the probe fails. */
static struct bytes probe(struct directory *f, const struct view *parts, size_t count)
{
    const sigset_t before = block_signals();
    struct bytes listed = {.limit = BYTES_NO_LIMIT};
    char draft[NAME_MAX + 1];

    if (create_probe_directory(f, draft, sizeof draft)) {
        probe_in(f, draft, parts, count, &listed);
        unlinkat(f->fd, draft, AT_REMOVEDIR);
    }
    sigprocmask(SIG_SETMASK, &before, NULL);
    return listed;
}

void directory_probe_spelling(struct directory *f, struct view part, struct bytes *out)
{
    bytes_auto_t listed = probe(f, &part, 1);

    if (listed.size > 0)
        part = bytes_view(&listed);
    bytes_append(out, part.data, part.size);
}

bool directory_equates(struct directory *f, struct view part, struct view other)
{
    const struct view parts[] = {part, other};
    bytes_auto_t listed = probe(f, parts, countof(parts));

    return listed.size > 0 && memchr(listed.data, '/', listed.size) == NULL;
}

/* Returns false if `part` has no letter. */
static bool swap_case(char out[NAME_MAX + 1], struct view part)
{
    if (text_copy(out, NAME_MAX + 1, part) != 0)
        return false;
    for (size_t i = 0; i < part.size; i++)
        out[i] = (char)(isupper(part.data[i]) ? tolower(part.data[i]) : toupper(part.data[i]));
    return !view_equal(view_of_text(out), part);
}

static bool exists(const struct directory *f, const char *part)
{
    struct stat about;

    return fstatat(f->fd, part, &about, AT_SYMLINK_NOFOLLOW) == 0;
}

static bool finds_draft_in_other_case(const struct directory *f)
{
    const sigset_t before = block_signals();
    char draft[NAME_MAX + 1], swapped[NAME_MAX + 1];
    const int fd = create_draft(&(struct place){.fd = f->fd}, draft, sizeof draft);
    bool is_found = false;

    if (fd >= 0) {
        close(fd);
        CHECK(swap_case(swapped, view_of_text(draft)));
        is_found = exists(f, swapped);
        unlinkat(f->fd, draft, 0);
    }
    sigprocmask(SIG_SETMASK, &before, NULL);
    return is_found;
}

/* Programs that watch the directory would see a probe, so an existing name is preferred. */
bool directory_may_ignore_case(const struct directory *f)
{
    char swapped[NAME_MAX + 1];

    for (size_t i = 0; i < f->count; i++) {
        struct view name = view_of_text(f->entries[i].name);

        if (swap_case(swapped, text_cut(&name, '/')))
            return exists(f, swapped);
    }
    return finds_draft_in_other_case(f);
}

bool directory_lists_lower_case(struct directory *f)
{
    bytes_auto_t listed = {.limit = BYTES_NO_LIMIT};

    if (!directory_may_ignore_case(f))
        return false;
    directory_probe_spelling(f, view_of_text("A"), &listed);
    return view_equal(bytes_view(&listed), view_of_text("a"));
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
    const struct place p = find_place(f, name, ARE_AN_ERROR);

    if (p.fd < 0)
        fail_on_the_way(f, &p);
    if (!read_file(&p, OPTIONS_VALUE_SIZE_MAX, value))
        fail(f, name);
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
    const struct place p = find_place(f, name, ARE_AN_ERROR);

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
    const struct place p = find_place(f, name, ARE_AN_ERROR);
    char draft[NAME_MAX + 1];
    struct stat old;

    if (!stat_place(&p, &old))
        return NULL;
    if (old.st_uid == geteuid() && old.st_gid == getegid() && read_acl(&p).size == 0)
        return NULL;
    const sigset_t before = block_signals();
    const int fd = create_draft(&p, draft, sizeof draft);
    if (fd < 0)
        fail(f, name);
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
    const int fd = create_draft(p, draft, sizeof draft);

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
    const sigset_t before = block_signals();
    struct stat old;

    if (stat_place(p, &old) && S_ISREG(old.st_mode))
        r.old = &old;
    if (!replace_file(p, &r))
        fail(f, p->reached);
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
    const sigset_t before = block_signals();

    if (!create_file(p, value))
        fail(f, p->reached);
    sigprocmask(SIG_SETMASK, &before, NULL);
    return DIRECTORY_CREATED;
}

enum directory_change directory_write(struct directory *f, struct view name, struct view value)
{
    const struct place p = find_place(f, name, ARE_MADE);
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
    const struct place p = find_place(f, name, ARE_AN_ERROR);

    if (p.fd < 0)
        return p.cause;
    return unlinkat(p.fd, p.part, flags) == 0 ? 0 : errno;
}

void directory_remove(struct directory *f, struct view name)
{
    f->has_removed = true;
    errno = remove_entry(f, name, 0);
    if (errno != 0 && errno != ENOENT)
        fail(f, name);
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
        fail(f, p.reached);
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

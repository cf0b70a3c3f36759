#include "ctl/files/directory_aliases.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <locale.h>
#include <signal.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <wchar.h>
#include <wctype.h>

#include "base/check.h"
#include "base/text.h"
#include "ctl/files/directory_private.h"

/* ---- existing names ---- */

static bool was_listed(const struct directory *f, struct view name)
{
    char *path = text_new(name);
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

    if (!directory_stat_place(p, &own))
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
        directory_fail(f, p->reached);
    while (!is_found && (part = directory_next_part(f, dir, p->reached)) != NULL)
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
        const struct place p = directory_find_place(f, reached, ARE_AN_ERROR);
        if (!directory_stat_place(&p, &about))
            break;
        if (find_other_spelling(f, &p))
            return bytes_view(&f->alias);
    }
    return view_of(NULL, 0);
}

/* ---- probes, for names that do not exist ---- */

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
    while (is_complete && (listed = directory_next_part(f, dir, view_of_text(draft))) != NULL)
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
    const sigset_t before = directory_block_signals();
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
    const sigset_t before = directory_block_signals();
    char draft[NAME_MAX + 1], swapped[NAME_MAX + 1];
    const int fd = directory_create_draft(&(struct place){.fd = f->fd}, draft, sizeof draft);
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

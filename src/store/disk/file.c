#include "store/disk/file.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <ftw.h>
#include <libgen.h>
#include <limits.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/check.h"
#include "base/err.h"
#include "base/text.h"
#include "store/disk/limits.h"
#include "store/limits.h"

thread_local struct file_flush file_flush;

struct path path_add(const char *path, const char *suffix)
{
    struct path sum;

    /* Truncation is intended (file.h). */
    CHECK(snprintf(sum.text, sizeof sum.text, "%s%s", path, suffix) >= 0);
    return sum;
}

struct path path_parent(const char *path)
{
    struct path copy = path_add(path, "");

    return strlen(path) < PATH_MAX ? path_add(dirname(copy.text), "") : copy;
}

enum err file_result(long result)
{
    return result < 0 ? err_from_errno(errno) : 0;
}

enum err file_explain(struct why *why, enum err err, const char *what, const char *path)
{
    if (err == 0)
        return 0;
    return why_set(why, err, "cannot %s %s: %s", what, path, strerror(errno));
}

enum err file_failed(struct why *why, const char *what, const char *path)
{
    return file_explain(why, err_from_errno(errno), what, path);
}

uint64_t file_growth(uint64_t size)
{
    struct rlimit limit;

    if (getrlimit(RLIMIT_FSIZE, &limit) != 0 || limit.rlim_cur == RLIM_INFINITY)
        return UINT64_MAX;
    return limit.rlim_cur > size ? limit.rlim_cur - size : 0;
}

bool dir_contains(const char *directory, const char *name)
{
    struct stat status;

    return lstat(path_add(directory, name).text, &status) == 0;
}

enum err dir_find(const char *directory, const char *pattern, struct path *out)
{
    DIR *dir = opendir(directory);
    const struct dirent *entry = NULL;

    if (dir == NULL)
        return err_from_errno(errno);
    do
        entry = readdir(dir);
    while (entry != NULL && fnmatch(pattern, entry->d_name, 0) != 0);
    if (entry != NULL)
        *out = path_add(path_add(directory, "/").text, entry->d_name);

    const enum err err = entry != NULL ? 0 : ERR_NOT_FOUND;
    closedir(dir);
    return err;
}

uint64_t dir_free(const char *path)
{
    struct statvfs fs;

    if (statvfs(path, &fs) != 0 || fs.f_blocks == 0) /* ramfs and some of FUSE report no size */
        return UINT64_MAX;
    return (uint64_t)fs.f_bavail * fs.f_frsize;
}

uint64_t dir_disk_size(const char *path)
{
    struct statvfs fs;

    if (statvfs(path, &fs) != 0 || fs.f_blocks == 0)
        return UINT64_MAX;
    return (uint64_t)fs.f_blocks * fs.f_frsize;
}

static enum err open_and_sync(const char *path, int flags)
{
    int fd = open(path, flags | O_RDONLY | O_CLOEXEC);
    enum err err = 0;

    if (fd < 0)
        return err_from_errno(errno);
    /* EINVAL: the file system cannot sync this type of file, so no more can be done. */
    if (fsync(fd) != 0 && errno != EINVAL)
        err = ERR_IO;
    close(fd);
    return err;
}

enum err file_sync(const char *path)
{
    return open_and_sync(path, O_NONBLOCK); /* a named pipe must not block */
}

/* /tmp is often in memory. A container with a read-only root has only /dev/shm. */
const char *dir_temporary(void)
{
    static const char *const usual[] = {"/var/tmp", "/tmp", "/dev/shm"};
    const char *chosen = getenv("TMPDIR");

    if (chosen != NULL && chosen[0] != '\0')
        return chosen;
    for (size_t i = 0; i < countof(usual); i++)
        if (access(usual[i], W_OK | X_OK) == 0)
            return usual[i];
    return usual[0];
}

enum err dir_sync(const char *path)
{
    return open_and_sync(path, O_DIRECTORY);
}

enum err dir_sync_parent(const char *path)
{
    return dir_sync(path_parent(path).text);
}

enum err dir_make_with_parents(const char *path, struct why *why)
{
    char part[PATH_MAX];
    struct stat st;
    enum err err = 0;

    if (stat(path, &st) == 0) {
        if (!S_ISDIR(st.st_mode))
            return why_set(why, ERR_EXISTS, "%s is a file, not a directory", path);
        return 0;
    }
    for (const char *end = path; *end != '\0' && err == 0;) {
        end = strchrnul(end + 1, '/');
        snprintf(part, sizeof part, "%.*s", (int)(end - path), path);
        if (mkdir(part, 0700) == 0)
            err = file_explain(why, dir_sync_parent(part), "sync the directory of", part);
        else if (errno != EEXIST)
            err = file_failed(why, "make", part);
    }
    return err;
}

/* Without links, "." and "..". A part that is missing is taken as it is written. */
static struct path path_resolve(const char *path)
{
    struct path resolved = {};
    struct view rest = view_of_text(path);

    if (realpath(path[0] == '/' ? "/" : ".", resolved.text) == NULL)
        return path_add(path, "");
    while (rest.size > 0) {
        const struct view part = text_cut(&rest, '/');
        struct path next = path_add(resolved.text, "/");
        const size_t length = strlen(next.text);

        snprintf(next.text + length, sizeof next.text - length, "%.*s", (int)part.size, (const char *)part.data);
        if (part.size == 0 || view_equal(part, view_of_text(".")))
            continue;
        if (view_equal(part, view_of_text("..")))
            resolved = path_parent(resolved.text);
        else if (realpath(next.text, resolved.text) == NULL)
            resolved = next;
    }
    return resolved;
}

bool path_is_within(const char *path, const char *directory)
{
    const struct path inner = path_resolve(path);
    const struct path outer = path_resolve(directory);
    const size_t size = strlen(outer.text);

    if (strncmp(inner.text, outer.text, size) != 0)
        return false;
    return inner.text[size] == '\0' || inner.text[size] == '/' || strcmp(outer.text, "/") == 0;
}

enum err file_create_nameless(const char *prefix, int *fd)
{
    struct path name = path_add(prefix, ".XXXXXX");
    const int made = mkostemp(name.text, O_CLOEXEC);
    enum err err = file_result(made);

    if (err != 0)
        return err;
    err = file_result(unlink(name.text));
    if (err == 0)
        *fd = made;
    else
        close(made);
    return err;
}

static int remove_entry(const char *path, const struct stat *, int, struct FTW *)
{
    return remove(path);
}

enum err file_remove_tree(const char *path, struct why *why)
{
    if (nftw(path, remove_entry, DATADIR_DEPTH_MAX, FTW_DEPTH | FTW_PHYS | FTW_MOUNT) != 0 && errno != ENOENT)
        return file_failed(why, "remove", path);
    return 0;
}

enum err file_remove(const char *path)
{
    if (unlink(path) != 0 && errno != ENOENT)
        return err_from_errno(errno);
    return 0;
}

int file_load(const char *path, void *out, size_t size)
{
    int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC); /* a named pipe must not block */
    size_t done = 0;
    ssize_t n = 0;

    if (fd < 0)
        return err_from_errno(errno);
    while (done < size) {
        n = TEMP_FAILURE_RETRY(read(fd, (uint8_t *)out + done, size - done));
        if (n <= 0)
            break;
        done += (size_t)n;
    }
    close(fd);
    return n < 0 ? err_from_errno(errno) : (int)done;
}

enum err file_finish(int fd, enum err err)
{
    if (err == 0)
        err = file_result(fsync(fd));
    if (close(fd) != 0 && err == 0)
        err = err_from_errno(errno);
    return err;
}

enum err file_save(const char *path, const void *data, size_t size)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);

    if (fd < 0)
        return err_from_errno(errno);
    return file_finish(fd, file_write(fd, 0, data, size));
}

enum err file_replace(const char *path, const void *data, size_t size)
{
    const struct path draft = path_add(path, ".new");
    enum err err = file_save(draft.text, data, size);

    if (err == 0)
        err = file_result(rename(draft.text, path));
    return err != 0 ? err : dir_sync_parent(path);
}

/* GCC's analyzer takes the result of dup2 for a new descriptor that must be closed. */
#pragma GCC diagnostic push
#ifndef __clang__
#pragma GCC diagnostic ignored "-Wanalyzer-fd-leak"
#endif
enum err file_redirect(int stream, int fd)
{
    if (dup2(fd, stream) < 0)
        return err_from_errno(errno);
    return 0;
}
#pragma GCC diagnostic pop

enum err file_read(int fd, uint64_t offset, void *out, size_t size)
{
    for (size_t done = 0; done < size;) {
        ssize_t n = TEMP_FAILURE_RETRY(pread(fd, (uint8_t *)out + done, size - done, (off_t)(offset + done)));

        if (n <= 0)
            return n == 0 ? ERR_CORRUPT : err_from_errno(errno);
        done += (size_t)n;
    }
    return 0;
}

enum err file_write(int fd, uint64_t offset, const void *data, size_t size)
{
    for (size_t done = 0; done < size;) {
        ssize_t n = TEMP_FAILURE_RETRY(pwrite(fd, (const uint8_t *)data + done, size - done, (off_t)(offset + done)));

        if (n == 0)
            errno = ENOSPC;
        if (n <= 0)
            return err_from_errno(errno);
        done += (size_t)n;
    }
    return 0;
}

static enum err write_back(int fd, uint64_t offset, uint64_t size, unsigned wait_after)
{
    const unsigned flags = SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | wait_after;

    if (sync_file_range(fd, (off_t)offset, (off_t)size, flags) == 0)
        return 0;
    if (errno == ENOSYS || errno == EINVAL || errno == ESPIPE)
        return 0; /* the file system cannot do this, and a later sync does all the work */
    return err_from_errno(errno);
}

enum err file_write_out(int fd, uint64_t offset, uint64_t size)
{
    return write_back(fd, offset, size, SYNC_FILE_RANGE_WAIT_AFTER);
}

enum err file_write_behind(int fd)
{
    return write_back(fd, 0, 0, 0);
}

void file_free_deleted(int fd, atomic_ullong *steps)
{
    struct stat status;

    if (fstat(fd, &status) != 0 || status.st_nlink != 0)
        return;
    for (off_t size = status.st_size - FILE_FREE_BYTES; size > 0; size -= FILE_FREE_BYTES) {
        if (ftruncate(fd, size) != 0)
            return;
        if (steps != NULL)
            atomic_fetch_add(steps, 1);
    }
}

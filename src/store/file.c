#include "store/file.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <unistd.h>

#include "base/err.h"

_Thread_local struct file_flush file_flush;

int path_add(char out[PATH_MAX], const char *path, const char *suffix)
{
    return snprintf(out, PATH_MAX, "%s%s", path, suffix) < PATH_MAX ? 0 : ERR_TOO_LONG;
}

int dir_sync(const char *path)
{
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int err = 0;

    if (fd < 0)
        return err_from_errno(errno);
    /* EINVAL: the file system cannot sync directories, so no more can be done. */
    if (fsync(fd) != 0 && errno != EINVAL)
        err = ERR_IO;
    close(fd);
    return err;
}

int dir_of(const char *path, char parent[PATH_MAX])
{
    char copy[PATH_MAX];
    int err = path_add(copy, path, "");

    return err == 0 ? path_add(parent, dirname(copy), "") : err;
}

int dir_sync_parent(const char *path)
{
    char parent[PATH_MAX];
    int err = dir_of(path, parent);

    return err == 0 ? dir_sync(parent) : err;
}

int file_read(int fd, uint64_t offset, void *out, size_t size)
{
    for (size_t done = 0; done < size;) {
        ssize_t n = TEMP_FAILURE_RETRY(pread(fd, (uint8_t *)out + done, size - done, (off_t)(offset + done)));

        if (n <= 0)
            return n == 0 ? ERR_CORRUPT : err_from_errno(errno);
        done += (size_t)n;
    }
    return 0;
}

int file_write(int fd, uint64_t offset, const void *data, size_t size)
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

int file_write_out(int fd, uint64_t offset, uint64_t size)
{
    const unsigned all = SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER;

    if (sync_file_range(fd, (off_t)offset, (off_t)size, all) == 0)
        return 0;
    /* If the file system cannot do this, a later sync does all the work. */
    return errno == ENOSYS || errno == EINVAL || errno == ESPIPE ? 0 : err_from_errno(errno);
}

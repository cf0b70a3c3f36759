/* ignore_case.c -- to be preloaded: the calls of raftctl export behave as on a file system that
 * preserves case but ignores it. Few kernels can mount a real one. With LOWER_CASE in the
 * environment, new names are listed in lower case, as with lowntfs-3g -o ignore_case. */
#include <ctype.h>
#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

/* The spelling that the directory has, or else `name`; valid until the next call. */
static const char *resolve(int at, const char *name)
{
    static char found[NAME_MAX + 1];
    DIR *dir = fdopendir((int)syscall(SYS_openat, at, ".", O_RDONLY | O_DIRECTORY));
    const struct dirent *entry = NULL;

    if (dir == NULL)
        return name;
    if (getenv("LOWER_CASE") != NULL) {
        snprintf(found, sizeof found, "%s", name);
        for (char *c = found; *c != '\0'; c++)
            *c = (char)tolower((unsigned char)*c);
        name = found;
    }
    while ((entry = readdir(dir)) != NULL) {
        if (strcasecmp(entry->d_name, name) == 0) {
            snprintf(found, sizeof found, "%s", entry->d_name);
            name = found;
        }
    }
    closedir(dir);
    return name;
}

int openat(int fd, const char *file, int oflag, ...)
{
    va_list rest;

    va_start(rest, oflag);
    const mode_t mode = (oflag & O_CREAT) != 0 ? va_arg(rest, mode_t) : 0;
    va_end(rest);
    return (int)syscall(SYS_openat, fd, resolve(fd, file), oflag, mode);
}

int fstatat(int fd, const char *file, struct stat *buf, int flag)
{
    const int opened = openat(fd, file, O_PATH | ((flag & AT_SYMLINK_NOFOLLOW) != 0 ? O_NOFOLLOW : 0));

    if (opened < 0)
        return -1;
    const int result = fstat(opened, buf);
    close(opened);
    return result;
}

int mkdirat(int fd, const char *path, mode_t mode)
{
    return (int)syscall(SYS_mkdirat, fd, resolve(fd, path), mode);
}

int unlinkat(int fd, const char *name, int flag)
{
    return (int)syscall(SYS_unlinkat, fd, resolve(fd, name), flag);
}

int renameat(int oldfd, const char *old, int newfd, const char *new)
{
    return renameat2(oldfd, old, newfd, resolve(newfd, new), 0);
}

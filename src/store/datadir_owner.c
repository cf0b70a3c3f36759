/* datadir_owner.c -- gives the files that root has made in a data directory to that directory's
 * owner, who runs the server.
 *
 * The owner can change the directory meanwhile, and must not gain a file from elsewhere by that. So
 * each name is opened without following a link, and only the open file is examined and changed. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/err.h"
#include "store/datadir.h"
#include "store/datadir_private.h"
#include "store/disk/file.h"
#include "store/limits.h"

#define ROOT 0

static bool may_be_given(const struct stat *file)
{
    if (file->st_uid != ROOT)
        return false;
    if (S_ISDIR(file->st_mode))
        return true;
    return S_ISREG(file->st_mode) && file->st_nlink == 1; /* a second name may be anywhere */
}

static enum err give_contents(int directory, const struct stat *top, unsigned depth);

static enum err give_open_file(int fd, const struct stat *top, unsigned depth)
{
    struct stat file;

    if (fstat(fd, &file) != 0)
        return err_from_errno(errno);
    if (may_be_given(&file)) {
        if (fchown(fd, top->st_uid, top->st_gid) != 0 || fsync(fd) != 0)
            return err_from_errno(errno);
    }
    if (S_ISDIR(file.st_mode) && depth < DATADIR_DEPTH_MAX)
        return give_contents(fd, top, depth + 1);
    return 0;
}

static enum err give_name(int directory, const char *name, const struct stat *top, unsigned depth)
{
    const int fd = openat(directory, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    enum err err;

    if (fd < 0 && errno == ELOOP)
        return 0; /* a symbolic link */
    if (fd < 0)
        return err_from_errno(errno);
    err = give_open_file(fd, top, depth);
    close(fd);
    return err;
}

static enum err give_contents(int directory, const struct stat *top, unsigned depth)
{
    struct dirent **entries = NULL;
    const int count = scandirat(directory, ".", &entries, NULL, NULL);
    enum err err = file_result(count);

    for (int i = 0; i < count; i++) {
        const char *name = entries[i]->d_name;

        if (err == 0 && !datadir_is_name_of_file_system(name))
            err = give_name(directory, name, top, depth);
        free(entries[i]);
    }
    free(entries);
    return err;
}

bool datadir_files_belong_to_root(const struct datadir *d)
{
    struct stat identity;

    if (fstatat(d->directory, IDENTITY_FILE, &identity, AT_SYMLINK_NOFOLLOW) != 0)
        return false;
    return identity.st_uid == ROOT;
}

enum err datadir_give_to_owner(const struct datadir *d, struct why *why)
{
    struct stat top;
    enum err err;

    if (geteuid() != ROOT)
        return 0;
    if (fstat(d->directory, &top) != 0)
        return file_failed(why, "access", d->path);
    if (top.st_uid == ROOT)
        return 0;
    err = give_contents(d->directory, &top, 1);
    if (err != 0)
        return why_set(why, err, "cannot change the owner of the files in %s (%s): run chown -R %u:%u on it", d->path,
                       err_text(err), (unsigned)top.st_uid, (unsigned)top.st_gid);
    return 0;
}

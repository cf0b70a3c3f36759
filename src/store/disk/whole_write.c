/* whole_write.c -- completes short writes, for raftd's code and for LMDB alike.
 *
 * LMDB gives its transaction up at the first write that is short or fails, and reports a short one
 * as EIO. Afterwards nobody can tell a disk that was full for a moment from one that fails. It has
 * no hook for its writes, so these functions replace libc's, as in flush.c. They are weak, so that
 * a test may define its own. */
#include "store/disk/whole_write.h"

#include <dlfcn.h>
#include <errno.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/check.h"

thread_local struct ballast *whole_write_ballast;
struct whole_write_calls whole_write_calls;

/* ISO C has no conversion for the pointer. */
static void find_next(const char *name, void *function)
{
    void *found = dlsym(RTLD_NEXT, name);

    CHECK(found != NULL);
    memcpy(function, &found, sizeof found);
}

[[gnu::constructor]]
static void find_calls(void)
{
    find_next("pwrite", (void *)&whole_write_calls.pwrite);
    find_next("writev", (void *)&whole_write_calls.writev);
}

/* After a write of so many bytes has failed. Keeps errno. */
static bool may_try_again(size_t size)
{
    const int cause = errno;
    bool has_room = false;

    if (cause != ENOSPC && cause != EDQUOT)
        return cause == EINTR;
    has_room = ballast_release(whole_write_ballast, size);
    errno = cause;
    return has_room;
}

static bool write_all(int fd, const uint8_t *data, size_t size, off_t offset)
{
    for (size_t done = 0; done < size;) {
        const ssize_t n = whole_write_calls.pwrite(fd, data + done, size - done, offset + (off_t)done);

        if (n == 0)
            errno = ENOSPC;
        if (n > 0)
            done += (size_t)n;
        else if (!may_try_again(size - done))
            return false;
    }
    return true;
}

[[gnu::weak]]
ssize_t pwrite(int fd, const void *buf, size_t n, off_t offset)
{
    return write_all(fd, buf, n, offset) ? (ssize_t)n : -1;
}

/* Writes what follows the first `done` bytes of the parts, from `offset` on. */
static bool write_rest(int fd, const struct iovec *parts, int count, size_t done, off_t offset)
{
    for (const struct iovec *part = parts; part < parts + count; part++) {
        const size_t skipped = MIN(done, part->iov_len), size = part->iov_len - skipped;

        if (!write_all(fd, (const uint8_t *)part->iov_base + skipped, size, offset))
            return false;
        done -= skipped;
        offset += (off_t)size;
    }
    return lseek(fd, offset, SEEK_SET) >= 0;
}

[[gnu::weak]]
ssize_t writev(int fd, const struct iovec *iovec, int count)
{
    const ssize_t done = whole_write_calls.writev(fd, iovec, count);
    const int cause = errno;
    size_t size = 0;
    off_t offset = 0;

    if (done < 0 && cause != ENOSPC && cause != EDQUOT)
        return done;
    for (int i = 0; i < count; i++)
        size += iovec[i].iov_len;
    if (done == (ssize_t)size)
        return done;
    offset = lseek(fd, 0, SEEK_CUR);
    errno = cause;
    if (offset < 0)
        return done; /* a socket or a pipe */
    return write_rest(fd, iovec, count, done < 0 ? 0 : (size_t)done, offset) ? (ssize_t)size : -1;
}

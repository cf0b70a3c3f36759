/* whole_write.h -- raftd's pwrite and writev, which take the place of libc's in the whole process.
 *
 * A write to a file is done whole, or fails with the true error; a part may then be written. */
#ifndef STORE_DISK_WHOLE_WRITE_H
#define STORE_DISK_WHOLE_WRITE_H

#include <sys/types.h>
#include <sys/uio.h>

#include "store/disk/ballast.h"

/* Gives its space to this thread's writes when the disk is full. NULL: they fail. */
extern _Thread_local struct ballast *whole_write_ballast;

/* The functions that they call: libc's, or those of a preloaded library. A test may set others. */
extern struct whole_write_calls {
    ssize_t (*pwrite)(int fd, const void *data, size_t size, off_t offset);
    ssize_t (*writev)(int fd, const struct iovec *parts, int count);
} whole_write_calls;

#endif

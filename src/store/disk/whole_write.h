/* whole_write.h -- raftd's pwrite and writev, which replace libc's in the whole process.
 *
 * A write to a file either completes or fails with the underlying error, so there are no short
 * writes. After a failure, part of the data may have been written. */
#ifndef STORE_DISK_WHOLE_WRITE_H
#define STORE_DISK_WHOLE_WRITE_H

#include <sys/types.h>
#include <sys/uio.h>

#include "store/disk/ballast.h"

/* The file of reserved space (ballast.h) that this thread's writes use when the disk is full. If
 * the pointer is NULL, such writes fail. */
extern thread_local struct ballast *whole_write_ballast;

/* The underlying functions: libc's, or those of a preloaded library. A test may replace them. */
extern struct whole_write_calls {
    ssize_t (*pwrite)(int fd, const void *data, size_t size, off_t offset);
    ssize_t (*writev)(int fd, const struct iovec *parts, int count);
} whole_write_calls;

#endif

/* file.h -- operations on files and directories other than LMDB's.
 *
 * Any thread. */
#ifndef STORE_FILE_H
#define STORE_FILE_H

#include <limits.h>
#include <stddef.h>
#include <stdint.h>

/* PATH followed by SUFFIX; ERR_TOO_LONG. */
int path_add(char out[PATH_MAX], const char *path, const char *suffix);
/* The directory of a path, "." without a slash; ERR_TOO_LONG. */
int dir_of(const char *path, char parent[PATH_MAX]);
int dir_sync(const char *path);        /* makes the names in it durable */
int dir_sync_parent(const char *path); /* for a file or directory */

/* Reads `size` bytes. ERR_CORRUPT: the file ends before. */
int file_read(int fd, uint64_t offset, void *out, size_t size);
/* Writes `size` bytes. After an error, which is in errno too, a part of them may be written. */
int file_write(int fd, uint64_t offset, const void *data, size_t size);
/* Starts and awaits writing of the file's data from `offset` on (size 0: up to the end). That alone
 * makes nothing durable: it neither flushes the disk's cache nor commits the file system's journal,
 * and so delays no other sync; but the sync that follows is short. 0, ERR_NO_SPACE, ERR_IO. */
int file_write_out(int fd, uint64_t offset, uint64_t size);

/* This thread's calls of fdatasync first write the file out up to `size`, `piece` bytes at a time
 * (flush.c). A piece should have about FILE_FLUSH_BYTES of changed pages. */
#define FILE_FLUSH_BYTES (128u << 10)
extern _Thread_local struct file_flush {
    uint64_t size, piece;
} file_flush;

#endif

/* file.h -- operations on files and directories other than LMDB's.
 *
 * Any thread. The error of a system call is also left in errno, for file_explain. */
#ifndef STORE_DISK_FILE_H
#define STORE_DISK_FILE_H

#include <limits.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

/* A path as a value. One that is too long is cut to a length that every system call refuses, so the
 * error shows where the path is used. */
struct path {
    char text[PATH_MAX + 1];
};
struct path path_add(const char *path, const char *suffix);
struct path path_parent(const char *path); /* "." without a slash */
/* Whether it is that directory or lies below it, also by way of links. Neither need exist. */
bool path_is_within(const char *path, const char *directory);

int file_result(long result); /* of a system call: 0, or the error in errno if it is negative */
/* Returns err. Unless that is 0, *why becomes "cannot WHAT PATH: " and the text of errno. */
int file_explain(struct why *why, int err, const char *what, const char *path);
/* The same for a system call that has just failed: its error is in errno. */
int file_failed(struct why *why, const char *what, const char *path);

#define FILE_STAT_BLOCK 512 /* the unit of st_blocks */
/* By how many bytes a file of that size may grow (ulimit -f); UINT64_MAX: no limit. */
uint64_t file_growth(uint64_t size);
uint64_t dir_free(const char *path);   /* bytes on its disk; UINT64_MAX: unknown */
int dir_sync(const char *path);        /* makes the names in it durable */
int dir_sync_parent(const char *path); /* for a file or directory */
/* Makes those that are missing, durably and with mode 0700. */
int dir_make_with_parents(const char *path, struct why *why);

/* Makes a file for reading and writing that has no name: no other process sees it, and it is gone
 * once closed. A crash during the call can leave PREFIX.XXXXXX, empty. */
int file_create_nameless(const char *prefix, int *fd);
int file_remove(const char *path); /* 0 if there is none */
/* The same for a directory and its contents. Does not follow links or cross mount points. */
int file_remove_tree(const char *path, struct why *why);
/* Reads at most `size` bytes from the start of a file. Returns their number, or an error. */
int file_load(const char *path, void *out, size_t size);
/* Makes or overwrites a file, and syncs it, but not its directory. */
int file_save(const char *path, const void *data, size_t size);
/* Syncs a file or directory that another process may have written. */
int file_sync(const char *path);
/* Syncs a file that was written with the result `err`, and closes it in any case. */
int file_finish(int fd, int err);

/* Reads `size` bytes. ERR_CORRUPT: the file ends before. */
int file_read(int fd, uint64_t offset, void *out, size_t size);
/* Writes `size` bytes. After an error a part of them may be written. */
int file_write(int fd, uint64_t offset, const void *data, size_t size);
/* Starts and awaits writing of the file's data from `offset` on (size 0: up to the end). That alone
 * makes nothing durable: it neither flushes the disk's cache nor commits the file system's journal,
 * and so delays no other sync; but the sync that follows is short. 0, ERR_NO_SPACE, ERR_IO. */
int file_write_out(int fd, uint64_t offset, uint64_t size);

/* raftd has an fdatasync of its own (flush.c), which LMDB calls too. A thread sets its file_flush
 * before a commit, and clears it afterwards: its calls of fdatasync then first write the file out
 * up to `size`, `piece` bytes at a time. A piece should have about FILE_FLUSH_BYTES of changed
 * pages if they are scattered. */
extern _Thread_local struct file_flush {
    uint64_t size; /* 0: fdatasync only calls that of libc */
    uint64_t piece;
    atomic_ullong *steps;         /* counts the pieces that are written; may be NULL */
    const atomic_bool *is_urgent; /* once it is true, the pieces are large; may be NULL */
} file_flush;

#endif

/* file.h -- operations on files and directories other than LMDB's.
 *
 * Any thread may call these functions. The error of a system call is also left in errno, for
 * file_explain. */
#ifndef STORE_DISK_FILE_H
#define STORE_DISK_FILE_H

#include <limits.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

/* A path in a struct, so that functions can return it by value. A path that is too long is
 * truncated to a length that every system call rejects, so the error appears where the path is
 * used. */
struct path {
    char text[PATH_MAX + 1];
};
struct path path_add(const char *path, const char *suffix);
struct path path_parent(const char *path); /* returns "." for a path without a slash */
/* Returns whether `path` is `directory` or lies below it, following links. Neither has to exist. */
bool path_is_within(const char *path, const char *directory);

/* Converts the result of a system call: returns 0, or the error in errno if `result` is
 * negative. */
enum err file_result(long result);
/* Returns `err`. Unless that is 0, it sets *why to "cannot WHAT PATH: " and the message for
 * errno. */
enum err file_explain(struct why *why, enum err err, const char *what, const char *path);
/* Calls file_explain for a system call that has just failed, taking the error from errno. */
enum err file_failed(struct why *why, const char *what, const char *path);

#define FILE_STAT_BLOCK 512 /* the unit of st_blocks */
/* Returns the bytes by which a file of `size` bytes may grow under ulimit -f, or UINT64_MAX if
 * there is no limit. */
uint64_t file_growth(uint64_t size);
bool dir_contains(const char *directory, const char *name); /* `name` begins with a slash */
/* Finds an entry whose name matches the shell pattern. Returns ERR_NOT_FOUND if there is none. */
enum err dir_find(const char *directory, const char *pattern, struct path *out);
/* These return the free and the total bytes of the directory's disk, or UINT64_MAX if unknown. */
uint64_t dir_free(const char *path);
uint64_t dir_disk_size(const char *path);
/* Returns the directory for large temporary files: TMPDIR if it is set, or else the first writable
 * one of /var/tmp, /tmp and /dev/shm. */
const char *dir_temporary(void);
enum err dir_sync(const char *path);        /* makes the directory's entries durable */
enum err dir_sync_parent(const char *path); /* `path` may be a file or a directory */
/* Creates the directory and any missing parents, durably and with mode 0700. */
enum err dir_make_with_parents(const char *path, struct why *why);

/* Creates an unnamed file for reading and writing: no other process sees it, and it disappears when
 * it is closed. A crash during the call can leave an empty PREFIX.XXXXXX. */
enum err file_create_nameless(const char *prefix, int *fd);
enum err file_remove(const char *path); /* returns 0 if the file does not exist */
/* Removes a directory and its contents, without following links or crossing mount points. Returns 0
 * if it does not exist. */
enum err file_remove_tree(const char *path, struct why *why);
/* Reads at most `size` bytes from the start of a file. Returns their number, or an error. */
int file_load(const char *path, void *out, size_t size);
/* Creates or overwrites a file, and syncs the file but not its directory. */
enum err file_save(const char *path, const void *data, size_t size);
/* Replaces a file atomically and durably, by way of PATH.new. */
enum err file_replace(const char *path, const void *data, size_t size);
/* Syncs a file or directory that another process may have written. */
enum err file_sync(const char *path);
/* Finishes writing a file. `err` is the result of the preceding writes. Syncs the file if `err` is
 * 0, and closes it in any case. Returns the first error. */
enum err file_finish(int fd, enum err err);
/* Makes `stream`, such as STDOUT_FILENO, refer to the file of `fd`, which stays open. */
enum err file_redirect(int stream, int fd);

/* Reads exactly `size` bytes. Returns ERR_CORRUPT if the file ends earlier. */
enum err file_read(int fd, uint64_t offset, void *out, size_t size);
/* Writes `size` bytes. After an error, some of them may have been written. */
enum err file_write(int fd, uint64_t offset, const void *data, size_t size);
/* Starts writeback of the file's data from `offset` on, and waits for it. A `size` of 0 means up to
 * the end. This makes nothing durable: it neither flushes the disk's cache nor commits the file
 * system's journal. It therefore delays no other sync, but it shortens the sync that follows.
 * Returns 0, ERR_NO_SPACE or ERR_IO. */
enum err file_write_out(int fd, uint64_t offset, uint64_t size);
/* Like file_write_out for the whole file, but waits only for the writeback that the previous call
 * has started. The disk thus works while the caller prepares the next piece. */
enum err file_write_behind(int fd);

/* Splits a large flush into pieces, so that writes to the log can reach the disk between them.
 *
 * raftd replaces libc's fdatasync with its own (flush.c), which LMDB also calls. A thread sets its
 * file_flush before an LMDB commit, and clears it afterwards. In between, fdatasync first calls
 * file_write_out for the first `size` bytes of the file, `piece` bytes at a time. If the changed
 * pages are scattered, choose `piece` so that it contains about FILE_FLUSH_BYTES of them. */
extern thread_local struct file_flush {
    uint64_t size; /* if 0, fdatasync only calls libc's fdatasync */
    uint64_t piece;
    atomic_ullong *steps; /* is incremented for each piece; may be NULL */
    /* Once *is_urgent is true, the remaining pieces have at least FILE_FLUSH_LONG_BYTES, so that
     * the flush ends sooner. The pointer may be NULL. */
    const atomic_bool *is_urgent;
} file_flush;
/* Frees most blocks of a large deleted file in pieces, which it counts in *steps unless that is
 * NULL. Closing the file would free them all at once, and look like a hung disk. A file that has a
 * name is not changed. */
void file_free_deleted(int fd, atomic_ullong *steps);

#endif

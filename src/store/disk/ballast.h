/* ballast.h -- a file that reserves disk space for use when the disk is full.
 *
 * LMDB writes each change to different pages, which may be holes (env_space.c), so even a deletion
 * needs new blocks. Free space is not dependable: another program may take all of it at any time,
 * even between the response to a write and its LMDB commit. A write of the log or store that finds
 * the disk full therefore takes its blocks from the ballast (whole_write.c). Conversely, the
 * ballast is the first to get the blocks of new holes. In both directions, the blocks are free only
 * between two system calls.
 *
 * The file outlives the process, for the next start. Any thread may call these functions, and the
 * ballast's lock is a leaf lock. A ballast argument may be NULL, which behaves like a ballast that
 * has no space to release and never needs refilling. */
#ifndef STORE_DISK_BALLAST_H
#define STORE_DISK_BALLAST_H

#include <stdbool.h>
#include <stdint.h>

struct ballast;

/* Opens the ballast, and refills its file if that exists. Otherwise it behaves like a NULL ballast
 * until ballast_make. */
struct ballast *ballast_open(const char *path);
/* Creates and fills the file, unless that has been done. An error only leaves the file too
 * small. */
void ballast_make(struct ballast *b);
void ballast_close(struct ballast *b);

/* Extends the file towards its full size, as far as the disk allows. */
void ballast_fill(struct ballast *b);
/* Releases at least `bytes` bytes, or all that are left. Returns false if none were left. */
bool ballast_release(struct ballast *b, uint64_t bytes);

enum ballast_level {
    BALLAST_SPENT, /* too small for the entries that may be on their way to the store */
    BALLAST_LOW,   /* less than half of the full size */
    BALLAST_AMPLE
};
/* These functions count only the bytes that this process would get back by releasing them. They may
 * query the file system. */
uint64_t ballast_left(struct ballast *b);
enum ballast_level ballast_level(struct ballast *b);

#endif

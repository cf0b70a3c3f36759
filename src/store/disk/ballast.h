/* ballast.h -- a file that reserves disk space for use when the disk is full.
 *
 * LMDB writes each changed page to a new location in its file. That location may be a hole, whose
 * disk blocks raftd has released (env_space.c), so even a deletion needs new disk blocks. Free
 * space is not dependable: another program may take all of it at any time, even between the
 * response to a write and its LMDB commit.
 *
 * When a write to the log or the store finds the disk full, raftd therefore shrinks this file, the
 * "ballast", so that the write can use the released blocks (whole_write.c). Conversely, when raftd
 * punches a hole, the released blocks refill the ballast first. In both cases, another program can
 * take the blocks only in the short time between two system calls.
 *
 * The file is kept at exit, so that the next start has the space. Any thread may call these
 * functions, and they take no other lock while they hold the ballast's lock. A ballast argument may
 * be NULL, which behaves like a ballast that has no space to release and never needs refilling. */
#ifndef STORE_DISK_BALLAST_H
#define STORE_DISK_BALLAST_H

#include <stdint.h>

struct ballast;

/* Opens the ballast. If its file exists, the file is refilled. If not, the result behaves like a
 * NULL ballast until ballast_make creates the file. */
struct ballast *ballast_open(const char *path);
/* Creates and fills the file, unless that has been done. Errors are not reported: they only leave
 * the file smaller than its full size. */
void ballast_make(struct ballast *b);
void ballast_close(struct ballast *b);

/* Extends the file towards its full size, as far as the disk allows. */
void ballast_fill(struct ballast *b);
/* Releases at least `bytes` bytes, or all that are left. Returns false if none were left. */
bool ballast_release(struct ballast *b, uint64_t bytes);

enum ballast_level {
    BALLAST_SPENT, /* too small for the entries that the store may still have to apply */
    BALLAST_LOW,   /* less than half of the full size */
    BALLAST_AMPLE
};
/* ballast_left returns the ballast's size in bytes, and ballast_level classifies that size. On
 * ext4, released blocks first refill the space that is reserved for root, so both functions
 * subtract those blocks. The functions may query the file system. */
uint64_t ballast_left(struct ballast *b);
enum ballast_level ballast_level(struct ballast *b);

#endif

/* ballast.h -- a file that holds disk space for the time when the disk is full.
 *
 * LMDB writes each change to other pages, and these may be holes (env_space.c), so even a deletion
 * needs blocks. Free space does not last: another program may take all of it at any moment, also
 * between the answer to a write and its commit. So a write of log or store that finds the disk full
 * takes its blocks from the ballast (whole_write.c), and the ballast is the first to get those of
 * new holes. Either way the blocks are free only between two system calls.
 *
 * The file outlives the process, for the next start. Any thread; its lock is a leaf. Wherever a
 * ballast is an argument, NULL is none: it gives nothing and lacks nothing. */
#ifndef STORE_DISK_BALLAST_H
#define STORE_DISK_BALLAST_H

#include <stdbool.h>
#include <stdint.h>

struct ballast;

/* Fills the file if there is one. Else the ballast gives nothing and lacks nothing until it is
 * made. */
struct ballast *ballast_open(const char *path);
/* Makes the file and fills it, unless that is done. An error only leaves it short. */
void ballast_make(struct ballast *b);
void ballast_close(struct ballast *b);

/* Takes as much of what it lacks as the disk has. */
void ballast_fill(struct ballast *b);
/* Frees at least so many bytes, or all that are left. False: none were left. */
bool ballast_release(struct ballast *b, uint64_t bytes);

enum ballast_level {
    BALLAST_SPENT, /* too little for the entries that may be on their way to the store */
    BALLAST_LOW,   /* less than half */
    BALLAST_AMPLE
};
/* Both count only the bytes that this process would get back, and may ask the file system. */
uint64_t ballast_left(struct ballast *b);
enum ballast_level ballast_level(struct ballast *b);

#endif

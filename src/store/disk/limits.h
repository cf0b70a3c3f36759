/* limits.h -- limits and tuning of files, flushes and the ballast. */
#ifndef STORE_DISK_LIMITS_H
#define STORE_DISK_LIMITS_H

/* ---- the ballast: a file that reserves disk space (ballast.h) ---- */

/* The ballast's full size, in bytes: enough for one of the applier's transactions and its
 * history. */
#define BALLAST_BYTES_MAX (16u << 20)
/* The ballast takes at most 1/N of the disk. */
#define BALLAST_DISK_PART 16u
/* Size in bytes below which the ballast is BALLAST_SPENT: enough for a few commits that delete
 * keys. */
#define BALLAST_BYTES_MIN (256u << 10)

/* Most and fewest bytes by which one system call extends the ballast. */
#define BALLAST_STEP_MAX (1u << 20)
#define BALLAST_STEP_MIN (4u << 10)

_Static_assert(BALLAST_BYTES_MIN < BALLAST_BYTES_MAX, "a whole ballast is not spent");
_Static_assert(BALLAST_STEP_MIN <= BALLAST_STEP_MAX, "the ballast can grow");

/* ---- yielding to log writes ---- */

/* Bytes of scattered dirty pages that a flush writes out at a time (struct file_flush). Without
 * such pieces, a write to the log's journal would have to wait for megabytes of pages. */
#define FILE_FLUSH_BYTES (128u << 10)
/* Size of a piece in a long flush, in bytes. Each finished piece shows that the disk is not hung.
 * Even a slow disk writes a piece in a few seconds. */
#define FILE_FLUSH_LONG_BYTES (16u << 20)
/* Maximum number of pieces in one flush, so a large file gets larger pieces. A piece without dirty
 * pages takes a microsecond. */
#define FILE_FLUSH_PIECES_MAX 4096u

/* ---- snapshot files and backups ---- */

#define DUMP_FILE_PIECE (1u << 20) /* bytes written or loaded at a time */
/* Bytes of the disk that these files leave free for the log and the store, which matter more. */
#define DUMP_FILE_RESERVE (8u << 20)

#endif

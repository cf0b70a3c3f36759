/* limits.h -- limits and tuning of files, flushes and the ballast. */
#ifndef STORE_DISK_LIMITS_H
#define STORE_DISK_LIMITS_H

/* ---- the ballast ---- */

#define BALLAST_BYTES_MAX (16u << 20)  /* full size: one applier transaction with its history */
#define BALLAST_DISK_PART 16u          /* largest fraction (1/N) of a small disk */
#define BALLAST_BYTES_MIN (256u << 10) /* size below which it is spent: a few deletion commits */

/* Bytes that one call allocates, at most and at least. */
#define BALLAST_STEP_MAX (1u << 20)
#define BALLAST_STEP_MIN (4u << 10)

_Static_assert(BALLAST_BYTES_MIN < BALLAST_BYTES_MAX, "a whole ballast is not spent");
_Static_assert(BALLAST_STEP_MIN <= BALLAST_STEP_MAX, "the ballast can grow");

/* ---- yielding to log writes ---- */

/* Bytes of scattered dirty pages per piece of a flush. Journal writes would otherwise queue behind
 * megabytes. */
#define FILE_FLUSH_BYTES (128u << 10)
/* Bytes of a long flush that count as progress: even a slow disk writes them in a few seconds. */
#define FILE_FLUSH_LONG_BYTES (16u << 20)
/* Pieces per flush of a large file. A piece without dirty pages takes a microsecond. */
#define FILE_FLUSH_PIECES_MAX 4096u

/* ---- snapshot files and backups ---- */

#define DUMP_FILE_PIECE   (1u << 20) /* bytes written or loaded at a time */
#define DUMP_FILE_RESERVE (8u << 20) /* disk bytes left for log and store, which matter more */

#endif

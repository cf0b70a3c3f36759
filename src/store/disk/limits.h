/* limits.h -- limits and tunings of files, flushes and the ballast. */
#ifndef STORE_DISK_LIMITS_H
#define STORE_DISK_LIMITS_H

/* ---- the ballast ---- */

#define BALLAST_BYTES_MAX (16u << 20)  /* one transaction of the applier, with its history */
#define BALLAST_DISK_PART 16u          /* it takes no more of a small disk */
#define BALLAST_BYTES_MIN (256u << 10) /* for a few commits of deletions; with less it is spent */

/* Bytes that one call allocates, at most and at least. */
#define BALLAST_STEP_MAX (1u << 20)
#define BALLAST_STEP_MIN (4u << 10)

_Static_assert(BALLAST_BYTES_MIN < BALLAST_BYTES_MAX, "a whole ballast is not spent");
_Static_assert(BALLAST_STEP_MIN <= BALLAST_STEP_MAX, "the ballast can grow");

/* ---- letting writes of the log pass ---- */

/* Of scattered changed pages, in one piece of a flush. Writes of the journal would queue behind
 * megabytes. */
#define FILE_FLUSH_BYTES (128u << 10)
/* Of a large file; a piece without changed pages takes a microsecond. */
#define FILE_FLUSH_PIECES_MAX 4096u

/* ---- snapshot files and backups ---- */

#define DUMP_FILE_PIECE   (1u << 20) /* bytes that are written, or loaded, at once */
#define DUMP_FILE_RESERVE (8u << 20) /* bytes of the disk for log and store, which matter more */

#endif

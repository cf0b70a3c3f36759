/* limits.h -- limits and tuning of files, flushes and the ballast. */
#ifndef STORE_DISK_LIMITS_H
#define STORE_DISK_LIMITS_H

#include <stddef.h>

/* ---- the ballast: a file that reserves disk space (ballast.h) ---- */

/* The ballast's full size, in bytes: enough for the keys and the history that the applier writes in
 * one LMDB transaction. */
constexpr size_t BALLAST_BYTES_MAX = 16 << 20;
/* The ballast takes at most 1/BALLAST_DISK_PART of the disk. */
constexpr unsigned BALLAST_DISK_PART = 16;
/* Minimum useful size of the ballast, in bytes: enough for a few LMDB commits that delete keys. A
 * smaller ballast counts as used up (BALLAST_SPENT). */
constexpr size_t BALLAST_BYTES_MIN = 256 << 10;

/* Maximum number of bytes by which one system call extends the ballast. */
constexpr unsigned BALLAST_STEP_MAX = 1 << 20;
/* Minimum number of bytes by which one system call extends the ballast. */
constexpr unsigned BALLAST_STEP_MIN = 4 << 10;

static_assert(BALLAST_BYTES_MIN < BALLAST_BYTES_MAX, "a whole ballast is not spent");
static_assert(BALLAST_STEP_MIN <= BALLAST_STEP_MAX, "the ballast can grow");

/* ---- yielding to log writes ---- */

/* Approximate bytes of dirty pages in one piece of a flush, if the pages are scattered. A large
 * flush of the store is split into pieces (struct file_flush), so that a write to the log does not
 * have to wait for megabytes of pages. */
constexpr size_t FILE_FLUSH_BYTES = 128 << 10;
/* Size of a piece, in bytes, when a long flush is split only to report its progress. Each finished
 * piece shows that the disk is not hung. Even a slow disk writes a piece in a few seconds. */
constexpr size_t FILE_FLUSH_LONG_BYTES = 16 << 20;
/* Maximum number of pieces in one flush. If a file would need more pieces, each piece is made
 * larger. A piece without dirty pages takes a microsecond. */
constexpr unsigned FILE_FLUSH_PIECES_MAX = 4096;
/* Bytes of a deleted file that are freed at a time. A GB took 0.6 s on ext4. */
constexpr int FILE_FREE_BYTES = 128 << 20;

/* ---- snapshot files and backups ---- */

/* Number of bytes of a snapshot or backup that are written or loaded at a time. */
constexpr unsigned DUMP_FILE_PIECE = 1 << 20;
/* Minimum bytes of the disk that snapshots and backups leave free for the log and the store, which
 * matter more. */
constexpr unsigned DUMP_FILE_RESERVE = 8 << 20;
/* Maximum size of a read that mapped_file.c copies from its mapping. For a larger read, the system
 * call costs little, and fetches all uncached pages with one disk request. */
constexpr size_t MAPPED_READ_MAX_BYTES = 2048;
/* Pages of a mapping that one system call looks up in the page cache. */
constexpr unsigned MAPPED_PAGES_CHECKED = 4096;

#endif

/* limits.h -- limits of operations on a whole data directory. Subdirectories have their own. */
#ifndef STORE_LIMITS_H
#define STORE_LIMITS_H

#include <stddef.h>

/* ---- the data directory ---- */

/* Maximum depth of the files in a data directory, as in recover-TIME/log/journal. */
constexpr unsigned DATADIR_DEPTH_MAX = 3;
/* Number of bytes that are read and written at a time when a file is copied. */
constexpr size_t DATADIR_COPY_BYTES = 64 << 10;
/* Maximum number of bytes that one write can overwrite atomically: a disk sector. */
constexpr size_t DATADIR_SECTOR_BYTES = 512;
/* Maximum size, in bytes, of the file that identifies the member and its cluster. */
constexpr unsigned DATADIR_IDENTITY_MAX = 4096;
/* Number of periodic checks (datadir_check_files), about 3 s in total, before a deleted lock file
 * is recreated. If "rm -r" is deleting the whole directory, the delay lets the member notice that
 * and stop. */
constexpr unsigned DATADIR_LOCK_DELAY_CHECKS = 12;

/* ---- scheduled backups on the disk of DATADIR ---- */

/* Backups leave free disk space for this many copies of the store. A snapshot needs two: it arrives
 * as a file, and is then loaded next to the old store. The space also protects the history, which
 * is trimmed if the free space is less than the history's size. */
constexpr unsigned BACKUP_STORE_COPIES = 2;
/* Backups also leave free disk space for the log and the history to grow to their configured sizes.
 * That space is at most the size of the disk divided by this number. */
constexpr unsigned BACKUP_GROWTH_DISK_PART = 4;

/* ---- raftd verify ---- */

/* Maximum number of read transactions in each LMDB database that raftd verify opens. */
constexpr unsigned VERIFY_READERS = 2;
/* Maximum number of errors that are listed for one file. More would not help an operator. */
constexpr unsigned VERIFY_ERRORS_MAX = 100;

#endif

/* limits.h -- limits of operations on a whole data directory. Subdirectories have their own. */
#ifndef STORE_LIMITS_H
#define STORE_LIMITS_H

/* ---- the data directory ---- */

/* Maximum depth of the files in a data directory, as in recover-TIME/log/journal. */
#define DATADIR_DEPTH_MAX 3
/* Number of bytes that are read and written at a time when a file is copied. */
#define DATADIR_COPY_BYTES (64u << 10)
/* Maximum number of bytes that one write can overwrite atomically: a disk sector. */
#define DATADIR_SECTOR_BYTES 512u
/* Maximum size, in bytes, of the file that identifies the member and its cluster. */
#define DATADIR_IDENTITY_MAX 4096u
/* Number of periodic checks (datadir_check_files), about 3 s in total, before a deleted lock file
 * is recreated. If "rm -r" is deleting the whole directory, the delay lets the member notice that
 * and stop. */
#define DATADIR_LOCK_DELAY_CHECKS 12u

/* ---- scheduled backups on the disk of DATADIR ---- */

/* Backups leave free disk space for this many copies of the store. A snapshot needs two: it arrives
 * as a file, and is then loaded next to the old store. The space also protects the history, which
 * is trimmed if the free space is less than the history's size. */
#define BACKUP_STORE_COPIES 2u
/* Backups also leave free disk space for the log and the history to grow to their configured sizes.
 * That space is at most the size of the disk divided by this number. */
#define BACKUP_GROWTH_DISK_PART 4u

/* ---- raftd verify ---- */

/* Maximum number of read transactions in each LMDB database that raftd verify opens. */
#define VERIFY_READERS 2u
/* Maximum number of errors that are listed for one file. More would not help an operator. */
#define VERIFY_ERRORS_MAX 100u

#endif

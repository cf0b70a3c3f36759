/* limits.h -- limits of operations on a whole data directory. Subdirectories have their own. */
#ifndef STORE_LIMITS_H
#define STORE_LIMITS_H

/* ---- the data directory ---- */

#define DATADIR_DEPTH_MAX    3           /* directory levels, as in recover-TIME/log/journal */
#define DATADIR_COPY_BYTES   (64u << 10) /* bytes of a file copied at a time */
#define DATADIR_SECTOR_BYTES 512u        /* bytes that can be overwritten atomically */
#define DATADIR_IDENTITY_MAX 4096u       /* bytes of the identity file */
/* Calls of datadir_check_files, about 3 s in total, before a deleted lock file is recreated. The
 * file may be the first that "rm -r" has deleted. In that case the member notices the loss of other
 * files and stops during this delay. */
#define DATADIR_LOCK_DELAY_CHECKS 12u

/* ---- scheduled backups on the disk of DATADIR ---- */

/* Backups leave free disk space for this many copies of the store. A snapshot needs two: it arrives
 * as a file, and is then loaded next to the old store. The space also protects the history, which
 * is trimmed if the free space is less than the history's size. */
#define BACKUP_STORE_COPIES 2u
/* Backups also leave space for the log and the history to grow to their configured sizes, but at
 * most 1/N of the disk. */
#define BACKUP_GROWTH_DISK_PART 4u

/* ---- raftd verify ---- */

#define VERIFY_READERS    2u   /* read transactions for each LMDB database that is opened */
#define VERIFY_ERRORS_MAX 100u /* errors listed per file; more would not help an operator */

#endif

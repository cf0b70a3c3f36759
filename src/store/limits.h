/* limits.h -- limits of operations on a whole data directory. Subdirectories have their own. */
#ifndef STORE_LIMITS_H
#define STORE_LIMITS_H

/* ---- the data directory ---- */

#define DATADIR_DEPTH_MAX    3           /* directory levels, as in recover-TIME/log/journal */
#define DATADIR_COPY_BYTES   (64u << 10) /* bytes of a file copied at a time */
#define DATADIR_SECTOR_BYTES 512u        /* bytes that can be overwritten atomically */
#define DATADIR_IDENTITY_MAX 4096u       /* bytes of the identity file */
/* Calls of datadir_check_files, about 3 s, before a deleted lock file is recreated. If the whole
 * directory is being emptied, the member has stopped by then. */
#define DATADIR_LOCK_DELAY_CHECKS 12u

/* ---- scheduled backups on the disk of DATADIR ---- */

/* Copies of the store for which backups leave space: a snapshot arrives as a file, and is loaded
 * next to the old store. The history is also trimmed unless as much space as it uses is free. */
#define BACKUP_STORE_COPIES 2u
/* Largest fraction (1/N) of the disk that backups leave for the log and the history to grow to
 * their configured sizes. */
#define BACKUP_GROWTH_DISK_PART 4u

/* ---- raftd verify ---- */

#define VERIFY_READERS    2u   /* readers per environment */
#define VERIFY_ERRORS_MAX 100u /* errors listed per file; more would not help an operator */

#endif

/* limits.h -- limits of the work on a whole data directory. Each folder below has its own. */
#ifndef STORE_LIMITS_H
#define STORE_LIMITS_H

/* ---- the data directory ---- */

#define DATADIR_DEPTH_MAX    3           /* levels of folders, as in recover-TIME/log/journal */
#define DATADIR_COPY_BYTES   (64u << 10) /* of a file, copied at once */
#define DATADIR_IDENTITY_MAX 4096u       /* bytes of the file of the identity */

/* ---- scheduled backups on the disk of DATADIR ---- */

/* They leave space for so many copies of the store: a snapshot comes as a file, and is loaded
 * beside the old store. The history shrinks, too, unless as much as it takes is free. */
#define BACKUP_STORE_COPIES 2u
/* And for log and history to reach their options, up to this part of the disk. */
#define BACKUP_GROWTH_DISK_PART 4u

/* ---- raftd verify ---- */

#define VERIFY_READERS    2u   /* of an environment */
#define VERIFY_FAULTS_MAX 100u /* listed for one file: more would tell an operator nothing */

#endif

/* limits.h -- limits of the work on a whole data directory. Each folder below has its own. */
#ifndef STORE_LIMITS_H
#define STORE_LIMITS_H

/* ---- the data directory ---- */

#define DATADIR_DEPTH_MAX    3           /* levels of folders, as in recover-TIME/log/journal */
#define DATADIR_COPY_BYTES   (64u << 10) /* of a file, copied at once */
#define DATADIR_IDENTITY_MAX 4096u       /* bytes of the file of the identity */

/* ---- raftd verify ---- */

#define VERIFY_READERS    2u   /* of an environment */
#define VERIFY_FAULTS_MAX 100u /* listed for one file: more would tell an operator nothing */

#endif

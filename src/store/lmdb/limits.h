/* limits.h -- limits and tuning of an LMDB environment: one data file with its tables (env.h). */
#ifndef STORE_LMDB_LIMITS_H
#define STORE_LMDB_LIMITS_H

/* ---- an environment ---- */

/* Bytes of a key: the maximum of LMDB 0.9. */
#define ENV_KEY_MAX 511u
/* Tables per environment. */
#define ENV_TABLES_MAX 16
/* Numbers per record of env_numbers_put. */
#define ENV_NUMBERS_MAX 4
/* Reader slots in addition to env.readers, for tools such as mdb_stat. */
#define ENV_RESERVED_READERS 8u
/* Free disk space that a new environment requires. */
#define ENV_DISK_START_BYTES (256u << 10)
/* Mapped files that guard.c watches. */
#define GUARDS_MAX 8

/* ---- growing the file, and trimming it (releasing its free pages to the file system) ---- */

/* The file is extended with zeros before LMDB needs the space. If LMDB itself extended the file,
 * each flush would have to wait for the file system's journal. Each extension is 1/ENV_AHEAD_PART
 * of the file's size, as a multiple of ENV_AHEAD_MIN bytes, and at most ENV_AHEAD_MAX bytes. */
#define ENV_AHEAD_MIN  (64u << 10)
#define ENV_AHEAD_MAX  (1u << 20)
#define ENV_AHEAD_PART 8

_Static_assert(ENV_AHEAD_MAX >= ENV_AHEAD_MIN && ENV_AHEAD_MAX % ENV_AHEAD_MIN == 0, "the file grows in whole steps");

#define ENV_TRIM_MIN_BYTES (1u << 20) /* smallest amount worth trimming */
/* Time limit for one call that trims the file, because the writer has other work. */
#define ENV_TRIM_MS 20u
/* Bytes by which a file may exceed its size limit before it is trimmed. Some excess is normal: LMDB
 * copies each page that it changes, and can reuse the original only later. */
#define ENV_TRIM_SLACK_BYTES (32u << 20)

/* ---- dirty pages in memory (env_spill.c) ---- */

/* Memory for the dirty pages of a transaction, excluding multi-page values. Beyond this limit they
 * are written out before the commit, whereas LMDB itself would hold 512 MB. With typical writes,
 * the applier commits before the limit is reached. */
#define ENV_DIRTY_BYTES_MAX (16u << 20)
/* Memory for multi-page values. They need their own limit, because LMDB counts each as one page. */
#define ENV_LONG_BYTES_MAX (8u << 20)
/* Changes between checks of these two limits. Each change may dirty one page on each level of the
 * B-tree. */
#define ENV_SPILL_CHECK_CHANGES 64u

/* ---- splitting a page that LMDB cannot split (env_split.c). raftd inserts temporary rows, the
 * "filler", so that the page splits elsewhere. Each "trial" tests one position and size of the
 * filler ---- */

#define SPLIT_FILLER_BYTES_MAX (16u << 20) /* bytes of the filler's pages */
#define SPLIT_TRIALS_MAX       65536u      /* trials per change */
/* After this many trials, the filler may lie twice as far from the changed key. Its size limit
 * doubles half as often. */
#define SPLIT_TRIALS_A_SCALE 4u
/* Times that a transaction is repeated because a page split has failed during its commit. */
#define SPLIT_COMMIT_TRIES_MAX 3u

/* Largest value that is read from a corrupt file (env_salvage.h). No log entry is that large, so a
 * larger size must be corrupt, and no memory is allocated for it. */
#define ENV_SALVAGE_VALUE_MAX_BYTES (128u << 20)

#endif

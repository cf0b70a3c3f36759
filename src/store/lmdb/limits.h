/* limits.h -- limits and tuning of an LMDB environment. */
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

/* ---- growing and trimming the file ---- */

/* Step by which the file is zero-filled ahead of LMDB: 1/N of its size, within these byte limits,
 * in multiples of the minimum. Appending would make each flush wait for the file system's
 * journal. */
#define ENV_AHEAD_MIN  (64u << 10)
#define ENV_AHEAD_MAX  (1u << 20)
#define ENV_AHEAD_PART 8

_Static_assert(ENV_AHEAD_MAX >= ENV_AHEAD_MIN && ENV_AHEAD_MAX % ENV_AHEAD_MIN == 0, "the file grows in whole steps");

#define ENV_TRIM_MIN_BYTES (1u << 20) /* smallest amount worth trimming */
/* Time limit per call, because the writer has other work. */
#define ENV_TRIM_MS 20u
/* Bytes by which a file may exceed its size limit before it is trimmed, because moved pages stay
 * free for a while. */
#define ENV_TRIM_SLACK_BYTES (32u << 20)

/* ---- dirty pages in memory (env_spill.c) ---- */

/* Memory for single dirty pages. LMDB would hold 512 MB; the applier commits typical writes
 * earlier. */
#define ENV_DIRTY_BYTES_MAX (16u << 20)
/* Memory for multi-page values, each of which LMDB counts as one page. */
#define ENV_LONG_BYTES_MAX (8u << 20)
/* Changes between checks of these limits. Each change may add a path of pages. */
#define ENV_SPILL_CHECK_CHANGES 64u

/* ---- splitting a page that LMDB cannot split (env_split.c) ---- */

#define SPLIT_FILLER_BYTES_MAX (16u << 20) /* size of the filler's pages */
#define SPLIT_TRIALS_MAX       65536u      /* trials per change */
#define SPLIT_TRIALS_A_SCALE   4u          /* trials until the filler's reach and size double */
#define SPLIT_COMMIT_TRIES_MAX 3u          /* attempts of a commit that fails in the same way */

/* Largest value in a salvage. A larger size is treated as corrupt, and is not allocated. No entry
 * is that large. */
#define ENV_SALVAGE_VALUE_MAX_BYTES (128u << 20)

#endif

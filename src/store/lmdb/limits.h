/* limits.h -- limits and tunings of an environment of LMDB. */
#ifndef STORE_LMDB_LIMITS_H
#define STORE_LMDB_LIMITS_H

/* ---- an environment ---- */

/* bytes of a key: LMDB 0.9 takes no more */
#define ENV_KEY_MAX 511u
/* of one environment */
#define ENV_TABLES_MAX 16
/* in a record of env_numbers_put */
#define ENV_NUMBERS_MAX 4
/* slots beyond env.readers, for mdb_stat etc. */
#define ENV_RESERVED_READERS 8u
/* that must be free for a new environment */
#define ENV_DISK_START_BYTES (256u << 10)
/* mapped files that guard.c watches */
#define GUARDS_MAX 8

/* ---- growing and trimming the file ---- */

/* The file stays ahead of LMDB, filled with zeros: appending makes each flush wait for the file
 * system's journal. It grows by this part, within these bytes, and in multiples of the least. */
#define ENV_AHEAD_MIN  (64u << 10)
#define ENV_AHEAD_MAX  (1u << 20)
#define ENV_AHEAD_PART 8

_Static_assert(ENV_AHEAD_MAX >= ENV_AHEAD_MIN && ENV_AHEAD_MAX % ENV_AHEAD_MIN == 0, "the file grows in whole steps");

#define ENV_TRIM_MIN_BYTES   (1u << 20)  /* less is not worth the work */
#define ENV_TRIM_MS          20u         /* at once, because the writer has other work */
#define ENV_TRIM_SLACK_BYTES (32u << 20) /* past the limit: moved pages are free for a while */

/* ---- changed pages in memory (env_spill.c) ---- */

/* Of single pages. LMDB would hold 512 MB; the applier commits usual writes earlier. */
#define ENV_DIRTY_BYTES_MAX (16u << 20)
/* Of values of several pages, which LMDB counts as one each. */
#define ENV_LONG_BYTES_MAX (8u << 20)
/* Between two looks at these; each change may add a path of pages. */
#define ENV_SPILL_LOOK_CHANGES 64u

/* ---- splitting a page that LMDB cannot split (env_split.c) ---- */

#define SPLIT_FILLER_BYTES_MAX (16u << 20) /* of the filler's pages */
#define SPLIT_TRIALS_MAX       65536u      /* for one change */
#define SPLIT_TRIALS_A_SCALE   4u          /* then the filler may be twice as far and large */
#define SPLIT_COMMIT_TRIES_MAX 3u          /* of a commit that fails in the same way */

#endif

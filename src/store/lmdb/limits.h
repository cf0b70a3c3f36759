/* limits.h -- limits and tuning of an LMDB environment: one data file with its tables (env.h). */
#ifndef STORE_LMDB_LIMITS_H
#define STORE_LMDB_LIMITS_H

/* ---- an environment ---- */

/* Maximum size of an LMDB key, in bytes. This is the limit of LMDB 0.9. */
#define ENV_KEY_MAX 511u
/* Maximum number of tables in an environment. */
#define ENV_TABLES_MAX 16
/* Maximum number of integers that env_numbers_put can store in one record. */
#define ENV_NUMBERS_MAX 7
/* Number of read transactions that LMDB allows beyond those that raftd needs, so that tools such as
 * mdb_stat can read the file. */
#define ENV_RESERVED_READERS 8u
/* Minimum free disk space for creating an environment, in bytes. */
#define ENV_DISK_START_BYTES (256u << 10)
/* Maximum number of memory-mapped files for which guard.c turns a crash on a corrupt page into an
 * error message. */
#define GUARDS_MAX 8

/* ---- growing the file, and trimming it (releasing its free pages to the file system) ---- */

/* Minimum size of one extension of the file, in bytes. Every extension is a multiple of this size.
 * raftd extends the file with zeros before LMDB needs the space. If LMDB itself extended the file,
 * each flush would have to wait for the file system's journal. */
#define ENV_AHEAD_MIN (64u << 10)
/* Maximum size of one extension of the file, in bytes. */
#define ENV_AHEAD_MAX (1u << 20)
/* The size of an extension is the used size of the file divided by this number, but at least
 * ENV_AHEAD_MIN and at most ENV_AHEAD_MAX. */
#define ENV_AHEAD_PART 8

static_assert(ENV_AHEAD_MAX >= ENV_AHEAD_MIN && ENV_AHEAD_MAX % ENV_AHEAD_MIN == 0, "the file grows in whole steps");

/* Minimum amount of disk space that is worth releasing, in bytes. */
#define ENV_TRIM_MIN_BYTES (1u << 20)
/* Maximum duration of one call that trims the file, in milliseconds. The limit is needed because
 * trimming runs in the writing thread. */
#define ENV_TRIM_MS 20u
/* Bytes by which a file may exceed its size limit before it is trimmed. Some excess is normal: LMDB
 * copies each page that it changes, and can reuse the original only later. */
#define ENV_TRIM_SLACK_BYTES (32u << 20)

/* ---- dirty pages in memory (env_spill.c) ---- */

/* Maximum bytes of dirty pages that a transaction keeps in memory, excluding multi-page values.
 * Beyond this limit the pages are written out before the commit, whereas LMDB itself would hold 512
 * MB. With typical writes, the applier commits before the limit is reached. */
#define ENV_DIRTY_BYTES_MAX (16u << 20)
/* Maximum bytes of multi-page values that a transaction keeps in memory. Such values need their own
 * limit, because LMDB counts each as one page. */
#define ENV_LONG_BYTES_MAX (8u << 20)
/* Number of puts and deletes between two checks of ENV_DIRTY_BYTES_MAX and ENV_LONG_BYTES_MAX. Each
 * put or delete may dirty one page on each level of the B-tree. */
#define ENV_SPILL_CHECK_CHANGES 64u

/* ---- pages that LMDB fails to split (env_split.c) ---- */

/* When LMDB fails to split a page, raftd inserts temporary rows (the "filler"), so that the page
 * splits elsewhere. This is the maximum size of the filler's pages, in bytes. */
#define SPLIT_FILLER_BYTES_MAX (16u << 20)
/* Maximum number of trials for one put or delete whose page split fails. Each trial tests one
 * position and one size of the temporary rows. */
#define SPLIT_TRIALS_MAX 65536u
/* Number of trials after which raftd widens its search for temporary rows that make the split
 * succeed. Each widening doubles the maximum distance between those rows and the changed key. Every
 * second widening also doubles their maximum size. */
#define SPLIT_TRIALS_A_SCALE 4u
/* Maximum number of times that a transaction is repeated because a page split has failed during its
 * commit. */
#define SPLIT_COMMIT_TRIES_MAX 3u

/* Maximum size, in bytes, of a value that is read from a corrupt file (env_salvage.h). No log entry
 * is that large, so a larger size must be corrupt, and no memory is allocated for it. */
#define ENV_SALVAGE_VALUE_MAX_BYTES (128u << 20)

/* A memory map leaves address space free for the heap and the stacks: at least the map's size
 * divided by this number. A map that would leave less is made smaller (env_open.c). */
#define ENV_MAP_SPARE_PART 16

#endif

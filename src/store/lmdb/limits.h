/* limits.h -- limits and tuning of an LMDB environment: one data file with its tables (env.h). */
#ifndef STORE_LMDB_LIMITS_H
#define STORE_LMDB_LIMITS_H

#include <stddef.h>
#include <stdint.h>

/* ---- an environment ---- */

/* Maximum size of an LMDB key, in bytes. This is the limit of LMDB 0.9. */
constexpr unsigned ENV_KEY_MAX = 511;
/* Maximum number of tables in an environment. */
constexpr unsigned ENV_TABLES_MAX = 16;
/* Maximum number of integers that env_numbers_put can store in one record. */
constexpr unsigned ENV_NUMBERS_MAX = 7;
/* Number of read transactions that LMDB allows beyond the environment's readers: one that holds
 * back free pages, and others so that tools such as mdb_stat can read the file. */
constexpr unsigned ENV_RESERVED_READERS = 8;
/* Minimum free disk space for creating an environment, in bytes. */
constexpr unsigned ENV_DISK_START_BYTES = 256 << 10;
/* Maximum number of memory-mapped files for which guard.c turns a crash on a corrupt page into an
 * error message. */
constexpr unsigned GUARDS_MAX = 8;

/* ---- growing the file, and trimming it (releasing its free pages to the file system) ---- */

/* Minimum size of one extension of the file, in bytes. Every extension is a multiple of this size.
 * raftd extends the file with zeros before LMDB needs the space. If LMDB itself extended the file,
 * each flush would have to wait for the file system's journal. */
constexpr unsigned ENV_AHEAD_MIN = 64 << 10;
/* Maximum size of one extension of the file, in bytes. */
constexpr unsigned ENV_AHEAD_MAX = 1 << 20;
/* The size of an extension is the used size of the file divided by this number, but at least
 * ENV_AHEAD_MIN and at most ENV_AHEAD_MAX. */
constexpr unsigned ENV_AHEAD_PART = 8;
/* Growth in one commit, in bytes, from which the file is extended without zeros. */
constexpr unsigned ENV_AHEAD_FAST_BYTES = ENV_AHEAD_MAX / 4;

static_assert(ENV_AHEAD_MAX >= ENV_AHEAD_MIN && ENV_AHEAD_MAX % ENV_AHEAD_MIN == 0, "the file grows in whole steps");

/* Minimum amount of disk space that is worth releasing, in bytes. */
constexpr size_t ENV_TRIM_MIN_BYTES = 1 << 20;
/* Maximum duration of one call that trims the file, in milliseconds. The limit is needed because
 * trimming runs in the writing thread. */
constexpr uint64_t ENV_TRIM_MS = 20;
/* Bytes by which a file may exceed its size limit before it is trimmed. Some excess is normal: LMDB
 * copies each page that it changes, and can reuse the original only later. */
constexpr size_t ENV_TRIM_SLACK_BYTES = 32 << 20;

/* ---- reusing free pages in order (env_reuse.c) ---- */

/* Minimum size of a batch of free pages. A smaller one is not worth a commit of its own. */
constexpr size_t ENV_HELD_MIN_BYTES = 16 << 20;
/* Maximum number of commits in a batch. It limits the time for sorting to about 0.2 s. */
constexpr unsigned ENV_HELD_COMMITS_MAX = 2048;
/* Number of values that make LMDB sort its free pages. With fewer, it often finds their runs before
 * it has read the whole list. */
constexpr unsigned ENV_SORT_RUNS = 16;
/* Maximum size of such a value. The values are allocated, but their memory is not touched. */
constexpr size_t ENV_SORT_RUN_MAX = 8 << 20;
/* Number of pages by which such a value is shorter than its run. The transaction's other pages may
 * come from the same run, and the file must not grow. */
constexpr unsigned ENV_SORT_MARGIN_PAGES = 4;

/* ---- dirty pages in memory (env_spill.c) ---- */

/* Maximum bytes of dirty pages that a transaction keeps in memory, excluding multi-page values.
 * Beyond this limit the pages are written out before the commit, whereas LMDB itself would hold 512
 * MB. With typical writes, the applier commits before the limit is reached. */
constexpr size_t ENV_DIRTY_BYTES_MAX = 16 << 20;
/* Maximum bytes of multi-page values that a transaction keeps in memory. Such values need their own
 * limit, because LMDB counts each as one page. */
constexpr size_t ENV_LONG_BYTES_MAX = 8 << 20;
/* Number of puts and deletes between two checks of ENV_DIRTY_BYTES_MAX and ENV_LONG_BYTES_MAX. Each
 * put or delete may dirty one page on each level of the B-tree. */
constexpr unsigned ENV_SPILL_CHECK_CHANGES = 64;

/* ---- pages that LMDB fails to split (env_split.c) ---- */

/* When LMDB fails to split a page, raftd inserts temporary rows (the "filler"), so that the page
 * splits elsewhere. This is the maximum size of the filler's pages, in bytes. */
constexpr size_t SPLIT_FILLER_BYTES_MAX = 16 << 20;
/* Maximum number of trials for one put or delete whose page split fails. Each trial tests one
 * position and one size of the temporary rows. */
constexpr unsigned SPLIT_TRIALS_MAX = 65536;
/* Number of trials after which raftd widens its search for temporary rows that make the split
 * succeed. Each widening doubles the maximum distance between those rows and the changed key. Every
 * second widening also doubles their maximum size. */
constexpr unsigned SPLIT_TRIALS_A_SCALE = 4;
/* Maximum number of times that a transaction is repeated because a page split has failed during its
 * commit. */
constexpr unsigned SPLIT_COMMIT_TRIES_MAX = 3;

/* Maximum size, in bytes, of a value that is read from a corrupt file (env_salvage.h). No log entry
 * is that large, so a larger size must be corrupt, and no memory is allocated for it. */
constexpr size_t ENV_SALVAGE_VALUE_MAX_BYTES = 128 << 20;

/* A memory map leaves address space free for the heap and the stacks: at least the map's size
 * divided by this number. A map that would leave less is made smaller (env_open.c). */
constexpr unsigned ENV_MAP_SPARE_PART = 16;

#endif

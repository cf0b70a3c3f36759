/* limits.h -- limits and tuning of the key-value store and its history.
 *
 * The numbers with which an entry encodes its bounds are part of the format, and are defined with
 * their code. */
#ifndef STORE_KV_LIMITS_H
#define STORE_KV_LIMITS_H

#include <stdint.h>

#include "wire/limits.h"

/* ---- size and readers ---- */

/* Minimum size limit of the store, in bytes. A lower limit is raised to it. */
#define KV_SIZE_MIN (1u << 20)
/* Bounds, in bytes, of the reserve that writes cannot use: a sixteenth of the size limit. */
#define KV_RESERVE_MIN (512u << 10)
#define KV_RESERVE_MAX (64u << 20)
/* Address space of the store: a multiple of the size limit, plus a number of bytes. A long value
 * needs adjacent pages and LMDB never moves pages, so a half-empty store could otherwise reject a
 * committed entry. */
#define KV_ADDRESS_FACTOR 16u
#define KV_ADDRESS_MORE   ((uint64_t)256 << 30)
/* Readers for raftd itself: positions, statistics and tasks. */
#define KV_OWN_READERS 7u
/* Largest store, in bytes of used pages, whose pages are checked at startup. A larger store is left
 * to the scrubber, so that the startup time does not grow with the store. */
#define KV_STARTUP_CHECK_BYTES (64u << 20)
/* Bytes of the file per step of the scrubber's page check. Steps are short, because LMDB cannot
 * reuse pages that are freed during one. Each step rereads all branch pages, so a large file gets
 * larger steps instead of more. */
#define KV_PAGE_STEP_BYTES (16u << 20)
#define KV_PAGE_STEPS_MAX  256u
/* Bytes of the reason for a quarantine. */
#define KV_REASON_MAX 200

_Static_assert(KV_RESERVE_MIN < KV_SIZE_MIN, "the smallest store has space beside its reserve");

/* ---- disk space ---- */

/* The pages that a write needs in addition to those of its value: a tree path, with splits. */
#define KV_SET_PAGES 8u
/* Bytes for entries in flight, for deletes, and for extending files ahead. */
#define KV_DISK_RESERVE (4u << 20)
/* Free space below which every write checks the disk, and the check interval above it. */
#define KV_DISK_NEAR_BYTES (256u << 20)
#define KV_DISK_POLL_MS    100u
/* Fraction (1/N) of the remaining space above which a transaction is committed early. */
#define KV_EARLY_PART 16u

_Static_assert(KV_DISK_RESERVE < KV_DISK_NEAR_BYTES, "every set checks the disk before the reserve is reached");

/* Free pages, as 1/N of the pages in use, above which pages are always released. Otherwise
 * overwrites of mixed sizes would slowly grow the file. */
#define KV_FREE_PART 2u
/* Bytes that a commit must free to trigger further commits that release pages, and the number of
 * these commits that may release nothing. */
#define KV_RETURN_MIN_BYTES (64u << 10)
#define KV_RETURN_TRIES     10u

/* ---- commits ---- */

/* Freed bytes at which a transaction is followed by an empty transaction. */
#define KV_EMPTY_COMMIT_MIN (16u << 20)
/* Sleep after each step of a dump, as a multiple of the step's duration, and the longest sleep. */
#define KV_DUMP_REST_FACTOR 2u
#define KV_DUMP_REST_MS     200u

_Static_assert(KV_DUMP_REST_MS < 1000, "it is given as tv_nsec");

/* ---- changes that are not published yet ---- */

/* Memory for the changes of the open transaction and all changes decided in the meantime. */
#define KV_RECENT_BYTES_MAX (6u << 20)
/* Keys per entry in kv_recent.h. More would keep readers waiting for the lock. */
#define KV_RECENT_ENTRY_KEYS_MAX 1024u
/* Hash buckets in kv_recent.h: as many as the small items that fit in its memory. */
#define KV_RECENT_BUCKETS 16384u
/* Initial capacity of a change list for each entry, so that the list of small writes is not copied
 * as it grows. changes_finish frees the unused part. */
#define KV_CHANGE_RESERVED_BYTES 512u
/* Leading part of a change list that previous records may use, so that the rest remains for the
 * changes themselves. */
#ifndef KV_PREVIOUS_BYTES_MAX /* the simulator's values are small */
#define KV_PREVIOUS_BYTES_MAX (CHANGES_BYTES_MAX / 4)
/* ---- salvage ---- */

/* Records that are held in memory, and then written to the new store in one transaction. */
#define KV_SALVAGE_BATCH_BYTES (8u << 20)

#endif

/* ---- writing the history ---- */

/* Memory for new rows, which are written to the tables together (see kv_rows.c). */
#define KV_ROWS_HELD_BYTES_MAX (1u << 20)
/* Rows and pieces below the compact revision that a commit deletes, in addition to twice the number
 * that its transaction added. This takes about 10 ms. */
#define KV_TRIM_ROWS   16384u
#define KV_TRIM_PIECES 2048u
/* Keys whose other rows an undo looks up at a time. Their notes take 8 MB, and an undo has at most
 * three such tables. */
#define KV_LOOKUP_KEYS_MAX (384u << 10)

/* ---- reading past revisions ---- */

/* Memory for the keys that have changed since the revision being read (kv_past.h). The first scan
 * uses little, since most readers want only a page. */
#define KV_PAST_FIRST_WALK_BYTES (512u << 10)
#define KV_PAST_LATER_WALK_BYTES (16u << 20)
/* Memory for changed keys, and the buffer size, that a range cursor keeps between parts. */
#define KV_PAST_SMALL_BYTES       (2u << 20)
#define KV_PAST_BUFFER_KEPT_BYTES (64u << 10)

/* Bookmarks in total. Each paginated list in progress needs two. */
#define KV_BOOKMARKS_MAX 256u
/* Memory for the cursors of all range bookmarks. History bookmarks may use as much again. */
#define KV_BOOKMARKS_BYTES_MAX (3 * KV_PAST_SMALL_BYTES)
/* Fewest keys whose count gets a bookmark. Smaller ranges are counted too quickly to need it. */
#define KV_BOOKMARK_KEYS_MIN 256u

/* Windows in which a replay reads rows: first size, growth factor, and maximum rows and key bytes.
 * The first window is small, since many readers want only a few changes. */
#define KV_REPLAY_FIRST_ROWS 128u
#define KV_REPLAY_GROWTH     16u
#define KV_REPLAY_ROWS_MAX   32768u
#define KV_REPLAY_KEY_BYTES  (2u << 20)

_Static_assert(KV_REPLAY_FIRST_ROWS <= KV_REPLAY_ROWS_MAX, "the windows of a replay grow");

/* ---- read costs for a budget, as the bytes that could be verified in the same time ---- */

#define KV_FIND_WORK 512u /* finding a record */
#define KV_KEY_WORK  64u  /* stepping to the next key, without its value */
#define KV_ROW_WORK  128u /* reading a history row */

/* Work limit for estimating a command's cost, which the event loop may do: a million adjacent keys,
 * or an eighth as many scattered keys. The worst case is assumed for further keys. */
#define KV_COST_WORK_MAX (64u << 20)
/* Keys per transaction whose copied pages the disk reserve covers. */
#define KV_COST_FEW_KEYS 4u

/* Comparisons that count as one row. In a catch-up batch, ranges without a prefix of their own are
 * compared with each key. */
#define KV_COMPARISONS_A_ROW 8u

/* ---- history searches ---- */

/* Longest clock error that counts as transient. To detect it, a search by time scans at most this
 * period of changes. */
#define KV_CLOCK_TRANSIENT_MS 600000u
/* Changes sampled to find the writer that filled the history. A prime, so that the sampling does
 * not coincide with a writer's rhythm. */
#define KV_TOP_WRITER_SAMPLES 101u

#endif

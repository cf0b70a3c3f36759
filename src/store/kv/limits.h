/* limits.h -- limits and tuning of the key-value store and its history.
 *
 * Limits that affect how an entry is encoded are part of the format, and are not defined here but
 * next to the code that encodes them. */
#ifndef STORE_KV_LIMITS_H
#define STORE_KV_LIMITS_H

#include <stdint.h>

#include "wire/limits.h"

/* ---- size and readers ---- */

/* Minimum size limit of the store, in bytes. A lower limit is raised to it. */
#define KV_SIZE_MIN (1u << 20)
/* A sixteenth of the size limit is a reserve, which writes of keys cannot use. These are the
 * reserve's minimum and maximum, in bytes. */
#define KV_RESERVE_MIN (512u << 10)
#define KV_RESERVE_MAX (64u << 20)
/* The store's memory map has KV_ADDRESS_FACTOR times its size limit, plus KV_ADDRESS_MORE bytes. A
 * long value needs adjacent pages, and LMDB never moves pages. With a smaller map, even a
 * half-empty store might have no run of free pages for the value of a committed entry. */
#define KV_ADDRESS_FACTOR 16u
#define KV_ADDRESS_MORE   ((uint64_t)256 << 30)
/* Read transactions reserved for raftd's own use: its tasks, statistics and kv_store_position. */
#define KV_OWN_READERS 7u
/* Largest store, in bytes of used pages, whose pages are checked at startup. A larger store is
 * checked only by the scrubber (a background task), so that the startup time does not grow with the
 * store. */
#define KV_STARTUP_CHECK_BYTES (64u << 20)
/* The scrubber checks the file's pages in steps of KV_PAGE_STEP_BYTES. Steps are short, because
 * LMDB cannot reuse pages that are freed during a step. Each step rereads all branch pages, so a
 * large file gets larger steps instead of more than KV_PAGE_STEPS_MAX steps. */
#define KV_PAGE_STEP_BYTES (16u << 20)
#define KV_PAGE_STEPS_MAX  256u
/* Bytes of the reason for a quarantine. */
#define KV_REASON_MAX 200

_Static_assert(KV_RESERVE_MIN < KV_SIZE_MIN, "the smallest store has space beside its reserve");

/* ---- disk space ---- */

/* Pages that a write needs in addition to the pages of its value: the pages on the path from the
 * root of the B-tree to the key, and new pages if those have to be split. */
#define KV_SET_PAGES 8u
/* Bytes of the disk that new writes cannot use. They are kept for entries that are proposed but not
 * yet applied, for deletes, and for extending files in advance. */
#define KV_DISK_RESERVE (4u << 20)
/* With less than KV_DISK_NEAR_BYTES of free disk space, every write measures the free space. With
 * more, it is measured at most every KV_DISK_POLL_MS. */
#define KV_DISK_NEAR_BYTES (256u << 20)
#define KV_DISK_POLL_MS    100u
/* The open transaction is committed early if it takes more than 1/N of the remaining space. */
#define KV_EARLY_PART 16u

_Static_assert(KV_DISK_RESERVE < KV_DISK_NEAR_BYTES, "every set checks the disk before the reserve is reached");

/* If the free pages exceed 1/N of the pages in use, they are released to the file system even if
 * the disk has space. Otherwise overwrites with values of mixed sizes would slowly grow the
 * file. */
#define KV_FREE_PART 2u
/* Pages can be released to the file system only some commits after they were freed. So when a
 * commit frees at least KV_RETURN_MIN_BYTES, the store keeps committing, even without entries. It
 * gives up after KV_RETURN_TRIES commits that have released nothing. */
#define KV_RETURN_MIN_BYTES (64u << 10)
#define KV_RETURN_TRIES     10u

/* ---- commits ---- */

/* A commit that frees more than this many bytes is followed by an empty commit, which makes the
 * freed pages reusable without waiting for the next entry. */
#define KV_EMPTY_COMMIT_MIN (16u << 20)
/* Sleep after each step of a dump, as a multiple of the step's duration, and the longest sleep. */
#define KV_DUMP_REST_FACTOR 2u
#define KV_DUMP_REST_MS     200u

_Static_assert(KV_DUMP_REST_MS < 1000, "it is given as tv_nsec");

/* ---- changes that are not published yet ---- */

/* Memory for the table of unpublished changes (kv_recent.h). It holds the changes of the open
 * transaction, and those that kv_store_decide has computed in advance. */
#define KV_RECENT_BYTES_MAX (6u << 20)
/* Most keys that one entry may add to that table. Adding more would keep readers waiting for the
 * table's lock. */
#define KV_RECENT_ENTRY_KEYS_MAX 1024u
/* Hash buckets of that table: one for each change, if its memory is filled with small changes. */
#define KV_RECENT_BUCKETS 16384u
/* Initial capacity of a change list for each entry, so that the list of small writes is not copied
 * as it grows. changes_finish frees the unused part. */
#define KV_CHANGE_RESERVED_BYTES 512u
/* A change list includes the record that a change has replaced only while the list stays within
 * this many bytes. The rest of the list is left for the changes themselves. */
#ifndef KV_PREVIOUS_BYTES_MAX /* the simulator's values are small */
#define KV_PREVIOUS_BYTES_MAX (CHANGES_BYTES_MAX / 4)
#endif
/* ---- salvage: copying the intact records of a corrupt store (kv_salvage.h) ---- */

/* Bytes of records that are held in memory, and then written to the new store in one
 * transaction. */
#define KV_SALVAGE_BATCH_BYTES (8u << 20)

/* ---- writing the history ---- */

/* Memory for new rows, which are written to the tables together (see kv_rows.c). */
#define KV_ROWS_HELD_BYTES_MAX (1u << 20)
/* Limits on the compacted history that one commit deletes: rows, and page-sized pieces of the old
 * records (kv_rows.c). A commit deletes this many, plus twice as many as its transaction added.
 * This takes about 10 ms. */
#define KV_TRIM_ROWS   16384u
#define KV_TRIM_PIECES 2048u
/* Keys for which an undo searches the history in one scan (struct kv_lookup). The table for these
 * keys takes 8 MB, and an undo has at most three such tables. */
#define KV_LOOKUP_KEYS_MAX (384u << 10)

/* ---- reading past revisions ---- */

/* A read of a past revision scans the history for the keys that have changed since (kv_past.h).
 * These are the limits on the memory for those keys, in the first scan and in later scans. The
 * first scan uses little, since most readers want only one page of a listing. */
#define KV_PAST_FIRST_WALK_BYTES (512u << 10)
#define KV_PAST_LATER_WALK_BYTES (16u << 20)
/* Memory that such a read keeps while it is paused between two parts of a range: for the changed
 * keys, and for its record buffer. */
#define KV_PAST_SMALL_BYTES       (2u << 20)
#define KV_PAST_BUFFER_KEPT_BYTES (64u << 10)

/* Bookmarks (kv_bookmarks.h) in total. Each paginated listing in progress needs two. */
#define KV_BOOKMARKS_MAX 256u
/* Memory for the cursors of all range bookmarks. History bookmarks may use as much again. */
#define KV_BOOKMARKS_BYTES_MAX (3 * KV_PAST_SMALL_BYTES)
/* Fewest keys whose count gets a bookmark. Smaller ranges are counted too quickly to need it. */
#define KV_BOOKMARK_KEYS_MIN 256u

/* A struct kv_replay reads history rows in batches. The first batch has KV_REPLAY_FIRST_ROWS rows,
 * which is few, since many readers want only a few changes. Each further batch is KV_REPLAY_GROWTH
 * times as large, up to the limits on its rows and on the bytes of its keys. */
#define KV_REPLAY_FIRST_ROWS 128u
#define KV_REPLAY_GROWTH     16u
#define KV_REPLAY_ROWS_MAX   32768u
#define KV_REPLAY_KEY_BYTES  (2u << 20)

_Static_assert(KV_REPLAY_FIRST_ROWS <= KV_REPLAY_ROWS_MAX, "the windows of a replay grow");

/* ---- the work that a read charges to its budget (base/budget.h). One unit is the time that it
 * takes to verify one byte ---- */

#define KV_FIND_WORK 512u /* finding a record */
#define KV_KEY_WORK  64u  /* stepping to the next key, without its value */
#define KV_ROW_WORK  128u /* reading a history row */

/* Work limit for looking up a command's keys to estimate its disk space (kv_cost.h), which the
 * event loop may do. It suffices for a million adjacent keys, or an eighth as many scattered keys.
 * The worst case is assumed for further keys. */
#define KV_COST_WORK_MAX (64u << 20)
/* A transaction that changes at most this many keys needs no such estimate, because KV_DISK_RESERVE
 * covers the pages that it copies. */
#define KV_COST_FEW_KEYS 4u

/* A scan for lagging watches (kv_catch_up.h) finds the watches of a key by their prefixes. It then
 * compares the key with the ranges of those watches. The scan ends early once it has made this many
 * comparisons times its rows_max. */
#define KV_COMPARISONS_A_ROW 8u

/* ---- history searches ---- */

/* Longest clock error that counts as transient. To detect such an error, a search by time scans the
 * changes of at most this period. */
#define KV_CLOCK_TRANSIENT_MS 600000u
/* Changes that are sampled to find the user or client that filled the history. The number is prime,
 * so that the samples do not fall in step with a client that writes periodically. */
#define KV_TOP_WRITER_SAMPLES 101u

#endif

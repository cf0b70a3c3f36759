/* limits.h -- limits and tunings of the store of keys and of its history.
 *
 * The figures by which an entry names its bounds belong to the format, and stand with their
 * code. */
#ifndef STORE_KV_LIMITS_H
#define STORE_KV_LIMITS_H

#include <stdint.h>

#include "wire/limits.h"

/* ---- size and readers ---- */

/* Bytes: a lower limit for the store is raised to this. */
#define KV_SIZE_MIN (1u << 20)
/* A sixteenth of the limit, within these bytes, is a reserve that sets do not get. */
#define KV_RESERVE_MIN (512u << 10)
#define KV_RESERVE_MAX (64u << 20)
/* The address space is so many times the limit, and so many bytes more. A long value needs adjacent
 * pages and LMDB moves none, so a half empty store could refuse a committed entry. */
#define KV_ADDRESS_FACTOR 16u
#define KV_ADDRESS_MORE   ((uint64_t)256 << 30)
/* For raftd itself: positions, statistics, tasks. */
#define KV_OWN_READERS 7u
/* Bytes of the reason for a quarantine. */
#define KV_REASON_MAX 200

_Static_assert(KV_RESERVE_MIN < KV_SIZE_MIN, "the smallest store has space beside its reserve");

/* ---- space on the disk ---- */

/* Of a set, besides the pages of its value: a path of the tree, split. */
#define KV_SET_PAGES 8u
/* Bytes for entries in flight, for deletes, and for extending files ahead. */
#define KV_DISK_RESERVE (4u << 20)
/* With less free space every set checks it again; otherwise it is checked so often. */
#define KV_DISK_NEAR_BYTES (256u << 20)
#define KV_DISK_LOOK_MS    100u
/* Of the space left: a larger transaction is committed early. */
#define KV_EARLY_PART 16u

_Static_assert(KV_DISK_RESERVE < KV_DISK_NEAR_BYTES, "every set checks the disk before the reserve is reached");

/* Of the pages in use: more free ones are always returned. Under overwrites of mixed sizes the file
 * would creep up. */
#define KV_FREE_PART 2u
/* A commit must free so much for further ones to follow, of which so many may return nothing. */
#define KV_RETURN_MIN_BYTES (64u << 10)
#define KV_RETURN_TRIES     10u

/* ---- commits ---- */

/* A transaction that frees so many bytes is followed by an empty one. */
#define KV_EMPTY_COMMIT_MIN (16u << 20)
/* Bytes of a long flush that count as progress: even a slow disk writes them in a few seconds. */
#define KV_LONG_FLUSH_PIECE (16u << 20)
/* A dump rests after each step, so many times as long as that took, but no longer than this. */
#define KV_DUMP_REST_FACTOR 2u
#define KV_DUMP_REST_MS     200u

_Static_assert(KV_DUMP_REST_MS < 1000, "it is given as tv_nsec");

/* ---- changes that are not published yet ---- */

/* Of the open transaction, and all that is decided meanwhile. */
#define KV_RECENT_BYTES_MAX (6u << 20)
/* Of one entry: more would keep readers from the lock. */
#define KV_RECENT_ENTRY_KEYS_MAX 1024u
/* As many as small items fit. */
#define KV_RECENT_BUCKETS 16384u
/* Previous records take the first part of a list of changes at most, so that the rest is left for
 * the changes themselves. */
#ifndef KV_PREVIOUS_BYTES_MAX /* the simulator's values are small */
#define KV_PREVIOUS_BYTES_MAX (CHANGES_BYTES_MAX / 4)
#endif

/* ---- writing the history ---- */

/* Of new rows in memory, which go to the tables together (kv_rows.c says why). */
#define KV_ROWS_HELD_BYTES_MAX (1u << 20)
/* A commit deletes so many rows and pieces below the floor, and twice what its transaction has
 * added. That takes some 10 ms. */
#define KV_TRIM_ROWS   16384u
#define KV_TRIM_PIECES 2048u
/* An undo looks for the other rows of so many keys at a time. Their notes take 8 MB, and it has
 * three such tables at most. */
#define KV_INQUIRY_KEYS_MAX (384u << 10)

/* ---- reading the past ---- */

/* Memory for former keys. The first walk takes little, since most readers want only a page. */
#define KV_PAST_FIRST_WALK_BYTES (512u << 10)
#define KV_PAST_LATER_WALK_BYTES (16u << 20)
/* A cursor of a range in parts keeps so much of former keys, and so large a buffer. */
#define KV_PAST_SMALL_BYTES       (2u << 20)
#define KV_PAST_BUFFER_KEPT_BYTES (64u << 10)

/* Each list that is being read in pages needs two. */
#define KV_BOOKMARKS_MAX 256u
/* Of the cursors of all bookmarks of ranges; those of the history may take as much again. */
#define KV_BOOKMARKS_BYTES_MAX (3 * KV_PAST_SMALL_BYTES)
/* Fewer keys are counted so fast that a bookmark would be in the way. */
#define KV_BOOKMARK_KEYS_MIN 256u

/* A replay reads rows in windows, which grow by a factor up to these rows and bytes of keys. The
 * first is small, since many readers want only a few changes. */
#define KV_REPLAY_FIRST_ROWS 128u
#define KV_REPLAY_GROWTH     16u
#define KV_REPLAY_ROWS_MAX   32768u
#define KV_REPLAY_KEY_BYTES  (2u << 20)

_Static_assert(KV_REPLAY_FIRST_ROWS <= KV_REPLAY_ROWS_MAX, "the windows of a replay grow");

/* ---- the cost of reading, for a budget: a step takes as long as checking so many bytes ---- */

#define KV_FIND_WORK 512u /* finding a record */
#define KV_KEY_WORK  64u  /* the next key alone */
#define KV_ROW_WORK  128u /* a row of the history */

/* For the cost of one command, which the event loop may ask for: a million adjacent keys, or an
 * eighth as many scattered ones. Further keys count with their worst case. */
#define KV_COST_WORK_MAX (64u << 20)
/* The disk's reserve covers the pages that a transaction copies for so many keys. */
#define KV_COST_FEW_KEYS 4u

/* In a catch-up batch, ranges that have no prefix of their own are compared with each key. So many
 * comparisons count as one row. */
#define KV_COMPARISONS_A_ROW 8u

/* ---- searches of the history ---- */

/* A clock that is back within this time was wrong for a moment. A search for a time walks over the
 * changes of so long at most, to find out. */
#define KV_CLOCK_MOMENT_MS 600000u
/* Changes that are read to tell who has filled the history. A prime, so that the distance between
 * them does not follow the rhythm of a writer. */
#define KV_TOP_WRITER_SAMPLES 101u

#endif

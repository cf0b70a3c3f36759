/* limits.h -- limits and tuning of the key-value store and its history.
 *
 * Limits that affect how an entry is encoded are part of the format, and are not defined here but
 * next to the code that encodes them. */
#ifndef STORE_KV_LIMITS_H
#define STORE_KV_LIMITS_H

#include <stddef.h>
#include <stdint.h>

#include "wire/limits.h"

/* ---- size and readers ---- */

/* Lowest allowed value of the store's size limit (-max-db-size), in bytes. A lower value is raised
 * to this one. */
constexpr size_t KV_SIZE_MIN = 1 << 20;
/* Minimum size of the reserve for deletes, in bytes. The reserve is a sixteenth of the store's size
 * limit, and commands that set keys cannot use it. */
constexpr unsigned KV_RESERVE_MIN = 512 << 10;
/* Maximum size of the reserve for deletes, in bytes. */
constexpr unsigned KV_RESERVE_MAX = 64 << 20;
/* Size of the store's memory map, as a multiple of the store's size limit. A long value needs
 * adjacent pages, and LMDB never moves pages. With a smaller map, even a half-empty store might
 * have no run of free pages for the value of a committed entry. */
constexpr unsigned KV_ADDRESS_FACTOR = 16;
/* Bytes of address space that are added to the memory map, after applying KV_ADDRESS_FACTOR. */
constexpr uint64_t KV_ADDRESS_MORE = (uint64_t)256 << 30;
/* The map takes at most the free address space divided by this, so that a replacement fits too. */
constexpr unsigned KV_ADDRESS_PART = 2;
/* The size limit for a command that does not know the member's. It exceeds any -max-db-size, and
 * reserves only the address space that is available. */
constexpr uint64_t KV_NO_QUOTA = (uint64_t)32 << 40;
/* Number of read transactions that are reserved for raftd's own use: its tasks, statistics and
 * kv_store_position. */
constexpr unsigned KV_OWN_READERS = 7;
/* Largest store, in bytes of used pages, whose pages are checked at startup. A larger store is
 * checked only by the scrubber (a background task), so that the startup time does not grow with the
 * store. */
constexpr size_t KV_STARTUP_CHECK_BYTES = 64 << 20;
/* Bytes of the file whose pages the scrubber checks in one read transaction. The transactions are
 * short, because LMDB cannot reuse pages that are freed while a read transaction is open. */
constexpr size_t KV_PAGE_STEP_BYTES = 16 << 20;
/* Maximum number of read transactions in which the scrubber checks the whole file. Each rereads all
 * branch pages, so a large file gets longer transactions instead of more. */
constexpr unsigned KV_PAGE_STEPS_MAX = 256;
/* Maximum size, in bytes, of the text that explains why a store is quarantined (must not be
 * read). */
constexpr unsigned KV_REASON_MAX = 200;

static_assert(KV_RESERVE_MIN < KV_SIZE_MIN, "the smallest store has space beside its reserve");

/* ---- disk space ---- */

/* Number of pages that a write is assumed to need in addition to the pages of its value: the pages
 * on the path from the root of the B-tree to the key, and new pages if those have to be split. */
constexpr unsigned KV_SET_PAGES = 8;
/* Bytes of the disk that new writes cannot use. They are kept for entries that are proposed but not
 * yet applied, for deletes, and for extending files in advance. */
constexpr unsigned KV_DISK_RESERVE = 4 << 20;
/* Free disk space, in bytes, below which every write measures the free space again. */
constexpr size_t KV_DISK_NEAR_BYTES = 256 << 20;
/* Minimum interval between two measurements of the free disk space, in milliseconds, while more
 * than KV_DISK_NEAR_BYTES are free. */
constexpr uint64_t KV_DISK_POLL_MS = 100;
/* Divisor that limits the size of the open transaction. The transaction is committed early if it
 * takes more than (remaining space / KV_EARLY_PART). */
constexpr unsigned KV_EARLY_PART = 16;

static_assert(KV_DISK_RESERVE < KV_DISK_NEAR_BYTES, "every set checks the disk before the reserve is reached");

/* Divisor that limits the free pages in the file. If they exceed (pages in use / KV_FREE_PART),
 * they are released to the file system even if the disk has space. Otherwise overwrites with values
 * of mixed sizes would slowly grow the file. */
constexpr unsigned KV_FREE_PART = 2;
/* Bytes that a commit must free to trigger extra, empty commits. These are needed because a freed
 * page can be released to the file system only a few commits later. */
constexpr size_t KV_RETURN_MIN_BYTES = 64 << 10;
/* Number of extra commits (KV_RETURN_MIN_BYTES) that may fail to release any page before the store
 * stops making them. */
constexpr unsigned KV_RETURN_TRIES = 10;

/* ---- commits ---- */

/* A commit that frees more than this many bytes is followed by an empty commit, which makes the
 * freed pages reusable without waiting for the next entry. */
constexpr unsigned KV_EMPTY_COMMIT_MIN = 16 << 20;
/* Ratio of sleeping time to writing time for a snapshot or backup. The writing thread sleeps after
 * each piece, to leave the disk to the log. */
constexpr unsigned KV_DUMP_PAUSE_FACTOR = 2;
/* Maximum duration of one sleep between two pieces of a snapshot or backup, in milliseconds. */
constexpr uint64_t KV_DUMP_PAUSE_MS = 200;
/* Pieces after the applier's last step for which the writer still sleeps: about a second. */
constexpr unsigned KV_DUMP_PAUSE_PIECES = 64;
/* Pieces of a snapshot that are loaded between two syncs. One sync after 7 GB took 2 s. */
constexpr unsigned KV_LOAD_SYNC_PIECES = 256;

static_assert(KV_DUMP_PAUSE_MS < 1000, "it is given as tv_nsec");

/* ---- the update queue, and its merge into the table of keys (queue/queue.h) ---- */

/* The unit in which the history and the queue are stored: a page, including LMDB's header. It is
 * part of the store's format. */
constexpr unsigned KV_PIECE_PAGE = 4096;
/* Maximum number of such units in one LMDB value, which the disk writes with one request. */
constexpr unsigned KV_PIECE_PAGES_MAX = 16;
/* Records weigh their size, but at least this many bytes each. That limits the queue to under a
 * million records. */
constexpr unsigned KV_QUEUE_RECORD_WEIGHT = 560;
/* Maximum total weight of the queue's records. A longer queue would put more updates into each
 * page, but startup has to read all of it. */
constexpr unsigned KV_QUEUE_MAX = 512 << 20;
/* The queue takes at most 1/KV_QUEUE_SPACE_PART of the unused quota, and of the free space in
 * the file and on the disk, beyond KV_DISK_NEAR_BYTES. */
constexpr unsigned KV_QUEUE_SPACE_PART = 4;
/* Maximum weight of the queue as a multiple of the store's size. A longer queue would consist
 * mostly of obsolete records. */
constexpr unsigned KV_QUEUE_STORE_FACTOR = 4;
/* The free pages that are held back so that the merge can write adjacent ones (lmdb/env_reuse.c),
 * as a multiple of the queue's length. That is about as much as one sweep frees. */
constexpr unsigned KV_QUEUE_HELD_FACTOR = 2;
/* Number of changes to adjacent keys after which the rest of their run goes directly to the table
 * (queue/adjacency.h). A shorter run would not pay for the pages that lead to its leaf. */
constexpr unsigned KV_ADJACENT_CHANGES = 16;
/* Number of such runs that a transaction can follow at the same time, at best. */
constexpr unsigned KV_ADJACENT_RUNS = 512;
/* Number of adjacent queued deletions that are merged at once, so that no scan skips more. */
constexpr unsigned KV_QUEUE_DELETED_RUN = 32;
/* Number of obsolete index items that a cursor steps over before it searches for the end of their
 * run. A search costs as much as several steps. */
constexpr unsigned KV_QUEUE_OBSOLETE_STEPS = 4;
/* A full disk rewrites the queued creations if that frees 1/KV_QUEUE_WASTE_PART of their size. */
constexpr unsigned KV_QUEUE_WASTE_PART = 16;
/* Bytes of items at which a leaf of the index splits. Each change copies one leaf. */
constexpr size_t KV_QUEUE_LEAF_BYTES = 768;
/* The index abbreviates a key to no fewer bytes than this (queue/queue_items.h). Shorter keys are
 * found without reading a record. */
constexpr size_t KV_QUEUE_ABBREVIATION_MIN = 96;
/* Bytes that an abbreviation has beyond those that it shares with a neighbour, so that few later
 * keys make it ambiguous. */
constexpr size_t KV_QUEUE_ABBREVIATION_MARGIN = 16;
/* Size of the index, in bytes, at which the queue weighs KV_QUEUE_MAX whatever its length. */
constexpr unsigned KV_QUEUE_INDEX_MAX = 40 << 20;
/* Size of old versions of the index above which the queue pauses, until long reads have ended. */
constexpr uint64_t KV_QUEUE_VERSIONS_MAX = 64 << 20;

static_assert(KV_QUEUE_INDEX_MAX < KV_QUEUE_VERSIONS_MAX, "one long read does not pause the queue");
static_assert(1 + KV_QUEUE_HELD_FACTOR < KV_QUEUE_SPACE_PART, "the queue and the held pages fit in kv_spare_space");
static_assert(LARGE_VALUE_BYTES + 2 * RECORD_KEY_MAX < (KV_PIECE_PAGES_MAX - 1) * KV_PIECE_PAGE,
              "a piece of the queue holds the largest record");

/* The weight that is merged for each write if the queue is full, in percent of the write's weight.
 * The share is proportional to the queue's length. */
constexpr unsigned KV_MERGE_FULL_PERCENT = 120;
/* Size of a slice in memory, and the weight that a commit without entries merges, in bytes. */
constexpr unsigned KV_MERGE_SLICE = 256 << 10;
/* Minimum weight that a commit with entries merges. Smaller merges would fragment the file while
 * the load is light, and larger ones would make some commits much slower than others. */
constexpr unsigned KV_MERGE_COMMIT_MIN = 64 << 10;
/* Direct writes add to the merge's debt too, so that the queue also empties under a load that does
 * not use it. But a commit counts at most this weight of them, or a large deletion would have to
 * wait for the merge of the whole queue. */
constexpr unsigned KV_MERGE_DIRECT_MAX = 1 << 20;
/* The length, in percent of the limit, above which the queue is crowded. A steady load levels off
 * below it. */
constexpr unsigned KV_MERGE_CROWDED_PERCENT = 90;
/* In a crowded queue, each write also merges a multiple of its weight. That multiple rises from 0
 * to this number as the queue fills, so that all of the queue is merged before it overflows. */
constexpr unsigned KV_MERGE_CROWDED_FACTOR = 32;
/* The pages that one transaction writes for the merge take at most about 1/KV_MERGE_DISK_PART of
 * the free disk space. */
constexpr unsigned KV_MERGE_DISK_PART = 64;
/* Number of commits for whose merges admission keeps space free. A merge frees about as much as it
 * writes, but LMDB reuses those pages only two commits later. */
constexpr unsigned KV_MERGE_RESERVED_COMMITS = 8;
/* Maximum size of the unchanged records between two updates that are rewritten with them. */
constexpr size_t KV_MERGE_UNCHANGED_BYTES = 16 << 10;
/* Number of consecutive keys without an update after which a sweep ends. */
constexpr unsigned KV_MERGE_SEARCH_KEYS = 256;
/* Maximum weight of the obsolete records that a commit drops, as a multiple of the weight that it
 * writes or merges. */
constexpr unsigned KV_MERGE_DROPPED_FACTOR = 2;

static_assert(100 * 100 / KV_MERGE_FULL_PERCENT < KV_MERGE_CROWDED_PERCENT, "a steady load does not crowd the queue");
static_assert((100 - KV_MERGE_CROWDED_PERCENT) * KV_MERGE_CROWDED_FACTOR / 2 > 100,
              "a crowded queue is merged before it is full");

/* ---- changes that are not published yet ---- */

/* Maximum memory, in bytes, for the table of unpublished changes (kv_recent.h). The table holds the
 * changes of the open transaction, and those that kv_store_decide has computed in advance. */
constexpr size_t KV_RECENT_BYTES_MAX = 6 << 20;
/* Maximum number of keys that one entry may add to the table of unpublished changes. Adding more
 * would keep readers waiting for the table's lock. */
constexpr unsigned KV_RECENT_ENTRY_KEYS_MAX = 1024;
/* Number of levels of the skip list in the table of unpublished changes. Each level has a quarter
 * of the items of the level below it, so this suffices for a table full of the smallest changes. */
constexpr unsigned KV_RECENT_LEVELS = 8;
/* Maximum size of the unpublished changes that one read copies (kv_overlay.h), in bytes. That is
 * about 1800 deletions or 60 objects of 4 KB. A read whose keys have more changes waits for a
 * commit, which empties the table for the reads that follow. */
constexpr size_t KV_OVERLAY_BYTES_MAX = 256 << 10;
/* Bytes that a new change list reserves for each entry of its batch. With small writes, the list
 * then needs no reallocation. The unused part is freed when the list is complete. */
constexpr size_t KV_CHANGE_RESERVED_BYTES = 512;
/* Size of a change list, in bytes, beyond which further changes omit the key's previous record. The
 * rest of the list's capacity is left for the changes themselves. */
#ifndef KV_PREVIOUS_BYTES_MAX /* the simulator's values are small */
#define KV_PREVIOUS_BYTES_MAX (CHANGES_BYTES_MAX / 4)
#endif
/* ---- salvage: copying the intact records of a corrupt store (kv_salvage.h) ---- */

/* Maximum bytes of records that are held in memory, and then written to the new store in one
 * transaction. */
constexpr size_t KV_SALVAGE_BATCH_BYTES = 8 << 20;

/* ---- writing the history ---- */

/* Maximum bytes of new history rows that are buffered in memory, and then written to LMDB together.
 * Each row is one change of a key (kv_rows.c). */
constexpr size_t KV_ROWS_HELD_BYTES_MAX = 1 << 20;
/* Maximum number of compacted history rows that one commit deletes, in addition to two for each row
 * that its transaction has added. The deletion takes about 10 ms. */
constexpr unsigned KV_TRIM_ROWS = 16384;
/* Maximum number of compacted pieces that one commit deletes, in addition to two for each piece
 * that it has added. A piece is one page of the old records that the history stores (kv_rows.c). */
constexpr unsigned KV_TRIM_PIECES = 2048;
/* Maximum number of large values that one commit frees, in addition to two for each value that it
 * has retired (kv_values.h). Each may copy a page, and KV_DISK_RESERVE must cover that. */
constexpr unsigned KV_TRIM_VALUES = 128;
/* Maximum number of keys for which an undo searches the history in one scan (struct kv_lookup). The
 * table for these keys takes 8 MB, and an undo has at most three such tables. */
constexpr unsigned KV_LOOKUP_KEYS_MAX = 384 << 10;

/* ---- reading past revisions ---- */

/* A read of a past revision scans the history for the keys that have changed since (kv_past.h).
 * This is the maximum memory for those keys in the first scan, in bytes. It is small, since most
 * readers want only one page of a listing. */
constexpr size_t KV_PAST_FIRST_WALK_BYTES = 512 << 10;
/* Maximum memory, in bytes, for the changed keys in the second and later history scans of a read of
 * a past revision. */
constexpr size_t KV_PAST_LATER_WALK_BYTES = 16 << 20;
/* Maximum memory, in bytes, that a read of a past revision keeps for changed keys while it is
 * paused, for example between two pages of a listing. */
constexpr size_t KV_PAST_SMALL_BYTES = 2 << 20;
/* Maximum size, in bytes, of the record buffer that a paused read of a past revision keeps. */
constexpr size_t KV_PAST_BUFFER_KEPT_BYTES = 64 << 10;

/* The search for a key's next change (kv_next_change.c) scans this many rows in each turn. A key
 * that changes at least that often is found by the scan alone. */
#ifndef KV_CHANGE_SCAN_ROWS /* the simulator has few keys */
#define KV_CHANGE_SCAN_ROWS 256u
#endif
/* Work of the key's chain in each turn, in rows. The search thus takes at most about twice as long
 * as the scan alone, even if the chain is much longer than expected. */
constexpr unsigned KV_CHANGE_CHAIN_ROWS = 256;
/* Time that the step to another revision takes, as a number of adjacent rows. Most of it is due to
 * cache misses. */
constexpr unsigned KV_CHANGE_SEEK_ROWS = 16;

/* Maximum number of bookmarks. A bookmark is a key count or a cursor that a paginated read caches
 * for its next page (kv_bookmarks.h). Each paginated listing in progress needs two. */
constexpr unsigned KV_BOOKMARKS_MAX = 256;
/* Maximum memory, in bytes, for the cached cursors of all key listings. The cached cursors of
 * history listings may use as much again. */
constexpr size_t KV_BOOKMARKS_BYTES_MAX = 3 * KV_PAST_SMALL_BYTES;
/* Minimum number of keys in a range for its count to be cached as a bookmark. A smaller range is
 * quickly counted again. */
constexpr unsigned KV_BOOKMARK_KEYS_MIN = 256;

/* A cursor over past changes (struct kv_replay) reads history rows in batches. This is the number
 * of rows in its first batch. It is small, since many readers want only a few changes. */
constexpr unsigned KV_REPLAY_FIRST_ROWS = 128;
/* Factor by which each further batch of history rows is larger than the previous one. */
constexpr unsigned KV_REPLAY_GROWTH = 16;
/* Maximum number of history rows in one batch. */
constexpr unsigned KV_REPLAY_ROWS_MAX = 32768;
/* Maximum total size of the keys in one batch of history rows, in bytes. */
constexpr size_t KV_REPLAY_KEY_BYTES = 2 << 20;

static_assert(KV_REPLAY_FIRST_ROWS <= KV_REPLAY_ROWS_MAX, "the windows of a replay grow");

/* ---- the cost of each operation, for limiting the work of a read (base/budget.h). One unit of
 * work is the time that it takes to verify one byte ---- */

constexpr unsigned KV_FIND_WORK = 512; /* finding a record */
constexpr unsigned KV_KEY_WORK = 64;   /* stepping to the next key, without its value */
constexpr unsigned KV_ROW_WORK = 128;  /* reading a history row */

/* Maximum units of work for looking up a command's keys to estimate the disk space that the command
 * needs (kv_cost.h). The event loop may do these lookups. The limit suffices for a million adjacent
 * keys, or an eighth as many scattered keys. The worst case is assumed for further keys. */
constexpr unsigned KV_COST_WORK_MAX = 64 << 20;
/* Maximum number of changed keys in a small transaction. The disk space of a small transaction is
 * estimated without looking up its keys, because KV_DISK_RESERVE covers the pages that it
 * copies. */
constexpr unsigned KV_COST_FEW_KEYS = 4;

/* Limit on the key comparisons in a scan of the history for lagging watches (kv_catch_up.h). The
 * scan compares each changed key with the ranges of the watches whose prefixes match. It ends early
 * after KV_COMPARISONS_A_ROW * catch_up_batch.rows_max comparisons. */
constexpr unsigned KV_COMPARISONS_A_ROW = 8;

/* ---- history searches ---- */

/* Number of changes that are sampled to find the user or client that filled the history. The number
 * is prime, so that the samples do not fall in step with a client that writes periodically. */
constexpr unsigned KV_TOP_WRITER_SAMPLES = 101;

#endif

/* limits.h -- limits and tuning of reading and writing etcd's files. */
#ifndef ETCD_FILES_LIMITS_H
#define ETCD_FILES_LIMITS_H

#include <stddef.h>

#include "wire/limits.h"

/* ---- reading the file ---- */

/* Number of bytes of an etcd file or a temporary file that are read or written at a time. */
constexpr size_t IMPORT_PIECE_BYTES = 256 << 10;
/* Maximum number of levels in a B+tree of etcd's database. No valid file has more, because each
 * branch page has at least two children. */
constexpr unsigned BBOLT_DEPTH_MAX = 40;
/* Unused bytes that may follow the pages of a snapshot that arrives as a stream. etcd extends its
 * file by 16 MiB at a time, so some are normal. A stream is refused if it is longer than twice the
 * pages in use plus this allowance. */
constexpr size_t IMPORT_UNUSED_BYTES = 32 << 20;
/* Number of bytes of a snapshot that are copied from a stream to a temporary file at a time. */
constexpr size_t IMPORT_COPY_BYTES = 1 << 20;

/* ---- writing the file ---- */

/* Limit on the unused space in a B+tree leaf of an exported snapshot. In every leaf but the last,
 * at most 1/BBOLT_WASTE_PART of the leaf is unused. */
constexpr unsigned BBOLT_WASTE_PART = 8;

/* ---- etcd's data directory ---- */

/* Maximum number of members that etcd's cluster may have had at any time since its last Raft
 * snapshot. A directory with more is refused. */
constexpr unsigned ETCD_DIR_MEMBERS_MAX = 256;
/* Maximum nesting depth of the transactions in an entry of etcd's WAL. Deeper nesting is refused,
 * to bound the stack. etcd's default --max-txn-ops allows no deeper nesting either. */
constexpr unsigned REDO_TXN_DEPTH_MAX = 128;
/* Minimum TTL, in seconds, of a lease that is granted in etcd's WAL. etcd raises shorter TTLs to
 * this value, with its default election timeout. */
constexpr int REDO_TTL_MIN_S = 2;

/* Disk space that an import expects a current key to need, as a multiple of its size in etcd: up to
 * twice that size in the store, and once more in a snapshot for another member. */
constexpr unsigned IMPORT_KEY_SPACE_FACTOR = 3;
/* The imported history takes at most 1/IMPORT_HISTORY_SPACE_PART of the disk space that the current
 * keys leave free. It is part of a snapshot too. Older revisions are not imported. */
constexpr unsigned IMPORT_HISTORY_SPACE_PART = 4;
/* Bytes that a change takes in the history's temporary file. That file is limited to about the same
 * part of the free disk space. */
constexpr size_t IMPORT_HISTORY_SORTED_BYTES = 100;

/* ---- sorting ---- */

/* Maximum bytes of key-value pairs that are sorted in memory at a time. Each such sorted batch (a
 * "run") is written to a temporary file. */
constexpr size_t SORTER_MEMORY_BYTES = 4 << 20;
/* Maximum size of one pair to be sorted, in bytes: a key and its value. */
constexpr unsigned SORTER_PAIR_MAX = 8 << 10;
/* Number of bytes of a sorted run that are written or read at a time. */
constexpr size_t SORTER_PIECE_BYTES = 12 << 10;
/* Maximum number of sorted runs that are merged at a time. */
constexpr unsigned SORTER_MERGED_MAX = 64;

static_assert(RECORD_KEY_MAX < SORTER_PAIR_MAX, "the longest key can be sorted");
static_assert(SORTER_PAIR_MAX < SORTER_MEMORY_BYTES, "the memory for sorting holds the largest pair");

#endif

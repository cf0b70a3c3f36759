/* limits.h -- limits and tuning of reading and writing etcd's files. */
#ifndef ETCD_FILES_LIMITS_H
#define ETCD_FILES_LIMITS_H

#include "wire/limits.h"

/* ---- reading the file ---- */

#define IMPORT_PIECE_BYTES (256u << 10) /* bytes read or written at a time */
#define BBOLT_DEPTH_MAX    40u          /* tree levels; a branch has at least two children */
/* Bytes that may follow the pages of a snapshot in a stream: etcd extends its file by 16 MiB at a
 * time. A much longer stream is refused. */
#define IMPORT_UNUSED_BYTES (32u << 20)
#define IMPORT_COPY_BYTES   (1u << 20) /* bytes of a stream that are copied to a file at a time */

/* ---- writing the file ---- */

/* At most this fraction of a leaf stays unused, except in the last leaf. */
#define BBOLT_WASTE_PART 8u

/* ---- etcd's data directory ---- */

#define ETCD_DIR_MEMBERS_MAX 256u /* members at any time since the snapshot; more are refused */
/* Levels of nested transactions in a WAL entry, which bounds the stack; more are refused. etcd's
 * default --max-txn-ops allows no more. */
#define REDO_TXN_DEPTH_MAX 128u
#define REDO_TTL_MIN_S     2 /* etcd's minimum lease TTL with its default election timeout */

/* ---- sorting ---- */

#define SORTER_MEMORY_BYTES (4u << 20)  /* bytes of pairs that are sorted in memory */
#define SORTER_PAIR_MAX     (8u << 10)  /* bytes of a key and its value */
#define SORTER_PIECE_BYTES  (12u << 10) /* bytes of a run written or read at a time */
#define SORTER_MERGED_MAX   64u         /* runs merged at a time */

_Static_assert(RECORD_KEY_MAX < SORTER_PAIR_MAX, "the longest key can be sorted");
_Static_assert(SORTER_PAIR_MAX < SORTER_MEMORY_BYTES, "the memory for sorting holds the largest pair");

#endif

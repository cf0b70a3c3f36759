/* limits.h -- limits and tunings of the import of etcd's snapshots. */
#ifndef STORE_IMPORT_LIMITS_H
#define STORE_IMPORT_LIMITS_H

#include "wire/limits.h"

/* ---- reading the file ---- */

#define IMPORT_PIECE_BYTES (256u << 10) /* read at once for the checksum */
#define BBOLT_DEPTH_MAX    40u          /* levels of a tree; a branch has two children at least */

/* ---- sorting ---- */

#define SORTER_PAIR_MAX    (8u << 10)  /* bytes of a key and its value */
#define SORTER_PIECE_BYTES (12u << 10) /* of a run, written or read at once */
#define SORTER_MERGED_MAX  64u         /* runs at once */

_Static_assert(RECORD_KEY_MAX < SORTER_PAIR_MAX, "the longest key can be sorted");

#endif

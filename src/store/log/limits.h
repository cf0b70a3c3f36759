/* limits.h -- limits and tuning of the log: its journal, its table and its compaction. */
#ifndef STORE_LOG_LIMITS_H
#define STORE_LOG_LIMITS_H

#include "raft/limits.h"

/* ---- the journal ---- */

/* These two sizes are part of the file format. A fuzzer, which reads the file thousands of times,
 * uses smaller sizes. */
#ifndef JOURNAL_HALF_SIZE
/* Bytes in each half of the file. One half at a time is moved to LMDB. */
#define JOURNAL_HALF_SIZE (1u << 20)
/* Bytes of entries in one record; a larger write takes several, or bypasses the journal. */
#define JOURNAL_RECORD_MAX (256u << 10)
#endif
/* Largest write, in bytes, that goes to the journal. A larger write bypasses the journal and goes
 * directly to LMDB, because writing its data twice would cost more than LMDB's extra flush. */
#define JOURNAL_WRITE_MAX (JOURNAL_HALF_SIZE / 2)
/* While disk space is ample, a write already bypasses the journal above JOURNAL_BYPASS_BYTES.
 * Directly after a bypass, the threshold is only JOURNAL_BYPASS_AGAIN_BYTES. That avoids
 * alternating between the two, because the journal must be moved to LMDB (a checkpoint) before each
 * bypass. With 64 concurrent updates of 4 KB, these thresholds save a seventh of the bytes written
 * and a quarter of the p99 latency. */
#define JOURNAL_BYPASS_BYTES       (192u << 10)
#define JOURNAL_BYPASS_AGAIN_BYTES (64u << 10)

_Static_assert(JOURNAL_RECORD_MAX <= JOURNAL_WRITE_MAX, "the largest record can go to the journal");

/* ---- deleting compacted entries ---- */

/* One write deletes at most this many entries, plus twice as many as it appends. That is few enough
 * to be fast, and enough to keep up. */
#define LOG_DELETED_MAX 1000u
/* Fewest entries that are deleted at once. Each separate deletion rewrites one page on each level
 * of LMDB's B-tree. */
#define LOG_DELETED_MIN 32u
/* Average entry size above which even a single entry is worth deleting, because those rewritten
 * pages are small in comparison. */
#define LOG_LARGE_ENTRY_BYTES (64u << 10)
/* Limits on the entries, and their bytes, whose deletion is recorded in the journal but has not
 * reached LMDB yet. Beyond these limits a checkpoint is made immediately, while it is still
 * fast. */
#define LOG_DEFERRED_MAX       16000u
#define LOG_DEFERRED_BYTES_MAX (8u << 20)

_Static_assert(LOG_DELETED_MIN <= LOG_DELETED_MAX, "a write may delete as many entries as are worth it");
_Static_assert(LOG_DELETED_MAX <= LOG_DEFERRED_MAX, "the deletions of a small write force no checkpoint");

/* ---- the table ---- */

/* Concurrent reader threads. A further reader gets ERR_NO_RESOURCES. */
#define LOG_READERS 32u
/* Bytes of free pages that an idle log does not release to the file system, unless they adjoin
 * other free pages. A full disk would gain little from them, and the next deletion of entries needs
 * pages whose disk blocks are allocated. */
#define LOG_IDLE_KEPT_BYTES (3u << 20)

_Static_assert(RAFT_MEMBERS_MAX + 2 <= LOG_READERS, "the senders, the applier and a snapshot transfer can all read");

#endif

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
/* Largest journalled write, in bytes. Larger writes go directly to LMDB, because writing them twice
 * costs more than the flushes. */
#define JOURNAL_WRITE_MAX (JOURNAL_HALF_SIZE / 2)
/* Lower limits for a journalled write, which apply while disk space is ample. The second applies
 * directly after a bypass, because each switch from the journal to LMDB costs a checkpoint. With 64
 * concurrent updates of 4 KB, they save a seventh of the bytes written and a quarter of the p99
 * latency. */
#define JOURNAL_BYPASS_BYTES       (192u << 10)
#define JOURNAL_BYPASS_AGAIN_BYTES (64u << 10)

_Static_assert(JOURNAL_RECORD_MAX <= JOURNAL_WRITE_MAX, "the largest record can go to the journal");

/* ---- deleting compacted entries ---- */

/* Entries that one write deletes, in addition to twice the number that it writes: few enough to be
 * fast, and enough to keep up. */
#define LOG_DELETED_MAX 1000u
/* Fewest entries worth deleting. Each separate deletion would dirty another path of pages. */
#define LOG_DELETED_MIN 32u
/* Entry size above which the cost of dirtying a path of pages is negligible. */
#define LOG_LARGE_ENTRY_BYTES (64u << 10)
/* Entries, and their bytes, that may be deleted in the journal but not yet in LMDB. Beyond these
 * limits a checkpoint is made immediately, while it is still fast. */
#define LOG_DEFERRED_MAX       16000u
#define LOG_DEFERRED_BYTES_MAX (8u << 20)

_Static_assert(LOG_DELETED_MIN <= LOG_DELETED_MAX, "a write may delete as many entries as are worth it");
_Static_assert(LOG_DELETED_MAX <= LOG_DEFERRED_MAX, "the deletions of a small write force no checkpoint");

/* ---- the table ---- */

/* Concurrent reader threads. A further reader gets ERR_NO_RESOURCES. */
#define LOG_READERS 32u
/* Free pages that an idle log keeps, unless they adjoin others. A full disk would gain little from
 * them, and the next deletion of entries needs pages with allocated blocks. */
#define LOG_IDLE_KEPT_BYTES (3u << 20)

_Static_assert(RAFT_MEMBERS_MAX + 2 <= LOG_READERS, "the senders, the applier and a snapshot transfer can all read");

#endif

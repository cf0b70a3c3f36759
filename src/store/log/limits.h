/* limits.h -- limits and tunings of the log: its journal, its table and its compaction. */
#ifndef STORE_LOG_LIMITS_H
#define STORE_LOG_LIMITS_H

#include "raft/limits.h"

/* ---- the journal ---- */

/* These two belong to the file's format. A fuzzer that reads it thousands of times has less. */
#ifndef JOURNAL_HALF_SIZE
/* Bytes of each half of the file; LMDB takes one over at a time. */
#define JOURNAL_HALF_SIZE (1u << 20)
/* Bytes of entries in one record; a larger write takes several, or bypasses the journal. */
#define JOURNAL_RECORD_MAX (256u << 10)
#endif
/* Writes of more bytes go to LMDB at once: writing them twice costs more than flushes. */
#define JOURNAL_WRITE_MAX (JOURNAL_HALF_SIZE / 2)

_Static_assert(JOURNAL_RECORD_MAX <= JOURNAL_WRITE_MAX, "the largest record can go to the journal");

/* ---- deleting compacted entries ---- */

/* One write deletes so many entries, plus twice the number that it writes: few enough to be fast,
 * and enough to keep up. */
#define LOG_DELETED_MAX 1000u
/* Fewer entries are not deleted: each single deletion would change another path of pages. */
#define LOG_DELETED_MIN 32u
/* For larger entries the path of pages does not matter. */
#define LOG_LARGE_ENTRY_BYTES (64u << 10)
/* So many entries, or bytes of them, may be deleted in the journal but not yet in LMDB. Beyond that
 * a checkpoint is made at once, while it is still fast. */
#define LOG_DEFERRED_MAX       16000u
#define LOG_DEFERRED_BYTES_MAX (8u << 20)

_Static_assert(LOG_DELETED_MIN <= LOG_DELETED_MAX, "a write may delete as many entries as are worth it");
_Static_assert(LOG_DELETED_MAX <= LOG_DEFERRED_MAX, "the deletions of a small write force no checkpoint");

/* ---- the table ---- */

/* Threads that read at a time; a further one gets ERR_NO_RESOURCES. */
#define LOG_READERS 32u
/* Free pages that an idle log keeps, unless they adjoin others. A disk without a byte would gain
 * little by them, and the next deletion of entries needs pages that have blocks. */
#define LOG_IDLE_KEPT_BYTES (3u << 20)

_Static_assert(RAFT_MEMBERS_MAX + 2 <= LOG_READERS, "the senders, the applier and a snapshot transfer can all read");

#endif

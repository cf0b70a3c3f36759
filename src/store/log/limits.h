/* limits.h -- limits and tuning of the Raft log on disk.
 *
 * Most writes go to the "journal", a small file with two halves (log_journal.h). A "checkpoint"
 * later moves them from the journal to the log's table in LMDB. */
#ifndef STORE_LOG_LIMITS_H
#define STORE_LOG_LIMITS_H

#include <stddef.h>
#include <stdint.h>

#include "raft/limits.h"

/* ---- the journal ---- */

/* The next two sizes are part of the file format. A fuzzer, which reads the file thousands of
 * times, uses smaller sizes. */
#ifndef JOURNAL_HALF_SIZE
/* Size of each half of the journal file, in bytes. One half at a time is moved to LMDB. */
#define JOURNAL_HALF_SIZE (1u << 20)
/* Maximum bytes of entries in one journal record. A larger write takes several records, or goes
 * directly to LMDB. */
#define JOURNAL_RECORD_MAX (256u << 10)
#endif
/* Largest write, in bytes, that goes to the journal. A larger write bypasses the journal and goes
 * directly to LMDB, because writing its data twice would cost more than LMDB's extra flush. */
constexpr unsigned JOURNAL_WRITE_MAX = JOURNAL_HALF_SIZE / 2;

static_assert(JOURNAL_RECORD_MAX <= JOURNAL_WRITE_MAX, "the largest record can go to the journal");

/* ---- deleting compacted entries ---- */

/* Maximum number of compacted entries that one write deletes, in addition to two for each entry
 * that it appends. That is few enough to be fast, and enough to keep up with the appends. */
constexpr unsigned LOG_DELETED_MAX = 1000;
/* Minimum number of entries that are deleted at once. Smaller deletions are postponed, because each
 * deletion rewrites one page on each level of LMDB's B-tree. */
constexpr unsigned LOG_DELETED_MIN = 32;
/* Average entry size, in bytes, above which LOG_DELETED_MIN does not apply. The B-tree pages that a
 * deletion rewrites are small compared with such an entry. */
constexpr size_t LOG_LARGE_ENTRY_BYTES = 64 << 10;
/* Maximum number of entries whose deletion is recorded in the journal but has not reached LMDB yet.
 * Exceeding this limit triggers a checkpoint immediately, because a larger backlog would make the
 * checkpoint slow. */
constexpr unsigned LOG_DEFERRED_MAX = 16000;
/* Maximum total size, in bytes, of the entries that count towards LOG_DEFERRED_MAX. */
constexpr size_t LOG_DEFERRED_BYTES_MAX = 8 << 20;

static_assert(LOG_DELETED_MIN <= LOG_DELETED_MAX, "a write may delete as many entries as are worth it");
static_assert(LOG_DELETED_MAX <= LOG_DEFERRED_MAX, "the deletions of a small write force no checkpoint");

/* ---- the table ---- */

/* Maximum size of a row with several entries, in bytes; a larger entry has a row of its own. With
 * LMDB's page header, a row fits into 64 KiB of adjacent pages. Smaller rows would waste more space
 * in their last pages and need more disk requests. Larger rows would make it slower to find one
 * entry. Readers accept rows of any size. */
constexpr size_t LOG_ROW_BYTES = (64u << 10) - 24;
/* Maximum number and size of the entries that are copied to a new file in one transaction. */
constexpr unsigned LOG_COPY_ENTRIES = 1024;
constexpr size_t LOG_COPY_BYTES = 4 << 20;
/* Maximum number of threads that read the log at the same time. A further reader gets
 * ERR_NO_RESOURCES. */
constexpr unsigned LOG_READERS = 32;
/* Bytes of free LMDB pages whose disk blocks an idle log keeps when it releases disk space. Even on
 * a full disk, the next deletion of entries must write some pages. The amount is approximate,
 * because a run of adjacent free pages is released as a whole. */
constexpr size_t LOG_IDLE_KEPT_BYTES = 3 << 20;

static_assert(RAFT_MEMBERS_MAX + 2 <= LOG_READERS, "the senders, the applier and a snapshot transfer can all read");

/* Maximum size of the log's LMDB file, in bytes. This only reserves address space; the disk is the
 * real limit. */
constexpr uint64_t LOG_MAX_SIZE = (uint64_t)256 << 30;
/* The log's map takes at most the free address space divided by this. The store needs the rest. */
constexpr unsigned LOG_ADDRESS_PART = 8;

#endif

/* commit_policy.h -- decides when the applier commits the store's open transaction.
 *
 * The log makes entries durable, and reads of keys see them without a commit. A commit writes
 * every changed page and flushes twice, so it is made only for a reason:
 *
 *     at once    A reader waits, or the transaction is full (memory, state/commit_pace.h).
 *     promptly   The transaction is not small, or background work needs it. The applier commits
 *                once it has been idle for COMMIT_IDLE_MS, and at the latest after COMMIT_MS.
 *     deferred   Otherwise the transaction stays open for COMMIT_DEFERRED_MS. At the times of a
 *                prompt commit, the applier only records its position (log_store_record_applied).
 *
 * Code that reads the published store without waiting for a particular entry must wait for the
 * index store.deferred. It then sees what it would see if all commits were prompt. */
#ifndef SERVER_TASKS_COMMIT_POLICY_H
#define SERVER_TASKS_COMMIT_POLICY_H

#include "raft/raft.h"

struct shared;

/* Estimates the bytes that entries change: for each a page and the copies of its values. */
uint64_t commit_size_of(uint64_t entries, uint64_t entry_bytes);
uint64_t commit_size(const struct shared *s); /* that estimate for the open transaction */
bool commit_is_full(const struct shared *s);
raft_time commit_due(const struct shared *s);
/* Returns when the applier records its position, unless a commit is due by then. */
raft_time commit_deferral_due(const struct shared *s);

#endif

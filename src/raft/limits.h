/* limits.h -- limits and tuning of the Raft core. */
#ifndef RAFT_LIMITS_H
#define RAFT_LIMITS_H

#include <stdint.h>

/* ---- members ---- */

#define RAFT_MEMBERS_MAX 16 /* voters and learners together */
/* Slots in the peer table, which holds members and the non-members that are owed a response. */
#define RAFT_PEERS_MAX (2 * RAFT_MEMBERS_MAX)

/* ---- the log ---- */

/* Entries that a leader accepts past its commit index, and a follower past its durable index.
 * Further entries are rejected. */
#define RAFT_UNFINISHED_MAX 8192
/* Minimum number of indexes that a revision bump (raft_bumped) skips. */
#define RAFT_BUMP_MIN ((uint64_t)4 * RAFT_UNFINISHED_MAX)
/* The core stores the terms of the log as runs, where a run is a sequence of entries with the same
 * term. This is the size of that table. When the table is full, the oldest runs are treated as
 * compacted if they have been applied. If they have not, the table grows, and raft_save cannot save
 * it. */
#define RAFT_TERM_RUNS_MAX 1024
/* Highest index. No log reaches it, and adding a count to a lower index cannot overflow. */
#define RAFT_INDEX_MAX (UINT64_MAX / 2)
/* Largest term increase. A message whose term is further ahead is ignored. */
#define RAFT_TERM_JUMP_MAX ((uint64_t)1 << 32)

_Static_assert(RAFT_UNFINISHED_MAX < RAFT_BUMP_MIN / 2, "voters tell by its length that a log has jumped");

/* ---- replication ---- */

/* Maximum number of entries in one AppendEntries request. */
#define RAFT_APPEND_MAX 512
/* Maximum number of AppendEntries requests in flight to one peer, and maximum size of their entries
 * in bytes. One request may exceed these limits. */
#define RAFT_WINDOW_MESSAGES_MAX 64
#define RAFT_WINDOW_BYTES_MAX    (4U << 20)
/* Time for which the leader delays an AppendEntries request that would carry only a new commit
 * index, so that entries can be sent with it. The task that sends to the peer polls after the same
 * time (SENDER_POLL_MS). Together, the two improve the throughput of a single writer by about a
 * tenth. */
#define RAFT_COMMIT_DELAY_MS 2

/* Interval between appends to a voter that the quorum does not need (thrifty.c). */
#define THRIFTY_MS 5

/* ---- compaction: entries that are kept although the store contains them (store.c) ---- */

#define RAFT_KEEP_TAIL       32    /* entries kept so that a slight lag needs no snapshot */
#define RAFT_KEEP_BEHIND_MAX 65536 /* entries kept for a peer that is slow but still responds */

_Static_assert(RAFT_KEEP_TAIL <= RAFT_KEEP_BEHIND_MAX, "a slow peer is kept no less than any other");

/* ---- times, in election timeouts ---- */

#define RAFT_HANG_TIMEOUTS    3 /* time until a disk write counts as hung */
#define RAFT_REMOVED_TIMEOUTS 4 /* time for which a removed member still gets appends */
/* Time for which entries are kept for a peer that is receiving a snapshot and has gone silent. */
#define RAFT_SNAPSHOT_TIMEOUTS 100

/* After the leader's process has exited, the voters start elections one after another, so that they
 * do not split the vote. They do so at intervals of 1/N of the election timeout. */
#define RAFT_TURN_PART 20

/* ---- the core's state ---- */

/* Maximum number of batches of confirmed reads that wait for the store. Each batch has its own read
 * index. If all reads shared one index, later reads would keep raising it under load, and earlier
 * reads would have to keep waiting. */
#define RAFT_READY_MAX 16
/* Maximum number of events queued for the caller. A further event drops the oldest. */
#define RAFT_EVENTS_MAX 64
/* Maximum length of the array that raft_save fills (input.h). state.c asserts that it suffices. */
#define RAFT_STATE_MAX 8192

#endif

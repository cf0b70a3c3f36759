/* limits.h -- limits and tuning of the Raft core. */
#ifndef RAFT_LIMITS_H
#define RAFT_LIMITS_H

#include <stddef.h>
#include <stdint.h>

/* ---- members ---- */

/* Maximum number of members, counting voters and learners together. */
constexpr unsigned RAFT_MEMBERS_MAX = 16;
/* Maximum number of peers that the core tracks. They are the members, and the non-members that must
 * be sent a response. */
constexpr unsigned RAFT_PEERS_MAX = 2 * RAFT_MEMBERS_MAX;

/* ---- the log ---- */

/* Maximum number of entries that a leader accepts beyond its commit index, and that a follower
 * accepts beyond the last entry on its disk. Further entries are rejected. */
constexpr unsigned RAFT_UNFINISHED_MAX = 8192;
/* Minimum number of indexes that a revision bump (raft_bumped) skips. */
constexpr uint64_t RAFT_BUMP_MIN = (uint64_t)4 * RAFT_UNFINISHED_MAX;
/* The normal capacity of the core's table of terms, in runs. A run is a sequence of log entries
 * with the same term. When the table is full, the core drops the oldest runs that have been
 * applied, and treats their entries as compacted. If that does not free enough space, the table
 * grows. While it holds more runs than this, raft_save cannot save the core's state for a
 * recording. */
constexpr unsigned RAFT_TERM_RUNS_MAX = 1024;
/* Maximum log index. No real log reaches it, and adding a count to a lower index cannot
 * overflow. */
constexpr uint64_t RAFT_INDEX_MAX = UINT64_MAX / 2;
/* Maximum amount by which one message may raise a member's term. A message whose term is further
 * ahead is ignored. */
constexpr uint64_t RAFT_TERM_JUMP_MAX = (uint64_t)1 << 32;

static_assert(RAFT_UNFINISHED_MAX < RAFT_BUMP_MIN / 2, "voters tell by its length that a log has jumped");

/* ---- replication ---- */

/* Maximum number of entries in one AppendEntries request. */
constexpr unsigned RAFT_APPEND_MAX = 512;
/* Maximum number of AppendEntries requests in flight to one peer. */
constexpr unsigned RAFT_WINDOW_MESSAGES_MAX = 64;
/* Maximum size of the entries in flight to one peer, in bytes. One request may exceed the limit. */
constexpr size_t RAFT_WINDOW_BYTES_MAX = 4 << 20;
/* Time for which the leader delays an AppendEntries request that would carry only a new commit
 * index, in case new entries arrive that can be sent in the same request. The task that sends to
 * the peer checks for messages again after the same time (SENDER_POLL_MS). Together, the two delays
 * improve the throughput of a single writer by about a tenth. */
constexpr uint64_t RAFT_COMMIT_DELAY_MS = 2;

/* Minimum interval between AppendEntries requests to a voter, while the leader can reach a quorum
 * without that voter (thrifty.c). */
constexpr uint64_t THRIFTY_MS = 5;
/* Minimum interval between overlapping read rounds, or ReadIndex requests (reads.c). Nearby members
 * respond within this time, so their reads still share one round. */
constexpr uint64_t READ_OVERLAP_MS = 1;

/* ---- compaction: entries that are kept although the store contains them (store.c) ---- */

/* Number of entries that a log compaction keeps, so that a peer with a slight lag needs no
 * snapshot. */
constexpr unsigned RAFT_KEEP_TAIL = 32;
/* Maximum number of entries that a log compaction keeps for a peer that is slow but still
 * responds. */
constexpr unsigned RAFT_KEEP_BEHIND_MAX = 65536;

static_assert(RAFT_KEEP_TAIL <= RAFT_KEEP_BEHIND_MAX, "a slow peer is kept no less than any other");

/* ---- times, in election timeouts ---- */

/* Number of election timeouts after which an unfinished disk write counts as hung. */
constexpr unsigned RAFT_HANG_TIMEOUTS = 3;
/* Number of election timeouts for which the leader still replicates to a removed member, so that
 * the member learns of its removal. */
constexpr unsigned RAFT_REMOVED_TIMEOUTS = 4;
/* Number of election timeouts for which the leader keeps log entries for a peer that went silent
 * while it was receiving a snapshot. */
constexpr unsigned RAFT_SNAPSHOT_TIMEOUTS = 100;

/* After the leader's process has exited, the voters start elections one after another, so that they
 * do not split the vote. The interval is the election timeout divided by this number. */
constexpr unsigned RAFT_STAGGER_PART = 20;

/* ---- the core's state ---- */

/* Maximum number of batches of confirmed reads that wait for the store to apply their read index.
 * Each batch has its own read index. If all reads shared one index, later reads would keep raising
 * it under load, and earlier reads would have to keep waiting. */
constexpr unsigned RAFT_READY_MAX = 16;
/* Maximum number of events, such as role changes, that are queued for raft_next_event. A further
 * event drops the oldest. */
constexpr unsigned RAFT_EVENTS_MAX = 64;
/* Maximum length of the array of numbers in which raft_save encodes the core's state (input.h).
 * state.c asserts that it suffices. */
constexpr unsigned RAFT_STATE_MAX = 8192;

#endif

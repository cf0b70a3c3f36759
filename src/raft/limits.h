/* limits.h -- limits and tunings of the core. */
#ifndef RAFT_LIMITS_H
#define RAFT_LIMITS_H

#include <stdint.h>

/* ---- members ---- */

#define RAFT_MEMBERS_MAX 16                     /* voters and learners together */
#define RAFT_PEERS_MAX   (2 * RAFT_MEMBERS_MAX) /* members, and non-members that must get a reply */

/* ---- the log ---- */

/* A leader takes so many entries past its commit index, a follower past its durable index; then
 * they refuse more. */
#define RAFT_UNFINISHED_MAX 8192
/* A leap (raft_leaped) passes at least so many indexes. */
#define RAFT_LEAP_MIN ((uint64_t)4 * RAFT_UNFINISHED_MAX)
/* Runs of entries of the same term. */
#define RAFT_TERM_RUNS_MAX 1024
/* No log gets so long, and no sum of a lower index and a count overflows. */
#define RAFT_INDEX_MAX (UINT64_MAX / 2)
/* A message whose term is further ahead is ignored. */
#define RAFT_TERM_JUMP_MAX ((uint64_t)1 << 32)

_Static_assert(RAFT_UNFINISHED_MAX < RAFT_LEAP_MIN / 2, "voters tell by its length that a log has leaped");

/* ---- replication ---- */

/* Entries in one append message. */
#define RAFT_APPEND_MAX 512
/* Appends in flight to one peer, and the bytes of their entries; one message may exceed these. */
#define RAFT_WINDOW_MESSAGES_MAX 64
#define RAFT_WINDOW_BYTES_MAX    (4U << 20)
/* A commit index without entries is delayed so long, for entries to join it. Together with the
 * sender's look after the same time, that gains a lone writer about a tenth. */
#define RAFT_COMMIT_DELAY_MS 2

/* Between appends to a voter that a quorum does not need. */
#define THRIFTY_MS 5

/* ---- compaction: entries that stay although the store has them (store.c) ---- */

#define RAFT_KEEP_TAIL       32    /* a peer that is slightly behind needs no snapshot */
#define RAFT_KEEP_BEHIND_MAX 65536 /* for a slow peer that answers */

_Static_assert(RAFT_KEEP_TAIL <= RAFT_KEEP_BEHIND_MAX, "a slow peer is kept no less than any other");

/* ---- times, in election timeouts ---- */

#define RAFT_HANG_TIMEOUTS     3   /* after so many, a disk write counts as hung */
#define RAFT_REMOVED_TIMEOUTS  4   /* a removed member gets appends for so long */
#define RAFT_SNAPSHOT_TIMEOUTS 100 /* entries stay so long for a silent receiver of a snapshot */

/* After the leader's process has ended, voters stand in turn, so that they do not split the votes.
 * Each turn lasts election_ms / RAFT_TURN_PART. */
#define RAFT_TURN_PART 20

/* ---- the core's state ---- */

/* Batches of confirmed reads with different indexes. With one index for all, a reader under load
 * would wait for one that rises with every later round. */
#define RAFT_READY_MAX 16
/* Events that wait for the caller; a further one drops the oldest. */
#define RAFT_EVENTS_MAX 64
/* Numbers of the whole state (input.h); state.c asserts that they suffice. */
#define RAFT_STATE_MAX 8192

#endif

/* limits.h -- limits and tuning of the shared state: batches, memory and timeouts. */
#ifndef SERVER_STATE_LIMITS_H
#define SERVER_STATE_LIMITS_H

#include "base/limits.h"
#include "raft/limits.h"
#include "store/disk/limits.h"
#include "store/kv/limits.h"
#include "wire/limits.h"

/* ---- batches of writes and reads (request.c) ---- */

/* Length of a batch window: a fixed part, plus a part per expected client. Clients that got their
 * responses together send their next requests about this far apart, starting while the event loop
 * is still responding to the other clients. The window gains up to a tenth for 8 writers, and a
 * sixth of the p99 latency for 8 readers. */
#define BATCH_SPREAD_US 150u
#define BATCH_CLIENT_US 20u
/* The longest batch window. */
#define BATCH_WINDOW_MAX_US 10000u
/* Fixed-point value of one client in request_batch.expected. */
#define BATCH_EXPECTED_UNIT 16u
/* Window length per expected renewal. Renewals follow their clients' timers and do not arrive
 * together. With the same window as other requests, they would cost the members 50% more CPU
 * time. */
#define BATCH_RENEWAL_US 150u

_Static_assert(BATCH_SPREAD_US < BATCH_WINDOW_MAX_US, "a batch window grows with the expected clients");

/* ---- requests that wait ---- */

/* Eventcounts on which waiting threads sleep. task.c has one bit for each eventcount. */
#define REQUEST_EVENTCOUNTS 31u
/* Buckets in the table of writes, hashed by index. */
#define REQUEST_BUCKETS 1024u
/* Buckets in the table of requests that wait for a change, hashed by key. */
#define REQUEST_WAIT_BUCKETS 8192u
/* Largest change list whose keys are looked up. A larger list wakes all waiting requests, because
 * the lookups would hold the mutex too long. */
#define REQUEST_WAKE_BYTES_MAX (4u << 20)
/* Rate of the slowest assumed link, a little under 1 Mbit/s shared by two followers, and the
 * maximum transit time. A write keeps waiting after its deadline while it and earlier writes may
 * still be in transit at this rate. */
#define REQUEST_SLOW_LINK_BYTES_A_MS 50u
#define REQUEST_TRANSIT_MAX_MS       300000u

/* ---- the log tail and change lists in memory ---- */

/* Slots in the tail: half for entries that are on disk, and half for the others. */
#define TAIL_ENTRIES_MAX (2u * RAFT_UNFINISHED_MAX)
/* Cached bytes of entries that are on disk. 16 MB was no faster than 2 MB. */
#define TAIL_WINDOW_BYTES (1u << 20)
/* Maximum size of the tail, including entries not yet on disk. Further writes get status 429. */
#define TAIL_UNFINISHED_BYTES (64u << 20)

_Static_assert((TAIL_ENTRIES_MAX & (TAIL_ENTRIES_MAX - 1)) == 0, "the size of the ring is a power of two");
_Static_assert(TAIL_WINDOW_BYTES + OPTIONS_VALUE_SIZE_MAX + RECORD_KEY_MAX < TAIL_UNFINISHED_BYTES,
               "an idle member takes the largest value");

/* Memory for change lists while the member has watches, and while it has no watches. Both limits
 * exclude the oldest and the newest list. */
#define CHANGE_LISTS_BYTES_MAX        (4u << 20)
#define CHANGE_LISTS_UNREAD_BYTES_MAX (256u << 10)
/* Spare slots added when the array of lists grows. */
#define CHANGE_LISTS_SPARE 64

/* ---- TTLs ---- */

/* Number and duration of the slots in the timer wheel of countdowns. */
#define COUNTDOWNS_SLOTS   1024u
#define COUNTDOWNS_SLOT_MS 100u
/* Trees in the hash table of countdowns: enough that the table need not grow under the mutex. */
#define COUNTDOWNS_TREES 65536u
/* Countdowns of deleted keys that are ended at a time. Ending more would hold the mutex too long.
 * The rest are ended with the next change lists and ticks of the timer wheel. */
#define COUNTDOWNS_ENDED_MAX 16384u
/* Longest TTL that restarts under a new leader; a longer TTL continues. All members need the same
 * value. */
#define COUNTDOWNS_SHORT_MS 60000u
/* Interval at which a leader logs the elapsed-time counter if there is no other command. */
#define ELAPSED_PERIOD_MS 30000

_Static_assert(COUNTDOWNS_SLOT_MS < RECORD_TTL_MIN_MS, "the wheel is finer than the shortest time to live");
_Static_assert(ELAPSED_PERIOD_MS < COUNTDOWNS_SHORT_MS, "the counter is logged within each long time to live");

/* ---- space for log and history ---- */

/* Free space below which a member counts as full, however small its maximum value size is. */
#define SPACE_FULL_MIN_BYTES (4u << 10)
/* Fraction (1/N) of -max-db-size that, if free, keeps a member from counting as full, however large
 * its maximum value size is. */
#define SPACE_FULL_PART 8u
/* Size below which the log is not shortened for lack of space. */
#define SPACE_LOG_MIN_BYTES (4u << 20)
/* Log growth that ends the pause between compactions: 1/N of the log's share of the disk, with a
 * minimum in bytes. In one pause a client can write more than a small disk holds. */
#define SPACE_BURST_PART      8u
#define SPACE_BURST_MIN_BYTES (1u << 20)
/* Free disk space below which each check makes the log release pages. */
#define SPACE_DISK_LOW_BYTES (256u << 20)
/* Free space, in writes of the maximum size, at which the whole history has been trimmed. A member
 * is full if it lacks space for one such write, and stays full until there is space for one and a
 * half. */
#define SPACE_SETS_RESERVED 2u
/* Maximum ratio of the history's size in pages to its size in bytes. */
#define SPACE_PAGE_OVERHEAD 2u
/* Space that entries in flight must leave free for the history. If a change finds no space, the
 * whole history is dropped. */
#define SPACE_SMALL_CHANGES_BYTES (512u << 10)
/* Disk reserve and ballast that a leader assumes for a follower, because followers do not report
 * these sizes. */
#define SPACE_PEER_RESERVE_BYTES (KV_DISK_RESERVE / 8)
#define SPACE_PEER_BALLAST_BYTES (BALLAST_BYTES_MAX / 2)
/* The pages that an entry copies are estimated by their worst case, which is known without reading
 * keys, as long as that is within this fraction (1/N) of the free disk space. */
#define SPACE_NEGLIGIBLE_PART 32u

_Static_assert(SPACE_SETS_RESERVED >= 2, "the history is gone before a member is full");

/* Missed space reports after which a member counts as silent. */
#define RETENTION_REPORTS_MISSED 3u
/* Relative change (1/N) in a figure that is reported immediately. */
#define RETENTION_NEWS_PART 8u
/* Time for the other members to apply a large deletion and report the space that it frees. */
#define RETENTION_DELETION_MS 15000u
/* Time for all members to apply a compaction and release the first pages. */
#define RETENTION_FREEING_MS 1000u
/* Minimum interval between log lines about lost history. */
#define RETENTION_LOSS_LOG_MS 60000u
/* Time for which a minority of members must be low on space before the history is trimmed for
 * them. */
#define RETENTION_WAIT_MS 600000u
/* Interval between the subsequent trimming steps, during which those members free the pages. Each
 * step drops half of the excess. */
#define RETENTION_STEP_MS 10000u
/* A revision smaller than this fraction (1/N) of a member's ceiling (retention.h) is never kept in
 * excess of that ceiling, however little of the ceiling remains. */
#define RETENTION_LARGE_PART 16u
/* Fraction (1/N) of -history-time below which the actual retention is reported as a condition. */
#define RETENTION_FAR_SHORTER_PART 10u

/* ---- wall clocks ---- */

/* Maximum skew from the clocks of a majority at which the leader's clock is still used. Reports
 * arrive late, so the other clocks are not known exactly. */
#define CLOCKS_TOLERANCE_MS 5000
/* Jump against the monotonic clock that counts as a clock step. Also the clock skew that is
 * reported as a condition. */
#define CLOCKS_STEP_MS 30000

/* ---- snapshot transfers ---- */

/* Bytes in flight. The window adapts to the receiver's rate, so heartbeats still get through on a
 * slow link. */
#define SNAPSHOT_WINDOW_MIN   (4u << 10)
#define SNAPSHOT_WINDOW_FIRST (64u << 10)
#define SNAPSHOT_WINDOW_MAX   (1u << 20)
/* Pause after a chunk, as a multiple of its sending time. 1 ms is added. */
#define SNAPSHOT_REST_FACTOR 2u
/* Delay until the leader queries the peer after a failed send, as 1/N of the response timeout. */
#define SNAPSHOT_RETRY_PART 8u
/* Time, in response timeouts, for which a snapshot file is kept for a silent receiver, which may be
 * restarting. */
#define SNAPSHOT_AWAIT_FACTOR 50u
/* Pause after a snapshot could not be written or did not fit, as a multiple of the attempt's
 * duration, and its bounds. */
#define SNAPSHOT_RETRY_FACTOR 4u
#define SNAPSHOT_RETRY_MIN_MS 1000u
#define SNAPSHOT_RETRY_MAX_MS 300000u
/* A snapshot that does not fit at its receivers is replaced once the store has shrunk by 1/N. */
#define SNAPSHOT_SHRUNK_PART 32u

_Static_assert(SNAPSHOT_WINDOW_MIN <= SNAPSHOT_WINDOW_FIRST && SNAPSHOT_WINDOW_FIRST <= SNAPSHOT_WINDOW_MAX,
               "the first window is within its bounds");

/* ---- comparing the stores ---- */

#define INTEGRITY_STEP             64u   /* index interval at which all members record the hash */
#define INTEGRITY_CHECKPOINTS      1024u /* recorded hashes that are kept */
#define INTEGRITY_RECENT           256u  /* hashes of the latest entries that are kept */
#define INTEGRITY_KEY_LOGGED_BYTES 64u   /* bytes of a corrupt key that are logged */

/* Consecutive mismatching reports before a decision. By then all voters have reported. */
#define INTEGRITY_PATIENCE 3u

/* ---- scheduled backups ---- */

/* First retry delay after a failure. It doubles up to -backup-every. */
#define BACKUP_RETRY_MIN_MS 5000u
/* Minimum lateness of an overdue backup, which allows for startup. The backup must also be late by
 * -backup-every. */
#define BACKUP_OVERDUE_MIN_MS 10000u

/* ---- members ---- */

/* Time without progress after which a thread is stalled, and the timer's poll interval. */
#define STALL_MS      5000u
#define STALL_POLL_MS 500u
/* Lag, in committed entries, above which a member is not ready. */
#define READY_LAG_MAX 1000
/* Smallest forwarded message that counts as contact with its sender. A shorter message may be a
 * rejection from a former leader. */
#define DELIVER_BULK_MIN_BYTES 1024u
/* Time for which two processes may share an identity before one of them exits. */
#define DUPLICATE_TIMEOUT_MS 3000
/* Minimum interval between log lines about a term that is too far ahead. */
#define ABSURD_TERM_LOG_MS 10000
/* Time for which all members must support a newer format before the leader proposes the upgrade. */
#define FORMAT_UPGRADE_WAIT_MS 60000
/* Poll interval for the members' formats. */
#define FORMAT_UPGRADE_POLL_MS 100

/* Age up to which a bootstrapped or imported cluster of one member can yield to another cluster
 * (split_brain.h). It is longer than an outage of the other members. After that, connections from
 * another cluster cause only a warning. */
#define PROVISIONAL_MS (UINT64_C(24) * 3600 * 1000)
/* Time for which a call from another cluster (split_brain.h) counts as recent: in election
 * timeouts, enough to span an election in that cluster, and a minimum in milliseconds. */
#define CALL_RECENT_TIMEOUTS 3
#define CALL_RECENT_MIN_MS   3000
/* Time after the start at which an incomplete bootstrap becomes a condition. */
#define BOOTSTRAP_OVERDUE_MS 5000

/* Events that GET /events can return, at about 0.5 KB each. A new event replaces the oldest
 * event of the largest group (timeline.c). */
#define TIMELINE_EVENTS_KEPT 200u

_Static_assert(STALL_MS % STALL_POLL_MS == 0, "a stall is counted in looks");

#endif

/* limits.h -- limits and tuning of the shared state: batches, memory and timeouts. */
#ifndef SERVER_STATE_LIMITS_H
#define SERVER_STATE_LIMITS_H

#include "base/limits.h"
#include "raft/limits.h"
#include "store/disk/limits.h"
#include "store/kv/limits.h"
#include "wire/limits.h"

/* ---- batches of writes and reads (request.c) ---- */

/* A batch waits for further requests for a short time, its window. The window is BATCH_SPREAD_US,
 * plus BATCH_CLIENT_US for each client that is expected to send a request: 310 us for 8 clients.
 * These values match how far apart clients send their next requests after they got their responses
 * together. The window improves the performance of 8 writers by up to a tenth, and the p99 latency
 * of 8 readers by a sixth. */
#define BATCH_SPREAD_US 150u
#define BATCH_CLIENT_US 20u
/* The longest batch window. */
#define BATCH_WINDOW_MAX_US 10000u
/* Fixed-point value of one client in request_batch.expected. */
#define BATCH_EXPECTED_UNIT 16u
/* Replaces BATCH_CLIENT_US in a batch of TTL renewals. Renewals follow their clients' timers and do
 * not arrive together. With the same window as other requests, they would cost the members 50% more
 * CPU time. */
#define BATCH_RENEWAL_US 150u

_Static_assert(BATCH_SPREAD_US < BATCH_WINDOW_MAX_US, "a batch window grows with the expected clients");

/* ---- requests that wait ---- */

/* Number of eventcounts (base/eventcount.h) on which threads sleep while their requests wait.
 * task.c needs one bit for each eventcount in a 32-bit mask. */
#define REQUEST_EVENTCOUNTS 31u
/* Buckets in the table of writes, hashed by index. */
#define REQUEST_BUCKETS 1024u
/* Buckets in the table of requests that wait for a change, hashed by key. */
#define REQUEST_WAIT_BUCKETS 8192u
/* Largest change list whose keys are looked up in the table of requests that wait for a change. A
 * larger list wakes all of those requests, because the lookups would hold the mutex too long. */
#define REQUEST_WAKE_BYTES_MAX (4u << 20)
/* A write keeps waiting after its deadline if a slow link may still be carrying it, or the writes
 * before it. The first value is the assumed rate of that link in bytes per ms, which is a little
 * under 1 Mbit/s shared by two followers. The second value limits the assumed transit time. */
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

/* ---- TTLs, which the leader tracks with one countdown per key (countdowns.h) ---- */

/* Number and duration of the slots in the timer wheel of countdowns. */
#define COUNTDOWNS_SLOTS   1024u
#define COUNTDOWNS_SLOT_MS 100u
/* Trees in the hash table of countdowns: enough that the table need not grow under the mutex. */
#define COUNTDOWNS_TREES 65536u
/* Countdowns of deleted keys that are ended at a time. Ending more would hold the mutex too long.
 * The rest are ended with the next change lists and ticks of the timer wheel. */
#define COUNTDOWNS_ENDED_MAX 16384u
/* Longest TTL that restarts in full under a new leader. A longer TTL continues from where it was.
 * All members need the same value. */
#define COUNTDOWNS_SHORT_MS 60000u
/* Interval at which a leader logs the elapsed-time counter (elapsed.h) if there is no other
 * command. */
#define ELAPSED_PERIOD_MS 30000

_Static_assert(COUNTDOWNS_SLOT_MS < RECORD_TTL_MIN_MS, "the wheel is finer than the shortest TTL");
_Static_assert(ELAPSED_PERIOD_MS < COUNTDOWNS_SHORT_MS, "the counter is logged within each long TTL");

/* ---- space for log and history ---- */

/* Free space below which a member counts as full, however small its maximum value size is. */
#define SPACE_FULL_MIN_BYTES (4u << 10)
/* A member does not count as full while 1/N of -max-db-size is free, even if a value of the maximum
 * size would not fit. */
#define SPACE_FULL_PART 8u
/* Size below which the log is not shortened for lack of space. */
#define SPACE_LOG_MIN_BYTES (4u << 20)
/* The pause between two log compactions ends early once the log has grown by 1/N of its share of
 * the disk, and by at least the given number of bytes. Otherwise a client could write more during
 * one pause than a small disk holds. */
#define SPACE_BURST_PART      8u
#define SPACE_BURST_MIN_BYTES (1u << 20)
/* While the disk has less free space than this, each disk check makes the log return its free pages
 * to the file system. */
#define SPACE_DISK_LOW_BYTES (256u << 20)
/* Free space that the history may never use, counted in writes of the maximum size. When only this
 * much is free, the whole history has been trimmed. For comparison, a member becomes full below one
 * such write, and stays full until there is space for one and a half. */
#define SPACE_SETS_RESERVED 2u
/* Maximum ratio of the history's size in pages to its size in bytes. */
#define SPACE_PAGE_OVERHEAD 2u
/* Free space that remains available to the history even if the entries in flight are expected to
 * need it. Without this allowance, a small change could find no space, and the whole history would
 * be dropped. */
#define SPACE_SMALL_CHANGES_BYTES (512u << 10)
/* The sizes that a leader assumes for a follower's disk reserve (free space kept for deletes) and
 * ballast (a preallocated file that is released when the disk is full). Followers do not report
 * these sizes. */
#define SPACE_PEER_RESERVE_BYTES (KV_DISK_RESERVE / 8)
#define SPACE_PEER_BALLAST_BYTES (BALLAST_BYTES_MAX / 2)
/* Applying an entry makes LMDB copy existing pages. A worst-case estimate of their size needs no
 * reads. That estimate is used as long as it is at most 1/N of the free disk space; otherwise the
 * keys are read to refine it. */
#define SPACE_NEGLIGIBLE_PART 32u

_Static_assert(SPACE_SETS_RESERVED >= 2, "the history is gone before a member is full");

/* Number of periodic free-space reports (retention.h) that a member must miss to count as
 * silent. */
#define RETENTION_REPORTS_MISSED 3u
/* A member sends a free-space report immediately if one of its values has changed by more than 1/N
 * since the last report. */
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
/* After RETENTION_WAIT_MS, the history is trimmed for such a minority in steps, at this interval,
 * so that its members can free the pages in between. Each step drops half of the history that they
 * have no space for. */
#define RETENTION_STEP_MS 10000u
/* The leader limits the history to each member's ceiling, which is the largest history that the
 * member recently had space for (retention.h). A single revision that exceeds the remaining ceiling
 * is nevertheless kept for a while, but only if it is also larger than 1/N of the original
 * ceiling. */
#define RETENTION_LARGE_PART 16u
/* A condition is raised if the history covers less than 1/N of -history-time. */
#define RETENTION_FAR_SHORTER_PART 10u

/* ---- wall clocks ---- */

/* The leader's wall clock is used as long as it is within this distance of the clocks of a
 * majority. The tolerance is needed because the other clocks are known only from delayed
 * reports. */
#define CLOCKS_TOLERANCE_MS 5000
/* A wall clock counts as having been stepped if it jumps by more than this, relative to the
 * monotonic clock. A skew of more than this between members raises a condition. */
#define CLOCKS_STEP_MS 30000

/* ---- snapshot transfers ---- */

/* Minimum, initial and maximum number of unacknowledged snapshot bytes (the window). The window
 * adapts to the receiver's rate, so heartbeats still get through on a slow link. */
#define SNAPSHOT_WINDOW_MIN   (4u << 10)
#define SNAPSHOT_WINDOW_FIRST (64u << 10)
#define SNAPSHOT_WINDOW_MAX   (1u << 20)
/* After a chunk, the leader pauses for this multiple of the time that sending it took, plus
 * 1 ms. */
#define SNAPSHOT_REST_FACTOR 2u
/* After a failed send, the leader waits for 1/N of the response timeout, and then asks the peer how
 * many bytes it has. */
#define SNAPSHOT_RETRY_PART 8u
/* Time, in response timeouts, for which a snapshot file is kept for a silent receiver, which may be
 * restarting. */
#define SNAPSHOT_AWAIT_FACTOR 50u
/* After a snapshot could not be written or did not fit, the next attempt waits for this multiple of
 * the failed attempt's duration. The other two values bound that pause. */
#define SNAPSHOT_RETRY_FACTOR 4u
#define SNAPSHOT_RETRY_MIN_MS 1000u
#define SNAPSHOT_RETRY_MAX_MS 300000u
/* If a snapshot file did not fit on its receivers' disks, the leader writes a new one once the
 * store has shrunk by 1/N. */
#define SNAPSHOT_SHRUNK_PART 32u

_Static_assert(SNAPSHOT_WINDOW_MIN <= SNAPSHOT_WINDOW_FIRST && SNAPSHOT_WINDOW_FIRST <= SNAPSHOT_WINDOW_MAX,
               "the first window is within its bounds");

/* ---- comparing the stores ---- */

#define INTEGRITY_STEP             64u   /* index interval at which all members record the hash */
#define INTEGRITY_CHECKPOINTS      1024u /* recorded hashes that are kept */
#define INTEGRITY_RECENT           256u  /* hashes of the latest entries that are kept */
#define INTEGRITY_KEY_LOGGED_BYTES 64u   /* bytes of a corrupt key that are logged */

/* Consecutive mismatching reports from a member after which the leader logs that no majority agrees
 * on a hash. By then all voters have reported. */
#define INTEGRITY_PATIENCE 3u

/* ---- scheduled backups ---- */

/* First retry delay after a failure. It doubles up to -backup-every. */
#define BACKUP_RETRY_MIN_MS 5000u
/* A backup counts as overdue when it is late by more than -backup-every, and also by more than this
 * time, which allows for startup. */
#define BACKUP_OVERDUE_MIN_MS 10000u

/* ---- members ---- */

/* Time without progress after which a thread is stalled, and the timer's poll interval. */
#define STALL_MS      5000u
#define STALL_POLL_MS 500u
/* Lag, in committed entries, above which a member is not ready. */
#define READY_LAG_MAX 1000
/* Smallest forwarded message (a client request or its response) that counts as a sign that its
 * sender is alive. A shorter message may be a rejection from a former leader, which must not delay
 * an election. */
#define DELIVER_BULK_MIN_BYTES 1024u
/* Time for which two processes may share an identity before one of them exits. */
#define DUPLICATE_TIMEOUT_MS 3000
/* Minimum interval between log lines about a term that is too far ahead. */
#define ABSURD_TERM_LOG_MS 10000
/* Time for which all members must support a newer format before the leader proposes the upgrade. */
#define FORMAT_UPGRADE_WAIT_MS 60000
/* Poll interval for the members' formats. */
#define FORMAT_UPGRADE_POLL_MS 100

/* Age up to which a new cluster of one member, bootstrapped or imported, stops serving if another
 * cluster expects its own member at this address (split_brain.h). The value is chosen to outlast an
 * outage of that other cluster. In an older cluster, such connections cause only a warning. */
#define PROVISIONAL_MS (UINT64_C(24) * 3600 * 1000)
/* Time for which a connection from another cluster (split_brain.h) counts as recent. The first
 * value is in election timeouts, and is long enough to span an election in that cluster. The second
 * value is a lower bound in milliseconds. */
#define CALL_RECENT_TIMEOUTS 3
#define CALL_RECENT_MIN_MS   3000
/* Time after the start at which an incomplete bootstrap becomes a condition. */
#define BOOTSTRAP_OVERDUE_MS 5000

/* Events that GET /events can return, at about 0.5 KB each. Events are grouped by kind
 * (timeline.c). When the list is full, a new event replaces the oldest event of the largest
 * group. */
#define TIMELINE_EVENTS_KEPT 200u

_Static_assert(STALL_MS % STALL_POLL_MS == 0, "a stall is counted in polls");

#endif

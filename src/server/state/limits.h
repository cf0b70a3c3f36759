/* limits.h -- limits and tuning of the shared state: batches, memory and timeouts. */
#ifndef SERVER_STATE_LIMITS_H
#define SERVER_STATE_LIMITS_H

#include <stddef.h>
#include <stdint.h>

#include "base/limits.h"
#include "raft/limits.h"
#include "store/disk/limits.h"
#include "store/kv/limits.h"
#include "wire/limits.h"

/* ---- batches of writes and reads (request.c) ---- */

/* A batch waits for further requests for a short time, its window. The window is BATCH_SPREAD_US,
 * plus BATCH_CLIENT_US for each client that is expected to send a request: 310 us for 8 clients.
 * Clients that got their responses together send their next requests within about that time. The
 * window improves the performance of 8 writers by up to a tenth, and the p99 latency of 8 readers
 * by a sixth. */
constexpr uint64_t BATCH_SPREAD_US = 150;
/* Time that each expected client adds to a batch's window. */
constexpr uint64_t BATCH_CLIENT_US = 20;
/* Maximum length of a batch's window. */
constexpr uint64_t BATCH_WINDOW_MAX_US = 10000;
/* The number of clients that a batch expects (request_batch.expected) is a fixed-point number, in
 * which this value represents one client. */
constexpr unsigned BATCH_EXPECTED_UNIT = 16;
/* Time that each expected client adds to the window of a batch of TTL renewals, in place of
 * BATCH_CLIENT_US. It is longer because clients send renewals by their own timers, so that renewals
 * do not arrive together. With the same window as other requests, renewals would cost the members
 * 50% more CPU time. */
constexpr uint64_t BATCH_RENEWAL_US = 150;

static_assert(BATCH_SPREAD_US < BATCH_WINDOW_MAX_US, "a batch window grows with the expected clients");

/* ---- requests that wait ---- */

/* Number of eventcounts on which threads sleep while their requests wait. An eventcount is like a
 * condition variable without a mutex (base/eventcount.h). task.c needs one bit for each eventcount
 * in a 32-bit mask. */
constexpr unsigned REQUEST_EVENTCOUNTS = 31;
/* Number of buckets in the hash table that finds the waiting writes by log index. */
constexpr unsigned REQUEST_BUCKETS = 1024;
/* Number of buckets in the hash table that finds, by key, the reads that wait for their key to
 * change. */
constexpr unsigned REQUEST_WAIT_BUCKETS = 8192;
/* Maximum size, in bytes, of a change list whose keys are looked up one by one, to wake only the
 * reads that wait for those keys to change. Applying a batch with a larger list wakes all reads
 * that wait for a change, because the lookups would hold the mutex too long. */
constexpr size_t REQUEST_WAKE_BYTES_MAX = 4 << 20;
/* Assumed rate of a slow link, in bytes per ms. It corresponds to a little under 1 Mbit/s shared by
 * two followers. A write keeps waiting after its deadline if, at this rate, that write or earlier
 * ones could still be in transit. */
constexpr uint64_t REQUEST_SLOW_LINK_BYTES_A_MS = 50;
/* Maximum time for which a write is assumed to be in transit on a slow link. */
constexpr uint64_t REQUEST_TRANSIT_MAX_MS = 300000;

/* ---- the log tail and change lists in memory ---- */

/* Maximum number of entries in the tail, the in-memory end of the log. Half of this number is for
 * entries that are already on disk, and half for the others. */
constexpr unsigned TAIL_ENTRIES_MAX = 2u * RAFT_UNFINISHED_MAX;
/* Maximum size of the entries that stay cached in the tail after they are on disk, in bytes. 16 MB
 * was no faster than 2 MB. */
constexpr size_t TAIL_WINDOW_BYTES = 1 << 20;
/* Maximum size of the tail in bytes, including entries not yet on disk. Further writes get status
 * 429. */
constexpr size_t TAIL_UNFINISHED_BYTES = 64 << 20;

static_assert((TAIL_ENTRIES_MAX & (TAIL_ENTRIES_MAX - 1)) == 0, "the size of the ring is a power of two");
static_assert(TAIL_WINDOW_BYTES + OPTIONS_VALUE_SIZE_MAX + RECORD_KEY_MAX < TAIL_UNFINISHED_BYTES,
              "an idle member takes the largest value");

/* Maximum size, in bytes, of the recent change lists that the member keeps while watches are
 * reading them. The oldest and the newest list are not counted. */
constexpr size_t CHANGE_LISTS_BYTES_MAX = 4 << 20;
/* Maximum size, in bytes, of the recent change lists while no watch is reading them. The oldest and
 * the newest list are not counted. */
constexpr size_t CHANGE_LISTS_UNREAD_BYTES_MAX = 256 << 10;
/* Number of spare elements that are added whenever the array of change lists is reallocated. */
constexpr unsigned CHANGE_LISTS_SPARE = 64;

/* ---- TTLs, which the leader tracks with one countdown per key (countdowns.h) ---- */

/* Number of slots in the timer wheel that finds the expired countdowns. */
constexpr unsigned COUNTDOWNS_SLOTS = 1024;
/* Time span that one slot of the timer wheel covers. */
constexpr uint64_t COUNTDOWNS_SLOT_MS = 100;
/* Number of buckets in the hash table of countdowns, each of which is a tree. There are so many
 * that the table never has to grow while the mutex is held. */
constexpr unsigned COUNTDOWNS_TREES = 65536;
/* Maximum number of countdowns that are discarded at a time after their keys were deleted.
 * Discarding more would hold the mutex too long. The rest are discarded when further entries are
 * applied, or when the timer wheel advances. */
constexpr unsigned COUNTDOWNS_ENDED_MAX = 16384;
/* Longest TTL that a new leader restarts from its beginning. A longer TTL keeps its remaining time.
 * This limit must be the same on all members. */
constexpr uint64_t COUNTDOWNS_SHORT_MS = 60000;
/* Interval at which an idle leader proposes an entry that only records the elapsed time. The next
 * leader needs that time to continue long TTLs (elapsed.h). */
constexpr uint64_t ELAPSED_PERIOD_MS = 30000;

static_assert(COUNTDOWNS_SLOT_MS < RECORD_TTL_MIN_MS, "the wheel is finer than the shortest TTL");
static_assert(ELAPSED_PERIOD_MS < COUNTDOWNS_SHORT_MS, "the counter is logged within each long TTL");

/* ---- space for log and history ---- */

/* Number of free bytes below which a member counts as full, however small -max-value-size is. */
constexpr size_t SPACE_FULL_MIN_BYTES = 4 << 10;
/* A member does not count as full while 1/SPACE_FULL_PART of -max-db-size is free, even if a value
 * of the maximum size would not fit. */
constexpr unsigned SPACE_FULL_PART = 8;
/* When disk space is low, the log's size limit is lowered, but never below this many bytes. */
constexpr size_t SPACE_LOG_MIN_BYTES = 4 << 20;
/* The pause between two log compactions ends early once the log has grown by 1/SPACE_BURST_PART of
 * the disk space that the log may use. Otherwise a client could write more during one pause than a
 * small disk holds. */
constexpr unsigned SPACE_BURST_PART = 8;
/* Minimum growth of the log, in bytes, that ends the pause between two log compactions early. */
constexpr size_t SPACE_BURST_MIN_BYTES = 1 << 20;
/* Number of free bytes on the disk below which the log returns its free pages to the file system.
 * It does so after each periodic measurement of the disk. */
constexpr size_t SPACE_DISK_LOW_BYTES = 256 << 20;
/* Free space that the history may never use, as a multiple of the maximum size of a write. A member
 * counts as full below 1 such write, and until it has space for 1.5 again. The value is higher than
 * both, so the whole history is discarded before the member becomes full. */
constexpr unsigned SPACE_SETS_RESERVED = 2;
/* Maximum assumed ratio of the disk space that the history's LMDB pages take to the size of the
 * history's data. */
constexpr unsigned SPACE_PAGE_OVERHEAD = 2;
/* Bytes of the history's free space that unapplied entries cannot reserve. Without this minimum, a
 * large backlog would leave no space for even a small change, and the whole history would be
 * dropped. */
constexpr size_t SPACE_SMALL_CHANGES_BYTES = 512 << 10;
/* Number of bytes that a leader assumes each follower keeps free for deletes. Followers do not
 * report this size. */
constexpr size_t SPACE_PEER_RESERVE_BYTES = KV_DISK_RESERVE / 8;
/* Size, in bytes, that a leader assumes for each follower's ballast, a preallocated file that is
 * released when the disk is full. Followers do not report this size. */
constexpr size_t SPACE_PEER_BALLAST_BYTES = BALLAST_BYTES_MAX / 2;
/* Divisor of the free disk space that gives the threshold for a negligible cost. The leader must
 * estimate how many bytes of pages LMDB will copy to apply an entry. If the worst case is within
 * the threshold, the leader assumes it. Otherwise it looks up the entry's keys for a better
 * estimate. */
constexpr unsigned SPACE_NEGLIGIBLE_PART = 32;

static_assert(SPACE_SETS_RESERVED >= 2, "the history is gone before a member is full");

/* Number of missed free-space reports (retention.h) after which the leader ignores a member's last
 * report. */
constexpr unsigned RETENTION_REPORTS_MISSED = 3;
/* A member sends a free-space report immediately if one of its values has changed by more than
 * 1/RETENTION_NEWS_PART of the value in the last report. */
constexpr unsigned RETENTION_NEWS_PART = 8;
/* Time that the leader allows the other members to apply a large deletion, and to report the space
 * that the deletion frees. */
constexpr uint64_t RETENTION_DELETION_MS = 15000;
/* Time that the leader allows all members to apply a compaction of the history, and to release the
 * first pages. Writes that do not fit wait during this time. */
constexpr uint64_t RETENTION_FREEING_MS = 1000;
/* Minimum interval between log lines which report that the history was discarded for lack of
 * space. */
constexpr uint64_t RETENTION_LOSS_LOG_MS = 60000;
/* If only a minority of the members are low on space, the leader waits this long before it trims
 * the history. */
constexpr uint64_t RETENTION_WAIT_MS = 600000;
/* Interval between trims of the history for a minority that is low on space, once RETENTION_WAIT_MS
 * has passed. Each trim drops half of the excess. The interval gives those members time to free the
 * pages. */
constexpr uint64_t RETENTION_STEP_MS = 10000;
/* Divisor in the size threshold for an "oversized" revision. The leader limits the history to each
 * member's "ceiling", which is the largest history that the member recently had space for
 * (retention.h). The ceiling falls as keys and values grow. A revision is oversized if it is larger
 * than MAX(current ceiling, ceiling before the fall / RETENTION_LARGE_PART). An oversized revision
 * is kept for a while, despite the ceiling. */
constexpr unsigned RETENTION_LARGE_PART = 16;
/* A condition is raised if the history covers less than 1/RETENTION_FAR_SHORTER_PART of
 * -history-time. */
constexpr unsigned RETENTION_FAR_SHORTER_PART = 10;

/* ---- prefix quotas (quotas.h) ---- */

/* Percentage of its quota from which a prefix is reported as nearly full. */
constexpr unsigned QUOTA_WARNING_PERCENT = 80;
/* The interval between routine rounds is a multiple of their scan time, within these bounds. They
 * only keep the metrics and the condition up to date, and each needs a commit of the store. */
constexpr unsigned QUOTA_ROUTINE_FACTOR = 100;
constexpr uint64_t QUOTA_ROUTINE_MS = 10000;
constexpr uint64_t QUOTA_ROUTINE_MAX_MS = 600000;
/* The pause for an urgent round is QUOTA_PAUSE_MS for its commit, plus this multiple of its scan
 * time. A prefix that stays at its quota thus costs about a twentieth of one processor. */
constexpr uint64_t QUOTA_PAUSE_MS = 250;
constexpr unsigned QUOTA_PAUSE_FACTOR = 20;
/* Maximum of the pauses that are owed, so that a slow scan of a cold disk does not suspend the
 * quotas for long. */
constexpr uint64_t QUOTA_PAUSE_MAX_MS = 30000;
/* An urgent round begins although pauses of up to this length are still owed. */
constexpr uint64_t QUOTA_CREDIT_MS = 5000;
/* Maximum size, in bytes, of a change list whose keys are compared with the prefixes. A larger list
 * would hold the mutex too long, so all prefixes are measured instead. */
constexpr size_t QUOTA_CHANGES_BYTES_MAX = REQUEST_WAKE_BYTES_MAX;

/* ---- wall clocks ---- */

/* Tolerance for the leader's wall clock. That clock is used as the cluster's time unless it is
 * ahead of, or behind, the clocks of a majority by more than this time. The tolerance is needed
 * because the other clocks are known only from delayed reports. */
constexpr int CLOCKS_TOLERANCE_MS = 5000;
/* A wall clock counts as having been reset if it jumps by more than this time, relative to the
 * monotonic clock. A larger difference between the clocks of members also raises a condition. */
constexpr int CLOCKS_STEP_MS = 30000;
/* Number of report intervals for which the cluster's time must run without a jump, before tokens
 * expire by a time that no second clock confirms. A new leader corrects its time within one. */
constexpr unsigned CLOCKS_SETTLING_REPORTS = 2;

/* ---- snapshot transfers ---- */

/* The "window" of a snapshot transfer is the number of bytes that may be sent but unacknowledged.
 * It adapts to the receiver's rate, so that heartbeats still get through on a slow link. This is
 * the minimum window. */
constexpr unsigned SNAPSHOT_WINDOW_MIN = 4 << 10;
/* Initial window of a snapshot transfer, in bytes. */
constexpr unsigned SNAPSHOT_WINDOW_FIRST = 64 << 10;
/* Maximum window of a snapshot transfer, in bytes. */
constexpr unsigned SNAPSHOT_WINDOW_MAX = 1 << 20;
/* Number of round trips that are added to the timeout after which a chunk is sent again. */
constexpr unsigned SNAPSHOT_CHUNK_ROUND_TRIPS = 4;
/* After sending a chunk of a snapshot, the leader pauses for this multiple of the time that the
 * sending took, plus 1 ms. */
constexpr unsigned SNAPSHOT_PAUSE_FACTOR = 2;
/* Time after the last committed entry for which the leader makes those pauses. */
constexpr uint64_t SNAPSHOT_PAUSE_PERIOD_MS = 1000;
/* After a chunk could not be sent, the leader pauses, and then asks the peer how many bytes of the
 * snapshot the peer has. The pause is the timeout for a chunk's response, divided by this
 * number. */
constexpr unsigned SNAPSHOT_RETRY_PART = 8;
/* Time for which the leader keeps a snapshot file for a silent receiver, which may be restarting.
 * The value is a multiple of the timeout for the response to a chunk. */
constexpr unsigned SNAPSHOT_AWAIT_FACTOR = 50;
/* After a snapshot could not be written or did not fit, the next attempt waits for this multiple of
 * the failed attempt's duration. */
constexpr unsigned SNAPSHOT_RETRY_FACTOR = 4;
/* Minimum pause after a failed attempt to write or receive a snapshot. */
constexpr uint64_t SNAPSHOT_RETRY_MIN_MS = 1000;
/* Maximum pause after a failed attempt to write or receive a snapshot. */
constexpr uint64_t SNAPSHOT_RETRY_MAX_MS = 300000;
/* If a snapshot file did not fit on its receivers' disks, the leader writes a new one once the
 * store has shrunk by 1/SNAPSHOT_SHRUNK_PART of its size. */
constexpr unsigned SNAPSHOT_SHRUNK_PART = 32;

static_assert(SNAPSHOT_WINDOW_MIN <= SNAPSHOT_WINDOW_FIRST && SNAPSHOT_WINDOW_FIRST <= SNAPSHOT_WINDOW_MAX,
              "the first window is within its bounds");

/* ---- comparing the stores ---- */

/* Number of log entries between checkpoints. A checkpoint is an index at which all members record
 * their store's hash, in order to compare the hashes later. */
constexpr unsigned INTEGRITY_STEP = 64;
/* Number of checkpoint hashes that a member keeps. */
constexpr unsigned INTEGRITY_CHECKPOINTS = 1024;
/* Number of the latest entries for which a member also keeps the store's hash after each entry. */
constexpr unsigned INTEGRITY_RECENT = 256;
/* Maximum number of bytes of a corrupt record's key that a log line shows. */
constexpr size_t INTEGRITY_KEY_LOGGED_BYTES = 64;

/* Number of consecutive hash mismatches with one member after which the leader concludes that
 * no majority agrees on a hash. By then all voters have had time to report. */
constexpr unsigned INTEGRITY_PATIENCE = 3;

/* ---- scheduled backups ---- */

/* Delay before a failed backup is first retried. The delay doubles with each failure, up to
 * -backup-every. */
constexpr uint64_t BACKUP_RETRY_MIN_MS = 5000;
/* A backup counts as overdue when it is late by more than -backup-every, and also by more than this
 * time, which allows for startup. */
constexpr uint64_t BACKUP_OVERDUE_MIN_MS = 10000;
/* The ids of requested backups start below this number, so that JavaScript reads them exactly. */
constexpr uint64_t BACKUP_REQUEST_BASE_LIMIT = UINT64_C(1) << 48;

/* ---- archives ---- */

/* Time without a report after which an archive counts as silent. */
constexpr uint64_t ARCHIVE_SILENT_MS = 20000;
/* Time for which a member that has started or joined waits for the first report. */
constexpr uint64_t ARCHIVE_GRACE_MS = 30000;
/* A silent archive is forgotten when another one is reported this long after its last report. */
constexpr uint64_t ARCHIVE_RETIRED_MS = 3600000;
/* Lag at which an archive is late, and so are uploads whose last attempt has failed. */
constexpr uint64_t ARCHIVE_LATE_MS = 60000;
/* Lag at which other uploads are late. It allows for the upload of a large base backup. */
constexpr uint64_t ARCHIVE_UPLOADS_LATE_MS = 900000;

static_assert(4 * ARCHIVE_REPORT_MS < ARCHIVE_SILENT_MS, "a few lost reports are no silence");
static_assert(2 * ARCHIVE_MEMBERS_MS + ARCHIVE_REPORT_MS < ARCHIVE_GRACE_MS, "a new member gets a report in time");

/* ---- members ---- */

/* Time that a commit of the store should take (commit_pace.h). On a saturated disk, a write waits
 * for about one commit, and a scan for two. */
constexpr unsigned PACE_TARGET_MS = 40;
/* The target is at least this multiple of the disk's latency. Otherwise a disk with a high latency
 * would spend all its time on tiny commits. */
constexpr unsigned PACE_LATENCY_FACTOR = 4;
/* Each commit reduces the estimate of that latency by 1/PACE_LATENCY_COMMITS, rounded up. */
constexpr unsigned PACE_LATENCY_COMMITS = 64;
/* Lowest and initial limit on the size of a commit, in bytes: about 25 small writes. */
constexpr size_t PACE_SIZE_MIN = 128 << 10;
/* The time in full commits at which the disk counts as too slow. */
constexpr uint64_t PACE_BACKLOG_MS = 10000;
/* Each millisecond outside full commits cancels this many in them. The disk is therefore too slow
 * only if such commits take more than two thirds of the time. */
constexpr unsigned PACE_RECOVERY_FACTOR = 2;
/* Maximum time in full commits that is counted. It determines how long the warning outlasts the
 * load: at most 15 seconds. */
constexpr uint64_t PACE_BACKLOG_MAX_MS = 40000;

/* Time for which a busy thread must make no progress to count as stalled. */
constexpr unsigned STALL_MS = 5000;
/* Interval at which the timer task checks the threads for progress. */
constexpr uint64_t STALL_POLL_MS = 500;
/* Maximum number of committed entries by which a member may lag and still report that it is ready
 * for clients. */
constexpr unsigned READY_LAG_MAX = 1000;
/* Minimum size, in bytes, of a forwarded client request or response that counts as a sign that its
 * sender is alive. A shorter message may be a rejection from a former leader, which must not delay
 * an election. */
constexpr size_t DELIVER_BULK_MIN_BYTES = 1024;
/* Time after which a process exits if its peers keep rejecting it because another process is
 * running as the same member, or as a non-member while it still replays old configurations. */
constexpr uint64_t DUPLICATE_TIMEOUT_MS = 3000;
/* Minimum interval between log lines about a peer whose term is implausibly far ahead. */
constexpr uint64_t ABSURD_TERM_LOG_MS = 10000;
/* Time for which all members must support a newer format before the leader proposes the upgrade. */
constexpr uint64_t FORMAT_UPGRADE_WAIT_MS = 60000;
/* Interval at which the leader checks which formats the members support. */
constexpr uint64_t FORMAT_UPGRADE_POLL_MS = 100;

/* Age up to which a new cluster of one member, created empty or imported from etcd, is provisional.
 * A provisional cluster stops serving if another cluster still lists this server's address as a
 * member, and connects to it (split_brain.h). In an older cluster, such connections cause only a
 * warning. The value is chosen to outlast an outage of the other cluster. */
constexpr uint64_t PROVISIONAL_MS = UINT64_C(24) * 3600 * 1000;
/* Time for which a connection from another cluster (split_brain.h) counts as recent, in election
 * timeouts. It is long enough to span an election in that cluster. */
constexpr unsigned CALL_RECENT_TIMEOUTS = 3;
/* Minimum time for which a connection from another cluster counts as recent. */
constexpr uint64_t CALL_RECENT_MIN_MS = 3000;
/* Time after startup at which a condition is raised if a new cluster is still waiting for servers
 * in its -cluster list. From then on a majority may suffice (bootstrap.h). */
constexpr uint64_t BOOTSTRAP_OVERDUE_MS = 5000;

/* Maximum number of events that a member keeps for GET /events, at about 0.5 KB each. Events are
 * grouped by kind (timeline.c). When the list is full, a new event replaces the oldest event of the
 * largest group. */
constexpr unsigned TIMELINE_EVENTS_KEPT = 200;

/* Interval at which a member reviews the links between voters, and the priorities. */
constexpr uint64_t PEER_REVIEW_MS = 1000;
/* Interval at which a voting follower uses its link to each other one (voter_links.h). */
constexpr uint64_t LINK_PROBE_MS = 5000;
/* A link is broken after it has failed for this time plus two election timeouts. By then the leader
 * has missed a member that has stopped, and a probe has reached one that has started. */
constexpr uint64_t LINK_BROKEN_MS = 3 * LINK_PROBE_MS;

/* Time for which a voter of higher priority must be fit before it gets leadership (priority.h). */
constexpr uint64_t PRIORITY_WAIT_MS = 5000;
/* That time while the leader sends a snapshot, which the next leader would begin again. It is
 * limited because a snapshot may keep failing. */
constexpr uint64_t PRIORITY_SNAPSHOT_WAIT_MS = 300000;
/* Factor by which PRIORITY_WAIT_MS grows with each further turn of the voter. */
constexpr unsigned PRIORITY_WAIT_FACTOR = 4;
/* The longest wait. A voter's turns are forgotten when it has been steady for as long. */
constexpr uint64_t PRIORITY_WAIT_MAX_MS = 3600000;

static_assert(STALL_MS % STALL_POLL_MS == 0, "a stall is counted in polls");

#endif

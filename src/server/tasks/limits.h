/* limits.h -- limits and tuning of the tasks: their batch sizes and intervals. */
#ifndef SERVER_TASKS_LIMITS_H
#define SERVER_TASKS_LIMITS_H

#include "raft/limits.h"
#include "store/disk/limits.h"
#include "store/kv/limits.h"
#include "store/lmdb/limits.h"
#include "wire/limits.h"

/* ---- the writer, which writes the log, and the checkpointer, which moves it into LMDB ---- */

/* Maximum total size of the entries in one log write, in bytes, unless a single entry is larger.
 * Flushing 64 MB took so long that the disk counted as hung. */
#define WRITER_BYTES_MAX (4u << 20)
/* A log write that exceeds WRITER_BYTES_MAX gets more time before it counts as hung. It gets 1 ms
 * for each WRITER_BYTES_A_MS additional bytes. */
#define WRITER_BYTES_A_MS (16u << 10)
/* Each log write deletes only some of the compacted entries. The writer deletes the rest once it
 * has been idle for this time. */
#define WRITER_IDLE_MS 20
/* Delay before a log write that found the disk full is retried. */
#define WRITER_NO_SPACE_RETRY_MS 250
/* Delay before a log checkpoint or a store commit that found the disk full is retried. */
#define NO_SPACE_RETRY_MS 1000

/* ---- applier and decider ---- */

/* Maximum number of entries in a batch that the applier applies to the store. */
#define APPLY_ENTRIES_MAX 1024u
/* Maximum size of the entries in one batch of the applier, in bytes. A batch takes twice its size
 * in memory, because the replaced values are held too. */
#define APPLY_BYTES_MAX (1u << 20)
/* Pause between the applier's batches on a member on which no client is waiting. Without this
 * pause, the throughput of large updates drops by a twelfth and their p99 latency rises by a
 * fifth. */
#define APPLY_FOLLOWER_MS 10
/* Maximum number of entries by which the decider task may be ahead of the applier. The decider
 * computes the results of simple writes before the applier has applied them. The limit is needed
 * because scans have to wait until the applier has caught up. */
#define DECIDED_MAX 2048u
/* Maximum size of the entries by which the decider may be ahead of the applier, in bytes. */
#define DECIDED_BYTES_MAX (1u << 20)
/* Maximum share of the next commit's size (commit_pace.h) by which the decider may be ahead. */
#define DECIDED_PERCENT 67u

/* Age at which a small transaction is committed, if nothing needs it earlier (commit_policy.h).
 * It is under a minute, so that a write shows in the commit metrics within that common window. */
#define COMMIT_DEFERRED_MS 55000
/* Estimated size of a transaction, in bytes, at which its commit is no longer deferred. The limit
 * keeps a deferred commit short if a scan has to wait for it. It also bounds the entries that a
 * member must apply again after a crash. */
#define COMMIT_DEFERRED_BYTES (1u << 20)
/* Idle time after which the applier commits the store's LMDB transaction. */
#define COMMIT_IDLE_MS 20
/* Age at which the store's LMDB transaction is committed even if the applier is busy. Delaying the
 * commit saves most of the disk I/O when the same keys change repeatedly. */
#define COMMIT_MS 500
/* A lower age at which the store's LMDB transaction is committed. It applies instead of COMMIT_MS
 * for a while after a scan has had to wait for a commit. That halves the p99 latency of
 * repeated listings of many keys during small writes. */
#define COMMIT_SCANNING_MS 10
/* Time for which COMMIT_SCANNING_MS stays in effect after a scan has had to wait. */
#define COMMIT_SCANNING_PERIOD_MS 200
/* Estimated bytes of dirty pages in memory at which the store's transaction is committed. A store
 * of ten thousand small values stays below both this limit and COMMIT_HISTORY_BYTES, so its commits
 * are triggered by COMMIT_MS. */
#define COMMIT_BYTES (8u << 20)
/* The store's transaction is also committed once the history that it adds is estimated to take this
 * many bytes of memory. */
#define COMMIT_HISTORY_BYTES (6u << 20)
/* Number of copies of a written value that are in memory until the LMDB commit. One is in the
 * value's LMDB page, one in the store's table of recent changes, and one in a change list or log
 * entry. */
#define COMMIT_VALUE_COPIES 3u
/* Bytes of dirty pages that the estimate for COMMIT_BYTES assumes for each entry, in addition to
 * the entry's data. */
#define COMMIT_PAGE_BYTES 4096u
/* Pause between LMDB commits that only delete history below the compact revision, or only merge the
 * store's update queue. */
#define COMMIT_TRIM_PAUSE_MS 10
/* Time without entries after which the applier drains the store's update queue. */
#define COMMIT_DRAIN_MS 10000

/* A batch that takes this long to apply counts as slow in the metrics. This is etcd's default. */
#define APPLY_SLOW_MS 100

static_assert(COMMIT_IDLE_MS < COMMIT_MS, "an idle applier commits before a busy one");
static_assert(APPLY_FOLLOWER_MS < COMMIT_IDLE_MS, "a follower does not count as idle between two batches");
static_assert(COMMIT_BYTES + COMMIT_HISTORY_BYTES <= ENV_DIRTY_BYTES_MAX,
              "usual writes are committed before they spill");
static_assert(COMMIT_BYTES + COMMIT_HISTORY_BYTES <= BALLAST_BYTES_MAX,
              "the ballast holds one transaction with its history");
static_assert(COMMIT_BYTES / COMMIT_VALUE_COPIES + APPLY_BYTES_MAX + DECIDED_BYTES_MAX <= KV_RECENT_BYTES_MAX,
              "kv_recent holds the open transaction, and all that is decided meanwhile");

/* ---- senders, each of which sends messages to one peer ---- */

/* Maximum size of the entries in one AppendEntries request, in bytes, unless a single entry is
 * larger. Forwarded client requests and responses are also sent in pieces of this size. */
#define SEND_BYTES_MAX (256u << 10)
/* Size of the largest entry that is sent whole, in bytes. A larger entry is sent in pieces of
 * SEND_BYTES_MAX. Entries whose values are within the default -max-value-size are sent whole. */
#define SEND_WHOLE_ENTRY_MAX (2u << 20)
/* Maximum size of a message to a peer, in bytes, excluding the log entries or snapshot data that it
 * carries. */
#define SEND_HEAD_BYTES_MAX 4096u
/* Maximum size, in bytes, of a message that is sent without waking the sender task. If such a
 * message is due, the thread that releases the mutex may send the message itself. */
#define SEND_NOW_BYTES_MAX (32u << 10)
/* Time after sending entries at which a sender wakes up to send the new commit index. The entries
 * are probably committed by then. If further entries are due, they carry the index instead. */
#define SENDER_POLL_MS 2
/* A member whose address has changed announces the new address at this interval, until all members
 * know that address. */
#define SENDER_GREET_MS 500
/* Interval at which a sender samples the round-trip time of its connection. Each sample is a system
 * call. */
#define SENDER_ROUND_TRIP_MS 1000

static_assert(SEND_HEAD_BYTES_MAX + SEND_BYTES_MAX + ENTRY_PAYLOAD_MAX <= FRAME_PAYLOAD_MAX,
              "a frame holds the largest append");
static_assert(SEND_HEAD_BYTES_MAX + SNAPSHOT_CHUNK_BYTES_MAX <= FRAME_PAYLOAD_MAX, "a frame holds the largest chunk");
static_assert(SEND_HEAD_BYTES_MAX + SURVEY_RESPONSE_MAX_BYTES <= FRAME_PAYLOAD_MAX,
              "a frame holds the largest response to an activity survey");
static_assert(SEND_BYTES_MAX < SEND_WHOLE_ENTRY_MAX, "an entry that goes in pieces is alone in its append");
static_assert(SEND_BYTES_MAX < RAFT_WINDOW_BYTES_MAX, "several appends can be in flight to a peer");
static_assert(SENDER_POLL_MS <= RAFT_COMMIT_DELAY_MS, "no commit has to wake the sender to shorten its sleep");

/* ---- the snapshotter, which compacts the log, writes snapshots and checks the free space ---- */

/* Minimum interval between log compactions, each of which syncs the store. */
#define COMPACT_MS 250u
/* Minimum interval between log compactions while disk space is low. It is short because a fast
 * client could fill the disk during a longer pause. */
#define COMPACT_SHORT_MS 10u
/* Maximum time for which a write that does not fit waits for a log compaction to free disk
 * space. */
#define COMPACT_SPACE_MS 1000u
/* A write that does not fit waits for a log compaction only if the compaction is about to free at
 * least this many bytes. The writer always leaves a few compacted entries on disk, so a smaller
 * amount might never be freed. */
#define COMPACT_LEAVING_MIN (1u << 20)
/* After a new snapshot file is ready, log compaction waits this long for the file's transfer to
 * begin. */
#define COMPACT_PIN_MS 1000u

static_assert(COMPACT_SHORT_MS <= COMPACT_MS, "want of space does not slow compaction down");
static_assert(COMPACT_MS < COMPACT_SPACE_MS, "sets wait through the pause between two compactions");

/* Interval at which the snapshotter checks whether any peer still needs the snapshot file. */
#define SNAPSHOTTER_FILE_POLL_MS 1000u
/* Interval at which the snapshotter measures the free disk space. */
#define SNAPSHOTTER_SPACE_POLL_MS 1000u

/* ---- timer, and the leader's own entries (housekeeping.h) ---- */

/* Time without a message from any other member after which this member logs that none responds. */
#define TIMER_SILENCE_MS 5000
/* Delay before a leader retries a reconfiguration that it started without a client request. */
#define HOUSEKEEPING_RETRY_MS 50
/* Interval between a leader's attempts to transfer leadership without a client request. Attempts
 * are rare because a failed one blocks clients for an election timeout. */
#define HOUSEKEEPING_TRANSFER_MS 1000
/* Interval at which a leader proposes to abandon an interrupted restore, until the restore has
 * ended. Repeating that entry (COMMAND_RESTORE_ABANDON) is harmless. */
#define HOUSEKEEPING_ABANDON_MS 1000
/* Minimum number of keys that an entry must delete to get an audit line in the server's log. For a
 * range deletion, two keys suffice. */
#define AUDIT_MANY_KEYS 100
/* Maximum number of roles and permissions that the audit line about a user change lists. */
#define AUDIT_PERMISSIONS_LISTED 8u

/* ---- expirer, which deletes keys whose TTL has expired ---- */

/* Maximum number of expired keys that one transaction deletes. A new leader's scan for keys with a
 * TTL also reads this many keys at a time. */
#define EXPIRER_KEYS_MAX 1024u
/* Delay before the expirer retries a failed scan for keys with a TTL, or a failed proposal. */
#define EXPIRER_RETRY_MS 100

static_assert(EXPIRER_KEYS_MAX <= TXN_STEPS_MAX, "a transaction has a step for each key that expires");
static_assert(RECORD_KEY_MAX < COMMAND_PART_MAX / EXPIRER_KEYS_MAX, "an entry holds the keys that expire together");

/* ---- retainer, which compacts the history ---- */

/* Minimum interval at which the retainer checks whether the history needs trimming. */
#define RETAINER_PAUSE_MS 20u
/* Number of times that the retainer checks for expired history within one period of
 * -history-time. */
#define RETAINER_AGE_POLLS 60u
/* Maximum interval between the retainer's checks for history that is older than -history-time. */
#define RETAINER_AGE_POLL_MS 60000u
/* A history that exceeds its size limit is trimmed until it is below that limit by a margin. The
 * margin is the limit divided by this number, and keeps compaction entries rare. */
#define RETAINER_SLACK_PART 16u
/* Time for which a revision is kept if its changes alone exceed the history's size limit. */
#define RETAINER_OVERSIZE_MS 3600000u
/* The history is trimmed by age only once the wall clock has run for this long without a jump. */
#define RETAINER_STEADY_MS 600000u
/* Minimum interval between searches for the user or client that wrote most of the history. */
#define RETAINER_TOP_WRITER_MS 5000u
/* Minimum interval between log lines that report that the history was trimmed for lack of space. */
#define RETAINER_SPACE_LOG_MS 60000u

/* ---- scrubber, which verifies the records in the store ---- */

/* Maximum number of records that the scrubber verifies at a time, before it pauses. Ten million
 * keys take about three hours, with no noticeable load. */
#define SCRUB_RECORDS 512u
/* Maximum number of bytes that the scrubber verifies at a time. The last value may exceed the
 * limit. */
#define SCRUB_BYTES (1u << 20)
/* The scrubber's pause after a pass over the whole store, as a multiple of its usual pause. */
#define SCRUB_PASS_FACTOR 120u

/* ---- backup task ---- */

/* If a backup is due but the member cannot make it yet, the task checks again at this interval. */
#define BACKUP_TASK_WAIT_MS 250u
/* Interval at which the task checks whether the program of -backup-command has exited. */
#define BACKUP_COMMAND_POLL_MS 50u
/* Minimum timeout of -backup-command. The program is killed after this time or after -backup-every,
 * whichever is longer. */
#define BACKUP_COMMAND_LIMIT_MIN_MS 60000u
/* Interval at which a member with -backup-command checks for its first data, for a new destination,
 * and for the weekly refresh. The check does not access -backup-dir. */
#define BACKUP_REVIEW_MS 2000u
/* If the wall clock is this far behind its reading at the last backup, that backup's age is
 * unknown, and it is refreshed. A smaller step back delays the weekly refresh by as much. */
#define BACKUP_CLOCK_SLACK_MS (UINT64_C(24) * 60 * 60 * 1000)

/* ---- recorder, which writes the Raft core's inputs to a file (-record) ---- */

/* Number of the recorder's buffers. One is filled while the other is written to the file. */
#define RECORDER_BLOCKS 2u
/* Interval at which the buffered inputs are written to the file. If the process is killed, newer
 * inputs may be lost. */
#define RECORDER_FLUSH_MS 250
/* The kernel is asked to write the file to disk each time that the file has grown by this many
 * bytes. */
#define RECORDER_WRITE_OUT_BYTES (1u << 20)
/* Delay before the recorder tries again after an error on its file. */
#define RECORDER_RETRY_MS 10000
/* After a failed assertion, the process waits at most this long for the recorder to finish writing
 * its current buffer. */
#define RECORDER_ABORT_WAIT_MS 1000u

#endif

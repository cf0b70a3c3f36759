/* limits.h -- limits and tuning of the tasks: their batch sizes and intervals. */
#ifndef SERVER_TASKS_LIMITS_H
#define SERVER_TASKS_LIMITS_H

#include <stddef.h>
#include <stdint.h>

#include "raft/limits.h"
#include "store/disk/limits.h"
#include "store/kv/limits.h"
#include "store/lmdb/limits.h"
#include "wire/limits.h"

/* ---- the writer, which writes the log, and the checkpointer, which moves it into LMDB ---- */

/* Maximum total size of the entries in one log write, in bytes, unless a single entry is larger.
 * Flushing 64 MB took so long that the disk counted as hung. */
constexpr size_t WRITER_BYTES_MAX = 4 << 20;
/* A log write that exceeds WRITER_BYTES_MAX gets more time before it counts as hung. It gets 1 ms
 * for each WRITER_BYTES_A_MS additional bytes. */
constexpr uint64_t WRITER_BYTES_A_MS = 16 << 10;
/* Each log write deletes only some of the compacted entries. The writer deletes the rest once it
 * has been idle for this time. */
constexpr uint64_t WRITER_IDLE_MS = 20;
/* Delay before a log write that found the disk full is retried. */
constexpr uint64_t WRITER_NO_SPACE_RETRY_MS = 250;
/* Delay before a log checkpoint or a store commit that found the disk full is retried. */
constexpr uint64_t NO_SPACE_RETRY_MS = 1000;

/* ---- applier and decider ---- */

/* Maximum number of entries in a batch that the applier applies to the store. */
constexpr unsigned APPLY_ENTRIES_MAX = 1024;
/* Maximum size of the entries in one batch of the applier, in bytes. A batch takes twice its size
 * in memory, because the replaced values are held too. */
constexpr size_t APPLY_BYTES_MAX = 1 << 20;
/* Pause between the applier's batches on a member on which no client is waiting. Without this
 * pause, the throughput of large updates drops by a twelfth and their p99 latency rises by a
 * fifth. */
constexpr uint64_t APPLY_FOLLOWER_MS = 10;
/* Maximum number of entries by which the decider task may be ahead of the applier. The decider
 * computes the results of simple writes before the applier has applied them. The limit is needed
 * because scans have to wait until the applier has caught up. */
constexpr unsigned DECIDED_MAX = 2048;
/* Maximum size of the entries by which the decider may be ahead of the applier, in bytes. */
constexpr size_t DECIDED_BYTES_MAX = 1 << 20;
/* Maximum share of the next commit's size (commit_pace.h) by which the decider may be ahead. */
constexpr unsigned DECIDED_PERCENT = 67;

/* Age at which a small transaction is committed, if nothing needs it earlier (commit_policy.h).
 * It is under a minute, so that a write shows in the commit metrics within that common window. */
constexpr uint64_t COMMIT_DEFERRED_MS = 55000;
/* Estimated size of a transaction, in bytes, at which its commit is no longer deferred. The limit
 * keeps a deferred commit short if a scan has to wait for it. It also bounds the entries that a
 * member must apply again after a crash. */
constexpr size_t COMMIT_DEFERRED_BYTES = 1 << 20;
/* Idle time after which the applier commits the store's LMDB transaction. */
constexpr uint64_t COMMIT_IDLE_MS = 20;
/* Age at which the store's LMDB transaction is committed even if the applier is busy. Delaying the
 * commit saves most of the disk I/O when the same keys change repeatedly. */
constexpr uint64_t COMMIT_MS = 500;
/* A lower age at which the store's LMDB transaction is committed. It applies instead of COMMIT_MS
 * for a while after a scan has had to wait for a commit. That halves the p99 latency of
 * repeated listings of many keys during small writes. */
constexpr uint64_t COMMIT_SCANNING_MS = 10;
/* Time for which COMMIT_SCANNING_MS stays in effect after a scan has had to wait. */
constexpr uint64_t COMMIT_SCANNING_PERIOD_MS = 200;
/* Estimated bytes of dirty pages in memory at which the store's transaction is committed. A store
 * of ten thousand small values stays below both this limit and COMMIT_HISTORY_BYTES, so its commits
 * are triggered by COMMIT_MS. */
constexpr size_t COMMIT_BYTES = 8 << 20;
/* The store's transaction is also committed once the history that it adds is estimated to take this
 * many bytes of memory. */
constexpr size_t COMMIT_HISTORY_BYTES = 6 << 20;
/* Number of copies of a written value that are in memory until the LMDB commit. One is in the
 * value's LMDB page, one in the store's table of recent changes, and one in a change list or log
 * entry. */
constexpr unsigned COMMIT_VALUE_COPIES = 3;
/* Bytes of dirty pages that the estimate for COMMIT_BYTES assumes for each entry, in addition to
 * the entry's data. */
constexpr size_t COMMIT_PAGE_BYTES = 4096;
/* Pause between LMDB commits that only delete history below the compact revision, or only merge the
 * store's update queue. */
constexpr uint64_t COMMIT_TRIM_PAUSE_MS = 10;
/* Time without entries after which the applier drains the store's update queue. */
constexpr uint64_t COMMIT_DRAIN_MS = 10000;

/* A batch that takes this long to apply counts as slow in the metrics. This is etcd's default. */
constexpr uint64_t APPLY_SLOW_MS = 100;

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
constexpr size_t SEND_BYTES_MAX = 256 << 10;
/* Size of the largest entry that is sent whole, in bytes. A larger entry is sent in pieces of
 * SEND_BYTES_MAX. Entries whose values are within the default -max-value-size are sent whole. */
constexpr unsigned SEND_WHOLE_ENTRY_MAX = 2 << 20;
/* Maximum size of a message to a peer, in bytes, excluding the log entries or snapshot data that it
 * carries. */
constexpr size_t SEND_HEAD_BYTES_MAX = 4096;
/* Maximum size, in bytes, of a message that is sent without waking the sender task. If such a
 * message is due, the thread that releases the mutex may send the message itself. */
constexpr size_t SEND_NOW_BYTES_MAX = 32 << 10;
/* Time after sending entries at which a sender wakes up to send the new commit index. The entries
 * are probably committed by then. If further entries are due, they carry the index instead. */
constexpr uint64_t SENDER_POLL_MS = 2;
/* A member whose address has changed announces the new address at this interval, until all members
 * know that address. */
constexpr uint64_t SENDER_GREET_MS = 500;
/* Interval at which a sender samples the round-trip time of its connection. Each sample is a system
 * call. */
constexpr uint64_t SENDER_ROUND_TRIP_MS = 1000;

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
constexpr uint64_t COMPACT_MS = 250;
/* Minimum interval between log compactions while disk space is low. It is short because a fast
 * client could fill the disk during a longer pause. */
constexpr uint64_t COMPACT_SHORT_MS = 10;
/* Maximum time for which a write that does not fit waits for a log compaction to free disk
 * space. */
constexpr uint64_t COMPACT_SPACE_MS = 1000;
/* A write that does not fit waits for a log compaction only if the compaction is about to free at
 * least this many bytes. The writer always leaves a few compacted entries on disk, so a smaller
 * amount might never be freed. */
constexpr unsigned COMPACT_LEAVING_MIN = 1 << 20;
/* After a new snapshot file is ready, log compaction waits this long for the file's transfer to
 * begin. */
constexpr uint64_t COMPACT_PIN_MS = 1000;

static_assert(COMPACT_SHORT_MS <= COMPACT_MS, "want of space does not slow compaction down");
static_assert(COMPACT_MS < COMPACT_SPACE_MS, "sets wait through the pause between two compactions");

/* Interval at which the snapshotter checks whether any peer still needs the snapshot file. */
constexpr uint64_t SNAPSHOTTER_FILE_POLL_MS = 1000;
/* Interval at which the snapshotter measures the free disk space. */
constexpr uint64_t SNAPSHOTTER_SPACE_POLL_MS = 1000;

/* ---- timer, and the leader's own entries (housekeeping.h) ---- */

/* Time without a message from any other member after which this member logs that none responds. */
constexpr uint64_t TIMER_SILENCE_MS = 5000;
/* Delay before a leader retries a reconfiguration that it started without a client request. */
constexpr uint64_t HOUSEKEEPING_RETRY_MS = 50;
/* Interval between a leader's attempts to transfer leadership without a client request. Attempts
 * are rare because a failed one blocks clients for an election timeout. */
constexpr uint64_t HOUSEKEEPING_TRANSFER_MS = 1000;
/* Interval at which a leader proposes to abandon an interrupted restore, until the restore has
 * ended. Repeating that entry (COMMAND_RESTORE_ABANDON) is harmless. */
constexpr uint64_t HOUSEKEEPING_ABANDON_MS = 1000;
/* Minimum number of keys that an entry must delete to get an audit line in the server's log. For a
 * range deletion, two keys suffice. */
constexpr unsigned AUDIT_MANY_KEYS = 100;
/* Maximum number of roles and permissions that the audit line about a user change lists. */
constexpr unsigned AUDIT_PERMISSIONS_LISTED = 8;

/* ---- expirer, which deletes keys whose TTL has expired ---- */

/* Maximum number of expired keys that one transaction deletes. A new leader's scan for keys with a
 * TTL also reads this many keys at a time. */
constexpr unsigned EXPIRER_KEYS_MAX = 1024;
/* Delay before the expirer retries a failed scan for keys with a TTL, or a failed proposal. */
constexpr uint64_t EXPIRER_RETRY_MS = 100;

static_assert(EXPIRER_KEYS_MAX <= TXN_STEPS_MAX, "a transaction has a step for each key that expires");
static_assert(RECORD_KEY_MAX < COMMAND_PART_MAX / EXPIRER_KEYS_MAX, "an entry holds the keys that expire together");

/* ---- retainer, which compacts the history ---- */

/* Minimum interval at which the retainer checks whether the history needs trimming. */
constexpr uint64_t RETAINER_PAUSE_MS = 20;
/* Number of times that the retainer checks for expired history within one period of
 * -history-time. */
constexpr unsigned RETAINER_AGE_POLLS = 60;
/* Maximum interval between the retainer's checks for history that is older than -history-time. */
constexpr uint64_t RETAINER_AGE_POLL_MS = 60000;
/* A history that exceeds its size limit is trimmed until it is below that limit by a margin. The
 * margin is the limit divided by this number, and keeps compaction entries rare. */
constexpr unsigned RETAINER_SLACK_PART = 16;
/* Time for which a revision is kept if its changes alone exceed the history's size limit. */
constexpr uint64_t RETAINER_OVERSIZE_MS = 3600000;
/* The history is trimmed by age only once the wall clock has run for this long without a jump. */
constexpr uint64_t RETAINER_STEADY_MS = 600000;
/* Minimum interval between searches for the user or client that wrote most of the history. */
constexpr uint64_t RETAINER_TOP_WRITER_MS = 5000;
/* Minimum interval between log lines that report that the history was trimmed for lack of space. */
constexpr uint64_t RETAINER_SPACE_LOG_MS = 60000;

/* ---- scrubber, which verifies the records in the store ---- */

/* Maximum number of records that the scrubber verifies at a time, before it pauses. Ten million
 * keys take about three hours, with no noticeable load. */
constexpr unsigned SCRUB_RECORDS = 512;
/* Maximum number of bytes that the scrubber verifies at a time. The last value may exceed the
 * limit. */
constexpr size_t SCRUB_BYTES = 1 << 20;
/* After a slow step, the scrubber pauses for this multiple of the step's duration. Checking the
 * pages of a large store would otherwise cost a busy member a tenth of its throughput. */
constexpr unsigned SCRUB_PAUSE_FACTOR = 50;
/* The limit of such a pause, as a multiple of the usual one, so that a pass ends on a slow disk. */
constexpr unsigned SCRUB_LONGEST_PAUSE_FACTOR = 10;
/* The scrubber's pause after a pass over the whole store, as a multiple of its usual pause. */
constexpr unsigned SCRUB_PASS_FACTOR = 120;

/* ---- backup task ---- */

/* If a backup is due but the member cannot make it yet, the task checks again at this interval. */
constexpr uint64_t BACKUP_TASK_WAIT_MS = 250;
/* Interval at which the task checks whether the program of -backup-command has exited. */
constexpr uint64_t BACKUP_COMMAND_POLL_MS = 50;
/* Minimum timeout of -backup-command. The program is killed after this time or after -backup-every,
 * whichever is longer. */
constexpr uint64_t BACKUP_COMMAND_LIMIT_MIN_MS = 60000;
/* Interval at which a member with -backup-command checks for its first data, for a new destination,
 * and for the weekly refresh. The check does not access -backup-dir. */
constexpr uint64_t BACKUP_REVIEW_MS = 2000;
/* If the wall clock is this far behind its reading at the last backup, that backup's age is
 * unknown, and it is refreshed. A smaller step back delays the weekly refresh by as much. */
constexpr uint64_t BACKUP_CLOCK_SLACK_MS = UINT64_C(24) * 60 * 60 * 1000;

/* ---- recorder, which writes the Raft core's inputs to a file (-record) ---- */

/* Number of the recorder's buffers. One is filled while the other is written to the file. */
constexpr unsigned RECORDER_BLOCKS = 2;
/* Interval at which the buffered inputs are written to the file. If the process is killed, newer
 * inputs may be lost. */
constexpr uint64_t RECORDER_FLUSH_MS = 250;
/* The kernel is asked to write the file to disk each time that the file has grown by this many
 * bytes. */
constexpr size_t RECORDER_WRITE_OUT_BYTES = 1 << 20;
/* Delay before the recorder tries again after an error on its file. */
constexpr uint64_t RECORDER_RETRY_MS = 10000;
/* After a failed assertion, the process waits at most this long for the recorder to finish writing
 * its current buffer. */
constexpr uint64_t RECORDER_ABORT_WAIT_MS = 1000;

/* ---- the eraser ---- */

/* If applying the log to the store's copy took at most this long, the applier does the next round.
 * Writes that the decider cannot answer wait for that round. */
constexpr uint64_t ERASER_LAST_ROUND_MS = 50;
/* How long a leader keeps the log for responding peers that lack the erasure's entry. Afterwards
 * they need a snapshot. */
constexpr uint64_t ERASER_PEER_WAIT_MS = 10000;
/* How long the eraser waits for an old snapshot file to be removed, before it reports the file. */
constexpr uint64_t ERASER_SNAPSHOT_WAIT_MS = 60000;
/* Interval at which the eraser checks for those peers, and for old snapshot files. */
constexpr uint64_t ERASER_POLL_MS = 50;

#endif

/* limits.h -- limits and tuning of the tasks: their batch sizes and intervals. */
#ifndef SERVER_TASKS_LIMITS_H
#define SERVER_TASKS_LIMITS_H

#include "raft/limits.h"
#include "store/disk/limits.h"
#include "store/kv/limits.h"
#include "store/lmdb/limits.h"
#include "wire/limits.h"

/* ---- writer and checkpointer ---- */

/* Maximum entry bytes per write. Flushing 64 MB took so long that the disk counted as hung. */
#define WRITER_BYTES_MAX (4u << 20)
/* A write that exceeds WRITER_BYTES_MAX gets more time before it counts as hung: 1 ms for every so
 * many additional bytes. */
#define WRITER_BYTES_A_MS (16u << 10)
/* Each write deletes only some of the compacted entries. The writer deletes the rest after it has
 * been idle for this time. */
#define WRITER_IDLE_MS 20
/* Retry delays when the disk is full: for a log write, and for a checkpoint or commit. */
#define WRITER_NO_SPACE_RETRY_MS 250
#define NO_SPACE_RETRY_MS        1000

/* ---- applier and decider ---- */

/* Maximum entries and bytes in a batch that the applier applies. A batch takes twice its size in
 * memory, because the replaced values are held too. */
#define APPLY_ENTRIES_MAX 1024u
#define APPLY_BYTES_MAX   (1u << 20)
/* Pause between batches on a member for which no client is waiting. Without it, the throughput of
 * large updates drops by a twelfth and their p99 latency rises by a fifth. */
#define APPLY_FOLLOWER_MS 10
/* The decider computes the results of simple writes ahead of the applier, by at most this many
 * entries and bytes. The lead is limited because listings have to wait until the applier has caught
 * up. */
#define DECIDED_MAX       2048u
#define DECIDED_BYTES_MAX (1u << 20)

/* The applier commits the store's transaction once it has been idle for COMMIT_IDLE_MS, or once the
 * transaction is COMMIT_MS old. Delaying the commit saves most of the disk I/O when the same keys
 * change repeatedly. */
#define COMMIT_IDLE_MS 20
#define COMMIT_MS      500
/* After a scan has had to wait for a commit, COMMIT_SCANNING_MS replaces COMMIT_MS for the next
 * COMMIT_SCANNING_PERIOD_MS. This halves the p99 latency of repeated listings during small
 * writes. */
#define COMMIT_SCANNING_MS        10
#define COMMIT_SCANNING_PERIOD_MS 200
/* The transaction is also committed once its dirty pages, or its history, are estimated to take
 * this much memory. A store of ten thousand small values stays below these limits, so its commits
 * are triggered by COMMIT_MS. */
#define COMMIT_BYTES         (8u << 20)
#define COMMIT_HISTORY_BYTES (6u << 20)
/* Copies of a value that are in memory until the commit: in its LMDB page, in the table of recent
 * changes (kv_recent), and in change lists or log entries. */
#define COMMIT_VALUE_COPIES 3u
/* Additional dirty page bytes assumed for each entry. */
#define COMMIT_PAGE_BYTES 4096u
/* Pause between commits that only delete rows below the compact revision. */
#define COMMIT_TRIM_PAUSE_MS 10

_Static_assert(COMMIT_IDLE_MS < COMMIT_MS, "an idle applier commits before a busy one");
_Static_assert(APPLY_FOLLOWER_MS < COMMIT_IDLE_MS, "a follower does not count as idle between two batches");
_Static_assert(COMMIT_BYTES + COMMIT_HISTORY_BYTES <= ENV_DIRTY_BYTES_MAX,
               "usual writes are committed before they spill");
_Static_assert(COMMIT_BYTES + COMMIT_HISTORY_BYTES <= BALLAST_BYTES_MAX,
               "the ballast holds one transaction with its history");
_Static_assert(COMMIT_BYTES / COMMIT_VALUE_COPIES + APPLY_BYTES_MAX + DECIDED_BYTES_MAX <= KV_RECENT_BYTES_MAX,
               "kv_recent holds the open transaction, and all that is decided meanwhile");

/* ---- senders ---- */

/* Maximum entry bytes per AppendEntries request, unless a single entry is larger. Forwarded client
 * requests and responses are also sent in pieces of this size. */
#define SEND_BYTES_MAX (256u << 10)
/* Largest entry that is sent whole; a larger entry is sent in pieces of SEND_BYTES_MAX. Values
 * within the default size limit stay below it. */
#define SEND_WHOLE_ENTRY_MAX (2u << 20)
/* Maximum size of a frame, excluding its entries or chunk data. */
#define SEND_HEAD_BYTES_MAX 4096u
/* Largest message that the thread which releases the mutex sends itself. Larger messages are left
 * to the sender task's own thread. */
#define SEND_NOW_BYTES_MAX (32u << 10)
/* After sending entries, a sender checks for new messages again after this delay. By then the
 * entries are probably committed, and the peer must be sent the new commit index unless further
 * entries carry it. */
#define SENDER_POLL_MS 2
/* A member whose address has changed announces the new address at this interval, until all members
 * know it. */
#define SENDER_GREET_MS 500
/* Interval between samples of the link's round-trip time. Each sample is a system call. */
#define SENDER_ROUND_TRIP_MS 1000

_Static_assert(SEND_HEAD_BYTES_MAX + SEND_BYTES_MAX + ENTRY_PAYLOAD_MAX <= FRAME_PAYLOAD_MAX,
               "a frame holds the largest append");
_Static_assert(SEND_HEAD_BYTES_MAX + SNAPSHOT_CHUNK_BYTES_MAX <= FRAME_PAYLOAD_MAX, "a frame holds the largest chunk");
_Static_assert(SEND_HEAD_BYTES_MAX + SURVEY_RESPONSE_MAX_BYTES <= FRAME_PAYLOAD_MAX,
               "a frame holds the largest response to a survey");
_Static_assert(SEND_BYTES_MAX < SEND_WHOLE_ENTRY_MAX, "an entry that goes in pieces is alone in its append");
_Static_assert(SEND_BYTES_MAX < RAFT_WINDOW_BYTES_MAX, "several appends can be in flight to a peer");
_Static_assert(SENDER_POLL_MS <= RAFT_COMMIT_DELAY_MS, "no commit has to wake the sender to shorten its sleep");

/* ---- snapshotter ---- */

/* Minimum interval between log compactions, each of which syncs the store. */
#define COMPACT_MS 250u
/* Minimum interval between log compactions while space is low, because a fast client fills the disk
 * quickly. */
#define COMPACT_SHORT_MS 10u
/* Time for which writes wait for the space that a compaction frees. */
#define COMPACT_SPACE_MS 1000u
/* Writes wait for a log compaction only if it is about to free at least this many bytes. A smaller
 * amount may be just the few compacted entries that the writer leaves undeleted. */
#define COMPACT_LEAVING_MIN (1u << 20)
/* After a new snapshot file is ready, log compaction waits this long for its transfer to begin. */
#define COMPACT_PIN_MS 1000u

_Static_assert(COMPACT_SHORT_MS <= COMPACT_MS, "want of space does not slow compaction down");
_Static_assert(COMPACT_MS < COMPACT_SPACE_MS, "sets wait through the pause between two compactions");

/* Interval of checks whether the snapshot file is still needed. */
#define SNAPSHOTTER_FILE_POLL_MS  1000u
#define SNAPSHOTTER_SPACE_POLL_MS 1000u /* interval of free space checks */

/* ---- timer, and the leader's own entries (housekeeping.h) ---- */

/* Time without a message from any member after which the silence is logged. */
#define TIMER_SILENCE_MS 5000
/* Delay before a leader retries a reconfiguration that it started itself. */
#define HOUSEKEEPING_RETRY_MS 50
/* Interval between leadership transfer attempts. A failed attempt blocks clients for an election
 * timeout. */
#define HOUSEKEEPING_TRANSFER_MS 1000
/* Interval between proposals of COMMAND_RESTORE_ABANDON, which is idempotent. */
#define HOUSEKEEPING_ABANDON_MS 1000
/* Minimum number of keys for which a deletion is logged. For a range deletion, two keys suffice. */
#define AUDIT_MANY_KEYS 100
/* Roles and permissions listed in the log line about a user. */
#define AUDIT_PERMISSIONS_LISTED 8u

/* ---- expirer, which deletes keys whose TTL has expired ---- */

/* Keys that one transaction deletes, and keys that a new leader's scan for TTLs reads at a time. */
#define EXPIRER_KEYS_MAX 1024u
#define EXPIRER_RETRY_MS 100 /* retry delay for a failed search or proposal */

_Static_assert(EXPIRER_KEYS_MAX <= TXN_STEPS_MAX, "a transaction has a step for each key that expires");
_Static_assert(RECORD_KEY_MAX < COMMAND_PART_MAX / EXPIRER_KEYS_MAX, "an entry holds the keys that expire together");

/* ---- retainer, which compacts the history ---- */

#define RETAINER_PAUSE_MS    20u    /* minimum interval between polls */
#define RETAINER_AGE_POLLS   60u    /* checks of the history's age per -history-time */
#define RETAINER_AGE_POLL_MS 60000u /* maximum interval between checks of the history's age */
/* The history is trimmed to 1/N below its size limit, so that compaction entries are rare. */
#define RETAINER_SLACK_PART 16u
/* Time for which a single revision is kept although it exceeds the history's size limit. */
#define RETAINER_OVERSIZE_MS 3600000u
/* The history is trimmed by age only if the wall clock has not jumped for this long. */
#define RETAINER_STEADY_MS 600000u
/* Interval between searches for the user or client that wrote most of the history. */
#define RETAINER_TOP_WRITER_MS 5000u
#define RETAINER_SPACE_LOG_MS  60000u /* interval of log lines about low space */

/* ---- scrubber, which verifies the records in the store ---- */

/* Records and bytes that the scrubber verifies in one step. The last value may exceed the byte
 * limit. Ten million keys take about three hours, with no noticeable load. */
#define SCRUB_RECORDS 512u
#define SCRUB_BYTES   (1u << 20)
/* Pause after a full pass, as a multiple of the pause after a step. */
#define SCRUB_PASS_FACTOR 120u

/* ---- backup task ---- */

/* Poll interval until the member is able to make a backup that is due. */
#define BACKUP_TASK_WAIT_MS 250u
/* Poll interval while -backup-command runs. */
#define BACKUP_COMMAND_POLL_MS 50u
/* Minimum timeout of the command, which is otherwise killed after -backup-every. */
#define BACKUP_COMMAND_LIMIT_MIN_MS 60000u
/* Time for which a shutdown waits for the killed command to exit. */
#define BACKUP_COMMAND_STOP_MS 200u
/* Each poll reads the command's output in up to BACKUP_COMMAND_PIECES_MAX pieces of
 * BACKUP_COMMAND_PIECE_BYTES, which is enough to empty a pipe. BACKUP_COMMAND_LINE_SIZE bytes of
 * the last line are kept for an error message. */
#define BACKUP_COMMAND_PIECE_BYTES 4096u
#define BACKUP_COMMAND_PIECES_MAX  16u
#define BACKUP_COMMAND_LINE_SIZE   200u

/* ---- recorder, which writes the Raft core's inputs to a file (-record) ---- */

#define RECORDER_BLOCKS   2u  /* buffers: one is filled while the other is written */
#define RECORDER_FLUSH_MS 250 /* flush interval; a kill may lose newer inputs */
/* The kernel is asked to write the file to disk after every so many bytes. */
#define RECORDER_WRITE_OUT_BYTES (1u << 20)
#define RECORDER_RETRY_MS        10000 /* retry delay after a file error */
/* After a failed assertion, the process waits this long for the buffer that is being written. */
#define RECORDER_ABORT_WAIT_MS 1000u

#endif

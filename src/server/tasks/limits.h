/* limits.h -- limits and tunings of the tasks: how much each does at once, and when it does it
 * again. */
#ifndef SERVER_TASKS_LIMITS_H
#define SERVER_TASKS_LIMITS_H

#include "raft/limits.h"
#include "store/disk/limits.h"
#include "store/kv/limits.h"
#include "store/lmdb/limits.h"
#include "wire/limits.h"

/* ---- writer and checkpointer ---- */

/* Of the entries of one write. A flush of 64 MB took so long that the disk counted as hung. */
#define WRITER_BYTES_MAX (4u << 20)
/* The write of a longer entry counts as hung 1 ms later for each so many bytes beyond that. */
#define WRITER_BYTES_A_MS (16u << 10)
/* After a write that has deleted few compacted entries, until the writer deletes the others. */
#define WRITER_IDLE_MS 20
/* After a write to the log that found no space; and after a checkpoint or a commit. */
#define WRITER_NO_SPACE_RETRY_MS 250
#define NO_SPACE_RETRY_MS        1000

/* ---- applier and decider ---- */

/* Of one batch of entries. Its bytes are in memory twice: with the values that they replace. */
#define APPLY_ENTRIES_MAX 1024u
#define APPLY_BYTES_MAX   (1u << 20)
/* Between two batches of a member for which no client waits. Without the pause, large updates are a
 * twelfth fewer and their p99 is a fifth longer. */
#define APPLY_FOLLOWER_MS 10
/* Entries, and their bytes, by which the decider may lead: listings wait for the applier. */
#define DECIDED_MAX       2048u
#define DECIDED_BYTES_MAX (1u << 20)

/* The store's transaction is committed when nothing has come for so long, or at this age. A commit
 * that can wait saves most of the disk's work where the same keys change again and again. */
#define COMMIT_IDLE_MS 20
#define COMMIT_MS      500
/* Or when its changed pages may take so much memory, or its history. A store of ten thousand small
 * values fits: then COMMIT_MS ends a transaction. */
#define COMMIT_BYTES         (8u << 20)
#define COMMIT_HISTORY_BYTES (6u << 20)
/* Of a value until the commit: in its page, in kv_recent, and in lists of changes or entries. */
#define COMMIT_VALUE_COPIES 3u
/* Of changed pages, which each entry is taken to cause besides. */
#define COMMIT_PAGE_BYTES 4096u
/* Between two commits that only delete rows below the floor. */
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

/* Of the entries of one append, unless one is larger, and of a piece of forwarded messages. */
#define SEND_BYTES_MAX (256u << 10)
/* A longer entry goes in pieces of that size. Values of the default size stay below it. */
#define SEND_WHOLE_ENTRY_MAX (2u << 20)
/* Of a frame, without its entries or the bytes of a chunk. */
#define SEND_HEAD_BYTES_MAX 4096u
/* A larger message is left to the sender's own thread. */
#define SEND_NOW_BYTES_MAX (32u << 10)
/* After entries were sent, the sender looks again by itself after so long. They will soon be
 * committed, and the new commit index must follow them unless other entries carry it. */
#define SENDER_LOOK_MS 2
/* Between two hellos of a member that moved, until all know its address. */
#define SENDER_GREET_MS 500
/* Between two looks at the round trip of the link; each is a system call. */
#define SENDER_ROUND_TRIP_MS 1000

_Static_assert(SEND_HEAD_BYTES_MAX + SEND_BYTES_MAX + ENTRY_PAYLOAD_MAX <= FRAME_PAYLOAD_MAX,
               "a frame holds the largest append");
_Static_assert(SEND_HEAD_BYTES_MAX + SNAPSHOT_CHUNK_BYTES_MAX <= FRAME_PAYLOAD_MAX, "a frame holds the largest chunk");
_Static_assert(SEND_HEAD_BYTES_MAX + SURVEY_REPLY_MAX_BYTES <= FRAME_PAYLOAD_MAX,
               "a frame holds the largest reply to a survey");
_Static_assert(SEND_BYTES_MAX < SEND_WHOLE_ENTRY_MAX, "an entry that goes in pieces is alone in its append");
_Static_assert(SEND_BYTES_MAX < RAFT_WINDOW_BYTES_MAX, "several appends can be in flight to a peer");
_Static_assert(SENDER_LOOK_MS <= RAFT_COMMIT_DELAY_MS, "no commit has to wake the sender to shorten its sleep");

/* ---- snapshotter ---- */

/* Between two compactions: each syncs the store. */
#define COMPACT_MS 250u
/* The same while space is short: a fast client fills it quickly. */
#define COMPACT_SHORT_MS 10u
/* Sets wait so long for the space that a compaction frees. */
#define COMPACT_SPACE_MS 1000u
/* They do not wait for fewer bytes: the writer leaves a few entries undeleted. */
#define COMPACT_LEAVING_MIN (1u << 20)
/* Compaction waits so long for the transfer of a new snapshot. */
#define COMPACT_PIN_MS 1000u

_Static_assert(COMPACT_SHORT_MS <= COMPACT_MS, "want of space does not slow compaction down");
_Static_assert(COMPACT_MS < COMPACT_SPACE_MS, "sets wait through the pause between two compactions");

#define SNAPSHOTTER_FILE_LOOK_MS  1000u /* between two checks whether the file is needed */
#define SNAPSHOTTER_RETRY_MS      1000u /* after the file could not be written */
#define SNAPSHOTTER_SPACE_LOOK_MS 1000u /* between two checks of the free space */

/* ---- timer and housekeeping ---- */

/* Without a message from any member, before that is logged. */
#define TIMER_SILENCE_MS 5000
/* Before a leader tries a reconfiguration of its own again. */
#define HOUSEKEEPING_RETRY_MS 50
/* Between two attempts to hand over: a failed one stops clients for an election timeout. */
#define HOUSEKEEPING_HAND_OVER_MS 1000
/* Between two proposals of COMMAND_RESTORE_ABANDON; a repeated one has no effect. */
#define HOUSEKEEPING_ABANDON_MS 1000
/* A deletion of a range is logged from two keys on, and any other from so many. */
#define AUDIT_MANY_KEYS 100
/* Roles and permissions that the line about a user names. */
#define AUDIT_RIGHTS_SHOWN 8u

/* ---- expirer ---- */

#define EXPIRER_KEYS_MAX 1024u /* of one transaction, and of one step of a search */
#define EXPIRER_RETRY_MS 100   /* after a search or a proposal has failed */

_Static_assert(EXPIRER_KEYS_MAX <= TXN_STEPS_MAX, "a transaction has a step for each key that expires");
_Static_assert(RECORD_KEY_MAX < COMMAND_PART_MAX / EXPIRER_KEYS_MAX, "an entry holds the keys that expire together");

/* ---- retainer ---- */

#define RETAINER_PAUSE_MS      20u      /* at least, between two looks */
#define RETAINER_AGE_LOOKS     60u      /* at the age of the history, within -history-time */
#define RETAINER_AGE_LOOK_MS   60000u   /* at most, between two of these */
#define RETAINER_SLACK_PART    16u      /* of a size is dropped in advance, so entries are rare */
#define RETAINER_OVERSIZE_MS   3600000u /* for a revision that alone exceeds -history-size */
#define RETAINER_STEADY_MS     600000u  /* without a step, before the clock makes changes old */
#define RETAINER_TOP_WRITER_MS 5000u    /* between two looks at who fills the history */
#define RETAINER_SPACE_LOG_MS  60000u   /* between two log lines about a want of space */

/* ---- scrubber ---- */

/* Of one step, whose last value may exceed the bytes. Ten million keys take some three hours, at no
 * noticeable load. */
#define SCRUB_RECORDS 512u
#define SCRUB_BYTES   (1u << 20)
/* The pause after a whole pass is so many times that after a step. */
#define SCRUB_PASS_FACTOR 120u

/* ---- archiver ---- */

/* Between two looks whether the member can make a backup that is due. */
#define ARCHIVER_WAIT_MS 250u
/* Between two looks at -backup-command. */
#define BACKUP_COMMAND_LOOK_MS 50u
/* It is killed after -backup-every, but not before this time. */
#define BACKUP_COMMAND_LIMIT_MIN_MS 60000u
/* A stop waits so long for its end, after it was killed. */
#define BACKUP_COMMAND_STOP_MS 200u
/* Of its output: read at each look, which empties a pipe, and kept for a message. */
#define BACKUP_COMMAND_PIECE_BYTES 4096u
#define BACKUP_COMMAND_PIECES_MAX  16u
#define BACKUP_COMMAND_LINE_SIZE   200u

/* ---- recorder ---- */

#define RECORDER_BLOCKS          2u         /* one is filled while the other is written */
#define RECORDER_FLUSH_MS        250        /* a kill may lose the inputs of so long */
#define RECORDER_WRITE_OUT_BYTES (1u << 20) /* after so many, the file is written out */
#define RECORDER_RETRY_MS        10000      /* after an error of the file */
#define RECORDER_ABORT_WAIT_MS   1000u      /* in an abort, for the block that is being written */

#endif

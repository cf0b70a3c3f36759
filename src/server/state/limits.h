/* limits.h -- limits and tunings of the shared state: batches, memory, and the times of its
 * rules. */
#ifndef SERVER_STATE_LIMITS_H
#define SERVER_STATE_LIMITS_H

#include "base/limits.h"
#include "raft/limits.h"
#include "store/disk/limits.h"
#include "store/kv/limits.h"
#include "wire/limits.h"

/* ---- batches of writes and reads (request.c) ---- */

/* A batch window has a fixed part, and one for each expected client: clients that were answered
 * together ask again about so far apart. The first ask while the event loop still answers the
 * others. The window gains 8 writers up to a tenth, and 8 readers a sixth of p99. */
#define BATCH_SPREAD_US 150u
#define BATCH_CLIENT_US 20u
/* The longest batch window. */
#define BATCH_WINDOW_MAX_US 10000u
/* One client in request_batch.expected, which has fractions. */
#define BATCH_EXPECTED_UNIT 16u
/* The part for each expected renewal. Renewals come by the timers of their clients, not together.
 * With the window of other requests they take the members half as much processor time again. */
#define BATCH_RENEWAL_US 150u

_Static_assert(BATCH_SPREAD_US < BATCH_WINDOW_MAX_US, "a batch window grows with the expected clients");

/* ---- requests that wait ---- */

/* Their threads sleep on so many eventcounts; task.c has a bit for each. */
#define REQUEST_EVENTCOUNTS 31u
/* Of the table of writes, by their index. */
#define REQUEST_BUCKETS 1024u
/* Of the table of waits for a change, by their key. */
#define REQUEST_WAIT_BUCKETS 8192u
/* A larger list of changes wakes all waits: to look up more keys would hold the lock. */
#define REQUEST_WAKE_BYTES_MAX (4u << 20)
/* A write outlasts its deadline while it and those before it may be in transit at this rate, which
 * is a little less than 1 Mbit/s shared by two followers. */
#define REQUEST_SLOW_LINK_BYTES_A_MS 50u
#define REQUEST_TRANSIT_MAX_MS       300000u

/* ---- the end of the log, and lists of changes, in memory ---- */

/* Half for the entries that are on disk, and half for the others. */
#define TAIL_ENTRIES_MAX (2u * RAFT_UNFINISHED_MAX)
/* Of entries that are on disk. 16 MB were no faster than 2. */
#define TAIL_WINDOW_BYTES (1u << 20)
/* With those that are not on disk yet; further writes get 429. */
#define TAIL_UNFINISHED_BYTES (64u << 20)

_Static_assert((TAIL_ENTRIES_MAX & (TAIL_ENTRIES_MAX - 1)) == 0, "the size of the ring is a power of two");
_Static_assert(TAIL_WINDOW_BYTES + OPTIONS_VALUE_SIZE_MAX + RECORD_KEY_MAX < TAIL_UNFINISHED_BYTES,
               "an idle member takes the largest value");

/* Of the lists for watches, and the same while the member has none. Both are besides the oldest and
 * the newest list. */
#define CHANGE_LISTS_BYTES_MAX        (4u << 20)
#define CHANGE_LISTS_UNREAD_BYTES_MAX (256u << 10)
/* Further places for lists, when their array grows. */
#define CHANGE_LISTS_SPARE 64

/* ---- times to live ---- */

/* The wheel of countdowns has so many slots, each for so long. */
#define COUNTDOWNS_SLOTS   1024u
#define COUNTDOWNS_SLOT_MS 100u
/* So many that the table of their keys need not grow under the lock. */
#define COUNTDOWNS_TREES 65536u
/* Of one list of changes, so many deletions end their countdowns at once. More would hold the lock
 * for too long. The others end when their time is over, with a deletion that has no effect. */
#define COUNTDOWNS_ENDED_MAX 16384u
/* A longer time to live goes on under the next leader. All members need the same value. */
#define COUNTDOWNS_SHORT_MS 60000u
/* Without another command, a leader logs the counter of elapsed time so often. */
#define ELAPSED_PERIOD_MS 30000

_Static_assert(COUNTDOWNS_SLOT_MS < RECORD_TTL_MIN_MS, "the wheel is finer than the shortest time to live");
_Static_assert(ELAPSED_PERIOD_MS < COUNTDOWNS_SHORT_MS, "the counter is logged within each long time to live");

/* ---- space for log and history ---- */

/* With less space a member is full, however small its values are. */
#define SPACE_FULL_MIN_BYTES (4u << 10)
/* With more than this part of -max-db-size it is not, however large they are. */
#define SPACE_FULL_PART 8u
/* The log gets no shorter than that for want of space. */
#define SPACE_LOG_MIN_BYTES (4u << 20)
/* Growth of the log by this part of its share of the disk ends the pause between compactions,
 * unless it is fewer bytes than these. A client can write more in a pause than a small disk has. */
#define SPACE_BURST_PART      8u
#define SPACE_BURST_MIN_BYTES (1u << 20)
/* With less on the disk, each look has the log return pages. */
#define SPACE_DISK_LOW_BYTES (256u << 20)
/* The history is gone when there is space for no more than so many of the largest sets. A member is
 * full without space for one, and then stays so until there is space for one and a half. */
#define SPACE_SETS_RESERVED 2u
/* The history takes at most so many times its bytes in pages. */
#define SPACE_PAGE_OVERHEAD 2u
/* Entries in flight leave so much to the history. A change that finds no room drops all of it. */
#define SPACE_SMALL_CHANGES_BYTES (512u << 10)
/* A follower reports neither its reserve nor its ballast. A leader relies on so much of each. */
#define SPACE_PEER_RESERVE_BYTES (KV_DISK_RESERVE / 8)
#define SPACE_PEER_BALLAST_BYTES (BALLAST_BYTES_MAX / 2)
/* Of the space on the disks: up to this part, the pages that an entry copies count with their
 * worst case, which is known without reading keys. */
#define SPACE_NEGLIGIBLE_PART 32u

_Static_assert(SPACE_SETS_RESERVED >= 2, "the history is gone before a member is full");

/* After so many missing reports of its space, a member has fallen silent. */
#define RETENTION_REPORTS_MISSED 3u
/* Of a figure: a change by so much is reported at once. */
#define RETENTION_NEWS_PART 8u
/* The others apply a large deletion, and report the space that it frees, within this time. */
#define RETENTION_DELETION_MS 15000u
/* For all members to apply a floor and return the first pages. */
#define RETENTION_FREEING_MS 1000u
/* Between two log lines about history that was lost. */
#define RETENTION_LOSS_LOG_MS 60000u
/* A minority that is short of space waits so long before the history gives way to it. */
#define RETENTION_WAIT_MS 600000u
/* Then half of what it has no room for goes at a time, and it has so long to free the pages. */
#define RETENTION_STEP_MS 10000u
/* Of a ceiling: a smaller revision is never kept against it, however little is left of it. */
#define RETENTION_LARGE_PART 16u
/* A history that reaches back less than this part of -history-time is a condition. */
#define RETENTION_FAR_SHORTER_PART 10u

/* ---- wall clocks ---- */

/* The leader's clock counts unless it is so far from a majority's. Reports come late, so theirs
 * are not known exactly. */
#define CLOCKS_TOLERANCE_MS 5000
/* A clock that moves by more against the monotonic one has stepped; so far off, it is a
 * condition. */
#define CLOCKS_STEP_MS 30000

/* ---- snapshot transfers ---- */

/* Bytes in flight. The window follows the receiver's pace, so a slow link keeps its heartbeats. */
#define SNAPSHOT_WINDOW_MIN   (4u << 10)
#define SNAPSHOT_WINDOW_FIRST (64u << 10)
#define SNAPSHOT_WINDOW_MAX   (1u << 20)
/* A pause follows a chunk, of so many times its sending time, and 1 ms. */
#define SNAPSHOT_REST_FACTOR 2u
/* After a failed send the leader asks after this part of the answer time. */
#define SNAPSHOT_RETRY_PART 8u
/* A snapshot file waits so many answer times for a silent receiver, which may be restarting. */
#define SNAPSHOT_AWAIT_FACTOR 50u

_Static_assert(SNAPSHOT_WINDOW_MIN <= SNAPSHOT_WINDOW_FIRST && SNAPSHOT_WINDOW_FIRST <= SNAPSHOT_WINDOW_MAX,
               "the first window is within its bounds");

/* ---- comparing the stores ---- */

#define INTEGRITY_STEP        64u   /* all members note the hash at multiples of this index */
#define INTEGRITY_CHECKPOINTS 1024u /* how many of these are kept */
#define INTEGRITY_RECENT      256u  /* and how many hashes of the last entries */
#define INTEGRITY_KEY_SHOWN   64u   /* bytes of a damaged key, for the log */

/* Reports in a row that differ before a decision: by then all voters have reported. */
#define INTEGRITY_PATIENCE 3u

/* ---- backups by schedule ---- */

/* The pause after a failure, which doubles up to -backup-every. */
#define BACKUP_RETRY_MIN_MS 5000u
/* A backup is overdue when it is late by -backup-every, and by so much: a start takes its time. */
#define BACKUP_OVERDUE_MIN_MS 10000u

/* ---- members ---- */

/* Without progress for so long a thread is stalled. The timer looks at this period. */
#define STALL_MS      5000u
#define STALL_LOOK_MS 500u
/* A member that is more committed entries behind is not ready. */
#define READY_LAG_MAX 1000
/* A shorter forwarded message is no contact: it may be the refusal of a former leader. */
#define DELIVER_BULK_MIN_BYTES 1024u
/* Two processes with one identity for so long: one of them ends. */
#define DUPLICATE_TIMEOUT_MS 3000
/* Between two log lines about a term that is too far ahead. */
#define ABSURD_TERM_LOG_MS 10000
/* All members have taken a newer format for so long before the leader proposes it. */
#define CHANGEOVER_WAIT_MS 60000
/* Between two looks at their formats. */
#define CHANGEOVER_LOOK_MS 100

_Static_assert(STALL_MS % STALL_LOOK_MS == 0, "a stall is counted in looks");

#endif

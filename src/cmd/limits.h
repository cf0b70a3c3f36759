/* limits.h -- limits and tuning of raftd's startup, shutdown and offline commands. The bounds and
 * defaults of options are in options_table.c. */
#ifndef CMD_LIMITS_H
#define CMD_LIMITS_H

#include <stdint.h>

#include "base/limits.h"
#include "etcd_files/limits.h"
#include "front/limits.h"
#include "raft/limits.h"
#include "server/join/limits.h"

/* ---- defaults that several options, or profiles, share ---- */

/* Default of -join-timeout. */
#define JOIN_TIMEOUT_MS 30000
/* Cap on the default heartbeat interval. Heartbeats are nearly all the work of idle members. */
#define HEARTBEAT_DEFAULT_MAX_MS 100
/* Cap on the default of -history-size. */
#define HISTORY_DEFAULT_MAX_BYTES ((uint64_t)1 << 30)
/* Maximum -history-size, as a fraction (1/N) of -max-db-size. */
#define HISTORY_PART 4
/* Default of -log-max-entries. */
#define LOG_MAX_ENTRIES 200000
/* Defaults of -backup-every and -backup-keep. */
#define BACKUP_EVERY_MS 3600000
#define BACKUP_KEEP     24
/* Daily and weekly backups kept unless -backup-keep or their own options are given. Data loss may
 * be noticed only after a holiday. */
#define BACKUP_KEEP_DAILY  7
#define BACKUP_KEEP_WEEKLY 4
/* Maximum for -backup-keep, and for the daily and weekly counts. Every backup and GET /backups
 * lists the whole directory. */
#define BACKUP_KEEP_MAX 10000
/* Entries between raftexample's snapshots, and entries kept after a snapshot. */
#define RAFTEXAMPLE_SNAPSHOT_ENTRIES 10000

_Static_assert(JOIN_ATTEMPT_MS < JOIN_TIMEOUT_MS, "a join that times out is tried again");
_Static_assert(OPTIONS_JOIN_MAX > RAFT_MEMBERS_MAX * ADDRESS_MAX, "a list has room for the largest cluster");

/* ---- startup ---- */

/* Time for a single member to elect itself before it listens, so that clients can write as soon as
 * the port is open. */
#define START_LEAD_MS 2000
/* Time for which a new cluster listens for an old one before it serves: five default heartbeats.
 * A member that is started as etcd listens for an election timeout instead. */
#define START_LISTEN_MS 500
/* Delay that lets an invited server respond to the invitation before it stops to join. */
#define START_INVITED_MS 50
/* Maximum size of the -env-file, and of a variable name in it. */
#define ENV_FILE_MAX_BYTES (1 << 20)
#define ENV_FILE_NAME_MAX  255

_Static_assert(2 * (RAFT_MEMBERS_MAX - 1) < HTTP_OTHER_FILES,
               "clients leave descriptors for two links to each other member");

/* ---- shutdown ---- */

/* Longest shutdown, as guaranteed by raftd(8). */
#define STOP_MS 5000
/* Total time for the first three shutdown steps: transferring leadership, waiting until no client
 * has connected for STOP_QUIET_MS, and waiting for the requests in progress. */
#define STOP_DRAIN_MS 3000
/* Timeouts for transferring leadership, and for waiting until clients stop connecting. */
#define STOP_TRANSFER_MS 1200
#define STOP_RETIRE_MS   1000
/* Quiet period. Other members still redirect clients to a leader that has just stepped down. */
#define STOP_QUIET_MS 300
/* Time after the first three steps for the responses to reach their clients. */
#define STOP_LAST_RESPONSES_MS 1000
/* Time after which an unfinished shutdown is attributed to a hung disk (stop_guard.h). */
#define STOP_GIVE_UP_MS        30000
#define STOP_GUARD_STACK_BYTES (192u << 10)

_Static_assert(STOP_TRANSFER_MS + STOP_RETIRE_MS < STOP_DRAIN_MS, "time is left for the requests that the node has");
_Static_assert(STOP_QUIET_MS < STOP_RETIRE_MS, "a quiet port ends the second step early");
_Static_assert(STOP_DRAIN_MS + STOP_LAST_RESPONSES_MS < STOP_MS, "time is left to close log and store");

/* ---- files of a running member ---- */

/* Interval between checks for missing or changed files. */
#define FILES_POLL_MS 250
/* Time for which files must be unchanged before a reload, so that no file is read half written and
 * a certificate is not read before its key. */
#define FILE_WATCH_SETTLE_MS 1000
/* Files that are reloaded together. */
#define FILE_WATCH_PATHS 4
/* Warning period before a certificate expires. */
#define CERTIFICATE_WARNING_S (14 * 86400)

_Static_assert(FILES_POLL_MS < 1000 && START_INVITED_MS < 1000, "they are given as tv_nsec");

/* ---- the heap ---- */

/* The mmap threshold at startup. LMDB allocates megabytes of which it touches little. The threshold
 * is fixed because glibc raises it when the first such block is freed, and then takes such blocks
 * from the heap and clears them. */
#define MMAP_THRESHOLD_BYTES (128 << 10)
/* The mmap threshold once the stores are open. A value of a megabyte is allocated a dozen times on
 * its way through the members. Mapping, clearing and unmapping each block took more than half of
 * the time of a PUT. */
#define MMAP_OPEN_BYTES (8 << 20)
/* Free heap that is kept before memory is returned to the kernel. Values of a megabyte are as fast
 * with 6 MB as with 16. */
#define HEAP_KEPT_FREE_BYTES (6 << 20)

_Static_assert(OPTIONS_VALUE_SIZE_DEFAULT < MMAP_OPEN_BYTES, "usual values come from the heap");

/* ---- restore, recover and verify ---- */

/* Bytes of address space for log and store, unless they are larger. */
#define OFFLINE_MAX_SIZE ((uint64_t)256 << 30)
/* Concurrent readers of the store. */
#define OFFLINE_READERS 8
/* Entries that are applied in one transaction, and their bytes. */
#define RECOVER_BATCH_ENTRIES 128u
#define RECOVER_BATCH_BYTES   (4u << 20)

/* Memory for sorting the keys of an etcd snapshot. */
#define ETCD_FILE_SORT_BYTES (4u << 20)
/* Bytes that may follow the snapshot's pages: etcd extends its file by 16 MiB at a time. */
#define ETCD_FILE_UNUSED_BYTES (32u << 20)
/* File size below which the import is too brief to show progress. */
#define ETCD_FILE_QUIET_BYTES (8u << 20)
/* Progress per output line, unless stderr is a terminal, where a single line is updated. */
#define ETCD_FILE_PERCENT_PER_LINE 10u
/* Number of records exceeding a raftd limit that are listed, and the bytes shown of each key. */
#define ETCD_FILE_OVER_LIMIT_LISTED 20u
#define ETCD_FILE_KEY_QUOTED_BYTES  100u

_Static_assert(SORTER_PAIR_MAX < ETCD_FILE_SORT_BYTES, "the memory for sorting holds the largest pair");

/* ---- started as etcd ---- */

#define ETCD_ELECTION_MS    1000 /* the default of etcd's --election-timeout */
#define ETCD_FLAG_NAME_SIZE 80   /* bytes for the name of a flag; a longer name is unknown */
/* The interval at which a member measures the data that was set aside, with a few stat calls. */
#define ETCD_OLD_DATA_POLL_MS 2000

#endif

/* limits.h -- limits and tuning of raftd's startup, shutdown and offline commands. The bounds and
 * defaults of options are in options_table.c. */
#ifndef CMD_LIMITS_H
#define CMD_LIMITS_H

#include <stdint.h>

#include "base/limits.h"
#include "front/limits.h"
#include "raft/limits.h"
#include "server/join/limits.h"

/* ---- defaults that several options, or API profiles, share ---- */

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
/* Defaults of -backup-keep-daily and -backup-keep-weekly. If -backup-keep is given, both default to
 * 0 instead. Old backups are kept because data loss may be noticed only after a holiday. */
#define BACKUP_KEEP_DAILY  7
#define BACKUP_KEEP_WEEKLY 4
/* Maximum for -backup-keep, and for the daily and weekly counts. The limit exists because each new
 * backup, and each GET /backups, reads the whole backup directory. */
#define BACKUP_KEEP_MAX 10000
/* etcd's sample program raftexample takes a snapshot after this many entries, and keeps as many
 * entries afterwards. In the profile that imitates it, -log-max-entries defaults to twice this
 * number. */
#define RAFTEXAMPLE_SNAPSHOT_ENTRIES 10000

_Static_assert(JOIN_ATTEMPT_MS < JOIN_TIMEOUT_MS, "a join that times out is tried again");
_Static_assert(OPTIONS_JOIN_MAX > RAFT_MEMBERS_MAX * ADDRESS_MAX, "a list has space for the largest cluster");

/* ---- startup ---- */

/* Time that the only voter of a cluster waits to become leader before it opens its client port.
 * Clients can then write as soon as the port is open. */
#define START_LEAD_MS 2000
/* Time for which a new single-member cluster waits before it serves clients: five default heartbeat
 * intervals. Meanwhile, an older cluster that expects its own member at this address can make
 * itself known. A member that is started as etcd waits for an election timeout instead. */
#define START_LISTEN_MS 500
/* A leader can invite an empty server to join its cluster. The server then shuts down its own
 * member, and joins. This delay lets it respond to the invitation first. */
#define START_INVITED_MS 50
/* Maximum size of the -env-file, and of a variable name in it. */
#define ENV_FILE_MAX_BYTES (1 << 20)
#define ENV_FILE_NAME_MAX  255

_Static_assert(2 * (RAFT_MEMBERS_MAX - 1) < HTTP_OTHER_FILES,
               "clients leave descriptors for two links to each other member");

/* ---- shutdown ---- */

/* Longest shutdown, as guaranteed by raftd(8). */
#define STOP_MS 5000
/* Total time for the first three steps of a shutdown:
 * - transferring leadership;
 * - waiting until no request has arrived for STOP_QUIET_MS;
 * - waiting for the requests in progress. */
#define STOP_DRAIN_MS 3000
/* Timeouts of the first step (the leadership transfer) and the second step (the wait for requests
 * to stop arriving). */
#define STOP_TRANSFER_MS 1200
#define STOP_RETIRE_MS   1000
/* Time without a new request that ends the second step. The wait is needed because other members
 * briefly keep redirecting clients to a leader that has stepped down. */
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

/* The size from which malloc uses mmap (M_MMAP_THRESHOLD), during startup. LMDB allocates blocks of
 * several megabytes but touches little of them, so they cost little memory if they are mapped. By
 * default, glibc would raise the threshold when the first such block is freed. It would then take
 * later blocks from the heap and clear them, which touches every page. */
#define MMAP_THRESHOLD_BYTES (128 << 10)
/* The mmap threshold once the log and the store are open. It is higher, so that large values come
 * from the heap. A value of a megabyte is allocated a dozen times on its way through the members.
 * With the lower threshold, mapping, clearing and unmapping those blocks took more than half of the
 * time of a PUT. */
#define MMAP_OPEN_BYTES (8 << 20)
/* Free heap that is kept before memory is returned to the kernel. Keeping 16 MB instead did not
 * speed up requests with values of a megabyte. */
#define HEAP_KEPT_FREE_BYTES (6 << 20)

_Static_assert(OPTIONS_VALUE_SIZE_DEFAULT < MMAP_OPEN_BYTES, "usual values come from the heap");

/* ---- restore, recover and verify ---- */

/* Size of LMDB's memory map for the log and for the store. A file that is already larger is mapped
 * in full. */
#define OFFLINE_MAX_SIZE ((uint64_t)256 << 30)
/* Concurrent readers of the store. */
#define OFFLINE_READERS 8
/* Entries that are applied in one transaction, and their bytes. */
#define RECOVER_BATCH_ENTRIES 128u
#define RECOVER_BATCH_BYTES   (4u << 20)

#define CONVERT_PIECE_BYTES (1u << 20) /* bytes that raftd convert writes at a time */
/* File size below which an import or export is too brief to show progress. */
#define PROGRESS_QUIET_BYTES (8u << 20)
/* If stderr is not a terminal, a progress line is printed after every this many percent. On a
 * terminal, a single line is updated instead. */
#define PROGRESS_PERCENT_PER_LINE 10u
/* If records in an etcd snapshot exceed a limit of raftd, this many of them are listed. The second
 * constant is the number of bytes shown of each key. */
#define ETCD_FILE_OVER_LIMIT_LISTED 20u
#define ETCD_FILE_KEY_QUOTED_BYTES  100u

/* ---- started as etcd ---- */

#define ETCD_ELECTION_MS    1000 /* the default of etcd's --election-timeout */
#define ETCD_FLAG_NAME_SIZE 80   /* bytes for the name of a flag; a longer name is unknown */
/* The interval at which a member measures the data that was set aside, with a few stat calls. */
#define ETCD_OLD_DATA_POLL_MS 2000

#endif

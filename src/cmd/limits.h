/* limits.h -- limits and tunings of raftd's start and stop, and of its commands on files. The
 * bounds and defaults of options are in options_table.c. */
#ifndef CMD_LIMITS_H
#define CMD_LIMITS_H

#include <stdint.h>

#include "base/limits.h"
#include "front/limits.h"
#include "raft/limits.h"
#include "server/join/limits.h"
#include "store/import/limits.h"

/* ---- defaults that several options, or profiles, share ---- */

/* Without -join-timeout. */
#define JOIN_TIMEOUT_MS 30000
/* Nearly all that idle members do is heartbeats. */
#define HEARTBEAT_DEFAULT_MAX_MS 100
/* Without -history-size. */
#define HISTORY_DEFAULT_MAX_BYTES ((uint64_t)1 << 30)
/* Of -max-db-size: the most for -history-size. */
#define HISTORY_PART 4
/* Without -log-max-entries. */
#define LOG_MAX_ENTRIES 200000
/* Without -backup-every and -backup-keep. */
#define BACKUP_EVERY_MS 3600000
#define BACKUP_KEEP     24
/* Without -backup-keep and their own options: a loss may be noticed only after a holiday. */
#define BACKUP_KEEP_DAILY  7
#define BACKUP_KEEP_WEEKLY 4
/* The most for each of the three: each backup and GET /backups list the whole folder. */
#define BACKUP_KEEP_MAX 10000
/* Between two snapshots of raftexample, and kept after one. */
#define RAFTEXAMPLE_SNAPSHOT_ENTRIES 10000

_Static_assert(JOIN_ATTEMPT_MS < JOIN_TIMEOUT_MS, "a join that times out is tried again");
_Static_assert(OPTIONS_JOIN_MAX > RAFT_MEMBERS_MAX * ADDRESS_MAX, "a list has room for the largest cluster");

/* ---- the start ---- */

/* For the election in a cluster of one, before it listens: who sees it listen may write. */
#define START_LEAD_MS 2000
/* An invited server answers the invitation before it stops to join. */
#define START_INVITED_MS 50
/* Of the file of -env-file, and of a name in it. */
#define ENV_FILE_MAX_BYTES (1 << 20)
#define ENV_FILE_NAME_MAX  255

_Static_assert(2 * (RAFT_MEMBERS_MAX - 1) < HTTP_OTHER_FILES,
               "clients leave descriptors for two links to each other member");

/* ---- the stop ---- */

/* raftd(8) promises that a stop takes no longer. */
#define STOP_MS 5000
/* Its first three steps share this time: the leadership transfer, the wait until no client has
 * connected for STOP_QUIET_MS, and the wait for the requests that the node has. */
#define STOP_DRAIN_MS 3000
/* At most, for the first step and for the second. */
#define STOP_HAND_OVER_MS 1200
#define STOP_RETIRE_MS    1000
/* Other members still send clients to a leader that has just handed over. */
#define STOP_QUIET_MS 300
/* After these steps, for the answers to reach their clients. */
#define STOP_LAST_ANSWERS_MS 1000
/* A member that is not closed by then waits for a disk that hangs (stop_guard.h). */
#define STOP_GIVE_UP_MS        30000
#define STOP_GUARD_STACK_BYTES (192u << 10)

_Static_assert(STOP_HAND_OVER_MS + STOP_RETIRE_MS < STOP_DRAIN_MS, "time is left for the requests that the node has");
_Static_assert(STOP_QUIET_MS < STOP_RETIRE_MS, "a quiet port ends the second step early");
_Static_assert(STOP_DRAIN_MS + STOP_LAST_ANSWERS_MS < STOP_MS, "time is left to close log and store");

/* ---- files of a member that runs ---- */

/* Between two checks that its files still exist, and whether they have changed. */
#define FILES_LOOK_MS 250
/* The files must have stayed the same for so long. So none is read while it is half written, and a
 * certificate is not read before its key. */
#define FILE_WATCH_SETTLE_MS 1000
/* Files that are read again together. */
#define FILE_WATCH_PATHS 4
/* Before the end of a certificate. */
#define CERTIFICATE_WARNING_S (14 * 86400)

_Static_assert(FILES_LOOK_MS < 1000 && START_INVITED_MS < 1000, "they are given as tv_nsec");

/* ---- the heap ---- */

/* LMDB allocates megabytes of which it touches little. The threshold is fixed because glibc raises
 * it when the first such block is freed, and then takes such blocks from the heap and clears
 * them. */
#define MMAP_THRESHOLD_BYTES (128 << 10)
/* The threshold once the stores are open. A value of a megabyte is allocated a dozen times on its
 * way through the members. Mapping, clearing and unmapping each block took more than half of the
 * time of a PUT. */
#define MMAP_OPEN_BYTES (8 << 20)
/* Before memory is returned to the kernel. Values of a megabyte are as fast with 6 MB as with
 * 16. */
#define HEAP_KEPT_FREE_BYTES (6 << 20)

_Static_assert(OPTIONS_VALUE_SIZE_DEFAULT < MMAP_OPEN_BYTES, "usual values come from the heap");

/* ---- restore, recover and verify ---- */

/* Bytes of address space for log and store, unless they are larger. */
#define OFFLINE_MAX_SIZE ((uint64_t)256 << 30)
/* Of the store. */
#define OFFLINE_READERS 8
/* Entries that are applied in one transaction, and their bytes. */
#define RECOVER_BATCH_ENTRIES 128u
#define RECOVER_BATCH_BYTES   (4u << 20)

/* Memory for sorting the keys of etcd's snapshot. */
#define ETCD_FILE_SORT_BYTES (4u << 20)
/* Bytes that may follow its pages: etcd extends its file by 16 MiB at a time. */
#define ETCD_FILE_UNUSED_BYTES (32u << 20)
/* A smaller file takes a moment, and shows no progress. */
#define ETCD_FILE_QUIET_BYTES (8u << 20)
/* Of progress, unless stderr is a terminal, where one line changes. */
#define ETCD_FILE_PERCENT_PER_LINE 10u
/* Records that exceed a limit of raftd are named up to this number, with so many bytes of the
 * key. */
#define ETCD_FILE_EXCESSES_SHOWN 20u
#define ETCD_FILE_KEY_SHOWN      100u

_Static_assert(SORTER_PAIR_MAX < ETCD_FILE_SORT_BYTES, "the memory for sorting holds the largest pair");

/* ---- raftd dev ---- */

#define DEV_CONNECT_MS       1000 /* to see whether a port is open */
#define DEV_LISTEN_LOOK_MS   10   /* between two looks whether a member listens */
#define DEV_LISTEN_LOOKS_MAX 1000 /* of these */
#define DEV_TURN_MS          50   /* between two looks at the logs */
#define DEV_HELP_TURN        30   /* the help comes after the log lines of the start */

_Static_assert(START_LEAD_MS < DEV_LISTEN_LOOKS_MAX * DEV_LISTEN_LOOK_MS, "the first member has time to elect itself");

#endif

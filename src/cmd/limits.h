/* limits.h -- limits and tuning of raftd's startup, shutdown and offline commands. The bounds and
 * defaults of options are in options_table.c. */
#ifndef CMD_LIMITS_H
#define CMD_LIMITS_H

#include <stddef.h>
#include <stdint.h>

#include "base/limits.h"
#include "front/limits.h"
#include "raft/limits.h"
#include "server/join/limits.h"

/* ---- defaults and bounds that are used by several options, or in several places ---- */

/* Default of -join-timeout: the maximum time for joining or forming a cluster. */
constexpr uint64_t JOIN_TIMEOUT_MS = 30000;
/* Upper bound of the default heartbeat interval, which is otherwise a third of the election
 * timeout. Heartbeats are nearly all the work of idle members. */
constexpr uint64_t HEARTBEAT_DEFAULT_MAX_MS = 100;
/* Maximum size in -max-prefix-size, in bytes. It equals the maximum of -max-db-size. */
constexpr uint64_t QUOTA_BYTES_MAX = UINT64_C(1) << 44;
/* Maximum of the default -history-size, which is derived from -max-db-size. */
constexpr uint64_t HISTORY_DEFAULT_MAX_BYTES = (uint64_t)1 << 30;
/* Minimum ratio of -max-db-size to -history-size. */
constexpr unsigned HISTORY_PART = 4;
/* Default of -log-max-entries: the number of log entries at which the older half is compacted. */
constexpr unsigned LOG_MAX_ENTRIES = 200000;
/* Default interval between scheduled backups (-backup-every). */
constexpr uint64_t BACKUP_EVERY_MS = 3600000;
/* Default number of the newest backups that are kept (-backup-keep). */
constexpr unsigned BACKUP_KEEP = 24;
/* Default number of days for which one backup per day is also kept (-backup-keep-daily). Old
 * backups are kept because data loss may be noticed only after a holiday. If -backup-keep is given,
 * the default is 0 instead. */
constexpr unsigned BACKUP_KEEP_DAILY = 7;
/* Default number of weeks for which one backup per week is also kept (-backup-keep-weekly). If
 * -backup-keep is given, the default is 0 instead. */
constexpr unsigned BACKUP_KEEP_WEEKLY = 4;
/* Maximum value of -backup-keep, -backup-keep-daily and -backup-keep-weekly. The limit exists
 * because each new backup, and each GET /backups, reads the whole backup directory. */
constexpr unsigned BACKUP_KEEP_MAX = 10000;
/* Number of entries after which raftexample takes a snapshot, and also the number of entries that
 * it keeps afterwards. raftexample is the sample key-value server of etcd's Raft library. When
 * raftd imitates it (base/profile.h), -log-max-entries defaults to twice this number. */
constexpr unsigned RAFTEXAMPLE_SNAPSHOT_ENTRIES = 10000;

static_assert(JOIN_ATTEMPT_MS < JOIN_TIMEOUT_MS, "a join that times out is tried again");
static_assert(OPTIONS_JOIN_MAX > RAFT_MEMBERS_MAX * ADDRESS_MAX, "a list has space for the largest cluster");

/* ---- startup ---- */

/* Maximum time that the only voter of a cluster waits to become leader before it opens its client
 * port. Clients can then write as soon as the port is open. */
constexpr uint64_t START_LEAD_MS = 2000;
/* Time for which a new single-member cluster waits before it serves clients: five default heartbeat
 * intervals. The address may still belong to a member of an older cluster, whose data was lost. The
 * wait lets that cluster's leader make contact before clients write to the wrong cluster. A member
 * that is started as etcd waits for an election timeout instead. */
constexpr uint64_t START_LISTEN_MS = 500;
/* Pause before a server acts on an invitation, so that its response can reach the inviting leader.
 * A leader can invite a newly started server that has no data to join its cluster. After the pause,
 * that server closes the single-member cluster that it has created, and joins. */
constexpr uint64_t START_INVITED_MS = 50;
/* Maximum size of the file of environment variables that -env-file names. */
constexpr size_t ENV_FILE_MAX_BYTES = 1 << 20;
/* Maximum number of characters in the name of a variable in the -env-file. */
constexpr unsigned ENV_FILE_NAME_MAX = 255;

static_assert(2 * (RAFT_MEMBERS_MAX - 1) < HTTP_OTHER_FILES,
              "clients leave descriptors for two links to each other member");

/* ---- shutdown ----
 *
 * A member that shuts down first "drains", in four steps:
 * - it transfers its leadership;
 * - it waits until requests stop arriving;
 * - it refuses new connections, and waits until the open ones have ended;
 * - it rejects new requests, and waits for those in progress. */

/* Maximum duration of a shutdown, as guaranteed by raftd(8). */
constexpr uint64_t STOP_MS = 5000;
/* Maximum time for all four steps of draining together. */
constexpr uint64_t STOP_DRAIN_MS = 3000;
/* Maximum time for the leadership transfer. */
constexpr uint64_t STOP_TRANSFER_MS = 1200;
/* Maximum time to wait until requests stop arriving. */
constexpr uint64_t STOP_RETIRE_MS = 1000;
/* Time without a new request after which requests count as having stopped. Requests still arrive
 * after the transfer, because other members briefly keep redirecting clients to the old leader. */
constexpr uint64_t STOP_QUIET_MS = 300;
/* Maximum time to wait until the open connections have ended. */
constexpr uint64_t STOP_CLOSE_MS = 700;
/* Maximum time, after draining, for the last responses to reach their clients. */
constexpr uint64_t STOP_LAST_RESPONSES_MS = 1000;
/* Time after which a shutdown that has not finished is assumed to be blocked on a hung disk. A
 * guard thread then ends the process (stop_guard.h). */
constexpr int STOP_GIVE_UP_MS = 30000;
/* Stack size of the thread that ends a blocked shutdown. */
constexpr size_t STOP_GUARD_STACK_BYTES = 192 << 10;

static_assert(STOP_TRANSFER_MS + STOP_RETIRE_MS + STOP_CLOSE_MS < STOP_DRAIN_MS, "time is left for the last step");
static_assert(HTTP_LAST_REQUEST_MS + HTTP_PARTING_MS < STOP_CLOSE_MS, "a silent client does not outlast its step");
static_assert(STOP_QUIET_MS < STOP_RETIRE_MS, "a quiet port ends the second step early");
static_assert(STOP_DRAIN_MS + STOP_LAST_RESPONSES_MS < STOP_MS, "time is left to close log and store");

/* ---- files of a running member ---- */

/* Interval at which a member checks whether its files, such as certificates, have changed or
 * disappeared. */
constexpr uint64_t FILES_POLL_MS = 250;
/* Interval between the searches for tokens that expire soon. Each search visits all users. */
constexpr uint64_t TOKENS_POLL_MS = 2000;
/* Interval at which the other members' host names are checked, and failed look-ups are retried. */
constexpr uint64_t PEER_NAMES_POLL_MS = 1000;
/* A host name whose look-ups have not succeeded for this long is reported as a condition. It
 * exceeds the 5 s that one lost packet costs. */
constexpr uint64_t PEER_NAMES_OVERDUE_MS = 6000;
/* Minimum time for which changed files must stay unchanged before they are reloaded. This avoids
 * reading a half-written file, or a new certificate with its old key. */
constexpr uint64_t FILE_WATCH_SETTLE_MS = 1000;
/* Maximum number of files in a group that is reloaded together, such as a certificate and its
 * key. */
constexpr unsigned FILE_WATCH_PATHS = 5;
/* Time before a certificate's expiry at which a member starts to warn, in seconds. */
constexpr int CERTIFICATE_WARNING_S = 14 * 86400;

static_assert(FILES_POLL_MS < 1000 && START_INVITED_MS < 1000, "they are given as tv_nsec");

/* ---- the heap ---- */

/* Minimum size of a block that malloc maps separately (M_MMAP_THRESHOLD), during startup. LMDB
 * allocates blocks of several megabytes but touches little of them, so they cost little memory if
 * they are mapped. By default, glibc would raise the threshold when the first such block is freed.
 * glibc would then take later blocks from the heap and clear them, which touches every page. */
constexpr size_t MMAP_THRESHOLD_BYTES = 128 << 10;
/* Minimum size of a block that malloc maps separately, once the member serves its clients. It is
 * higher than at startup, so that large values come from the heap. A value of a megabyte is
 * allocated a dozen times on its way through the members. With the lower threshold, mapping,
 * clearing and unmapping those blocks took more than half of the time of a PUT. */
constexpr size_t MMAP_OPEN_BYTES = 8 << 20;
/* Maximum free memory that malloc keeps in the heap, instead of returning it to the kernel. Keeping
 * 16 MB instead did not speed up requests with values of a megabyte. */
constexpr size_t HEAP_KEPT_FREE_BYTES = 6 << 20;

static_assert(OPTIONS_VALUE_SIZE_DEFAULT < MMAP_OPEN_BYTES, "usual values come from the heap");

/* ---- restore, recover and verify ---- */

/* Maximum number of concurrent LMDB read transactions on the store in an offline command. */
constexpr unsigned OFFLINE_READERS = 8;

/* Maximum bytes that raftd convert writes to its output file at a time. */
constexpr size_t CONVERT_PIECE_BYTES = 1 << 20;
/* Maximum size of the file of -root-password. */
constexpr size_t CONVERT_PASSWORD_FILE_MAX_BYTES = 4096;
/* Minimum size of a file for which progress is shown while it is imported or exported. */
constexpr size_t PROGRESS_QUIET_BYTES = 8 << 20;
/* If stderr is not a terminal, a line is printed each time progress advances by this many percent.
 * On a terminal, a single line is updated instead. */
constexpr unsigned PROGRESS_PERCENT_PER_LINE = 10;
/* Maximum number of keys that are listed if an etcd snapshot has keys or values that are too large
 * for raftd. */
constexpr unsigned ETCD_FILE_OVER_LIMIT_LISTED = 20;
/* Maximum bytes that are shown of each key that is listed as too large. */
constexpr size_t ETCD_FILE_KEY_QUOTED_BYTES = 100;

/* ---- started as etcd ---- */

/* Default of etcd's flag --election-timeout. */
constexpr uint64_t ETCD_ELECTION_MS = 1000;
/* Ratio of -max-db-size to etcd's --quota-backend-bytes in a cluster whose data came from etcd, so
 * that data that filled etcd's quota stays writable. The same data can take about 2.5 times as much
 * space in raftd: a value of just over half a page gets a whole page, and a key with a lease is
 * stored again in the lease index. The rest covers the reserve for deletes, and pages that split
 * after an import has filled them. The ratio is fixed, because members that never see etcd's files
 * need the same limit. */
constexpr unsigned ETCD_QUOTA_FACTOR = 4;
/* Size of the buffer for the name of an etcd flag. A longer name counts as an unknown flag. */
constexpr size_t ETCD_FLAG_NAME_SIZE = 80;
/* Limits of --config-file, beyond which it is refused: its size, also with all aliases expanded,
 * its depth, and the number of its YAML nodes. A file with every setting has about 5 KB, three
 * levels and 300 nodes. The size is that of the largest Kubernetes ConfigMap. */
constexpr unsigned ETCD_CONFIG_MAX_BYTES = 1 << 20;
constexpr unsigned ETCD_CONFIG_DEPTH_MAX = 32;
constexpr unsigned ETCD_CONFIG_NODES_MAX = 10000;
/* A longer --self-signed-cert-validity is reduced to this. X.509 dates end in the year 9999. */
constexpr unsigned ETCD_SELF_SIGNED_YEARS_MAX = 1000;
/* etcd's default lifetime of a login token, whether simple or JWT. */
constexpr uint64_t ETCD_TOKEN_TTL_MS = 300000;
/* Maximum lifetime of a login token: 100 years. A longer one is reduced, to avoid overflow. */
constexpr uint64_t ETCD_TOKEN_TTL_MAX_S = UINT64_C(100) * 365 * 24 * 3600;
/* When an installer resets a member, raftd keeps the old data in a separate directory
 * (as_etcd/member_dir.h). This is the interval at which the member measures such directories, in
 * order to report their size. A measurement takes a few stat calls. */
constexpr uint64_t ETCD_OLD_DATA_POLL_MS = 2000;

/* The message by which Bitnami's entry point recognizes a removed member of etcd. */
#define ETCD_REMOVED_TEXT "the member has been permanently removed from the cluster"

/* ---- taking over an etcd cluster (as_etcd/takeover_rules.h) ---- */

/* Pause between two polls of the other members. A takeover needs about four polls. */
constexpr uint64_t TAKEOVER_POLL_MS = 100;
/* A poll that fails after more than this time suggests that the peer's machine is down. */
constexpr uint64_t TAKEOVER_SLOW_MS = 500;
/* Time for which such a peer is not polled again, while a majority is present without it. */
constexpr uint64_t TAKEOVER_SLOW_PAUSE_MS = 5000;
/* Time for which a member that could import leaves the import to a more up-to-date member. */
constexpr uint64_t TAKEOVER_PATIENCE_MS = 1500;
/* Disk space that a waiting member releases before it receives the data: mainly its ballast. */
constexpr unsigned TAKEOVER_WAITING_MIB = 24;

/* ---- the rehearsal of an import: estimates of disk space, which err on the high side ---- */

/* Bytes that a dump needs for a record, in addition to its key and value. */
constexpr size_t REHEARSAL_DUMP_RECORD_BYTES = 72;
/* Bytes that the history needs for a change, in addition to its key and the previous value. */
constexpr size_t REHEARSAL_HISTORY_ROW_BYTES = 128;
/* Bytes that the import's temporary files need for a change or a lease, in addition to its key: a
 * row of the redo table, and an item in each of two sorters, which a large sort writes twice. */
constexpr size_t REHEARSAL_TEMPORARY_ROW_BYTES = 416;
/* Bytes that a member needs beside its store in order to accept writes: the ballast, the reserve,
 * and a short log. */
constexpr size_t REHEARSAL_WORKING_BYTES = 32 << 20;
/* The pause of a takeover is estimated as a fixed time, and a second for each so many bytes of
 * etcd's database. raftd-migration(7) has the measurements. */
constexpr uint64_t REHEARSAL_PAUSE_BASE_S = 2;
constexpr uint64_t REHEARSAL_PAUSE_BYTES_A_S = 32 << 20;

/* ---- the audit log ---- */

/* Maximum time, in milliseconds, to resolve the path of the audit log at startup. After that, the
 * file is assumed to be outside DATADIR. */
constexpr uint64_t AUDIT_PATH_WAIT_MS = 2000;
/* The condition `audit_log_gap` lasts this long after the last lost line, in milliseconds. */
constexpr uint64_t AUDIT_GAP_SHOWN_MS = UINT64_C(60) * 60 * 1000;

#endif

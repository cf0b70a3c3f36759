/* limits.h -- limits and tuning of a node's threads and stores. Each subdirectory has its own
 * limits.h. */
#ifndef SERVER_LIMITS_H
#define SERVER_LIMITS_H

#include <stddef.h>
#include <stdint.h>

#include "base/limits.h"
#include "raft/limits.h"
#include "server/service/limits.h"
#include "server/state/limits.h"
#include "store/kv/limits.h"
#include "store/log/limits.h"

/* ---- threads ---- */

/* Maximum number of tasks in one member. task.c represents a set of tasks as a mask with this many
 * bits. node.c asserts that the number suffices. */
constexpr unsigned NODE_TASKS_MAX = 32;
/* Maximum number of receivers (threads that read a peer connection) that serve servers outside the
 * cluster's configuration at the same time. */
constexpr unsigned NODE_NON_MEMBERS = 4;
/* Maximum number of receiver threads: one per other member, NODE_NON_MEMBERS for non-members, and
 * two more. One of those two serves a member that reconnects before its old connection has closed.
 * The other accepts new connections. */
constexpr unsigned NODE_RECEIVERS = RAFT_MEMBERS_MAX - 1 + NODE_NON_MEMBERS + 2;
/* Stack size of each task and receiver thread, in bytes. */
constexpr size_t NODE_STACK_BYTES = 192 << 10;

static_assert(RAFT_MEMBERS_MAX - 1 + NODE_NON_MEMBERS <= RAFT_PEERS_MAX,
              "the core can reply to each peer that has a link");

/* ---- links from other members ---- */

/* Idle timeout of a link, which is a connection on which another member sends to this one. An idle
 * link is closed, and the other member reopens it when needed. */
constexpr uint64_t RECEIVER_IDLE_MS = 60000;
static_assert(2 * LINK_PROBE_MS < RECEIVER_IDLE_MS, "probes keep the links between voters open");
/* Idle timeout of a link from a non-member. It is shorter because each such link occupies one of
 * the few receivers for non-members. */
constexpr uint64_t RECEIVER_NON_MEMBER_IDLE_MS = 5000;
/* Pause before a receiver accepts the next connection, after file descriptors have run out. */
constexpr uint64_t RECEIVER_NO_FILES_PAUSE_MS = 50;
/* Minimum interval between log lines about rejected connections. A server that lacks the cluster
 * secret (-secret) keeps retrying, and would otherwise flood the log. */
constexpr uint64_t RECEIVER_REFUSAL_LOG_MS = 10000;
/* Number of times per election timeout that a receiver reports its peer as alive (raft_contact),
 * while a long message is arriving or being decoded. */
constexpr unsigned RECEIVER_CONTACTS_A_TIMEOUT = 6;
/* Maximum number of unused nonces that a member remembers. A server that sends a membership request
 * proves that it knows the cluster secret by signing one such nonce (service_secret.c). */
constexpr unsigned NODE_NONCES = 64;

/* ---- log and store ---- */

/* Number of additional LMDB read transactions that may be open on the store. The total limit is the
 * number of worker threads + NODE_PAUSED_RANGES + NODE_EXTRA_READERS. */
constexpr unsigned NODE_EXTRA_READERS = 80;
/* Maximum number of range reads that keep an LMDB read transaction open while they are paused, for
 * example to wait for a slow client (service_range.h). */
constexpr int NODE_PAUSED_RANGES = 256;
/* Interval at which a member reports the hash of its store, and its free disk space, to other
 * members. */
constexpr uint64_t NODE_REPORT_MS = 2000;
/* Interval at which the scrubber task verifies a few more records of the store. */
constexpr uint64_t NODE_SCRUB_MS = 500;

static_assert(BULK_BATCH_BYTES > JOURNAL_RECORD_MAX, "full batches of a bulk write bypass the journal");
static_assert(TAIL_WINDOW_BYTES + BULK_BATCHES * BULK_BATCH_BYTES < TAIL_UNFINISHED_BYTES,
              "one bulk write does not fill the tail");
static_assert(SERVICE_RENEWAL_FREE_BYTES < KV_RESERVE_MIN, "the store's reserve takes a renewal");

/* ---- waiting ---- */

/* Maximum extension of a write's deadline. A write whose entry is already committed keeps waiting
 * for the applier after the deadline, for at most this long. */
constexpr uint64_t NODE_APPLIER_WAIT_MAX_MS = 300000;
/* Interval at which a member that is shutting down checks whether its leadership transfer and its
 * clients' requests have ended. */
constexpr uint64_t NODE_DRAIN_POLL_MS = 5;
/* Interval at which the only voter of a cluster checks, at startup, whether it has become the
 * leader. */
constexpr uint64_t NODE_LEAD_POLL_MS = 1;
/* At startup, a member of a new cluster waits briefly for connections from an older cluster
 * (state/split_brain.h). This is the interval at which the member checks for a shutdown request
 * during that wait. */
constexpr uint64_t NODE_LISTEN_POLL_MS = 10;
/* Minimum interval at which the main thread checks which conditions hold and which followers
 * respond, in order to record changes as events. A shorter condition or outage may not appear in
 * GET /events. */
constexpr uint64_t NODE_CONDITIONS_POLL_MS = 1000;

static_assert(BATCH_WINDOW_MAX_US / 1000 < SERVICE_DEADLINE_MS, "a write outlasts the longest batch window");
static_assert(RETENTION_FREEING_MS < SERVICE_DEADLINE_MS, "a write can wait for the space of the history");

/* ---- received snapshots ---- */

/* Maximum size of a snapshot that a new member leaves in the page cache, which shortens its join by
 * a tenth. The kernel writes a larger file anyway, and in bursts: with 4 GB, the longest flushes of
 * another member on the same disk took twice as long. */
constexpr uint64_t INCOMING_DEFERRED_MAX_BYTES = UINT64_C(1536) << 20;

/* ---- log lines ---- */

/* Maximum size of a member list in a log line, in bytes. A longer list is truncated. */
constexpr unsigned EVENT_SERVERS_MAX = 760;

static_assert(EVENT_SERVERS_MAX < LOG_MESSAGE_SIZE, "the list leaves space in its message");

/* Maximum number and total bytes of the entries in one transaction of log_apply. */
constexpr unsigned RECOVER_BATCH_ENTRIES = 128;
constexpr size_t RECOVER_BATCH_BYTES = 4 << 20;

#endif

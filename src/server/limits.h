/* limits.h -- limits and tuning of a node's threads and stores. Each subdirectory has its own
 * limits.h. */
#ifndef SERVER_LIMITS_H
#define SERVER_LIMITS_H

#include <stdint.h>

#include "base/limits.h"
#include "raft/limits.h"
#include "server/service/limits.h"
#include "server/state/limits.h"
#include "store/kv/limits.h"
#include "store/log/limits.h"

/* ---- threads ---- */

/* Maximum tasks, which is the number of bits in a task set (task.c). node.c asserts that it
 * suffices. */
#define NODE_TASKS_MAX 32
/* Receivers (threads that read a peer connection) that may serve non-members at a time. */
#define NODE_NON_MEMBERS 4
/* Receiver threads: one per other member, NODE_NON_MEMBERS for non-members, and two more. One of
 * those two serves a member that reconnects before its old connection has closed. The other accepts
 * new connections. */
#define NODE_RECEIVERS (RAFT_MEMBERS_MAX - 1 + NODE_NON_MEMBERS + 2)
/* Stack size of each task and receiver. */
#define NODE_STACK_BYTES (192u << 10)

_Static_assert(RAFT_MEMBERS_MAX - 1 + NODE_NON_MEMBERS <= RAFT_PEERS_MAX,
               "the core can reply to each peer that has a link");

/* ---- links from other members ---- */

/* Idle timeout of a link. The link is closed, and its sender reopens it when needed. */
#define RECEIVER_IDLE_MS 60000
/* Idle timeout of a link from a non-member, which also occupies a thread. */
#define RECEIVER_NON_MEMBER_IDLE_MS 5000
/* Pause before the next accept when file descriptors have run out. */
#define RECEIVER_NO_FILES_PAUSE_MS 50
/* Minimum interval between log lines about rejected connections, because a server without the
 * secret keeps retrying. */
#define RECEIVER_REFUSAL_LOG_MS 10000
/* While a long frame is arriving or being decoded, a receiver tells the Raft core that its peer is
 * alive. It does so this many times per election timeout. */
#define RECEIVER_CONTACTS_A_TIMEOUT 6u
/* Unused nonces that are remembered for membership requests (service_secret.c). */
#define NODE_NONCES 64

/* ---- log and store ---- */

#ifndef LOG_MAX_SIZE /* valgrind has less address space */
/* Address space for the log, in bytes; the disk is the real limit. The thread sanitizer allows no
 * more. */
#define LOG_MAX_SIZE ((uint64_t)256 << 30)
#endif
/* LMDB reader slots for the store, in addition to one per worker thread and NODE_PAUSED_RANGES. */
#define NODE_EXTRA_READERS 80
/* Range reads that may keep a read transaction while they are paused (service_range.h). */
#define NODE_PAUSED_RANGES 256
/* Interval between a member's reports of its store's hash and its free space. */
#define NODE_REPORT_MS 2000
/* Interval at which the scrubber task verifies a few more records of the store. */
#define NODE_SCRUB_MS 500

_Static_assert(BULK_BATCH_BYTES > JOURNAL_RECORD_MAX, "full batches of a bulk write bypass the journal");
_Static_assert(TAIL_WINDOW_BYTES + BULK_BATCHES * BULK_BATCH_BYTES < TAIL_UNFINISHED_BYTES,
               "one bulk write does not fill the tail");
_Static_assert(SERVICE_RENEWAL_FREE_BYTES < KV_RESERVE_MIN, "the store's reserve takes a renewal");

/* ---- waiting ---- */

/* Time for which a committed write may wait for the applier after its deadline. */
#define NODE_APPLIER_WAIT_MAX_MS 300000u
#define NODE_DRAIN_POLL_MS       5 /* poll interval during a shutdown */
#define NODE_LEAD_POLL_MS        1 /* poll interval until a single member is leader */
/* Poll interval for a shutdown request while a new cluster waits for connections from an old
 * cluster (state/split_brain.h). */
#define NODE_LISTEN_POLL_MS 10
/* Minimum interval between checks of the conditions. A condition that holds for less time may not
 * appear in GET /events. */
#define NODE_CONDITIONS_POLL_MS 1000

_Static_assert(BATCH_WINDOW_MAX_US / 1000 < SERVICE_DEADLINE_MS, "a write outlasts the longest batch window");
_Static_assert(RETENTION_FREEING_MS < SERVICE_DEADLINE_MS, "a write can wait for the space of the history");

/* ---- log lines ---- */

#define EVENT_SERVERS_MAX 760 /* bytes of a member list; a longer list is truncated */

_Static_assert(EVENT_SERVERS_MAX < LOG_MESSAGE_SIZE, "the list leaves space in its message");

#endif

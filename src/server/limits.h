/* limits.h -- limits and tunings of a node's threads and stores. Each folder below has its own. */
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

/* The bits of a set of tasks (task.c); node.c asserts that they suffice. */
#define NODE_TASKS_MAX 32
/* Receivers that may serve non-members at a time. */
#define NODE_NON_MEMBERS 4
/* One for each other member, those for non-members, and two more: for a member that connects again
 * before its old connection has ended, and for the thread that accepts connections. */
#define NODE_RECEIVERS (RAFT_MEMBERS_MAX - 1 + NODE_NON_MEMBERS + 2)
/* Of each task and receiver. */
#define NODE_STACK_BYTES (192u << 10)

_Static_assert(RAFT_MEMBERS_MAX - 1 + NODE_NON_MEMBERS <= RAFT_PEERS_MAX,
               "the core can reply to each peer that has a link");

/* ---- links from other members ---- */

/* A link without a frame for so long is closed; its sender opens it again when needed. */
#define RECEIVER_IDLE_MS 60000
/* The same for non-members: their links hold threads, too. */
#define RECEIVER_NON_MEMBER_IDLE_MS 5000
/* Before another accept, when descriptors have run out. */
#define RECEIVER_NO_FILES_PAUSE_MS 50
/* Between two log lines: a server without the secret tries again and again. */
#define RECEIVER_REFUSAL_LOG_MS 10000
/* Reports of contact in an election timeout, while a frame arrives or a long entry is decoded. */
#define RECEIVER_CONTACTS_A_TIMEOUT 6u
/* Nonces that were given out for requests about members (service_secret.c), and not used yet. */
#define NODE_NONCES 64

/* ---- log and store ---- */

#ifndef LOG_MAX_SIZE /* valgrind has less address space */
/* Bytes of address space; the disk is the limit. The thread sanitizer has no room for more. */
#define LOG_MAX_SIZE ((uint64_t)256 << 30)
#endif
/* Readers of the store, beside the workers. */
#define NODE_EXTRA_READERS 80
/* Ranges that keep a read transaction between two steps (service_range.h). */
#define NODE_PAUSED_RANGES 256
/* Between two reports of a member to its leader. */
#define NODE_REPORT_MS 2000
/* Between two steps of the scrubber. */
#define NODE_SCRUB_MS 500

_Static_assert(BULK_BATCH_BYTES > JOURNAL_RECORD_MAX, "full batches of a bulk write bypass the journal");
_Static_assert(TAIL_WINDOW_BYTES + BULK_BATCHES * BULK_BATCH_BYTES < TAIL_UNFINISHED_BYTES,
               "one bulk write does not fill the tail");
_Static_assert(SERVICE_RENEWAL_FREE_BYTES < KV_RESERVE_MIN, "the store's reserve takes a renewal");

/* ---- waiting ---- */

#define NODE_APPLIER_WAIT_MAX_MS 300000u /* beyond the deadline of a write that is committed */
#define NODE_DRAIN_LOOK_MS       5       /* between two looks at the steps of a stop */
#define NODE_LEAD_LOOK_MS        1       /* between two looks whether a lone member leads */

_Static_assert(BATCH_WINDOW_MAX_US / 1000 < SERVICE_DEADLINE_MS, "a write outlasts the longest batch window");
_Static_assert(RETENTION_FREEING_MS < SERVICE_DEADLINE_MS, "a write can wait for the space of the history");

/* ---- log lines ---- */

#define EVENT_SERVERS_MAX 760 /* bytes of a list of members; a longer one is cut */

_Static_assert(EVENT_SERVERS_MAX < LOG_MESSAGE_SIZE, "the list leaves room in its message");

#endif

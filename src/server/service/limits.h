/* limits.h -- limits and tuning of the service: the timeouts and resources of a request. */
#ifndef SERVER_SERVICE_LIMITS_H
#define SERVER_SERVICE_LIMITS_H

#include <stdint.h>

#include "raft/limits.h"
#include "wire/limits.h"

/* ---- deadlines ---- */

/* Default deadline of a request. */
#define SERVICE_DEADLINE_MS 5000
/* Election timeouts for which a read waits for a leader. */
#define SERVICE_READ_ELECTIONS 4u
/* Timeout for a server that is being added to report its identity. */
#define SERVICE_IDENTITY_MS 1000
/* Timeout for the other members' responses to a query for their activity (service_survey.h). */
#define SERVICE_SURVEY_MS 2000
/* When an empty server is invited to join another cluster, it waits this long for its own requests
 * in progress to end. */
#define SERVICE_SETTLE_MS 500

_Static_assert(SERVICE_IDENTITY_MS < SERVICE_DEADLINE_MS, "a server that stays silent leaves time to add it");

/* ---- retry and poll intervals ---- */

#define SERVICE_LEADERLESS_PAUSE_MS 10    /* poll interval while there is no leader */
#define SERVICE_SPACE_PAUSE_US      2000u /* poll interval while there is no space */
/* Number of times that a write without space polls again while a disk check or an LMDB commit,
 * which may find or free space, is pending. */
#define SERVICE_SPACE_TRIES       50
#define SERVICE_RECONFIG_PAUSE_MS 5   /* retry delay of a reconfiguration */
#define SERVICE_BULK_PAUSE_MS     2   /* retry delay of a batch of a bulk write */
#define SERVICE_RESTORE_PAUSE_MS  5   /* retry delay of a part of a restore */
#define SERVICE_CANCEL_POLL_MS    100 /* poll interval for cancellation of a waiting read */
#define SERVICE_SURVEY_POLL_MS    2   /* poll interval for the responses to a survey */
#define SERVICE_SETTLE_POLL_MS    5   /* poll interval until requests in progress have ended */

/* A large write that waits for space pauses between attempts. The pause is this multiple of the
 * time that preparing an attempt takes, up to the given maximum. */
#define SERVICE_SPACE_PAUSE_FACTOR 4u
#define SERVICE_SPACE_PAUSE_MAX_US 500000u

_Static_assert(SERVICE_DEADLINE_MS > SERVICE_SPACE_TRIES * SERVICE_SPACE_PAUSE_US / 1000,
               "a full member says so before the deadline");

/* ---- single keys, transactions and undo ---- */

/* Longest key, in bytes, that fits inside struct service_call. A longer key needs an allocation. */
#define SERVICE_SHORT_KEY_MAX 480u
/* A transaction's deadline is extended by 1 ms for every so many bytes of its encoded
 * operations. */
#define SERVICE_TXN_BYTES_A_MS 2048u
/* While users, roles and rate limits total less than this size, even a full store accepts more of
 * them. */
#define SERVICE_AUTH_FREE_BYTES (256u << 10)
/* Largest value whose TTL a full store still renews. A renewal that needs a log entry rewrites the
 * whole record. Up to this size, it may use the disk space that is reserved for deletions. */
#define SERVICE_RENEWAL_FREE_BYTES (64u << 10)
/* Extra space for an undo of a prefix. Other writes may add keys to the prefix after the undo was
 * planned and before its entry is applied. */
#define SERVICE_UNDO_MARGIN_BYTES (1u << 20)
/* Timeout and poll interval of an undo that waits for space. Members measure their free space every
 * second. */
#define SERVICE_UNDO_SPACE_MS       1500
#define SERVICE_UNDO_SPACE_PAUSE_MS 50

/* ---- bulk writes, restores and backups ---- */

/* Size of a batch, unless a single key-value pair is larger. Entries of this size bypass the log's
 * journal, because writing their bytes costs more than the flushes that the journal saves. */
#define BULK_BATCH_BYTES (512u << 10)
/* Batches in flight. Four batches of half the size were too few for a distant peer. */
#define BULK_BATCHES 8u
/* Keys with a TTL per batch. The leader starts their countdowns while it holds the mutex. */
#define BULK_TTL_KEYS 1024u
/* Record bytes per restore entry, unless a single record is larger. */
#define RESTORE_PART_BYTES (1u << 20)
/* Concurrent backups. Each takes as much disk space as the store. */
#define SERVICE_BACKUPS_MAX 2u

_Static_assert(BULK_BATCH_BYTES <= COMMAND_PART_MAX && RESTORE_PART_BYTES <= COMMAND_PART_MAX,
               "a batch or a part fits into an entry");
_Static_assert(RAFT_WINDOW_BYTES_MAX >= BULK_BATCHES * BULK_BATCH_BYTES,
               "the batches of a bulk write fit into a peer's window");

/* ---- long reads, whose transactions prevent the reuse of the store's old pages ---- */

#define SERVICE_READ_MS     30000 /* longest time for which a read may keep its transaction */
#define SERVICE_EXCHANGE_MS 100   /* age at which a range replaces its read transaction */
/* History rows that one search of the history scans. At this limit, the search stops as soon as it
 * has finished the current revision. */
#define SERVICE_SEARCH_ROWS 250000u

_Static_assert(SERVICE_DEADLINE_MS < SERVICE_READ_MS, "a read that has waited for a leader has time left");
_Static_assert(SERVICE_EXCHANGE_MS < SERVICE_READ_MS, "a range exchanges its transaction before it must give it up");

/* ---- a member's status reports ---- */

#define SERVICE_LISTED_MAX    100 /* maximum length of the list of leases, and of locks */
#define SERVICE_EXCERPT_BYTES 128 /* bytes shown of a key, user or value in these lists */

/* Election timeouts within which a voter must have been heard to count as running. Without a
 * leader, each voter requests votes at least every two election timeouts. */
#define SERVICE_ACTIVE_ELECTIONS 3
/* Share of -max-db-size above which the store is nearly full. */
#define STORE_WARNING_PERCENT 80
/* Free space thresholds: a disk is nearly full when it is below both. */
#define DISK_WARNING_PERCENT 10
#define DISK_WARNING_BYTES   (UINT64_C(1) << 30)

_Static_assert(SERVICE_ACTIVE_ELECTIONS > 2, "a voter without a leader is heard in that time");

#endif

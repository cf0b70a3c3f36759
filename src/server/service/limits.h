/* limits.h -- limits and tuning of the service: the timeouts and resources of a request. */
#ifndef SERVER_SERVICE_LIMITS_H
#define SERVER_SERVICE_LIMITS_H

#include <stddef.h>
#include <stdint.h>

#include "raft/limits.h"
#include "wire/limits.h"

/* ---- deadlines ---- */

/* Default time within which a client request must end. */
constexpr uint64_t SERVICE_DEADLINE_MS = 5000;
/* Maximum time for which a read waits until there is a leader, in election timeouts. */
constexpr unsigned SERVICE_READ_ELECTIONS = 4;
/* Timeout for a server that is being added to report its identity. */
constexpr uint64_t SERVICE_IDENTITY_MS = 1000;
/* Timeout for the other members' responses to a query for their activity (service_survey.h). */
constexpr uint64_t SERVICE_SURVEY_MS = 2000;
/* Maximum time for which a stale scan waits for a deferred commit. On a hung disk it then reads the
 * older data. */
constexpr uint64_t SERVICE_DEFERRED_MS = 1000;
/* A server without client data can be invited to join another cluster. This is the maximum time for
 * which it waits for its current requests to end, before it accepts the invitation. */
constexpr uint64_t SERVICE_SETTLE_MS = 500;

static_assert(SERVICE_IDENTITY_MS < SERVICE_DEADLINE_MS, "a server that stays silent leaves time to add it");

/* ---- retry and poll intervals ---- */

/* Interval at which a waiting request checks whether there is a leader again. */
constexpr uint64_t SERVICE_LEADERLESS_PAUSE_MS = 10;
/* Interval at which a write that does not fit checks whether disk space has become free. */
constexpr uint64_t SERVICE_SPACE_PAUSE_US = 2000;
/* Maximum number of times that a write checks again for space after it did not fit. The write waits
 * for a pending measurement of the disk or a pending LMDB commit, because either may show more free
 * space. */
constexpr unsigned SERVICE_SPACE_TRIES = 50;
/* Delay before a reconfiguration that cannot proceed yet is tried again. */
constexpr uint64_t SERVICE_RECONFIG_PAUSE_MS = 5;
/* Time in which a quorum must store an entry before a voter is removed, demoted or promoted.
 * Otherwise the change is rejected. The rest of the deadline is left for the change itself. */
constexpr uint64_t SERVICE_TRIAL_MS = SERVICE_DEADLINE_MS * 3 / 5;
/* Delay before a batch of a bulk write is proposed again, if too many entries were pending or space
 * was lacking. */
constexpr uint64_t SERVICE_BULK_PAUSE_MS = 2;
/* Delay before an entry of a restore is proposed again, if too many entries were pending or space
 * was lacking. */
constexpr uint64_t SERVICE_RESTORE_PAUSE_MS = 5;
/* Interval at which a waiting read checks whether it has been cancelled. */
constexpr uint64_t SERVICE_CANCEL_POLL_MS = 100;
/* Interval at which a member checks whether the others have responded to its query for their
 * activity. */
constexpr uint64_t SERVICE_SURVEY_POLL_MS = 2;
/* Interval at which an invited server checks whether its requests in progress have ended. */
constexpr uint64_t SERVICE_SETTLE_POLL_MS = 5;

/* Length of the pause between the attempts of a large write that waits for space, as a multiple of
 * the time that it takes to prepare one attempt. */
constexpr unsigned SERVICE_SPACE_PAUSE_FACTOR = 4;
/* Maximum pause between the attempts of a large write that waits for space. */
constexpr uint64_t SERVICE_SPACE_PAUSE_MAX_US = 500000;

static_assert(SERVICE_DEADLINE_MS > SERVICE_SPACE_TRIES * SERVICE_SPACE_PAUSE_US / 1000,
              "a full member says so before the deadline");

/* ---- single keys, transactions and undo ---- */

/* Maximum size of a key that is stored inside struct service_call, in bytes. A longer key needs a
 * separate allocation. */
constexpr unsigned SERVICE_SHORT_KEY_MAX = 480;
/* A transaction's deadline is extended by 1 ms for each SERVICE_TXN_BYTES_A_MS bytes of its encoded
 * operations. */
constexpr uint64_t SERVICE_TXN_BYTES_A_MS = 2048;
/* Total size of users, roles and rate limits, in bytes, up to which even a full store accepts new
 * ones. */
constexpr size_t SERVICE_AUTH_FREE_BYTES = 256 << 10;
/* Maximum size of a value whose TTL a full store still renews, in bytes. A renewal that needs a log
 * entry rewrites the whole record. Up to this size, the renewal may use the disk space that is
 * reserved for deletions. */
constexpr size_t SERVICE_RENEWAL_FREE_BYTES = 64 << 10;
/* Bytes of store space that an undo of a prefix may use beyond its estimate. The margin is needed
 * because other writes may add keys to the prefix between the estimate and the moment when the undo
 * is applied. */
constexpr size_t SERVICE_UNDO_MARGIN_BYTES = 1 << 20;
/* Maximum time for which an undo or a dry run waits for free space. It exceeds one second, the
 * interval at which members measure their free space. */
constexpr uint64_t SERVICE_ROOM_MS = 1500;
/* Interval at which they check again. */
constexpr uint64_t SERVICE_ROOM_PAUSE_MS = 50;

/* ---- bulk writes, restores and backups ---- */

/* A bulk write sets many keys in batches, with one log entry each. This is the maximum size of a
 * batch in bytes, unless a single key-value pair is larger. Entries of this size bypass the log's
 * journal, because writing their bytes twice costs more than the flushes that the journal saves. */
constexpr size_t BULK_BATCH_BYTES = 512 << 10;
/* Maximum number of batches of one bulk write that are in flight. A smaller window, of four batches
 * with half of BULK_BATCH_BYTES each, did not keep the link to a distant peer busy. */
constexpr unsigned BULK_BATCHES = 8;
/* Maximum number of keys with a TTL in one batch. The limit is needed because the leader starts to
 * track those TTLs while it holds the mutex. */
constexpr unsigned BULK_TTL_KEYS = 1024;
/* Maximum size of the records in one log entry of a restore, in bytes, unless a single record is
 * larger. */
constexpr size_t RESTORE_PART_BYTES = 1 << 20;
/* Maximum number of backups in progress at a time. Each takes as much disk space as the store. */
constexpr unsigned SERVICE_BACKUPS_MAX = 2;

static_assert(BULK_BATCH_BYTES <= COMMAND_PART_MAX && RESTORE_PART_BYTES <= COMMAND_PART_MAX,
              "a batch or a part fits into an entry");
static_assert(RAFT_WINDOW_BYTES_MAX >= BULK_BATCHES * BULK_BATCH_BYTES,
              "the batches of a bulk write fit into a peer's window");

/* ---- long reads, whose transactions prevent the reuse of the store's old pages ---- */

/* Maximum time for which a read may keep its LMDB read transaction open. */
constexpr int SERVICE_READ_MS = 30000;
/* Age at which a range read replaces its LMDB read transaction with a new one. */
constexpr uint64_t SERVICE_EXCHANGE_MS = 100;
/* Maximum number of steps of a read-only transaction that can see unpublished changes. A longer one
 * waits for a commit. This is etcd's default limit on the operations of a transaction. */
constexpr unsigned SERVICE_OVERLAY_SPANS_MAX = 128;
/* Maximum number of history rows (changes) that one search of the history scans. At this limit, the
 * search stops as soon as it has finished the current revision. */
constexpr unsigned SERVICE_SEARCH_ROWS = 250000;

static_assert(SERVICE_DEADLINE_MS < SERVICE_READ_MS, "a read that has waited for a leader has time left");
static_assert(SERVICE_EXCHANGE_MS < SERVICE_READ_MS, "a range exchanges its transaction before it must give it up");

/* ---- a member's status reports ---- */

/* Maximum number of leases, and of locks, that a member lists. */
constexpr unsigned SERVICE_LISTED_MAX = 100;
/* Maximum number of bytes that the lists of leases and locks show of a key, a user name or a
 * value. */
constexpr size_t SERVICE_EXCERPT_BYTES = 128;

/* A voter counts as running if a message from it has arrived within this many election timeouts.
 * That suffices even without a leader, because each voter then requests votes at least every two
 * election timeouts. */
constexpr unsigned SERVICE_ACTIVE_ELECTIONS = 3;
/* Percentage of -max-db-size above which the store is reported as nearly full. */
constexpr unsigned STORE_WARNING_PERCENT = 80;
/* A disk is reported as nearly full if less than this percentage of it is free, and also less than
 * DISK_WARNING_BYTES. */
constexpr unsigned DISK_WARNING_PERCENT = 10;
/* A disk with at least this many free bytes is never reported as nearly full. */
constexpr uint64_t DISK_WARNING_BYTES = UINT64_C(1) << 30;

static_assert(SERVICE_ACTIVE_ELECTIONS > 2, "a voter without a leader is heard in that time");

#endif

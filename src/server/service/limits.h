/* limits.h -- limits and tunings of the service: how long a request waits, and what it may take. */
#ifndef SERVER_SERVICE_LIMITS_H
#define SERVER_SERVICE_LIMITS_H

#include <stdint.h>

#include "raft/limits.h"
#include "wire/limits.h"

/* ---- deadlines ---- */

/* Of a request, unless the caller gives another. */
#define SERVICE_DEADLINE_MS 5000
/* A read waits so many election timeouts for a leader. */
#define SERVICE_READ_ELECTIONS 4u
/* For a server that is to be added to tell its identity. */
#define SERVICE_IDENTITY_MS 1000
/* A survey waits so long for replies. */
#define SERVICE_SURVEY_MS 2000
/* An invitation waits so long for requests in progress. */
#define SERVICE_SETTLE_MS 500

_Static_assert(SERVICE_IDENTITY_MS < SERVICE_DEADLINE_MS, "a server that stays silent leaves time to add it");

/* ---- pauses before another try or look ---- */

#define SERVICE_LEADERLESS_PAUSE_MS 10    /* whether there is a leader again */
#define SERVICE_ROOM_PAUSE_US       2000u /* whether there is space */
#define SERVICE_ROOM_TRIES          50    /* of these, while snapshotter or applier are busy */
#define SERVICE_RECONFIG_PAUSE_MS   5     /* of a reconfiguration that has to wait */
#define SERVICE_BULK_PAUSE_MS       2     /* of a batch of a bulk write */
#define SERVICE_RESTORE_PAUSE_MS    5     /* of a part of a restore */
#define SERVICE_CANCEL_LOOK_MS      100   /* whether a read that waits has been cancelled */
#define SERVICE_SURVEY_LOOK_MS      2     /* for the replies to a survey */
#define SERVICE_SETTLE_LOOK_MS      5     /* whether the requests in progress have ended */

/* A large write that waits for space pauses so many times as long as it takes to prepare a try. */
#define SERVICE_ROOM_REST_FACTOR 4u
#define SERVICE_ROOM_REST_MAX_US 500000u

_Static_assert(SERVICE_DEADLINE_MS > SERVICE_ROOM_TRIES * SERVICE_ROOM_PAUSE_US / 1000,
               "a full member says so before the deadline");

/* ---- single keys, transactions and undo ---- */

/* A call has room for a key of so many bytes, and allocates for others. */
#define SERVICE_SHORT_KEY_MAX 480u
/* The deadline of a transaction is 1 ms later for each so many bytes of its steps. */
#define SERVICE_TXN_BYTES_A_MS 2048u
/* While users, roles and limits take less than so many bytes, a full store takes more of them. */
#define SERVICE_AUTH_FREE_BYTES (256u << 10)
/* A renewal with an entry rewrites its record. Up to this size of the value the store's reserve
 * takes that, as it takes a deletion, so a full store goes on renewing. */
#define SERVICE_RENEWAL_FREE_BYTES (64u << 10)
/* Writes that come between plan and entry may add keys to an undo of a prefix. */
#define SERVICE_UNDO_MARGIN_BYTES (1u << 20)
/* An undo waits so long for space, and looks so often. Members measure theirs every second. */
#define SERVICE_UNDO_ROOM_MS       1500
#define SERVICE_UNDO_ROOM_PAUSE_MS 50

/* ---- bulk writes, restores and backups ---- */

/* Of a batch, unless one pair is larger. Entries of this size bypass the log's journal: their bytes
 * cost more than the flushes that it saves. */
#define BULK_BATCH_BYTES (512u << 10)
/* Under way at a time. Four of half the size were too little for a peer that is far away. */
#define BULK_BATCHES 8u
/* In a batch: the leader starts their countdowns under the lock. */
#define BULK_TTL_KEYS 1024u
/* Of the records in one entry, unless one record is larger. */
#define RESTORE_PART_BYTES (1u << 20)
/* At a time: each takes as much disk space as the store. */
#define SERVICE_BACKUPS_MAX 2u

_Static_assert(BULK_BATCH_BYTES <= COMMAND_PART_MAX && RESTORE_PART_BYTES <= COMMAND_PART_MAX,
               "a batch or a part fits into an entry");
_Static_assert(RAFT_WINDOW_BYTES_MAX >= BULK_BATCHES * BULK_BATCH_BYTES,
               "the batches of a bulk write fit into a peer's window");

/* ---- long reads, whose read transactions keep old pages of the store from reuse ---- */

#define SERVICE_READ_MS     30000 /* then a read ends, or a range gives up its transaction */
#define SERVICE_EXCHANGE_MS 100   /* the age at which a range exchanges its read transaction */
/* A search of the history looks at so many rows, and the rest of their last revision. */
#define SERVICE_SEARCH_ROWS 250000u

_Static_assert(SERVICE_DEADLINE_MS < SERVICE_READ_MS, "a read that has waited for a leader has time left");
_Static_assert(SERVICE_EXCHANGE_MS < SERVICE_READ_MS, "a range exchanges its transaction before it must give it up");

/* ---- what a member tells of itself ---- */

#define SERVICE_LISTED_MAX  100 /* leases, and locks */
#define SERVICE_SHOWN_BYTES 128 /* of a key, a user or a value in these lists */

/* Without a leader each voter asks for votes every two election timeouts or sooner. So one that was
 * heard within so many is running. */
#define SERVICE_ACTIVE_ELECTIONS 3
/* Of -max-db-size: with more the store is nearly full. */
#define STORE_WARNING_PERCENT 80
/* A disk is nearly full if less than both is free. */
#define DISK_WARNING_PERCENT 10
#define DISK_WARNING_BYTES   (UINT64_C(1) << 30)

_Static_assert(SERVICE_ACTIVE_ELECTIONS > 2, "a voter without a leader is heard in that time");

#endif

/* limits.h -- limits and tuning of the HTTP API. */
#ifndef API_LIMITS_H
#define API_LIMITS_H

#include "api_common/limits.h"
#include "server/service/limits.h"
#include "wire/limits.h"

/* ---- requests ---- */

/* Maximum size of a JSON body, such as a membership request. */
#define JSON_BODY_MAX_BYTES 65536
/* Nesting depth of arrays and objects. jansson is recursive, and its own limit, 2048, would
 * overflow a worker's stack. */
#define JSON_DEPTH_MAX 8
/* Maximum size of a body with a MAC. */
#define SIGNED_BODY_MAX_BYTES 65536
/* Maximum size of a body that a key request ignores. */
#define IGNORED_BODY_MAX_BYTES 65536
/* Maximum length of a time in a query parameter. */
#define QUERY_TIME_MAX_BYTES 64
/* Maximum length of a list of change kinds. */
#define QUERY_KINDS_MAX_BYTES 64
/* Actions per route. */
#define ROUTE_ACTIONS_MAX 6

_Static_assert(JSON_BODY_MAX_BYTES <= SIGNED_BODY_MAX_BYTES, "each request about members can have a MAC");

/* ---- keys and transactions ---- */

/* Maximum value of the parameter `wait`. */
#define KEY_WAIT_MAX_MS 600000
/* Attempts of a write with a list of ETags while other clients keep changing the key. */
#define KEY_WRITE_TRIES_MAX 16
/* Lines in POST /txn, and lines with a TTL. The second limit is lower because the leader starts
 * their countdowns while it holds the mutex. */
#define TXN_LINES_MAX     500000
#define TXN_TTL_LINES_MAX 10000
/* Maximum size of a transaction's steps. The rest of an entry is for the condition on a prefix. */
#define TXN_BYTES_MAX_MIB 63
#define TXN_BYTES_MAX     ((size_t)TXN_BYTES_MAX_MIB << 20)
/* Maximum size of a transaction's body, including white space. */
#define TXN_BODY_MAX_BYTES (512u << 20)
/* Largest body that the event loop reads. A worker reads larger bodies. */
#define TXN_LOOP_BODY_MAX_BYTES 65536
/* Largest body that is buffered. A larger body is parsed as it arrives. */
#define TXN_SMALL_MAX_BYTES (9u << 20)
/* Bytes of a chunked body for which memory is reserved at a time. Only the first reservation can
 * always wait (front/memory.h), so it covers all but the largest transactions. */
#define TXN_CLAIM_STEP_BYTES TXN_SMALL_MAX_BYTES

_Static_assert(2 * TXN_LINES_MAX < TXN_STEPS_MAX, "each line can be a comparison and a write, beside that of a prefix");
_Static_assert(TXN_BODY_MAX_BYTES > JSON_ESCAPED_MAX * TXN_BYTES_MAX, "each byte of a transaction can be escaped");
_Static_assert(TXN_BYTES_MAX + 3 * (size_t)RECORD_KEY_MAX < COMMAND_PART_MAX, "a transaction fits into an entry");

/* ---- listings, watches and the history ---- */

#define LISTING_PREVIEW_MAX_BYTES 1024  /* maximum value of preview= */
#define WATCH_PIECE_BYTES         16384 /* output that a watch produces at a time */
#define HISTORY_LIMIT_DEFAULT     100   /* changes per response without limit= */

#define UNDO_NAMED_MAX   100 /* keys in each list of a response */
#define UNDO_IN_TEXT_MAX 5   /* keys named in an error message */
#define UNDO_PLANS_MAX   4   /* attempts to plan an undo while its keys keep changing */
/* Keys whose values a dry run shows by default, and the response size after which no further key is
 * added. */
#define UNDO_DIFF_KEYS_DEFAULT 10000
#define UNDO_DIFF_MAX_BYTES    (16u << 20)

_Static_assert(UNDO_IN_TEXT_MAX <= UNDO_NAMED_MAX, "the sentence names the first keys of a list");

/* ---- /users ---- */

/* Bytes of an invalid permission that the error quotes. */
#define USERS_WORD_QUOTED_BYTES 40
/* Users whose last use a member reports in a survey, most recent first, and the bytes per user. */
#define LAST_USES_MAX  10000
#define LAST_USE_BYTES 40
/* Token rotations for which a member reports the old token's last use. In further rotations, every
 * use counts as a use of the old token. */
#define OLD_TOKEN_USES_MAX 2000

_Static_assert((LAST_USES_MAX + OLD_TOKEN_USES_MAX) * LAST_USE_BYTES < SURVEY_RESPONSE_MAX_BYTES / 2,
               "a reply keeps room for the activity");

/* ---- /activity and the console ---- */

/* Rows in a list without load figures. */
#define ACTIVITY_ROWS_MAX 100
/* Rows that a list with load figures keeps for each of three rankings: by requests, by bytes and by
 * time. */
#define ACTIVITY_HEAVIEST_MAX 50
/* Timeout of the read barrier. A leader without a quorum then still responds to the survey in time,
 * but omits the leases. */
#define ACTIVITY_BARRIER_MS (SERVICE_SURVEY_MS / 2)

_Static_assert(SLOW_REQUESTS_KEPT <= ACTIVITY_ROWS_MAX, "the list has room for all slow requests of a member");

#endif

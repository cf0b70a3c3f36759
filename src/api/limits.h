/* limits.h -- limits and tunings of the plain API. */
#ifndef API_LIMITS_H
#define API_LIMITS_H

#include "api_common/limits.h"
#include "server/service/limits.h"
#include "wire/limits.h"

/* ---- requests ---- */

/* Of a body in JSON, such as a request about members. */
#define JSON_BODY_MAX_BYTES 65536
/* Arrays and objects within each other: jansson recurses, and its own limit, 2048, would overflow
 * the stack of a worker. */
#define JSON_DEPTH_MAX 8
/* Of a body with a MAC. */
#define SIGNED_BODY_MAX_BYTES 65536
/* Of a body that a request for a key does not need. */
#define IGNORED_BODY_MAX_BYTES 65536
/* Of a time in a parameter. */
#define QUERY_TIME_MAX_BYTES 64
/* Of a list of kinds of changes. */
#define QUERY_KINDS_MAX_BYTES 64
/* Of one route. */
#define ROUTE_ACTIONS_MAX 6

_Static_assert(JSON_BODY_MAX_BYTES <= SIGNED_BODY_MAX_BYTES, "each request about members can have a MAC");

/* ---- keys and transactions ---- */

/* The most for wait=. */
#define KEY_WAIT_MAX_MS 600000
/* Of a write with a list of tags, if other clients keep changing the key. */
#define KEY_WRITE_TRIES_MAX 16
/* Of POST /txn, and those with a time to live: the leader starts countdowns under the lock. */
#define TXN_LINES_MAX     500000
#define TXN_TTL_LINES_MAX 10000
/* Of the steps that its lines make. The rest of an entry is for the condition on a prefix. */
#define TXN_BYTES_MAX_MIB 63
#define TXN_BYTES_MAX     ((size_t)TXN_BYTES_MAX_MIB << 20)
/* Of its body, including white space. */
#define TXN_BODY_MAX_BYTES (512u << 20)
/* A longer body is read by a worker. */
#define TXN_LOOP_BODY_MAX_BYTES 65536
/* A longer body is parsed as it arrives, and is not kept. */
#define TXN_SMALL_MAX_BYTES (9u << 20)
/* A chunked body claims memory for so many bytes at a time. Only the first claim can always wait
 * (front/memory.h), so it covers all but the largest transactions. */
#define TXN_CLAIM_STEP_BYTES TXN_SMALL_MAX_BYTES

_Static_assert(2 * TXN_LINES_MAX < TXN_STEPS_MAX, "each line can be a comparison and a write, beside that of a prefix");
_Static_assert(TXN_BODY_MAX_BYTES > JSON_ESCAPED_MAX * TXN_BYTES_MAX, "each byte of a transaction can be escaped");
_Static_assert(TXN_BYTES_MAX + 3 * (size_t)RECORD_KEY_MAX < COMMAND_PART_MAX, "a transaction fits into an entry");

/* ---- listings, watches and the history ---- */

#define LISTING_PREVIEW_MAX_BYTES 1024  /* the most for preview= */
#define WATCH_PIECE_BYTES         16384 /* of the lines that a watch makes at a time */
#define HISTORY_LIMIT_DEFAULT     100   /* changes in an answer without limit= */

#define UNDO_NAMED_MAX   100 /* keys in each list of an answer */
#define UNDO_IN_TEXT_MAX 5   /* keys in the sentence of an error */
#define UNDO_PLANS_MAX   4   /* for one request, if the keys keep changing */
/* Of the keys whose values a dry run shows: how many without limit=, and the bytes after which no
 * further one is added. */
#define UNDO_DIFF_KEYS_DEFAULT 10000
#define UNDO_DIFF_MAX_BYTES    (16u << 20)

_Static_assert(UNDO_IN_TEXT_MAX <= UNDO_NAMED_MAX, "the sentence names the first keys of a list");

/* ---- /users ---- */

/* Of a word that is no right, in the error. */
#define USERS_WORD_SHOWN_BYTES 40
/* Users whose last use a member tells in a survey, the latest first, and the bytes of each. */
#define LAST_USES_MAX  10000
#define LAST_USE_BYTES 40
/* Rotations for which it reports the old token's last use. In further ones, every use counts as a
 * use of the old token. */
#define OLD_TOKEN_USES_MAX 2000

_Static_assert((LAST_USES_MAX + OLD_TOKEN_USES_MAX) * LAST_USE_BYTES < SURVEY_REPLY_MAX_BYTES / 2,
               "a reply keeps room for the activity");

/* ---- /activity and the console ---- */

/* Of a list without loads. */
#define ACTIVITY_ROWS_MAX 100
/* Rows of a list with loads, for each of requests, bytes and time. */
#define ACTIVITY_HEAVIEST_MAX 50
/* A leader without a majority still replies in time, without leases. */
#define ACTIVITY_BARRIER_MS (SERVICE_SURVEY_MS / 2)
/* A browser may keep the answer to a preflight for so long. */
#define PAGE_PREFLIGHT_KEPT_S 600

_Static_assert(SLOW_REQUESTS_KEPT <= ACTIVITY_ROWS_MAX, "the list has room for all slow requests of a member");

#endif

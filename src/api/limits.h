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
/* Maximum size of a body that a server signs with the cluster secret (a MAC). */
#define SIGNED_BODY_MAX_BYTES 65536
/* Maximum size of a body that is read and discarded, in a request for a key that needs no body. */
#define IGNORED_BODY_MAX_BYTES 65536
/* Maximum length of a time in a query parameter. */
#define QUERY_TIME_MAX_BYTES 64
/* Maximum length of a list of change kinds. */
#define QUERY_KINDS_MAX_BYTES 64
/* Maximum number of handlers (struct action) for one path. */
#define ROUTE_ACTIONS_MAX 6

_Static_assert(JSON_BODY_MAX_BYTES <= SIGNED_BODY_MAX_BYTES, "each request about members can have a MAC");

/* ---- keys and transactions ---- */

/* Maximum value of the parameter `wait`. */
#define KEY_WAIT_MAX_MS 600000
/* Attempts of a write with a list of ETags while other clients keep changing the key. */
#define KEY_WRITE_TRIES_MAX 16
/* Maximum lines in POST /txn, and maximum lines with a TTL. The second limit is lower because the
 * leader starts to track those TTLs while it holds the mutex. */
#define TXN_LINES_MAX     500000
#define TXN_TTL_LINES_MAX 10000
/* Maximum size of a transaction's encoded operations. It leaves space in the log entry for a
 * condition on a prefix. */
#define TXN_BYTES_MAX_MIB 63
#define TXN_BYTES_MAX     ((size_t)TXN_BYTES_MAX_MIB << 20)
/* Maximum size of a transaction's body, including white space. */
#define TXN_BODY_MAX_BYTES (512u << 20)
/* Largest body that the event loop reads. A worker reads larger bodies. */
#define TXN_LOOP_BODY_MAX_BYTES 65536
/* Largest body that is buffered. A larger body is parsed as it arrives. */
#define TXN_SMALL_MAX_BYTES (9u << 20)
/* For a chunked body, whose size is unknown, memory is reserved in steps of this size. The first
 * reservation may always wait for memory, whereas a later one may be refused (front/memory.h). The
 * step is therefore large enough for all but the largest transactions. */
#define TXN_CLAIM_STEP_BYTES TXN_SMALL_MAX_BYTES

_Static_assert(2 * TXN_LINES_MAX < TXN_STEPS_MAX, "each line can be a comparison and a write, beside that of a prefix");
_Static_assert(TXN_BODY_MAX_BYTES > JSON_ESCAPED_MAX * TXN_BYTES_MAX, "each byte of a transaction can be escaped");
_Static_assert(TXN_BYTES_MAX + 3 * (size_t)RECORD_KEY_MAX < COMMAND_PART_MAX, "a transaction fits into an entry");

/* ---- listings, watches and the history ---- */

#define LISTING_PREVIEW_MAX_BYTES 1024  /* maximum value of preview= */
#define WATCH_PIECE_BYTES         16384 /* output that a watch produces at a time */
#define HISTORY_LIMIT_DEFAULT     100   /* changes per response without limit= */

#define UNDO_NAMED_MAX   100 /* keys in each list of an undo's response */
#define UNDO_IN_TEXT_MAX 5   /* keys named in an error message */
#define UNDO_PLANS_MAX   4   /* attempts to plan an undo while its keys keep changing */
/* A dry run of an undo shows the values of this many keys by default. It adds no further key once
 * the response has reached UNDO_DIFF_MAX_BYTES. */
#define UNDO_DIFF_KEYS_DEFAULT 10000
#define UNDO_DIFF_MAX_BYTES    (16u << 20)

_Static_assert(UNDO_IN_TEXT_MAX <= UNDO_NAMED_MAX, "the sentence names the first keys of a list");

/* ---- /users ---- */

/* Bytes of an invalid permission that the error quotes. */
#define USERS_WORD_QUOTED_BYTES 40
/* Each member reports to the others when its users last sent a request (users/last_uses.h). It
 * reports at most LAST_USES_MAX users, most recent first, and each takes LAST_USE_BYTES. */
#define LAST_USES_MAX  10000
#define LAST_USE_BYTES 40
/* For a user whose token is being rotated, a member also reports the last use of the old token. It
 * does so for at most this many users. For any further users, every request counts as a use of the
 * old token. */
#define OLD_TOKEN_USES_MAX 2000

_Static_assert((LAST_USES_MAX + OLD_TOKEN_USES_MAX) * LAST_USE_BYTES < SURVEY_RESPONSE_MAX_BYTES / 2,
               "a response keeps space for the activity");

/* ---- /activity and the console ---- */

/* Rows in the lists of watches and of slow requests. */
#define ACTIVITY_ROWS_MAX 100
/* The lists of clients, users and prefixes are ranked in three ways: by requests, by bytes and by
 * time. This many of the top rows are kept from each ranking. */
#define ACTIVITY_HEAVIEST_MAX 50
/* Before a leader lists its leases for /activity, it confirms its leadership with a quorum. This is
 * the timeout for that step. A leader without a quorum thus still responds in time, but omits the
 * leases. */
#define ACTIVITY_BARRIER_MS (SERVICE_SURVEY_MS / 2)

_Static_assert(SLOW_REQUESTS_KEPT <= ACTIVITY_ROWS_MAX, "the list has space for all slow requests of a member");

#endif

/* limits.h -- limits and tuning of the HTTP API. */
#ifndef API_LIMITS_H
#define API_LIMITS_H

#include <stddef.h>
#include <stdint.h>

#include "api_common/limits.h"
#include "front/limits.h"
#include "server/service/limits.h"
#include "wire/limits.h"

/* ---- requests ---- */

/* Maximum size of a JSON body, such as a membership request, in bytes. */
constexpr size_t JSON_BODY_MAX_BYTES = 65536;
/* Maximum nesting depth of the arrays and objects in a JSON body. The parser (jansson) is
 * recursive, and its own limit, 2048, would overflow a worker's stack. */
constexpr unsigned JSON_DEPTH_MAX = 8;
/* Maximum size of a request body that a server signs with the cluster secret, in bytes. */
constexpr size_t SIGNED_BODY_MAX_BYTES = 65536;
/* Maximum size, in bytes, of a body that is read and discarded because its request needs none. */
constexpr size_t IGNORED_BODY_MAX_BYTES = 65536;
/* Maximum length of a timestamp in a query parameter, in bytes. */
constexpr size_t QUERY_TIME_MAX_BYTES = 64;
/* Maximum length, in bytes, of the query parameter that lists the kinds of changes to select from
 * the history. */
constexpr size_t QUERY_KINDS_MAX_BYTES = 64;
/* Maximum number of handlers (struct action) for one path. */
constexpr unsigned ROUTE_ACTIONS_MAX = 6;

static_assert(JSON_BODY_MAX_BYTES <= SIGNED_BODY_MAX_BYTES, "each request about members can have a MAC");

/* ---- keys and transactions ---- */

/* Maximum value of the query parameter `wait`, the time for which a read waits for its key to
 * change. */
constexpr uint64_t KEY_WAIT_MAX_MS = 600000;
/* Maximum number of attempts of a conditional write that lists several ETags, while other clients
 * keep changing the key. */
constexpr unsigned KEY_WRITE_TRIES_MAX = 16;
/* Maximum number of lines (operations) in the body of POST /txn. */
constexpr unsigned TXN_LINES_MAX = 500000;
/* Maximum number of lines with a TTL in POST /txn. This limit is lower because the leader starts to
 * track those TTLs while it holds the mutex. */
constexpr unsigned TXN_TTL_LINES_MAX = 10000;
/* Maximum size of a transaction's encoded operations, in MiB and in bytes. The limit leaves space
 * in the log entry for one additional comparison, which checks that no key with a given prefix has
 * changed. */
constexpr int TXN_BYTES_MAX_MIB = 63;
constexpr size_t TXN_BYTES_MAX = (size_t)TXN_BYTES_MAX_MIB << 20;
/* Maximum size of a transaction's body in bytes, including white space. */
constexpr size_t TXN_BODY_MAX_BYTES = 512 << 20;
/* Maximum size of a transaction's body that the event loop reads itself, in bytes. A worker reads
 * larger bodies. */
constexpr size_t TXN_LOOP_BODY_MAX_BYTES = 65536;
/* Maximum size of a transaction's body that is buffered before it is parsed, in bytes. A larger
 * body is parsed as it arrives. */
constexpr size_t TXN_SMALL_MAX_BYTES = 9 << 20;
/* Bytes of memory that are reserved at a time for a transaction with a chunked body, whose size is
 * unknown. If memory is short, the first reservation can always wait, but a later one may be
 * refused (front/memory.h). To make refusals rare, the value is so large that only the largest
 * transactions need a second reservation. */
constexpr size_t TXN_CLAIM_STEP_BYTES = TXN_SMALL_MAX_BYTES;

static_assert(2 * TXN_LINES_MAX < TXN_STEPS_MAX, "each line can be a comparison and a write, beside that of a prefix");
static_assert(TXN_BODY_MAX_BYTES > JSON_ESCAPED_MAX * TXN_BYTES_MAX, "each byte of a transaction can be escaped");
static_assert(TXN_BYTES_MAX + 3 * (size_t)RECORD_KEY_MAX < COMMAND_PART_MAX, "a transaction fits into an entry");

/* ---- listings, watches and the history ---- */

/* Minimum interval between the barriers that confirm the time of a watch with details. */
constexpr uint64_t WATCH_BARRIER_MS = 500;
static_assert(WATCH_BARRIER_MS + HTTP_TICK_MS < API_WATCH_DETAILS_MS, "a barrier precedes each line of an idle watch");

/* Maximum value of the query parameter `preview`, the number of bytes that a listing shows of each
 * value. */
constexpr int LISTING_PREVIEW_MAX_BYTES = 1024;
/* Number of bytes of output that a watch produces at a time. */
constexpr size_t WATCH_PIECE_BYTES = 16384;
/* Maximum number of changes in a response from the history, if the query parameter `limit` is
 * absent. */
constexpr unsigned HISTORY_LIMIT_DEFAULT = 100;

/* Maximum length of each list of keys in an undo's response. */
constexpr unsigned UNDO_NAMED_MAX = 100;
/* Maximum number of keys that an undo's error message names. */
constexpr unsigned UNDO_IN_TEXT_MAX = 5;
/* Maximum number of attempts of an undo whose keys keep changing between its preparation and its
 * execution. */
constexpr unsigned UNDO_PLANS_MAX = 4;
/* Maximum of each number in the parameter `growth`, in bytes. It is more than any disk has, and
 * sums of it do not overflow. A larger number is rejected with 400. */
constexpr uint64_t DRY_RUN_GROWTH_MAX_BYTES = UINT64_C(1) << 48;

/* Default number of keys whose values the dry run of an undo shows. */
constexpr unsigned UNDO_DIFF_KEYS_DEFAULT = 10000;
/* Limit on the values that the dry run of an undo shows, in bytes. Once that part of the response
 * has reached this size, the values of the remaining keys are omitted. */
constexpr size_t UNDO_DIFF_MAX_BYTES = 16 << 20;

static_assert(2 * UNDO_DIFF_MAX_BYTES <= FORWARD_HTTP_RESPONSE_MAX_BYTES,
              "a forwarded dry run has space for the key that exceeds the limit");
static_assert(UNDO_IN_TEXT_MAX <= UNDO_NAMED_MAX, "the sentence names the first keys of a list");

/* ---- /users ---- */

/* Maximum number of bytes of an invalid permission that the error message quotes. */
constexpr size_t USERS_WORD_QUOTED_BYTES = 40;
/* Maximum number of users for which a member reports the time of their last request to the other
 * members (users/last_uses.h). The most recently active users come first. */
constexpr unsigned LAST_USES_MAX = 10000;
/* Number of bytes that each user takes in a member's report of last request times. */
constexpr size_t LAST_USE_BYTES = 32;
/* Maximum number of token rotations for which a member reports the last use of each token. For any
 * further users, every request counts as a use of both. */
constexpr unsigned ROTATION_USES_MAX = 2000;

static_assert((LAST_USES_MAX + 2 * ROTATION_USES_MAX) * LAST_USE_BYTES < SURVEY_RESPONSE_MAX_BYTES / 2,
              "a response keeps space for the activity");

/* ---- /activity and the console ---- */

/* Maximum number of rows in the lists of watches and of slow requests in /activity. */
constexpr unsigned ACTIVITY_ROWS_MAX = 100;
/* Number of top rows that are kept from each ranking of clients, users or prefixes. They are ranked
 * by requests, by bytes, by time and by waiting requests. */
constexpr unsigned ACTIVITY_HEAVIEST_MAX = 50;
/* Timeout for a leader to confirm its leadership with a quorum, before it lists its leases for
 * /activity. A leader without a quorum thus still responds to /activity in time, but omits the
 * leases. */
constexpr uint64_t ACTIVITY_BARRIER_MS = SERVICE_SURVEY_MS / 2;

static_assert(SLOW_REQUESTS_KEPT <= ACTIVITY_ROWS_MAX, "the list has space for all slow requests of a member");

#endif

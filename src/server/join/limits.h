/* limits.h -- limits and tuning of joining, and of the search for members that have moved. */
#ifndef SERVER_JOIN_LIMITS_H
#define SERVER_JOIN_LIMITS_H

#include <stdint.h>

#include "server/service/limits.h"

/* ---- joining ---- */

/* Timeout of one attempt to join a cluster. It exceeds the leader's deadline for the request, so
 * that the leader's response arrives in time. */
constexpr uint64_t JOIN_ATTEMPT_MS = SERVICE_DEADLINE_MS + 1000;
/* Pause after the first failed attempt to join. */
constexpr uint64_t JOIN_BACKOFF_FIRST_MS = 100;
/* Maximum pause between attempts to join. */
constexpr uint64_t JOIN_BACKOFF_MAX_MS = 2000;
/* Maximum pause between attempts while this server waits for an operator to add it. It is short
 * because the operator then waits for the server to join. */
constexpr uint64_t JOIN_BACKOFF_WAITING_MS = 500;
/* Interval at which a server checks for a shutdown request while it pauses between attempts to
 * join. */
constexpr uint64_t JOIN_BACKOFF_STEP_MS = 20;

static_assert(JOIN_BACKOFF_FIRST_MS <= JOIN_BACKOFF_WAITING_MS && JOIN_BACKOFF_WAITING_MS <= JOIN_BACKOFF_MAX_MS,
              "pauses grow, and are shorter for an operator");

/* ---- querying the identity of servers ---- */

/* Timeout for another server to report its identity. */
constexpr uint64_t JOIN_QUERY_MS = 1000;
/* At startup, a server queries all servers in its list repeatedly. This is the pause between two
 * such rounds. */
constexpr uint64_t JOIN_QUERY_PAUSE_MS = 100;
/* Time for which a majority of the list waits for the others before it forms a cluster without
 * them. It outlasts the restart of a member that has data. */
constexpr uint64_t JOIN_ABSENT_MS = 5000;
/* Time without a leader before the seeker task (join.h) looks for members that have moved. The
 * delay lets their known addresses be tried first. */
constexpr uint64_t SEEK_AFTER_MS = 2000;
constexpr uint64_t SEEK_MS = 500; /* interval between the seeker's queries */

/* ---- HTTP on the peer port ---- */

/* Maximum number of brackets in a JSON request body. The limit bounds the recursion of the JSON
 * parser (jansson), because the thread's stack is small. */
constexpr unsigned PEER_HTTP_BRACKETS_MAX = 16;

#endif

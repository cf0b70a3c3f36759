/* limits.h -- limits and tuning of joining, and of the search for members that have moved. */
#ifndef SERVER_JOIN_LIMITS_H
#define SERVER_JOIN_LIMITS_H

#include "server/service/limits.h"

/* ---- joining ---- */

/* Timeout of a join attempt. It exceeds a request's deadline, so that the response arrives. */
#define JOIN_ATTEMPT_MS (SERVICE_DEADLINE_MS + 1000)
/* First and maximum backoff after a failed attempt. */
#define JOIN_BACKOFF_FIRST_MS 100
#define JOIN_BACKOFF_MAX_MS   2000
/* Maximum backoff when an operator who is adding this server is waiting for it. */
#define JOIN_BACKOFF_WAITING_MS 500
/* Poll interval for a shutdown during the backoff. */
#define JOIN_BACKOFF_STEP_MS 20

_Static_assert(JOIN_BACKOFF_FIRST_MS <= JOIN_BACKOFF_WAITING_MS && JOIN_BACKOFF_WAITING_MS <= JOIN_BACKOFF_MAX_MS,
               "pauses grow, and are shorter for an operator");

/* ---- querying the identity of servers ---- */

#define JOIN_QUERY_MS       1000 /* timeout of one query */
#define JOIN_QUERY_PAUSE_MS 100  /* pause between rounds of queries at startup */
/* Time without a leader before the seeker task (join.h) looks for members that have moved. The
 * delay lets their known addresses be tried first. */
#define SEEK_AFTER_MS 2000
#define SEEK_MS       500 /* interval between the seeker's queries */

/* ---- HTTP on the peer port ---- */

/* Maximum brackets in a JSON body, because jansson recurses and the stack is small. */
#define PEER_HTTP_BRACKETS_MAX 16

#endif

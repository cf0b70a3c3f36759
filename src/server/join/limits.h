/* limits.h -- limits and tunings of joining, and of the search for members that moved. */
#ifndef SERVER_JOIN_LIMITS_H
#define SERVER_JOIN_LIMITS_H

#include "server/service/limits.h"

/* ---- joining ---- */

/* Longer than a request's deadline, so that its answer arrives. */
#define JOIN_ATTEMPT_MS (SERVICE_DEADLINE_MS + 1000)
/* The pause after a failed attempt, at first and at most. */
#define JOIN_BACKOFF_FIRST_MS 100
#define JOIN_BACKOFF_MAX_MS   2000
/* At most, where an operator who adds this server waits for it. */
#define JOIN_BACKOFF_WAITING_MS 500
/* Between two looks whether to stop, during a pause. */
#define JOIN_BACKOFF_STEP_MS 20

_Static_assert(JOIN_BACKOFF_FIRST_MS <= JOIN_BACKOFF_WAITING_MS && JOIN_BACKOFF_WAITING_MS <= JOIN_BACKOFF_MAX_MS,
               "pauses grow, and are shorter for an operator");

/* ---- asking servers who they are ---- */

#define JOIN_ASK_MS       1000 /* for one answer */
#define JOIN_ASK_PAUSE_MS 100  /* between two rounds, before the start */
#define SEEK_AFTER_MS     2000 /* without a leader: the known addresses are tried first */
#define SEEK_MS           500  /* between two questions of the seeker */

/* ---- HTTP at the port for members ---- */

#define PEER_HTTP_BRACKETS_MAX 16 /* in a body: jansson recurses, and a receiver's stack is small */

#endif

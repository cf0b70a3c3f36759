/* rate_limits.h -- applies users' rate limits (auth/throttle.h) to the requests of the HTTP API.
 * Only the event loop's thread may call these functions. */
#ifndef API_EXCHANGE_RATE_LIMITS_H
#define API_EXCHANGE_RATE_LIMITS_H

#include "api/exchange/exchange.h"

/* Checks the rate limits before the handler runs. Returns true if the handler may run, and false if
 * the request has been deferred. A deferred request is normally rejected with status 429 within
 * HTTP_TICK_MS. If it turns out to release a lock or lease, it is restarted instead, because a
 * release may exceed the limits (auth/throttle.h). */
bool rate_limits_admit(struct exchange *x);
/* Charges the user's rate limit for the part of a write's body that arrived after
 * rate_limits_admit. Call it when the request has ended. */
void rate_limits_settle(struct exchange *x);

#endif

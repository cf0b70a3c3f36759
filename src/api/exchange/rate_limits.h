/* rate_limits.h -- holds the requests of the HTTP API to their user's rate limits
 * (auth/throttle.h). Only the event loop's thread may call these functions. */
#ifndef API_EXCHANGE_RATE_LIMITS_H
#define API_EXCHANGE_RATE_LIMITS_H

#include <stdbool.h>

#include "api/exchange/exchange.h"

/* Before the handler. False: the request is deferred. It gets 429 at the next tick, or begins
 * again if it turns out to be a release. */
bool rate_limits_admit(struct exchange *x);
/* When the request has ended. */
void rate_limits_settle(struct exchange *x);

#endif

/* forwarded.h -- has a request forwarded to the leader, and responds according to the outcome.
 * api_common/forwarding.h describes the whole path. */
#ifndef API_EXCHANGE_FORWARDED_H
#define API_EXCHANGE_FORWARDED_H

#include "api/exchange/exchange.h"

/* Defers the request, which must have been admitted. Call it in the event loop. */
void forwarded_begin(struct exchange *x);

#endif

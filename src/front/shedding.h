/* shedding.h -- private to src/front: frees descriptors when the connection limit is reached, and
 * reports who holds them before that.
 *
 * Idle connections are closed first, because their clients lose nothing. Then the tenant
 * (tenants.h) with the most connections loses its oldest waiting requests, and the connections on
 * which no whole request arrives. Such a request has changed nothing, so its client can repeat it.
 * No other tenant's request is ended. If all its connections are busy, some are closed after their
 * next response. */
#ifndef FRONT_SHEDDING_H
#define FRONT_SHEDDING_H

#include "front/loop.h"

/* Ends some connections. Returns false if none may be ended. */
bool shedding_make_room(struct loop *l);
/* Updates the report of http_crowding. Call it on each tick. */
void shedding_tick(struct loop *l);

#endif

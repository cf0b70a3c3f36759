/* page.h -- serves the console's files at /ui, and admits the console's requests to other
 * members. */
#ifndef API_PAGE_H
#define API_PAGE_H

#include <stdbool.h>

#include "api/exchange/exchange.h"
#include "api/routes.h"

/* Returns whether the request comes from a console that a member has served, and `access` allows
 * its method. If so, it adds the CORS headers that let the console read the response. */
bool page_admit(struct exchange *x, enum page_access access);

#endif

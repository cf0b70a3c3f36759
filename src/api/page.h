/* page.h -- serves the console's files at /ui, and admits cross-origin requests from a console that
 * another member has served. */
#ifndef API_PAGE_H
#define API_PAGE_H

#include "api/exchange/exchange.h"
#include "api/routes.h"

/* Returns whether to admit a cross-origin request from the console. A request is admitted if its
 * Origin header names a member of this cluster, and `access` allows its method. For an admitted
 * request, the function adds the CORS headers that let the console read the response. */
bool page_admit(struct exchange *x, enum page_access access);

#endif

/* page.h -- /ui: the files of the console, and the requests that it may send to other members. */
#ifndef API_PAGE_H
#define API_PAGE_H

#include <stdbool.h>

#include "api/exchange/exchange.h"
#include "api/routes.h"

/* Whether the request is from a console that a member has served, and one that `access` allows. If
 * so, the browser is told to show the answer to it. */
bool page_admit(struct exchange *x, enum page_access access);

#endif

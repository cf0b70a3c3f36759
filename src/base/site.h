/* site.h -- recognizes requests that a browser sends for a page of another site.
 * api_common/screening.c explains the two checks. */
#ifndef BASE_SITE_H
#define BASE_SITE_H

#include <stdbool.h>

/* The values of Sec-Fetch-Site, Origin and Host; NULL: the header is absent. */
struct site_headers {
    const char *fetch_site, *origin, *host;
};

/* True for a page of this server, and for a client that is not a browser. */
bool site_is_same(struct site_headers h);
/* Whether somebody else can own this name, and use it for DNS rebinding. It may have a port. */
bool site_is_public_name(const char *host);

#endif

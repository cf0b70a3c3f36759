/* site.h -- recognizes cross-site requests, which a browser sends on behalf of a page from another
 * site. api_common/screening.c explains how the two functions are used. */
#ifndef BASE_SITE_H
#define BASE_SITE_H

/* The values of the headers Sec-Fetch-Site, Origin and Host. An absent header is NULL. */
struct site_headers {
    const char *fetch_site, *origin, *host;
};

/* Returns true if the request comes from a page of this server, or not from a browser. */
bool site_is_same(struct site_headers h);
/* Returns whether `host` is a name that an attacker could own in the public DNS, and use for DNS
 * rebinding. `host` may include a port. */
bool site_is_public_name(const char *host);

#endif

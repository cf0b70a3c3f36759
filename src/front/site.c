/* Protection against pages of other sites: a browser sends their requests from inside the network
 * that it is in.
 *
 * - Pages of other sites cannot change anything. Browsers state the origin of a request in
 *   Sec-Fetch-Site, older ones in Origin, which must then be the host that the request is sent to.
 *   Programs send neither and are not affected. A page from another port of the same host belongs
 *   to another site. Such pages cannot read anything either, because raftd sends
 *   Access-Control headers only to the page of a member (api/page.c).
 * - DNS rebinding: a page can point its own host name at this machine after it was loaded, and then
 *   counts as the same site. So a server for this machine alone (http_options.local_only) answers
 *   browsers only if they use a name that no other person can own: localhost, an address, or a name
 *   without a dot. A server for others may have any name, also one that a proxy gives it; the
 *   network decides there which clients reach it. */
#include <arpa/inet.h>
#include <string.h>
#include <strings.h>

#include "front/exchange.h"

bool exchange_check_site(struct exchange *x)
{
    const char *site = x->headers[HEADER_SEC_FETCH_SITE], *host = x->headers[HEADER_HOST];
    const char *origin = x->headers[HEADER_ORIGIN], *authority = origin != NULL ? strstr(origin, "://") : NULL;
    bool same = site != NULL
                    ? strcmp(site, "same-origin") == 0 || strcmp(site, "none") == 0
                    : origin == NULL || (authority != NULL && host != NULL && strcasecmp(authority + 3, host) == 0);

    return same || exchange_error(x, 403, "cross_site", "requests from pages of other sites are refused here");
}

/* Ignores the port. A host in brackets is an address. */
static bool is_public_name(const char *host)
{
    char name[256];
    struct in_addr address;

    if (*host == '[' || text_copy(name, sizeof name, view_of(host, strcspn(host, ":"))) != 0)
        return *host != '[';
    return strchr(name, '.') != NULL && inet_pton(AF_INET, name, &address) != 1 &&
           strcasecmp(strrchr(name, '.'), ".localhost") != 0;
}

bool exchange_check_host(struct exchange *x)
{
    /* Only browsers send Accept-Language, and a page cannot suppress it. */
    if (!x->listener->local_only || x->headers[HEADER_ACCEPT_LANGUAGE] == NULL || x->headers[HEADER_HOST] == NULL ||
        !is_public_name(x->headers[HEADER_HOST]))
        return true;
    return exchange_error(
        x, 403, "strange_host",
        "this server was started for this machine alone, and browsers reach it as localhost; with -bind it "
        "answers to any name");
}

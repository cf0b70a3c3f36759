/* resolver.h -- resolves host names, so that a running cluster does not depend on DNS.
 *
 * getaddrinfo cannot be interrupted, and its timeouts (resolv.conf) are far longer than an election
 * timeout. A look-up for a connection therefore runs in its own thread, and continues after its
 * caller has given up. The result is cached for the next attempt. A cached address may belong to
 * another server by then, which the peer handshake detects.
 *
 * Any thread may call these functions. IP addresses and "localhost" need no look-up. */
#ifndef NET_RESOLVER_H
#define NET_RESOLVER_H

#include <netinet/in.h>

#include "base/err.h"
#include "net/limits.h"
#include "net/socket.h"

/* Unused bytes are zero. */
union ip_address {
    struct sockaddr_in6 v6;
    struct sockaddr_in v4;
    struct sockaddr any;
};

struct ip_addresses {
    unsigned count;
    union ip_address all[RESOLVER_ADDRESSES_MAX];
};

/* Looks up `host` without the cache, for as long as that takes. NULL gives the wildcard addresses.
 * The errors are ERR_RESOLVE and ERR_NO_RESOURCES. */
enum err resolver_query(const char *host, uint16_t port, struct ip_addresses *out);

/* Starts a look-up unless one is running, and waits for it within `w`. If the name has cached
 * addresses, they are returned after a fraction of that time (RESOLVER_WAIT_PART). The errors are
 * ERR_RESOLVE, ERR_CLOSED and ERR_NO_RESOURCES. */
enum err resolver_find(const struct address *to, struct socket_wait w, struct ip_addresses *out);

/* Refreshes the addresses of a member's host in the background, and keeps them even if a look-up
 * fails. Other names lose their addresses then. The effect lasts for RESOLVER_KEEP_MS. */
void resolver_keep(const char *host);

struct resolver_status {
    const char *error; /* why the last completed look-up failed, or NULL */
    /* The time since the first look-up after the last successful one began, or 0. */
    uint64_t unresolved_ms;
    bool has_addresses; /* in the cache */
};
struct resolver_status resolver_status(const char *host);

#endif

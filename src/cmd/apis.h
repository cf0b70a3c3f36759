/* apis.h -- serves the HTTP API and the etcd API on the ports of one HTTP server. The server and
 * the two APIs do not know each other's internals, so this is the only module that refers to all
 * three. */
#ifndef CMD_APIS_H
#define CMD_APIS_H

#include <stdint.h>

#include "api/api.h"
#include "api_common/context.h"
#include "base/address.h"
#include "base/err.h"
#include "base/options.h"
#include "base/profile.h"
#include "front/http.h"
#include "net/tls.h"
#include "server/service/service.h"

struct apis_options {
    const char *bind; /* "" means all addresses */
    uint16_t port;
    /* The addresses to listen on if raftd is started as etcd. If there are any, they replace `bind`
     * and `port`. */
    const struct endpoint *endpoints;
    unsigned endpoint_count;
    /* Selects the API on the client port: raftd's own, or an imitation of another server's
     * (base/profile.h). The etcd API is served only together with raftd's own, PROFILE_RAFTD. */
    enum profile profile;
    const char *admin_bind;
    uint16_t admin_port; /* a port for only the administrative routes; 0 for none */
    /* The -metrics address. The host "" means all addresses, and port 0 disables the metrics
     * port. */
    struct address metrics;
    unsigned workers;
    struct http_limits limits;
    /* Ownership passes to apis_start, even if the start fails. NULL disables TLS. */
    struct tls_context *tls;
    struct users *users; /* must outlive the APIs */
    struct api_options api;
    /* If not NULL, called once the ports are bound. Clients can already connect, but are served
     * only after the callback has returned 0. */
    int (*before_serving)(struct node *node);
};

struct apis {
    /* The HTTP server; the caller uses it to shut down and to replace certificates. */
    struct http *http;
    struct api_context *context;
    struct etcd *etcd;
    struct activity_responder *responder;
    struct api_port client_port, admin_port, metrics_port;
};

/* Opens the ports and starts serving. On failure, sets *why and returns ERR_IN_USE or another
 * error. */
int apis_start(const struct apis_options *o, struct node *node, struct apis **out, struct why *why);
void apis_stop(struct apis *a); /* joins all threads and frees everything; `a` may be NULL */

#endif

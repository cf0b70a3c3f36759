/* apis.h -- serves the HTTP API and the etcd API on the ports of one HTTP server. The server and
 * the two APIs do not know each other's internals, so this is the only module that refers to all
 * three. */
#ifndef CMD_APIS_H
#define CMD_APIS_H

#include "api/api.h"
#include "api_common/context.h"
#include "base/err.h"
#include "base/options.h"
#include "front/http.h"
#include "net/tls.h"
#include "server/service/service.h"

struct apis_options {
    const struct options *server; /* its addresses, ports and profile are used */
    unsigned workers;
    struct http_limits limits;
    /* Ownership passes to apis_start, even if the start fails. NULL disables TLS. */
    struct tls_context *tls;
    struct users *users; /* must outlive the APIs */
    struct api_options api;
    /* If not NULL, called once the ports are bound. Clients can already connect, but are served
     * only after the callback has returned 0. */
    enum err (*before_serving)(struct node *node);
};

struct apis {
    /* The HTTP server; the caller uses it to shut down and to replace certificates. */
    struct http *http;
    struct api_context *context;
    struct etcd *etcd;
    struct activity_responder *responder;
    struct api_port client_port, admin_port, metrics_port, forwarded_port;
};

/* Opens the ports and starts serving. On failure, sets *why and returns ERR_IN_USE or another
 * error. */
enum err apis_start(const struct apis_options *o, struct node *node, struct apis **out, struct why *why);
void apis_stop(struct apis *a); /* joins all threads and frees everything; `a` may be NULL */

#endif

/* etcd.h -- provides the etcd API as "protocols": tables of callbacks that are registered for a
 * port of the HTTP server (front/http.h). This is the only header of src/etcd that other
 * directories include. */
#ifndef ETCD_ETCD_H
#define ETCD_ETCD_H

#include "api_common/context.h"
#include "front/http2.h"
#include "front/request.h"

/* Adds the etcd API to the event loop, which must not be running yet, and registers its methods for
 * the request metrics. Every member must call it, even one that is configured not to offer the etcd
 * API to clients (base/profile.h). Such a member still serves the etcd requests that other members
 * forward. */
struct etcd *etcd_new(struct api_context *api);
void etcd_free(struct etcd *e); /* call after http_stop; `e` may be NULL */

/* Register each of these protocols with the result of etcd_new as its context. */
extern const struct http2_protocol etcd_grpc_protocol;
extern const struct http_protocol etcd_gateway_protocol; /* /v3/..., /version and /health */
extern const struct http_protocol etcd_health_protocol;  /* only /health */

#endif

/* etcd.h -- etcd's API as protocols for a port of the HTTP server. This is the only header of
 * src/etcd that others include. */
#ifndef ETCD_ETCD_H
#define ETCD_ETCD_H

#include "api_common/context.h"
#include "front/http2.h"
#include "front/request.h"

/* Adds a part to the event loop, which must not run yet. It serves the requests that other members
 * forward, so every member needs it, whatever its profile. It also defines its types of request in
 * the table of counts. */
struct etcd *etcd_new(struct api_context *api);
void etcd_free(struct etcd *e); /* after http_stop; NULL is fine */

/* The context of each is the struct etcd. */
extern const struct http2_protocol etcd_grpc_protocol;
extern const struct http_protocol etcd_gateway_protocol; /* claims /v3/..., /version and /health */
extern const struct http_protocol etcd_health_protocol;  /* claims /health alone */

#endif

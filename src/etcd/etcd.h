/* etcd.h -- provides the etcd API as protocols for a port of the HTTP server. This is the only
 * header of src/etcd that other directories include. */
#ifndef ETCD_ETCD_H
#define ETCD_ETCD_H

#include "api_common/context.h"
#include "front/http2.h"
#include "front/request.h"

/* Adds the etcd API to the event loop, which must not be running yet, and defines the API's request
 * types in the table of counters. Every member must call it, even one whose profile
 * (base/profile.h) does not offer the etcd API to clients. Such a member still serves the etcd
 * requests that other members forward. */
struct etcd *etcd_new(struct api_context *api);
void etcd_free(struct etcd *e); /* call after http_stop; `e` may be NULL */

/* Each of these protocols takes the struct etcd as its context. */
extern const struct http2_protocol etcd_grpc_protocol;
extern const struct http_protocol etcd_gateway_protocol; /* /v3/..., /version and /health */
extern const struct http_protocol etcd_health_protocol;  /* only /health */

#endif

/* api.h -- provides the HTTP API, as a protocol that a port of the HTTP server can serve. It also
 * provides the "profiles", which are alternative APIs that emulate other systems. Other directories
 * include only this header of src/api. */
#ifndef API_API_H
#define API_API_H

#include "api/exchange/request_families.h"
#include "api_common/context.h"
#include "base/profile.h"
#include "front/request.h"

/* The context of one listening port, which the HTTP server passes to the callbacks of
 * api_protocol. */
struct api_port {
    struct api_context *api;
    enum profile profile;
    const struct route_table *routes;
    const struct request_type *request_types[REQUEST_FAMILIES];
};
struct api_port api_client_port(struct api_context *api, enum profile profile);
/* These functions return the contexts of the admin port and the metrics port. Those ports serve no
 * keys, and never emulate another system. */
struct api_port api_admin_port(struct api_context *api);
struct api_port api_metrics_port(struct api_context *api);

/* The HTTP server's callbacks for this API. They accept every request path. */
extern const struct http_protocol api_protocol;

/* To serve /activity, a member asks all members for their recent client activity. The "responder"
 * replies to those queries. activity_responder_new adds the responder to the event loop, which must
 * not be running yet. */
struct activity_responder;
struct activity_responder *activity_responder_new(struct api_context *api);
/* Frees the responder. Call it after http_stop; `r` may be NULL. */
void activity_responder_free(struct activity_responder *r);

#endif

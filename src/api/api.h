/* api.h -- provides the HTTP API, and the profiles that emulate other systems, as a protocol for a
 * port of the HTTP server. Other directories include only this header of src/api. */
#ifndef API_API_H
#define API_API_H

#include "api/exchange/request_families.h"
#include "api_common/context.h"
#include "base/profile.h"
#include "front/request.h"

/* The context that a listener passes to api_protocol. */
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

extern const struct http_protocol api_protocol; /* accepts every path */

/* The responder replies when a member asks for this member's recent client activity, for /activity.
 * activity_responder_new adds it to the event loop, which must not be running yet. */
struct activity_responder;
struct activity_responder *activity_responder_new(struct api_context *api);
/* Frees the responder. Call it after http_stop; `r` may be NULL. */
void activity_responder_free(struct activity_responder *r);

#endif

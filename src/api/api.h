/* api.h -- the HTTP API, and the profiles that imitate other systems, as a protocol for a port of
 * the HTTP server. This is the only header of src/api that others include. */
#ifndef API_API_H
#define API_API_H

#include "api/exchange/request_families.h"
#include "api_common/context.h"
#include "base/profile.h"
#include "front/request.h"

/* The context of api_protocol in a listener. */
struct api_port {
    struct api_context *api;
    enum profile profile;
    const struct route_table *routes;
    const struct request_type *request_types[REQUEST_FAMILIES];
};
struct api_port api_client_port(struct api_context *api, enum profile profile);
/* These two have no keys, and raftd's profile. */
struct api_port api_admin_port(struct api_context *api);
struct api_port api_metrics_port(struct api_context *api);

extern const struct http_protocol api_protocol; /* it claims every path */

/* Replies to the members' surveys for /activity. It adds a part to the event loop, which must not
 * run yet. */
struct activity_replier;
struct activity_replier *activity_replier_new(struct api_context *api);
void activity_replier_free(struct activity_replier *r); /* after http_stop; NULL is fine */

#endif

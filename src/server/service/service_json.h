/* service_json.h -- parses membership requests and builds their responses. The JSON is the same on
 * the client port and the peer port. The module uses the server only through service.h. */
#ifndef SERVER_SERVICE_SERVICE_JSON_H
#define SERVER_SERVICE_SERVICE_JSON_H

#include <jansson.h>

#include "base/err.h"
#include "server/service/service.h"

/* Each of these functions parses the JSON object of a request into *out, which must be zeroed
 * except for its `kind`. A null field counts as missing. On failure, they return false, and *why
 * names a field and its expected form. */
bool service_json_addition(const json_t *object, struct service_reconfig *out, struct why *why);
bool service_json_update(const json_t *object, struct service_reconfig *out, struct why *why);
bool service_json_join(const json_t *object, struct service_reconfig *out, struct why *why);
bool service_json_invitation(const json_t *object, struct service_invitation *out, struct why *why);
bool service_json_leader(const json_t *object, char out[MEMBER_NAME_MAX], struct why *why);

/* Each of these functions performs a request through service.h, and returns the JSON body of the
 * response. The result is NULL if the request has failed, or if its response has no body. */
json_t *service_json_reconfig(struct node *n, struct service_reconfig *c, struct service_result *r);
json_t *service_json_invited(struct node *n, const struct service_invitation *i, struct service_result *r);
json_t *service_json_identity(struct node *n, struct service_stamp *stamp);

#endif

/* service_json.h -- the JSON of requests about members and of their answers, which is the same at
 * the port for clients and at that for members. It uses nothing of the server but service.h. */
#ifndef SERVER_SERVICE_SERVICE_JSON_H
#define SERVER_SERVICE_SERVICE_JSON_H

#include <jansson.h>

#include "base/err.h"
#include "server/service/service.h"

/* These read an object into *out, which is zero before, except for its kind. Fields that are null
 * count as missing. False: *why names a field, and what it must be. */
bool service_json_addition(const json_t *object, struct service_reconfig *out, struct why *why);
bool service_json_update(const json_t *object, struct service_reconfig *out, struct why *why);
bool service_json_join(const json_t *object, struct service_reconfig *out, struct why *why);
bool service_json_invitation(const json_t *object, struct service_invitation *out, struct why *why);
bool service_json_leader(const json_t *object, char out[MEMBER_NAME_MAX], struct why *why);

/* These make the call and return its answer; NULL: it has failed, or has an answer without body. */
json_t *service_json_reconfig(struct node *n, struct service_reconfig *c, struct service_result *r);
json_t *service_json_invited(struct node *n, const struct service_invitation *i, struct service_result *r);
json_t *service_json_identity(struct node *n, struct service_stamp *stamp);

#endif

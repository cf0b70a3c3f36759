/* json_body.h -- JSON objects in the bodies of requests about members.
 *
 * A function that returns false, or NULL, has answered with 400 or 413. Content-Type is ignored,
 * because curl -d sends that of a form. */
#ifndef API_JSON_BODY_H
#define API_JSON_BODY_H

#include "front/exchange.h"
#include "server/service/service_json.h"

#define JSON_BODY_MAX 65536 /* bytes; it may nest 8 deep */

/* The object in the body, to be released with json_decref. Refuses misspelt names from `known`,
 * which has commas between, or is NULL. Other fields are ignored, so that versions can differ. */
json_t *json_body_object(struct exchange *x, const char *known);
/* Returns `valid`, the result of a function of service_json.h that has set *why. */
bool json_body_check(struct exchange *x, bool valid, const struct why *why);

void json_body_add(json_t *object, const char *name, uint64_t number); /* to an answer */

#endif

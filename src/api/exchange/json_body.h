/* json_body.h -- parses the JSON objects in the bodies of membership and user requests.
 *
 * Content-Type is ignored, because curl -d sends the content type of a form. */
#ifndef API_EXCHANGE_JSON_BODY_H
#define API_EXCHANGE_JSON_BODY_H

#include <jansson.h>

#include "api/exchange/exchange.h"

/* Returns the object in the body, which the caller releases with json_decref, or NULL after sending
 * an error response. `known` is a comma-separated list of field names, or NULL. A misspelling of
 * one of those names is an error. Other unknown fields are ignored, so that client and server
 * versions can differ. */
json_t *json_body_object(struct exchange *x, const char *known);

#endif

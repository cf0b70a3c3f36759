/* json_body.h -- JSON objects in the bodies of requests about members.
 *
 * Content-Type is ignored, because curl -d sends that of a form. */
#ifndef API_JSON_BODY_H
#define API_JSON_BODY_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "api/exchange.h"

#define JSON_BODY_MAX_BYTES 65536
/* jansson recurses, and its own limit, 2048, would overflow the stack of a worker. */
#define JSON_DEPTH_MAX 8

/* The object in the body, to be released with json_decref. NULL: the request is answered. It
 * refuses misspellings of the names in `known`, which has commas between them, or is NULL. Other
 * fields are ignored, so that versions can differ. */
json_t *json_body_object(struct exchange *x, const char *known);

void json_add_number(json_t *object, const char *name, uint64_t number); /* for answers */

#endif

/* json_body.h -- JSON objects in the bodies of requests about members and users.
 *
 * Content-Type is ignored, because curl -d sends that of a form. */
#ifndef API_EXCHANGE_JSON_BODY_H
#define API_EXCHANGE_JSON_BODY_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "api/exchange/exchange.h"

/* The object in the body, to be released with json_decref. NULL: the request is answered. It
 * refuses misspellings of the names in `known`, which has commas between them, or is NULL. Other
 * fields are ignored, so that versions can differ. */
json_t *json_body_object(struct exchange *x, const char *known);

void json_add_number(json_t *object, const char *name, uint64_t number); /* for answers */

#endif

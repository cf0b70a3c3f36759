/* cors.h -- cross-origin resource sharing (CORS) with the origins that -cors lists. */
#ifndef API_COMMON_CORS_H
#define API_COMMON_CORS_H

#include <stdbool.h>

#include "front/request.h"

/* Whether the request has an Origin header, and -cors lists it. */
bool cors_allows(const struct http_request *r);
bool cors_is_allowed_preflight(const struct http_request *r);
/* Call it once, before any check, so that errors have the headers too. */
void cors_add_headers(struct http_request *r);

#endif

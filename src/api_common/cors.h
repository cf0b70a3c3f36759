/* cors.h -- cross-origin resource sharing (CORS) with the origins that -cors lists. */
#ifndef API_COMMON_CORS_H
#define API_COMMON_CORS_H

#include "front/request.h"

/* Returns whether the request has an Origin header that -cors lists. */
bool cors_allows(const struct http_request *r);
bool cors_is_allowed_preflight(const struct http_request *r);
/* Adds the CORS headers to the response. Call it once, before any check of the request, so that
 * error responses also have the headers. */
void cors_add_headers(struct http_request *r);

#endif

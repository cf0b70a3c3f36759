/* screening.h -- the checks that every HTTP/1.1 request must pass, in either API.
 *
 * A function that returns false has already sent an error response. */
#ifndef API_COMMON_SCREENING_H
#define API_COMMON_SCREENING_H

#include "front/request.h"

/* Checks that the request line and headers are valid and unambiguous, that the request uses TLS if
 * the server does, and that it is not a DNS rebinding attack. This is the first check of every
 * request. */
bool screen_head(struct http_request *r);
/* screen_stopping rejects the request if the server is stopping. Use it for requests that bypass
 * request_begin, which makes the same check: requests without a handler, and etcd's health checks.
 * screen_refuse_stopping sends the same rejection unconditionally. */
bool screen_stopping(struct http_request *r);
void screen_refuse_stopping(struct http_request *r);
/* Rejects a request that a page of another site has sent, unless -cors allows that site. Call it
 * for requests that may change something. */
bool screen_site(struct http_request *r);

#endif

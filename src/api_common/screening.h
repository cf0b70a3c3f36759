/* screening.h -- the checks that a request of HTTP/1.1 has to pass, whichever API it is for.
 *
 * A function that returns false has answered the request with an error. */
#ifndef API_COMMON_SCREENING_H
#define API_COMMON_SCREENING_H

#include <stdbool.h>

#include "front/request.h"

/* The first check of every request: its head is valid and means one thing, it uses TLS if the
 * server does, and it is no case of DNS rebinding. */
bool screen_head(struct http_request *r);
/* While the server stops, it refuses even the requests that never begin (request_begin.h): those
 * without a handler, and etcd's probes. The second function is that answer. */
bool screen_stopping(struct http_request *r);
void screen_refuse_stopping(struct http_request *r);
/* For a request that may change something: refuses it if a page of another site has sent it,
 * unless -cors allows that. */
bool screen_site(struct http_request *r);

#endif

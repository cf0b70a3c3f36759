/* http_call.h -- sends a small HTTP/1.1 request to another member, in order to join a cluster.
 *
 * A call uses TLS if the address specifies it. It follows up to five redirects: 307, 308, and the
 * 400 with which a TLS-only port names its https URL. It closes the connection after each response,
 * and accepts a body of up to HTTP_RESPONSE_BODY_MAX bytes that has a Content-Length, is chunked,
 * or ends with the connection. */
#ifndef NET_HTTP_CALL_H
#define NET_HTTP_CALL_H

#include "base/address.h"
#include "net/http_message.h"
#include "net/secret.h"
#include "net/tls.h"

/* Sets the trusted CAs, and takes ownership of `c`. Until then, the system's CAs are trusted. Any
 * thread may call this function. */
void http_call_trust(struct tls_context *c);

struct http_call {
    const char *method;
    char target[1024];           /* path and query */
    struct address to;           /* a redirect updates this field and `target` */
    const struct secret *secret; /* if not NULL, the request is resent with a MAC after a 401 */
    uint64_t until_ms;           /* the monotonic deadline for the whole call, with redirects */
};
/* Sends the request with a JSON body, which may be empty. Returns the HTTP status, and replaces
 * *body, whose limit must be at least HTTP_RESPONSE_BODY_MAX, with the response body. On failure,
 * *why gives the address and the reason, and the result is one of these errors:
 * - ERR_UNREACHABLE, also for a redirect loop or an untrusted certificate.
 * - ERR_RESOLVE, ERR_TIMEOUT, ERR_CLOSED or ERR_NO_RESOURCES.
 * - ERR_IO: the TLS connection was cut off.
 * - ERR_TOO_LONG: the request is too long.
 * - ERR_INVALID: the path is invalid.
 * - ERR_MALFORMED: the response is not TLS, is not HTTP, or is too large. */
int http_call(struct http_call *call, struct view request, struct bytes *body, struct why *why);
/* Like http_call, but uses peer TLS (peer_tls.h), even for a redirect with a different scheme.
 * Returns ERR_PERMISSION if either end has rejected the other. */
int http_call_peer(struct http_call *call, struct view request, struct bytes *body, struct why *why);

#endif

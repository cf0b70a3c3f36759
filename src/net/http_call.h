/* http_call.h -- sends a small HTTP/1.1 request to another member, in order to join a cluster.
 *
 * A call uses TLS if the address specifies it. It follows up to five redirects. The statuses 307
 * and 308 are redirects. So is the 400 with which a TLS-only port rejects a plaintext request, if
 * that response names the port's https URL. The connection is closed after each response. The
 * response body may have up to HTTP_RESPONSE_BODY_MAX bytes. It may have a Content-Length, be
 * chunked, or end with the connection. */
#ifndef NET_HTTP_CALL_H
#define NET_HTTP_CALL_H

#include "base/address.h"
#include "net/http_message.h"
#include "net/secret.h"
#include "net/tls.h"

/* Makes later calls trust the CAs in `c`, and takes ownership of `c`. By default, the system's CAs
 * are trusted. Any thread may call this function. */
void http_call_trust(struct tls_context *c);

struct http_call {
    const char *method;
    char target[1024]; /* path and query */
    struct address to; /* the member to call; a redirect updates this field and `target` */
    /* The cluster secret, or NULL. After a 401 response, it is used to authenticate a second
     * attempt (secret.h). */
    const struct secret *secret;
    /* Deadline for the whole call, including redirects, on the monotonic clock. Each connection
     * adds its round trips to this field (socket_allow_for_distance). */
    uint64_t until_ms;
};
/* Sends the request with a JSON body, which may be empty. Returns the HTTP status, and replaces
 * *body with the response body. body->limit must be at least HTTP_RESPONSE_BODY_MAX. On failure,
 * *why gives the address and the reason, and the result is one of these errors:
 * - ERR_UNREACHABLE: no connection, a redirect loop or an untrusted certificate.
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

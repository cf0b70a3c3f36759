/* http_call.h -- sends a small HTTP/1.1 request to another member, for joining.
 *
 * It speaks TLS to an address that says so. It follows 307 and 308, and the 400 by which a port
 * that speaks TLS alone names its https URL (at most five). It closes the connection
 * after each response, and accepts bodies up to HTTP_ANSWER_BODY_MAX with Content-Length, in
 * chunks, or up to the end of the connection. */
#ifndef NET_HTTP_CALL_H
#define NET_HTTP_CALL_H

#include "base/address.h"
#include "net/http_message.h"
#include "net/secret.h"
#include "net/tls.h"

/* Sets whose certificates are trusted, and takes over *c; before, the system's CAs. Any
 * thread. */
void http_call_trust(struct tls_context *c);

struct http_call {
    const char *method;
    char target[1024];           /* path and query */
    struct address to;           /* redirections change it, and `target` */
    const struct secret *secret; /* after a 401 the request is sent again with a MAC; NULL: none */
    uint64_t until_ms;           /* of the monotonic clock: for everything, redirections included */
};
/* Sends the request with a JSON body, which may be empty. Returns the status of the response, and
 * its *body (reset first; limit at least HTTP_ANSWER_BODY_MAX), or
 *
 * ERR_UNREACHABLE (also: redirected in a circle, or a certificate that is not trusted),
 * ERR_RESOLVE, ERR_TIMEOUT, ERR_CLOSED, ERR_IO (TLS was cut), ERR_NO_RESOURCES, ERR_TOO_LONG (the
 * request), ERR_INVALID (the path), ERR_MALFORMED (the response is not TLS, not HTTP, or too
 * large); *why has the address and the reason. */
int http_call(struct http_call *asked, struct view request, struct bytes *body, struct why *why);
/* The same over peer TLS (peer_tls.h), which also applies to every redirect, whatever its scheme.
 * ERR_PERMISSION: either end has rejected the other. */
int http_call_peer(struct http_call *asked, struct view request, struct bytes *body, struct why *why);

#endif

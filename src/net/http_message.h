/* http_message.h -- parses the HTTP/1.1 requests and responses that members send to each other.
 * These are short, and a connection carries only one.
 *
 * The functions are stateless. Whenever more bytes arrive, call them with all bytes received so
 * far. */
#ifndef NET_HTTP_MESSAGE_H
#define NET_HTTP_MESSAGE_H

#include "base/bytes.h"
#include "net/http_head.h"

#define HTTP_INCOMPLETE 1

/* The views in these two structs point into the input, and are empty if the item is absent. */
struct http_peer_request {
    struct view method;
    struct view target; /* the path and query, or "/" if they are not valid */
    /* Proof that the sender has the cluster secret (secret.h): the value after "Raftd " in the
     * Authorization header. */
    struct view mac;
    struct view etcd_urls; /* the sender's peer URLs, if it is an etcd member */
    struct view body;
};
struct http_response {
    int status; /* 200 .. 599; interim responses (1xx) are skipped */
    struct view location;
    /* The server's challenge to prove knowledge of the cluster secret: the value after "Raftd " in
     * the WWW-Authenticate header. */
    struct view nonce;
};

/* Parses a request. Returns 0, HTTP_INCOMPLETE or ERR_MALFORMED. A request with a chunked body
 * counts as malformed. The method and the target are set in every case. */
int http_request_parse(struct view raw, struct http_peer_request *out);
/* Parses a response. If it is complete, returns 0, sets *out, and replaces *body with the response
 * body. body->limit must be at least HTTP_RESPONSE_BODY_MAX. Returns HTTP_INCOMPLETE if more input
 * is needed, or ERR_MALFORMED if the input is not HTTP or exceeds the limits. `ended` is true if
 * the server has closed the connection. */
int http_response_parse(struct view raw, bool ended, struct http_response *out, struct bytes *body);

/* Returns whether `v` is a path and query that are safe to put in a request line. */
bool http_is_target(struct view v);

#endif

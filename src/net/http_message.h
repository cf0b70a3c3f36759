/* http_message.h -- whole requests and responses of HTTP/1.1, as members send them to each other:
 * short, and one on a connection.
 *
 * The functions have no state: call them with all bytes received so far, whenever more have
 * arrived. */
#ifndef NET_HTTP_MESSAGE_H
#define NET_HTTP_MESSAGE_H

#include <stdbool.h>

#include "base/bytes.h"
#include "net/http_head.h"

#define HTTP_INCOMPLETE 1

/* The views of these two point into the input; size 0: none. */
struct http_peer_request {
    struct view method;
    struct view target;    /* "/" if it is no path, or not safe in a head */
    struct view mac;       /* after "Raftd " in Authorization (secret.h) */
    struct view etcd_urls; /* the peer URLs of an etcd member that has sent the request */
    struct view body;
};
struct http_answer {
    int status; /* 200 .. 599; interim responses (1xx) are skipped */
    struct view location;
    struct view nonce; /* after "Raftd " in WWW-Authenticate */
};

/* 0, HTTP_INCOMPLETE, or ERR_MALFORMED, also for a body in chunks. Method and target are set in any
 * case. */
int http_request_parse(struct view raw, struct http_peer_request *out);
/* Returns 0 if the response is complete, and sets *out and *body (reset first; its limit is at
 * least HTTP_ANSWER_BODY_MAX). HTTP_INCOMPLETE; ERR_MALFORMED: not HTTP, or beyond the limits.
 * `ended`: the server has closed the connection. */
int http_answer_parse(struct view raw, bool ended, struct http_answer *out, struct bytes *body);

bool http_is_target(struct view v); /* a path and query that are safe in a head */

#endif

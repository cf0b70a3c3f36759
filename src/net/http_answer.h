/* http_answer.h -- parses the HTTP/1.1 that servers send each other: responses and requests
 * [RFC 9112].
 *
 * It does no I/O and has no state: it is called with all bytes received so far, whenever
 * more have arrived. */
#ifndef NET_HTTP_ANSWER_H
#define NET_HTTP_ANSWER_H

#include "base/bytes.h"

#define HTTP_ANSWER_MORE     1 /* it is incomplete */
#define HTTP_ANSWER_HEAD_MAX 16384
#define HTTP_ANSWER_BODY_MAX 65536
#define HTTP_REQUEST_MAX     4096 /* head included */

/* The views point into the input; size 0: none. */
struct http_head {
    struct view method, target; /* of a request; "/" if its target is not safe in a head */
    int status;                 /* of a response, 200 .. 599; interim ones (1xx) are skipped */
    bool chunked, has_length;
    uint64_t length;
    struct view location;
    struct view nonce, mac; /* after "Raftd " in WWW-Authenticate, in Authorization (secret.h) */
};

/* 0, HTTP_ANSWER_MORE, or ERR_MALFORMED, also in chunks. Method and target are set in any case. */
int http_request_parse(struct view raw, struct http_head *out, struct view *body);
/* Returns 0 if the response is complete, and sets *out and *body (reset first; limit at least
 * HTTP_ANSWER_BODY_MAX). HTTP_ANSWER_MORE; ERR_MALFORMED: not HTTP, or larger than the limits.
 * `ended`: the server has closed the connection. */
int http_answer_parse(struct view raw, bool ended, struct http_head *out, struct bytes *body);
bool http_is_target(struct view v); /* a path and query that are safe in a head */

#endif

/* http_answer.h -- parses the HTTP/1.1 that servers send each other: responses, and heads of
 * requests [RFC 9112].
 *
 * It does no I/O and has no state: http_call.c calls it with all bytes received so far, whenever
 * more have arrived. */
#ifndef NET_HTTP_ANSWER_H
#define NET_HTTP_ANSWER_H

#include <stdbool.h>

#include "base/bytes.h"

#define HTTP_ANSWER_MORE     1 /* the response is incomplete */
#define HTTP_ANSWER_HEAD_MAX 16384
#define HTTP_ANSWER_BODY_MAX 65536

/* The views point into the input; size 0: none. */
struct http_head {
    struct view line; /* the first */
    int status;       /* of a response, 200 .. 599; interim ones (1xx) are skipped */
    bool chunked, has_length;
    uint64_t length;
    struct view location;
    struct view nonce, mac; /* after "Raftd " in WWW-Authenticate, in Authorization (secret.h) */
};

/* Takes a head with its empty line from the front of *in. 0, HTTP_ANSWER_MORE, ERR_MALFORMED. */
int http_head_take(struct view *in, struct http_head *h);
/* Returns 0 if the response is complete, and sets *out and *body (reset first; limit at least
 * HTTP_ANSWER_BODY_MAX). HTTP_ANSWER_MORE; ERR_MALFORMED: not HTTP, or larger than the limits.
 * `ended`: the server has closed the connection. */
int http_answer_parse(struct view raw, bool ended, struct http_head *out, struct bytes *body);
bool http_is_target(struct view v); /* a path and query that are safe in a head */

#endif

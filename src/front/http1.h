/* http1.h -- private to src/front: the life cycle of an HTTP/1.1 request on its connection. The
 * request's handler is a chain of callbacks (request.h). */
#ifndef FRONT_HTTP1_H
#define FRONT_HTTP1_H

#include <stdint.h>

#include "front/client.h"
#include "front/request.h"

#define HTTP_CONTINUE "HTTP/1.1 100 Continue\r\n\r\n"

/* ---- http1_input.c: receiving ---- */

enum http1_input {
    HTTP1_NOTHING_YET,
    HTTP1_REQUEST, /* c->request is ready for its first callback */
    HTTP1_PREFACE, /* the client has sent the bytes that begin HTTP/2 */
    HTTP1_END      /* the client has closed the connection between two requests */
};
enum http1_input http1_receive(struct client *c);
/* Stops waiting for the rest of the request, and makes the incomplete request ready for its first
 * callback. */
void http1_give_up(struct client *c, enum body_end why);
/* Prepares the connection for its next request, once a response has been sent. Discards the
 * finished request's input, and returns to CLIENT_RECEIVING. */
void http1_await_next(struct client *c);

/* ---- http1_head.c ---- */

/* The scheme and port that identify this server, for a request whose target is an absolute URI. */
struct http1_origin {
    bool tls;
    uint16_t port;
};
/* Parses the request line and headers in head->text into the other fields of *head. The header
 * values are NUL-terminated in place. */
void http1_parse_head(struct request_head *head, struct http1_origin origin);

/* ---- request.c: the callbacks ---- */

/* Sets c->request to a new or recycled struct with an empty input buffer, unless the client already
 * has one. */
void request_acquire(struct client *c);
/* Clears c->request for the connection's next request. Input that has already arrived is kept. */
void request_reset(struct client *c);
void request_release(struct client *c); /* does nothing if the client has no request */
void requests_free_spares(struct clients *all);

/* Runs the first callback of c->request. */
void request_serve(struct client *c);
/* Lets a request that waits in the event loop make progress, by calling its `advance` callback. */
void request_advance(struct client *c);
/* Runs a callback in the event loop, and moves the client to the resulting state. */
void request_run(struct client *c, http_callback *callback);
void request_run_in_worker(struct http_request *r);
/* Tells the request's handler that the request is over, by calling its `ended` callback. Does
 * nothing if the first callback has not run yet, or if the handler has already been told. */
void request_finish(struct client *c);

#endif

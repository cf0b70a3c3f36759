/* http1.h -- private to src/front: the life cycle of an HTTP/1.1 request on its connection. */
#ifndef FRONT_HTTP1_H
#define FRONT_HTTP1_H

#include <stdbool.h>
#include <stdint.h>

#include "front/client.h"
#include "front/request.h"

#define HTTP_CONTINUE "HTTP/1.1 100 Continue\r\n\r\n"

/* ---- http1_input.c: receiving ---- */

enum http1_input {
    HTTP1_NOTHING_YET,
    HTTP1_REQUEST, /* c->request is ready for its first step */
    HTTP1_PREFACE, /* the input of c->request is the HTTP/2 connection preface */
    HTTP1_END      /* the client has closed the connection between two requests */
};
enum http1_input http1_receive(struct client *c);
/* Stops waiting for the rest of the request, and makes the incomplete request ready for its first
 * step. */
void http1_give_up(struct client *c, enum body_end why);
/* Discards the finished request's input after its response, and returns to CLIENT_RECEIVING. */
void http1_await_next(struct client *c);

/* ---- http1_head.c ---- */

/* The scheme and port that identify this server, for a request whose target is an absolute URI. */
struct http1_origin {
    bool tls;
    uint16_t port;
};
/* Parses head->text into the other fields of *head, and NUL-terminates the values in place. */
void http1_parse_head(struct request_head *head, struct http1_origin origin);

/* ---- request.c: the steps ---- */

/* Gives the client a request struct with empty input, unless the client already has one. */
void request_acquire(struct client *c);
/* Clears the client's request struct, except for its input, for the next request. */
void request_reset(struct client *c);
void request_release(struct client *c); /* does nothing if the client has no request */
void requests_free_spares(struct clients *all);

void request_serve(struct client *c);   /* runs the first step */
void request_advance(struct client *c); /* call in CLIENT_DEFERRED */
/* Runs a step in the event loop, and moves the client to the resulting state. */
void request_run(struct client *c, http_step *step);
void request_run_in_worker(struct http_request *r);
/* Tells the protocol that the client's request has ended. Does nothing if no request is open. */
void request_finish(struct client *c);

#endif

/* http1.h -- private to src/front: the course of a request of HTTP/1.1 on its connection. */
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
    HTTP1_PREFACE, /* the input of c->request is the beginning of HTTP/2 */
    HTTP1_END      /* the client has closed the connection between two requests */
};
enum http1_input http1_receive(struct client *c);
/* The rest of the request will not come: makes it ready for its first step as it is. */
void http1_give_up(struct client *c, enum body_end why);
/* After an answer: drops the request's part of the input, and returns to CLIENT_RECEIVING. */
void http1_await_next(struct client *c);

/* ---- http1_head.c ---- */

/* The URIs that mean this server, if a target is a whole URI. */
struct http1_origin {
    bool tls;
    uint16_t port;
};
/* Fills the rest of *head from head->text, in which it ends the values with NULs. */
void http1_parse_head(struct request_head *head, struct http1_origin origin);

/* ---- request.c: the steps ---- */

/* Gives the client a request with an empty input, unless it has one. */
void request_acquire(struct client *c);
/* Clears all of it but its input, for the next request. */
void request_reset(struct client *c);
void request_release(struct client *c); /* if it has one */
void requests_free_spares(struct clients *all);

void request_serve(struct client *c);   /* runs the first step */
void request_advance(struct client *c); /* in CLIENT_DEFERRED */
/* Runs a step in the event loop, and moves the client to the state that follows from it. */
void request_run(struct client *c, http_step *step);
void request_run_in_worker(struct http_request *r);
/* Tells the protocol that the request has ended, if the client has one that has not. */
void request_finish(struct client *c);

#endif

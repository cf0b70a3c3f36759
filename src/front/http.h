/* http.h -- the HTTP server for clients, in front of service.h.
 *
 * One thread, the event loop (loop.h), owns the connections of all clients and answers requests for
 * keys and for the state of this member. A request that may have to wait, such as a listing, is
 * answered by one of a fixed number of worker threads. */
#ifndef FRONT_HTTP_H
#define FRONT_HTTP_H

#include <stdint.h>

#include "base/err.h"
#include "net/tls.h"
#include "server/service/service.h"

struct http;

struct http_options {
    char bind[256]; /* "": every address */
    uint16_t port;
    unsigned threads; /* for requests that may have to wait */
    unsigned idle_ms; /* connections without a request for so long are closed; 0: the default */
    /* For this machine alone, as no option says otherwise: browsers must use a local host name. */
    bool local_only;
    uint64_t max_value_size;
    enum profile profile;    /* selects the routes */
    struct tls_context *tls; /* the server takes it over; NULL: plain HTTP */
    char admin_bind[256];    /* a second port, with the administrative routes alone; 0: none */
    uint16_t admin_port;
};

/* How many connections the limit of descriptors allows. ERR_NO_RESOURCES: too few. */
int http_clients_max(unsigned threads, unsigned *out, struct why *why);

/* Starts to listen and to answer. ERR_IN_USE and other errors, with *why. Its threads block all
 * signals but those of their own faults. */
int http_start(const struct http_options *o, struct node *n, struct http **out, struct why *why);
/* New connections use *c, which the server takes over. Only if it began with TLS; any thread. */
void http_set_tls(struct http *h, struct tls_context *c);
/* Continues to answer, but closes each connection after its next answer. Returns when no request
 * has been in flight and none has arrived for quiet_ms, after timeout_ms at the latest. */
void http_retire(struct http *h, unsigned quiet_ms, unsigned timeout_ms);
/* Refuses new requests (503) and waits for those in flight, at most timeout_ms. */
void http_drain(struct http *h, unsigned timeout_ms);
void http_stop(struct http *h); /* joins all threads; NULL is allowed */

#endif

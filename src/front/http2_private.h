/* http2_private.h -- private to src/front: the interface between http2.c and the client
 * connection. */
#ifndef FRONT_HTTP2_PRIVATE_H
#define FRONT_HTTP2_PRIVATE_H

#include "base/bytes.h"
#include "front/client.h"

/* http2_begin switches the connection to HTTP/2, and `input` holds the bytes received so far.
 * http2_advance receives and sends whatever it can without blocking. Both return false if the
 * connection must end, and the caller then calls http2_end. */
bool http2_begin(struct client *c, struct view input);
bool http2_advance(struct client *c);

bool http2_has_streams(const struct client *c);
/* Returns whether the connection has streams, and each of them only waits. */
bool http2_only_waits(const struct client *c);
/* Returns whether a stream lacks part of its request, and the other streams only wait. */
bool http2_awaits_request(const struct client *c);
/* Checks timeouts. Returns false if the client is too slow on one of its streams. */
bool http2_tick(struct client *c);
/* Tells the client to open no more streams, and ends the connection when the open streams
 * finish. */
void http2_go_away(struct client *c);
/* Like http2_go_away, but still serves the streams that are in transit. Call it at each tick. */
void http2_retire(struct client *c);
void http2_end(struct client *c); /* closes all streams */

#endif

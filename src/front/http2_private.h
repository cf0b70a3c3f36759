/* http2_private.h -- private to src/front: the side of http2.h that faces the connection. */
#ifndef FRONT_HTTP2_PRIVATE_H
#define FRONT_HTTP2_PRIVATE_H

#include <stdbool.h>

#include "base/bytes.h"
#include "front/client.h"

/* These two return false if the connection has to end: then call http2_end. `input`: the bytes that
 * have come so far. */
bool http2_begin(struct client *c, struct view input);
bool http2_advance(struct client *c);

bool http2_has_streams(const struct client *c);
bool http2_tick(struct client *c); /* false: the client is too slow for one of its streams */
/* Tells the client to open no more streams, and ends the connection after those that are open. */
void http2_go_away(struct client *c);
void http2_end(struct client *c); /* closes all streams */

#endif

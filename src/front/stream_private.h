/* stream_private.h -- private to src/front: the interface between stream.c and the client
 * connection. A "stream" is an open-ended response, such as a watch. "Pushers" are threads that
 * send the output of streams. The event loop lends them clients in batches, and takes the clients
 * back afterwards (stream.h). */
#ifndef FRONT_STREAM_PRIVATE_H
#define FRONT_STREAM_PRIVATE_H

#include <stdint.h>

#include "front/client.h"
#include "front/loop.h"
#include "front/stream.h"

struct pushers *pushers_new(struct loop *l);
void pushers_take_back(struct pushers *all); /* takes back the clients of finished batches */
void pushers_stop(struct pushers *all);      /* takes back all clients */
void pushers_free(struct pushers *all);

/* Turns the response that a handler has begun into a stream. The client moves from CLIENT_RESPONDED
 * to CLIENT_STREAMING. */
void stream_begin(struct client *c);
/* Asks the stream's handler for the next piece of the response. Call it once the socket has
 * accepted all output. Returns false if the last piece has already been produced. */
bool stream_request_more(struct stream *s);
/* Saves the events that epoll reports while the client is lent to a pusher. They are handled when
 * the event loop takes the client back. */
void stream_record_events(struct stream *s, uint32_t events);
void stream_tick(struct stream *s);
void stream_end(struct client *c);

#endif

/* stream_private.h -- private to src/front: the side of stream.h that faces the connection. */
#ifndef FRONT_STREAM_PRIVATE_H
#define FRONT_STREAM_PRIVATE_H

#include <stdbool.h>
#include <stdint.h>

#include "front/client.h"
#include "front/loop.h"
#include "front/stream.h"

struct pushers *pushers_new(struct loop *l);
void pushers_take_back(struct pushers *all); /* the clients of the batches that are sent */
void pushers_stop(struct pushers *all);      /* takes all clients back */
void pushers_free(struct pushers *all);

/* From CLIENT_ANSWERED to CLIENT_STREAMING. */
void stream_begin(struct client *c);
/* The socket has taken all output. False: that was the last piece. */
bool stream_ask_for_more(struct stream *s);
/* In CLIENT_LENT: keeps what epoll has reported for the time when the client is back. */
void stream_note_events(struct stream *s, uint32_t events);
void stream_tick(struct stream *s);
void stream_end(struct client *c);

#endif

/* relay.h -- private to src/front: passes requests to workers, and the responses to the clients. A
 * worker is a thread in which a request's handler may block (workers.h).
 *
 * A "relay" is a loopback connection from the event loop to the worker that handles one request.
 * The worker finds the headers in the struct http_request, together with any part of the body that
 * has already arrived. The rest of the body goes through the relay, without chunk framing. The
 * event loop ends the body by closing its side of the relay, and stores the reason in
 * request->shared.body_end.
 *
 * The response comes back through the relay, and ends when the worker closes the relay. The event
 * loop copies it to the client unchanged, and only as fast as the client reads. A slow client
 * therefore holds up only its own worker. */
#ifndef FRONT_RELAY_H
#define FRONT_RELAY_H

#include <stdbool.h>

#include "front/client.h"
#include "front/loop.h"

struct relays *relays_new(struct loop *l);
/* Frees the clients that were waiting for a worker to finish. Call it after the event loop and the
 * workers have stopped. */
void relays_end_all(struct relays *all);
void relays_free(struct relays *all);
bool relays_have_queue(const struct relays *all); /* are requests waiting for a worker? */

/* Runs request->worker_step in a worker as soon as one is free. */
void relay_begin(struct client *c);
void relay_advance(struct relay *r);
/* Returns whether the relay is waiting for the client to send more of the body. All earlier bytes
 * have then been passed to the worker. */
bool relay_awaits_client(const struct relay *r);
void relay_give_up(struct relay *r); /* ends the body with BODY_TIMED_OUT */
/* Handles a client that has disconnected in CLIENT_QUEUED or CLIENT_RELAYING. */
void relay_abandon(struct client *c);

#endif

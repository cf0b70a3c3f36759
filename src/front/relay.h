/* relay.h -- private to src/front: passes requests to workers, and the responses to the clients.
 *
 * Each request has its own connection to its worker. The worker finds the head, and the part of the
 * body that has already arrived, in the struct http_request. The connection carries the rest of the
 * body, without chunk framing, until the event loop closes its side; shared.body_end then gives the
 * reason. The response comes back byte for byte, and ends when the worker closes the connection. A
 * client that reads slowly therefore slows down only its own worker. */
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
/* Returns whether the worker has all of the body that has arrived so far, and more is expected. */
bool relay_awaits_client(const struct relay *r);
void relay_give_up(struct relay *r); /* ends the body with BODY_TIMED_OUT */
/* Handles a client that has disconnected in CLIENT_QUEUED or CLIENT_RELAYING. */
void relay_abandon(struct client *c);

#endif

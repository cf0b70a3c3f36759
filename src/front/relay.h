/* relay.h -- private to src/front: passes requests to workers, and their answers to the clients.
 *
 * Each request has a connection of its own to its worker. The worker finds the head, and what has
 * come of the body, in the struct http_request. The connection carries the rest of the body,
 * without chunks, until the event loop closes its side; shared.body_end then says why. The answer
 * comes back byte for byte, and ends when the worker closes the connection. So a client that reads
 * slowly slows down its own worker alone. */
#ifndef FRONT_RELAY_H
#define FRONT_RELAY_H

#include <stdbool.h>

#include "front/client.h"
#include "front/loop.h"

struct relays *relays_new(struct loop *l);
/* After the event loop and the workers have ended: frees the clients that waited for a worker to
 * finish. */
void relays_end_all(struct relays *all);
void relays_free(struct relays *all);
bool relays_have_queue(const struct relays *all); /* whether requests wait for a worker */

/* Has a worker run request->worker_step, as soon as one is free. */
void relay_begin(struct client *c);
void relay_advance(struct relay *r);
/* Whether the worker has all that has come of the body, and more is to come. */
bool relay_awaits_client(const struct relay *r);
void relay_give_up(struct relay *r); /* that does not come in time */
/* The client has gone, in CLIENT_QUEUED or CLIENT_RELAYING. */
void relay_abandon(struct client *c);

#endif

/* relay.h -- private to src/front: passes requests to workers, and the responses to the clients. A
 * worker is a thread in which a request's handler may block (workers.h).
 *
 * A "relay" is a loopback connection from the event loop to the worker that handles one request.
 * The worker finds the headers in the struct http_request, together with any part of the body that
 * has already arrived. The rest of the body goes through the relay, without chunk framing. When no
 * more of the body will come, the event loop closes its side of the relay. It records in
 * request->shared.body_end whether the body was complete.
 *
 * The response comes back through the relay, and ends when the worker closes the relay. The event
 * loop copies it to the client unchanged, and only as fast as the client reads. A slow client
 * therefore holds up only its own worker. */
#ifndef FRONT_RELAY_H
#define FRONT_RELAY_H

#include "front/client.h"
#include "front/loop.h"

struct relays *relays_new(struct loop *l);
/* Ends all relays, and frees their clients, which must already be closed. Call it after the event
 * loop and the workers have stopped. */
void relays_end_all(struct relays *all);
void relays_free(struct relays *all);

/* Passes the client's request to a worker when it is its turn (worker_queue.h). */
void relay_begin(struct client *c);
/* Rejects a request that is waiting for a worker, with the protocol's `refuse_busy`. */
void relay_refuse(struct client *c);
/* Returns whether a tenant is waiting for a worker, and has no more than the client's tenant. */
bool relay_is_contended(const struct client *c);
void relay_advance(struct relay *r);
/* Like client_wake, for a client that was slow to read, but one relay at a time. Dozens of long
 * responses at once would delay all other clients by milliseconds. Returns false if the relay's
 * previous retry is still waiting. */
bool relay_schedule_retry(struct relay *r);
/* Returns when relays_retry_next is to be called. */
uint64_t relays_due_us(const struct relays *all);
void relays_retry_next(struct relays *all);
/* Returns whether the relay is waiting for the client to send more of the body. All earlier bytes
 * have then been passed to the worker. */
bool relay_awaits_client(const struct relay *r);
/* Stops waiting for the request body, and tells the worker that the body has timed out. */
void relay_give_up(struct relay *r);
/* Handles the disconnection of a client. Removes its request from the queue for workers or, if a
 * worker already has the request, tells the worker that it may stop. */
void relay_abandon(struct client *c);

#endif

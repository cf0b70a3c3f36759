/* workers.h -- private to src/front: the threads in which the steps of a request may block.
 *
 * They are those of civetweb, which listens on a port of the loopback interface that the kernel
 * chooses. Only the event loop can use that port: the path of its requests is a secret of this
 * process and the number of a slot, in which the worker finds the struct http_request. civetweb
 * never sees a client's head, so there is no second parser that could disagree with the first.
 * Another local process gets 403, or is disconnected after a second. */
#ifndef FRONT_WORKERS_H
#define FRONT_WORKERS_H

#include <stdbool.h>
#include <stddef.h>

#include "base/bytes.h"
#include "base/err.h"
#include "front/http.h"
#include "front/request.h"

int workers_start(struct http *h, struct workers **out, struct why *why); /* ERR_NO_RESOURCES */
/* Waits for their steps; NULL is fine. */
void workers_stop(struct workers *all);

/* ---- for the event loop ---- */

/* Puts the request into a slot, and returns a socket that connects to civetweb. `greeting` gets the
 * bytes that have to be sent first. -1: no descriptor is left. A worker must be free. */
int workers_connect(struct workers *all, struct http_request *r, struct bytes *greeting);
/* Empties the slot of a request that no worker has taken. */
void workers_withdraw(struct workers *all, struct http_request *r);

/* ---- for a worker ---- */

/* The next bytes of the body; 0: no more will come. */
size_t worker_read(struct http_request *r, void *data, size_t size);
bool worker_write(struct http_request *r, struct view data); /* false: the client has gone */

#endif

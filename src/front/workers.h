/* workers.h -- private to src/front: the threads in which the steps of a request may block.
 *
 * The workers are civetweb's threads. civetweb listens on a loopback port that the kernel chooses.
 * Only the event loop can use that port, because the request path must contain a secret of this
 * process. The path also contains the number of a slot, in which the worker finds the struct
 * http_request. civetweb never sees a client's request head, so there is no second parser that
 * could disagree with the first. Any other local process gets 403, or is disconnected after a
 * second. */
#ifndef FRONT_WORKERS_H
#define FRONT_WORKERS_H

#include <stdbool.h>
#include <stddef.h>

#include "base/bytes.h"
#include "base/err.h"
#include "front/http.h"
#include "front/request.h"

/* Starts the workers. Returns ERR_NO_RESOURCES on failure. */
int workers_start(struct http *h, struct workers **out, struct why *why);
/* Waits for the running steps, and stops the workers. `all` may be NULL. */
void workers_stop(struct workers *all);

/* ---- for the event loop ---- */

/* Puts the request in a slot, and returns a socket that connects to civetweb, or -1 if no
 * descriptor is left. `greeting` receives the bytes that must be sent first. A worker must be
 * free. */
int workers_connect(struct workers *all, struct http_request *r, struct bytes *greeting);
/* Empties the slot of a request that no worker has taken. */
void workers_withdraw(struct workers *all, struct http_request *r);

/* ---- for a worker ---- */

/* Reads the next bytes of the body, and returns their number, or 0 if no more will come. */
size_t worker_read(struct http_request *r, void *data, size_t size);
bool worker_write(struct http_request *r, struct view data); /* false if the client disconnected */

#endif

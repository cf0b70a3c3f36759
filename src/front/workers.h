/* workers.h -- private to src/front: the threads in which a request's handler may block.
 *
 * The workers are the threads of the HTTP library civetweb, which listens on a loopback port that
 * the kernel chooses. To reach a worker, the event loop stores the client's struct http_request in
 * a "slot", an element of an array that it shares with the workers. It then sends a short HTTP
 * request, the "greeting", to that port. The greeting's path contains the slot's number and a
 * secret of this process. Any other local process lacks the secret, and gets 403 or is disconnected
 * after a second.
 *
 * civetweb never sees the client's request line or headers. There is therefore no second parser
 * that could disagree with raftd's own. */
#ifndef FRONT_WORKERS_H
#define FRONT_WORKERS_H

#include <stddef.h>

#include "base/bytes.h"
#include "base/err.h"
#include "front/http.h"
#include "front/request.h"

/* Starts the workers. Returns ERR_NO_RESOURCES on failure. */
enum err workers_start(struct http *h, struct workers **out, struct why *why);
/* Waits for the running handlers, and stops the workers. `all` may be NULL. */
void workers_stop(struct workers *all);

/* ---- for the event loop ---- */

/* Puts the request in a slot, and returns a socket that connects to civetweb, or -1 if no
 * descriptor is left. Also fills in `greeting`, which the caller must send first on that socket. A
 * worker must be free. */
int workers_connect(struct workers *all, struct http_request *r, struct bytes *greeting);
/* Empties the slot of a request that no worker has taken. */
void workers_withdraw(struct workers *all, struct http_request *r);

/* ---- for a worker ---- */

/* Reads the next bytes of the body, and returns their number, or 0 if no more will come. */
size_t worker_read(struct http_request *r, void *data, size_t size);
bool worker_write(struct http_request *r, struct view data); /* false if the client disconnected */

#endif

/* body.h -- gives a request's handler access to the request body. A handler is a chain of callbacks
 * (request.h).
 *
 * The event loop receives most bodies in full before the first callback. Otherwise the body is
 * "pending", and there are two ways to receive the rest. The handler can continue in a worker
 * thread and block there. Or it can "defer" the request, which then waits in the event loop without
 * blocking.
 *
 * "100 Continue" is sent only when a callback requests the body. A client that waits for it
 * therefore sends no body if the request is rejected for its length or its path. If a response is
 * sent before the whole body has arrived, the connection is closed, because the rest of the body
 * may still follow. */
#ifndef FRONT_BODY_H
#define FRONT_BODY_H

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "front/request.h"

/* Returns whether more of the body has yet to arrive. */
bool http_body_is_pending(const struct http_request *r);
/* Returns whether the body is already known to be longer than `limit` bytes. */
bool http_body_exceeds(const struct http_request *r, uint64_t limit);

/* Receives the whole body into r->body.received. Returns ERR_TOO_LONG if it is longer than `limit`
 * bytes, or ERR_CLOSED if it is malformed, incomplete or late. r->shared.body_end then gives the
 * reason. */
enum err http_body_receive(struct http_request *r, uint64_t limit);

/* Reads up to `size` bytes of a body that is too large to keep in memory. `offset` must be the
 * number of bytes read so far. Sets *got to the number of bytes read, which is 0 at the end of the
 * body. Returns ERR_CLOSED if the body is malformed, incomplete or late. Only a worker may call
 * this function. */
enum err http_body_read(struct http_request *r, uint64_t offset, void *out, size_t size, size_t *got);

/* These functions receive the pending body of a deferred request without blocking. First call
 * http_body_request. Then call http_body_gather from the request's `advance` callback (struct
 * http_deferral), until it returns true. It returns true only once: when the body is no longer
 * pending, or is longer than `limit` bytes. */
void http_body_request(struct http_request *r);
bool http_body_gather(struct http_request *r, uint64_t limit);

#endif

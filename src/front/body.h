/* body.h -- gives the steps of a request access to its body.
 *
 * The event loop receives most bodies before the first step. The rest of a pending body is received
 * in a worker, or gathered by a deferred request. "100 Continue" is sent only when a step requests
 * the body, so a client does not send a body that is rejected for its length or its path. If a
 * response is sent before the whole body has arrived, the connection is closed, because the rest
 * may still follow. */
#ifndef FRONT_BODY_H
#define FRONT_BODY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "front/request.h"

/* Returns whether more of the body has yet to arrive. */
bool http_body_is_pending(const struct http_request *r);
/* Returns whether the body is already known to be longer than `limit` bytes. */
bool http_body_exceeds(const struct http_request *r, uint64_t limit);

/* Receives the whole body into r->body.received. Returns ERR_TOO_LONG if it is longer than `limit`
 * bytes, or ERR_CLOSED if it is malformed, incomplete or late (see r->shared.body_end). */
int http_body_receive(struct http_request *r, uint64_t limit);

/* Reads up to `size` bytes of a body that is too large to keep in memory. `offset` must be the
 * number of bytes read so far. *got is 0 at the end. Returns ERR_CLOSED like http_body_receive.
 * Only a worker may call this function. */
int http_body_read(struct http_request *r, uint64_t offset, void *out, size_t size, size_t *got);

/* These receive the pending body of a deferred request. After http_body_request, the `advance`
 * callback calls http_body_gather, which returns true once: when the body is no longer pending, or
 * exceeds the limit. */
void http_body_request(struct http_request *r);
bool http_body_gather(struct http_request *r, uint64_t limit);

#endif

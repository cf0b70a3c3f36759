/* body.h -- the body of a request, for its steps.
 *
 * The event loop has received most bodies before the first step. The rest of a pending one is
 * received in a worker, or gathered by a deferred request. "100 Continue" is sent when a step asks
 * for the body, so a client does not send one that is refused for its length or its path. After an
 * answer without the whole body the connection is closed, as the rest may still come. */
#ifndef FRONT_BODY_H
#define FRONT_BODY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "front/request.h"

/* Whether more of the body is to come. */
bool http_body_is_pending(const struct http_request *r);
/* Whether it is known by now that the body has more than so many bytes. */
bool http_body_exceeds(const struct http_request *r, uint64_t limit);

/* Makes r->body.received the whole body. ERR_TOO_LONG: it has more than `limit` bytes. ERR_CLOSED:
 * it is malformed, incomplete or late, as r->shared.body_end tells. */
int http_body_receive(struct http_request *r, uint64_t limit);

/* For a body that is too large to keep: reads at most `size` bytes from `offset` on, which is the
 * number of bytes read so far. *got is 0 at the end. ERR_CLOSED as above. Only in a worker. */
int http_body_read(struct http_request *r, uint64_t offset, void *out, size_t size, size_t *got);

/* For a deferred request with a pending body. After the first, `advance` calls the second, which
 * returns true once: when the body is no longer pending, or exceeds the limit. */
void http_body_ask(struct http_request *r);
bool http_body_gather(struct http_request *r, uint64_t limit);

#endif

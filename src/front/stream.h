/* stream.h -- an answer of HTTP/1.1 that goes on without end, such as a watch.
 *
 * A step begins the answer, and hands it over with http_reply_continue. When the client has taken
 * that beginning, the request is freed. From then on the protocol makes one piece at a time, in the
 * event loop, and only when the socket has taken the piece before. So a stream holds no thread and
 * little memory.
 *
 * A send costs several times as much as making its piece. So the pieces of many streams are
 * collected in batches, and the event loop lends their sockets to a pool of threads, the pushers,
 * which send in parallel. Two of them bring a change to 10 000 watches in half of the time. */
#ifndef FRONT_STREAM_H
#define FRONT_STREAM_H

#include <stdbool.h>

#include "base/bytes.h"
#include "front/loop.h"
#include "front/request.h"

struct stream;

/* The event loop calls these. All but the first get the state that the first has returned. */
struct stream_protocol {
    void *(*begin)(struct http_request *r, struct stream *stream);
    void (*drained)(void *state); /* the stream is ready for a piece */
    void (*tick)(void *state);
    void (*end)(void *state); /* it is finished, or its client has gone: frees the state */
};

/* In any step, after http_reply_begin and in the place of http_reply_end. If the client has gone,
 * `begin` is not called. */
void http_reply_continue(struct http_request *r, const struct stream_protocol *protocol);

/* Whether the stream takes a piece. If not, `drained` will tell when it does. */
bool stream_is_ready(const struct stream *s);
/* Both add the stream to the present batch. The last piece may be empty. */
void stream_send(struct stream *s, struct view piece);
void stream_send_last(struct stream *s, struct view piece);
/* In the place of a piece: closes the connection, so that the client sees that the answer is not
 * whole. It calls `end`. */
void stream_abort(struct stream *s);

/* Whether the pushers can take another batch. A piece that is made before they can only takes
 * memory, and lacks what happens meanwhile. */
bool pushers_have_room(const struct pushers *all);
/* A full batch goes to the pushers by itself. One of these two sends a batch that is not full: the
 * first in the event loop, which saves a change of threads, and the second by a pusher. */
void pushers_send_here(struct pushers *all);
void pushers_send(struct pushers *all);

#endif

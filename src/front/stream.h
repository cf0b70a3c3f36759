/* stream.h -- an open-ended HTTP/1.1 response, such as a watch.
 *
 * A handler begins the response, and turns it into a stream with http_response_continue. Once the
 * socket has accepted the handler's output, the struct http_request is freed. From then on, the
 * handler's callbacks (struct stream_protocol) produce the body one piece at a time, in the event
 * loop. A piece is produced only when the socket has accepted the previous one. A stream therefore
 * needs no thread and little memory.
 *
 * Sending a piece costs several times as much as producing it. The pieces of many streams are
 * therefore collected in batches, and the event loop lends their sockets to a pool of threads, the
 * pushers, which send in parallel. On two CPUs, they deliver a change to 10 000 watches in a fifth
 * less time. */
#ifndef FRONT_STREAM_H
#define FRONT_STREAM_H

#include "base/bytes.h"
#include "front/loop.h"
#include "front/request.h"

struct stream;

/* Callbacks that run in the event loop. `state` is the value that `begin` returned. */
struct stream_protocol {
    void *(*begin)(struct http_request *r, struct stream *stream);
    void (*drained)(void *state); /* called when the stream is ready for a piece */
    void (*tick)(void *state);
    void (*end)(void *state); /* frees the state when the stream ends or its client disconnects */
};

/* Continues the response as a stream. Call it in the event loop or in a worker thread, after
 * http_response_begin and instead of http_response_end. If the client has disconnected, `begin` is
 * not called. */
void http_response_continue(struct http_request *r, const struct stream_protocol *protocol);

/* Returns whether the stream accepts a piece. If not, `drained` is called when it does. */
bool stream_is_ready(const struct stream *s);
/* Both queue a piece, and add the stream to the batch that is being collected for the pushers.
 * stream_send_last also ends the response, and its piece may be empty. */
void stream_send(struct stream *s, struct view piece);
void stream_send_last(struct stream *s, struct view piece);
/* Closes the connection instead of sending a piece, so that the client sees that the response is
 * incomplete. Calls `end`. */
void stream_abort(struct stream *s);

/* Returns whether the pushers can take another batch. If they cannot, the caller should delay
 * producing pieces, which would only wait in memory. The delay also lets a watch include newer
 * changes in the same piece. */
bool pushers_have_capacity(const struct pushers *all);
/* These functions send the current batch before it is full. A full batch goes to the pushers
 * automatically. pushers_send passes the batch to a pusher. pushers_send_here sends it from the
 * event loop, which saves a thread switch. */
void pushers_send_here(struct pushers *all);
void pushers_send(struct pushers *all);

#endif

/* body.h -- receives request bodies for handlers, and sends the error response for a body that is
 * too long (413), late (408) or malformed (400). */
#ifndef API_EXCHANGE_BODY_H
#define API_EXCHANGE_BODY_H

#include <stdint.h>

#include "api/exchange/exchange.h"
#include "base/err.h"
#include "wire/reader.h"

struct body_limit {
    uint64_t bytes;
    const char *option; /* the option that sets the limit, for the error message; may be NULL */
    const char *hint;   /* additional text for the error message, or NULL */
};

/* Returns whether the request's headers announce a body. */
bool body_is_announced(const struct exchange *x);

/* Receives the whole body into x->request->body.received. Returns false if it has sent an error
 * response. */
bool body_receive(struct exchange *x, struct body_limit limit);
/* Receives a body that is the value of a key, like body_receive, with -max-value-size as the
 * limit. */
bool body_receive_value(struct exchange *x);
/* Sends the error response for a body that is late or malformed. */
void body_refuse_incomplete(struct http_request *request);

/* A body that is too large to buffer. A worker reads it in pieces. */
struct body_stream {
    struct exchange *x;
    struct body_limit limit;
    /* Called after each piece, to reserve memory for the bytes received so far. It returns false if
     * the memory is not granted. The pointer may be NULL. */
    bool (*claim)(struct exchange *x, uint64_t received_bytes);
    enum err err; /* the result of http_body_receive, or ERR_NO_RESOURCES if `claim` failed */
};
/* Returns a reader for the body. If the reader fails with ERR_CLOSED, the handler must respond with
 * body_stream_refuse. */
struct reader *body_stream_reader(struct body_stream *stream);
void body_stream_refuse(const struct body_stream *stream);

#endif

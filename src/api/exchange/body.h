/* body.h -- the body of a request for handlers, with the answers for one that is too long (413),
 * late (408) or malformed (400). */
#ifndef API_EXCHANGE_BODY_H
#define API_EXCHANGE_BODY_H

#include <stdbool.h>
#include <stdint.h>

#include "api/exchange/exchange.h"
#include "wire/reader.h"

struct body_limit {
    uint64_t bytes;
    const char *option; /* that sets the limit, for the error; NULL: none does */
    const char *hint;   /* more text for the error, or NULL */
};

/* Whether the head of the request says that a body follows. */
bool body_is_announced(const struct exchange *x);

/* Makes x->request->body.received the whole body. False: the request is answered. */
bool body_receive(struct exchange *x, struct body_limit limit);
/* The same for the value of a key, up to -max-value-size. */
bool body_receive_value(struct exchange *x);

/* A body that is too large to keep is read in pieces, by a worker. */
struct body_stream {
    struct exchange *x;
    struct body_limit limit;
    bool (*claim)(struct exchange *x, uint64_t received_bytes); /* after each piece, or NULL */
    int err; /* as of http_body_receive; ERR_NO_RESOURCES: the claim was refused */
};
/* If the reader ends with ERR_CLOSED, the handler has to answer with body_stream_refuse. */
struct reader *body_stream_reader(struct body_stream *stream);
void body_stream_refuse(const struct body_stream *stream);

#endif

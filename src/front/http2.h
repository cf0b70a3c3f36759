/* http2.h -- HTTP/2, by nghttp2, for the protocol that a listener names.
 *
 * A client begins it with the preface of RFC 9113; there is no upgrade from HTTP/1.1. Each request
 * is a stream of the connection. All calls and callbacks are in the event loop. */
#ifndef FRONT_HTTP2_H
#define FRONT_HTTP2_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "net/certificate.h"

struct http2_stream;

struct http2_field {
    const char *name; /* a literal in lower case: it is not copied */
    struct view value;
};

enum http2_body {
    HTTP2_BODY_GOES_ON, /* ask again when there is room */
    HTTP2_BODY_PAUSES,  /* there is nothing until http2_resume */
    HTTP2_BODY_ENDS     /* the protocol has called http2_finish */
};

/* `state` is what `open` has returned. */
struct http2_protocol {
    /* Whether to accept a new connection. If not, it is closed without the server's preface. */
    bool (*accepts)(void *context);
    /* A client has opened a stream. */
    void *(*open)(void *context, struct http2_stream *stream);
    void (*header)(void *state, struct view name, struct view value);
    void (*data)(void *state, struct view data);
    /* The head, or a frame of the body, has come whole. */
    void (*received)(void *state, bool request_has_ended);
    /* Writes at most `size` bytes of the answer's body, and sets *written. */
    enum http2_body (*read)(void *state, uint8_t *buffer, size_t size, size_t *written);
    bool (*tick)(void *state); /* false: the client is too slow, and its connection is cut */
    /* The stream is freed: the protocol has finished or refused it, or the client has gone. */
    void (*close)(void *state);
};

/* As http_request_address and _ip. They last until the end of the turn that closes the stream. */
const char *http2_address(const struct http2_stream *s);
const char *http2_ip(const struct http2_stream *s);
/* As http_request_reading_until_ms. All streams of a connection share it. */
uint64_t http2_reading_until_ms(const struct http2_stream *s);
/* As http_request_certificate. It lasts as the stream does. */
const struct certificate *http2_certificate(const struct http2_stream *s);
/* Has the client make a new connection for its next streams. Those that are open go on. */
void http2_ask_to_reconnect(struct http2_stream *s);

/* Sends the head of the answer. Its body comes from `read`. */
void http2_respond(struct http2_stream *s, const struct http2_field *fields, size_t count);
bool http2_has_responded(const struct http2_stream *s);
void http2_resume(struct http2_stream *s);

/* The protocol has use for more than the data that it has got. While it does not say so, flow
 * control holds the client back. */
void http2_ask_for_input(struct http2_stream *s);
/* Lets the client send HTTP2_WINDOW_BYTES ahead. */
void http2_widen_window(struct http2_stream *s);

/* These two call `close` before they return. The first sends the fields as trailers, from within
 * `read`; or as the head of an answer without a body, if none has been sent. The second tells the
 * client to send the request in HTTP/1.1. */
void http2_finish(struct http2_stream *s, const struct http2_field *fields, size_t count);
void http2_refuse(struct http2_stream *s);

#endif

/* http2.h -- serves HTTP/2, using nghttp2, and passes the requests to a protocol such as gRPC. Each
 * port has its own protocol (struct listener in http.h).
 *
 * A client starts HTTP/2 with the preface of RFC 9113; there is no upgrade from HTTP/1.1. Each
 * request is a stream of the connection. All calls and callbacks run in the event loop. */
#ifndef FRONT_HTTP2_H
#define FRONT_HTTP2_H

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "net/certificate.h"

struct http2_stream;

struct http2_field {
    const char *name; /* a lower-case string literal, which is not copied */
    struct view value;
};

/* The result of a protocol's `read` callback, which produces the body of a response. */
enum http2_body {
    HTTP2_BODY_GOES_ON, /* the server must call `read` again when more can be sent */
    HTTP2_BODY_PAUSES,  /* there is no more data until the protocol calls http2_resume */
    HTTP2_BODY_ENDS,    /* the body is complete, and the protocol has called http2_finish */
    HTTP2_BODY_FAILS    /* the protocol has called http2_reset */
};

/* The callbacks of a protocol. `state` is the value that `open` returned. */
struct http2_protocol {
    /* Returns whether to accept a new connection. A rejected connection is closed before the server
     * sends any HTTP/2 frame. */
    bool (*accepts)(void *context);
    /* Called when a client opens a stream. */
    void *(*open)(void *context, struct http2_stream *stream);
    void (*header)(void *state, struct view name, struct view value);
    void (*data)(void *state, struct view data);
    /* Called when the headers, or one frame of the body, have arrived in full. */
    void (*received)(void *state, bool request_has_ended);
    /* Writes at most `size` bytes of the response body, and sets *written. */
    enum http2_body (*read)(void *state, uint8_t *buffer, size_t size, size_t *written);
    /* Called four times per second; returns false to disconnect a client that is too slow. */
    bool (*tick)(void *state);
    /* Returns whether the stream may last for ever, and its client can safely begin it again. */
    bool (*is_waiting)(const void *state);
    /* Returns whether nothing has run yet, because the client has not sent its whole request. */
    bool (*awaits_request)(const void *state);
    /* Called when the stream is freed, because the protocol has finished or refused it, or the
     * client has disconnected. */
    void (*close)(void *state);
};

/* These return the client's IP:PORT, and its IP alone. The strings stay valid until the end of the
 * event loop iteration in which the stream is closed. */
const char *http2_address(const struct http2_stream *s);
const char *http2_ip(const struct http2_stream *s);
bool http2_is_local(const struct http2_stream *s); /* true if the client is on this machine */
/* Estimates when a slow client will have emptied its receive buffer. All streams of a connection
 * share the value. */
uint64_t http2_reading_until_ms(const struct http2_stream *s);
/* Returns the client's certificate, even an invalid one, or NULL if the client presented none. The
 * result is valid as long as the stream. */
const struct certificate *http2_certificate(const struct http2_stream *s);
/* Attributes the stream's connection to a user (tenants.h). */
void http2_set_user(struct http2_stream *s, const char *user);
/* Tells the client to use a new connection for further streams. Open streams continue. */
void http2_request_reconnect(struct http2_stream *s);

/* Sends the response headers. The body comes from the `read` callback. */
void http2_respond(struct http2_stream *s, const struct http2_field *fields, size_t count);
bool http2_has_responded(const struct http2_stream *s);
/* Makes the server call `read` again, after it has returned HTTP2_BODY_PAUSES. */
void http2_resume(struct http2_stream *s);

/* Lets the client send more of the request body. Call it when the protocol has consumed the data so
 * far. Until then, HTTP/2 flow control limits how much the client can send. */
void http2_request_input(struct http2_stream *s);
/* Enlarges the stream's flow-control window to HTTP2_WINDOW_BYTES. */
void http2_widen_window(struct http2_stream *s);

/* Error codes of RST_STREAM [RFC 9113, 7]. */
enum http2_error { HTTP2_CANCEL = 8, HTTP2_HTTP_1_1_REQUIRED = 13 };

/* These end the stream, and call the `close` callback before they return.
 * - http2_finish sends `fields` as trailers if the response headers have been sent. In that case,
 *   call it from the `read` callback. Otherwise it sends `fields` as the headers of a response
 *   without a body.
 * - http2_reset sends RST_STREAM. */
void http2_finish(struct http2_stream *s, const struct http2_field *fields, size_t count);
void http2_reset(struct http2_stream *s, enum http2_error error);

#endif

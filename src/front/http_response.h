/* http_response.h -- writes the response to an HTTP/1.1 request.
 *
 * A handler adds header lines, and then sends the response whole or in pieces. This module adds
 * Date, Connection and the framing, and omits the body of a response to HEAD. In a worker thread, a
 * write waits for the client. In the event loop, the data is buffered until the client reads it. */
#ifndef FRONT_HTTP_RESPONSE_H
#define FRONT_HTTP_RESPONSE_H

#include <stdint.h>

#include "base/bytes.h"
#include "front/request.h"

#define HTTP_LAST_CHUNK "0\r\n\r\n"

/* ---- header lines, which apply to whichever response follows ---- */

void http_response_header(struct http_request *r, const char *name, const char *value);
void http_response_number(struct http_request *r, const char *name, uint64_t value);
void http_response_etag(struct http_request *r, uint64_t tag);
void http_response_line(struct http_request *r, const char *line); /* "NAME: VALUE" */

/* ---- a whole response ---- */

void http_response_send(struct http_request *r, int status, struct view body);

/* The response that another server has given to an injected request (request.h). */
struct injected_response {
    int status;
    uint64_t index; /* the header Raftd-Index, or 0 */
    struct http_head head;
    struct view header_lines;
    struct view body; /* includes any chunk framing */
    bool is_whole;    /* true if its length or its last chunk proves that nothing is missing */
};
/* Parses such a response to `r`. Returns false if it is malformed. *out points into `encoded`. */
bool http_response_parse_injected(const struct http_request *r, struct view encoded, struct injected_response *out);
/* Sends it. The connection then closes, unless the response is known to be whole. */
void http_response_pass_on(struct http_request *r, const struct injected_response *response);

/* ---- a response in pieces ---- */

/* These send the status line and the headers. After http_response_begin, the body is chunked or,
 * for HTTP/1.0, ends when the connection closes. */
void http_response_begin(struct http_request *r, int status);
void http_response_begin_sized(struct http_request *r, int status, uint64_t size);
/* Sends a piece of the body. Returns false if the client has disconnected. */
bool http_response_write(struct http_request *r, struct view piece);
/* Sends one HTTP chunk of `size` bytes over several calls, for a client that needs a long message
 * as a single chunk. Each call sends `part`. A call begins a new chunk if the previous chunk is
 * complete. Otherwise it continues the current chunk, and ignores `size`. */
void http_response_write_part(struct http_request *r, struct view part, uint64_t size);
void http_response_end(struct http_request *r);
/* Closes the connection without the last chunk, so that the client sees that the response is
 * incomplete. */
void http_response_break_off(struct http_request *r);

/* Tests whether a client that has closed its side of the connection is still reading. It sends
 * "HTTP/1.1 " early, which is how every response begins. If the client has disconnected, its
 * machine responds with a TCP reset, and the request is abandoned. Call it in the event loop, for a
 * request that is waiting there and whose response has not begun. */
void http_response_probe(struct http_request *r);

/* ---- queries ---- */

/* Returns the status of the response, or 0 if the response has not begun. */
int http_response_status(const struct http_request *r);
/* Returns the reason phrase, such as "Not Found". To use a new status, add its phrase to
 * http_response.c. */
const char *http_status_reason(int status);
/* Sends the client's buffered output, and returns whether all of it was sent. Call it in the event
 * loop. */
bool http_response_flush(struct http_request *r);
/* Returns whether the output buffered for slow clients exceeds RESPONSE_BUFFERED_MAX_BYTES. A long
 * response should then be sent from a worker, which waits for the client instead of buffering the
 * output. Call it in the event loop. */
bool http_response_memory_is_short(const struct http_request *r);

/* Encodes `piece` as one HTTP chunk in *buffer, and returns a view of the chunk. */
struct view http_chunk(struct bytes *buffer, struct view piece);

#endif

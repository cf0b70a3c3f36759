/* reply.h -- writes the answer to a request of HTTP/1.1.
 *
 * A step adds header lines, and then sends the answer whole or in pieces. This file adds Date,
 * Connection and the framing, and leaves out the body of an answer to HEAD. In a worker a write
 * waits for the client. In the event loop it is kept in memory until the client reads. */
#ifndef FRONT_REPLY_H
#define FRONT_REPLY_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "front/request.h"

#define HTTP_LAST_CHUNK "0\r\n\r\n"

/* ---- header lines, for whichever answer the request then gets ---- */

void http_reply_header(struct http_request *r, const char *name, const char *value);
void http_reply_number(struct http_request *r, const char *name, uint64_t value);
void http_reply_etag(struct http_request *r, uint64_t tag);
void http_reply_line(struct http_request *r, const char *line); /* "NAME: VALUE" */

/* ---- a whole answer ---- */

void http_reply_send(struct http_request *r, int status, struct view body);

/* ---- an answer in pieces ---- */

/* Sends the head. Without a size the body goes in chunks, or for HTTP/1.0 until the connection
 * ends. */
void http_reply_begin(struct http_request *r, int status);
void http_reply_begin_sized(struct http_request *r, int status, uint64_t size);
bool http_reply_write(struct http_request *r, struct view piece); /* false: the client has gone */
/* For a client that needs a long piece as one chunk: the first part of a piece of `size` bytes, or
 * while r->reply.chunk_left is not 0 the next one. */
void http_reply_write_part(struct http_request *r, struct view part, uint64_t size);
void http_reply_end(struct http_request *r);
/* Closes the connection without the last chunk, so that the client sees that a part is missing. */
void http_reply_break_off(struct http_request *r);

/* In the event loop, while a deferred request has no answer. A client that has closed its side may
 * still read, or may have gone. This sends it the bytes with which every answer begins. If it has
 * gone, its reset then abandons the request. */
void http_reply_probe(struct http_request *r);

/* ---- questions ---- */

/* The status of the answer; 0: it has not begun. */
int http_reply_status(const struct http_request *r);
/* "Not Found". A status that raftd has not used before needs a line in reply.c. */
const char *http_status_reason(int status);
/* In the event loop: sends what is kept for this client, and returns whether that was all. */
bool http_reply_flush(struct http_request *r);
/* In the event loop: whether it keeps so much for slow clients that long answers should be left to
 * workers, of which such a client can hold only one. */
bool http_reply_memory_is_short(const struct http_request *r);

/* Frames a piece as a chunk, in *buffer. */
struct view http_chunk(struct bytes *buffer, struct view piece);

#endif

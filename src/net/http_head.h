/* http_head.h -- the one parser for the heads of HTTP/1.1 [RFC 9112]: of clients' requests
 * (src/front), and of the requests and responses between members (http_message.h).
 *
 * It does no I/O, allocates nothing, and leaves its input as it is. */
#ifndef NET_HTTP_HEAD_H
#define NET_HTTP_HEAD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"

/* The headers that raftd reads. It ignores all others. */
enum http_header {
    HEADER_HOST,
    HEADER_CONTENT_LENGTH,
    HEADER_TRANSFER_ENCODING,
    HEADER_EXPECT,
    HEADER_CONNECTION,
    HEADER_ACCEPT,
    HEADER_CONTENT_TYPE,
    HEADER_CONTENT_RANGE,
    HEADER_IF_MATCH,
    HEADER_IF_NONE_MATCH,
    HEADER_ACCEPT_LANGUAGE,
    HEADER_ORIGIN,
    HEADER_AUTHORIZATION,
    HEADER_SEC_FETCH_SITE,
    HEADER_REQUESTED_WITH,
    HEADER_TE,
    HEADER_GRPC_TIMEOUT,
    HEADER_METADATA_TOKEN, /* these three have the metadata of gRPC, for etcd's gateway */
    HEADER_METADATA_AUTHORIZATION,
    HEADER_METADATA_HASLEADER,
    HEADER_PEER_URLS, /* the sender's, in requests between etcd members */
    HEADER_LOCATION,
    HEADER_WWW_AUTHENTICATE /* of these only the one with the scheme "Raftd" (secret.h) */
};
#define HEADERS (HEADER_WWW_AUTHENTICATE + 1)

enum http_rules {
    /* For clients. A proxy before raftd may parse the same bytes. If the two disagreed about where
     * a request ends, the body of one client would become the request of another (request
     * smuggling). So all that could be read in two ways is refused. */
    HTTP_STRICT,
    /* For a connection that carries one message and ends. A line may end with LF alone, a length
     * may be repeated, chunks override a length, and the number of lines has no limit. */
    HTTP_TOLERANT
};

struct http_head {
    struct view first_line;       /* without its end; data NULL: that is malformed */
    struct view headers[HEADERS]; /* the first value of each; data NULL: not sent */
    const char *repeated;         /* the name of a condition (If-Match ...) that came twice */
    bool says_close;              /* in any Connection header */
    bool says_keep_alive;
    bool is_chunked;
    uint64_t content_length; /* 0 if there is none */
};

/* The reason for refusing a head. */
struct http_fault {
    int status;
    const char *text; /* static; NULL: there is no fault */
};

/* The size of the head at the front of `input`, with its empty line; 0: it is incomplete. The
 * search begins at *searched, which is 0 at first and moves on, so that a head which comes in
 * pieces is searched once. */
size_t http_head_size(struct view input, size_t *searched);

/* Parses a head of that size. After a fault *out has the lines before it. */
struct http_fault http_head_parse(struct view text, enum http_rules rules, struct http_head *out);

/* Parses digits, with any number of zeros before them. False: no number, or one above `max`. */
bool http_parse_number(struct view text, uint64_t max, uint64_t *out);

struct http_request_line {
    struct view method, target, version;
};
/* Splits a first line at its first two spaces. A part that is missing is empty. */
struct http_request_line http_request_line_split(struct view line);
/* Whether a target has only characters that are safe in a head: visible ASCII. */
bool http_target_is_safe(struct view target);

/* 204 and 304 have none, whatever their head says. */
bool http_status_has_body(int status);

#endif

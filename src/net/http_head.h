/* http_head.h -- the only parser for HTTP/1.1 message heads [RFC 9112]. A head is the first line
 * and the headers of a request or response. This module parses client requests (src/front), and the
 * requests and responses between members (http_message.h).
 *
 * The parser performs no I/O, allocates nothing, and does not modify its input. */
#ifndef NET_HTTP_HEAD_H
#define NET_HTTP_HEAD_H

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
    HEADER_USER_AGENT,
    HEADER_ORIGIN,
    HEADER_AUTHORIZATION,
    HEADER_SEC_FETCH_SITE,
    HEADER_REQUESTED_WITH,
    HEADER_FORWARD,
    HEADER_USERS,
    HEADER_TE,
    HEADER_GRPC_TIMEOUT,
    HEADER_METADATA_TOKEN, /* these three carry gRPC metadata, for etcd's gateway */
    HEADER_METADATA_AUTHORIZATION,
    HEADER_METADATA_HASLEADER,
    HEADER_PEER_URLS, /* the sender's URLs, in requests between etcd members */
    HEADER_LOCATION,
    HEADER_INDEX,           /* in the response to a forwarded request */
    HEADER_WWW_AUTHENTICATE /* only a header with the scheme "Raftd" is kept (secret.h) */
};
#define HEADERS (HEADER_WWW_AUTHENTICATE + 1)
extern const char *const http_header_names[HEADERS];

enum http_rules {
    /* The rules for clients' requests. A proxy in front of raftd may parse the same bytes. If the
     * two disagreed about where a request ends, one client's body would become another client's
     * request (request smuggling). Anything ambiguous is therefore rejected. */
    HTTP_STRICT,
    /* The rules for a connection that carries only one message, as between members. A line may end
     * with a bare LF, Content-Length may be repeated, chunked encoding overrides Content-Length,
     * and the number of lines is unlimited. */
    HTTP_TOLERANT
};

struct http_head {
    struct view first_line;       /* without the line ending; data is NULL if malformed */
    struct view headers[HEADERS]; /* the first value of each header; data is NULL if absent */
    /* If a conditional header such as If-Match was sent twice, its name. Otherwise NULL. */
    const char *repeated;
    bool says_close; /* true if a Connection header contains "close" */
    bool says_keep_alive;
    bool is_chunked;
    uint64_t content_length; /* 0 if there is no Content-Length */
};

/* The reason for rejecting a head. */
struct http_head_error {
    int status;
    const char *text; /* a static string, or NULL if there is no error */
};

/* Returns the size of the head at the start of `input`, including its empty line, or 0 if the head
 * is incomplete. The search starts at the offset *searched, which must initially be 0. Each call
 * advances the offset, so a head that arrives in pieces is searched only once. */
size_t http_head_size(struct view input, size_t *searched);

/* Parses a head whose size http_head_size has determined. After an error, *out holds the lines
 * before the error. */
struct http_head_error http_head_parse(struct view text, enum http_rules rules, struct http_head *out);

struct http_request_line {
    struct view method, target, version;
};
/* Splits a request line at its first two spaces. A missing part is empty. */
struct http_request_line http_request_line_split(struct view line);
/* Returns whether the target contains only visible ASCII, and is therefore safe to put in a
 * head. */
bool http_target_is_safe(struct view target);

/* Returns whether a response with this status has a body. 204 and 304 never do, whatever their
 * headers say. */
bool http_status_has_body(int status);

#endif

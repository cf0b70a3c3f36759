/* response.h -- sends HTTP/1.1 responses for the HTTP API and for etcd's JSON gateway: the common
 * headers, JSON bodies and errors.
 *
 * The Raftd-* headers of every response name the responding member and its leader. Their values
 * come from the argument or field `stamp`, which the service fills in with each result. If `stamp`
 * is NULL, the member's current state is used. Responses to GET and HEAD have "Cache-Control:
 * no-cache", because a cache would make reads stale. To add other headers, call
 * http_response_header first. */
#ifndef API_COMMON_RESPONSE_H
#define API_COMMON_RESPONSE_H

#include <jansson.h>
#include <stdint.h>

#include "base/bytes.h"
#include "front/request.h"
#include "server/service/service.h"

#define TYPE_TEXT   "text/plain; charset=utf-8"
#define TYPE_JSON   "application/json"
#define TYPE_NDJSON "application/x-ndjson"
#define TYPE_BYTES  "application/octet-stream"

/* Returns whether the client appears to be a browser, by two headers that few other programs send.
 * A page cannot suppress Accept-Language, and a headless browser that omits it is known by its
 * User-Agent. */
bool client_is_browser(const struct http_request *r);

struct response {
    int status;
    const char *type; /* the Content-Type, or NULL for none */
    uint64_t etag;    /* the ETag, or 0 for none */
    struct view body;
    const struct service_stamp *stamp;
};
void response_send(struct http_request *r, const struct response *a);
/* Sends `value` as a JSON response, and consumes the reference to it. */
void response_send_json(struct http_request *r, int status, json_t *value, const struct service_stamp *stamp);
/* Adds the common headers to a streamed response. Call http_response_begin afterwards. */
void response_add_headers(struct http_request *r, const char *type, const struct service_stamp *stamp);
/* Adds a header that tells a proxy, in particular nginx, not to buffer the response. */
void response_add_no_buffering(struct http_request *r);
/* Adds a Location header that has the request's path and query, at another address. */
void response_add_location(struct http_request *r, bool tls, const char *address);

/* Returns whether the client's Accept header prefers `type` to `other`. */
bool client_prefers(const struct http_request *r, const char *type, const char *other);

/* ---- errors: a line of text, or JSON if the client prefers that ---- */

/* Adds a cause to an error response. A cause is a machine-readable word that distinguishes errors
 * with the same code. Programs rely on codes, so a code must never change, whereas a message may
 * change at any time. List each cause in raftd-http(7), RESPONSES. */
void response_add_cause(struct http_request *r, const char *cause);

struct error_response {
    int status;
    const char *code;   /* the machine-readable error code */
    const char *text;   /* the message: one sentence, without a newline */
    bool may_retry;     /* true if the response has a Retry-After header */
    struct view fields; /* additional members of the JSON object, each preceded by a comma */
    const struct service_stamp *stamp;
};
void response_send_error_as(struct http_request *r, const struct error_response *e);
/* Sends an error in the usual form: the message is prefixed with "raftd: ", and the statuses 429
 * and 503 have a Retry-After header. */
[[gnu::format(printf, 4, 5)]]
void response_send_error(struct http_request *r, int status, const char *code, const char *format, ...);
#define response_send_invalid(r, ...) response_send_error(r, 400, "bad_request", "bad request: " __VA_ARGS__)

/* Responds to a method for which the path has no handler, with status 204 for OPTIONS and 405
 * otherwise. `allow` lists the methods that the path supports. */
void response_send_other_method(struct http_request *r, const char *allow);

#endif

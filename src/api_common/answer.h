/* answer.h -- raftd's answers in HTTP/1.1, for the HTTP API and for etcd's JSON gateway: the
 * headers that all of them have, JSON, and errors.
 *
 * Every answer names the member that gives it and its leader (Raftd-*). Answers to GET and HEAD
 * have "Cache-Control: no-cache", because a cache would make reads stale. For other header lines
 * call http_reply_header first. A `stamp` of NULL stands for that of this moment. */
#ifndef API_COMMON_ANSWER_H
#define API_COMMON_ANSWER_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "front/request.h"
#include "server/service/service.h"

#define TYPE_TEXT   "text/plain; charset=utf-8"
#define TYPE_JSON   "application/json"
#define TYPE_NDJSON "application/x-ndjson"
#define TYPE_BYTES  "application/octet-stream"

/* Browsers send Accept-Language, and a page cannot suppress it. Few other programs do. */
bool client_is_browser(const struct http_request *r);

struct answer {
    int status;
    const char *type; /* Content-Type; NULL: none */
    uint64_t etag;    /* 0: none */
    struct view body;
    const struct service_stamp *stamp;
};
void answer_send(struct http_request *r, const struct answer *a);
/* Consumes the reference to `value`. */
void answer_json(struct http_request *r, int status, json_t *value, const struct service_stamp *stamp);
/* Adds the header lines for an answer in pieces; http_reply_begin follows. */
void answer_add_headers(struct http_request *r, const char *type, const struct service_stamp *stamp);
/* Asks a proxy, nginx above all, to pass each piece on at once. */
void answer_add_no_buffering(struct http_request *r);
/* Adds a Location with the same path and query at another address. */
void answer_add_location(struct http_request *r, bool tls, const char *address);

/* Whether the client's Accept header asks for `type` rather than for `other`. */
bool client_prefers(const struct http_request *r, const char *type, const char *other);

/* ---- errors: a line of text, or JSON if the client prefers that ---- */

/* Programs go by codes, so a text may change at any time, and a code never. If a program has to
 * tell errors with the same code apart, they get a cause: an item in raftd-http(7), RESPONSES. */
void answer_add_cause(struct http_request *r, const char *cause);

struct error_answer {
    int status;
    const char *code;   /* for programs */
    const char *text;   /* for people: one sentence, without a line end */
    bool may_retry;     /* adds Retry-After */
    struct view fields; /* more of the JSON object, each with a comma before it */
    const struct service_stamp *stamp;
};
void answer_error_as(struct http_request *r, const struct error_answer *e);
/* The usual form: the text gets "raftd: " before it, and 429 and 503 may be retried. */
void answer_error(struct http_request *r, int status, const char *code, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
#define answer_invalid(r, ...) answer_error(r, 400, "bad_request", "bad request: " __VA_ARGS__)

/* For a method that the path has no handler for: 204 to OPTIONS, else 405. `allow` lists the
 * methods of the path. */
void answer_other_method(struct http_request *r, const char *allow);

#endif

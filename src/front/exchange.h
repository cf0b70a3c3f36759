/* exchange.h -- private to src/http: one request and its answer.
 *
 * A handler reads the request (path, query, headers, exchange_body), calls service.h, and answers
 * exactly once, with exchange_send, exchange_error, exchange_refuse or a stream. It runs in the
 * event loop, which serves all clients and must not wait, or in a worker thread, which may
 * (`blocks` in struct route). So the same handler serves both:
 *
 * - Keys are read and written with exchange_get and exchange_write, which call a function with the
 *   result: in a worker at once, in the event loop when it is there.
 * - If the event loop cannot do something, such as take a large body, it has a worker call the
 *   handler anew. A function that returns false has then not answered. */
#ifndef FRONT_EXCHANGE_H
#define FRONT_EXCHANGE_H

#include <jansson.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "api_common/users.h"
#include "base/bytes.h"
#include "front/http_parse.h"
#include "front/http_private.h"
#include "server/service/service.h"

#define READS       (METHOD_BIT(METHOD_GET) | METHOD_BIT(METHOD_HEAD))
#define BODIES      (METHOD_BIT(METHOD_POST) | METHOD_BIT(METHOD_PUT))
#define DELETES     METHOD_BIT(METHOD_DELETE)
#define ALL_METHODS (METHOD_BIT(METHODS) - 1) /* the handler refuses unknown methods itself */

#define HTTP_CONTINUE "HTTP/1.1 100 Continue\r\n\r\n"

/* The header fields that raftd reads. */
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
    HEADER_SEC_FETCH_SITE
};
#define HEADERS (HEADER_SEC_FETCH_SITE + 1)

/* How a body ended that a worker receives in pieces. */
enum body_end { BODY_MORE, BODY_COMPLETE, BODY_MALFORMED, BODY_TIMEOUT };

struct exchange {
    struct http *http;
    const struct listener *listener;
    struct worker *worker;            /* buffers of the thread that runs the handler */
    struct mg_connection *connection; /* of the worker thread; NULL: in the event loop */
    struct client *client;            /* only for the event loop */
    struct exchange *next;            /* of those that wait for a request */
    struct bytes head;                /* the views and headers below point into it */
    struct bytes input;               /* the body and what follows; without a head, all */
    void (*then)(struct exchange *x); /* called with the result of exchange_get or exchange_write */
    struct call *call;
    enum http_method method;
    struct view path, query;      /* as received, NUL-terminated; query.data NULL: no "?" */
    struct view rest;             /* of the path, after that of the route: a key, as received */
    const char *headers[HEADERS]; /* NULL: not sent */
    struct view body;             /* as far as it has been received, without chunks */
    uint64_t started_us;
    uint64_t content_length;
    const char *fault;           /* of the head: it is refused, and the connection closed */
    const char *repeated;        /* a header that must not be sent twice */
    int fault_status;            /* 400, 421, 431 or 505 */
    unsigned tries;              /* of a write with a list of tags */
    _Atomic int status;          /* of the answer; 0: not answered yet */
    _Atomic enum body_end ended; /* why no more of the body comes */
    atomic_bool abandoned;       /* the client has gone: the worker may stop */
    atomic_bool served;          /* the worker has finished with the exchange */
    /* Apart from the atomic flags: compilers read neighbouring flags with one wide load. */
    _Alignas(8) bool plain;       /* the client does not speak TLS, as it must */
    bool http_1_0;                /* HTTP/1.0: no chunked answers */
    bool has_length;              /* the answer is a stream with a Content-Length, not chunked */
    bool chunked;                 /* the request's body is chunked */
    bool keeps_alive;             /* "Connection: keep-alive" */
    bool expects;                 /* the client waits for "100 Continue" before it sends the body */
    bool body_taken;              /* all of the body has been received, or there is none */
    bool close;                   /* close the connection after the answer */
    bool wants_json;              /* errors are JSON */
    bool to_worker;               /* the event loop cannot handle it */
    bool waits;                   /* for a change of a key, unless the client has gone */
    bool bulk;                    /* a bulk write: every answer has the header Raftd-Written */
    bool confirmed;               /* a worker need not repeat the read that the loop has made */
    bool watches;                 /* the answer goes on with the changes behind `since` (watch.c) */
    bool administers, has_secret; /* with -users: admitted by the right admin, or by -secret */
    struct user user;
    uint64_t written, since;
    struct command_failures failed; /* of a transaction, for the worker that answers it */
};

/* ---- the request ---- */

/* Parses the head, which ends with an empty line, in place. False: x->fault says what is wrong. */
bool head_parse(struct exchange *x, char *text, size_t size);
bool head_refuse(struct exchange *x, int status, const char *fault); /* returns false */
/* The size of the head at `text`; 0: it is incomplete. *looked: where to go on searching. */
size_t head_find_end(const char *text, size_t size, size_t *looked);

/* Checks the request, calls the handler of its path, and counts the answer if there is one. */
void exchange_serve(struct exchange *x);
/* Counts the answer and frees large buffers. */
void exchange_close(struct exchange *x);
/* Check where a browser's request comes from (site.c): exchange_check_site refuses requests of
 * other sites' pages, exchange_check_host refuses a host name that points to this machine but is
 * not local. False, and answered, if refused. */
bool exchange_check_site(struct exchange *x);
bool exchange_check_host(struct exchange *x);
/* Whether Origin, which must be there, is a member, and the request one that its page makes. */
bool page_may_read(const struct exchange *x);
/* The consistency that the parameter ?stale asks for. False, and answered, if its value is
 * invalid. */
bool exchange_consistency(struct exchange *x, enum service_consistency *consistency);
/* A flag of the query; the key of the path (`name` NULL) or of a parameter, empty if there is none.
 * False, and answered, if it is invalid. */
bool exchange_flag(struct exchange *x, const char *name, bool *out);
bool exchange_key(struct exchange *x, const char *name, uint8_t buffer[SERVICE_KEY_MAX], struct view *out);
/* Receives the whole body: x->body. False if it is longer than `limit` bytes, malformed or late.
 * `option` is the option that sets the limit, for the error text, or NULL. */
bool exchange_body(struct exchange *x, uint64_t limit, const char *option);
/* A new reader of a body that is too large to keep. Only in a worker. If it ends with ERR_CLOSED,
 * the body was too long or incomplete, and the handler must call exchange_refuse_body. */
struct body_stream {
    struct exchange *x;
    uint64_t limit;
    const char *option;
};
struct reader *exchange_body_reader(struct body_stream *b);
bool exchange_refuse_body(struct exchange *x); /* returns false */

/* ---- keys ---- */

/* `then` answers, with worker->result and ->value. exchange_wait reads the key as soon as it has
 * another etag, or else after `ms`; only the event loop waits. */
void exchange_get(struct exchange *x, struct view key, enum service_consistency c, void (*then)(struct exchange *x));
void exchange_wait(struct exchange *x, struct view key, uint64_t etag, unsigned ms, void (*then)(struct exchange *x));
void exchange_write(struct exchange *x, const struct service_write *w, void (*then)(struct exchange *x));

/* ---- the answer ---- */

struct reply {
    int status;
    const char *type;  /* Content-Type, or NULL */
    uint64_t etag;     /* 0: none */
    struct view extra; /* complete header lines, each with CR LF */
    struct view body;
};
const char *reply_status_line(int status); /* "200 OK" */

/* `stamp`: NULL for that of this moment. */
void exchange_send(struct exchange *x, const struct reply *r, const struct service_stamp *stamp);

/* Consumes the reference to `value`. */
void exchange_send_json(struct exchange *x, int status, json_t *value, const struct service_stamp *stamp);

/* Answers with an error: `code` is for programs, the text is one sentence without a newline.
 * Returns false, for `return exchange_error(...)`. */
bool exchange_error(struct exchange *x, int status, const char *code, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
#define exchange_invalid(x, ...) exchange_error(x, 400, "bad_request", "bad request: " __VA_ARGS__)
/* The same with header lines, and with a stamp that the caller has, or NULL. */
bool exchange_error_with(struct exchange *x, int status, const char *code, const char *extra, const char *text,
                         const struct service_stamp *stamp);

/* Leads a client that does not speak TLS to the https URL of its request. */
void exchange_refuse_plain(struct exchange *x);

/* Refuses a parameter or field that this version does not know. Only the leader refuses it; other
 * members redirect to the leader, which may run a newer version. */
void exchange_refuse_unknown(struct exchange *x, const char *fault);

/* Whether the server that made the stamp is the leader. */
bool stamp_is_leader(const struct service_stamp *member);

enum request_kind { REQUEST_READ, REQUEST_WRITE, REQUEST_MEMBER };
/* Answers with the error in worker->result. */
void exchange_refuse(struct exchange *x, enum request_kind what);
/* False, and answered, if worker->result has an error. */
bool exchange_succeeded(struct exchange *x, enum request_kind what);
/* Answers with the error in worker->result or, if there is none, with that status and no body. */
void exchange_finish(struct exchange *x, enum request_kind what, int status);

/* A long body, sent in pieces by a worker: chunked, or for HTTP/1.0 until the connection ends,
 * unless its length is known before. */
struct stream {
    int status;        /* 0: 200 */
    const char *type;  /* Content-Type */
    struct view extra; /* complete header lines, each with CR LF */
    bool has_length;   /* `size` is the exact length */
    uint64_t size;
};
void exchange_stream_begin(struct exchange *x, const struct stream *head, const struct service_stamp *stamp);
struct view stream_chunk(struct worker *w, struct view data); /* in w->out */
/* Resets `data`; false: the connection has ended. */
bool exchange_stream_write(struct exchange *x, struct bytes *data);
#define STREAM_PIECE 65536 /* bytes to write at a time */
/* Not complete: closes the connection without the last chunk, so that the client notices. */
void exchange_stream_end(struct exchange *x, bool complete);

#endif

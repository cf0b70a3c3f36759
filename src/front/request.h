/* request.h -- one request of HTTP/1.1, and the protocol that answers it.
 *
 * The event loop receives the head and the body, or its first part, and then calls `serve` of the
 * protocol. That is the first step of the request. Each step does one of three things, and returns:
 *
 *     it answers                              reply.h
 *     it waits for an event, in the loop      http_request_defer
 *     it names a step that may block          http_request_to_worker
 *
 * No step runs twice, and a request never comes back from a worker: the step there answers. */
#ifndef FRONT_REQUEST_H
#define FRONT_REQUEST_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/stopwatch.h"
#include "front/http.h"
#include "net/certificate.h"
#include "net/http_head.h"

enum http_method {
    METHOD_GET,
    METHOD_HEAD,
    METHOD_POST,
    METHOD_PUT,
    METHOD_DELETE,
    METHOD_OPTIONS,
    METHOD_PATCH,
    METHOD_OTHER
};
#define METHODS (METHOD_OTHER + 1)
extern const char *const method_names[METHODS];

struct http_request;
typedef void http_step(struct http_request *r);

/* The callbacks of a protocol. The event loop calls them, except where noted. */
struct http_protocol {
    /* Whether the protocol takes a request with this path. NULL: it takes all. */
    bool (*claims)(struct view path);
    /* How many bytes of a body the event loop is to receive before `serve`, if memory allows. */
    uint64_t (*body_max)(const struct http_request *r);
    /* The first step. It is also called for a malformed request, which it has to refuse. */
    http_step *serve;
    /* Answers in the event loop for a step that cannot reach a worker; NULL without such steps. */
    http_step *refuse_busy;
    /* The answer is made. Called in the thread of the last step; not if the client has gone while
     * the request was deferred or waited for a worker. */
    http_step *answered;
    /* The kernel has taken all of the answer, or the client has gone. Called once for each request
     * that was served, and after any worker has finished with it. */
    http_step *ended;
    /* Frees r->state, if that is still set. Called last. */
    http_step *release;
};

/* A deferred request waits for something that the protocol has begun. All get `r` as it was
 * deferred; each may be NULL. */
struct http_deferral {
    /* The client has gone: the protocol ends what the request waits for. */
    http_step *abandon;
    /* The socket has room, or http_request_wake was called. True: the answer is complete. */
    bool (*advance)(struct http_request *r);
    /* At each tick; it may call http_request_resume. False: the client is too slow, and is cut. */
    bool (*tick)(struct http_request *r);
    /* The wait may have no end, so a client that closes its side of the connection has gone. */
    bool ends_with_input;
    bool is_stream; /* the client may read as slowly as limits.stream_stall_ms allows */
};

struct request_head {
    struct bytes text; /* all views here point into it */
    struct http_head fields;
    enum http_method method;
    struct view path;        /* as received; a NUL ends it, or the query after it */
    struct view query;       /* as received, with a NUL after it; data NULL: there is no "?" */
    bool is_http_1_0;        /* the client knows no chunks */
    bool expects_continue;   /* it waits for "100 Continue" before it sends the body */
    struct http_fault fault; /* if its text is set, the other fields may be incomplete */
};

/* Why no more of a body will come. */
enum body_end { BODY_NOT_ENDED, BODY_COMPLETE, BODY_BROKEN, BODY_TIMED_OUT };

struct request_body {
    struct view received; /* without the framing of chunks */
    bool is_whole;        /* `received` is all of it, or a worker has read all; true without one */
};

enum reply_framing { FRAMING_LENGTH, FRAMING_CHUNKS, FRAMING_UNTIL_CLOSE };

struct request_reply {
    struct bytes headers; /* lines that were added for the head */
    enum reply_framing framing;
    uint64_t bytes;                       /* so far, with the head */
    uint64_t chunk_left;                  /* bytes that http_reply_write_part still has to get */
    bool closes;                          /* the connection after it; the protocol may set this */
    bool is_probed;                       /* http_reply_probe has sent the first bytes */
    const struct stream_protocol *stream; /* the answer goes on without end (stream.h) */
};

/* The fields that the event loop and a worker use at the same time. */
struct request_shared {
    _Atomic int status; /* of the answer; 0: it has not begun */
    _Atomic enum body_end body_end;
    atomic_bool is_abandoned; /* the client has gone, so the worker may stop */
    atomic_bool is_served;    /* the worker has finished with the request */
};

struct http_request {
    struct http *http;
    const struct http_protocol *protocol; /* NULL until the head is there */
    void *context;                        /* of the protocol, from the listener */
    void *state;                          /* of the protocol, for this request */
    struct http_thread *thread;           /* that runs the present step */
    struct stopwatch stopwatch;           /* from the first step on */
    bool lacks_tls;                       /* the port speaks TLS, but this client does not */
    struct request_head head;
    struct request_body body;
    struct request_reply reply;
    struct memory_claim claim; /* it is released when the request has ended */
    /* Compilers read neighbouring flags with one wide load, which must not cover these. */
    _Alignas(8) struct request_shared shared;

    /* For src/front alone. */
    struct client *client;
    struct bytes input;                   /* the head until it is whole, then all that follows it */
    const struct http_deferral *deferral; /* NULL: it is not deferred */
    http_step *worker_step;               /* NULL: it stays in the event loop */
    struct mg_connection *worker;         /* from the worker to the event loop; NULL: in the loop */
    bool is_gathering;                    /* after http_body_ask, until the body has come */
    bool is_open;                         /* it is served, and has not ended */
    struct http_request *next_spare;
};

/* ---- in any step ---- */

/* The value of a header, with a NUL after it; NULL: the client has not sent it. */
const char *http_request_header(const struct http_request *r, enum http_header header);
bool http_request_reads(const struct http_request *r); /* its method is GET or HEAD */
/* IP:PORT of the client, and its IP alone. They last as the request does. */
const char *http_request_address(const struct http_request *r);
const char *http_request_ip(const struct http_request *r);
/* That of its client, valid or not; NULL: it has shown none. It lasts as the request does. */
const struct certificate *http_request_certificate(const struct http_request *r);
bool http_request_is_in_worker(const struct http_request *r);

/* ---- in the event loop ---- */

bool http_request_has_client(const struct http_request *r);         /* false: it has gone */
uint64_t http_request_received_bytes(const struct http_request *r); /* so far, with the head */
/* Until this time, a slow client may still be reading the output that its connection has delivered.
 * Each tick updates it. */
uint64_t http_request_reading_until_ms(const struct http_request *r);

/* Ends the present step; `step` runs in a worker as soon as one is free. If no descriptor is left
 * for that, the protocol's `refuse_busy` runs in its place. */
void http_request_to_worker(struct http_request *r, http_step *step);

/* Ends the present step. The request waits until http_request_resume, or until `advance` says that
 * the answer is complete. */
void http_request_defer(struct http_request *r, const struct http_deferral *deferral);
/* Runs the next step of a deferred request. The request may be freed when this returns. */
void http_request_resume(struct http_request *r, http_step *step);
/* The time so far does not count against the client, since the server has made it wait. */
void http_request_restart_timeouts(struct http_request *r);
/* Has `advance` called before the event loop waits again. */
void http_request_wake(struct http_request *r);
/* Whether the client has closed its side. It then cannot show that it has gone, except by a reset
 * in response to output. */
bool http_request_is_half_closed(const struct http_request *r);

#endif

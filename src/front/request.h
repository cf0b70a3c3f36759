/* request.h -- one HTTP/1.1 request, and the protocol that handles it.
 *
 * The event loop receives the head and the body, or the body's first part, and then calls the
 * protocol's `serve` callback. That is the request's first step. Each step does one of three
 * things, and returns:
 *
 *     it responds                             http_response.h
 *     it waits for an event, in the loop      http_request_defer
 *     it names a step that may block          http_request_to_worker
 *
 * No step runs twice, and a request never returns from a worker, so the worker's step must
 * respond. */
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
    /* Returns whether the protocol handles this path. If NULL, the protocol handles all paths. */
    bool (*claims)(struct view path);
    /* Returns how many body bytes the event loop should receive before `serve`, if memory
     * allows. */
    uint64_t (*body_max)(const struct http_request *r);
    /* The first step. It is also called for a malformed request, which it must reject. */
    http_step *serve;
    /* Responds in the event loop if a step cannot reach a worker. NULL if the protocol uses no
     * workers. */
    http_step *refuse_busy;
    /* Called when the response is complete, in the thread of the last step. Not called if the
     * client disconnected while the request was deferred or waiting for a worker. */
    http_step *responded;
    /* Called when the kernel has taken the whole response, or the client has disconnected. Called
     * once for each request that was served, after any worker has finished with the request. */
    http_step *ended;
    /* Frees r->state, if that is still set. Called last. */
    http_step *release;
};

/* The callbacks of a deferred request, which is waiting for an operation that its protocol has
 * started. Each receives the deferred request, and each may be NULL. */
struct http_deferral {
    /* Called when the client has disconnected. It must cancel the operation. */
    http_step *abandon;
    /* Called when the socket is writable, or after http_request_wake. Returns true if the response
     * is complete. */
    bool (*advance)(struct http_request *r);
    /* Called at each tick, and may call http_request_resume. Returns false to disconnect a client
     * that is too slow. */
    bool (*tick)(struct http_request *r);
    /* The wait may be endless, so a client that closes its side counts as disconnected. */
    bool ends_with_input;
    bool is_stream; /* the client may read as slowly as limits.stream_stall_ms allows */
};

struct request_head {
    struct bytes text; /* the raw head, into which all views in this struct point */
    struct http_head fields;
    enum http_method method;
    struct view path;             /* as received; followed by a NUL or by the query */
    struct view query;            /* as received, NUL-terminated; data is NULL without a "?" */
    bool is_http_1_0;             /* the client does not support chunked encoding */
    bool expects_continue;        /* the client waits for "100 Continue" before sending the body */
    struct http_head_error error; /* if error.text is set, the other fields may be incomplete */
};

/* The reason why no more of a body will arrive. */
enum body_end { BODY_NOT_ENDED, BODY_COMPLETE, BODY_BROKEN, BODY_TIMED_OUT };

struct request_body {
    struct view received; /* the body so far, without chunk framing */
    /* `received` holds the whole body, a worker has read all of it, or there is no body. */
    bool is_whole;
};

enum response_framing { FRAMING_LENGTH, FRAMING_CHUNKS, FRAMING_UNTIL_CLOSE };

struct request_response {
    struct bytes headers; /* the header lines that have been added */
    enum response_framing framing;
    uint64_t bytes;      /* bytes so far, including the head */
    uint64_t chunk_left; /* bytes that http_response_write_part still expects */
    /* Close the connection after the response; the protocol may set this. */
    bool closes;
    bool is_probed;                       /* http_response_probe has sent the first bytes */
    const struct stream_protocol *stream; /* set if the response is open-ended (stream.h) */
};

/* The fields that the event loop and a worker use at the same time. */
struct request_shared {
    _Atomic int status; /* the response status, or 0 before the response begins */
    _Atomic enum body_end body_end;
    atomic_bool is_abandoned; /* the client has disconnected, so the worker may stop */
    atomic_bool is_served;    /* the worker has finished with the request */
};

struct http_request {
    struct http *http;
    const struct http_protocol *protocol; /* NULL until the head has arrived */
    void *context;                        /* the protocol's context, from the listener */
    void *state;                          /* the protocol's state for this request */
    struct http_thread *thread;           /* the thread that runs the current step */
    struct stopwatch stopwatch;           /* runs from the first step onwards */
    bool lacks_tls;                       /* the port uses TLS, but this client does not */
    struct request_head head;
    struct request_body body;
    struct request_response response;
    struct memory_claim claim; /* released when the request has ended */
    /* Aligned because compilers read adjacent flags with one wide load, which must not cover these
     * fields. */
    _Alignas(8) struct request_shared shared;

    /* Fields that are private to src/front. */
    struct client *client;
    /* The head while it is incomplete, then the input that follows it. */
    struct bytes input;
    const struct http_deferral *deferral; /* NULL unless the request is deferred */
    http_step *worker_step;               /* NULL if the request stays in the event loop */
    /* The worker's connection to the event loop; NULL outside a worker. */
    struct mg_connection *worker;
    bool is_gathering; /* set from http_body_request until the body has arrived */
    bool is_open;      /* `serve` has been called, and `ended` has not */
    struct http_request *next_spare;
};

/* ---- in any step ---- */

/* Returns the NUL-terminated value of a header, or NULL if the client did not send the header. */
const char *http_request_header(const struct http_request *r, enum http_header header);
bool http_request_reads(const struct http_request *r); /* true for GET and HEAD */
/* These return the client's IP:PORT, and its IP alone. The strings are valid as long as the
 * request. */
const char *http_request_address(const struct http_request *r);
const char *http_request_ip(const struct http_request *r);
/* Returns the client's certificate, even an invalid one, or NULL if the client presented none. The
 * result lives as long as the request. */
const struct certificate *http_request_certificate(const struct http_request *r);
bool http_request_is_in_worker(const struct http_request *r);

/* ---- in the event loop ---- */

bool http_request_has_client(const struct http_request *r);         /* false after a disconnect */
uint64_t http_request_received_bytes(const struct http_request *r); /* so far, including the head */
/* Returns the time until which a slow client may still be reading the output that its connection
 * has delivered. Each tick updates the time. */
uint64_t http_request_reading_until_ms(const struct http_request *r);

/* Ends the current step, and runs `step` in a worker as soon as one is free. If no descriptor is
 * left for the relay, the protocol's `refuse_busy` runs instead. */
void http_request_to_worker(struct http_request *r, http_step *step);

/* Ends the current step. The request waits until http_request_resume is called, or until `advance`
 * reports that the response is complete. */
void http_request_defer(struct http_request *r, const struct http_deferral *deferral);
/* Runs the next step of a deferred request. The request may be freed when this returns. */
void http_request_resume(struct http_request *r, http_step *step);
/* Restarts the client's timeouts, so that time for which the server made it wait does not count. */
void http_request_restart_timeouts(struct http_request *r);
/* Schedules a call of `advance` before the event loop's next wait. */
void http_request_wake(struct http_request *r);
/* Returns whether the client has closed its side of the connection. A disconnect can then be
 * detected only by the reset that follows output. */
bool http_request_is_half_closed(const struct http_request *r);

#endif

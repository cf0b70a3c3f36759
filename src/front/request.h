/* request.h -- one HTTP/1.1 request, and the "protocol" that handles it. A protocol is an API, such
 * as the HTTP API or etcd's JSON gateway, and is represented by a table of callbacks.
 *
 * The handler of a request is a chain of callbacks. The event loop first receives the "head" (the
 * request line and the headers) and the body, or only the start of a long body. It then calls the
 * protocol's `serve` callback, which begins the chain. Each callback does one of three things, and
 * returns:
 *
 *     it responds                             http_response.h
 *     it waits for an event, in the loop      http_request_defer
 *     it names a callback that may block      http_request_to_worker
 *
 * A request that waits in the event loop is "deferred". A callback that may block runs in a
 * "worker" thread. That callback must respond, because a request never returns from a worker to the
 * event loop. No callback runs twice. */
#ifndef FRONT_REQUEST_H
#define FRONT_REQUEST_H

#include <stdatomic.h>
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
typedef void http_callback(struct http_request *r);

/* The callbacks of a protocol. The event loop calls them, except where noted. */
struct http_protocol {
    /* Returns whether the protocol handles this path. If NULL, the protocol handles all paths. */
    bool (*claims)(struct view path);
    /* Returns the number of body bytes that the event loop should receive before it calls `serve`.
     * The event loop may receive fewer, to limit its memory. */
    uint64_t (*body_max)(const struct http_request *r);
    /* The first callback. It is also called for a malformed request, which it must reject. */
    http_callback *serve;
    /* Called to reject a request that is meant for a worker, for lack of file descriptors. NULL if
     * the protocol uses no workers. */
    http_callback *refuse_busy;
    /* Called when the response is complete, in the thread of the last callback. Not called if the
     * client disconnected while the request was deferred or waiting for a worker. */
    http_callback *responded;
    /* Called when the kernel has taken the whole response, or the client has disconnected. There is
     * exactly one call for each call of `serve`. If a worker has the request, the call is delayed
     * until the worker has finished. */
    http_callback *ended;
    /* Frees r->state, if that is still set. Called last. */
    http_callback *release;
};

/* The callbacks of a deferred request, which is waiting for an operation that its protocol has
 * started. Each receives the deferred request, and each may be NULL. */
struct http_deferral {
    /* Called when the client has disconnected. It must cancel the operation. */
    http_callback *abandon;
    /* Called when the socket is writable, or after http_request_wake. Returns true if the response
     * is complete. */
    bool (*advance)(struct http_request *r);
    /* Called four times per second, and may call http_request_resume. Returns false to disconnect a
     * client that is too slow. */
    bool (*tick)(struct http_request *r);
    /* Called when the server needs the connection's descriptor (shedding.h). It must end the
     * request with a retryable error. Set it only for a long wait that can safely be repeated. */
    http_callback *shed;
    /* True if a client that closes its side of the connection counts as disconnected. Set it for a
     * wait that may never end and sends no output. The server would otherwise never notice a
     * disconnect. */
    bool ends_with_input;
    /* True if the response is open-ended. The client may then stop reading for longer than usual
     * (limits.stream_stall_ms) before it is disconnected. */
    bool is_stream;
};

/* A request's claim to the reserve of workers (worker_queue.h). */
enum request_standing {
    STANDING_ORDINARY,
    STANDING_OF_ADMINISTRATOR, /* its user is an administrator */
    STANDING_ADMINISTRATION    /* only administrators may make such a request */
};

struct request_head {
    struct bytes text; /* the raw head, into which all views in this struct point */
    struct http_head fields;
    enum http_method method;
    struct view path;      /* not decoded; followed by a NUL or by the query */
    struct view query;     /* not decoded, NUL-terminated; data is NULL without a "?" */
    bool is_http_1_0;      /* true for HTTP/1.0, which has no chunked encoding */
    bool expects_continue; /* true if the client sends the body only after "100 Continue" */
    /* Why the head is malformed. If error.text is set, the other fields may be incomplete. */
    struct http_head_error error;
};

/* The reason why no more of a body will arrive. */
enum body_end { BODY_NOT_ENDED, BODY_COMPLETE, BODY_BROKEN, BODY_TIMED_OUT };

struct request_body {
    struct view received; /* the body so far, without chunk framing */
    /* True if nothing is left to receive: `received` holds the whole body, or a worker has read the
     * whole body, or there is no body. */
    bool is_whole;
};

enum response_framing { FRAMING_LENGTH, FRAMING_CHUNKS, FRAMING_UNTIL_CLOSE };

struct request_response {
    struct bytes headers; /* the header lines that have been added */
    enum response_framing framing;
    uint64_t bytes;      /* bytes of the response so far, including its head */
    uint64_t chunk_left; /* bytes still missing from an HTTP chunk that is sent in parts */
    /* True if the connection is closed after the response. The protocol may set this field. */
    bool closes;
    /* True if the first bytes of the status line were sent early, to test whether the client is
     * still connected (http_response_probe). */
    bool is_probed;
    bool is_passed_on; /* true if another server has produced the response */
    /* The callbacks that produce an open-ended response (stream.h), or NULL. */
    const struct stream_protocol *stream;
};

/* The fields that the event loop and a worker use at the same time. */
struct request_shared {
    _Atomic int status; /* the response status, or 0 before the response begins */
    _Atomic enum body_end body_end;
    atomic_bool is_abandoned; /* true if the client has disconnected; the worker may then stop */
    atomic_bool is_served;    /* true once the worker has finished with the request */
};

/* A request that another server has received, and that therefore has no socket here. */
struct http_injection {
    const void *user;           /* for the protocol: the user that the other server identified */
    struct bytes response;      /* receives the response, with its head */
    bool is_misdirected;        /* set by the protocol: a third server must handle it */
    void (*ended)(void *owner); /* called last, and never from within http_inject */
    void *owner;
};

struct http_request {
    struct http *http;
    const struct http_protocol *protocol; /* NULL until the head has arrived */
    void *context;                        /* the pointer that was registered with the protocol */
    void *state;                          /* the protocol's state for this request */
    void *forwarding;                     /* the state of the module that is forwarding it */
    struct http_injection *injection;     /* NULL for a request from a socket */
    struct http_thread *thread;           /* the thread that runs the current callback */
    struct stopwatch stopwatch;           /* times the request, from its first callback onwards */
    bool lacks_tls;                       /* true if the port uses TLS, but the client does not */
    bool is_local_only;                   /* that of the listener, and false with TLS */
    const char *allowed_hosts;            /* those of the listener; NULL allows any */
    const char *denial;                   /* why the protocol denied access, or NULL; static */
    struct request_head head;
    struct request_body body;
    struct request_response response;
    /* The request's reservation in the memory budget (memory.h), released when the request ends. */
    struct memory_claim claim;
    /* This field is aligned to avoid a data race. A compiler may read several adjacent flags with
     * one wide load, and such a load must not include fields that another thread writes. */
    alignas(8) struct request_shared shared;

    /* Fields that are private to src/front. */
    struct client *client;
    /* The received input. It holds the head until the head is complete, and afterwards the bytes
     * that follow the head. */
    struct bytes input;
    const struct http_deferral *deferral; /* NULL unless the request is deferred */
    http_callback *worker_callback;       /* the callback that a worker must run, or NULL */
    enum request_standing standing;       /* set together with `worker_callback` */
    /* The worker's connection to the event loop; NULL outside a worker. */
    struct mg_connection *worker;
    bool is_gathering; /* true while a deferred request is waiting for its body */
    bool is_open;      /* true between the calls of `serve` and `ended` */
    struct http_request *next_spare;
};

/* ---- in any callback ---- */

/* Returns the NUL-terminated value of a header, or NULL if the client did not send the header. */
const char *http_request_header(const struct http_request *r, enum http_header header);
bool http_request_reads(const struct http_request *r); /* true for GET and HEAD */
/* These return the client's IP:PORT, and its IP alone. The strings are valid as long as the
 * request. */
const char *http_request_address(const struct http_request *r);
const char *http_request_ip(const struct http_request *r);
bool http_request_is_local(const struct http_request *r); /* true for a client on this machine */
/* Returns the client's certificate, even an invalid one, or NULL if the client presented none. The
 * result lives as long as the request. */
const struct certificate *http_request_certificate(const struct http_request *r);
bool http_request_is_in_worker(const struct http_request *r);

/* ---- in the event loop ---- */

/* Appends the request, whose body is whole, without its credentials and connection headers. */
void http_request_encode(const struct http_request *r, struct bytes *out);
/* Takes over such an encoded request, and serves it as if `ip` had sent it to `listener`. */
void http_inject(struct http *h, const struct listener *listener, const char *ip, struct bytes *encoded,
                 struct http_injection *injection);

/* Attributes the connection to a user, or to its address if `user` is empty (tenants.h). */
void http_request_set_user(struct http_request *r, const char *user);
/* False after the client has disconnected. */
bool http_request_has_client(const struct http_request *r);
/* Returns the number of bytes received for the request so far, including the head. */
uint64_t http_request_received_bytes(const struct http_request *r);
/* Returns the time until which a slow client is assumed to be reading output that has already
 * reached its own socket buffer. Until then, a lack of progress does not mean that the client has
 * stalled. The estimate is updated four times per second. */
uint64_t http_request_reading_until_ms(const struct http_request *r);

/* Ends the current callback, and runs `callback` in a worker when it is the request's turn. If
 * descriptors run out before that, the protocol's `refuse_busy` runs instead. */
void http_request_to_worker(struct http_request *r, enum request_standing standing, http_callback *callback);

/* Ends the current callback. The request waits until http_request_resume is called, or until
 * `advance` reports that the response is complete. */
void http_request_defer(struct http_request *r, const struct http_deferral *deferral);
/* Runs the next callback of a deferred request. The request may be freed when this returns. */
void http_request_resume(struct http_request *r, http_callback *callback);
/* Restarts the client's timeouts. Call it after the server has kept the client waiting, so that the
 * delay does not count against the client. */
void http_request_restart_timeouts(struct http_request *r);
/* Schedules a call of `advance` before the event loop's next wait. */
void http_request_wake(struct http_request *r);
/* Returns whether the client has closed its side of the connection. Such a client may still be
 * reading, or may have disconnected. The server finds out only by sending output, which causes a
 * TCP reset in the second case. */
bool http_request_is_half_closed(const struct http_request *r);

#endif

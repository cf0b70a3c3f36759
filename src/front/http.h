/* http.h -- the HTTP server for clients: its ports, limits, start and stop.
 *
 * src/front knows connections, TLS, HTTP/1.1 and HTTP/2, but no path and no key. A protocol gives
 * it a table of callbacks for a port (request.h, http2.h), and keeps its own state behind a
 * pointer.
 *
 * One thread, the event loop (loop.h), owns the connections of all clients and runs the handlers
 * that never block. The others run in a fixed number of workers, the threads of civetweb.
 *
 * Order of use: http_new, http_listen, loop_add_part, http_start; http_stop, http_free. */
#ifndef FRONT_HTTP_H
#define FRONT_HTTP_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "base/notifier.h"
#include "front/limits.h"
#include "front/memory.h"
#include "net/tls.h"

#define HTTP_DATE_SIZE 32

/* The times after which a slow or silent client is cut off, and the memory for clients. */
struct http_limits {
    unsigned stall_ms;        /* without a byte in the middle of a request or answer */
    unsigned pressed_ms;      /* replaces stall_ms while workers, descriptors or memory are short */
    unsigned stream_stall_ms; /* replaces stall_ms for an answer without end */
    unsigned keep_alive_ms;   /* between two requests */
    unsigned body_ms;         /* for a whole request, plus 1 ms for each HTTP_BYTES_A_MS */
    unsigned leaderless_ms;   /* a stream that needs a leader lasts so long without one */
    unsigned linger_ms;       /* without a byte after the last answer; in all, body_ms */
    unsigned tick_ms;         /* how often the event loop checks all these */
    uint64_t memory_bytes;    /* the budget of memory.h; 0: no limit */
};
extern const struct http_limits http_limits_default;

struct http_options {
    unsigned workers; /* -threads */
    struct http_limits limits;
    struct tls_context *tls;   /* the server takes it over; NULL: plain HTTP */
    struct notifier *notifier; /* other threads wake the event loop with it */
};

/* A port, and the protocols that are spoken on it. Each `context` is handed to their callbacks. */
struct listener {
    uint16_t port;
    const char *option; /* that chooses the port, for the advice in errors */
    bool is_plain;      /* it has no TLS, even if the server has */
    /* The first one that claims a request gets it. */
    struct http_binding {
        const struct http_protocol *protocol;
        void *context;
    } http1[HTTP_PROTOCOLS_MAX];
    struct http2_binding {
        const struct http2_protocol *protocol; /* NULL: the port does not speak HTTP/2 */
        void *context;
    } http2;
    /* Set by http_listen. */
    int fd;
    bool speaks_tls;
};

/* The buffers of one thread that runs handlers. */
struct http_thread {
    void *state;               /* of the protocols, which set it before http_start */
    struct bytes out;          /* on the way to a client */
    struct bytes body;         /* of a request that a worker has received */
    int64_t date_s;            /* the second that `date` is for */
    char date[HTTP_DATE_SIZE]; /* "Sat, 21 Nov 2026 02:07:00 GMT" */
};

enum http_stage {
    HTTP_SERVING,
    HTTP_RETIRING, /* requests are answered, but each connection closes after its answer */
    HTTP_STOPPING  /* the protocols refuse new requests */
};

struct http {
    /* These do not change after http_start. */
    struct http_limits limits;
    struct listener listeners[HTTP_LISTENERS_MAX];
    unsigned listener_count;
    unsigned clients_max; /* connections at a time, by the limit of descriptors */
    bool speaks_tls;
    struct loop *loop;
    struct workers *workers;
    unsigned worker_count;
    struct http_thread *threads; /* first the event loop's, then one for each worker */

    /* Any thread may read these. */
    _Atomic enum http_stage stage;
    _Atomic uint64_t last_arrival_ms; /* of a request */
    _Atomic unsigned clients;         /* open connections */
    _Atomic unsigned in_flight;       /* requests that http_drain waits for */
    _Atomic unsigned busy_workers;
    _Atomic uint64_t cut; /* connections that were closed for being slow or idle */

    struct memory memory;

    pthread_mutex_t tls_lock; /* guards `tls` */
    struct tls_context *tls;
    _Atomic unsigned tls_generation; /* how often it was replaced */
};

/* How many connections the limit of descriptors allows. ERR_NO_RESOURCES: too few. */
int http_clients_max(unsigned workers, unsigned *out, struct why *why);

struct http *http_new(const struct http_options *o);
/* Opens a port on the address `bind` ("": on all). ERR_IN_USE and other errors, with *why. */
int http_listen(struct http *h, const char *bind, const struct listener *listener, struct why *why);
/* Starts the threads, which block all signals but those of their own faults. ERR_NO_RESOURCES. */
int http_start(struct http *h, struct why *why);

/* New connections use *c, which the server takes over. Those whose client has a certificate of a
 * CA that *c lacks are closed. Only if the server began with TLS; any thread. */
void http_set_tls(struct http *h, struct tls_context *c);
/* When the certificate ends, in seconds since 1970; 0: there is none. Any thread. */
int64_t http_tls_expiry(struct http *h);

/* Continues to answer, but closes each connection after its next answer. Returns when no request
 * has been in flight and none has arrived for quiet_ms, after timeout_ms at the latest. */
void http_retire(struct http *h, unsigned quiet_ms, unsigned timeout_ms);
/* Has new requests refused, and waits for those in flight, at most timeout_ms. */
void http_drain(struct http *h, unsigned timeout_ms);
/* Closes all connections and joins all threads, also after a start that failed. No callback of a
 * protocol is called after it. */
void http_stop(struct http *h);
void http_free(struct http *h); /* after http_stop */

#endif

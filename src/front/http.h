/* http.h -- the HTTP server for clients: its ports, limits, startup and shutdown.
 *
 * src/front handles connections, TLS, HTTP/1.1 and HTTP/2, but knows nothing of paths or keys. A
 * "protocol" is an API that the server serves, such as the HTTP API or gRPC. It registers a table
 * of callbacks for a port (request.h, http2.h), together with a pointer to its own state.
 *
 * One thread, the event loop (loop.h), owns all client connections and runs the handlers that never
 * block. Other handlers run in a fixed number of workers, which are threads of the HTTP library
 * civetweb.
 *
 * Order of use: http_new, http_listen, loop_add_part, http_start; http_stop, http_free. */
#ifndef FRONT_HTTP_H
#define FRONT_HTTP_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdint.h>

#include "base/address.h"
#include "base/bytes.h"
#include "base/err.h"
#include "base/notifier.h"
#include "front/limits.h"
#include "front/memory.h"
#include "net/tls.h"

#define HTTP_DATE_SIZE 32

/* The timeouts after which a slow or silent client is disconnected, and the memory limit for
 * clients. */
struct http_limits {
    unsigned stall_ms;        /* longest pause in the middle of a request or response */
    unsigned pressed_ms;      /* replaces stall_ms when workers, descriptors or memory run low */
    unsigned stream_stall_ms; /* replaces stall_ms for an open-ended response */
    unsigned keep_alive_ms;   /* longest pause between two requests */
    /* Maximum time for receiving a whole request. Every HTTP_BYTES_A_MS bytes received extend this
     * time by 1 ms. */
    unsigned body_ms;
    /* Maximum time for which an open-ended request that needs a leader, such as a watch, stays open
     * while the cluster has no leader. */
    unsigned leaderless_ms;
    /* After a connection's last response, the server discards further input until the client pauses
     * for this long, or for body_ms in total. It then closes the connection. */
    unsigned linger_ms;
    unsigned tick_ms; /* the interval at which the event loop checks the timeouts */
    /* Maximum memory for all large requests and responses together (memory.h); 0 means no limit. */
    uint64_t memory_bytes;
};
extern const struct http_limits http_limits_default;

struct http_options {
    unsigned workers; /* the number of worker threads (-threads) */
    struct http_limits limits;
    struct tls_context *tls;   /* the server takes ownership; NULL disables TLS */
    struct notifier *notifier; /* lets other threads wake the event loop */
};

/* A port and its protocols. Each `context` is passed to the callbacks of its protocol. */
struct listener {
    uint16_t port;
    const char *option; /* the option that sets the port, for error messages */
    bool is_plain;      /* true if the port has no TLS, even if the server has a TLS context */
    bool admits_plain;  /* true if a port with TLS also serves clients without it */
    bool is_local_only; /* true if browsers without TLS must use a local host name */
    /* The values of the Host header that a request without TLS may have, separated by commas and
     * without ports. NULL allows any. */
    const char *allowed_hosts;
    /* The HTTP/1.1 protocols. A request goes to the first one that handles its path. */
    struct http_binding {
        const struct http_protocol *protocol;
        void *context;
    } http1[HTTP_PROTOCOLS_MAX];
    struct http2_binding {
        const struct http2_protocol *protocol; /* NULL if the port does not serve HTTP/2 */
        void *context;
    } http2;
    /* http_listen sets these fields. */
    int fd;
    bool speaks_tls;
};

/* The buffers of one thread that runs handlers. */
struct http_thread {
    /* Data that the protocols keep for this thread; set before http_start. */
    void *state;
    struct bytes out;          /* output that is being prepared for a client */
    struct bytes body;         /* the request body that a worker has received */
    int64_t date_s;            /* the time that `date` shows, in seconds since 1970 */
    char date[HTTP_DATE_SIZE]; /* the cached Date header: "Sat, 21 Nov 2026 02:07:00 GMT" */
};

enum http_stage {
    HTTP_SERVING,
    HTTP_RETIRING, /* requests are served, but each connection closes after its response */
    HTTP_CLOSING,  /* in addition, the ports refuse connections, and idle connections are ended */
    HTTP_STOPPING  /* the protocols reject new requests */
};

/* Describes the user or address with the most connections, while the limit is nearly reached. */
struct crowding {
    unsigned connections; /* of all clients; 0: the limit is not near, and the rest is empty */
    unsigned of_tenant;   /* the connections of the user, or of the address if `user` is empty */
    unsigned of_ip;       /* those of them that come from `ip` */
    unsigned waiting;     /* those of them on which a request waits */
    char user[CERTIFICATE_NAME_SIZE];
    char ip[ADDRESS_IP_MAX];
};

struct http {
    /* These fields do not change after http_start. */
    struct http_limits limits;
    struct listener listeners[HTTP_LISTENERS_MAX];
    unsigned listener_count;
    unsigned clients_max; /* the connection limit, derived from the descriptor limit */
    bool speaks_tls;
    struct loop *loop;
    struct workers *workers;
    unsigned worker_count;
    struct http_thread *threads; /* the event loop's buffers, followed by each worker's */

    /* Any thread may read these fields. */
    _Atomic enum http_stage stage;
    _Atomic uint64_t last_arrival_ms; /* when the last request arrived */
    _Atomic unsigned clients;         /* open connections, without forwarded requests */
    _Atomic unsigned in_flight;       /* unfinished requests, which a shutdown waits for */
    _Atomic unsigned busy_workers;
    atomic_bool has_closed; /* set in HTTP_CLOSING, once no client is left to wait for */
    /* Number of connections that were closed because the client was slow or idle. */
    _Atomic uint64_t cut;
    /* Number of connections that the largest holder has lost at the connection limit. */
    _Atomic uint64_t shed;

    pthread_mutex_t crowding_lock; /* guards `crowding`, which only the event loop changes */
    struct crowding crowding;

    struct memory memory;

    pthread_mutex_t tls_lock; /* guards `tls` */
    struct tls_context *tls;
    _Atomic unsigned tls_generation; /* the number of times that `tls` has been replaced */
};

/* Sets *out to the number of connections that the descriptor limit allows. Returns ERR_NO_RESOURCES
 * if that is too few. */
enum err http_clients_max(unsigned workers, unsigned *out, struct why *why);

struct http *http_new(const struct http_options *o);
/* Opens a port on the address `bind`, or on all addresses for "". On failure, sets *why and returns
 * ERR_IN_USE or another error. */
enum err http_listen(struct http *h, const char *bind, const struct listener *listener, struct why *why);
/* Starts the threads, which block all signals except synchronous ones such as SIGSEGV. Returns
 * ERR_NO_RESOURCES on failure. */
enum err http_start(struct http *h, struct why *why);

/* Replaces the server's TLS context with `c`, and takes ownership of `c`. New connections use the
 * new context. An existing connection is closed if `c` does not trust the CA of its client
 * certificate. The server must have started with TLS. Any thread may call this function. */
void http_set_tls(struct http *h, struct tls_context *c);
/* Reloads the revocation lists (tls_context_reload_revocations), and disconnects the clients whose
 * certificates are revoked. Only the thread that calls http_set_tls may call this function. */
enum err http_reload_revocations(struct http *h, struct why *why);
/* Returns when the server's certificate expires, in seconds since 1970, or 0 if there is none. Any
 * thread may call this function. */
int64_t http_tls_expiry(struct http *h);

struct crowding http_crowding(struct http *h); /* any thread may call it */

/* A connection with a long poll, a watch, or a request that waits for a worker. */
struct waiting_client {
    const char *user; /* empty if there is none */
    const char *ip;
};
typedef void waiting_visitor(void *context, const struct waiting_client *client);
/* Calls `visit` for each such connection. Only the event loop may call this function. */
void http_visit_waiting(struct http *h, waiting_visitor *visit, void *context);

/* Continues to serve requests, but closes each connection after its next response. Blocks until the
 * server is quiet, but at most for timeout_ms. The server is quiet if no request is in flight, and
 * none has arrived for quiet_ms. */
void http_retire(struct http *h, unsigned quiet_ms, unsigned timeout_ms);
/* Refuses new connections, and waits up to timeout_ms for the open ones to end. Their requests are
 * still served. It does not wait for a request that only waits, such as a long poll. */
void http_close(struct http *h, unsigned timeout_ms);
/* Makes the protocols reject new requests, and waits up to timeout_ms for those in flight. */
void http_drain(struct http *h, unsigned timeout_ms);
/* Closes all connections and joins all threads, even after a failed start. No protocol callback is
 * called afterwards. */
void http_stop(struct http *h);
void http_free(struct http *h); /* call after http_stop */

#endif

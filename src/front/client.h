/* client.h -- private to src/front: a client's connection and its states.
 *
 *     RECEIVING --> HANDLING --> RESPONDED --> RECEIVING     the next request
 *         |          |  ^  |      ^  |  |
 *         |          v  |  |      |  |  +---> STREAMING <--> LENT
 *         |       DEFERRED v      |  v            |
 *         |     QUEUED --> RELAYING LINGERING <---+
 *         +--> HTTP2 ------------------^
 *
 * A request's handler is a chain of callbacks (request.h). A "worker" is a thread in which a
 * callback may block. A "pusher" is a thread that sends the output of open-ended responses, such as
 * watches (stream.h).
 *
 * A client can be closed in any state but HANDLING and LENT. Only the event loop's thread calls
 * these functions, except for client_send_output. */
#ifndef FRONT_CLIENT_H
#define FRONT_CLIENT_H

#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

#include "base/bytes.h"
#include "base/chunks.h"
#include "front/http.h"
#include "front/loop.h"
#include "front/request.h"
#include "front/tenants.h"
#include "net/socket.h"

enum client_state {
    CLIENT_RECEIVING, /* a request is arriving, or the connection is idle (http1_input.c) */
    CLIENT_HANDLING,  /* the event loop is running a callback of the request (request.c) */
    CLIENT_DEFERRED,  /* the request waits for an operation that its handler has started */
    CLIENT_QUEUED,    /* the request is waiting for a free worker (relay.c) */
    CLIENT_RELAYING,  /* a worker is handling the request */
    CLIENT_RESPONDED, /* the response is complete, and is being sent */
    CLIENT_STREAMING, /* the response is open-ended, and the request is freed (stream.c) */
    CLIENT_LENT,      /* like STREAMING, but a pusher is using the socket and output */
    CLIENT_HTTP2,     /* the connection carries concurrent requests (http2.c) */
    CLIENT_LINGERING, /* the last response has been sent; further input is discarded */
    CLIENT_CLOSED,    /* the socket is closed, but a worker may still hold the request */
    CLIENT_FREED      /* the client's memory will be freed after this loop iteration */
};

struct client_socket {
    int fd; /* -1 if closed, or if the request is injected */
    struct http_injection *injection;
    struct tls *tls;     /* NULL if the client does not use TLS, or has sent nothing yet */
    bool may_read;       /* true if input may be waiting; if false, wait for an epoll event */
    bool has_received;   /* true after the first byte of a request, which follows any handshake */
    bool is_half_closed; /* true if the client has closed its side of the connection */
    bool is_exhausted;   /* true if the client is half-closed and all its input was received */
    struct bytes output; /* the buffered output; its first `sent` bytes have been sent */
    size_t sent;
    uint64_t progress_ms;   /* when a byte was last transferred in either direction */
    uint64_t written_bytes; /* total bytes written to the socket */
    /* How many of written_bytes the client's TCP had acknowledged at the last timeout check. */
    uint64_t delivered_bytes;
    /* The estimated time by which a slow client will have read the acknowledged bytes from its own
     * socket buffer. */
    uint64_t reading_until_ms;
};

/* Tracks how much of the current HTTP/1.1 request has arrived. */
struct arrival {
    enum { ARRIVAL_NOTHING, ARRIVAL_HEAD, ARRIVAL_BODY } awaits;
    uint64_t began_ms;
    uint64_t bytes;  /* bytes received for this request */
    size_t searched; /* input bytes already searched for the end of the headers */
    size_t gathered; /* input bytes that hold the part of the body received so far */
    struct chunks chunks;
};

struct client {
    struct loop *loop;
    const struct listener *listener;
    enum client_state state;
    struct client_socket socket;
    struct arrival arrival;
    struct http_request *request; /* NULL if the connection is idle, or is not HTTP/1.1 */
    struct relay *relay;          /* the connection to the request's worker (relay.h), or NULL */
    struct stream *stream;        /* the open-ended response, in CLIENT_STREAMING and CLIENT_LENT */
    struct http2 *http2;          /* the HTTP/2 session, in CLIENT_HTTP2 */
    /* When the server began to wait for the client: for a request, for a body that it has asked
     * for, or for the end of the input. */
    uint64_t awaited_ms;
    unsigned linger_pause_ms; /* in CLIENT_LINGERING, close after this long without input */

    struct event_source source;
    struct garbage garbage;
    TAILQ_ENTRY(client) link;      /* link in the list of all clients */
    struct tenant *tenant;         /* NULL once the client is closed */
    TAILQ_ENTRY(client) of_tenant; /* link in tenant->clients */
    struct tenant *queued_for;     /* the tenant whose worker the request awaits or has */
    TAILQ_ENTRY(client) queued;    /* link in queued_for->queue, in CLIENT_QUEUED */
    LIST_ENTRY(client) woken;      /* link in clients.woken, while `is_woken` is true */
    bool is_woken;
    bool is_dismissed;       /* its descriptor is needed, so it is to disconnect (shedding.h) */
    struct socket_peer peer; /* the client's address; never changes, so workers may read it */
    /* The client's certificate, or NULL if it presented none. The field is set before the first
     * request and never changes afterwards, so workers may read it. */
    struct certificate *certificate;
    /* The version of the server's TLS settings (http.tls_generation) against which the
     * certificate's CA was last checked. */
    unsigned tls_generation;
};

/* The event loop's state for all clients. */
struct clients {
    /* All clients, ordered by the time of their last response, oldest first. */
    TAILQ_HEAD(client_list, client) all;
    /* The clients that client_wake has scheduled for a call of client_advance. */
    LIST_HEAD(woken_list, client) woken;
    struct tenants tenants;
    uint64_t crowded_ticks;      /* consecutive ticks at which the connection limit was near */
    uint64_t buffered_bytes;     /* the total buffered output of all clients */
    struct http_request *spares; /* unused request structs, which idle connections share */
    unsigned spare_count;
    uint8_t scratch[65536]; /* a receive buffer that all clients share; holds input only briefly */
};

/* ---- client.c: opening, advancing and closing ---- */

struct clients *clients_new(void);
void clients_close_all(struct clients *all);
void clients_free(struct clients *all);
/* Returns whether each client, if there is any, is waiting in a long poll. */
bool clients_only_wait(const struct clients *all);

void client_open(struct loop *l, const struct listener *listener, int fd);
/* Reads requests, runs their handlers and sends responses, until the connection has to wait. */
void client_advance(struct client *c);
/* Schedules a call of client_advance just before the event loop next waits for events. The delay
 * lets many responses share one system call. */
void client_wake(struct client *c);
void clients_advance_woken(struct clients *all);
/* Closes the connection immediately, and cancels whatever it was waiting for. */
void client_close(struct client *c);

/* ---- client_socket.c: input and output ---- */

/* Updates c->socket from the events that epoll has reported for it. */
void client_record_events(struct client *c, uint32_t events);
/* Returns whether the client's certificate was valid at the handshake, but has since expired or its
 * CA is no longer trusted. If so, it logs the reason, and the caller must close the connection.
 * Closing ends all requests and watches that the certificate authorized. */
bool client_certificate_has_lapsed(struct client *c);
/* Receives input. Returns the number of bytes, 0 if none are available now, or ERR_CLOSED. */
int client_receive(struct client *c, void *data, size_t size);
/* Sends as much as the kernel accepts, and buffers the rest as output. */
void client_write(struct client *c, struct view data);
void client_queue(struct client *c, struct view data); /* buffers the data without sending */
/* Both send the buffered output, and return whether all of it has been sent. client_flush then also
 * frees the output buffer, which only the event loop may do. A pusher calls client_send_output. */
bool client_send_output(struct client *c, uint64_t now_ms);
bool client_flush(struct client *c);
void client_close_socket(struct client *c);

/* ---- client_timeouts.c ---- */

/* Checks the timeouts of all clients, and disconnects those that are too slow or idle. */
void clients_tick(struct clients *all);
/* Returns whether the client has no request, and has been silent for `silent_ms`, so that it may be
 * closed to free its descriptor. */
bool client_is_dispensable(const struct client *c, unsigned silent_ms);
/* Returns whether the server has been waiting for input for `grace_ms`, in which the client has
 * sent nothing or only a trickle. No request of such a client is running. */
bool client_keeps_waiting(const struct client *c, unsigned grace_ms);

#endif

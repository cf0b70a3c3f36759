/* client.h -- private to src/front: a client's connection and its states.
 *
 *     RECEIVING --> HANDLING --> ANSWERED --> RECEIVING      the next request
 *         |          |  ^  |      ^  |  |
 *         |          v  |  |      |  |  +---> STREAMING <--> LENT
 *         |       DEFERRED v      |  v            |
 *         |     QUEUED --> RELAYING LINGERING <---+
 *         +--> HTTP2 ------------------^
 *
 * A client can be closed in any state but HANDLING and LENT. Only the event loop's thread calls
 * these functions, except for client_send_output. */
#ifndef FRONT_CLIENT_H
#define FRONT_CLIENT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

#include "base/bytes.h"
#include "base/chunks.h"
#include "front/http.h"
#include "front/loop.h"
#include "front/request.h"
#include "net/socket.h"

enum client_state {
    CLIENT_RECEIVING, /* a request is arriving, or the connection is idle (http1_input.c) */
    CLIENT_HANDLING,  /* the event loop is running a step of the request (request.c) */
    CLIENT_DEFERRED,  /* the request is waiting for an event of its protocol */
    CLIENT_QUEUED,    /* the request is waiting for a free worker (relay.c) */
    CLIENT_RELAYING,  /* a worker is handling the request */
    CLIENT_RESPONDED, /* the response is complete, and is being sent */
    CLIENT_STREAMING, /* the response is open-ended, and the request is freed (stream.c) */
    CLIENT_LENT,      /* like STREAMING, but a pusher may use the socket and the output */
    CLIENT_HTTP2,     /* the connection carries concurrent requests (http2.c) */
    CLIENT_LINGERING, /* the last response has been sent; further input is discarded */
    CLIENT_CLOSED,    /* the socket is closed, but a worker may still hold the request */
    CLIENT_FREED      /* the client's memory will be freed at the end of the turn */
};

struct client_socket {
    int fd;              /* -1 if closed */
    struct tls *tls;     /* NULL if the client does not use TLS, or has sent nothing yet */
    bool may_read;       /* input may be available; if false, an event will announce it */
    bool is_half_closed; /* the client has closed its side of the connection */
    bool is_exhausted;   /* half-closed, and all the client's input has been received */
    struct bytes output; /* the kernel has taken the first `sent` bytes of this buffer */
    size_t sent;
    uint64_t progress_ms;      /* when a byte was last transferred in either direction */
    uint64_t written_bytes;    /* the total that the kernel has taken */
    uint64_t delivered_bytes;  /* the part of written_bytes acknowledged as of the last tick */
    uint64_t reading_until_ms; /* until then, the client may be reading the delivered bytes */
};

/* Tracks how much of the current HTTP/1.1 request has arrived. */
struct arrival {
    enum { ARRIVAL_NOTHING, ARRIVAL_HEAD, ARRIVAL_BODY } awaits;
    uint64_t began_ms;
    uint64_t bytes;  /* bytes received for this request */
    size_t searched; /* input bytes that have been searched for the end of the head */
    size_t gathered; /* input bytes that hold the body gathered by the event loop */
    struct chunks chunks;
};

struct client {
    struct loop *loop;
    const struct listener *listener;
    enum client_state state;
    struct client_socket socket;
    struct arrival arrival;
    struct http_request *request; /* NULL if the connection is idle, or is not HTTP/1.1 */
    struct relay *relay;          /* the relay to the request's worker, or NULL */
    struct stream *stream;        /* set in CLIENT_STREAMING and CLIENT_LENT */
    struct http2 *http2;          /* set in CLIENT_HTTP2 */
    struct {
        uint64_t began_ms;
        unsigned pause_ms; /* the time without input after which lingering ends */
    } linger;

    struct event_source source;
    struct garbage garbage;
    TAILQ_ENTRY(client) link;    /* in clients.all */
    STAILQ_ENTRY(client) queued; /* in the queue for workers, while QUEUED */
    LIST_ENTRY(client) woken;    /* in clients.woken, while `is_woken` */
    bool is_woken;
    struct socket_peer peer; /* never changes, so workers may read it */
    /* The client's certificate, or NULL if it presented none. The field is set before the first
     * request and never changes afterwards, so workers may read it. */
    struct certificate *certificate;
    unsigned tls_generation; /* http.tls_generation when the certificate's CA was last checked */
};

/* The event loop's state for all clients. */
struct clients {
    TAILQ_HEAD(client_list, client) all; /* ordered by their last response, oldest first */
    LIST_HEAD(woken_list, client) woken;
    uint64_t buffered_bytes;     /* the total buffered output of all clients */
    struct http_request *spares; /* unused request structs, which idle connections share */
    unsigned spare_count;
    uint8_t scratch[65536]; /* a scratch buffer for input that is passed on immediately */
};

/* ---- client.c: opening, advancing and closing ---- */

struct clients *clients_new(void);
void clients_close_all(struct clients *all);
void clients_free(struct clients *all);

void client_open(struct loop *l, const struct listener *listener, int fd);
/* Advances the connection as far as its input and output allow. */
void client_advance(struct client *c);
/* Schedules client_advance for before the event loop's next wait, so that many responses can share
 * one send. */
void client_wake(struct client *c);
void clients_advance_woken(struct clients *all);
/* Closes the connection immediately, and cancels whatever it was waiting for. */
void client_close(struct client *c);

/* ---- client_socket.c: input and output ---- */

/* Records the events that epoll has reported. */
void client_record_events(struct client *c, uint32_t events);
/* Returns whether the client's certificate was valid, but has since expired or lost its CA. If so,
 * it logs the lapse, and the caller closes the connection, which ends everything that the
 * certificate authorized. */
bool client_certificate_has_lapsed(struct client *c);
/* Receives input. Returns the number of bytes, 0 if none are available now, or ERR_CLOSED. */
int client_receive(struct client *c, void *data, size_t size);
/* Sends as much as the kernel accepts, and buffers the rest as output. */
void client_write(struct client *c, struct view data);
void client_queue(struct client *c, struct view data); /* buffers the data without sending */
/* Both send the buffered output, and return whether all of it has been sent. client_send_output is
 * for pushers, and leaves freeing the output to client_flush. */
bool client_send_output(struct client *c, uint64_t now_ms);
bool client_flush(struct client *c);
void client_close_socket(struct client *c);

/* ---- client_timeouts.c ---- */

void clients_tick(struct clients *all);
/* Returns whether the client has no request, and has been silent long enough that it may be closed
 * to free its descriptor. */
bool client_is_dispensable(const struct client *c);

#endif

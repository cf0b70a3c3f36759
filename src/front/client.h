/* client.h -- private to src/front: the connection of a client, and the states that it goes
 * through.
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
    CLIENT_HANDLING,  /* the event loop runs a step of the request (request.c) */
    CLIENT_DEFERRED,  /* the request waits for its protocol */
    CLIENT_QUEUED,    /* it waits for a free worker (relay.c) */
    CLIENT_RELAYING,  /* a worker has it */
    CLIENT_ANSWERED,  /* the answer is made, and is being sent */
    CLIENT_STREAMING, /* the answer goes on without end; the request is freed (stream.c) */
    CLIENT_LENT,      /* the same, and a pusher may use the socket and the output */
    CLIENT_HTTP2,     /* many requests at a time (http2.c) */
    CLIENT_LINGERING, /* the last answer is sent; more input is discarded */
    CLIENT_CLOSED,    /* the socket is closed, but a worker may still have the request */
    CLIENT_FREED      /* its memory is freed at the end of the turn */
};

struct client_socket {
    int fd;              /* -1: closed */
    struct tls *tls;     /* NULL: the client speaks plain HTTP, or has sent nothing yet */
    bool may_read;       /* there may be input; if not, an event will announce it */
    bool is_half_closed; /* the client has closed its side ... */
    bool is_exhausted;   /* ... and all that it sent has been received */
    struct bytes output; /* the kernel has taken `sent` bytes of it */
    size_t sent;
    uint64_t progress_ms;      /* when the last byte went in either direction */
    uint64_t written_bytes;    /* all that the kernel has taken ... */
    uint64_t delivered_bytes;  /* ... and the part that was acknowledged at the last tick */
    uint64_t reading_until_ms; /* until then, the client may be reading the delivered bytes */
};

/* How far the present request of HTTP/1.1 has arrived. */
struct arrival {
    enum { ARRIVAL_NOTHING, ARRIVAL_HEAD, ARRIVAL_BODY } awaits;
    uint64_t began_ms;
    uint64_t bytes;  /* received for this request */
    size_t searched; /* of the input, for the end of the head */
    size_t gathered; /* of the input: the body, as the first step has got it */
    struct chunks chunks;
};

struct client {
    struct loop *loop;
    const struct listener *listener;
    enum client_state state;
    struct client_socket socket;
    struct arrival arrival;
    struct http_request *request; /* NULL while it is idle, and without HTTP/1.1 */
    struct relay *relay;          /* to the worker that has the request; NULL: none has */
    struct stream *stream;        /* while STREAMING or LENT */
    struct http2 *http2;          /* while HTTP2 */
    struct {
        uint64_t began_ms;
        unsigned pause_ms; /* without input, after which it ends */
    } linger;

    struct event_source source;
    struct garbage garbage;
    TAILQ_ENTRY(client) link;    /* in clients.all */
    STAILQ_ENTRY(client) queued; /* in the queue for workers, while QUEUED */
    LIST_ENTRY(client) woken;    /* in clients.woken, while `is_woken` */
    bool is_woken;
    struct socket_peer peer; /* never changes, so workers may read it */
    /* Set before the first request, and then kept as `peer` is. NULL: the client has shown none. */
    struct certificate *certificate;
    unsigned tls_generation; /* of the CAs that were last seen to vouch for it */
};

/* The event loop's state for all of them. */
struct clients {
    TAILQ_HEAD(client_list, client) all; /* the one whose last answer is oldest comes first */
    LIST_HEAD(woken_list, client) woken;
    uint64_t buffered_bytes;     /* of all their output */
    struct http_request *spares; /* idle connections have no request: thousands share a few */
    unsigned spare_count;
    uint8_t room[65536]; /* for input that is passed on at once */
};

/* ---- client.c: beginning, course and end ---- */

struct clients *clients_new(void);
void clients_close_all(struct clients *all);
void clients_free(struct clients *all);

void client_open(struct loop *l, const struct listener *listener, int fd);
/* Goes on as far as input and output allow. */
void client_advance(struct client *c);
/* The same, before the event loop waits again. So many answers can share one send. */
void client_wake(struct client *c);
void clients_advance_woken(struct clients *all);
/* Closes the connection at once, and ends whatever it was waiting for. */
void client_close(struct client *c);

/* ---- client_socket.c: bytes in and out ---- */

/* Notes what epoll has reported. */
void client_note_events(struct client *c, uint32_t events);
/* Whether its certificate was valid, but has expired or lost its CA since. That is logged,
 * and the caller closes the connection, which ends all that the certificate has been let in for. */
bool client_certificate_has_lapsed(struct client *c);
/* Returns the number of bytes; 0: none at present; ERR_CLOSED. */
int client_receive(struct client *c, void *data, size_t size);
/* Sends as much as the kernel takes, and keeps the rest as output. */
void client_write(struct client *c, struct view data);
void client_queue(struct client *c, struct view data); /* keeps all of it */
/* Both return whether all output is sent. The first is for a pusher, and leaves it to the second to
 * free the output. */
bool client_send_output(struct client *c, uint64_t now_ms);
bool client_flush(struct client *c);
void client_close_socket(struct client *c);

/* ---- client_timeouts.c ---- */

void clients_tick(struct clients *all);
/* Whether it has no request, and has been silent for long enough to give its descriptor up. */
bool client_is_dispensable(const struct client *c);

#endif

/* loop.h -- private to src/front: the event loop, which owns the connections of all clients.
 *
 * One thread runs all functions here but client_send. A request whose handler may wait is passed to
 * a worker thread (relay.c): the loop sends it the body and passes its answer on. */
#ifndef FRONT_LOOP_H
#define FRONT_LOOP_H

#include <sys/queue.h>

#include "base/chunks.h"
#include "base/notifier.h"
#include "front/exchange.h"
#include "front/pool.h"

#define CALLS_MAX 256 /* begun together */

/* A descriptor in the epoll set, edge-triggered. The first member of what it belongs to. */
struct watched {
    void (*ready)(struct loop *l, struct watched *w, uint32_t events);
    struct watched *next; /* of those to be freed */
};

/* A call of the service that the event loop has under way. */
struct call {
    LIST_ENTRY(call) link; /* in loop.calling or loop.changes */
    struct service_call *service;
    void (*ended)(struct loop *l, struct call *call); /* with the result in l->self */
    struct bytes *value;
    void *owner;
};

LIST_HEAD(rpc_list, rpc);

enum client_state {
    CLIENT_RECEIVING, /* a request, or idle */
    CLIENT_RUNNING,   /* the handler has not answered yet */
    CLIENT_ANSWERED,  /* the answer is being sent */
    CLIENT_WATCHING,  /* the answer goes on with changes; there is no exchange any more */
    CLIENT_PUSHING,   /* the same; a thread of loop.pushers may use socket and output */
    CLIENT_HTTP2,     /* many calls of gRPC; there is no exchange */
    CLIENT_LINGERING, /* the last answer was sent; what still comes is discarded */
    CLIENT_GONE       /* closed; it is freed when its worker has finished */
};

struct client {
    struct watched watched;
    TAILQ_ENTRY(client) link;     /* in loop.clients */
    STAILQ_ENTRY(client) waiting; /* in loop.waiting */
    LIST_ENTRY(client) woken;     /* in loop.woken, if `is_woken` */
    struct loop *loop;
    const struct listener *listener;
    int fd;
    struct tls *tls; /* NULL: the client speaks plain HTTP, or has sent nothing yet */
    enum client_state state;
    bool readable;       /* the socket may have input */
    bool half_closed;    /* the client has ended its side ... */
    bool ended;          /* ... and all that it sent has been received */
    bool begun;          /* head and x belong to a request */
    struct exchange *x;  /* the request that is being received or answered; NULL: idle */
    struct relay *relay; /* to the worker that answers; NULL: none */
    struct watcher *watcher;
    struct nghttp2_session *session;
    struct rpc_list rpcs; /* calls of etcd's API; in HTTP/1.1 at most one */
    bool is_woken, going_away;
    struct bytes output; /* not accepted by the socket yet: from `sent` on */
    size_t sent;
    size_t looked;        /* of the input: where the search for the head's end goes on */
    size_t taken;         /* of the input: belongs to the request's body */
    uint64_t received;    /* bytes of this request */
    uint64_t began_ms;    /* when its first byte came, or when the connection began to linger */
    uint64_t progress_ms; /* last byte in either direction */
    struct chunks chunks;
    char address[]; /* only with -users; workers may read it */
};

/* Connections that wait in the kernel's queue of a listener. */
struct acceptor {
    struct watched watched;
    const struct listener *from;
    bool pending;
};

struct loop {
    struct http *http;
    struct worker *self; /* buffers and counters of this thread */
    pthread_t thread;
    int epoll, timer;
    struct watched timer_watched;
    uint64_t timer_at; /* us: when it expires; UINT64_MAX: it is not set */
    struct notifier *notifier;
    atomic_bool stopping;
    struct acceptor acceptors[LISTENERS];
    bool full;                               /* no more connections are accepted until one ends */
    uint64_t now;                            /* ms */
    uint64_t tick_at;                        /* when to look for connections that take too long */
    uint64_t cold_until;                     /* workers read until then: the disk was waited for */
    bool has_read;                           /* in this turn */
    long faults;                             /* pages that this thread had to wait for */
    TAILQ_HEAD(client_list, client) clients; /* the one without a byte for the longest time first */
    struct watched *garbage;
    struct exchange *spares;
    unsigned spare_count;
    LIST_HEAD(woken_list, client) woken; /* have output; advanced once a turn */
    struct rpcs *rpcs;
    struct rpc_list served; /* calls without a client here */
    LIST_HEAD(call_list, call) calling;
    struct call_list changes;                  /* may be thousands: the tick looks at them */
    STAILQ_HEAD(waiting_list, client) waiting; /* for a worker */
    LIST_HEAD(relay_list, relay) relays;
    struct service_call *calls[CALLS_MAX]; /* not begun yet */
    unsigned call_count;
    uint64_t buffered; /* bytes of answers in memory */
    uint64_t due;      /* us: when to look at the calls, whatever happens */
    struct feed feed;
    struct pool pushers, offloaders; /* for watch.c; for rpc_offload */
    unsigned fed;                    /* the notifier's count when the feed was last up to date */
    uint64_t followed_at;            /* when this member last had a leader, or no watches */
    uint8_t room[65536];
};

/* ---- loop.c ---- */

void loop_start(struct http *h, struct why *why); /* sets h->loop; NULL: it failed */
void loop_stop(struct loop *l);                   /* ends all connections; joins the thread */
void loop_free(struct loop *l);                   /* after the workers have ended; NULL is fine */
/* Another call reports the present state anew. */
bool loop_watch(struct loop *l, int fd, struct watched *w);
/* close alone leaves it in the epoll set while it has another reference: of a child process, or of
 * a reader of /proc. */
void loop_close(struct loop *l, int fd);
/* Other events of this turn may still name it. */
void loop_free_later(struct loop *l, struct watched *w);

/* ---- call.c: exchange_get and exchange_write, which do not wait here ---- */

struct call *call_new(void *owner, void (*ended)(struct loop *l, struct call *call), struct bytes *value);
void call_free(struct call *call);
void call_begin(struct loop *l, struct call *call, struct call_list *list);
void call_abandon(struct loop *l, struct call *call);
void exchange_call_ended(struct loop *l, struct call *call);
void calls_begin(struct loop *l);  /* those that were added in this turn, together */
void calls_answer(struct loop *l); /* those that have ended */
void calls_tick(struct loop *l);   /* looks at those that wait for a change */

/* ---- client.c ---- */

void client_accept(struct loop *l, const struct listener *from, int fd);
void client_free_spares(struct loop *l);
/* Closes the connection at once. */
void client_close(struct loop *l, struct client *c);
/* Goes on as far as input and output allow. */
void client_advance(struct loop *l, struct client *c);
void client_wake(struct loop *l, struct client *c); /* the same, before the loop waits again */
/* After a handler has returned: an answer, a call, or a request for a worker. */
void client_handled(struct loop *l, struct client *c);
void client_write(struct loop *l, struct client *c, const void *data, size_t size);
void client_queue(struct loop *l, struct client *c, const void *data, size_t size); /* for later */
/* True: all output is sent. In CLIENT_PUSHING any thread may call the first; the second also frees
 * the output. */
bool client_send(struct client *c, uint64_t now);
bool client_flush(struct loop *l, struct client *c);
/* Receives more: the number of bytes; 0: none at present; ERR_CLOSED. */
int client_receive(struct loop *l, struct client *c, void *data, size_t size);
void client_tick(struct loop *l, struct client *c); /* ends what takes too long */

/* ---- watch.c ---- */

void watch_begin(struct loop *l, struct client *c); /* for c->x, whose answer has been sent */
void watch_end(struct loop *l, struct client *c);
/* The socket has taken all output. False: that was the end of the stream. */
bool watch_resume(struct loop *l, struct watcher *w);
void watch_tick(struct loop *l, struct watcher *w);
/* Sends some changes. `notified`: the count of the notifier. */
void watches_serve(struct loop *l, unsigned notified, unsigned events);
bool watches_have_more(const struct loop *l, unsigned notified); /* that could be sent at once */

/* ---- etcd ---- */

struct rpcs *rpcs_new(void);                                 /* for free, after all are closed */
void forward_receive(struct loop *l);                        /* from other members */
bool rpcs_tick(struct loop *l, const struct rpc_list *list); /* false: their client stalls */
void rpcs_close(struct rpc_list *list);
void rpc_watch_serve(struct watch *in_feed);
void gateway_advance(struct loop *l, struct client *c);
/* False: the connection has ended. `input`: what has come so far. */
bool grpc_begin(struct client *c, struct view input);
bool grpc_advance(struct loop *l, struct client *c);
void grpc_go_away(struct loop *l, struct client *c);
void grpc_end(struct client *c); /* closes its calls, also in HTTP/1.1 */

/* Bytes of a request in protobuf: by default 1.5 MiB, as in etcd. */
static inline size_t rpc_request_max(const struct http *h)
{
    return (size_t)h->max_value_size + (512u << 10);
}

/* ---- relay.c ---- */

/* Has a worker answer c->x, as soon as one is free. */
void relay_begin(struct loop *l, struct client *c);
void relay_advance(struct loop *l, struct relay *r);
bool relay_awaits_client(const struct relay *r);     /* for more of the body */
void relay_end_all(struct loop *l);                  /* after the workers have ended */
void relay_give_up(struct loop *l, struct relay *r); /* that does not come in time */

/* ---- workers.c: the only file that knows civetweb ---- */

/* Connects to a worker, which then answers x. `request` gets what the connection must begin with.
 * -1: out of descriptors. */
int workers_connect(struct workers *p, struct exchange *x, struct bytes *request);
/* After the worker has closed the connection, or never got it. */
void workers_disconnect(struct workers *p, struct exchange *x);
struct workers *workers_start(struct http *h, struct why *why);
void workers_stop(struct workers *p); /* waits for handlers; NULL is fine */
/* For handlers in a worker: the next bytes of the body, 0 at its end; whether all was sent. */
size_t worker_read(struct exchange *x, void *data, size_t size);
bool worker_write(struct exchange *x, const void *data, size_t size);

#endif

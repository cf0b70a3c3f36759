/* accept_queue.h -- connections to the port for members that have not sent their greeting yet.
 *
 * A pending connection costs a descriptor, but no thread: any number of clients may connect and
 * send nothing, or half a greeting. Idle receivers take turns waiting here, one thread at a time,
 * and each leaves with the first connection whose greeting is complete. If there are too many, the
 * oldest is closed, because a member sends its greeting as soon as it is connected.
 *
 * With peer TLS (peer_tls.h) the handshake also takes place here, without blocking, and only
 * connections with a valid peer certificate leave the queue. */
#ifndef NET_ACCEPT_QUEUE_H
#define NET_ACCEPT_QUEUE_H

#include "net/secret.h"
#include "net/tls.h"

enum accept_queue_mode {
    ACCEPT_QUEUE_PLAIN,     /* members send a hello at once */
    ACCEPT_QUEUE_CHALLENGES /* a member with a secret asks for a nonce first */
};
struct accept_queue;
/* The caller keeps the listener. NULL: out of descriptors. */
struct accept_queue *accept_queue_new(int listener, enum accept_queue_mode mode);
void accept_queue_free(struct accept_queue *q); /* closes all pending connections; NULL is fine */

struct pending_connection {
    int fd;          /* from now on the caller's */
    struct tls *tls; /* likewise; NULL without peer TLS */
    uint64_t since_ms;
    struct socket_peer from;
    const char *rejection; /* a static string, or NULL */
    bool speaks_http;
    bool challenged; /* then the hello is authenticated with `nonces` */
    struct nonces nonces;
};
/* Waits for the next connection whose greeting, or first line of HTTP, has arrived; it is not read
 * from the socket. ERR_CLOSED: the listener was shut down. ERR_NO_RESOURCES: out of descriptors,
 * and no pending connection could be closed instead: wait a little.
 * ERR_PERMISSION: a connection failed peer TLS and was closed; only `from` and `rejection` are
 * valid. */
int accept_queue_next(struct accept_queue *q, struct pending_connection *out);
void accept_queue_close_connection(const struct pending_connection *c);

#endif

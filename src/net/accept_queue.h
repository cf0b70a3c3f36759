/* accept_queue.h -- holds the connections to the peer port that have not sent their greeting yet.
 * The greeting is the handshake's "hello" frame, in which a member identifies itself
 * (wire/frame.h).
 *
 * A pending connection costs a descriptor but no thread, so any number of clients may connect and
 * send nothing, or half a greeting. The receiver threads that have no connection take turns waiting
 * in accept_queue_next. Each takes the first connection whose greeting is complete. If too many
 * connections are pending, the oldest is closed. That connection is unlikely to come from a member,
 * because a member sends its greeting as soon as it connects.
 *
 * With peer TLS (peer_tls.h), the TLS handshake also takes place in this queue, without blocking,
 * and only connections with a valid peer certificate leave the queue. */
#ifndef NET_ACCEPT_QUEUE_H
#define NET_ACCEPT_QUEUE_H

#include "base/err.h"
#include "net/secret.h"
#include "net/tls.h"

enum accept_queue_mode {
    ACCEPT_QUEUE_PLAIN,     /* members send their hello immediately */
    ACCEPT_QUEUE_CHALLENGES /* with a cluster secret, nonces are exchanged before the hello */
};
struct accept_queue;
/* Creates a queue, or returns NULL if no descriptor is left. The caller still owns the listener. */
struct accept_queue *accept_queue_new(int listener, enum accept_queue_mode mode);
/* Also accepts connections from `listener`, which the caller still owns. A queue takes up to
 * OPTIONS_ENDPOINTS_MAX listeners in all. Returns false if the kernel lacks resources. */
bool accept_queue_add_listener(struct accept_queue *q, int listener);
/* Closes all pending connections and frees the queue. `q` may be NULL. */
void accept_queue_free(struct accept_queue *q);

struct pending_connection {
    int fd;          /* the caller takes ownership */
    struct tls *tls; /* the caller takes ownership; NULL without peer TLS */
    uint64_t since_ms;
    struct socket_peer from;
    const char *rejection; /* why peer TLS failed, as a static string; otherwise NULL */
    bool speaks_http;
    /* True if nonces were exchanged. The MAC that authenticates the hello then depends on `nonces`
     * (secret.h). */
    bool challenged;
    struct nonces nonces;
};
/* Waits for the next connection whose greeting, or first HTTP line, has arrived. The data is left
 * in the socket. Errors:
 * - ERR_CLOSED: a listener was shut down.
 * - ERR_NO_RESOURCES: no descriptor is left and no pending connection could be closed, so the
 *   caller should retry after a short wait.
 * - ERR_PERMISSION: a connection failed peer TLS and was closed. Only `from` and `rejection` are
 *   valid. */
enum err accept_queue_next(struct accept_queue *q, struct pending_connection *out);
void accept_queue_close_connection(const struct pending_connection *c);

#endif

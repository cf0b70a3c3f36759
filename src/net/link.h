/* link.h -- a connection between two members that carries frames (wire/frame.h).
 *
 * In the handshake, the connecting end sends a "hello" frame. The accepting end responds with a
 * "welcome" or a "refusal". The link's "secret" is the cluster secret (secret.h), which may consist
 * of several keys. Both ends add the handshake's round trips to its timeout, so that a timeout that
 * suits the voters does not exclude a distant learner.
 *
 * A link belongs to one thread, and other threads may call only link_interrupt. The simulator
 * replaces link.c and link_handshake.c with its own implementation (tests/sim), so that it can run
 * the real tasks. */
#ifndef NET_LINK_H
#define NET_LINK_H

#include "base/address.h"
#include "base/err.h"
#include "net/secret.h"
#include "net/socket.h"
#include "wire/frame.h"

struct link;
struct tls;

/* Creates a closed link, and never returns NULL. If no descriptor was available, link_open and
 * link_accept later return ERR_NO_RESOURCES. */
struct link *link_new(void);
void link_free(struct link *l);  /* also closes the link; `l` may be NULL */
void link_close(struct link *l); /* harmless if already closed; the link may be reopened */
bool link_is_open(const struct link *l);

/* Copies the secret for use in later connections. A new link has no secret. */
void link_set_secret(struct link *l, const struct secret *secret);
/* Sets a description of the member that this end expects to reach. If a server of another cluster
 * responds instead, link_open sends it the description. From the description, that server can
 * detect that its own address belongs to a member of this cluster. *e is not copied, and must
 * outlive the link. */
void link_set_expectation(struct link *l, const struct expectation *e);

/* Connects, sends the hello and waits for the welcome. Any error closes the link. On ERR_REFUSED,
 * *refusal gives the reason.
 *
 * If the link has a secret, the other end must prove that it has the secret too. Without that
 * proof, the only response that is accepted from it is the refusal REFUSAL_SECRET. After that
 * refusal, the next call of link_open tries the secret's next key, so the two ends need only one
 * key in common. With peer TLS, a certificate that either end rejects also yields
 * REFUSAL_SECRET. */
enum err link_open(struct link *l, const struct address *to, const struct hello *hello, int timeout_ms,
                   struct refusal *refusal);
/* Tries a handshake with each key of the secret, and closes the link again. Returns 0 if the other
 * end speaks the protocol and accepts the credentials, even if it refuses the hello. */
enum err link_probe(const struct secret *secret, const struct address *to, const struct hello *hello, int timeout_ms,
                    struct refusal *refusal);
/* Returns the welcome from the last successful link_open, or all zeros if there has been none. */
const struct welcome *link_welcomed(const struct link *l);
/* Returns zeros if the link is closed. */
struct round_trip link_round_trip(const struct link *l);
/* Returns the error that link_send would return before it sends a byte: ERR_CLOSED if the other end
 * has closed the link, or ERR_REFUSED with *refusal. Does not block. Any error closes the link. */
enum err link_check(struct link *l, struct refusal *refusal);
/* Sends one frame, whose payload is in `parts`. It may have at most LINK_PARTS_MAX parts and
 * FRAME_PAYLOAD_MAX bytes. The time limit is timeout_ms, plus 1 ms for each LINK_RATE_MIN bytes in
 * the frame or already queued in the socket. Returns ERR_REFUSED and sets *refusal if the other end
 * has sent a refusal in the meantime. Any error closes the link. */
enum err link_send(struct link *l, enum frame_type type, struct iovec *parts, int count, int timeout_ms,
                   struct refusal *refusal);
/* These functions split link_send into two calls. link_send_now does not block, and returns
 * LINK_UNSENT if the socket did not accept everything. The parts must then stay unchanged until
 * link_send_rest has sent the rest. */
#define LINK_UNSENT 1
int link_send_now(struct link *l, enum frame_type type, struct iovec *parts, int count, struct refusal *refusal);
enum err link_send_rest(struct link *l, int timeout_ms, struct refusal *refusal);

/* Takes ownership of an accepted descriptor, and reads the hello. `nonces` holds the random values
 * that the two ends have exchanged in order to prove that they have the secret (accept_queue.h), or
 * is NULL if none were exchanged. Returns ERR_PERMISSION if the two secrets have no key in common,
 * or only one end has a secret. In that case *hello is not set, and the other end has been
 * notified. */
enum err link_accept(struct link *l, int fd, const struct nonces *nonces, int timeout_ms, struct hello *hello);
/* Like link_accept, for a connection with peer TLS. Takes ownership of `tls`. Returns
 * ERR_PERMISSION and sets *why if the certificate does not name the host in the hello. */
enum err link_accept_tls(struct link *l, int fd, struct tls *tls, int timeout_ms, struct hello *hello, struct why *why);
enum err link_welcome(struct link *l, const struct welcome *w, int timeout_ms);
/* Responds to the hello with a refusal, and closes the link. */
void link_refuse(struct link *l, const struct refusal *r, int timeout_ms);
/* Refuses a member of another cluster with REFUSAL_CLUSTER, and closes the link. The other end may
 * respond with a description of the member that it expected to reach, which is stored in *out.
 * Otherwise *out is unchanged. */
void link_refuse_cluster(struct link *l, const struct refusal *r, int timeout_ms, struct expectation *out);

/* Receives the next frame. *payload is valid until the next call. timeout_ms limits the wait for
 * the start of the frame, and is negative for no limit. The rest must arrive within
 * LINK_FRAME_TIMEOUT_MS plus the time for the frame's size at LINK_RATE_MIN. The errors are
 * ERR_IN_TRANSIT (a corrupt frame), ERR_CLOSED and ERR_TIMEOUT, and each closes the link. */
enum err link_receive(struct link *l, int timeout_ms, enum frame_type *type, struct view *payload);

/* A callback that shows that a long frame is still arriving. While the frame is incomplete,
 * link_receive calls `report` every `period_ms`, provided that bytes have arrived in that period.
 * link_report_progress sets the callback for the current connection only. */
struct link_progress {
    void (*report)(void *context);
    void *context;
    unsigned period_ms;
};
void link_report_progress(struct link *l, struct link_progress progress);

/* Makes the link's current wait and all later calls fail with ERR_CLOSED, until link_reset. Any
 * thread may call this function. */
void link_interrupt(struct link *l);
/* Returns a struct socket_wait (socket.h) that ends after timeout_ms, or as soon as link_interrupt
 * is called. */
struct socket_wait link_wait(const struct link *l, int timeout_ms);
/* Closes the link, and undoes link_interrupt. If link_new could not create the descriptor that
 * link_interrupt needs, this function tries again. Only the link's own thread may call it, and only
 * while no other thread can interrupt the link. */
void link_reset(struct link *l);

#endif

/* link.h -- a connection between two members that carries frames (wire/frame.h).
 *
 * A link belongs to one thread; only link_interrupt may be called by others. The simulator replaces
 * link.c and link_handshake.c by an implementation of its own (tests/sim), so that it runs the same
 * tasks. */
#ifndef NET_LINK_H
#define NET_LINK_H

#include "base/address.h"
#include "net/secret.h"
#include "net/socket.h"
#include "wire/frame.h"

struct link;
struct tls;

/* Never NULL. If no descriptor was available, link_open and link_accept return ERR_NO_RESOURCES. */
struct link *link_new(void);
void link_free(struct link *l);  /* closes; NULL is fine */
void link_close(struct link *l); /* it may be opened again; fine if it is closed */
bool link_is_open(const struct link *l);

/* Sets the secret for later connections; it is copied. A new link has none. */
void link_set_secret(struct link *l, const struct secret *secret);
/* link_open sends the current contents of *e in response to REFUSAL_CLUSTER. *e is not copied, and
 * must outlast the link. */
void link_set_expectation(struct link *l, const struct expectation *e);

/* Connects, sends the hello and awaits the welcome. Any error closes the link. ERR_REFUSED: see
 * *refusal.
 *
 * With a secret the other end must prove that it has it, too; without proof it can only refuse with
 * REFUSAL_SECRET. The next call then uses the next key of the secret, so that one common key is
 * enough. With peer TLS, a certificate that either end rejects also yields REFUSAL_SECRET. */
int link_open(struct link *l, const struct address *to, const struct hello *hello, int timeout_ms,
              struct refusal *refusal);
/* The welcome of the last successful link_open; all zero before. */
const struct welcome *link_welcomed(const struct link *l);
/* As of socket_round_trip_us; 0 also if the link is closed. */
uint32_t link_round_trip_us(const struct link *l);
/* Sends one frame with its payload in parts: at most LINK_PARTS_MAX, and FRAME_PAYLOAD_MAX bytes.
 * The time limit is timeout_ms plus the time at LINK_RATE_MIN for the frame and the bytes queued
 * before it. ERR_REFUSED: the other end has sent a refusal meanwhile (*refusal). Any error closes
 * the link. */
int link_send(struct link *l, enum frame_type type, struct iovec *parts, int count, int timeout_ms,
              struct refusal *refusal);
/* The same in two steps, of which the first does not wait. LINK_UNSENT: the socket did not accept
 * everything; the parts must stay unchanged until link_send_rest has sent the rest. */
#define LINK_UNSENT 1
int link_send_now(struct link *l, enum frame_type type, struct iovec *parts, int count, struct refusal *refusal);
int link_send_rest(struct link *l, int timeout_ms, struct refusal *refusal);

/* Takes an accepted descriptor and reads the hello. `nonces`: from the accept queue
 * (accept_queue.h); NULL: none were exchanged. ERR_PERMISSION: the two secrets have no key in
 * common, or only one end has a secret; *hello is not set, and the other end was told. */
int link_accept(struct link *l, int fd, const struct nonces *nonces, int timeout_ms, struct hello *hello);
/* The same for a connection with peer TLS; takes over `tls`. ERR_PERMISSION: the certificate does
 * not name the host in the hello; see *why. */
int link_accept_tls(struct link *l, int fd, struct tls *tls, int timeout_ms, struct hello *hello, struct why *why);
int link_welcome(struct link *l, const struct welcome *w, int timeout_ms);
void link_refuse(struct link *l, const struct refusal *r, int timeout_ms); /* and closes */
/* Sends a REFUSAL_CLUSTER, reads the response and closes. *out is unchanged if there is none. */
void link_refuse_cluster(struct link *l, const struct refusal *r, int timeout_ms, struct expectation *out);

/* Receives the next frame; *payload is valid until the next call. timeout_ms is for its beginning
 * (< 0: no limit). The rest must come within LINK_FRAME_TIMEOUT_MS plus the time for its size at
 * LINK_RATE_MIN. ERR_IN_TRANSIT, ERR_CLOSED, ERR_TIMEOUT; all close the link. */
int link_receive(struct link *l, int timeout_ms, enum frame_type *type, struct view *payload);

/* While a frame is incomplete, link_receive calls `report` after each period in which bytes have
 * arrived. The setting ends with the connection. */
struct link_progress {
    void (*report)(void *context);
    void *context;
    unsigned period_ms;
};
void link_report_progress(struct link *l, struct link_progress progress);

/* Any thread. The present wait and all later calls end with ERR_CLOSED, until link_reset. */
void link_interrupt(struct link *l);
struct socket_wait link_wait(const struct link *l, int timeout_ms); /* a wait that it ends */
/* Closes the link, ends the interruption, and asks again for a missing descriptor. For the owner,
 * while no other thread can interrupt the link. */
void link_reset(struct link *l);

#endif

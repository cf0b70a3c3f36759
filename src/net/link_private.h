/* link_private.h -- the fields of a link, and the functions of link.c that its handshake uses. */
#ifndef NET_LINK_PRIVATE_H
#define NET_LINK_PRIVATE_H

#include <stdatomic.h>
#include <sys/uio.h>

#include "base/bytes.h"
#include "base/checksum.h"
#include "net/limits.h"
#include "net/link.h"
#include "net/secret.h"
#include "net/socket.h"
#include "net/tls.h"
#include "wire/frame.h"

/* Only the owner's thread uses the fields, except `wake` and `interrupted`. link_interrupt runs in
 * another thread, and must not use the socket, which the owner may be closing or opening at the
 * same time. Instead, it sets `interrupted`, which makes later calls fail, and makes `wake`
 * permanently readable. Every wait polls `wake` together with the socket, so no lock is needed. */
struct link {
    int fd;   /* -1 if the link is closed */
    int wake; /* the descriptor that link_interrupt signals; -1 if none was available */
    atomic_bool interrupted;

    uint8_t *data; /* the unconsumed input is data[begin] .. data[end - 1] */
    size_t capacity, begin, end;
    bool accepted; /* true once this end has sent its welcome, so messages may arrive */
    bool drained;  /* true if the last read emptied the socket, so the next must wait */

    struct link_progress progress; /* all zero if progress is not reported */
    uint64_t progress_at;          /* when the current period of `progress` ends */
    uint32_t segments;             /* TCP segments received by the end of the last period */
    bool has_read;                 /* true if bytes were read in the current period */

    const struct expectation *expectation; /* from link_set_expectation, or NULL */

    struct welcome welcomed; /* the last welcome that this end received */
    struct checksum_stream *checksum;
    struct secret secret; /* the secret for the next connection */
    /* The number of REFUSAL_SECRET refusals so far. Modulo the number of keys, it selects the key
     * for the next connection. */
    unsigned keys_refused;
    struct mac in_mac, out_mac;
    bool authenticated;          /* true while frames carry MACs (in_mac, out_mac) */
    struct tls_psk psk;          /* this connection's pre-shared key, if it is authenticated */
    struct tls_context *context; /* the TLS context for `psk`; NULL until it is needed */
    struct tls *tls;             /* NULL if the connection is not encrypted */

    uint8_t header[FRAME_MAC_HEADER_SIZE]; /* the header of the frame being sent */
    struct iovec parts[LINK_PARTS_MAX + 1];
    size_t size;        /* the payload size of the frame being sent */
    struct iovec *rest; /* the rest_count elements of `parts` that are not sent yet */
    int rest_count;
};

bool link_is_usable(struct link *l);              /* true if open and not interrupted */
int link_close_on_error(struct link *l, int err); /* closes the link if err is not 0; returns err */
int link_io_error(const struct link *l, int err); /* maps a TLS error to a link error */

/* Reads until the frame at l->begin is complete. Its payload may have at most `limit` bytes. */
int link_await_frame(struct link *l, uint32_t limit, struct socket_wait w, struct frame_header *h);
/* Verifies and consumes the frame at l->begin. *payload is valid until the next read. Returns
 * ERR_IN_TRANSIT if the checksum or MAC is wrong. The frame is then not consumed, and can be tried
 * with another key. */
int link_take_frame(struct link *l, const struct frame_header *h, struct view *payload);
/* Reads a frame from the accepting end, which must be of the type `expected`. If a refusal arrives
 * instead, returns ERR_REFUSED and sets *refusal. Once the handshake is complete, the accepting end
 * sends only refusals, so `expected` must then be FRAME_REFUSED. */
int link_read_response(struct link *l, enum frame_type expected, struct socket_wait w, struct view *payload,
                       struct refusal *refusal);
int link_send_frame(struct link *l, enum frame_type type, struct iovec payload, struct socket_wait w);

#endif

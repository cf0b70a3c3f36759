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

/* Only the owner's thread uses the fields, except `wake` and `interrupted`. link_interrupt, called
 * by another thread, must not use the descriptor, which the owner may be closing or opening at that
 * moment. It sets a flag for later calls and makes `wake` readable for good, which every wait polls
 * together with the socket. So no lock is needed. */
struct link {
    int fd;   /* -1: closed */
    int wake; /* -1: no descriptor was available */
    atomic_bool interrupted;

    uint8_t *data; /* received, not yet used: data[begin] .. data[end - 1] */
    size_t capacity, begin, end;
    bool accepted; /* this end has sent its welcome, so the other end may be sending messages */
    bool drained;  /* the last read left nothing in the socket: wait before the next one */

    struct link_progress progress; /* all zero: it is not reported */
    uint64_t progress_at;          /* the end of the present period */
    uint32_t segments;             /* that had arrived at the end of the last period */
    bool has_read;                 /* since then */

    const struct expectation *expectation; /* NULL: none */

    struct welcome welcomed; /* the last one that this end has received */
    struct checksum_stream *checksum;
    struct secret secret;  /* for the next connection */
    unsigned keys_refused; /* chooses the key of the next connection, so that all are tried */
    struct mac in_mac, out_mac;
    bool authenticated;          /* this connection uses them */
    struct tls_psk psk;          /* of this connection, if it is authenticated */
    struct tls_context *context; /* of `psk`; NULL: not needed yet */
    struct tls *tls;             /* NULL: not encrypted */

    uint8_t header[FRAME_MAC_HEADER_SIZE]; /* of the frame being sent */
    struct iovec parts[LINK_PARTS_MAX + 1];
    size_t size;        /* of its payload */
    struct iovec *rest; /* what the socket has not accepted yet: rest_count elements of parts */
    int rest_count;
};

bool link_is_usable(struct link *l);              /* open and not interrupted */
int link_close_on_error(struct link *l, int err); /* closes unless err is 0, and returns err */
int link_io_error(const struct link *l, int err); /* turns an error of TLS into that of a socket */

/* Reads until the frame at l->begin, whose payload has at most `limit` bytes, is complete. */
int link_await_frame(struct link *l, uint32_t limit, struct socket_wait w, struct frame_header *h);
/* Verifies that frame and moves past it; *payload is valid until the next read. After
 * ERR_IN_TRANSIT the frame is still there, and can be tried with another key. */
int link_take_frame(struct link *l, const struct frame_header *h, struct view *payload);
/* Reads a frame from the accepting end: one of the type `expected`, or a refusal (ERR_REFUSED).
 * After the welcome only FRAME_REFUSED can be expected. */
int link_read_reply(struct link *l, enum frame_type expected, struct socket_wait w, struct view *payload,
                    struct refusal *refusal);
int link_send_frame(struct link *l, enum frame_type type, struct iovec payload, struct socket_wait w);

#endif

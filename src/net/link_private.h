/* link_private.h -- the fields of a link, and the functions of link.c that its handshake uses.
 *
 * A "link" is a connection between two members, and a "frame" is one message on it. In the
 * handshake, the accepting end responds with a "welcome" or a "refusal" frame (link.h). */
#ifndef NET_LINK_PRIVATE_H
#define NET_LINK_PRIVATE_H

#include <stdatomic.h>
#include <sys/uio.h>

#include "base/bytes.h"
#include "base/checksum.h"
#include "base/err.h"
#include "net/limits.h"
#include "net/link.h"
#include "net/secret.h"
#include "net/socket.h"
#include "net/tls.h"
#include "wire/frame.h"

/* Only the thread that owns the link uses these fields, except `wake` and `interrupted`. Another
 * thread may interrupt the link (link_interrupt). That thread must not use the socket, which the
 * owner may be closing or opening at the same time. Instead, it sets `interrupted`, which makes
 * later calls fail, and makes `wake` permanently readable. Every wait polls `wake` together with
 * the socket, so no lock is needed. */
struct link {
    int fd;   /* -1 if the link is closed */
    int wake; /* the descriptor that link_interrupt signals; -1 if none was available */
    atomic_bool interrupted;

    struct socket_attempt late; /* of the last link_open; it outlasts link_close */

    uint8_t *data; /* the unconsumed input is data[begin] .. data[end - 1] */
    size_t capacity, begin, end;
    bool accepted; /* true once this end has sent its welcome, and so expects more frames */
    bool drained;  /* true if the last read emptied the socket; the next one waits for input */

    /* The callback that is called periodically while a long frame keeps arriving. All zero if there
     * is none. */
    struct link_progress progress;
    uint64_t progress_at; /* when the current period between two such calls ends */
    uint32_t segments;    /* TCP segments received by the end of the last period */
    bool has_read;        /* true if bytes were read in the current period */

    /* A description of the member that this end expects to reach, or NULL. */
    const struct expectation *expectation;

    struct welcome welcomed; /* the last welcome that this end received */
    struct checksum_stream *checksum;
    struct secret secret; /* the secret for the next connection */
    /* The number of times that the other end has refused this end's key. It selects which of the
     * secret's keys the next connection uses: the index is this number modulo the number of
     * keys. */
    unsigned keys_refused;
    struct mac in_mac, out_mac;
    bool authenticated; /* true while frames are authenticated with in_mac and out_mac */
    /* TLS pre-shared key of this connection, if there is a secret. */
    struct tls_psk psk;
    struct tls_context *context; /* the TLS context for `psk`; NULL until it is needed */
    struct tls *tls;             /* NULL if the connection is not encrypted */

    uint8_t header[FRAME_MAC_HEADER_SIZE]; /* the header of the frame being sent */
    struct iovec parts[LINK_PARTS_MAX + 1];
    size_t size;        /* the payload size of the frame being sent */
    struct iovec *rest; /* the rest_count elements of `parts` that are not sent yet */
    int rest_count;
};

bool link_is_usable(struct link *l); /* true if open and not interrupted */
/* Closes the link if `err` is not 0. Returns `err`. */
enum err link_close_on_error(struct link *l, enum err err);
enum err link_io_error(const struct link *l, enum err err); /* maps a TLS error to a link error */

/* Reads until the frame at l->begin is complete. Its payload may have at most `limit` bytes. */
enum err link_await_frame(struct link *l, uint32_t limit, struct socket_wait w, struct frame_header *h);
/* Verifies and consumes the frame at l->begin. *payload is valid until the next read. Returns
 * ERR_IN_TRANSIT if the checksum or MAC is wrong. The frame is then not consumed, and can be tried
 * with another key. */
enum err link_take_frame(struct link *l, const struct frame_header *h, struct view *payload);
/* Reads a frame from the accepting end, which must be of the type `expected`. If a refusal arrives
 * instead, returns ERR_REFUSED and sets *refusal. Once the handshake is complete, the accepting end
 * sends only refusals, so `expected` must then be FRAME_REFUSED. */
enum err link_read_response(struct link *l, enum frame_type expected, struct socket_wait w, struct view *payload,
                            struct refusal *refusal);
enum err link_send_frame(struct link *l, enum frame_type type, struct iovec payload, struct socket_wait w);

#endif

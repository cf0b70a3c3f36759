#include "net/accept_queue.h"

#include <errno.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include "base/advice.h"
#include "base/bytes.h"
#include "base/check.h"
#include "base/checksum.h"
#include "base/clock.h"
#include "net/limits.h"
#include "net/peer_tls.h"
#include "net/secret.h"
#include "net/socket.h"
#include "wire/frame.h"

#define PREFIX_SIZE          4 /* so many bytes tell a frame's magic from a method of HTTP */
#define PEEK_MAX             (FRAME_MAC_HEADER_SIZE + FRAME_GREETING_MAX)
#define TLS_HANDSHAKE_RECORD 22 /* the first byte of a TLS connection [RFC 8446, 5.1] */
#define TLS_REQUIRED         "this peer port requires TLS with a peer certificate: start every member with -peer-cert"

struct accept_queue {
    int listeners[OPTIONS_ENDPOINTS_MAX], epoll;
    unsigned listener_count;
    enum accept_queue_mode mode;
    unsigned count;
    struct pending_connection pending[ACCEPT_QUEUE_MAX]; /* the oldest first */
};

static bool watch(struct accept_queue *q, int fd, uint32_t events)
{
    return epoll_ctl(q->epoll, EPOLL_CTL_ADD, fd, &(struct epoll_event){.events = events, .data.fd = fd}) == 0;
}

bool accept_queue_add_listener(struct accept_queue *q, int listener)
{
    CHECK(q->listener_count < OPTIONS_ENDPOINTS_MAX);
    q->listeners[q->listener_count++] = listener;
    return watch(q, listener, EPOLLIN);
}

static bool is_listener(const struct accept_queue *q, int fd)
{
    for (unsigned i = 0; i < q->listener_count; i++)
        if (q->listeners[i] == fd)
            return true;
    return false;
}

struct accept_queue *accept_queue_new(int listener, enum accept_queue_mode mode)
{
    struct accept_queue *q = xcalloc(1, sizeof *q);

    q->mode = mode;
    q->epoll = epoll_create1(EPOLL_CLOEXEC);
    if (q->epoll < 0 || !accept_queue_add_listener(q, listener)) {
        accept_queue_free(q);
        return NULL;
    }
    return q;
}

static struct pending_connection take(struct accept_queue *q, unsigned i)
{
    const struct pending_connection c = q->pending[i];

    (void)epoll_ctl(q->epoll, EPOLL_CTL_DEL, c.fd, NULL);
    q->count--;
    memmove(q->pending + i, q->pending + i + 1, (q->count - i) * sizeof c);
    return c;
}

void accept_queue_close_connection(const struct pending_connection *c)
{
    tls_free(c->tls);
    socket_close(c->fd);
}

static void drop(struct accept_queue *q, unsigned i)
{
    const struct pending_connection c = take(q, i);

    accept_queue_close_connection(&c);
}

static void drop_oldest(struct accept_queue *q)
{
    drop(q, 0);
}

void accept_queue_free(struct accept_queue *q)
{
    if (q == NULL)
        return;
    while (q->count > 0)
        drop_oldest(q);
    socket_close(q->epoll);
    free(q);
}

/* Drops connections whose time is over. Returns the time until the next one's is; -1: none
 * waits. */
static int drop_expired(struct accept_queue *q)
{
    uint64_t now = clock_now_ms();

    while (q->count > 0 && q->pending[0].since_ms + ACCEPT_QUEUE_TIMEOUT_MS <= now)
        drop_oldest(q);
    if (q->count == 0)
        return -1;
    return (int)(q->pending[0].since_ms + ACCEPT_QUEUE_TIMEOUT_MS - now);
}

/* Returns 0 even if the connection has ended meanwhile. */
static enum err accept_one(struct accept_queue *q, int listener)
{
    int fd = -1;
    enum err err = socket_accept(listener, &fd);

    if (err == ERR_TIMEOUT)
        return 0;
    if (err == ERR_NO_RESOURCES && q->count > 0) {
        drop_oldest(q); /* its descriptor serves the next attempt */
        return 0;
    }
    if (err != 0)
        return err;
    if (q->count == ACCEPT_QUEUE_MAX)
        drop_oldest(q);
    /* Edge-triggered: an incomplete greeting that was already looked at must not wake us again.
     * A TLS handshake may also have to wait until it can write. */
    if (!watch(q, fd, EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLET)) {
        socket_close(fd);
        return 0;
    }
    q->pending[q->count] = (struct pending_connection){.fd = fd, .since_ms = clock_now_ms()};
    socket_find_peer(fd, &q->pending[q->count].from);
    q->count++;
    return 0;
}

/* ---- greetings ---- */

/* Reads a challenge and answers it with a nonce. Nothing else is read or written here, so there is
 * no need to wait: the response fits. */
static enum err exchange_nonces(struct pending_connection *c)
{
    uint8_t frame[FRAME_HEADER_SIZE + NONCE_SIZE] = {};
    struct view nonce = view_of(frame + FRAME_HEADER_SIZE, NONCE_SIZE);

    if (recv(c->fd, frame, sizeof frame, 0) != (ssize_t)sizeof frame)
        return ERR_MALFORMED;
    if (frame_verify(frame, nonce) != 0)
        return ERR_MALFORMED;
    memcpy(c->nonces.caller, nonce.data, NONCE_SIZE);
    nonce_make(c->nonces.called);
    memcpy(frame + FRAME_HEADER_SIZE, c->nonces.called, NONCE_SIZE);
    frame_header_encode(FRAME_CHALLENGE, NONCE_SIZE, checksum(nonce.data, NONCE_SIZE, 0), frame);
    c->challenged = true;
    return send(c->fd, frame, sizeof frame, MSG_NOSIGNAL) == (ssize_t)sizeof frame ? 0 : ERR_CLOSED;
}

enum input { INPUT_INCOMPLETE, INPUT_COMPLETE, INPUT_INVALID, INPUT_REJECTED };

static bool begins_like_http(const uint8_t data[PREFIX_SIZE])
{
    static const char *const methods[] = {"GET ", "HEAD", "POST", "PUT ", "DELE", "OPTI", "PATC"};

    for (size_t i = 0; i < countof(methods); i++)
        if (memcmp(data, methods[i], PREFIX_SIZE) == 0)
            return true;
    return false;
}

/* A receiver takes an HTTP request once its first line is there, or as much as can be seen here. */
static enum input check_http_input(const uint8_t *data, size_t size)
{
    if (size == PEEK_MAX || memchr(data, '\n', size) != NULL)
        return INPUT_COMPLETE;
    return INPUT_INCOMPLETE;
}

static enum input reject(struct pending_connection *c, const char *reason)
{
    c->rejection = reason;
    return INPUT_REJECTED;
}

static void append_refusal_frame(struct bytes *out)
{
    bytes_auto_t payload = {.limit = FRAME_GREETING_MAX};
    uint8_t header[FRAME_HEADER_SIZE];
    struct refusal refusal = {.reason = REFUSAL_SECRET};

    snprintf(refusal.text, sizeof refusal.text, "%s", advice(TLS_REQUIRED));
    refusal_encode(&refusal, &payload);
    frame_header_encode(FRAME_UNAUTHENTICATED, (uint32_t)payload.size, checksum(payload.data, payload.size, 0), header);
    bytes_append(out, header, sizeof header);
    bytes_append(out, payload.data, payload.size);
}

/* Sends a fixed error in the protocol of the other end. Its input is discarded, because closing a
 * socket with unread input could destroy the error. */
static enum input reject_plaintext(struct pending_connection *c)
{
    bytes_auto_t out = {.limit = BYTES_NO_LIMIT};
    uint8_t discarded[HTTP_REQUEST_MAX];

    if (c->speaks_http)
        bytes_printf(&out, "HTTP/1.1 %d Upgrade Required\r\nContent-Length: %zu\r\nConnection: close\r\n\r\n%s\n",
                     PEER_TLS_REQUIRED_STATUS, strlen(advice(TLS_REQUIRED)) + 1, advice(TLS_REQUIRED));
    else
        append_refusal_frame(&out);
    (void)recv(c->fd, discarded, sizeof discarded, MSG_DONTWAIT);
    (void)send(c->fd, out.data, out.size, MSG_NOSIGNAL);
    return reject(c, advice("it does not use TLS: members need -peer-cert, and clients must use the client port"));
}

/* Continues the handshake. A member sends its whole greeting in the first record after that. */
static enum input check_tls_input(struct pending_connection *c)
{
    uint8_t prefix[PREFIX_SIZE] = {};
    const int size = tls_peek(c->tls, prefix, sizeof prefix);

    if (size == ERR_TIMEOUT)
        return INPUT_INCOMPLETE;
    if (size == ERR_REFUSED && peer_tls_failure(c->tls) != NULL)
        return reject(c, peer_tls_failure(c->tls));
    if (size < 0)
        return INPUT_INVALID;
    c->speaks_http = begins_like_http(prefix);
    return INPUT_COMPLETE;
}

static enum input begin_tls(struct pending_connection *c)
{
    if (!peer_tls_is_enabled())
        return reject(
            c, advice("it uses TLS, but this member has no -peer-cert: set that option on all members or on none"));
    c->tls = peer_tls_accept(c->fd);
    return check_tls_input(c);
}

/* Looks whether the greeting is complete, so that a receiver can take the connection. */
static enum input check_input(const struct accept_queue *q, struct pending_connection *c)
{
    const size_t header_size = c->challenged ? FRAME_MAC_HEADER_SIZE : FRAME_HEADER_SIZE;
    uint8_t data[PEEK_MAX];
    struct frame_header h;
    ssize_t size = recv(c->fd, data, sizeof data, MSG_PEEK | MSG_DONTWAIT);

    if (size < 0 && errno == EAGAIN)
        return INPUT_INCOMPLETE;
    if (size <= 0)
        return INPUT_INVALID; /* the connection has ended */
    if (size < PREFIX_SIZE)
        return INPUT_INCOMPLETE;
    if (data[0] == TLS_HANDSHAKE_RECORD)
        return begin_tls(c);
    if (begins_like_http(data))
        c->speaks_http = true;
    if (peer_tls_is_enabled())
        return reject_plaintext(c);
    if (c->speaks_http)
        return check_http_input(data, (size_t)size);
    if (size < FRAME_HEADER_SIZE)
        return frame_has_magic(data) ? INPUT_INCOMPLETE : INPUT_INVALID;
    if (frame_header_decode(data, FRAME_GREETING_MAX, &h) != 0)
        return INPUT_INVALID;
    if ((size_t)size < header_size + h.size)
        return INPUT_INCOMPLETE;
    if (h.type != FRAME_CHALLENGE || q->mode != ACCEPT_QUEUE_CHALLENGES)
        return INPUT_COMPLETE;
    if (c->challenged || h.size != NONCE_SIZE)
        return INPUT_INVALID;
    if (exchange_nonces(c) != 0)
        return INPUT_INVALID;
    return check_input(q, c); /* a hello that came with the challenge causes no further edge */
}

/* Looks at the new input of the connection `fd`. True: its greeting is complete or was
 * rejected, and it has moved from the queue to *out. */
static bool take_if_complete(struct accept_queue *q, int fd, struct pending_connection *out)
{
    for (unsigned i = 0; i < q->count; i++) {
        struct pending_connection *c = &q->pending[i];

        if (c->fd != fd)
            continue;
        const enum input input = c->tls != NULL ? check_tls_input(c) : check_input(q, c);
        switch (input) {
        case INPUT_REJECTED:
            *out = (struct pending_connection){.fd = -1, .from = c->from, .rejection = c->rejection};
            drop(q, i);
            return true;
        case INPUT_COMPLETE:
            *out = take(q, i);
            return true;
        case INPUT_INVALID:
            drop(q, i);
            return false;
        case INPUT_INCOMPLETE:
            return false;
        }
    }
    return false;
}

enum err accept_queue_next(struct accept_queue *q, struct pending_connection *out)
{
    for (;;) {
        const int timeout_ms = drop_expired(q);
        struct epoll_event e;

        if (epoll_wait(q->epoll, &e, 1, timeout_ms) != 1)
            continue;
        if (is_listener(q, e.data.fd)) {
            const enum err err = accept_one(q, e.data.fd);

            if (err != 0)
                return err;
        } else if (take_if_complete(q, e.data.fd, out)) {
            return out->rejection != NULL ? ERR_PERMISSION : 0;
        }
    }
}

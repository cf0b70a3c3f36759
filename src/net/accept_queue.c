#include "net/accept_queue.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include "base/check.h"
#include "base/checksum.h"
#include "base/clock.h"
#include "net/socket.h"
#include "wire/frame.h"

#define PEEK_MAX (FRAME_MAC_HEADER_SIZE + FRAME_GREETING_MAX)

struct accept_queue {
    int listener, epoll;
    enum accept_queue_mode mode;
    unsigned count;
    struct pending_connection pending[ACCEPT_QUEUE_MAX]; /* the oldest first */
};

static bool watch(struct accept_queue *q, int fd, uint32_t events)
{
    return epoll_ctl(q->epoll, EPOLL_CTL_ADD, fd, &(struct epoll_event){.events = events, .data.fd = fd}) == 0;
}

struct accept_queue *accept_queue_new(int listener, enum accept_queue_mode mode)
{
    struct accept_queue *q = xcalloc(1, sizeof *q);

    q->listener = listener;
    q->mode = mode;
    q->epoll = epoll_create1(EPOLL_CLOEXEC);
    if (q->epoll >= 0 && watch(q, listener, EPOLLIN))
        return q;
    accept_queue_free(q);
    return NULL;
}

static struct pending_connection take(struct accept_queue *q, unsigned i)
{
    const struct pending_connection c = q->pending[i];

    (void)epoll_ctl(q->epoll, EPOLL_CTL_DEL, c.fd, NULL);
    memmove(q->pending + i, q->pending + i + 1, (--q->count - i) * sizeof c);
    return c;
}

void accept_queue_free(struct accept_queue *q)
{
    if (q == NULL)
        return;
    while (q->count > 0)
        socket_close(take(q, 0).fd);
    socket_close(q->epoll);
    free(q);
}

/* Drops connections whose time is over. Returns the time until the next one's is; -1: none
 * waits. */
static int drop_expired(struct accept_queue *q)
{
    uint64_t now = clock_now_ms();

    while (q->count > 0 && q->pending[0].since_ms + ACCEPT_QUEUE_TIMEOUT_MS <= now)
        socket_close(take(q, 0).fd);
    return q->count == 0 ? -1 : (int)(q->pending[0].since_ms + ACCEPT_QUEUE_TIMEOUT_MS - now);
}

/* Returns 0 even if the connection has ended meanwhile. */
static int accept_one(struct accept_queue *q)
{
    int fd = -1, err = socket_accept(q->listener, &fd);
    const bool makes_room = err == 0 ? q->count == ACCEPT_QUEUE_MAX : err == ERR_NO_RESOURCES && q->count > 0;

    if (makes_room)
        socket_close(take(q, 0).fd);
    /* Edge-triggered: an incomplete greeting that was already looked at must not wake us again. */
    if (err == 0 && watch(q, fd, EPOLLIN | EPOLLRDHUP | EPOLLET))
        q->pending[q->count++] = (struct pending_connection){.fd = fd, .since_ms = clock_now_ms()};
    else
        socket_close(fd);
    return makes_room || err == ERR_TIMEOUT ? 0 : err;
}

/* ---- greetings ---- */

/* Reads a challenge and answers it with a nonce. Nothing else is read or written here, so there is
 * no need to wait: the answer fits. */
static int exchange_nonces(struct pending_connection *c)
{
    uint8_t frame[FRAME_HEADER_SIZE + NONCE_SIZE] = {0};
    struct view nonce = view_of(frame + FRAME_HEADER_SIZE, NONCE_SIZE);

    if (recv(c->fd, frame, sizeof frame, 0) != (ssize_t)sizeof frame || frame_verify(frame, nonce) != 0)
        return ERR_MALFORMED;
    memcpy(c->nonces.caller, nonce.data, NONCE_SIZE);
    nonce_make(c->nonces.called);
    memcpy(frame + FRAME_HEADER_SIZE, c->nonces.called, NONCE_SIZE);
    frame_header_encode(FRAME_CHALLENGE, NONCE_SIZE, checksum(nonce.data, NONCE_SIZE, 0), frame);
    c->challenged = true;
    return send(c->fd, frame, sizeof frame, MSG_NOSIGNAL) == (ssize_t)sizeof frame ? 0 : ERR_CLOSED;
}

enum input { INPUT_INCOMPLETE, INPUT_COMPLETE, INPUT_INVALID };

/* Looks whether the greeting is complete, so that a receiver can take the connection. */
static enum input check_input(const struct accept_queue *q, struct pending_connection *c)
{
    static const char *const methods[] = {"GET ", "HEAD", "POST", "PUT ", "DELE", "OPTI", "PATC"};
    uint8_t data[PEEK_MAX];
    struct frame_header h;
    ssize_t size = recv(c->fd, data, sizeof data, MSG_PEEK | MSG_DONTWAIT);

    if (size < 4)
        return size > 0 || (size < 0 && errno == EAGAIN) ? INPUT_INCOMPLETE : INPUT_INVALID;
    for (size_t i = 0; i < sizeof methods / sizeof methods[0] && !c->speaks_http; i++)
        c->speaks_http = memcmp(data, methods[i], 4) == 0;
    if (c->speaks_http)
        return size == PEEK_MAX || memchr(data, '\n', (size_t)size) != NULL ? INPUT_COMPLETE : INPUT_INCOMPLETE;
    if (size < FRAME_HEADER_SIZE)
        return frame_has_magic(data) ? INPUT_INCOMPLETE : INPUT_INVALID;
    if (frame_header_decode(data, FRAME_GREETING_MAX, &h) != 0)
        return INPUT_INVALID;
    if ((size_t)size < (c->challenged ? FRAME_MAC_HEADER_SIZE : FRAME_HEADER_SIZE) + h.size)
        return INPUT_INCOMPLETE;
    if (h.type != FRAME_CHALLENGE || q->mode != ACCEPT_QUEUE_CHALLENGES)
        return INPUT_COMPLETE;
    if (c->challenged || h.size != NONCE_SIZE || exchange_nonces(c) != 0)
        return INPUT_INVALID;
    return check_input(q, c); /* a hello that came with the challenge causes no further edge */
}

int accept_queue_next(struct accept_queue *q, struct pending_connection *out)
{
    int err = 0;

    while (err == 0) {
        struct epoll_event e;
        int ready = epoll_wait(q->epoll, &e, 1, drop_expired(q)) == 1 ? e.data.fd : -1;

        for (unsigned i = 0; i < q->count; i++) {
            enum input input = q->pending[i].fd == ready ? check_input(q, &q->pending[i]) : INPUT_INCOMPLETE;

            if (input == INPUT_COMPLETE) {
                *out = take(q, i);
                return 0;
            }
            if (input == INPUT_INVALID)
                socket_close(take(q, i).fd);
        }
        err = ready == q->listener ? accept_one(q) : 0;
    }
    return err;
}

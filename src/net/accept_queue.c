#include "net/accept_queue.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include "base/check.h"
#include "base/checksum.h"
#include "base/clock.h"
#include "net/link.h"
#include "net/socket.h"

/* epoll's number for the listener; smaller numbers are places */
#define LISTENER ACCEPT_QUEUE_MAX
#define PEEK_MAX (FRAME_MAC_HEADER_SIZE + FRAME_GREETING_MAX)

struct place {
    struct pending_connection connection; /* fd -1: the place is free */
    uint64_t since_ms;
};

struct accept_queue {
    int listener, epoll;
    enum accept_queue_mode mode;
    struct place places[ACCEPT_QUEUE_MAX];
};

/* ---- places ---- */

static int watch(struct accept_queue *q, int fd, uint32_t place, uint32_t events)
{
    struct epoll_event e = {.events = events, .data.u32 = place};

    return epoll_ctl(q->epoll, EPOLL_CTL_ADD, fd, &e) == 0 ? 0 : ERR_NO_RESOURCES;
}

struct accept_queue *accept_queue_new(int listener, enum accept_queue_mode mode)
{
    struct accept_queue *q = xcalloc(1, sizeof *q);

    q->listener = listener;
    q->mode = mode;
    for (unsigned i = 0; i < ACCEPT_QUEUE_MAX; i++)
        q->places[i].connection.fd = -1;
    q->epoll = epoll_create1(EPOLL_CLOEXEC);
    if (q->epoll >= 0 && watch(q, listener, LISTENER, EPOLLIN) == 0)
        return q;
    accept_queue_free(q);
    return NULL;
}

static void drop(struct place *p)
{
    socket_close(p->connection.fd); /* which also removes it from epoll */
    p->connection.fd = -1;
}

void accept_queue_free(struct accept_queue *q)
{
    if (q == NULL)
        return;
    for (unsigned i = 0; i < ACCEPT_QUEUE_MAX; i++)
        drop(&q->places[i]);
    socket_close(q->epoll);
    free(q);
}

/* The connection that has waited longest; NULL: none waits. */
static struct place *oldest(struct accept_queue *q)
{
    struct place *found = NULL;

    for (unsigned i = 0; i < ACCEPT_QUEUE_MAX; i++)
        if (q->places[i].connection.fd >= 0 && (found == NULL || q->places[i].since_ms < found->since_ms))
            found = &q->places[i];
    return found;
}

static struct place *free_place(struct accept_queue *q)
{
    struct place *p = NULL;

    for (unsigned i = 0; i < ACCEPT_QUEUE_MAX; i++)
        if (q->places[i].connection.fd < 0)
            return &q->places[i];
    p = oldest(q);
    drop(p);
    return p;
}

/* Drops connections whose time is over. Returns the time until the next one's is; -1: none
 * waits. */
static int drop_expired(struct accept_queue *q)
{
    uint64_t now = clock_now_ms();
    struct place *p = NULL;

    while ((p = oldest(q)) != NULL && p->since_ms + ACCEPT_QUEUE_TIMEOUT_MS <= now)
        drop(p);
    return p == NULL ? -1 : (int)(p->since_ms + ACCEPT_QUEUE_TIMEOUT_MS - now);
}

/* Returns 0 even if the connection has ended meanwhile. */
static int accept_one(struct accept_queue *q)
{
    struct place *p = NULL;
    int fd = -1;
    int err = socket_accept(q->listener, 0, &fd);

    if (err == ERR_NO_RESOURCES && (p = oldest(q)) != NULL) {
        drop(p);
        return 0;
    }
    if (err != 0)
        return err == ERR_TIMEOUT ? 0 : err;
    p = free_place(q);
    *p = (struct place){.connection = {.fd = fd}, .since_ms = clock_now_ms()};
    /* Edge-triggered: an incomplete greeting that was already looked at must not wake us again. */
    if (watch(q, fd, (uint32_t)(p - q->places), EPOLLIN | EPOLLRDHUP | EPOLLET) != 0)
        drop(p);
    return 0;
}

/* ---- greetings ---- */

/* Reads a challenge and answers it with a nonce. Nothing else is read or written here, so there is
 * no need to wait: the answer fits. */
static int exchange_nonces(struct pending_connection *c)
{
    uint8_t frame[FRAME_HEADER_SIZE + NONCE_SIZE];
    struct view nonce = view_of(frame + FRAME_HEADER_SIZE, NONCE_SIZE);

    if (recv(c->fd, frame, sizeof frame, 0) != (ssize_t)sizeof frame || frame_verify(frame, nonce) != 0)
        return ERR_MALFORMED;
    memcpy(c->nonces.caller, nonce.data, NONCE_SIZE);
    nonce_make(c->nonces.called);
    memcpy(frame + FRAME_HEADER_SIZE, c->nonces.called, NONCE_SIZE);
    frame_header_encode(FRAME_CHALLENGE, NONCE_SIZE, checksum(nonce.data, NONCE_SIZE, 0), frame);
    c->challenged = true;
    return socket_write(c->fd, &(struct iovec){frame, sizeof frame}, 1, socket_wait_for(0, -1));
}

enum input { INPUT_INCOMPLETE, INPUT_COMPLETE, INPUT_INVALID };

/* Looks whether the greeting is complete, so that a receiver can take the connection. */
static enum input check_input(const struct accept_queue *q, struct pending_connection *c)
{
    uint8_t data[PEEK_MAX];
    struct frame_header h;
    ssize_t size = recv(c->fd, data, sizeof data, MSG_PEEK | MSG_DONTWAIT);

    if (size < 4)
        return size > 0 || (size < 0 && errno == EAGAIN) ? INPUT_INCOMPLETE : INPUT_INVALID;
    c->speaks_http = link_begins_like_http(data);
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
    for (;;) {
        struct epoll_event e;
        int ready = epoll_wait(q->epoll, &e, 1, drop_expired(q));
        struct place *p = ready == 1 && e.data.u32 != LISTENER ? &q->places[e.data.u32] : NULL;
        int err = ready == 1 && p == NULL ? accept_one(q) : 0;
        enum input input = p != NULL && p->connection.fd >= 0 ? check_input(q, &p->connection) : INPUT_INCOMPLETE;

        if (err != 0)
            return err;
        if (input == INPUT_INVALID)
            drop(p);
        if (input != INPUT_COMPLETE)
            continue;
        (void)epoll_ctl(q->epoll, EPOLL_CTL_DEL, p->connection.fd, NULL);
        *out = p->connection;
        p->connection.fd = -1;
        return 0;
    }
}

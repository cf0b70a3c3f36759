/* A connection carries messages in one direction (wire/frame.h), and only that direction is delayed
 * or cut. The network does not parse frames, so it also works with encrypted links. */
#include "dev/network.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/queue.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/check.h"

#define NEVER UINT64_MAX

struct segment {
    STAILQ_ENTRY(segment) link;
    uint64_t due;
    size_t size, written;
    uint8_t data[];
};
STAILQ_HEAD(segments, segment);

/* A socket, and the bytes from it that have not been written to the other socket yet. */
struct side {
    int fd;
    uint64_t ended_at; /* NEVER: more bytes may arrive */
    size_t queued;
    struct segments segments;
};

struct network_connection {
    struct network_route route;
    struct side sender, receiver;
    bool is_welcomed; /* the receiver has responded; the handshake before that is not delayed */
    bool is_broken;   /* bytes were discarded, so the stream cannot continue */
};

/* ---- one side ---- */

static void side_init(struct side *s, int fd)
{
    *s = (struct side){.fd = fd, .ended_at = NEVER};
    STAILQ_INIT(&s->segments);
}

static void drop_first(struct side *s)
{
    struct segment *first = STAILQ_FIRST(&s->segments);

    STAILQ_REMOVE_HEAD(&s->segments, link);
    s->queued -= first->size;
    free(first);
}

static void drop_all(struct side *s)
{
    while (!STAILQ_EMPTY(&s->segments))
        drop_first(s);
}

static uint64_t first_due(const struct side *s)
{
    return STAILQ_EMPTY(&s->segments) ? NEVER : STAILQ_FIRST(&s->segments)->due;
}

static bool wants_input(const struct side *s)
{
    return s->ended_at == NEVER && s->queued < NETWORK_QUEUE_BYTES;
}

static void take_input(struct side *s, uint64_t due)
{
    static uint8_t data[NETWORK_READ_BYTES];
    const ssize_t size = read(s->fd, data, sizeof data);

    if (size < 0 && errno == EAGAIN)
        return;
    if (size <= 0) {
        s->ended_at = due;
        return;
    }
    struct segment *segment = xmalloc(sizeof *segment + (size_t)size);

    *segment = (struct segment){.due = due, .size = (size_t)size};
    memcpy(segment->data, data, segment->size);
    STAILQ_INSERT_TAIL(&s->segments, segment, link);
    s->queued += segment->size;
}

/* Bytes for a closed socket are dropped. Reading from that socket then ends the connection. */
static void deliver(struct side *from, const struct side *to, uint64_t now)
{
    while (!STAILQ_EMPTY(&from->segments) && first_due(from) <= now) {
        struct segment *s = STAILQ_FIRST(&from->segments);
        const ssize_t size = send(to->fd, s->data + s->written, s->size - s->written, MSG_NOSIGNAL);

        if (size < 0 && errno == EAGAIN)
            return;
        s->written = size < 0 ? s->size : s->written + (size_t)size;
        if (s->written == s->size)
            drop_first(from);
    }
}

static struct pollfd poll_of(const struct side *s, const struct side *other, uint64_t now)
{
    const int events = (wants_input(s) ? POLLIN : 0) | (first_due(other) <= now ? POLLOUT : 0);

    return (struct pollfd){.fd = events != 0 ? s->fd : -1, .events = (short)events};
}

/* ---- one connection ---- */

static bool is_cut(const struct network *n, const struct network_connection *c)
{
    return c->route.to < DEV_MEMBERS_MAX && n->is_cut[c->route.from][c->route.to];
}

/* Whether the sender is to be told to reconnect, because its link has been restored. */
static bool needs_reset(const struct network *n, const struct network_connection *c)
{
    return c->is_broken && c->sender.ended_at == NEVER && !is_cut(n, c);
}

static uint64_t closes_at(const struct network *n, const struct network_connection *c)
{
    if (c->receiver.ended_at != NEVER && c->receiver.queued == 0)
        return 0;
    if (c->sender.ended_at == NEVER || c->sender.queued > 0 || is_cut(n, c))
        return NEVER;
    return c->sender.ended_at + n->latency_ms * (uint64_t)LESSON_CLOSE_LATENCIES;
}

static void advance(const struct network *n, struct network_connection *c, uint64_t now, const struct pollfd polled[2])
{
    if (polled[0].revents != 0 && wants_input(&c->sender))
        take_input(&c->sender, c->is_welcomed ? now + n->latency_ms : now);
    if (polled[1].revents != 0 && wants_input(&c->receiver))
        take_input(&c->receiver, now);
    if (c->receiver.queued > 0)
        c->is_welcomed = true;
    if (c->sender.queued > 0 && is_cut(n, c))
        c->is_broken = true;
    if (c->is_broken)
        drop_all(&c->sender);
    if (needs_reset(n, c)) {
        (void)shutdown(c->sender.fd, SHUT_RDWR);
        c->sender.ended_at = now;
    }
    deliver(&c->sender, &c->receiver, now);
    deliver(&c->receiver, &c->sender, now);
}

static void connection_free(struct network_connection *c)
{
    drop_all(&c->sender);
    drop_all(&c->receiver);
    close(c->sender.fd);
    close(c->receiver.fd);
    free(c);
}

/* ---- all connections ---- */

void network_add(struct network *n, struct network_route route, const int fds[2])
{
    struct network_connection *c = xcalloc(1, sizeof *c);

    c->route = route;
    side_init(&c->sender, fds[0]);
    side_init(&c->receiver, fds[1]);
    if (n->count < NETWORK_CONNECTIONS_MAX)
        n->connections[n->count++] = c;
    else
        connection_free(c);
}

int network_prepare_poll(const struct network *n, uint64_t now, struct pollfd *out)
{
    uint64_t due = NEVER;

    for (unsigned i = 0; i < n->count; i++) {
        const struct network_connection *c = n->connections[i];

        *out++ = poll_of(&c->sender, &c->receiver, now);
        *out++ = poll_of(&c->receiver, &c->sender, now);
        if (first_due(&c->sender) > now)
            due = MIN(due, first_due(&c->sender));
        due = needs_reset(n, c) ? 0 : MIN(due, closes_at(n, c));
    }
    return due == NEVER ? -1 : (int)(MAX(due, now) - now);
}

void network_advance(struct network *n, uint64_t now, const struct pollfd *polled)
{
    unsigned kept = 0;

    for (size_t i = 0; i < n->count; i++) {
        struct network_connection *c = n->connections[i];

        advance(n, c, now, &polled[2 * i]);
        if (closes_at(n, c) <= now)
            connection_free(c);
        else
            n->connections[kept++] = c;
    }
    n->count = kept;
}

void network_clear(struct network *n)
{
    while (n->count > 0)
        connection_free(n->connections[--n->count]);
}

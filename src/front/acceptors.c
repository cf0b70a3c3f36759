#include "front/acceptors.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/socket.h>

#include "base/check.h"
#include "base/err.h"
#include "front/client.h"
#include "front/limits.h"
#include "front/shedding.h"
#include "net/socket.h"

struct acceptor {
    struct event_source source;
    const struct listener *listener;
    bool has_pending; /* the kernel's queue may have connections */
};

struct acceptors {
    struct loop *loop;
    bool paused;
    unsigned count;
    struct acceptor each[HTTP_LISTENERS_MAX];
};

struct acceptors *acceptors_new(struct loop *l)
{
    struct acceptors *all = xcalloc(1, sizeof *all);

    all->loop = l;
    return all;
}

static void on_connection(void *acceptor, uint32_t)
{
    struct acceptor *a = acceptor;

    a->has_pending = true;
}

bool acceptors_start(struct acceptors *all)
{
    const struct http *h = all->loop->http;

    all->count = h->listener_count;
    for (unsigned i = 0; i < all->count; i++) {
        struct acceptor *a = &all->each[i];

        a->source = (struct event_source){.ready = on_connection, .owner = a};
        a->listener = &h->listeners[i];
        if (!loop_poll(all->loop, a->listener->fd, &a->source))
            return false;
    }
    return true;
}

void acceptors_free(struct acceptors *all)
{
    free(all);
}

static void make_room(struct acceptors *all, struct acceptor *a)
{
    if (socket_await(a->listener->fd, POLLIN, socket_wait_for(0, -1)) == ERR_TIMEOUT)
        a->has_pending = false;
    else
        all->paused = !shedding_make_room(all->loop);
}

/* Returns false if there is no descriptor for another connection. */
static bool accept_one(struct loop *l, struct acceptor *a)
{
    if (atomic_load(&l->http->clients) >= l->http->clients_max)
        return false;

    const int fd = accept4(a->listener->fd, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (fd >= 0)
        client_open(l, a->listener, fd);
    else if (err_lacks_resources(errno))
        return false;
    else if (errno == EAGAIN)
        a->has_pending = false;
    return true;
}

/* Room is made only before the first connection of an iteration. The user of a new connection is
 * unknown until its request has been read, so the largest tenant would be misjudged afterwards. */
static void accept_some(struct acceptors *all, struct acceptor *a)
{
    if (a->has_pending && !accept_one(all->loop, a))
        make_room(all, a);
    for (unsigned tries = 1; tries < LOOP_ACCEPTED_MAX && a->has_pending; tries++) {
        if (!accept_one(all->loop, a))
            return;
    }
}

void acceptors_accept(struct acceptors *all)
{
    for (unsigned i = 0; i < all->count && !all->paused; i++)
        accept_some(all, &all->each[i]);
}

bool acceptors_have_more(const struct acceptors *all)
{
    if (all->paused)
        return false;
    for (unsigned i = 0; i < all->count; i++)
        if (all->each[i].has_pending)
            return true;
    return false;
}

bool acceptors_are_paused(const struct acceptors *all)
{
    return all->paused;
}

void acceptors_resume(struct acceptors *all)
{
    all->paused = false;
}

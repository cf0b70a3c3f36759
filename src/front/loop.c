/* The thread of the event loop: connections, calls of the service, time.
 *
 * If no descriptor is left for a new connection, those that have been idle for the longest time are
 * closed. If none is idle, new ones wait in the kernel's queue. */
#include "front/loop.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <sys/sysinfo.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/thread.h"

#define EVENTS       256
#define ACCEPTED_MAX 64 /* connections accepted in one turn, before requests are served */
#define VICTIMS      8  /* idle connections closed together */

bool loop_watch(struct loop *l, int fd, struct watched *w)
{
    struct epoll_event e = {.events = EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLET, .data.ptr = w};

    return epoll_ctl(l->epoll, EPOLL_CTL_ADD, fd, &e) == 0 || epoll_ctl(l->epoll, EPOLL_CTL_MOD, fd, &e) == 0;
}

void loop_close(struct loop *l, int fd)
{
    (void)epoll_ctl(l->epoll, EPOLL_CTL_DEL, fd, NULL);
    close(fd);
}

void loop_free_later(struct loop *l, struct watched *w)
{
    w->next = l->garbage;
    l->garbage = w;
}

static void free_garbage(struct loop *l)
{
    while (l->garbage != NULL) {
        struct watched *w = l->garbage;

        l->garbage = w->next;
        free(w);
    }
}

/* ---- new connections ---- */

/* Closes connections that are idle; false if there is none. */
static bool make_room(struct loop *l)
{
    struct client *c = TAILQ_FIRST(&l->clients), *next;
    unsigned closed = 0;

    for (; c != NULL && closed < VICTIMS; c = next) {
        next = TAILQ_NEXT(c, link);
        if ((c->state != CLIENT_RECEIVING && c->state != CLIENT_HTTP2 && c->state != CLIENT_LINGERING) ||
            !LIST_EMPTY(&c->rpcs) || l->now < c->progress_ms + l->http->limits.idle_ms)
            continue;
        client_close(l, c);
        closed++;
    }
    atomic_fetch_add(&l->http->cut, closed);
    return closed > 0;
}

static void accept_some(struct loop *l, struct acceptor *a)
{
    for (unsigned i = 0; i < ACCEPTED_MAX && a->pending && !l->full; i++) {
        int fd = -1, error = EMFILE;

        if (atomic_load(&l->http->clients) < l->http->clients_max) {
            fd = accept4(a->from->fd, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
            error = errno;
        }
        if (fd >= 0)
            client_accept(l, a->from, fd);
        else if (err_lacks_resources(error))
            l->full = !make_room(l);
        else
            a->pending = error != EAGAIN;
    }
}

static void on_connection(struct loop *l, struct watched *w, uint32_t events)
{
    (void)l;
    (void)events;
    ((struct acceptor *)w)->pending = true;
}

/* True: there are more. */
static bool accept_clients(struct loop *l)
{
    bool more = false;

    for (unsigned i = 0; i < l->http->listener_count; i++) {
        accept_some(l, &l->acceptors[i]);
        more = more || (l->acceptors[i].pending && !l->full);
    }
    return more;
}

/* ---- the thread ---- */

static void tick(struct loop *l)
{
    struct client *c = TAILQ_FIRST(&l->clients), *next;

    if (l->now < l->tick_at)
        return;
    l->tick_at = l->now + l->http->limits.tick_ms;
    l->full = false;
    if (l->feed.count == 0 || service_follows(l->http->node))
        l->followed_at = l->now;
    calls_tick(l);
    (void)rpcs_tick(l, &l->served);
    for (; c != NULL; c = next) {
        next = TAILQ_NEXT(c, link);
        client_tick(l, c);
    }
}

static void on_timer(struct loop *l, struct watched *w, uint32_t events)
{
    (void)w;
    (void)events;
    l->timer_at = UINT64_MAX;
}

/* Has the timer end the next wait in time. It is only ever set earlier: a timeout for each wait
 * would cost more than a turn without work, above all in a virtual machine. False: no time is
 * left. */
static bool set_timer(struct loop *l)
{
    uint64_t at =
        TAILQ_EMPTY(&l->clients) && LIST_EMPTY(&l->served) && !l->full ? l->due : MIN(l->due, 1000 * l->tick_at);
    uint64_t now = 0;

    if (at >= l->timer_at)
        return true;
    now = clock_now_us();
    if (at <= now)
        return false;
    l->timer_at = at;
    CHECK(timerfd_settime(l->timer, 0, &(struct itimerspec){.it_value = clock_timespec(at - now)}, NULL) == 0);
    return true;
}

static void *run(void *data)
{
    struct loop *l = data;
    struct epoll_event events[EVENTS];
    int count = 0;

    /* In this order: loop_stop notifies after it has set the flag. */
    for (unsigned seen = notifier_read(l->notifier); !atomic_load(&l->stopping); seen = notifier_read(l->notifier)) {
        bool more;

        pool_serve(&l->offloaders);
        forward_receive(l);
        calls_answer(l);
        watches_serve(l, seen, count > 0 ? (unsigned)count : 0);
        for (struct client *c; (c = LIST_FIRST(&l->woken)) != NULL;) {
            LIST_REMOVE(c, woken);
            c->is_woken = false;
            client_advance(l, c);
        }
        more = accept_clients(l) || l->call_count > 0 || watches_have_more(l, seen);
        count = epoll_wait(l->epoll, events, EVENTS, !more && set_timer(l) && notifier_arm(l->notifier, seen) ? -1 : 0);
        if (count == 0 || clock_now_ms() > l->now) /* else more calls may come, and share a batch */
            calls_begin(l);
        l->now = clock_now_ms();
        for (int i = 0; i < count; i++) {
            struct watched *w = events[i].data.ptr;

            if (w != NULL) /* else the notifier */
                w->ready(l, w, events[i].events);
        }
        tick(l);
        free_garbage(l);
    }
    pool_stop(&l->pushers);
    while (!TAILQ_EMPTY(&l->clients))
        client_close(l, TAILQ_FIRST(&l->clients));
    rpcs_close(&l->served);
    return NULL;
}

void loop_start(struct http *h, struct why *why)
{
    struct epoll_event e = {.events = EPOLLIN | EPOLLET};
    struct loop *l = xcalloc(1, sizeof *l);
    bool good;

    l->http = h;
    h->loop = l; /* handlers in the new thread use it */
    l->notifier = service_notifier(h->node);
    l->self = worker_new(h);
    l->rpcs = rpcs_new();
    service_stamp(h->node, &l->self->result->stamp);
    l->now = clock_now_ms();
    feed_init(&l->feed, service_feed(h->node));
    pool_init(&l->pushers, "watch-pusher", MAX((unsigned)get_nprocs() / 2, 2), l->notifier);
    pool_init(&l->offloaders, "etcd-worker", 3, l->notifier); /* snapshots take at most two */
    TAILQ_INIT(&l->clients);
    STAILQ_INIT(&l->waiting);
    l->epoll = epoll_create1(EPOLL_CLOEXEC);
    l->timer = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC);
    l->timer_at = UINT64_MAX;
    l->timer_watched.ready = on_timer;
    good = epoll_ctl(l->epoll, EPOLL_CTL_ADD, l->notifier->descriptor, &e) == 0 &&
           loop_watch(l, l->timer, &l->timer_watched);
    for (unsigned i = 0; i < h->listener_count; i++) {
        l->acceptors[i] = (struct acceptor){.watched.ready = on_connection, .from = &h->listeners[i]};
        good = good && loop_watch(l, h->listeners[i].fd, &l->acceptors[i].watched);
    }
    if (good && thread_start(&l->thread, "http-loop", 0, run, l) == 0)
        return;
    (void)why_set(why, ERR_NO_RESOURCES, "no thread or no descriptor for the event loop: see ulimit -u and -n");
    loop_free(l);
    h->loop = NULL;
}

void loop_stop(struct loop *l)
{
    atomic_store(&l->stopping, true);
    notifier_notify(l->notifier);
    pthread_join(l->thread, NULL);
}

void loop_free(struct loop *l)
{
    if (l == NULL)
        return;
    relay_end_all(l);
    pool_stop(&l->offloaders);
    free(l->rpcs);
    free_garbage(l);
    client_free_spares(l);
    if (l->epoll >= 0)
        close(l->epoll);
    if (l->timer >= 0)
        close(l->timer);
    free(l);
}

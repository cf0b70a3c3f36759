/* Start and stop of the HTTP server. */
#include "front/http.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/thread.h"
#include "front/loop.h"
#include "front/routes.h"

#define DRAIN_STEP_MS 2
#define OTHER_FILES   112 /* descriptors for the stores, 2 links for each of 15 peers ... */
#define CLIENTS_MIN   16

const struct http_limits http_limits_default = {
    .stall_ms = 10000,
    .keep_alive_ms = 75000,
    .body_ms = 30000,
    .linger_ms = 1000,
    .idle_ms = 2000,
    .tick_ms = 250,
    .watch_stall_ms = 30000,
    .revision_ms = 10000,
    .leaderless_ms = 5000,
};

/* The stores and the peers need some descriptors, and a request at a worker two. */
int http_clients_max(unsigned threads, unsigned *out, struct why *why)
{
    unsigned others = OTHER_FILES + 2 * threads;
    struct rlimit limit;

    *out = UINT32_MAX;
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur >= UINT32_MAX)
        return 0;
    if (limit.rlim_cur < others + CLIENTS_MIN)
        return why_set(why, ERR_NO_RESOURCES, "%llu open files are too few: allow %u or more with ulimit -n",
                       (unsigned long long)limit.rlim_cur, others + CLIENTS_MIN);
    *out = (unsigned)limit.rlim_cur - others;
    return 0;
}

/* The option that sets the port. */
static const char *port_option(const struct http *h)
{
    static const char *const options[] = {[PROFILE_RAFTD] = "-port",
                                          [PROFILE_RAFTEXAMPLE] = "--port",
                                          [PROFILE_SHAJ13] = "-api",
                                          [PROFILE_BALSA] = "-http-server-port"};

    return h->listener_count > 0 ? "-admin" : options[h->listeners[0].profile];
}

static int listen_for(struct http *h, const struct listener *how, const char *bind, struct why *why)
{
    struct listener *l = &h->listeners[h->listener_count];
    int err, on = 1;

    *l = *how;
    err = socket_listen(bind, l->port, &l->fd, why);
    if (err == ERR_IN_USE)
        return why_set(why, err, "port %u on %s is taken: choose another with %s, or stop what listens there",
                       (unsigned)l->port, *bind != '\0' ? bind : "every address", port_option(h));
    if (err == ERR_PERMISSION)
        return why_set(why, err, "port %u is not allowed to this user: choose one above 1023 with %s",
                       (unsigned)l->port, port_option(h));
    if (err != 0)
        return err;
    (void)setsockopt(l->fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on); /* connections inherit it */
    (void)setsockopt(l->fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on); /* for silent watches */
    h->listener_count++;
    return 0;
}

static int start(struct http *h, const struct http_options *o, struct why *why)
{
    struct listener clients = {.port = o->port, .profile = o->profile, .local_only = o->local_only};
    struct listener admin = {.port = o->admin_port, .profile = PROFILE_RAFTD, .local_only = o->local_only};
    int err = http_clients_max(h->threads, &h->clients_max, why);

    clients.routes = routes_of(o->profile);
    admin.routes = &admin_routes;
    if (err == 0)
        err = listen_for(h, &clients, o->bind, why);
    if (err == 0 && o->admin_port != 0)
        err = listen_for(h, &admin, o->admin_bind, why);
    if (err != 0)
        return err;
    h->pool = workers_start(h, why);
    if (h->pool != NULL)
        loop_start(h, why);
    return h->loop != NULL ? 0 : ERR_NO_RESOURCES;
}

int http_start_limited(const struct http_options *o, const struct http_limits *limits, struct node *n,
                       struct http **out, struct why *why)
{
    struct http *h = xcalloc(1, sizeof *h);
    sigset_t before;
    int err;

    h->node = n;
    h->max_value_size = o->max_value_size;
    h->threads = o->threads > 0 ? o->threads : 1;
    h->limits = *limits;
    h->tls = o->tls;
    h->speaks_tls = o->tls != NULL;
    h->started_s = time(NULL);
    pthread_mutex_init(&h->lock, NULL);
    thread_block_signals(&before); /* civetweb starts threads */
    err = start(h, o, why);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (err != 0)
        http_stop(h);
    else
        *out = h;
    return err;
}

int http_start(const struct http_options *o, struct node *n, struct http **out, struct why *why)
{
    struct http_limits limits = http_limits_default;

    limits.keep_alive_ms = o->idle_ms != 0 ? o->idle_ms : limits.keep_alive_ms;
    return http_start_limited(o, &limits, n, out, why);
}

void http_set_tls(struct http *h, struct tls_context *c)
{
    pthread_mutex_lock(&h->lock);
    tls_context_free(h->tls);
    h->tls = c;
    pthread_mutex_unlock(&h->lock);
}

/* Returns when no request is in flight and, while retiring, none has arrived for quiet_ms. */
static void await_quiet(struct http *h, unsigned quiet_ms, unsigned timeout_ms)
{
    uint64_t until = clock_now_ms() + timeout_ms;

    while ((atomic_load(&h->in_flight) > 0 || clock_now_ms() < atomic_load(&h->last_arrival_ms) + quiet_ms) &&
           clock_now_ms() < until)
        usleep(1000 * DRAIN_STEP_MS);
}

void http_retire(struct http *h, unsigned quiet_ms, unsigned timeout_ms)
{
    atomic_store(&h->last_arrival_ms, clock_now_ms());
    atomic_store(&h->stage, HTTP_RETIRING);
    await_quiet(h, quiet_ms, timeout_ms);
}

void http_drain(struct http *h, unsigned timeout_ms)
{
    atomic_store(&h->stage, HTTP_STOPPING);
    await_quiet(h, 0, timeout_ms);
}

struct worker *worker_new(struct http *h)
{
    struct worker *w = xcalloc(1, sizeof *w);

    w->result = xcalloc(1, sizeof *w->result);
    bytes_init(&w->out, SIZE_MAX / 2);
    bytes_init(&w->body, SIZE_MAX / 2); /* exchange_body checks the limit */
    bytes_init(&w->value, SIZE_MAX / 2);
    bytes_init(&w->extra, SIZE_MAX / 2);
    bytes_init(&w->text, SIZE_MAX / 2);
    pthread_mutex_lock(&h->lock);
    w->next = h->workers;
    h->workers = w;
    pthread_mutex_unlock(&h->lock);
    return w;
}

static void worker_free(struct worker *w)
{
    bytes_clear(&w->out);
    bytes_clear(&w->body);
    bytes_clear(&w->value);
    bytes_clear(&w->extra);
    bytes_clear(&w->text);
    free(w->result);
    free(w);
}

void http_stop(struct http *h)
{
    if (h == NULL)
        return;
    atomic_store(&h->stage, HTTP_STOPPING);
    if (h->loop != NULL)
        loop_stop(h->loop);
    workers_stop(h->pool);
    loop_free(h->loop);
    for (unsigned i = 0; i < h->listener_count; i++)
        close(h->listeners[i].fd);
    while (h->workers != NULL) {
        struct worker *w = h->workers;

        h->workers = w->next;
        worker_free(w);
    }
    tls_context_free(h->tls);
    pthread_mutex_destroy(&h->lock);
    free(h);
}

#include "front/http.h"

#include <signal.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/thread.h"
#include "front/loop.h"
#include "front/relay.h"
#include "front/workers.h"
#include "net/socket.h"

const struct http_limits http_limits_default = {
    .stall_ms = HTTP_STALL_MS,
    .pressed_ms = HTTP_PRESSED_MS,
    .stream_stall_ms = HTTP_STREAM_STALL_MS,
    .keep_alive_ms = HTTP_KEEP_ALIVE_MS,
    .body_ms = HTTP_BODY_MS,
    .leaderless_ms = HTTP_LEADERLESS_MS,
    .linger_ms = HTTP_LINGER_MS,
    .tick_ms = HTTP_TICK_MS,
    .memory_bytes = MEMORY_BUDGET_BYTES,
};

/* ---- start ---- */

enum err http_clients_max(unsigned workers, unsigned *out, struct why *why)
{
    unsigned others = HTTP_OTHER_FILES + HTTP_WORKER_FILES * workers;
    struct rlimit limit;

    *out = UINT32_MAX;
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur >= UINT32_MAX)
        return 0;
    if (limit.rlim_cur < others + HTTP_CLIENTS_MIN)
        return why_set(why, ERR_NO_RESOURCES, "%llu open files are too few: allow %u or more with ulimit -n",
                       (unsigned long long)limit.rlim_cur, others + HTTP_CLIENTS_MIN);
    *out = (unsigned)limit.rlim_cur - others;
    return 0;
}

struct http *http_new(const struct http_options *o)
{
    struct http *h = xcalloc(1, sizeof *h);

    h->limits = o->limits;
    h->worker_count = MAX(o->workers, 1);
    h->threads = xcalloc(1 + h->worker_count, sizeof *h->threads);
    for (unsigned i = 0; i <= h->worker_count; i++) {
        bytes_init(&h->threads[i].out, BYTES_NO_LIMIT);
        bytes_init(&h->threads[i].body, BYTES_NO_LIMIT); /* http_body_receive checks a limit */
    }
    h->tls = o->tls;
    h->speaks_tls = o->tls != NULL;
    pthread_mutex_init(&h->tls_lock, NULL);
    pthread_mutex_init(&h->crowding_lock, NULL);
    memory_init(&h->memory, o->limits.memory_bytes);
    h->loop = loop_new(h, o->notifier);
    return h;
}

enum err http_listen(struct http *h, const char *bind, const struct listener *listener, struct why *why)
{
    const unsigned port = listener->port;
    int fd = -1;
    enum err err = socket_listen(bind, listener->port, &fd, why);

    CHECK(h->listener_count < HTTP_LISTENERS_MAX);
    if (err == ERR_IN_USE)
        return why_set(why, err,
                       "port %u on %s is in use: choose another with %s, or stop the process that listens on it", port,
                       *bind != '\0' ? bind : "every address", listener->option);
    if (err == ERR_PERMISSION)
        return why_set(why, err, "this user may not listen on port %u: choose a port above 1023 with %s", port,
                       listener->option);
    if (err != 0)
        return err;
    socket_set_client_options(fd);
    h->listeners[h->listener_count] = *listener;
    h->listeners[h->listener_count].fd = fd;
    h->listeners[h->listener_count].speaks_tls = h->speaks_tls && !listener->is_plain;
    h->listener_count++;
    return 0;
}

enum err http_start(struct http *h, struct why *why)
{
    sigset_t before;
    enum err err = http_clients_max(h->worker_count, &h->clients_max, why);

    if (err != 0)
        return err;
    thread_block_signals(&before); /* for the threads that civetweb starts */
    err = workers_start(h, &h->workers, why);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (err != 0)
        return err;
    return loop_start(h->loop, why);
}

/* ---- TLS ---- */

void http_set_tls(struct http *h, struct tls_context *c)
{
    pthread_mutex_lock(&h->tls_lock);
    tls_context_free(h->tls);
    h->tls = c;
    atomic_fetch_add(&h->tls_generation, 1);
    pthread_mutex_unlock(&h->tls_lock);
}

enum err http_reload_revocations(struct http *h, struct why *why)
{
    enum err err = 0;

    if (h->tls != NULL)
        err = tls_context_reload_revocations(h->tls, why);
    pthread_mutex_lock(&h->tls_lock);
    atomic_fetch_add(&h->tls_generation, 1);
    pthread_mutex_unlock(&h->tls_lock);
    return err;
}

int64_t http_tls_expiry(struct http *h)
{
    int64_t expiry_s = 0;

    pthread_mutex_lock(&h->tls_lock);
    if (h->tls != NULL)
        expiry_s = tls_context_expiry(h->tls);
    pthread_mutex_unlock(&h->tls_lock);
    return expiry_s;
}

/* ---- stop ---- */

static bool is_quiet(struct http *h, unsigned quiet_ms)
{
    if (atomic_load(&h->in_flight) > 0)
        return false;
    return clock_now_ms() >= atomic_load(&h->last_arrival_ms) + quiet_ms;
}

static void await_quiet(struct http *h, unsigned quiet_ms, unsigned timeout_ms)
{
    uint64_t until = clock_now_ms() + timeout_ms;

    while (!is_quiet(h, quiet_ms) && clock_now_ms() < until)
        usleep(1000 * HTTP_DRAIN_POLL_MS);
}

static void enter_stage(struct http *h, enum http_stage stage)
{
    atomic_store(&h->stage, stage);
    notifier_notify(h->loop->notifier);
}

void http_retire(struct http *h, unsigned quiet_ms, unsigned timeout_ms)
{
    atomic_store(&h->last_arrival_ms, clock_now_ms());
    enter_stage(h, HTTP_RETIRING);
    await_quiet(h, quiet_ms, timeout_ms);
}

void http_close(struct http *h, unsigned timeout_ms)
{
    const uint64_t until = clock_now_ms() + timeout_ms;

    for (unsigned i = 0; i < h->listener_count; i++)
        socket_refuse_new_connections(h->listeners[i].fd);
    enter_stage(h, HTTP_CLOSING);
    while (!atomic_load(&h->has_closed) && clock_now_ms() < until)
        usleep(1000 * HTTP_DRAIN_POLL_MS);
}

void http_drain(struct http *h, unsigned timeout_ms)
{
    enter_stage(h, HTTP_STOPPING);
    await_quiet(h, 0, timeout_ms);
}

/* The event loop stops first: closing the clients tells the workers to give up their requests. */
void http_stop(struct http *h)
{
    atomic_store(&h->stage, HTTP_STOPPING);
    loop_stop(h->loop);
    workers_stop(h->workers);
    h->workers = NULL;
    relays_end_all(h->loop->relays);
}

void http_free(struct http *h)
{
    CHECK(h->workers == NULL);
    loop_free(h->loop);
    for (unsigned i = 0; i < h->listener_count; i++)
        close(h->listeners[i].fd);
    for (unsigned i = 0; i <= h->worker_count; i++) {
        bytes_clear(&h->threads[i].out);
        bytes_clear(&h->threads[i].body);
    }
    free(h->threads);
    tls_context_free(h->tls);
    memory_clear(&h->memory);
    pthread_mutex_destroy(&h->tls_lock);
    pthread_mutex_destroy(&h->crowding_lock);
    free(h);
}

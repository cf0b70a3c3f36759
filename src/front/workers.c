#include "front/workers.h"

#include <civetweb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/advice.h"
#include "base/check.h"
#include "base/log_limit.h"
#include "base/text.h"
#include "base/thread.h"
#include "front/http1.h"
#include "front/limits.h"

#define ENDLESS_BODY  (1ULL << 60) /* as a Content-Length: the body ends with the connection */
#define SECRET_DIGITS 32

/* The kinds of thread that civetweb announces. */
enum { CIVETWEB_ACCEPTOR = 0, CIVETWEB_WORKER = 1 };

struct workers {
    struct http *http;
    struct mg_context *civetweb;
    uint16_t port;
    char path_prefix[SECRET_DIGITS + sizeof "//"]; /* "/SECRET/" */
    atomic_bool has_acceptor;                      /* civetweb's accepting thread has begun */
    atomic_uint begun;                             /* workers that have begun */

    pthread_mutex_t lock; /* guards the next two */
    bool is_starting;     /* civetweb's first message is kept instead of logged */
    struct why complaint;

    _Atomic(struct http_request *) slots[]; /* one for each worker; NULL: free */
};

/* ---- the event loop's side ---- */

static unsigned fill_slot(struct workers *all, struct http_request *r)
{
    unsigned slot = 0;

    while (atomic_load(&all->slots[slot]) != NULL) { /* only this thread fills slots */
        slot++;
        CHECK(slot < all->http->worker_count);
    }
    atomic_store(&all->slots[slot], r);
    return slot;
}

int workers_connect(struct workers *all, struct http_request *r, struct bytes *greeting)
{
    struct sockaddr_in to = {.sin_family = AF_INET, .sin_port = htons(all->port)};
    const struct linger reset = {.l_onoff = 1, .l_linger = 0}; /* no port stays in TIME_WAIT */
    const unsigned long long length = r->body.is_whole ? 0 : ENDLESS_BODY;
    const int on = 1;
    const int fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

    if (fd < 0)
        return -1;
    to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    (void)setsockopt(fd, SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    (void)connect(fd, (const struct sockaddr *)&to, sizeof to); /* an event tells the result */
    bytes_printf(greeting, "POST %s%u HTTP/1.1\r\nHost: raftd\r\nContent-Length: %llu\r\n\r\n", all->path_prefix,
                 fill_slot(all, r), length);
    return fd;
}

void workers_withdraw(struct workers *all, struct http_request *r)
{
    for (unsigned slot = 0; slot < all->http->worker_count; slot++) {
        struct http_request *expected = r;

        (void)atomic_compare_exchange_strong(&all->slots[slot], &expected, NULL);
    }
}

/* ---- the worker's side ---- */

size_t worker_read(struct http_request *r, void *data, size_t size)
{
    const enum time_use before = stopwatch_switch_thread(TIME_RECEIVING);
    int received = 0;

    /* 0 means that nothing came within WORKER_SILENT_MS. The event loop decides when that is too
     * long. */
    while (received == 0 && !atomic_load(&r->shared.is_abandoned))
        received = mg_read(r->worker, data, size);
    (void)stopwatch_switch_thread(before);
    return received > 0 ? (size_t)received : 0;
}

static void yield_if_one_of_many(const struct http_request *r)
{
    if (atomic_load(&r->http->busy_workers) >= WORKER_YIELDING_MIN)
        thread_yield_if_due();
}

bool worker_write(struct http_request *r, struct view data)
{
    const enum time_use before = stopwatch_switch_thread(TIME_SENDING);

    /* civetweb fails in the same way for a slow reader and for one that has gone. So the worker
     * tries again until the event loop says that the client has gone. */
    while (data.size > 0 && !atomic_load(&r->shared.is_abandoned)) {
        int sent = mg_write(r->worker, data.data, MIN(data.size, WORKER_WRITE_MAX_BYTES));

        if (sent > 0)
            data = view_of(data.data + sent, data.size - (size_t)sent);
        if (data.size > 0)
            yield_if_one_of_many(r);
    }
    (void)stopwatch_switch_thread(before);
    return data.size == 0;
}

/* The request that the sender of this path has put into a slot; NULL: it is not the event loop. */
static struct http_request *take_request(struct workers *all, const char *path)
{
    uint64_t slot = 0;

    if (path == NULL || !view_starts_with(view_of_text(path), view_of_text(all->path_prefix)))
        return NULL;
    if (text_u64(path + strlen(all->path_prefix), all->http->worker_count - 1, &slot) != 0)
        return NULL;
    return atomic_exchange(&all->slots[slot], NULL);
}

static int on_request(struct mg_connection *connection)
{
    static const char refused[] = "HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\nConnection: close\r\n\r\n";
    struct workers *all = mg_get_user_data(mg_get_context(connection));
    struct http_request *r = take_request(all, mg_get_request_info(connection)->local_uri_raw);

    if (r == NULL) {
        (void)mg_write(connection, refused, strlen(refused));
        return 403;
    }
    r->worker = connection;
    r->thread = mg_get_thread_pointer(connection);
    request_run_in_worker(r);
    atomic_store(&r->shared.is_served, true);
    return 200; /* any status tells civetweb that the request is answered */
}

/* ---- start and stop ---- */

static int on_log(const struct mg_connection *connection, const char *message)
{
    struct workers *all = mg_get_user_data(mg_get_context(connection));

    if (strstr(message, "buffer for worker") != NULL)
        DIE("out of memory: no buffer for an HTTP thread");
    pthread_mutex_lock(&all->lock);
    if (!all->is_starting)
        log_limited(LOG_LEVEL_WARN, "messages of civetweb", "http: message=\"%s\"", message);
    else if (all->complaint.text[0] == '\0') /* the first message is closest to the cause */
        snprintf(all->complaint.text, sizeof all->complaint.text, "%s", message);
    pthread_mutex_unlock(&all->lock);
    return 1; /* civetweb is not to write it anywhere */
}

/* Returns what mg_get_thread_pointer is to give in this thread. */
static void *on_thread(const struct mg_context *civetweb, int kind)
{
    struct workers *all = mg_get_user_data(civetweb);
    unsigned number;

    if (kind == CIVETWEB_ACCEPTOR)
        atomic_store(&all->has_acceptor, true);
    if (kind != CIVETWEB_WORKER)
        return NULL;
    number = atomic_fetch_add(&all->begun, 1) + 1;
    CHECK(number <= all->http->worker_count);
    return &all->http->threads[number];
}

/* The accepting thread may exist, and not have run yet. */
static void await_acceptor(struct workers *all)
{
    for (unsigned polls = 0; polls < WORKER_ACCEPTOR_POLLS; polls++) {
        if (atomic_load(&all->has_acceptor))
            return;
        usleep(WORKER_ACCEPTOR_POLL_US);
    }
}

/* If a worker cannot be started, civetweb continues with fewer. If its accepting thread cannot be
 * started, civetweb reports nothing, never answers, and cannot be stopped. So in both cases the
 * process ends. */
static void require_threads(struct workers *all)
{
    const unsigned workers = all->http->worker_count;
    bool lacks_workers;

    pthread_mutex_lock(&all->lock);
    lacks_workers = strstr(all->complaint.text, "Cannot start worker thread") != NULL;
    all->is_starting = false;
    pthread_mutex_unlock(&all->lock);
    if (!lacks_workers)
        await_acceptor(all);
    if (lacks_workers || !atomic_load(&all->has_acceptor))
        DIE(advice("cannot start all %u threads of the HTTP server: see ulimit -u, and -v and -d for their stacks; or "
                   "lower -threads"),
            workers);
}

static void choose_secret(struct workers *all)
{
    uint8_t random[SECRET_DIGITS / 2];
    char digits[SECRET_DIGITS + 1];

    if (getrandom(random, sizeof random, 0) != sizeof random)
        DIE("no random numbers: getrandom fails");
    text_hex(digits, random, sizeof random);
    snprintf(all->path_prefix, sizeof all->path_prefix, "/%s/", digits);
}

static struct mg_context *start_civetweb(struct workers *all)
{
    static const struct mg_callbacks callbacks = {
        .begin_request = on_request, .log_message = on_log, .init_thread = on_thread};
    char threads[16], timeout[16];
    /* clang-format off */
    const char *options[] = {
        "listening_ports", "127.0.0.1:0",
        "num_threads", threads,
        "request_timeout_ms", timeout,
        "tcp_nodelay", "1",
        "enable_auth_domain_check", "no",
        "decode_url", "no",
        NULL,
    };
    /* clang-format on */

    snprintf(threads, sizeof threads, "%u", all->http->worker_count);
    snprintf(timeout, sizeof timeout, "%d", WORKER_SILENT_MS);
    mg_init_library(0);
    return mg_start(&callbacks, all, options);
}

enum err workers_start(struct http *h, struct workers **out, struct why *why)
{
    struct workers *all = xcalloc(1, sizeof *all + h->worker_count * sizeof all->slots[0]);
    struct mg_server_port port = {};

    all->http = h;
    all->is_starting = true;
    pthread_mutex_init(&all->lock, NULL);
    choose_secret(all);
    all->civetweb = start_civetweb(all);
    if (all->civetweb == NULL || mg_get_server_ports(all->civetweb, 1, &port) != 1) {
        enum err err =
            why_set(why, ERR_NO_RESOURCES, "cannot start the HTTP server's threads: %s", all->complaint.text);

        workers_stop(all);
        return err;
    }
    require_threads(all);
    all->port = (uint16_t)port.port;
    *out = all;
    return 0;
}

static bool listens_on(int fd, uint16_t port)
{
    struct sockaddr_in address = {};
    int listens = 0;
    socklen_t address_size = sizeof address, flag_size = sizeof listens;

    if (getsockopt(fd, SOL_SOCKET, SO_ACCEPTCONN, &listens, &flag_size) != 0 || !listens)
        return false;
    if (getsockname(fd, (struct sockaddr *)&address, &address_size) != 0)
        return false;
    return ntohs(address.sin_port) == port;
}

/* civetweb looks whether it is to stop every two seconds, and when its listening socket has an
 * event. It does not tell which descriptor that is. */
static void wake_acceptor(uint16_t port)
{
    for (int fd = 0; fd < WORKER_LISTENER_FD_MAX; fd++)
        if (listens_on(fd, port))
            shutdown(fd, SHUT_RDWR);
}

void workers_stop(struct workers *all)
{
    if (all == NULL)
        return;
    if (all->civetweb != NULL) {
        wake_acceptor(all->port);
        mg_stop(all->civetweb);
    }
    mg_exit_library();
    pthread_mutex_destroy(&all->lock);
    free(all);
}

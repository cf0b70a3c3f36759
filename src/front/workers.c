/* The threads in which handlers may wait: those of civetweb, which listens on a private port of the
 * loopback interface.
 *
 * Only the event loop may use that port. Its requests have a secret of this process and the place
 * of their exchange as the path, and nothing else: head and limits were checked before, so there is
 * no second parser that could disagree. Another local process gets 403, or is disconnected after
 * SILENT_MS, and never holds a handler for longer. */
#include <civetweb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "base/logger.h"
#include "front/loop.h"

#define SILENT_MS   1000
#define LONG_BODY   (1ULL << 60) /* its end is that of the connection */
#define SECRET_SIZE 32           /* hexadecimal digits */

struct workers {
    struct mg_context *context;
    struct http *http;
    uint16_t port;
    char secret[SECRET_SIZE + 1];
    atomic_bool accepting; /* civetweb's accepting thread has started */
    pthread_mutex_t lock;  /* guards `complaint` */
    bool starting;         /* until then civetweb's messages are kept */
    struct why complaint;
    _Atomic(struct exchange *) places[]; /* for the next worker; one for each */
};

/* ---- the event loop's side ---- */

int workers_connect(struct workers *p, struct exchange *x, struct bytes *request)
{
    struct sockaddr_in to = {.sin_family = AF_INET, .sin_port = htons(p->port)};
    const struct linger reset = {.l_onoff = 1}; /* no port stays in TIME_WAIT */
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0), on = 1;
    unsigned place = 0;

    if (fd < 0)
        return -1;
    for (struct exchange *none = NULL; !atomic_compare_exchange_strong(&p->places[place], &none, x); none = NULL)
        CHECK(++place < p->http->threads);
    to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    (void)setsockopt(fd, SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    (void)connect(fd, (const struct sockaddr *)&to, sizeof to); /* an event tells the result */
    bytes_printf(request, "POST /%s/%u HTTP/1.1\r\nHost: raftd\r\nContent-Length: %llu\r\n\r\n", p->secret, place,
                 x->body_taken ? 0 : LONG_BODY);
    return fd;
}

void workers_disconnect(struct workers *p, struct exchange *x)
{
    if (atomic_load(&x->served))
        return;
    x->close = true;
    for (unsigned i = 0; i < p->http->threads; i++) {
        struct exchange *here = x;

        (void)atomic_compare_exchange_strong(&p->places[i], &here, NULL);
    }
}

/* ---- the worker's side ---- */

size_t worker_read(struct exchange *x, void *data, size_t size)
{
    int n = 0;

    /* 0: nothing within SILENT_MS, which the event loop decides about. */
    while (n == 0 && !atomic_load(&x->abandoned))
        n = mg_read(x->connection, data, size);
    return n > 0 ? (size_t)n : 0;
}

bool worker_write(struct exchange *x, const void *data, size_t size)
{
    const char *p = data;

    while (size > 0 && !atomic_load(&x->abandoned)) {
        int n = mg_write(x->connection, p, size < SMALL_MAX ? size : SMALL_MAX);

        /* It does not tell a slow reader from an end, of which the event loop tells. */
        if (n > 0) {
            p += n;
            size -= (size_t)n;
        }
    }
    return size == 0;
}

/* The exchange that waits for the sender of this path; NULL: it is not the event loop. */
static struct exchange *take_exchange(struct workers *p, const char *path)
{
    unsigned place = 0;

    if (path == NULL || strlen(path) < SECRET_SIZE + 3 || memcmp(path + 1, p->secret, SECRET_SIZE) != 0 ||
        sscanf(path + SECRET_SIZE + 2, "%u", &place) != 1 || place >= p->http->threads)
        return NULL;
    return atomic_exchange(&p->places[place], NULL);
}

static int on_request(struct mg_connection *connection)
{
    static const char refused[] = "HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\nConnection: close\r\n\r\n";
    struct workers *p = mg_get_user_data(mg_get_context(connection));
    struct exchange *x = take_exchange(p, mg_get_request_info(connection)->local_uri_raw);

    if (x == NULL) {
        (void)mg_write(connection, refused, sizeof refused - 1);
        return 403;
    }
    x->connection = connection;
    x->worker = mg_get_thread_pointer(connection);
    exchange_serve(x);
    exchange_close(x);
    atomic_store(&x->served, true);
    return 200;
}

/* ---- start and stop ---- */

static int on_log(const struct mg_connection *connection, const char *message)
{
    struct workers *p = mg_get_user_data(mg_get_context(connection));

    if (strstr(message, "buffer for worker") != NULL)
        DIE("out of memory: no buffer for an HTTP thread");
    pthread_mutex_lock(&p->lock);
    /* The first message is closest to the cause. */
    if (p->starting && p->complaint.text[0] == '\0')
        snprintf(p->complaint.text, sizeof p->complaint.text, "%s", message);
    else if (!p->starting)
        log_warn("http: message=\"%s\"", message);
    pthread_mutex_unlock(&p->lock);
    return 1;
}

static void *on_thread(const struct mg_context *context, int type)
{
    struct workers *p = mg_get_user_data(context);

    if (type == 0)
        atomic_store(&p->accepting, true);
    return type == 1 ? worker_new(p->http) : NULL;
}

static unsigned thread_count(void)
{
    struct stat st;

    return stat("/proc/self/task", &st) == 0 ? (unsigned)st.st_nlink : 0; /* plus a constant */
}

/* If a worker thread cannot be started, civetweb continues with fewer. If its accepting thread
 * cannot be started, civetweb reports nothing, never answers, and cannot be stopped. So in both
 * cases the process ends. */
static void require_threads(struct workers *p, unsigned before)
{
    bool all;

    pthread_mutex_lock(&p->lock);
    all = strstr(p->complaint.text, "Cannot start worker thread") == NULL;
    p->starting = false;
    pthread_mutex_unlock(&p->lock);
    while (!atomic_load(&p->accepting) && thread_count() > before + p->http->threads)
        usleep(200); /* it has started, but has not run yet */
    if (!all || !atomic_load(&p->accepting))
        DIE("cannot start all %u threads of the HTTP server: see ulimit -u, and -v and -d for their stacks; or lower "
            "-threads",
            p->http->threads);
}

struct workers *workers_start(struct http *h, struct why *why)
{
    static const struct mg_callbacks callbacks = {
        .begin_request = on_request, .log_message = on_log, .init_thread = on_thread};
    char threads[16], silent[16];
    const char *options[] = {"listening_ports",
                             "127.0.0.1:0",
                             "num_threads",
                             threads,
                             "request_timeout_ms",
                             silent,
                             "tcp_nodelay",
                             "1",
                             "enable_auth_domain_check",
                             "no",
                             "decode_url",
                             "no",
                             NULL};
    struct workers *p = xcalloc(1, sizeof *p + h->threads * sizeof p->places[0]);
    struct mg_server_port port = {0};
    unsigned before = thread_count();
    uint8_t random[SECRET_SIZE / 2];

    p->http = h;
    p->starting = true;
    pthread_mutex_init(&p->lock, NULL);
    if (getrandom(random, sizeof random, 0) != sizeof random)
        DIE("no random numbers: getrandom fails");
    text_hex(p->secret, random, sizeof random);
    snprintf(threads, sizeof threads, "%u", h->threads);
    snprintf(silent, sizeof silent, "%d", SILENT_MS);
    mg_init_library(0);
    p->context = mg_start(&callbacks, p, options);
    if (p->context == NULL || mg_get_server_ports(p->context, 1, &port) != 1) {
        (void)why_set(why, ERR_NO_RESOURCES, "cannot start the HTTP server's threads: %s", p->complaint.text);
        workers_stop(p);
        return NULL;
    }
    require_threads(p, before);
    p->port = (uint16_t)port.port;
    return p;
}

/* civetweb looks every two seconds whether it is to stop, and when its listening socket has an
 * event. It does not tell which that is. */
static void wake_listener(uint16_t port)
{
    for (int fd = 0; fd < 1024; fd++) {
        struct sockaddr_in at = {.sin_port = 0};
        socklen_t size = sizeof at, length = sizeof(int);
        int listens = 0;

        if (getsockopt(fd, SOL_SOCKET, SO_ACCEPTCONN, &listens, &length) == 0 && listens &&
            getsockname(fd, (struct sockaddr *)&at, &size) == 0 && ntohs(at.sin_port) == port)
            shutdown(fd, SHUT_RDWR);
    }
}

void workers_stop(struct workers *p)
{
    if (p == NULL)
        return;
    if (p->context != NULL) {
        wake_listener(p->port);
        mg_stop(p->context);
    }
    mg_exit_library();
    pthread_mutex_destroy(&p->lock);
    free(p);
}

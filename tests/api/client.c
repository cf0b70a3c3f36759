#include "client.h"

#include <arpa/inet.h>
#include <check.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "stored_users.h"

#define FIRST_PORT 21500
#define PORTS      490
#define PATIENCE_S 60 /* for a busy machine, and a build with a sanitizer */

#define NEVER_MS 600000

const struct http_limits patient = {
    .stall_ms = NEVER_MS,
    .keep_alive_ms = NEVER_MS,
    .body_ms = NEVER_MS,
    .linger_ms = 200,
    .pressed_ms = NEVER_MS,
    .tick_ms = 20,
};

const struct http_limits quick = {
    .stall_ms = 1000,
    .keep_alive_ms = NEVER_MS,
    .body_ms = 400,
    .linger_ms = 200,
    .pressed_ms = 150,
    .tick_ms = 20,
};

static struct response last;
static char last_field[1024];

uint64_t now_ms(void)
{
    return clock_now_ms();
}

void wait_ms(unsigned ms)
{
    nanosleep(&(struct timespec){.tv_sec = ms / 1000, .tv_nsec = (long)(ms % 1000) * 1000000}, NULL);
}

struct options world_server;

struct apis_options world_options(unsigned threads, const struct http_limits *limits)
{
    world_server = (struct options){.listen = "localhost"};
    return (struct apis_options){.server = &world_server,
                                 .workers = threads,
                                 .limits = *limits,
                                 .users = test_users(),
                                 .api = {.max_value_size = MAX_VALUE,
                                         .max_txn_ops = OPTIONS_TXN_OPS_DEFAULT,
                                         .progress_notify_ms = API_WATCH_PROGRESS_MS,
                                         .watch_progress_ms = API_WATCH_PROGRESS_MS}};
}

struct world *start_world(unsigned threads, const struct http_limits *limits)
{
    return start_world_of(PROFILE_RAFTD, threads, limits);
}

struct world *start_world_of(enum profile profile, unsigned threads, const struct http_limits *limits)
{
    struct world *w = xcalloc(1, sizeof *w);
    struct apis_options options = world_options(threads, limits);
    struct why why = {};
    enum err err = ERR_IN_USE;

    world_server.profile = profile;
    w->node = fake_new();
    w->fake = fake_of(w->node);
    for (unsigned i = 0; err == ERR_IN_USE && i < PORTS; i++) {
        world_server.port = w->port = (uint16_t)(FIRST_PORT + clock_random() % PORTS);
        err = apis_start(&options, w->node, &w->apis, &why);
    }
    ck_assert_msg(err == 0, "%s", why.text);
    return w;
}

void end_world(struct world *w)
{
    apis_stop(w->apis);
    fake_free(w->node);
    free(w);
    free(last.body);
    last.body = NULL;
}

struct client *connect_client_from(struct world *w, unsigned host)
{
    struct client *c = xcalloc(1, sizeof *c);
    struct sockaddr_in to = {.sin_family = AF_INET, .sin_port = htons(w->port)};
    struct sockaddr_in from = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK - 1 + host)};
    struct timeval patience = {.tv_sec = PATIENCE_S};
    int on = 1;

    to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    c->fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    ck_assert_int_ge(c->fd, 0);
    setsockopt(c->fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
    setsockopt(c->fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    if (host != 1)
        ck_assert_int_eq(bind(c->fd, (struct sockaddr *)&from, sizeof from), 0);
    ck_assert_int_eq(connect(c->fd, (struct sockaddr *)&to, sizeof to), 0);
    return c;
}

struct client *connect_client(struct world *w)
{
    return connect_client_from(w, 1);
}

void close_client(struct client *c)
{
    if (c == NULL)
        return;
    close(c->fd);
    free(c->got);
    free(c);
}

/* The server may have closed the connection already; the test looks at its response. */
void send_bytes(struct client *c, const void *data, size_t size)
{
    const char *p = data;

    while (size > 0) {
        ssize_t n = send(c->fd, p, size, MSG_NOSIGNAL);

        if (n <= 0)
            return;
        p += n;
        size -= (size_t)n;
    }
}

void send_text(struct client *c, const char *text)
{
    send_bytes(c, text, strlen(text));
}

void send_format(struct client *c, const char *format, ...)
{
    char text[8192];
    va_list args;

    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    send_text(c, text);
}

/* Reads more bytes; false: the connection has ended. */
static bool read_more(struct client *c)
{
    ssize_t n;

    c->got = xrealloc(c->got, c->size + 65536 + 1);
    n = recv(c->fd, c->got + c->size, 65536, 0);
    if (n <= 0)
        return false;
    c->size += (size_t)n;
    c->got[c->size] = '\0';
    return true;
}

static void consume(struct client *c, size_t size)
{
    memmove(c->got, c->got + size, c->size - size + 1);
    c->size -= size;
}

static const char *find_field(const char *head, const char *name)
{
    size_t size = strlen(name);

    for (const char *p = strstr(head, "\r\n"); p != NULL; p = strstr(p, "\r\n")) {
        p += 2;
        if (strncasecmp(p, name, size) == 0 && p[size] == ':')
            return p + size + 1 + strspn(p + size + 1, " ");
    }
    return NULL;
}

const char *field(const struct response *a, const char *name)
{
    const char *value = find_field(a->head, name);

    snprintf(last_field, sizeof last_field, "%.*s", value != NULL ? (int)strcspn(value, "\r") : 0, value);
    return last_field;
}

static void append_body(const char *data, size_t size)
{
    last.body = xrealloc(last.body, last.size + size + 1);
    memcpy(last.body + last.size, data, size);
    last.size += size;
    last.body[last.size] = '\0';
}

static bool receive_until(struct client *c, size_t size)
{
    while (c->size < size)
        if (!read_more(c))
            return false;
    return true;
}

static void receive_sized(struct client *c, size_t size)
{
    last.broken = !receive_until(c, size);
    if (last.broken)
        size = c->size;
    append_body(c->got, size);
    consume(c, size);
}

static void receive_chunks(struct client *c)
{
    for (;;) {
        size_t size, line;
        char *end;

        while (c->size == 0 || strstr(c->got, "\r\n") == NULL) {
            if (!read_more(c)) {
                last.broken = true;
                return;
            }
        }
        size = strtoul(c->got, &end, 16);
        line = (size_t)(end - c->got) + 2;
        if (!receive_until(c, line + size + 2)) {
            last.broken = true;
            return;
        }
        append_body(c->got + line, size);
        consume(c, line + size + 2);
        if (size == 0)
            return;
    }
}

const struct response *receive(struct client *c, bool to_head)
{
    char *end = NULL;
    const char *length;
    size_t size;

    free(last.body);
    last = (struct response){.body = xcalloc(1, 1)};
    while (end == NULL) {
        if (c->size > 0)
            end = strstr(c->got, "\r\n\r\n");
        if (end == NULL && !read_more(c))
            return &last;
    }
    size = (size_t)(end - c->got) + 4;
    ck_assert_uint_lt(size, sizeof last.head);
    memcpy(last.head, c->got, size);
    consume(c, size);
    ck_assert_int_eq(sscanf(last.head, "HTTP/1.1 %d ", &last.status), 1);
    last.chunked = find_field(last.head, "Transfer-Encoding") != NULL;
    length = find_field(last.head, "Content-Length");
    if (to_head || last.status == 204 || last.status == 304 || last.status == 100)
        return &last;
    if (last.chunked)
        receive_chunks(c);
    else if (length != NULL)
        receive_sized(c, strtoul(length, NULL, 10));
    else
        while (read_more(c))
            ;
    if (!last.chunked && length == NULL)
        receive_sized(c, c->size);
    return &last;
}

bool is_closed(struct client *c)
{
    char byte;

    return c->size == 0 && recv(c->fd, &byte, 1, 0) <= 0;
}

const struct response *send_request(struct world *w, const char *method, const char *path, const char *headers,
                                    const char *body)
{
    struct client *c = connect_client(w);
    const struct response *a;

    send_format(c, "%s ", method);
    send_text(c, path);
    send_format(c, " HTTP/1.1\r\nHost: localhost\r\n");
    send_text(c, headers != NULL ? headers : "");
    if (body != NULL)
        send_format(c, "Content-Length: %zu\r\n", strlen(body));
    send_text(c, "\r\n");
    if (body != NULL)
        send_text(c, body);
    a = receive(c, strcmp(method, "HEAD") == 0);
    close_client(c);
    return a;
}

int request_status(struct world *w, const char *method, const char *path)
{
    return send_request(w, method, path, NULL, NULL)->status;
}

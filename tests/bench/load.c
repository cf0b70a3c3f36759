/* load.c -- an HTTP load generator for the scripts that measure raftd. The usage text has its
 * options.
 *
 * One thread drives all connections, each with one request in flight, and uses little time for
 * each: the servers share the machine with it. A lost connection is opened again, so that a load
 * outlives its server. */
#include <stdarg.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/err.h"
#include "base/text.h"
#include "net/http_message.h"
#include "net/limits.h"
#include "net/socket.h"
#include "report.h"
#include "values.h"

enum {
    FILL_MIN = 1024, /* bytes of a value */
    FILL_MAX = 4096,
    BODY_MAX = 1 << 30,
    PIECE = 4096, /* of a response; most are shorter */
    CONNECT_MS = 10000,
    RECONNECT_MS = 100, /* the other connections wait for it */
    ROUND_MS = 100      /* the interval between two looks at lost and silent connections */
};

struct request {
    char head[512];
    struct bytes lines; /* the body of a bulk write */
    struct iovec parts[2];
};

struct connection {
    int fd; /* -1: lost */
    uint64_t asked_us;
    struct request request;
    struct iovec *unsent; /* parts of the request */
    int unsent_count;
    struct bytes response; /* the bytes received */
};

static struct {
    struct address server;
    uint64_t connections, seconds, timeout_s;
    uint64_t number, value_size; /* the last two arguments */
    const struct kind *kind;
    int epoll;
} load = {.timeout_s = 10, .value_size = 256};

/* ---- requests ---- */

#define HOST " HTTP/1.1\r\nHost: localhost\r\n"

/* The format is that of the head. The body is not copied. */
[[gnu::format(printf, 3, 4)]]
static void write_request(struct request *r, struct view body, const char *format, ...)
{
    va_list args;
    int size;

    va_start(args, format);
    size = vsnprintf(r->head, sizeof r->head, format, args);
    va_end(args);
    r->parts[0] = (struct iovec){.iov_base = r->head, .iov_len = (size_t)size};
    r->parts[1] = (struct iovec){.iov_base = (void *)(uintptr_t)body.data, .iov_len = body.size};
}

static unsigned long random_key(void)
{
    return 1 + (unsigned long)random() % load.number;
}

static void put(struct request *r)
{
    const struct view value = values_next(load.value_size);

    write_request(r, value, "PUT /db/bench-%lu" HOST "Content-Length: %zu\r\n\r\n", random_key(), value.size);
}

static void put_ttl(struct request *r)
{
    const struct view value = values_next(load.value_size);

    write_request(r, value, "PUT /db/bench-%lu?ttl=1h" HOST "Content-Length: %zu\r\n\r\n", random_key(), value.size);
}

static void increment(struct request *r)
{
    write_request(r, (struct view){}, "POST /db/counter-%lu?increment=1&ttl=1s" HOST "Content-Length: 0\r\n\r\n",
                  random_key());
}

static void get(struct request *r)
{
    write_request(r, (struct view){}, "GET /db/bench-%lu" HOST "\r\n", random_key());
}

static void mixed(struct request *r)
{
    if (random() % 10 == 0)
        put(r);
    else
        get(r);
}

static void fill(struct request *r)
{
    static unsigned long count;
    size_t size = FILL_MIN + (size_t)random() % (FILL_MAX - FILL_MIN + 1);

    write_request(r, values_next(size), "PUT /db/fill-%lu-%lu" HOST "Content-Length: %zu\r\n\r\n", load.number, ++count,
                  size);
}

static void bulk(struct request *r)
{
    bytes_reset(&r->lines);
    for (unsigned long i = 1; i <= load.number; i++) {
        const struct view value = values_next(load.value_size);

        bytes_printf(&r->lines, "{\"key\":\"bulk-%lu\",\"value\":\"", i);
        bytes_append(&r->lines, value.data, value.size);
        bytes_append_text(&r->lines, "\"}\n");
        if (r->lines.overflow)
            DIE("load: a request of more than %d bytes", BODY_MAX);
    }
    write_request(r, bytes_view(&r->lines),
                  "POST /db/" HOST "Content-Type: application/x-ndjson\r\nContent-Length: %zu\r\n\r\n", r->lines.size);
}

static const struct kind {
    const char *name;
    enum value_kind values;
    void (*write)(struct request *r);
} kinds[] = {
    {"put", VALUES_RANDOM, put},
    {"get", VALUES_RANDOM, get},
    {"mixed", VALUES_RANDOM, mixed},
    {"fill", VALUES_RANDOM, fill},
    {"bulk", VALUES_TEXT, bulk},
    {"ttl", VALUES_RANDOM, put_ttl},
    {"increment", VALUES_RANDOM, increment},
};

/* ---- connections ---- */

static void hang_up(struct connection *c)
{
    socket_close(c->fd);
    c->fd = -1;
}

static void fail(struct connection *c)
{
    report_error();
    hang_up(c);
}

static enum err connect_to_server(struct connection *c, int timeout_ms)
{
    struct epoll_event event = {.events = EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLET, .data.ptr = c};
    enum err err = socket_connect(&load.server, socket_wait_for(timeout_ms, -1), &c->fd);

    if (err == 0)
        CHECK(epoll_ctl(load.epoll, EPOLL_CTL_ADD, c->fd, &event) == 0);
    return err;
}

/* As much as the socket takes; EPOLLOUT tells when it takes more. */
static void send_rest(struct connection *c)
{
    enum err err = socket_write_now(c->fd, &c->unsent, &c->unsent_count);

    if (err != 0 && err != ERR_TIMEOUT)
        fail(c);
}

static void ask(struct connection *c)
{
    load.kind->write(&c->request);
    c->unsent = c->request.parts;
    c->unsent_count = 2;
    c->asked_us = clock_now_us();
    bytes_reset(&c->response);
    send_rest(c);
}

/* 0: complete; ERR_TIMEOUT: incomplete; else the connection is lost. */
static enum err receive(struct connection *c, struct http_response *response)
{
    static struct bytes body = {.limit = HTTP_RESPONSE_BODY_MAX};
    int err = HTTP_INCOMPLETE;

    while (err == HTTP_INCOMPLETE) {
        uint8_t *room = bytes_reserve(&c->response, PIECE);
        size_t size = 0;

        err = room == NULL ? ERR_MALFORMED : socket_read_some(c->fd, room, PIECE, socket_wait_for(0, -1), &size);
        if (err == 0) {
            c->response.size += size;
            err = http_response_parse(bytes_view(&c->response), false, response, &body);
        }
    }
    if (err == ERR_MALFORMED)
        DIE("load: an answer is no HTTP, or has more than %u bytes", HTTP_RESPONSE_BODY_MAX);
    return err;
}

static void serve(struct connection *c, uint32_t events)
{
    struct http_response response;
    enum err err = receive(c, &response);

    if (err == ERR_TIMEOUT) {
        send_rest(c);
        return;
    }
    if (err != 0) {
        fail(c);
        return;
    }
    if (response.status / 100 == 2)
        report_response(clock_now_us() - c->asked_us);
    else
        report_error();
    /* A server that answers before the end of a request, or closes after the response, takes no
     * other request on this connection. */
    if (c->unsent_count > 0 || (events & EPOLLRDHUP) != 0)
        hang_up(c);
    else
        ask(c);
}

/* One refused connection ends the round: the others would be refused, too. */
static void look_after(struct connection *all)
{
    uint64_t now = clock_now_us();
    enum err err = 0;

    for (struct connection *c = all; c < all + load.connections; c++) {
        if (c->fd >= 0 && c->asked_us + load.timeout_s * 1000000 < now)
            fail(c);
        if (c->fd < 0 && err == 0) {
            err = connect_to_server(c, RECONNECT_MS);
            if (err == 0)
                ask(c);
        }
    }
}

static void drive(struct connection *all, uint64_t end_us)
{
    struct epoll_event ready[256];
    uint64_t round_us = clock_now_us();

    for (uint64_t now = round_us; now < end_us; now = clock_now_us()) {
        int count = epoll_wait(load.epoll, ready, countof(ready), ROUND_MS);

        for (int i = 0; i < count; i++)
            serve(ready[i].data.ptr, ready[i].events);
        if (now - round_us >= ROUND_MS * 1000) {
            look_after(all);
            round_us = now;
        }
    }
}

/* ---- the program ---- */

static const char usage[] =
    "usage: load [-timeout SECONDS] HOST:PORT CONNECTIONS SECONDS WHAT NUMBER [SIZE]\n"
    "WHAT: put, get, mixed  of NUMBER keys, at random; mixed has nine GETs for each PUT\n"
    "      ttl              as put, with a time to live\n"
    "      increment        of NUMBER counters, which expire each second\n"
    "      fill             PUT of new keys with values of 1 to 4 KB; another NUMBER, other keys\n"
    "      bulk             POST /db/ of NUMBER lines\n"
    "SIZE: of the values, in bytes (256). They are random bytes, or random text for bulk.\n"
    "A request has failed if it is not answered 2xx, or not within the timeout (10).\n" REPORT_USAGE;

static bool parse_kind(const char *name)
{
    for (load.kind = kinds; load.kind < kinds + countof(kinds); load.kind++)
        if (strcmp(load.kind->name, name) == 0)
            return true;
    return false;
}

static bool parse(int argc, char **argv)
{
    if (argc > 2 && strcmp(argv[1], "-timeout") == 0) {
        if (text_u64(argv[2], 3600, &load.timeout_s) != 0)
            return false;
        argc -= 2;
        argv += 2;
    }
    if (argc != 6 && argc != 7)
        return false;
    return parse_kind(argv[4]) && address_parse(argv[1], &load.server) == 0 &&
           text_u64(argv[2], 10000, &load.connections) == 0 && text_u64(argv[3], 3600, &load.seconds) == 0 &&
           text_u64(argv[5], 1000000000, &load.number) == 0 && load.number > 0 &&
           (argc == 6 || text_u64(argv[6], BODY_MAX, &load.value_size) == 0);
}

int main(int argc, char **argv)
{
    struct connection *all;
    uint64_t start_us;

    if (!parse(argc, argv)) {
        fputs(usage, stderr);
        return 64;
    }
    values_init(load.kind->values, MAX(load.value_size, FILL_MAX));
    load.epoll = epoll_create1(EPOLL_CLOEXEC);
    all = xcalloc(load.connections, sizeof *all);
    for (struct connection *c = all; c < all + load.connections; c++) {
        bytes_init(&c->request.lines, BODY_MAX);
        bytes_init(&c->response, HTTP_HEAD_MAX_BYTES + HTTP_RESPONSE_BODY_MAX + PIECE);
        if (connect_to_server(c, CONNECT_MS) != 0)
            DIE("load: no connection to %s:%u", load.server.host, load.server.port);
    }
    start_us = clock_now_us();
    for (struct connection *c = all; c < all + load.connections; c++)
        ask(c);
    drive(all, start_us + load.seconds * 1000000);
    report_print(load.connections, clock_now_us() - start_us);
    for (struct connection *c = all; c < all + load.connections; c++) {
        socket_close(c->fd);
        bytes_clear(&c->request.lines);
        bytes_clear(&c->response);
    }
    free(all);
    return 0;
}

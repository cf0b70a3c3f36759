/* zookeeper.c -- a load generator for ZooKeeper, like load.c for HTTP.
 *
 * Each connection is a session with one request in flight. One thread drives all of them: the
 * servers share the machine with it. */
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>

#include <zookeeper/zookeeper.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/text.h"
#include "report.h"

enum { VALUE_SIZE = 256, CONNECT_US = 10000000, SESSION_MS = 30000 };

struct session {
    zhandle_t *handle;
    uint64_t asked_us;
};

static struct {
    const char *server;
    uint64_t connections, seconds, keys;
    bool puts;
} load;

/* The response for the session that the library is processing; ZNOTHING: none yet. */
static int response;

static void put_responded(int error, const struct Stat *stat, const void *unused)
{
    (void)stat;
    (void)unused;
    response = error;
}

static void get_responded(int error, const char *value, int size, const struct Stat *stat, const void *unused)
{
    (void)value;
    (void)size;
    (void)stat;
    (void)unused;
    response = error;
}

/* The library sends it at once: a single request always fits into the socket's buffer. */
static void ask(struct session *s)
{
    static const char value[VALUE_SIZE];
    char path[32];

    snprintf(path, sizeof path, "/bench-%lu", 1 + (unsigned long)random() % load.keys);
    s->asked_us = clock_now_us();
    if (load.puts)
        zoo_aset(s->handle, path, value, sizeof value, -1, put_responded, NULL);
    else
        zoo_aget(s->handle, path, 0, get_responded, NULL);
}

/* A lost connection is one error and is not opened again: its socket is closed, so epoll reports
 * nothing more. */
static void receive(struct session *s)
{
    int state;

    response = ZNOTHING;
    state = zookeeper_process(s->handle, ZOOKEEPER_READ);
    if (state != ZOK && state != ZNOTHING) {
        report_error();
    } else if (response != ZNOTHING) {
        if (response == ZOK)
            report_response(clock_now_us() - s->asked_us);
        else
            report_error();
        ask(s);
    }
}

static void drive(int epoll, uint64_t end)
{
    struct epoll_event ready[64];

    for (uint64_t now = clock_now_us(); now < end; now = clock_now_us()) {
        int count = epoll_wait(epoll, ready, sizeof ready / sizeof *ready, (int)((end - now) / 1000 + 1));

        for (int i = 0; i < count; i++)
            receive(ready[i].data.ptr);
    }
}

/* Returns the socket of the new session. */
static int open_session(struct session *s)
{
    uint64_t deadline = clock_now_us() + CONNECT_US;
    struct pollfd socket = {.fd = -1};

    s->handle = zookeeper_init(load.server, NULL, SESSION_MS, NULL, NULL, 0);
    while (s->handle != NULL && zoo_state(s->handle) != ZOO_CONNECTED_STATE && clock_now_us() < deadline) {
        struct timeval patience;
        int interest = 0;

        zookeeper_interest(s->handle, &socket.fd, &interest, &patience);
        socket.events = (short)((interest & ZOOKEEPER_READ ? POLLIN : 0) | (interest & ZOOKEEPER_WRITE ? POLLOUT : 0));
        if (poll(&socket, 1, 100) > 0)
            zookeeper_process(s->handle, interest);
    }
    if (s->handle == NULL || zoo_state(s->handle) != ZOO_CONNECTED_STATE)
        DIE("zookeeper: no session at %s", load.server);
    return socket.fd;
}

static const char usage[] = "usage: zookeeper HOST:PORT CONNECTIONS SECONDS put|get KEYS\n"
                            "The znodes /bench-1 to /bench-KEYS must be there.\n" REPORT_USAGE;

static bool parse(int argc, char **argv)
{
    if (argc != 6 || (strcmp(argv[4], "put") != 0 && strcmp(argv[4], "get") != 0))
        return false;
    load.server = argv[1];
    load.puts = strcmp(argv[4], "put") == 0;
    return text_u64(argv[2], 10000, &load.connections) == 0 && text_u64(argv[3], 3600, &load.seconds) == 0 &&
           text_u64(argv[5], 1000000000, &load.keys) == 0 && load.keys > 0;
}

int main(int argc, char **argv)
{
    struct session *sessions;
    uint64_t start;
    int epoll = epoll_create1(0);

    if (!parse(argc, argv)) {
        fputs(usage, stderr);
        return 64;
    }
    zoo_set_debug_level(ZOO_LOG_LEVEL_ERROR);
    sessions = xcalloc(load.connections, sizeof *sessions);
    for (uint64_t i = 0; i < load.connections; i++) {
        struct epoll_event event = {.events = EPOLLIN, .data.ptr = &sessions[i]};

        epoll_ctl(epoll, EPOLL_CTL_ADD, open_session(&sessions[i]), &event);
    }
    start = clock_now_us();
    for (uint64_t i = 0; i < load.connections; i++)
        ask(&sessions[i]);
    drive(epoll, start + load.seconds * 1000000);
    report_print(load.connections, clock_now_us() - start);
    for (uint64_t i = 0; i < load.connections; i++)
        zookeeper_close(sessions[i].handle);
    free(sessions);
    return 0;
}

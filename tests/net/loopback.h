/* loopback.h -- TCP on the loopback interface for tests: a free port, a pair of connected
 * descriptors. */
#ifndef TESTS_NET_LOOPBACK_H
#define TESTS_NET_LOOPBACK_H

#include <check.h>
#include <linux/sockios.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/err.h"
#include "net/socket.h"

#define WAIT 50000 /* ms: longer than anything takes that should succeed */

static inline struct address loopback_address(int listener)
{
    struct sockaddr_in6 bound = {}; /* an IPv4 address has its port at the same place */
    socklen_t size = sizeof bound;
    struct address at = {.host = "127.0.0.1"};

    ck_assert_int_eq(getsockname(listener, (struct sockaddr *)&bound, &size), 0);
    at.port = ntohs(bound.sin6_port);
    return at;
}

/* Listens on a free port. */
static inline int loopback_listen(struct address *at)
{
    struct why why = {};
    int fd = -1;

    ck_assert_msg(socket_listen("127.0.0.1", 0, &fd, &why) == 0, "%s", why.text);
    *at = loopback_address(fd);
    return fd;
}

/* As socket_accept, but waits for a connection. */
static inline enum err loopback_accept(int listener, int timeout_ms, int *fd)
{
    enum err err = socket_await(listener, POLLIN, socket_wait_for(timeout_ms, -1));

    return err != 0 ? err : socket_accept(listener, fd);
}

/* With the options of a connection between members. */
static inline void loopback_member_pair(int *client, int *server)
{
    struct address at;
    int listener = loopback_listen(&at);

    ck_assert_int_eq(socket_connect(&at, socket_wait_for(WAIT, -1), client), 0);
    ck_assert_int_eq(loopback_accept(listener, WAIT, server), 0);
    socket_close(listener);
}

/* The same, but the kernel does not end it after SOCKET_UNACKED_MS: on a busy machine a test may
 * take that long between its writes and its reads. */
static inline void loopback_pair(int *client, int *server)
{
    const int never = 0;

    loopback_member_pair(client, server);
    ck_assert_int_eq(setsockopt(*client, IPPROTO_TCP, TCP_USER_TIMEOUT, &never, sizeof never), 0);
    ck_assert_int_eq(setsockopt(*server, IPPROTO_TCP, TCP_USER_TIMEOUT, &never, sizeof never), 0);
}

static inline void loopback_send(int fd, const void *data, size_t size)
{
    ck_assert_int_eq(send(fd, data, size, MSG_NOSIGNAL), (ssize_t)size);
}

static inline void loopback_send_text(int fd, const char *text)
{
    loopback_send(fd, text, strlen(text));
}

/* Waits until the other end has all that was sent, though it may not have read it. */
static inline void loopback_await_delivery(int fd)
{
    for (unsigned waited_ms = 0; waited_ms < WAIT; waited_ms++) {
        int unacknowledged = 0;

        ck_assert_int_eq(ioctl(fd, SIOCOUTQ, &unacknowledged), 0);
        if (unacknowledged == 0)
            return;
        usleep(1000);
    }
    ck_abort_msg("the bytes do not arrive");
}

/* Waits until some socket of this process has seen its other end close: a link does not tell its
 * descriptor. */
static inline void loopback_await_close(void)
{
    enum { DESCRIPTORS_MAX = 256 };

    for (unsigned waited_ms = 0; waited_ms < WAIT; waited_ms++) {
        for (int fd = STDERR_FILENO + 1; fd < DESCRIPTORS_MAX; fd++) {
            struct pollfd p = {.fd = fd, .events = POLLRDHUP};

            if (poll(&p, 1, 0) == 1 && (p.revents & POLLRDHUP) != 0)
                return;
        }
        usleep(1000);
    }
    ck_abort_msg("no close arrives");
}

/* Reads exactly that much. */
static inline enum err loopback_read(int fd, void *data, size_t size, struct socket_wait w)
{
    uint8_t *at = data;

    while (size > 0) {
        size_t got = 0;
        enum err err = socket_read_some(fd, at, size, w, &got);

        if (err != 0)
            return err;
        at += got;
        size -= got;
    }
    return 0;
}

/* Closes with a reset. */
static inline void loopback_reset(int fd)
{
    struct linger now = {.l_onoff = 1, .l_linger = 0};

    ck_assert_int_eq(setsockopt(fd, SOL_SOCKET, SO_LINGER, &now, sizeof now), 0);
    socket_close(fd);
}

#endif

#include "net/socket.h"

#include <arpa/inet.h>
#include <errno.h>
#include <limits.h>
#include <linux/sockios.h>
#include <linux/tcp.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/address.h"
#include "base/clock.h"
#include "base/err.h"
#include "net/limits.h"
#include "net/resolver.h"

#define BACKLOG INT_MAX /* net.core.somaxconn: thousands reconnect at once */

/* ---- waiting ---- */

struct socket_wait socket_wait_for(int timeout_ms, int wake)
{
    uint64_t until_ms = timeout_ms < 0 ? SOCKET_FOREVER : clock_now_ms() + (uint64_t)timeout_ms;

    return (struct socket_wait){.until_ms = until_ms, .wake = wake};
}

enum err socket_await(int fd, short events, struct socket_wait w)
{
    struct pollfd polled[2] = {{.fd = fd, .events = events}, {.fd = w.wake, .events = POLLIN}};

    for (;;) {
        uint64_t now = clock_now_ms();
        uint64_t left = w.until_ms > now ? w.until_ms - now : 0;
        int timeout = left > INT_MAX ? INT_MAX : (int)left; /* a longer wait is repeated */
        int ready = poll(polled, 2, timeout);

        if (ready > 0)
            return polled[1].revents != 0 ? ERR_CLOSED : 0;
        if (ready == 0 && timeout < INT_MAX)
            return ERR_TIMEOUT;
        if (ready < 0 && errno != EINTR)
            return ERR_NO_RESOURCES;
    }
}

/* ---- options ---- */

static void set_option(int fd, int level, int name, int value)
{
    /* Errors are ignored: the connection also works without these options. */
    (void)setsockopt(fd, level, name, &value, sizeof value);
}

/* Set after connecting: SOCKET_UNACKED_MS would also limit the attempt to connect, which has a
 * deadline of its own. */
static void set_connection_options(int fd)
{
    set_option(fd, IPPROTO_TCP, TCP_NODELAY, 1);
    set_option(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, SOCKET_UNACKED_MS);
    set_option(fd, SOL_SOCKET, SO_KEEPALIVE, 1);
    set_option(fd, IPPROTO_TCP, TCP_KEEPIDLE, SOCKET_KEEPALIVE_IDLE_S);
    set_option(fd, IPPROTO_TCP, TCP_KEEPINTVL, SOCKET_KEEPALIVE_PERIOD_S);
    set_option(fd, IPPROTO_TCP, TCP_KEEPCNT, SOCKET_KEEPALIVE_PROBES);
}

/* TCP_USER_TIMEOUT is not set, because it would disconnect a client that has paused its reading. */
void socket_set_client_options(int listener)
{
    set_option(listener, IPPROTO_TCP, TCP_NODELAY, 1);
    set_option(listener, SOL_SOCKET, SO_KEEPALIVE, 1);
    set_option(listener, IPPROTO_TCP, TCP_KEEPIDLE, SOCKET_CLIENT_KEEPALIVE_S);
    set_option(listener, IPPROTO_TCP, TCP_KEEPINTVL, SOCKET_CLIENT_KEEPALIVE_S);
    set_option(listener, IPPROTO_TCP, TCP_KEEPCNT, SOCKET_CLIENT_KEEPALIVE_PROBES);
}

/* ---- listening ---- */

/* Closing the listener would reset the connections in its queue and in the TCP handshake, whose
 * clients may have sent a request. A listener that is bound to an interface that does not exist
 * keeps those, but matches no further SYN, so the kernel refuses it. */
void socket_refuse_new_connections(int listener)
{
    set_option(listener, SOL_SOCKET, SO_BINDTOIFINDEX, INT_MAX);
}

static socklen_t size_of(const union ip_address *a)
{
    return a->any.sa_family == AF_INET ? sizeof a->v4 : sizeof a->v6;
}

/* Tries the addresses of one family until one works. Returns 0 or an errno value. */
static int listen_family(const struct ip_addresses *list, int family, int *out)
{
    int error = EADDRNOTAVAIL;

    for (const union ip_address *a = list->all; a < list->all + list->count; a++) {
        if (a->any.sa_family != family)
            continue;

        int fd = socket(family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

        if (fd < 0 && (errno == EAFNOSUPPORT || errno == EPROTONOSUPPORT))
            return EADDRNOTAVAIL; /* the caller tries the other family */
        if (fd < 0)
            return errno;
        set_option(fd, SOL_SOCKET, SO_REUSEADDR, 1);
        if (family == AF_INET6)
            set_option(fd, IPPROTO_IPV6, IPV6_V6ONLY, 0);
        if (bind(fd, &a->any, size_of(a)) == 0 && listen(fd, BACKLOG) == 0) {
            *out = fd;
            return 0;
        }
        error = errno;
        socket_close(fd);
    }
    return error;
}

static enum err listen_failed(int error, const char *host, uint16_t port, struct why *why)
{
    struct address at = {.port = port};
    char text[ADDRESS_MAX];

    snprintf(at.host, sizeof at.host, "%s", host);
    address_format(&at, text, sizeof text);
    if (error == EADDRINUSE)
        return why_set(why, ERR_IN_USE,
                       "cannot listen on %s: another process is using the port; stop it or choose another port", text);
    if (error == EACCES || error == EPERM)
        return why_set(why, ERR_PERMISSION, "cannot listen on %s: not permitted; choose a port above 1023", text);
    if (error == EADDRNOTAVAIL || error == EAFNOSUPPORT)
        return why_set(why, ERR_RESOLVE, "cannot listen on %s: that is not an address of this machine", text);
    return why_set(why, ERR_NO_RESOURCES, "cannot listen on %s: %s", text, err_text(err_from_errno(error)));
}

bool socket_can_bind(const union ip_address *a)
{
    const int fd = socket(a->any.sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const bool is_own = fd >= 0 && bind(fd, &a->any, size_of(a)) == 0;

    socket_close(fd);
    return is_own;
}

static bool is_listed(const union ip_address *a, const struct ip_addresses *list)
{
    for (unsigned i = 0; i < list->count; i++)
        if (memcmp((const uint8_t *)a, (const uint8_t *)&list->all[i], sizeof *a) == 0)
            return true;
    return false;
}

static bool means_all_addresses(const char *listen_host)
{
    return *listen_host == '\0' || strcmp(listen_host, "*") == 0;
}

static enum socket_reach reach_of_wildcard(const struct ip_addresses *targets)
{
    for (unsigned i = 0; i < targets->count; i++)
        if (socket_can_bind(&targets->all[i]))
            return SOCKET_REACHES;
    return SOCKET_MAY_REACH;
}

enum socket_reach socket_reach(const char *host, const char *listen_host)
{
    struct ip_addresses targets, own;

    if (strcasecmp(host, listen_host) == 0)
        return SOCKET_REACHES;
    if (resolver_query(host, 0, &targets) != 0)
        return SOCKET_MAY_REACH;
    if (means_all_addresses(listen_host))
        return reach_of_wildcard(&targets);
    if (resolver_query(listen_host, 0, &own) != 0)
        return SOCKET_MAY_REACH;
    for (unsigned i = 0; i < targets.count; i++)
        if (is_listed(&targets.all[i], &own))
            return SOCKET_REACHES;
    return SOCKET_REACHES_NOT;
}

uint16_t socket_reserve_port(void)
{
    struct sockaddr_in at = {.sin_family = AF_INET};
    socklen_t size = sizeof at;
    const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    if (fd < 0)
        return 0;
    if (bind(fd, (struct sockaddr *)&at, size) != 0 || getsockname(fd, (struct sockaddr *)&at, &size) != 0) {
        socket_close(fd);
        return 0;
    }
    set_option(fd, SOL_SOCKET, SO_REUSEADDR, 1); /* which lets a listener share the port */
    return ntohs(at.sin_port);
}

enum err socket_listen(const char *host, uint16_t port, int *fd, struct why *why)
{
    const bool all = means_all_addresses(host);
    struct ip_addresses list;
    const enum err err = resolver_query(all ? NULL : host, port, &list);

    if (err != 0)
        return why_set(why, err, "cannot listen on \"%s\": %s; give a bare address of this host", host, err_text(err));
    /* All addresses of IPv6 include those of IPv4. For a name IPv4 comes first: for some clients
     * "localhost" is only 127.0.0.1, and those that try both find it, too. */
    int error = listen_family(&list, all ? AF_INET6 : AF_INET, fd);
    if (error == EADDRNOTAVAIL)
        error = listen_family(&list, all ? AF_INET : AF_INET6, fd);
    if (error != 0)
        return listen_failed(error, all ? "*" : host, port, why);
    return 0;
}

enum err socket_accept(int listener, int *fd)
{
    for (;;) {
        int accepted = accept4(listener, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);

        if (accepted >= 0) {
            set_connection_options(accepted);
            *fd = accepted;
            return 0;
        }
        if (err_lacks_resources(errno))
            return ERR_NO_RESOURCES;
        if (errno == EINVAL || errno == EBADF) /* the listener was shut down */
            return ERR_CLOSED;
        if (errno == EAGAIN)
            return ERR_TIMEOUT;
        /* Any other error is of a connection that has ended [accept(2), "Error handling"]. */
    }
}

/* ---- connecting ---- */

static enum err connect_error(int error)
{
    if (error == ETIMEDOUT)
        return ERR_TIMEOUT;
    return err_lacks_resources(error) ? ERR_NO_RESOURCES : ERR_UNREACHABLE;
}

/* TCP can connect a socket to itself if the port is in the ephemeral range and has no listener. */
static bool is_connected_to_itself(int fd)
{
    struct sockaddr_storage ours = {};
    struct sockaddr_storage theirs = {};
    socklen_t our_size = sizeof ours;
    socklen_t their_size = sizeof theirs;

    if (getsockname(fd, (struct sockaddr *)&ours, &our_size) != 0)
        return false;
    if (getpeername(fd, (struct sockaddr *)&theirs, &their_size) != 0)
        return false;
    return our_size == their_size && memcmp(&ours, &theirs, our_size) == 0;
}

static enum err await_connection(int fd, struct socket_wait w)
{
    int error = 0;
    socklen_t size = sizeof error;
    enum err err = socket_await(fd, POLLOUT, w);

    if (err != 0)
        return err;
    if (getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &size) != 0)
        error = errno;
    return error == 0 ? 0 : connect_error(error);
}

static enum err connect_one(const union ip_address *a, struct socket_wait w, struct socket_attempt *late, int *out)
{
    int fd = socket(a->any.sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    enum err err = 0;

    if (fd < 0)
        return connect_error(errno);
    if (connect(fd, &a->any, size_of(a)) != 0) {
        if (errno == EINPROGRESS || errno == EINTR)
            err = await_connection(fd, w);
        else
            err = connect_error(errno);
    }
    if (err == 0 && is_connected_to_itself(fd))
        err = ERR_UNREACHABLE;
    if (err == ERR_TIMEOUT && late->fd < 0) {
        late->fd = fd;
        return err;
    }
    if (err != 0) {
        socket_close(fd);
        return err;
    }
    set_connection_options(fd);
    *out = fd;
    return 0;
}

/* Gives each address a share of the remaining time, so that one that drops packets leaves time for
 * the others. */
static struct socket_wait share_of(struct socket_wait w, unsigned addresses_left)
{
    uint64_t now = clock_now_ms();

    if (w.until_ms != SOCKET_FOREVER && w.until_ms > now)
        w.until_ms = now + (w.until_ms - now) / addresses_left;
    return w;
}

static enum err connect_any(const struct address *to, struct socket_wait w, struct socket_attempt *late, int *fd)
{
    struct ip_addresses list;
    enum err err = resolver_find(to, w, &list);

    if (err != 0)
        return err;
    err = ERR_RESOLVE;
    for (unsigned i = 0; i < list.count; i++) {
        err = connect_one(&list.all[i], share_of(w, list.count - i), late, fd);
        if (err == 0 || err == ERR_CLOSED) /* another thread has ended the wait */
            break;
    }
    return err;
}

void socket_clear_attempt(struct socket_attempt *a)
{
    socket_close(a->fd);
    a->fd = -1;
}

enum err socket_connect(const struct address *to, struct socket_wait w, int *fd)
{
    struct socket_attempt late = {.fd = -1};
    const enum err err = connect_any(to, w, &late, fd);

    socket_clear_attempt(&late);
    return err;
}

/* A longer timeout for every attempt would delay the reconnection after a partition, because TCP
 * repeats a lost SYN only after a second. The late connection itself is not used, because the
 * other end may have closed it, and the address may have changed. */
enum err socket_reconnect(const struct address *to, struct socket_wait w, struct socket_attempt *late, int *fd)
{
    if (late->fd >= 0)
        w = socket_allow_for_distance(late->fd, w);
    socket_clear_attempt(late);
    const enum err err = connect_any(to, w, late, fd);

    if (err == 0)
        socket_clear_attempt(late);
    return err;
}

/* ---- reading and writing ---- */

/* For a connection that was established, nearly every error means that it has ended. */
static enum err io_error(int error)
{
    bool ours = error == EBADF || error == EFAULT || error == EINVAL || error == ENOTSOCK;

    return ours || err_lacks_resources(error) ? ERR_IO : ERR_CLOSED;
}

enum err socket_read_some(int fd, void *data, size_t size, struct socket_wait w, size_t *got)
{
    for (;;) {
        const ssize_t n = recv(fd, data, size, 0);
        enum err err;

        if (n >= 0) {
            *got = (size_t)n;
            return n > 0 ? 0 : ERR_CLOSED;
        }
        if (errno != EAGAIN && errno != EINTR)
            return io_error(errno);
        err = socket_await(fd, POLLIN, w);
        if (err != 0)
            return err;
    }
}

void socket_skip(struct iovec **parts, int *count, size_t size)
{
    while (*count > 0 && size >= (*parts)->iov_len) {
        size -= (*parts)->iov_len;
        (*parts)++;
        (*count)--;
    }
    if (size > 0) {
        (*parts)->iov_base = (uint8_t *)(*parts)->iov_base + size;
        (*parts)->iov_len -= size;
    }
}

enum err socket_write_now(int fd, struct iovec **parts, int *count)
{
    socket_skip(parts, count, 0);
    while (*count > 0) {
        struct msghdr message = {.msg_iov = *parts, .msg_iovlen = (size_t)(*count < IOV_MAX ? *count : IOV_MAX)};
        ssize_t n = sendmsg(fd, &message, MSG_NOSIGNAL);

        if (n >= 0)
            socket_skip(parts, count, (size_t)n);
        else if (errno == EAGAIN)
            return ERR_TIMEOUT;
        else if (errno != EINTR)
            return io_error(errno);
    }
    return 0;
}

static void describe_ipv4(const void *ip, uint16_t port, struct socket_peer *out)
{
    inet_ntop(AF_INET, ip, out->ip, sizeof out->ip);
    snprintf(out->address, sizeof out->address, "%s:%u", out->ip, port);
}

static void describe_ipv6(const struct in6_addr *ip, uint16_t port, struct socket_peer *out)
{
    if (IN6_IS_ADDR_V4MAPPED(ip)) {
        describe_ipv4(&ip->s6_addr[sizeof *ip - sizeof(struct in_addr)], port, out);
        return;
    }
    inet_ntop(AF_INET6, ip, out->ip, sizeof out->ip);
    snprintf(out->address, sizeof out->address, "[%s]:%u", out->ip, port);
}

struct round_trip socket_round_trip(int fd)
{
    struct tcp_info info = {};
    socklen_t size = sizeof info;

    if (getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &size) != 0)
        return (struct round_trip){};
    if (info.tcpi_min_rtt == UINT32_MAX) /* TCP has no sample yet */
        return (struct round_trip){.smoothed_us = info.tcpi_rtt};
    return (struct round_trip){.smoothed_us = info.tcpi_rtt, .min_us = info.tcpi_min_rtt};
}

struct socket_wait socket_allow_for_distance(int fd, struct socket_wait w)
{
    const uint64_t round_trip_ms = socket_round_trip(fd).min_us / 1000;

    if (w.until_ms != SOCKET_FOREVER)
        w.until_ms += SOCKET_HANDSHAKE_ROUND_TRIPS * MIN(round_trip_ms, SOCKET_ROUND_TRIP_MAX_MS);
    return w;
}

uint32_t socket_segments_received(int fd)
{
    struct tcp_info info = {};
    socklen_t size = sizeof info;

    return getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &size) == 0 ? info.tcpi_data_segs_in : 0;
}

size_t socket_queued_bytes(int fd)
{
    int bytes = 0;

    return ioctl(fd, SIOCOUTQ, &bytes) == 0 ? (size_t)bytes : 0;
}

static void describe(const union ip_address *a, struct socket_peer *out)
{
    *out = (struct socket_peer){.ip = "?", .address = "?"};
    if (a->any.sa_family == AF_INET)
        describe_ipv4(&a->v4.sin_addr, ntohs(a->v4.sin_port), out);
    else if (a->any.sa_family == AF_INET6)
        describe_ipv6(&a->v6.sin6_addr, ntohs(a->v6.sin6_port), out);
}

/* The kernel makes a connection to an address of its own from that same address. */
static bool has_local_ip(int fd, const char *ip)
{
    union ip_address own = {};
    socklen_t size = sizeof own;
    struct socket_peer described;

    if (getsockname(fd, &own.any, &size) != 0)
        return false;
    describe(&own, &described);
    return strcmp(described.ip, ip) == 0;
}

void socket_find_peer(int fd, struct socket_peer *out)
{
    union ip_address peer = {};
    socklen_t size = sizeof peer;

    (void)getpeername(fd, &peer.any, &size); /* a failure leaves the family unspecified */
    describe(&peer, out);
    out->is_local = address_is_loopback(out->ip) || has_local_ip(fd, out->ip);
}

void socket_drain(int fd, int wake)
{
    const struct socket_wait w = socket_wait_for(SOCKET_DRAIN_MS, wake);
    uint8_t unread[4096];
    size_t total = 0, got = 0;

    (void)shutdown(fd, SHUT_WR);
    while (total < SOCKET_DRAIN_BYTES && socket_read_some(fd, unread, sizeof unread, w, &got) == 0)
        total += got;
}

void socket_close(int fd)
{
    if (fd >= 0)
        (void)close(fd);
}

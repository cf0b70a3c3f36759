/* socket.h -- TCP with deadlines: listen, accept, connect, read, write.
 *
 * Descriptors are non-blocking and close-on-exec, and each wait is a poll(2) for the remaining
 * time. Another thread can end a wait with shutdown(2). resolver.h explains how names are resolved.
 *
 * The kernel closes a connection if the other end has acknowledged nothing for SOCKET_UNACKED_MS.
 * This speeds up recovery from a network partition: on an old connection TCP would retransmit less
 * and less often, whereas a new connection works immediately. Idle connections use TCP keepalive,
 * so that the loss of a machine is detected. */
#ifndef NET_SOCKET_H
#define NET_SOCKET_H

#include <sys/uio.h>

#include "base/address.h"
#include "base/err.h"
#include "base/text.h"

/* The limits of a wait. The wait times out at `until_ms` on the monotonic clock. `wake` is an
 * eventfd with which another thread can interrupt the wait, or -1. If it becomes readable, the wait
 * ends with ERR_CLOSED. */
struct socket_wait {
    uint64_t until_ms;
    int wake;
};
/* The value of socket_wait.until_ms for a wait without a time limit. */
#define SOCKET_FOREVER UINT64_MAX
/* Returns limits for a wait that ends after timeout_ms, or never if timeout_ms is negative. */
struct socket_wait socket_wait_for(int timeout_ms, int wake);

/* Listens on `host` and `port`, with SO_REUSEADDR. Port 0 selects any free port. The host "" or "*"
 * means all addresses, including IPv6 if available. For a host name, it uses the first IPv4 address
 * that belongs to this machine, or an IPv6 address if there is none. On ERR_IN_USE, ERR_RESOLVE,
 * ERR_PERMISSION or ERR_NO_RESOURCES, *why gives the address and the remedy. */
enum err socket_listen(const char *host, uint16_t port, int *fd, struct why *why);
/* Sets TCP_NODELAY and TCP keepalive on a listener for clients. Its connections inherit them from
 * accept(2); socket_accept would replace them with the stricter options for peers. */
void socket_set_client_options(int listener);
/* Refuses further connections, but lets accept(2) return those that have begun. Before Linux 5.7
 * it has no effect without CAP_NET_RAW. Any thread may call it. */
void socket_refuse_new_connections(int listener);
union ip_address;
/* Returns whether the address, whose port must be 0, belongs to this machine. */
bool socket_can_bind(const union ip_address *a);
enum socket_reach {
    SOCKET_REACHES_NOT,
    /* The name cannot be resolved, or the listener has all addresses and may be behind NAT. */
    SOCKET_MAY_REACH,
    SOCKET_REACHES
};
/* Returns whether a connection to `host` would arrive at a listener on `listen_host`, which is as
 * for socket_listen. It may wait for the resolver, but makes no connection. */
enum socket_reach socket_reach(const char *host, const char *listen_host);
/* Returns a free port for socket_listen, or 0 on failure. The kernel does not assign the port to
 * other sockets until the process ends. */
uint16_t socket_reserve_port(void);
/* Accepts a connection without blocking. Returns ERR_TIMEOUT if none is pending, ERR_NO_RESOURCES
 * if no descriptor is left (retry after a short wait), or ERR_CLOSED after shutdown(2). */
enum err socket_accept(int listener, int *fd);
/* Connects, and sets TCP_NODELAY. Each call resolves the name and tries every address. The errors
 * are ERR_RESOLVE, ERR_UNREACHABLE, ERR_TIMEOUT and ERR_NO_RESOURCES. */
enum err socket_connect(const struct address *to, struct socket_wait w, int *fd);

/* A connection attempt that has timed out, and that the kernel continues. */
struct socket_attempt {
    int fd; /* -1: none */
};
/* Like socket_connect, for a caller that retries. An attempt that times out is kept in *late. If it
 * has succeeded by the next call, the host is only distant, and that call extends its deadline as
 * socket_allow_for_distance does. */
enum err socket_reconnect(const struct address *to, struct socket_wait w, struct socket_attempt *late, int *fd);
void socket_clear_attempt(struct socket_attempt *a);

/* Reads the available input, waiting for at least one byte. The errors are ERR_TIMEOUT, ERR_CLOSED
 * and ERR_IO. */
enum err socket_read_some(int fd, void *data, size_t size, struct socket_wait w, size_t *got);
/* Writes without blocking. On ERR_TIMEOUT, *parts and *count describe the unwritten rest. */
enum err socket_write_now(int fd, struct iovec **parts, int *count);
/* Advances *parts and *count past `size` bytes, and past any empty parts that follow. */
void socket_skip(struct iovec **parts, int *count, size_t size);
/* Waits for POLLIN or POLLOUT. Returns 0 if the socket is ready, has reached its end, or has an
 * error. The next call on the socket shows which. */
enum err socket_await(int fd, short events, struct socket_wait w);

/* The numeric address of a connection's other end, or "?" if it is unknown. An IPv4 address is in
 * IPv4 notation, even on an IPv6 socket. */
struct socket_peer {
    char ip[ADDRESS_IP_MAX];
    /* The address in the form IP:PORT. */
    char address[ADDRESS_IP_MAX + sizeof "[]:65535"];
    bool is_local; /* true if the other end is known to be on this machine */
};
void socket_find_peer(int fd, struct socket_peer *out);
/* TCP's measurements of a connection. An unknown value is 0. */
struct round_trip {
    uint32_t smoothed_us; /* includes queueing and delayed acknowledgements */
    uint32_t min_us;      /* of the last five minutes (net.ipv4.tcp_min_rtt_wlen) */
};
struct round_trip socket_round_trip(int fd);
/* Returns `w`, extended by the time that a handshake on this connection spends in transit. */
struct socket_wait socket_allow_for_distance(int fd, struct socket_wait w);
/* Returns the number of TCP data segments received, in order or not, or 0 if it is unknown. */
uint32_t socket_segments_received(int fd);
/* Returns the number of bytes written but not yet acknowledged, or 0 if it is unknown. */
size_t socket_queued_bytes(int fd);
/* Shuts down the output, and briefly continues to read. Closing a socket with unread input sends a
 * reset, which can destroy data that the other end has not read yet. */
void socket_drain(int fd, int wake);
void socket_close(int fd); /* `fd` may be -1 */

#endif

/* socket.h -- TCP with deadlines: listen, accept, connect, read, write.
 *
 * Descriptors are non-blocking and close-on-exec; each wait is a poll with the rest of the time.
 * Another thread can end a wait with shutdown(2). Names are resolved by getaddrinfo, which has
 * time limits of its own (resolv.conf).
 *
 * The kernel closes a connection whose other end has acknowledged nothing for SOCKET_UNACKED_MS:
 * after a partition TCP retries less and less often, while a new connection works at once. Idle
 * connections are probed, so that the loss of a machine is noticed. */
#ifndef NET_SOCKET_H
#define NET_SOCKET_H

#include <sys/uio.h>

#include "base/address.h"
#include "base/err.h"
#include "base/text.h"

/* A wait ends at `until_ms` of the monotonic clock, and with ERR_CLOSED as soon as `wake` (an
 * eventfd; -1: none) is readable. */
struct socket_wait {
    uint64_t until_ms;
    int wake;
};
#define SOCKET_FOREVER UINT64_MAX                             /* as until_ms */
struct socket_wait socket_wait_for(int timeout_ms, int wake); /* below 0: no limit */

/* Listens on `host` and `port` (0: any free port), with SO_REUSEADDR. `host` "" or "*": all
 * addresses, including IPv6 if available. A name: its first local IPv4 address, else IPv6.
 * ERR_IN_USE, ERR_RESOLVE, ERR_PERMISSION, ERR_NO_RESOURCES; *why has the address and what to
 * do. */
int socket_listen(const char *host, uint16_t port, int *fd, struct why *why);
/* Does not wait. ERR_TIMEOUT: there is none; ERR_NO_RESOURCES: out of descriptors, wait a little;
 * ERR_CLOSED after shutdown(2). */
int socket_accept(int listener, int *fd);
/* Resolves the name at each call and tries every address; sets TCP_NODELAY. ERR_RESOLVE,
 * ERR_UNREACHABLE, ERR_TIMEOUT, ERR_NO_RESOURCES. */
int socket_connect(const struct address *to, struct socket_wait w, int *fd);

/* Reads what has arrived, at least one byte. ERR_TIMEOUT, ERR_CLOSED, ERR_IO. */
int socket_read_some(int fd, void *data, size_t size, struct socket_wait w, size_t *got);
/* Writes without waiting. ERR_TIMEOUT: *parts and *count are what is left. */
int socket_write_now(int fd, struct iovec **parts, int *count);
void socket_skip(struct iovec **parts, int *count, size_t size); /* these bytes, and empty parts */
/* For POLLIN or POLLOUT. 0: it is ready, at its end, or has an error: the next call on it says. */
int socket_await(int fd, short events, struct socket_wait w);

/* The other end of a connection, in numbers; "?": unknown. An address of IPv4 has its own form,
 * also on a socket of IPv6. */
struct socket_peer {
    char ip[ADDRESS_IP_MAX];
    char address[ADDRESS_IP_MAX + sizeof "[]:65535"]; /* with the port */
};
void socket_find_peer(int fd, struct socket_peer *out);
/* The smoothed time from sending bytes to their acknowledgement, as TCP keeps it; 0: unknown. */
uint32_t socket_round_trip_us(int fd);
/* The number of TCP segments with data that have arrived, in order or not; 0: unknown. */
uint32_t socket_segments_received(int fd);
/* Bytes that were written and are not acknowledged yet; 0: unknown. */
size_t socket_queued_bytes(int fd);
/* Ends the output and reads on for a moment. Closing a socket with unread input sends a reset,
 * which can destroy data that the other end has not read yet. */
void socket_drain(int fd, int wake);
void socket_close(int fd); /* -1 is fine */

#endif

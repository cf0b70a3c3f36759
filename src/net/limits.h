/* limits.h -- limits and tuning of sockets, TLS, HTTP and the links between members.
 *
 * A "link" is a connection between two members, and a "frame" is one message on a link. The "head"
 * of an HTTP message is its first line and its headers. */
#ifndef NET_LIMITS_H
#define NET_LIMITS_H

#include <stddef.h>
#include <stdint.h>

#include "raft/limits.h"
#include "wire/limits.h"

/* ---- TCP ---- */

/* Maximum time for which sent data may stay unacknowledged before the kernel closes the
 * connection. */
constexpr uint64_t SOCKET_UNACKED_MS = 2000;
/* Number of round trips that are added to the timeout of a handshake or an HTTP request. A link
 * needs the most: one each for TCP, the nonces, the hello and TLS. */
constexpr unsigned SOCKET_HANDSHAKE_ROUND_TRIPS = 4;
/* A longer round trip counts as this long, so that the other end cannot extend a timeout at
 * will. */
constexpr uint64_t SOCKET_ROUND_TRIP_MAX_MS = 500;
/* Idle time of a connection after which TCP sends the first keepalive probe. */
constexpr uint64_t SOCKET_KEEPALIVE_IDLE_S = 10;
/* Interval between keepalive probes. */
constexpr uint64_t SOCKET_KEEPALIVE_PERIOD_S = 2;
/* Number of unanswered keepalive probes after which the kernel closes the connection. */
constexpr unsigned SOCKET_KEEPALIVE_PROBES = 3;
/* Idle time before each keepalive probe on a client's connection, as in etcd. The probes keep a NAT
 * or firewall from dropping the connection of a quiet watch. */
constexpr uint64_t SOCKET_CLIENT_KEEPALIVE_S = 30;
/* Number of unanswered probes after which the kernel closes a client's connection, as in etcd. */
constexpr unsigned SOCKET_CLIENT_KEEPALIVE_PROBES = 9;
/* Maximum time for which unread input is read and discarded before a socket is closed
 * (socket_drain). */
constexpr uint64_t SOCKET_DRAIN_MS = 500;
/* Maximum bytes of input that are discarded before a socket is closed. */
constexpr size_t SOCKET_DRAIN_BYTES = 1 << 20;

/* ---- host names ---- */

/* Maximum number of cached host names, and so of concurrent look-ups. While all are in use, a
 * connection to any other name fails. */
constexpr unsigned RESOLVER_NAMES_MAX = 4 * RAFT_PEERS_MAX;
/* Maximum number of addresses of one name. Further addresses are ignored. */
constexpr unsigned RESOLVER_ADDRESSES_MAX = 32;
/* A connection uses cached addresses once a look-up has taken its timeout divided by this. */
constexpr unsigned RESOLVER_WAIT_PART = 10;
/* Interval between background look-ups of a member's name. A new address that is younger than this
 * may be unknown when DNS fails. */
constexpr uint64_t RESOLVER_REFRESH_MS = 5000;
/* Duration of the effect of resolver_keep. It outlasts a pause of the process. */
constexpr uint64_t RESOLVER_KEEP_MS = 600000;
/* Time after its last look-up for which any other name keeps its addresses. */
constexpr uint64_t RESOLVER_UNUSED_MS = 60000;
/* Interval at which a thread that waits for a look-up checks whether it has been interrupted. */
constexpr uint64_t RESOLVER_INTERRUPT_MS = 50;
/* Stack size of a look-up. It is generous, because getaddrinfo loads the system's NSS modules. */
constexpr size_t RESOLVER_STACK_BYTES = 1 << 20;

/* ---- TLS and secrets ---- */

/* Maximum bytes that OpenSSL reads from a link's socket at a time. Reading ahead saves system
 * calls, because a large frame spans many TLS records. */
constexpr size_t TLS_READ_AHEAD_BYTES = 65536;
/* Maximum number of TLS records that are sent with one AES-GCM key, after which the key is updated
 * [RFC 8446, 5.5]. */
constexpr unsigned TLS_RECORDS_PER_KEY = 1 << 24;
/* Maximum bytes of a certificate's common name, in UTF-8 and including the NUL. */
constexpr size_t CERTIFICATE_NAME_SIZE = 256;

static_assert(CERTIFICATE_NAME_SIZE - 1 <= ORIGIN_TEXT_MAX, "the history has the whole name of a certified user");

/* Maximum number of secrets in the file that -secret names. With several secrets, a cluster can
 * change its secret without downtime. */
constexpr unsigned SECRET_KEYS_MAX = 4;
/* Minimum number of characters in a secret. A shorter secret could be guessed. */
constexpr unsigned SECRET_TEXT_MIN = 16;
/* Maximum number of characters in a secret. */
constexpr unsigned SECRET_TEXT_MAX = 256;
/* A file of secrets must be smaller than this many bytes. */
constexpr size_t SECRET_FILE_MAX_BYTES = 4096;

static_assert((SECRET_TEXT_MAX + 2) * SECRET_KEYS_MAX < SECRET_FILE_MAX_BYTES, "a file holds the longest secrets");

/* ---- links between members ---- */

/* Maximum number of connections to the peer port that have not yet sent their greeting, the frame
 * in which a member identifies itself. Beyond this limit, the oldest is closed. */
constexpr unsigned ACCEPT_QUEUE_MAX = 256;
/* Maximum time that a new connection may take to send its whole greeting. */
constexpr uint64_t ACCEPT_QUEUE_TIMEOUT_MS = 3000;

static_assert(RAFT_PEERS_MAX <= ACCEPT_QUEUE_MAX, "all peers can connect at once");

/* Maximum time for receiving the rest of a frame once its first bytes have arrived. The time to
 * transfer the frame at LINK_RATE_MIN is added. */
constexpr uint64_t LINK_FRAME_TIMEOUT_MS = 10000;
/* Minimum transfer rate of a link, in bytes per millisecond. A slower link times out. */
constexpr unsigned LINK_RATE_MIN = 32;
/* Minimum size of the input buffer at the accepting end of a link, after the handshake. */
constexpr size_t LINK_BUFFER_BYTES = 65536;
/* Maximum number of buffers (iovecs) from which the payload of one frame is sent. */
constexpr int LINK_PARTS_MAX = 600;

static_assert(1 + RAFT_APPEND_MAX <= LINK_PARTS_MAX, "an append has a part for its fields and one for each entry");

/* ---- HTTP ---- */

/* Maximum size of a request head (request line and headers): two fully percent-encoded keys, plus
 * 16 KiB for the rest. */
constexpr size_t HTTP_HEAD_MAX_BYTES = 2 * 3 * COMMAND_KEY_MAX + (16 << 10);
/* Maximum number of header lines in a client's request. Messages between members have no such
 * limit. */
constexpr unsigned HTTP_HEADER_LINES_MAX = 64;
/* Largest Content-Length, in bytes. It is low enough that sums do not overflow. */
constexpr uint64_t HTTP_CONTENT_LENGTH_MAX = (UINT64_C(1) << 53) - 1;

/* Maximum bytes of an HTTP request on the peer port, including its head. */
constexpr unsigned HTTP_REQUEST_MAX = 4096;
/* Maximum bytes in the body of another member's HTTP response. */
constexpr unsigned HTTP_RESPONSE_BODY_MAX = 65536;
/* Maximum bytes of another member's HTTP response on the wire, including interim responses and
 * chunk sizes. */
constexpr unsigned HTTP_RESPONSE_RAW_MAX = 4 * HTTP_HEAD_MAX_BYTES + 4 * HTTP_RESPONSE_BODY_MAX;
/* Maximum number of redirects that are followed for one HTTP request to another member. */
constexpr unsigned HTTP_REDIRECTS_MAX = 5;

/* Size of the buffer for the name of a cipher suite. A longer name is rejected as unknown. */
constexpr size_t TLS_SUITE_NAME_SIZE = 80;

/* A generated certificate is valid from this many seconds before its creation, for clients whose
 * clocks are behind. */
constexpr int SELF_SIGNED_BACKDATED_S = 3600;

#endif

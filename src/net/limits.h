/* limits.h -- limits and tuning of sockets, TLS, HTTP and the links between members. */
#ifndef NET_LIMITS_H
#define NET_LIMITS_H

#include <stdint.h>

#include "raft/limits.h"
#include "wire/limits.h"

/* ---- TCP ---- */

/* Time without an acknowledgement after which the kernel closes a connection. */
#define SOCKET_UNACKED_MS 2000
/* TCP keepalive: idle time before the first probe, probe interval, and number of probes. */
#define SOCKET_KEEPALIVE_IDLE_S   10
#define SOCKET_KEEPALIVE_PERIOD_S 2
#define SOCKET_KEEPALIVE_PROBES   3
/* Limits on the time and the bytes for which socket_drain discards input before a close. */
#define SOCKET_DRAIN_MS    500
#define SOCKET_DRAIN_BYTES (1u << 20)

/* ---- TLS and secrets ---- */

/* Bytes read ahead on peer connections, because a large frame spans many TLS records. */
#define TLS_READ_AHEAD_BYTES  65536
#define TLS_RECORDS_PER_KEY   (1u << 24) /* records that AES-GCM can protect [RFC 8446, 5.5] */
#define CERTIFICATE_NAME_SIZE 256        /* bytes of a common name in UTF-8, with a NUL */

_Static_assert(CERTIFICATE_NAME_SIZE - 1 <= ORIGIN_TEXT_MAX, "the history has the whole name of a certified user");

#define SECRET_KEYS_MAX       4    /* secrets per file, for rotation without downtime */
#define SECRET_TEXT_MIN       16   /* characters; a shorter secret can be guessed */
#define SECRET_TEXT_MAX       256  /* characters */
#define SECRET_FILE_MAX_BYTES 4096 /* file size at which the file is rejected */

_Static_assert((SECRET_TEXT_MAX + 2) * SECRET_KEYS_MAX < SECRET_FILE_MAX_BYTES, "a file holds the longest secrets");

/* ---- links between members ---- */

/* Connections to the peer port that have not yet sent their greeting, the "hello" frame. Beyond
 * this limit, the oldest is closed. */
#define ACCEPT_QUEUE_MAX        256
#define ACCEPT_QUEUE_TIMEOUT_MS 3000 /* timeout for the complete greeting */

_Static_assert(RAFT_PEERS_MAX <= ACCEPT_QUEUE_MAX, "all peers can connect at once");

/* Time allowed for the rest of a frame once it has begun. The time to transfer the frame at
 * LINK_RATE_MIN is added. */
#define LINK_FRAME_TIMEOUT_MS 10000
#define LINK_RATE_MIN         32    /* bytes per millisecond; a slower connection counts as dead */
#define LINK_BUFFER_BYTES     65536 /* minimum receive buffer at the accepting end */
#define LINK_PARTS_MAX        600   /* buffers (iovecs) in the payload of one frame */

_Static_assert(1 + RAFT_APPEND_MAX <= LINK_PARTS_MAX, "an append has a part for its fields and one for each entry");

/* ---- HTTP ---- */

/* Maximum size of a request head (request line and headers): two fully percent-encoded keys, plus
 * 16 KiB for the rest. */
#define HTTP_HEAD_MAX_BYTES (2 * 3 * COMMAND_KEY_MAX + (16 << 10))
/* Header lines in a client's request. Messages between members have no such limit. */
#define HTTP_HEADER_LINES_MAX 64
/* Largest Content-Length, in bytes. It is low enough that sums do not overflow. */
#define HTTP_CONTENT_LENGTH_MAX ((UINT64_C(1) << 53) - 1)

/* Bytes of a request on the peer port, including its head. */
#define HTTP_REQUEST_MAX 4096
/* Bytes of the body of another member's response. */
#define HTTP_RESPONSE_BODY_MAX 65536
/* Bytes of another member's response on the wire, including interim responses and chunk sizes. */
#define HTTP_RESPONSE_RAW_MAX (4 * HTTP_HEAD_MAX_BYTES + 4 * HTTP_RESPONSE_BODY_MAX)
/* Redirects that one call follows. */
#define HTTP_REDIRECTS_MAX 5

/* Bytes for the name of a cipher suite; a longer name is unknown. */
#define TLS_SUITE_NAME_SIZE 80

#endif

/* limits.h -- limits and tuning of client connections, the event loop and the workers. */
#ifndef FRONT_LIMITS_H
#define FRONT_LIMITS_H

#include "base/limits.h"

#include "net/limits.h"

/* ---- timeouts: the values of struct http_limits, which http.h documents ---- */

#define HTTP_STALL_MS        10000
#define HTTP_PRESSED_MS      2000
#define HTTP_STREAM_STALL_MS 30000
#define HTTP_KEEP_ALIVE_MS   75000
#define HTTP_BODY_MS         30000
#define HTTP_LEADERLESS_MS   5000
#define HTTP_LINGER_MS       1000
#define HTTP_TICK_MS         250
/* Bytes for which a request gets 1 ms in addition to HTTP_BODY_MS. */
#define HTTP_BYTES_A_MS 64
/* Delivered bytes for which a client is assumed to be reading for 1 ms (client_timeouts.c). The
 * manual promises 30 KB/s; the rest is a margin for uneven readers. */
#define HTTP_READ_BYTES_A_MS 25
/* Poll interval during a shutdown, until the clients have finished. */
#define HTTP_DRAIN_POLL_MS 2

_Static_assert(HTTP_PRESSED_MS <= HTTP_STALL_MS, "a shortage does not make the server more patient");
_Static_assert(HTTP_STALL_MS <= HTTP_BODY_MS, "a request has time for its longest pause");
_Static_assert(HTTP_TICK_MS < HTTP_LINGER_MS && HTTP_TICK_MS < HTTP_PRESSED_MS, "a tick is finer than each timeout");

/* ---- connections and descriptors ---- */

#define HTTP_LISTENERS_MAX (OPTIONS_ENDPOINTS_MAX + 2) /* with -admin and -metrics */
#define HTTP_PROTOCOLS_MAX 2                           /* protocols over HTTP/1.1 on one port */

/* Descriptors withheld from clients, for the log, the store, peer links and other uses. */
#define HTTP_OTHER_FILES 112
/* Descriptors withheld per worker: both ends of its connection from the event loop. */
#define HTTP_WORKER_FILES 2
/* Fewest descriptors that ulimit -n must leave for clients, or the member does not start. */
#define HTTP_CLIENTS_MIN 16
/* Idle connections that are closed together when descriptors run out. */
#define HTTP_VICTIMS_MAX 8

/* ---- work per turn of the event loop, before it serves other clients ---- */

#define LOOP_EVENTS_MAX           256          /* events per wait */
#define LOOP_ACCEPTED_MAX         64           /* connections from one listener */
#define LOOP_CLIENT_STEPS_MAX     100          /* steps per client; a request takes two or three */
#define HTTP2_RECEIVED_PIECES_MAX 4            /* pieces of 64 KB received from one client */
#define HTTP2_SENT_BYTES_MAX      (256u << 10) /* bytes sent to one client in one system call */

/* ---- requests ---- */

/* Size of the first read from a connection. Most requests fit. */
#define HTTP_FIRST_READ_BYTES 1000
/* Body bytes that the event loop receives before the first step: per request, and approximately for
 * all requests together. */
#define BODY_GATHERED_MAX_BYTES 65536
#define BODY_GATHERED_ALL_BYTES (1U << 28)
/* Bytes of a chunked body that are read at a time. */
#define BODY_PIECE_BYTES 65536
/* Finished requests that are kept for reuse, and the largest buffer that such a request may
 * have. */
#define REQUEST_SPARES_MAX        256
#define REQUEST_SPARE_INPUT_BYTES 16384

_Static_assert(HTTP_FIRST_READ_BYTES <= HTTP_HEAD_MAX_BYTES, "the first read does not exceed the longest head");
_Static_assert(HTTP_FIRST_READ_BYTES <= REQUEST_SPARE_INPUT_BYTES, "a usual request is kept for reuse");

/* ---- responses ---- */

/* Largest body that is sent together with its head. The kernel nearly always accepts it
 * immediately. */
#define RESPONSE_SMALL_BYTES 16384
/* Preferred size for the pieces of a long body. */
#define RESPONSE_PIECE_BYTES 65536
/* Largest buffer that a thread keeps after a response. */
#define RESPONSE_THREAD_BUFFER_BYTES 65536
/* Memory for all responses that the event loop buffers for slow readers. */
#define RESPONSE_BUFFERED_MAX_BYTES (32U << 20)
/* Unsent bytes in the socket of a streaming response. The kernel would accept megabytes, and show
 * progress only when a third of them has been read. */
#define STREAM_UNSENT_MAX_BYTES 65536

_Static_assert(RESPONSE_SMALL_BYTES < RESPONSE_THREAD_BUFFER_BYTES, "a small answer does not free the thread's buffer");

/* ---- the memory budget (memory.h) ---- */

/* The default of -max-request-memory. The largest transaction takes three quarters of it. */
#define MEMORY_BUDGET_BYTES (256u << 20)
/* Largest request or response that needs no claim. */
#define MEMORY_SMALL_BYTES BODY_GATHERED_MAX_BYTES
/* Fraction (1/N) of the budget that all workers together may hold in bodies and values without
 * claims. With the default options, this is enough for the longest value in each worker. */
#define MEMORY_ALLOWANCE_DIVISOR 2u
/* Copies of a request in memory: as received, as transaction steps, and as a log entry. */
#define MEMORY_REQUEST_COPIES 3u
/* Time for which a claim waits before it is rejected. etcdctl gives up after 5 s. */
#define MEMORY_WAIT_MS 3000
/* Transferred bytes for which a client may hold a claim 1 ms longer while others wait. The base
 * time is HTTP_STALL_MS, or HTTP_STREAM_STALL_MS if the client is reading. */
#define MEMORY_BYTES_A_MS 1000
/* Duration of rejections that is reported as a condition, and the gap that ends a series of
 * them. */
#define MEMORY_REFUSALS_PERSIST_MS 10000
#define MEMORY_REFUSALS_GAP_MS     60000

_Static_assert(HTTP_PRESSED_MS + HTTP_TICK_MS < MEMORY_WAIT_MS, "a wait outlasts a sender that has stalled");

/* ---- HTTP/2 ---- */

/* Concurrent streams per connection. */
#define HTTP2_STREAMS_MAX 4096
/* Stream resets allowed per second. Programs cancel thousands of requests when they shut down. */
#define HTTP2_RESETS_A_SECOND 10000
/* Body bytes that a client may send beyond those accepted by http2_request_input: initially, which
 * is the cost of a request that waits for memory, and after http2_widen_window. */
#define HTTP2_FIRST_WINDOW_BYTES (2 * MEMORY_SMALL_BYTES)
#define HTTP2_WINDOW_BYTES       (4 << 20)
/* Fields in the headers or trailers of a response. */
#define HTTP2_FIELDS_MAX 4

/* ---- threads ---- */

#define LOOP_PARTS_MAX   12 /* parts that the APIs add to the event loop */
#define POOL_THREADS_MAX 4  /* threads per pool */
/* Idle time after which a pool thread exits. A few seconds suffice to make thread starts rare. */
#define POOL_IDLE_MS 10000

#define PUSHERS_MIN              2  /* fewest pusher threads; otherwise one per two CPUs */
#define PUSHER_BATCH_CLIENTS     32 /* sockets that the event loop lends at a time */
#define PUSHER_BATCHES           4  /* batches per pusher, so it never waits for the event loop */
#define PUSHER_YIELD_INTERVAL_US 50 /* minimum interval between yields */

_Static_assert(PUSHERS_MIN <= POOL_THREADS_MAX, "a pool has room for the pushers");

#define WORKER_SILENT_MS       1000  /* civetweb's timeout for one read or write */
#define WORKER_WRITE_MAX_BYTES 16384 /* bytes written per civetweb call */
#define WORKER_LISTENER_FD_MAX 1024  /* bound on civetweb's socket, opened before any client's */
/* Poll interval and count until civetweb's accepting thread starts; after the last poll the process
 * exits. Polls are counted instead of time, so that a suspended process does not give up. */
#define WORKER_ACCEPTOR_POLL_US 200
#define WORKER_ACCEPTOR_POLLS   50000

#endif

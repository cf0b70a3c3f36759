/* limits.h -- limits and tuning of client connections, the event loop and the workers.
 *
 * A "step" is one function of a request's handler, and a "worker" is a thread of the HTTP library
 * civetweb in which a step may block. The "head" of a message is its first line and its headers. */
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
/* The time limit for receiving a request is HTTP_BODY_MS, plus 1 ms for each HTTP_BYTES_A_MS bytes
 * received. For example, 64 000 bytes add one second. */
#define HTTP_BYTES_A_MS 64
/* Bytes per millisecond at which a slow client is assumed to read the output that has reached its
 * machine (client_timeouts.c). The manual promises to tolerate 30 KB/s. This rate is lower, to
 * allow for clients that read unevenly. */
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

/* ---- work per iteration of the event loop, before it serves other clients ---- */

#define LOOP_EVENTS_MAX           256          /* events per wait */
#define LOOP_ACCEPTED_MAX         64           /* connections from one listener */
#define LOOP_CLIENT_STEPS_MAX     100          /* state changes per client; 2 or 3 per request */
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
/* Number of request structs that are kept for reuse. A struct is freed instead if its input buffer
 * is larger than REQUEST_SPARE_INPUT_BYTES. */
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
/* Limit on the unsent bytes in the socket of a streaming response. Without it, the kernel would
 * accept megabytes. It would report the socket as writable only after the client has read a third
 * of them, so a slow client would appear to have stalled. */
#define STREAM_UNSENT_MAX_BYTES 65536

_Static_assert(RESPONSE_SMALL_BYTES < RESPONSE_THREAD_BUFFER_BYTES, "a small answer does not free the thread's buffer");

/* ---- the memory budget (memory.h) ---- */

/* The default of -max-request-memory. The largest transaction takes three quarters of it. */
#define MEMORY_BUDGET_BYTES (256u << 20)
/* Largest request or response that needs no claim, that is, no reservation in the budget. */
#define MEMORY_SMALL_BYTES BODY_GATHERED_MAX_BYTES
/* Each worker may hold some memory for bodies and values without a claim. These allowances add up
 * to 1/N of the budget. With the default options, a worker's allowance fits the longest value. */
#define MEMORY_ALLOWANCE_DIVISOR 2u
/* Copies of a request in memory: as received, as transaction steps, and as a log entry. */
#define MEMORY_REQUEST_COPIES 3u
/* Time for which a claim waits before it is rejected. etcdctl gives up after 5 s. */
#define MEMORY_WAIT_MS 3000
/* While other claims are waiting, a client may hold its claim only for a limited time. The limit is
 * HTTP_STALL_MS if the client is sending, or HTTP_STREAM_STALL_MS if it is reading. The limit is
 * extended by 1 ms for each MEMORY_BYTES_A_MS bytes transferred, that is, by one second per
 * megabyte. */
#define MEMORY_BYTES_A_MS 1000
/* The member reports a condition once it has kept rejecting claims for MEMORY_REFUSALS_PERSIST_MS.
 * A series of rejections ends after MEMORY_REFUSALS_GAP_MS without a rejection. */
#define MEMORY_REFUSALS_PERSIST_MS 10000
#define MEMORY_REFUSALS_GAP_MS     60000

_Static_assert(HTTP_PRESSED_MS + HTTP_TICK_MS < MEMORY_WAIT_MS, "a wait outlasts a sender that has stalled");

/* ---- HTTP/2 ---- */

/* Concurrent streams per connection. */
#define HTTP2_STREAMS_MAX 4096
/* Stream resets allowed per second. Programs cancel thousands of requests when they shut down. */
#define HTTP2_RESETS_A_SECOND 10000
/* The flow-control window of a stream: the body bytes that a client may send before the server asks
 * for more (http2_request_input). A stream starts with the first size, which bounds the input that
 * a request holds while it waits for memory. http2_widen_window selects the second size. */
#define HTTP2_FIRST_WINDOW_BYTES (2 * MEMORY_SMALL_BYTES)
#define HTTP2_WINDOW_BYTES       (4 << 20)
/* Fields in the headers or trailers of a response. */
#define HTTP2_FIELDS_MAX 4

/* ---- threads ---- */

#define LOOP_PARTS_MAX   12 /* calls of loop_add_part (loop.h) */
#define POOL_THREADS_MAX 4  /* threads per pool */
/* Idle time after which a pool thread exits. A few seconds suffice to make thread starts rare. */
#define POOL_IDLE_MS 10000

/* Pushers are the threads that send the output of watches (stream.h). There is one for every two
 * CPUs, but at least this many, and at most POOL_THREADS_MAX. */
#define PUSHERS_MIN              2
#define PUSHER_BATCH_CLIENTS     32 /* sockets that the event loop passes to a pusher at a time */
#define PUSHER_BATCHES           4  /* batches per pusher, so it never waits for the event loop */
#define PUSHER_YIELD_INTERVAL_US 50 /* minimum interval between a pusher's sched_yield calls */

_Static_assert(PUSHERS_MIN <= POOL_THREADS_MAX, "a pool has space for the pushers");

#define WORKER_SILENT_MS       1000  /* civetweb's timeout for one read or write */
#define WORKER_WRITE_MAX_BYTES 16384 /* bytes written per civetweb call */
/* Highest descriptor number, exclusive, that a shutdown searches for civetweb's listening socket.
 * That socket is opened before any client's, so its number is low. */
#define WORKER_LISTENER_FD_MAX 1024
/* At startup, raftd polls at this interval until civetweb's accepting thread runs, and exits if the
 * thread has not run after this many polls. The limit is a count and not a time, so that a process
 * that was suspended does not give up when it resumes. */
#define WORKER_ACCEPTOR_POLL_US 200
#define WORKER_ACCEPTOR_POLLS   50000

#endif

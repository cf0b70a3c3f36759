/* limits.h -- limits and tunings of clients' connections, the event loop and the workers. */
#ifndef FRONT_LIMITS_H
#define FRONT_LIMITS_H

#include "net/limits.h"

/* ---- timeouts: the values of struct http_limits, which says what each is for (http.h) ---- */

#define HTTP_STALL_MS        10000
#define HTTP_PRESSED_MS      2000
#define HTTP_STREAM_STALL_MS 30000
#define HTTP_KEEP_ALIVE_MS   75000
#define HTTP_BODY_MS         30000
#define HTTP_LEADERLESS_MS   5000
#define HTTP_LINGER_MS       1000
#define HTTP_TICK_MS         250
/* A request gets 1 ms more than HTTP_BODY_MS for each so many bytes. */
#define HTTP_BYTES_A_MS 64
/* Between two looks whether the clients are done, during a stop. */
#define HTTP_DRAIN_LOOK_MS 2

_Static_assert(HTTP_PRESSED_MS <= HTTP_STALL_MS, "a shortage does not make the server more patient");
_Static_assert(HTTP_STALL_MS <= HTTP_BODY_MS, "a request has time for its longest pause");
_Static_assert(HTTP_TICK_MS < HTTP_LINGER_MS && HTTP_TICK_MS < HTTP_PRESSED_MS, "a tick is finer than each timeout");

/* ---- connections and descriptors ---- */

#define HTTP_LISTENERS_MAX 3 /* -port, -admin and -metrics */
#define HTTP_PROTOCOLS_MAX 2 /* of HTTP/1.1 on one port */

/* Descriptors that clients do not get: for the stores, the links between members and all else. */
#define HTTP_OTHER_FILES 112
/* The same for each worker: both ends of its connection from the event loop. */
#define HTTP_WORKER_FILES 2
/* A member does not start unless ulimit -n leaves so many for clients. */
#define HTTP_CLIENTS_MIN 16
/* Idle connections that are closed together when descriptors run out. */
#define HTTP_VICTIMS_MAX 8

/* ---- one turn of the event loop; then other clients have their turn ---- */

#define LOOP_EVENTS_MAX           256          /* of one wait */
#define LOOP_ACCEPTED_MAX         64           /* connections from one listener */
#define LOOP_CLIENT_STEPS_MAX     100          /* of one client; a request takes two or three */
#define HTTP2_RECEIVED_PIECES_MAX 4            /* of 64 KB, from one client */
#define HTTP2_SENT_BYTES_MAX      (256u << 10) /* to one client, with one system call */

/* ---- requests ---- */

/* Of the first read from a connection: most requests fit. */
#define HTTP_FIRST_READ_BYTES 1000
/* The event loop receives so much of one body before the first step, and about so much of all
 * bodies together. */
#define BODY_GATHERED_MAX_BYTES 65536
#define BODY_GATHERED_ALL_BYTES (1U << 28)
/* Read at a time, of a body in chunks. */
#define BODY_PIECE_BYTES 65536
/* Ended requests that are kept for reuse, unless their buffer is larger than this. */
#define REQUEST_SPARES_MAX        256
#define REQUEST_SPARE_INPUT_BYTES 16384

_Static_assert(HTTP_FIRST_READ_BYTES <= HTTP_HEAD_MAX_BYTES, "the first read does not exceed the longest head");
_Static_assert(HTTP_FIRST_READ_BYTES <= REQUEST_SPARE_INPUT_BYTES, "a usual request is kept for reuse");

/* ---- answers ---- */

/* A body up to this size goes out with its head in one send. The kernel nearly always takes it at
 * once. */
#define REPLY_SMALL_BYTES 16384
/* A good size for the pieces of a long body. */
#define REPLY_PIECE_BYTES 65536
/* A larger buffer of a thread is freed after the answer. */
#define REPLY_THREAD_BUFFER_BYTES 65536
/* Of all answers that the event loop keeps for slow readers. */
#define REPLY_BUFFERED_MAX_BYTES (32U << 20)
/* In the socket of an answer without end. The kernel would take megabytes, and show progress only
 * when a third of them is read. */
#define STREAM_UNSENT_MAX_BYTES 65536

_Static_assert(REPLY_SMALL_BYTES < REPLY_THREAD_BUFFER_BYTES, "a small answer does not free the thread's buffer");

/* ---- the memory budget (memory.h) ---- */

/* The default of -max-request-memory. The largest transaction takes three quarters of it. */
#define MEMORY_BUDGET_BYTES (256u << 20)
/* A request or reply up to this size needs no claim. */
#define MEMORY_SMALL_BYTES BODY_GATHERED_MAX_BYTES
/* Without claims, all workers together may hold bodies and values of the budget divided by this.
 * With the default options, that is enough for the longest value in each. */
#define MEMORY_ALLOWANCE_DIVISOR 2u
/* A request is in memory as received, as the steps of a transaction, and as a log entry. */
#define MEMORY_REQUEST_COPIES 3u
/* A claim waits so long, and is then refused. etcdctl gives up after 5 s. */
#define MEMORY_WAIT_MS 3000
/* While others wait, a client may hold a claim for HTTP_STALL_MS, or HTTP_STREAM_STALL_MS if it
 * reads, and 1 ms more for each so many bytes that it has transferred. */
#define MEMORY_BYTES_A_MS 1000
/* Refusals are reported as a condition if they go on for so long, without such a gap. */
#define MEMORY_REFUSALS_PERSIST_MS 10000
#define MEMORY_REFUSALS_GAP_MS     60000

_Static_assert(HTTP_PRESSED_MS + HTTP_TICK_MS < MEMORY_WAIT_MS, "a wait outlasts a sender that has stalled");

/* ---- HTTP/2 ---- */

/* Open at a time on one connection. */
#define HTTP2_STREAMS_MAX 4096
/* Programs cancel thousands of requests when they shut down. */
#define HTTP2_RESETS_A_SECOND 10000
/* A client may send so much of a request's body beyond what http2_ask_for_input has accepted: at
 * first, which is what a request costs while it waits for memory, and after http2_widen_window. */
#define HTTP2_FIRST_WINDOW_BYTES (2 * MEMORY_SMALL_BYTES)
#define HTTP2_WINDOW_BYTES       (4 << 20)
/* In the head or the trailers of an answer. */
#define HTTP2_FIELDS_MAX 4

/* ---- threads ---- */

#define LOOP_PARTS_MAX   12 /* that the APIs add to the event loop */
#define POOL_THREADS_MAX 4  /* of one pool */
/* Without a job, after which a thread of a pool ends. Any time of seconds makes starts rare. */
#define POOL_IDLE_MS 10000

#define PUSHERS_MIN              2  /* threads; with many processors, one for each two */
#define PUSHER_BATCH_CLIENTS     32 /* sockets that the event loop lends at a time */
#define PUSHER_BATCHES           4  /* for each pusher, so that none waits for the event loop */
#define PUSHER_YIELD_INTERVAL_US 50 /* at least, between two yields */

_Static_assert(PUSHERS_MIN <= POOL_THREADS_MAX, "a pool has room for the pushers");

#define WORKER_SILENT_MS       1000  /* civetweb's timeout for one read or write */
#define WORKER_WRITE_MAX_BYTES 16384 /* in one call of civetweb */
#define WORKER_LISTENER_FD_MAX 1024  /* civetweb opens its socket before clients can come */
/* For civetweb's accepting thread to begin; then the process ends. Looks are counted, not the time,
 * so that a process that was suspended does not give up. */
#define WORKER_ACCEPTOR_LOOK_US 200
#define WORKER_ACCEPTOR_LOOKS   50000

#endif

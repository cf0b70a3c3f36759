/* limits.h -- limits and tuning of client connections, the event loop and the workers.
 *
 * A "worker" is a thread of the HTTP library civetweb. It handles the requests that may block,
 * which the event loop passes to it over a loopback connection. The "head" of a message is its
 * first line and its headers. */
#ifndef FRONT_LIMITS_H
#define FRONT_LIMITS_H

#include <stddef.h>
#include <stdint.h>

#include "base/limits.h"

#include "net/limits.h"

/* ---- timeouts: the values of struct http_limits (http.h) ---- */

/* Maximum time for which a client may pause in the middle of a request or response. */
constexpr uint64_t HTTP_STALL_MS = 10000;
/* Maximum time for which a client may pause while the server is short of workers, descriptors or
 * memory. It then applies instead of HTTP_STALL_MS. */
constexpr uint64_t HTTP_PRESSED_MS = 2000;
/* Maximum time for which a client may stop reading an open-ended response, such as a watch. */
constexpr uint64_t HTTP_STREAM_STALL_MS = 30000;
/* Maximum idle time of a connection between two requests. */
constexpr uint64_t HTTP_KEEP_ALIVE_MS = 75000;
/* Maximum time for receiving a whole request. HTTP_BYTES_A_MS extends it for large requests. */
constexpr uint64_t HTTP_BODY_MS = 30000;
/* Maximum time for which a watch that needs a leader stays open while there is no leader. */
constexpr uint64_t HTTP_LEADERLESS_MS = 5000;
/* After a connection's last response, the server discards further input. It closes the connection
 * once the client has sent nothing for this long. */
constexpr uint64_t HTTP_LINGER_MS = 1000;
/* Interval at which the event loop checks the timeouts above. */
constexpr uint64_t HTTP_TICK_MS = 250;
/* The time limit for receiving a request is HTTP_BODY_MS, plus 1 ms for each HTTP_BYTES_A_MS bytes
 * received. For example, 64 000 bytes add one second. */
constexpr uint64_t HTTP_BYTES_A_MS = 64;
/* Assumed reading rate of a slow client, in bytes per millisecond. The server cannot observe how
 * fast a client empties its receive buffer, so it estimates the time from this rate. The manual
 * promises to tolerate clients that read 30 KB/s. This rate is lower, to allow for clients that
 * read unevenly. */
constexpr uint64_t HTTP_READ_BYTES_A_MS = 25;
/* Interval at which a stopping server checks whether all requests have finished. */
constexpr uint64_t HTTP_DRAIN_POLL_MS = 2;
/* Replaces HTTP_TICK_MS during a shutdown, because ticks end the watches and idle connections. */
constexpr uint64_t HTTP_STOP_TICK_MS = 10;
/* Time that a stopping server allows for a request in transit: before it closes a connection, or
 * sends its final GOAWAY. It exceeds the round trip to most clients. */
constexpr uint64_t HTTP_PARTING_MS = 100;
/* Time for which a stopping server waits for a silent client that has a new connection or has begun
 * a request. */
constexpr uint64_t HTTP_LAST_REQUEST_MS = 500;

static_assert(HTTP_PRESSED_MS <= HTTP_STALL_MS, "a shortage does not make the server more patient");
static_assert(HTTP_STALL_MS <= HTTP_BODY_MS, "a request has time for its longest pause");
static_assert(HTTP_TICK_MS < HTTP_LINGER_MS && HTTP_TICK_MS < HTTP_PRESSED_MS, "a tick is finer than each timeout");

/* ---- connections and descriptors ---- */

/* Maximum number of listening ports: those for client and metrics URLs, plus one each for -admin
 * and -metrics. */
constexpr unsigned HTTP_LISTENERS_MAX = OPTIONS_ENDPOINTS_MAX + 2;
/* Maximum number of APIs that share one port over HTTP/1.1. */
constexpr unsigned HTTP_PROTOCOLS_MAX = 2;

/* Number of file descriptors that clients may not use. They are reserved for the log, the store,
 * connections to other members and other uses. */
constexpr unsigned HTTP_OTHER_FILES = 112;
/* Number of file descriptors reserved for each worker: the two ends of its loopback connection. */
constexpr unsigned HTTP_WORKER_FILES = 2;
/* Minimum number of file descriptors that ulimit -n must leave for clients. With fewer, the member
 * does not start. */
constexpr unsigned HTTP_CLIENTS_MIN = 16;
/* When descriptors run out, one in HTTP_VICTIMS_DIVISOR connections is ended at a time, but at
 * least HTTP_VICTIMS_MIN. The search for them visits all connections, so it must be rare. */
constexpr unsigned HTTP_VICTIMS_DIVISOR = 256;
constexpr unsigned HTTP_VICTIMS_MIN = 8;
/* A tenant loses at most one in so many of its connections at a time, because another tenant may
 * then have more. */
constexpr unsigned HTTP_VICTIMS_SHARE_DIVISOR = 8;
/* The member reports a condition (raftctl status) from this share of the connection limit on, and
 * until the connections have fallen below the second share. */
constexpr unsigned HTTP_CROWDED_PERCENT = 80;
constexpr unsigned HTTP_UNCROWDED_PERCENT = 75;
/* Requests are shed only once that has lasted for so many ticks. A burst of short connections is
 * over before, and must not cost other clients their long polls. */
constexpr unsigned HTTP_CROWDED_TICKS = 3;

/* ---- work in one iteration of the event loop, limited so that all clients are served ---- */

/* Maximum number of events that one wait in epoll returns. */
constexpr unsigned LOOP_EVENTS_MAX = 256;
/* Maximum number of connections accepted from one port. */
constexpr unsigned LOOP_ACCEPTED_MAX = 64;
/* Maximum number of state changes of one connection. A request takes 2 or 3. */
constexpr unsigned LOOP_CLIENT_STEPS_MAX = 100;
/* Maximum number of reads, of up to 64 KB each, from one worker. */
constexpr unsigned RELAY_PIECES_MAX = 4;
/* Maximum number of reads, of up to 64 KB each, from one HTTP/2 connection. */
constexpr unsigned HTTP2_RECEIVED_PIECES_MAX = 4;
/* Bytes of output for one HTTP/2 connection at which the server stops collecting frames, and sends
 * them in one system call. */
constexpr size_t HTTP2_SENT_BYTES_MAX = 256 << 10;

/* ---- requests ---- */

/* Size of the first read from a connection. Most requests fit. */
constexpr size_t HTTP_FIRST_READ_BYTES = 1000;
/* Maximum bytes of a request's body that the event loop receives before it calls the handler. The
 * handler must ask for the rest. */
constexpr size_t BODY_GATHERED_MAX_BYTES = 65536;
/* Approximate maximum of the body bytes that all connections together receive before their handlers
 * are called. Each connection gets an equal share. */
constexpr size_t BODY_GATHERED_ALL_BYTES = 1 << 28;
/* Bytes of a chunked body that are read at a time. */
constexpr size_t BODY_PIECE_BYTES = 65536;
/* Maximum number of unused request structs that are kept for reuse. */
constexpr unsigned REQUEST_SPARES_MAX = 256;
/* Maximum size of the input buffer of a request struct that is kept for reuse. A struct with a
 * larger buffer is freed. */
constexpr size_t REQUEST_SPARE_INPUT_BYTES = 16384;

static_assert(HTTP_FIRST_READ_BYTES <= HTTP_HEAD_MAX_BYTES, "the first read does not exceed the longest head");
static_assert(HTTP_FIRST_READ_BYTES <= REQUEST_SPARE_INPUT_BYTES, "a usual request is kept for reuse");

/* ---- responses ---- */

/* Maximum size of a response body that is sent in one write with its head. The kernel nearly always
 * accepts such a write immediately. */
constexpr size_t RESPONSE_SMALL_BYTES = 16384;
/* Preferred size of each write when a long response body is sent in pieces. */
constexpr size_t RESPONSE_PIECE_BYTES = 65536;
/* Maximum size of the output buffer or request body buffer that a thread keeps for its next
 * request. A larger buffer is freed after the response. */
constexpr size_t RESPONSE_THREAD_BUFFER_BYTES = 65536;
/* Maximum total output that the event loop should buffer for clients that read slowly. Beyond it,
 * long responses are sent from workers, which wait for the client instead. */
constexpr size_t RESPONSE_BUFFERED_MAX_BYTES = 32 << 20;
/* Maximum unsent bytes in the socket of an open-ended response. Without this limit, the kernel
 * would accept megabytes, and would report the socket as writable only after the client has read a
 * third of them. A slow client would then appear to have stalled. */
constexpr size_t STREAM_UNSENT_MAX_BYTES = 65536;

static_assert(RESPONSE_SMALL_BYTES < RESPONSE_THREAD_BUFFER_BYTES, "a small answer does not free the thread's buffer");

/* ---- the memory budget (memory.h) ----
 *
 * Large requests and responses share one budget. A "claim" is a request's reservation in it. */

/* Default size of the budget (-max-request-memory). The largest transaction takes three quarters of
 * it. */
constexpr size_t MEMORY_BUDGET_BYTES = 256 << 20;
/* Maximum size of a request or response that needs no claim. */
constexpr size_t MEMORY_SMALL_BYTES = BODY_GATHERED_MAX_BYTES;
/* A worker may use budget / MEMORY_ALLOWANCE_DIVISOR / number of workers bytes for bodies and
 * values without a claim. With the default options, that suffices for the largest value. */
constexpr unsigned MEMORY_ALLOWANCE_DIVISOR = 2;
/* A request claims this many times its size, because it is in memory in three forms: as received,
 * as a transaction, and as a log entry. */
constexpr unsigned MEMORY_REQUEST_COPIES = 3;
/* Maximum time for which a claim waits for memory before its request is rejected. It is less than
 * the 5 s after which etcdctl gives up. */
constexpr uint64_t MEMORY_WAIT_MS = 3000;
/* Minimum transfer rate of a client that holds a claim, in bytes per millisecond. While other
 * claims are waiting, a client may hold its claim for HTTP_STALL_MS if it is sending, or for
 * HTTP_STREAM_STALL_MS if it is reading. Each MEMORY_BYTES_A_MS bytes transferred add 1 ms to that
 * limit, so a megabyte adds one second. There is no limit while no claim is waiting. */
constexpr uint64_t MEMORY_BYTES_A_MS = 1000;
/* The member reports a condition (raftctl status) once it has kept rejecting claims for this
 * long. */
constexpr uint64_t MEMORY_REFUSALS_PERSIST_MS = 10000;
/* A series of rejected claims ends once no claim has been rejected for this long. */
constexpr uint64_t MEMORY_REFUSALS_GAP_MS = 60000;

static_assert(HTTP_PRESSED_MS + HTTP_TICK_MS < MEMORY_WAIT_MS, "a wait outlasts a sender that has stalled");

/* ---- HTTP/2 ---- */

/* Maximum number of concurrent streams on one connection. */
constexpr unsigned HTTP2_STREAMS_MAX = 4096;
/* Maximum number of streams that a client may reset per second. The limit is high because programs
 * cancel thousands of requests when they shut down. */
constexpr unsigned HTTP2_RESETS_A_SECOND = 10000;
/* Initial flow-control window of a stream: the maximum body bytes that a client may send before the
 * server asks for more. It bounds the input that a request holds while it waits for memory. */
constexpr size_t HTTP2_FIRST_WINDOW_BYTES = 2 * MEMORY_SMALL_BYTES;
/* Flow-control window of a stream after its handler has enlarged it with http2_widen_window. */
constexpr size_t HTTP2_WINDOW_BYTES = 4 << 20;
/* Maximum number of fields in the headers, or in the trailers, of a response. */
constexpr unsigned HTTP2_FIELDS_MAX = 4;

/* ---- threads ---- */

/* Maximum number of modules that register callbacks with the event loop (loop_add_part). */
constexpr unsigned LOOP_PARTS_MAX = 12;
/* Maximum number of threads in one thread pool (pool.h). */
constexpr unsigned POOL_THREADS_MAX = 4;
/* Idle time after which a pool thread exits. A few seconds suffice to make thread starts rare. */
constexpr uint64_t POOL_IDLE_MS = 10000;

/* Minimum number of "pushers", the threads that write the output of watches to the clients' sockets
 * (stream.h). There is one pusher for every two CPUs, up to POOL_THREADS_MAX. */
constexpr unsigned PUSHERS_MIN = 2;
/* Maximum number of sockets in one batch that the event loop passes to a pusher. */
constexpr unsigned PUSHER_BATCH_CLIENTS = 32;
/* Maximum number of unfinished batches per pusher. With several batches queued, a pusher need not
 * wait for the event loop to fill the next one. */
constexpr unsigned PUSHER_BATCHES = 4;

static_assert(PUSHERS_MIN <= POOL_THREADS_MAX, "a pool has space for the pushers");

/* Just under one in so many workers is reserved for tenants that have few (worker_queue.h). A lone
 * user of slow requests loses that share of its throughput. It still raises the released alert,
 * which needs more than 90% of the workers to be busy. */
constexpr unsigned WORKER_RESERVE_DIVISOR = 10;
/* Each worker that a tenant has excludes it from one more of so many equal parts of the reserve. */
constexpr unsigned WORKER_RESERVE_PARTS = 3;
/* Civetweb's timeout for one read or write on a worker's connection to the event loop. */
constexpr int WORKER_SILENT_MS = 1000;
/* Interval between the attempts to send more of a worker's response to a slow client. */
constexpr uint64_t RELAY_RETRY_INTERVAL_MS = 2;
/* Maximum bytes that a worker writes in one call to civetweb. */
constexpr size_t WORKER_WRITE_MAX_BYTES = 16384;
/* Minimum number of busy workers at which they yield the processor between such writes, so that
 * short requests get it. With one or two, that would only cost a tenth of their throughput. */
constexpr unsigned WORKER_YIELDING_MIN = 8;
/* At shutdown, raftd finds civetweb's listening socket by examining all descriptors below this
 * number. That socket is opened before any client connects, so its number is low. */
constexpr int WORKER_LISTENER_FD_MAX = 1024;
/* Interval at which raftd checks, at startup, whether civetweb's accepting thread is running. */
constexpr uint64_t WORKER_ACCEPTOR_POLL_US = 200;
/* Maximum number of checks for civetweb's accepting thread, after which raftd exits. The limit is a
 * count and not a time, so that a process that was suspended does not give up when it resumes. */
constexpr unsigned WORKER_ACCEPTOR_POLLS = 50000;

#endif

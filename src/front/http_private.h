/* http_private.h -- private to src/http: the server, its limits, and the threads that handlers run
 * in. */
#ifndef FRONT_HTTP_PRIVATE_H
#define FRONT_HTTP_PRIVATE_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "front/http.h"
#include "front/http_parse.h"
#include "server/service/service.h"

#define SMALL_MAX    16384 /* bytes: a body up to this is sent with the head, in one write */
#define GATHERED_MAX 65536 /* bytes of a body that are received before its handler runs */

/* Written by one thread, read by any thread that answers /metrics. */
struct http_counts {
    _Atomic uint64_t requests[METHODS][6]; /* by method and first digit of the status */
    struct histogram durations[METHODS];
};

/* Timeouts. http_start takes http_limits_default; tests take shorter ones. */
struct http_limits {
    unsigned stall_ms;       /* in the middle of a request or answer, without a byte */
    unsigned keep_alive_ms;  /* idle time between two requests */
    unsigned body_ms;        /* for a whole request, plus 1 ms for each 64 bytes */
    unsigned linger_ms;      /* without a byte after the last answer; in all, body_ms */
    unsigned idle_ms;        /* instead of stall_ms while requests wait for a worker */
    unsigned tick_ms;        /* how often these are checked */
    unsigned watch_stall_ms; /* instead of stall_ms for a watch */
    unsigned revision_ms;    /* between two lines of a watch */
    unsigned leaderless_ms;  /* without a leader, until watches end */
};
extern const struct http_limits http_limits_default;

enum http_stage {
    HTTP_SERVING,
    HTTP_RETIRING, /* answers requests, but closes each connection after its answer */
    HTTP_STOPPING
};

struct listener {
    int fd;
    uint16_t port;
    enum profile profile;
    bool local_only;
    const struct route_table *routes;
};
#define LISTENERS 2 /* -port and -admin */

struct http {
    struct node *node;
    struct listener listeners[LISTENERS];
    unsigned listener_count;
    uint64_t max_value_size;
    unsigned threads;
    unsigned clients_max; /* connections at a time, by the limit of descriptors */
    struct http_limits limits;
    struct loop *loop;
    struct workers *pool;
    _Atomic enum http_stage stage;
    _Atomic uint64_t last_arrival_ms; /* last request or connection, while retiring */
    _Atomic unsigned clients;         /* connections */
    _Atomic unsigned in_flight;       /* requests whose answer has not been sent completely */
    _Atomic unsigned working;         /* of these, how many hold a worker */
    _Atomic unsigned watches;         /* and how many are watches */
    _Atomic uint64_t cut;             /* connections closed for being slow, or idle */
    int64_t started_s;                /* wall clock, for process_start_time_seconds */
    bool speaks_tls;
    pthread_mutex_t lock; /* guards the list of workers, not what they hold, and `tls` */
    struct tls_context *tls;
    struct worker *workers;
};

/* Buffers and counters of a thread that runs handlers. Freed by http_stop. */
struct worker {
    struct worker *next;
    struct http_counts counts;
    struct bytes out;              /* the answer's head, with its body if that is short */
    struct bytes body;             /* of the request */
    struct bytes value;            /* of a key */
    struct bytes extra;            /* header lines of the answer */
    struct bytes text;             /* any other text */
    int64_t date_s;                /* the second that `date` is for */
    char date[32];                 /* "Sat, 21 Nov 2026 02:07:00 GMT" */
    struct service_result *result; /* it is large */
};
struct worker *worker_new(struct http *h);

void metrics_count(struct http_counts *c, enum http_method method, int status, uint64_t us);

/* http_start with other timeouts, for tests. */
int http_start_limited(const struct http_options *o, const struct http_limits *limits, struct node *n,
                       struct http **out, struct why *why);

#endif

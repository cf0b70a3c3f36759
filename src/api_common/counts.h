/* counts.h -- the table in which a member counts the client requests of both APIs. /activity and
 * /metrics, with raftd's metric names and with etcd's, are views of this table.
 *
 * Only the event loop uses the table, so it has no lock. A request is counted once, on the member
 * to which its client sent it. */
#ifndef API_COMMON_COUNTS_H
#define API_COMMON_COUNTS_H

#include <stdatomic.h>
#include <stdint.h>

#include "api_common/activity.h"
#include "api_common/ended_request.h"
#include "api_common/limits.h"
#include "api_common/slow_requests.h"
#include "base/histogram.h"
#include "base/stopwatch.h"
#include "front/request.h"

#define STATUS_CLASSES 6 /* 1xx to 5xx, indexed by their first digit */

struct type_counts {
    struct request_type type;

    /* The fields of this group count individual requests. */
    uint64_t outcomes[OUTCOMES];
    uint64_t slow;
    /* The durations of the requests, with the buckets of histogram_own_scale. */
    struct histogram durations;
    struct time_spent spent;

    /* The fields of this group correspond to etcd's gRPC metrics, and are used only for the methods
     * of the etcd API. They include requests to the JSON gateway, and count a stream once. */
    uint64_t started;
    uint64_t handled[GRPC_CODES];
    /* The durations for etcd's metrics, with etcd's buckets (histogram_call_scale). */
    struct histogram handling;
};

/* The counters of one HTTP method, for the requests and streams whose client received a status. */
struct method_counts {
    uint64_t responses[STATUS_CLASSES];
    /* The durations of the requests, with the buckets of histogram_own_scale. */
    struct histogram durations;
};

/* Counters for the requests that were actually served. Redirected and rejected requests are
 * excluded, because they take almost no time and would lower the mean latency. */
struct served_counts {
    uint64_t reads, writes, write_us;
};

struct counts {
    /* The counters of this group are totals since the member started. */
    unsigned type_count;
    struct type_counts by_type[REQUEST_TYPES_MAX];
    struct method_counts by_method[METHODS];
    struct served_counts served;
    /* The total size of the etcd API's protobuf messages. Each message is added when it is received
     * or sent, and not when its request ends, because a watch can last for days. */
    uint64_t message_bytes_in;
    /* This total is atomic because the threads of a pool also add to it. */
    _Atomic uint64_t message_bytes_out;
    uint64_t watch_events; /* the events that the watches of both APIs have produced */

    struct activity *last_minute; /* the last minute's requests by client, user and key prefix */
    struct slow_requests last_slow;
    /* A request that takes at least this long counts as slow. With 0, no request counts as slow. */
    uint64_t slow_us;
};

struct counts *counts_new(uint64_t slow_ms);
void counts_free(struct counts *counts);

/* Returns the table's request type that has the same name as `type`. If there is none yet, it first
 * adds a row for `type`. Call it before the event loop runs. The strings in `type` are not
 * copied. */
const struct request_type *counts_define(struct counts *counts, struct request_type type);

/* Counts the start of a request or stream of the etcd API, whose type has a grpc_path. */
void counts_add_start(struct counts *counts, const struct request_type *type);
/* Counts a finished request. request_ended calls it. */
void counts_add_end(struct counts *counts, const struct ended_request *request);

bool counts_deem_slow(const struct counts *counts, const struct ended_request *request);
/* Returns whether the histogram type_counts.handling is maintained for this type. */
bool counts_have_handling(const struct request_type *type);

#endif

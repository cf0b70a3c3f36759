/* counts.h -- the one table in which a member counts the requests of its clients, for both APIs.
 * /metrics, with raftd's names and with etcd's, and /activity are views of it.
 *
 * Only the event loop uses it, so it has no lock. A request counts once, at the member that its
 * client has asked. */
#ifndef API_COMMON_COUNTS_H
#define API_COMMON_COUNTS_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "api_common/activity.h"
#include "api_common/ended_request.h"
#include "api_common/limits.h"
#include "api_common/slow_requests.h"
#include "base/histogram.h"
#include "base/stopwatch.h"
#include "front/request.h"

#define STATUS_CLASSES 6 /* 1xx to 5xx, by their first digit */

struct type_counts {
    struct request_type type;

    /* Of each request. */
    uint64_t outcomes[OUTCOMES];
    uint64_t slow;
    struct histogram durations; /* histogram_own_scale */
    struct time_spent spent;

    /* As etcd counts, if the type has a grpc_path: with the JSON gateway, and a stream as one. */
    uint64_t started;
    uint64_t handled[GRPC_CODES];
    struct histogram handling; /* histogram_call_scale */
};

/* Of the requests and streams whose client got a status. */
struct method_counts {
    uint64_t answers[STATUS_CLASSES];
    struct histogram durations; /* histogram_own_scale */
};

/* Without redirects and rejections. They take almost no time, and would lower the mean latency. */
struct served_counts {
    uint64_t reads, writes, write_us;
};

struct counts {
    /* Since the start. */
    unsigned type_count;
    struct type_counts by_type[REQUEST_TYPES_MAX];
    struct method_counts by_method[METHODS];
    struct served_counts served;
    /* Of etcd's messages in protobuf. A watch lasts for days, so they are added as they pass. */
    uint64_t message_bytes_in;
    _Atomic uint64_t message_bytes_out; /* threads of the pools add to it, too */

    struct activity *last_minute; /* by client, user and prefix */
    struct slow_requests last_slow;
    uint64_t slow_us; /* a request that takes so long is slow; 0: none is */
};

struct counts *counts_new(uint64_t slow_ms);
void counts_free(struct counts *counts);

/* Before the event loop runs: returns the type with this name, and gives it a row if it is new. The
 * texts have to last. */
const struct request_type *counts_define(struct counts *counts, struct request_type type);

/* A request or stream of a type with a grpc_path has begun. */
void counts_add_start(struct counts *counts, const struct request_type *type);
/* For request_ended. */
void counts_add_end(struct counts *counts, const struct ended_request *request);

bool counts_deem_slow(const struct counts *counts, const struct ended_request *request);
/* Whether type_counts.handling is kept for this type. */
bool counts_have_handling(const struct request_type *type);

#endif

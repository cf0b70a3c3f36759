/* request_end.h -- the one place where a client's request ends, in either API and on any transport:
 * it is counted for /metrics, and logged with -trace.
 *
 * A request ends when its answer is made. One whose client has gone before that is not counted. */
#ifndef API_COMMON_REQUEST_END_H
#define API_COMMON_REQUEST_END_H

#include <stdatomic.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/histogram.h"
#include "front/request.h"

#define STATUS_CLASSES 6 /* 1xx to 5xx, by their first digit */

/* Each thread counts its own requests, so counting needs no lock and no atomic addition. Any thread
 * may read them. */
struct request_counts {
    _Atomic uint64_t requests[METHODS][STATUS_CLASSES];
    struct histogram durations[METHODS];
};

/* A call of gRPC is described as the same call would be at the JSON gateway. */
struct ended_request {
    enum http_method method;
    struct view path;
    int status;
    uint64_t duration_us;
};

struct scratch;
/* `scratch`: that of the calling thread. */
void request_ended(struct scratch *scratch, const struct ended_request *request);
/* The same for a request of HTTP/1.1: the function `answered` of its protocol. */
void request_ended_http1(struct http_request *request);

struct api_context;
/* Adds the counts of all threads to *sum. */
void request_counts_add_up(const struct api_context *api, struct request_counts *sum);

#endif

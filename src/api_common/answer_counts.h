/* answer_counts.h -- counts the answers of both APIs for /metrics, by the method and the status of
 * HTTP. A request whose client has gone before its answer is made is not counted here, but in
 * call_counts.h. */
#ifndef API_COMMON_ANSWER_COUNTS_H
#define API_COMMON_ANSWER_COUNTS_H

#include <stdatomic.h>
#include <stdint.h>

#include "base/histogram.h"
#include "front/request.h"

#define STATUS_CLASSES 6 /* 1xx to 5xx, by their first digit */

/* Each thread counts its own answers, so counting needs no lock and no atomic addition. Any thread
 * may read them. */
struct answer_counts {
    _Atomic uint64_t requests[METHODS][STATUS_CLASSES];
    struct histogram durations[METHODS];
};

/* A call of gRPC is counted as the same call would be at the JSON gateway. */
void answer_counts_note(struct answer_counts *counts, enum http_method method, int status, uint64_t duration_us);
/* The function `answered` of a protocol of HTTP/1.1. It also trims the thread's scratch. */
void answer_counts_note_http1(struct http_request *request);

struct api_context;
/* Adds the counts of all threads to *sum. */
void answer_counts_add_up(const struct api_context *api, struct answer_counts *sum);

#endif

#include "api_common/counts.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"

struct counts *counts_new(uint64_t slow_ms)
{
    struct counts *counts = xcalloc(1, sizeof *counts);

    counts->last_minute = activity_new(clock_now_us(), clock_random());
    counts->slow_us = 1000 * slow_ms;
    return counts;
}

void counts_free(struct counts *counts)
{
    activity_free(counts->last_minute);
    free(counts);
}

const struct request_type *counts_define(struct counts *counts, struct request_type type)
{
    for (unsigned row = 0; row < counts->type_count; row++)
        if (strcmp(counts->by_type[row].type.name, type.name) == 0)
            return &counts->by_type[row].type;
    CHECK(counts->type_count < REQUEST_TYPES_MAX);
    type.row = counts->type_count++;
    counts->by_type[type.row].type = type;
    return &counts->by_type[type.row].type;
}

/* ---- as HTTP and gRPC count: a stream is one ---- */

void counts_add_start(struct counts *counts, const struct request_type *type)
{
    counts->by_type[type->row].started++;
}

/* How long a stream lasts, or a wait for a lock, says nothing about the server. */
bool counts_have_handling(const struct request_type *type)
{
    return type->grpc_path != NULL && !type->is_stream && request_type_is_timed(type);
}

/* As in etcd, whose alerts read it, the time of a slow client is left out. */
static uint64_t handling_us(const struct ended_request *request)
{
    return request->duration_us - request->spent->us[TIME_RECEIVING] - request->spent->us[TIME_SENDING];
}

static void add_grpc_code(struct type_counts *row, const struct ended_request *request)
{
    CHECK(request->grpc_code >= 0);
    CHECK(request->grpc_code < GRPC_CODES);
    row->handled[request->grpc_code]++;
    if (counts_have_handling(request->type) && request->outcome != OUTCOME_LIMITED)
        histogram_count(&row->handling, &histogram_call_scale, handling_us(request));
}

/* The streams and waits of etcd's API share POST with its writes, whose times they would hide. */
static void add_http_status(struct method_counts *row, const struct ended_request *request)
{
    const int status_class = request->http_status / 100;
    const bool is_wait_of_etcd = request->type->grpc_path != NULL && !counts_have_handling(request->type);
    const bool takes_no_time = is_wait_of_etcd || request->outcome == OUTCOME_LIMITED;

    CHECK(status_class > 0);
    CHECK(status_class < STATUS_CLASSES);
    row->responses[status_class]++;
    histogram_count(&row->durations, &histogram_own_scale, takes_no_time ? 0 : request->duration_us);
}

static void add_status(struct counts *counts, const struct ended_request *request)
{
    if (request->type->grpc_path != NULL)
        add_grpc_code(&counts->by_type[request->type->row], request);
    if (request->http_status != 0)
        add_http_status(&counts->by_method[request->method], request);
}

/* ---- as raftd counts: each request ---- */

bool counts_deem_slow(const struct counts *counts, const struct ended_request *request)
{
    return counts->slow_us != 0 && request->duration_us >= counts->slow_us && ended_request_is_timed(request);
}

/* The client of a wait may leave without a fault. */
static bool has_failed(const struct ended_request *request)
{
    if (request->outcome == OUTCOME_ABANDONED)
        return request_type_is_timed(request->type);
    return request->outcome == OUTCOME_FAILED;
}

/* A missing key and a condition that does not hold are ordinary results. */
static bool is_refused(const struct ended_request *request)
{
    const int status = request->http_status;

    if (request->outcome == OUTCOME_LIMITED)
        return true;
    return request->outcome == OUTCOME_REFUSED && status != 404 && status != 409 && status != 412;
}

static void add_load(struct activity *last_minute, const struct ended_request *request)
{
    const struct counted_request counted = {
        .client = view_of_text(request->ip),
        .user = view_of_text(users_proven_name(request->user)),
        .key = request->key,
        .load = {.requests = 1,
                 .failed = has_failed(request),
                 .refused = is_refused(request),
                 .limited = request->outcome == OUTCOME_LIMITED,
                 .bytes_in = request->bytes_in,
                 .bytes_out = request->bytes_out,
                 .time_us = ended_request_is_timed(request) ? request->duration_us : 0},
    };

    activity_count(last_minute, request->ended_us, &counted);
}

static void add_times(struct type_counts *row, const struct ended_request *request)
{
    histogram_count(&row->durations, &histogram_own_scale, request->duration_us);
    for (unsigned use = 0; use < TIME_USES; use++)
        row->spent.us[use] += request->spent->us[use];
}

static void add_served(struct served_counts *served, const struct ended_request *request)
{
    if (request->type->kind == REQUEST_KIND_READ)
        served->reads++;
    if (request->type->kind == REQUEST_KIND_WRITE) {
        served->writes++;
        served->write_us += request->duration_us;
    }
}

static void add_request(struct counts *counts, const struct ended_request *request)
{
    struct type_counts *row = &counts->by_type[request->type->row];

    row->outcomes[request->outcome]++;
    add_load(counts->last_minute, request);
    if (ended_request_is_timed(request))
        add_times(row, request);
    if (request->outcome != OUTCOME_REDIRECTED && !is_refused(request))
        add_served(&counts->served, request);
    if (counts_deem_slow(counts, request)) {
        row->slow++;
        slow_requests_add(&counts->last_slow, request);
    }
}

void counts_add_end(struct counts *counts, const struct ended_request *request)
{
    if (request->unit != ENDED_REQUEST_IN_STREAM)
        add_status(counts, request);
    if (request->unit != ENDED_STREAM_OF_REQUESTS)
        add_request(counts, request);
}

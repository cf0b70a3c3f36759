#include "api_common/request_end.h"

#include "api_common/activity.h"
#include "api_common/context.h"
#include "api_common/request_line.h"
#include "api_common/slow_requests.h"
#include "base/logger.h"
#include "front/reply.h"

static bool is_slow(const struct api_context *api, const struct ended_request *request)
{
    const uint64_t threshold_ms = api->options.slow_request_ms;

    return threshold_ms != 0 && request->duration_us >= 1000 * threshold_ms && ended_request_is_timed(request);
}

/* A wait has no time that counts, and its client may leave without a fault. */
static bool has_failed(const struct ended_request *request)
{
    if (request->outcome == OUTCOME_ABANDONED)
        return ended_request_is_timed(request);
    return request->outcome == OUTCOME_FAILED;
}

/* A missing key and a condition that does not hold are ordinary results. */
static bool is_refused(const struct ended_request *request)
{
    const int status = request->http_status;

    return request->outcome == OUTCOME_REFUSED && status != 404 && status != 409 && status != 412;
}

static void count_activity(struct activity *activity, const struct ended_request *request)
{
    const bool is_timed = ended_request_is_timed(request);
    const struct counted_request counted = {
        .client = view_of_text(request->ip),
        .user = view_of_text(users_proven_name(request->user)),
        .key = request->key,
        .load = {.requests = 1,
                 .failed = has_failed(request),
                 .refused = is_refused(request),
                 .bytes_in = request->bytes_in,
                 .bytes_out = request->bytes_out,
                 .time_us = is_timed ? request->duration_us : 0},
    };

    activity_count(activity, request->ended_us, &counted);
}

void request_ended(struct api_context *api, const struct ended_request *request)
{
    call_counts_note_end(request->type, request->outcome);
    count_activity(api->activity, request);
    if (ended_request_is_timed(request))
        call_counts_note_time(request->type, request->duration_us, request->spent);
    if (is_slow(api, request)) {
        call_counts_note_slow(request->type);
        slow_requests_add(&api->slow, request);
    }
    if (logger_enabled(LOG_LEVEL_TRACE))
        request_line_log(LOG_LEVEL_TRACE, "request ended", request);
}

struct ended_request ended_request_of_http1(const struct http_request *request, struct call_type *type)
{
    const int status = http_reply_status(request);

    return (struct ended_request){
        .type = type,
        .address = http_request_address(request),
        .ip = http_request_ip(request),
        .path = request->head.path,
        .bytes_in = http_request_received_bytes(request),
        .bytes_out = request->reply.bytes,
        .outcome = http_request_has_client(request) ? outcome_of_status(status) : OUTCOME_ABANDONED,
        .http_status = status,
        .ended_us = request->stopwatch.since_us,
        .duration_us = time_spent_total_us(&request->stopwatch.spent),
        .spent = &request->stopwatch.spent,
    };
}

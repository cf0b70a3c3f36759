#include "api_common/request_end.h"

#include <sys/param.h>

#include "api_common/context.h"
#include "base/check.h"
#include "base/clock.h"
#include "base/logger.h"
#include "front/reply.h"

#define LOGGED_PATH_MAX 200 /* bytes */

void request_ended(struct scratch *scratch, const struct ended_request *request)
{
    const int status_class = request->status / 100;

    CHECK(status_class > 0);
    CHECK(status_class < STATUS_CLASSES);
    histogram_count(&scratch->counts.durations[request->method], &histogram_own_scale, request->duration_us);
    counter_add(&scratch->counts.requests[request->method][status_class], 1);
    log_trace("request answered: status=%d path=\"%.*s\"", request->status,
              (int)MIN(request->path.size, LOGGED_PATH_MAX), (const char *)request->path.data);
}

void request_ended_http1(struct http_request *request)
{
    struct scratch *scratch = scratch_of(request);
    const struct ended_request ended = {
        .method = request->head.method,
        .path = request->head.path,
        .status = http_reply_status(request),
        .duration_us = clock_now_us() - request->began_us,
    };

    request_ended(scratch, &ended);
    scratch_trim(scratch);
}

void request_counts_add_up(const struct api_context *api, struct request_counts *sum)
{
    for (unsigned thread = 0; thread < api->scratch_count; thread++) {
        const struct request_counts *counts = &api->scratches[thread].counts;

        for (unsigned method = 0; method < METHODS; method++) {
            histogram_add(&sum->durations[method], &counts->durations[method]);
            for (unsigned status_class = 0; status_class < STATUS_CLASSES; status_class++)
                counter_add(&sum->requests[method][status_class], counts->requests[method][status_class]);
        }
    }
}

#include "api_common/answer_counts.h"

#include "api_common/context.h"
#include "base/check.h"
#include "front/reply.h"

void answer_counts_note(struct answer_counts *counts, enum http_method method, int status, uint64_t duration_us)
{
    const int status_class = status / 100;

    CHECK(status_class > 0);
    CHECK(status_class < STATUS_CLASSES);
    histogram_count(&counts->durations[method], &histogram_own_scale, duration_us);
    counter_add(&counts->requests[method][status_class], 1);
}

void answer_counts_note_http1(struct http_request *request)
{
    struct scratch *scratch = scratch_of(request);

    answer_counts_note(&scratch->counts, request->head.method, http_reply_status(request),
                       time_spent_total_us(&request->stopwatch.spent));
    scratch_trim(scratch);
}

void answer_counts_add_up(const struct api_context *api, struct answer_counts *sum)
{
    for (unsigned thread = 0; thread < api->scratch_count; thread++) {
        const struct answer_counts *counts = &api->scratches[thread].counts;

        for (unsigned method = 0; method < METHODS; method++) {
            histogram_add(&sum->durations[method], &counts->durations[method]);
            for (unsigned status_class = 0; status_class < STATUS_CLASSES; status_class++)
                counter_add(&sum->requests[method][status_class], counts->requests[method][status_class]);
        }
    }
}

/* metrics_requests.h -- exports the request counters (api_common/counts.h) as metrics. */
#ifndef API_MONITORING_METRICS_REQUESTS_H
#define API_MONITORING_METRICS_REQUESTS_H

#include "api_common/counts.h"
#include "base/bytes.h"

/* Appends the metrics. Call it only in the event loop. */
void metrics_append_requests(struct bytes *out, const struct counts *counts);

#endif

/* metrics_requests.h -- shows the table of counts (api_common/counts.h) as metrics. */
#ifndef API_MONITORING_METRICS_REQUESTS_H
#define API_MONITORING_METRICS_REQUESTS_H

#include "api_common/counts.h"
#include "base/bytes.h"

/* In the event loop. */
void metrics_append_requests(struct bytes *out, const struct counts *counts);

#endif

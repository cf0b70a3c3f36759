/* metric.h -- writes metrics in the text exposition format 0.0.4 of Prometheus.
 *
 * Nothing is escaped, so names, labels and descriptions must not have a client's text. */
#ifndef API_COMMON_METRIC_H
#define API_COMMON_METRIC_H

#include <stdint.h>

#include "base/bytes.h"
#include "base/histogram.h"

/* The lines before all samples of a name. */
void metric_family(struct bytes *out, const char *name, const char *type, const char *help);
/* `labels`: such as a="1",b="2", or "". */
void metric_sample(struct bytes *out, const char *name, const char *labels, uint64_t value);
void metric_histogram(struct bytes *out, const char *name, const char *labels, const struct histogram *h,
                      const struct histogram_scale *scale);

/* A family with one sample. */
void metric_gauge(struct bytes *out, const char *name, uint64_t value, const char *help);
void metric_counter(struct bytes *out, const char *name, uint64_t value, const char *help);

#endif

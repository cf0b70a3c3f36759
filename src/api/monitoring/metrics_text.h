/* metrics_text.h -- writes metrics in the Prometheus text exposition format 0.0.4.
 *
 * Nothing is escaped, so names, labels and descriptions must not contain text from a client. */
#ifndef API_MONITORING_METRICS_TEXT_H
#define API_MONITORING_METRICS_TEXT_H

#include <stdint.h>

#include "base/bytes.h"
#include "base/histogram.h"

#define METRIC_LABELS_SIZE 200

struct metric_labels {
    char text[METRIC_LABELS_SIZE];
};
[[gnu::format(printf, 1, 2)]]
struct metric_labels metric_labels(const char *format, ...);

/* Appends the HELP and TYPE lines that precede all samples of a metric. */
void metric_family(struct bytes *out, const char *name, const char *type, const char *help);
/* Appends one sample. `labels` has the form a="1",b="2", or is empty. */
void metric_sample(struct bytes *out, const char *name, const char *labels, uint64_t value);
void metric_histogram(struct bytes *out, const char *name, const char *labels, const struct histogram *h,
                      const struct histogram_scale *scale);

/* Each of these functions appends a complete metric family that has no labels. */
void metric_gauge(struct bytes *out, const char *name, uint64_t value, const char *help);
void metric_counter(struct bytes *out, const char *name, uint64_t value, const char *help);
void metric_durations(struct bytes *out, const char *name, const struct histogram *h,
                      const struct histogram_scale *scale, const char *help);

#endif

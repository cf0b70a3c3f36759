#include "api/monitoring/metrics_text.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

struct metric_labels metric_labels(const char *format, ...)
{
    struct metric_labels labels;
    va_list args;

    va_start(args, format);
    vsnprintf(labels.text, sizeof labels.text, format, args);
    va_end(args);
    return labels;
}

void metric_family(struct bytes *out, const char *name, const char *type, const char *help)
{
    bytes_printf(out, "# HELP %s %s\n# TYPE %s %s\n", name, help, name, type);
}

/* All of a sample's line before its value. */
static void begin_sample(struct bytes *out, const char *name, const char *suffix, const char *labels)
{
    if (labels[0] == '\0')
        bytes_printf(out, "%s%s ", name, suffix);
    else
        bytes_printf(out, "%s%s{%s} ", name, suffix, labels);
}

void metric_sample(struct bytes *out, const char *name, const char *labels, uint64_t value)
{
    begin_sample(out, name, "", labels);
    bytes_printf(out, "%" PRIu64 "\n", value);
}

void metric_histogram(struct bytes *out, const char *name, const char *labels, const struct histogram *h,
                      const struct histogram_scale *scale)
{
    const char *comma = labels[0] == '\0' ? "" : ",";
    uint64_t count = 0;

    for (unsigned b = 0; b < scale->count; b++) {
        count += h->buckets[b];
        bytes_printf(out, "%s_bucket{%s%sle=\"%g\"} %" PRIu64 "\n", name, labels, comma,
                     (double)scale->bounds_us[b] / 1e6, count);
    }
    count += h->buckets[scale->count];
    bytes_printf(out, "%s_bucket{%s%sle=\"+Inf\"} %" PRIu64 "\n", name, labels, comma, count);
    begin_sample(out, name, "_sum", labels);
    bytes_printf(out, "%.6f\n", (double)h->sum_us / 1e6);
    begin_sample(out, name, "_count", labels);
    bytes_printf(out, "%" PRIu64 "\n", count);
}

void metric_gauge(struct bytes *out, const char *name, uint64_t value, const char *help)
{
    metric_family(out, name, "gauge", help);
    metric_sample(out, name, "", value);
}

void metric_counter(struct bytes *out, const char *name, uint64_t value, const char *help)
{
    metric_family(out, name, "counter", help);
    metric_sample(out, name, "", value);
}

void metric_durations(struct bytes *out, const char *name, const struct histogram *h,
                      const struct histogram_scale *scale, const char *help)
{
    metric_family(out, name, "histogram", help);
    metric_histogram(out, name, "", h, scale);
}

#include "api_common/samples.h"

#include <sys/param.h>

#include "base/histogram.h"

struct sample sample_take(struct node *node, const struct counts *counts)
{
    struct sample sample = {.load = service_load(node)};

    for (const struct type_counts *row = counts->by_type; row < counts->by_type + counts->type_count; row++) {
        if (row->type.kind == REQUEST_KIND_READ)
            sample.reads += histogram_total(&row->durations);
        if (row->type.kind == REQUEST_KIND_WRITE) {
            sample.writes += histogram_total(&row->durations);
            sample.write_us += row->durations.sum_us;
        }
    }
    return sample;
}

void samples_add_if_due(struct samples *all, struct node *node, const struct counts *counts, uint64_t now_ms)
{
    if (now_ms < all->due_ms)
        return;
    all->due_ms = now_ms + SAMPLE_INTERVAL_MS;
    all->ring[all->total++ % SAMPLES_KEPT] = sample_take(node, counts);
}

unsigned samples_count(const struct samples *all)
{
    return (unsigned)MIN(all->total, SAMPLES_KEPT);
}

const struct sample *samples_at(const struct samples *all, unsigned position)
{
    return &all->ring[(all->total - samples_count(all) + position) % SAMPLES_KEPT];
}

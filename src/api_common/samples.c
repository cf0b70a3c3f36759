#include "api_common/samples.h"

#include <sys/param.h>

struct sample sample_take(struct node *node, const struct counts *counts)
{
    return (struct sample){.load = service_load(node), .served = counts->served};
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

/* histogram.h -- durations in buckets, for metrics. */
#ifndef BASE_HISTOGRAM_H
#define BASE_HISTOGRAM_H

#include <stdint.h>

#include "base/limits.h"

/* The upper bounds of the buckets. One more bucket counts all longer durations. Use the same scale
 * to update a histogram and to report it. */
struct histogram_scale {
    unsigned count;
    uint64_t bounds_us[HISTOGRAM_BOUNDS_MAX];
};

/* The bucket bounds for raftd's own metrics. */
extern const struct histogram_scale histogram_own_scale;
/* The scales of etcd's metrics. They match etcd's, because a query can add up the buckets of two
 * servers only if their bounds are equal. */
extern const struct histogram_scale histogram_call_scale, histogram_disk_scale, histogram_network_scale;

struct histogram {
    uint64_t buckets[HISTOGRAM_BOUNDS_MAX + 1], sum_us;
};

static inline void histogram_count(struct histogram *h, const struct histogram_scale *scale, uint64_t us)
{
    unsigned bucket = 0;

    while (bucket < scale->count && us > scale->bounds_us[bucket])
        bucket++;
    h->buckets[bucket]++;
    h->sum_us += us;
}

static inline uint64_t histogram_total(const struct histogram *h)
{
    uint64_t total = 0;

    for (unsigned bucket = 0; bucket <= HISTOGRAM_BOUNDS_MAX; bucket++)
        total += h->buckets[bucket];
    return total;
}

static inline void histogram_add(struct histogram *sum, const struct histogram *one)
{
    for (unsigned bucket = 0; bucket <= HISTOGRAM_BOUNDS_MAX; bucket++)
        sum->buckets[bucket] += one->buckets[bucket];
    sum->sum_us += one->sum_us;
}

#endif

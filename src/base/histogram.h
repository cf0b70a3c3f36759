/* histogram.h -- durations in buckets, for metrics. One thread at a time writes, any may read. */
#ifndef BASE_HISTOGRAM_H
#define BASE_HISTOGRAM_H

#include <stdatomic.h>
#include <stdint.h>

#define HISTOGRAM_BOUNDS 15 /* one more bucket counts all longer durations */

static const uint64_t histogram_bounds_us[HISTOGRAM_BOUNDS] = {
    50, 100, 250, 500, 1000, 2500, 5000, 10000, 25000, 50000, 100000, 250000, 500000, 1000000, 5000000,
};

struct histogram {
    _Atomic uint64_t buckets[HISTOGRAM_BOUNDS + 1], sum_us;
};

/* With one writer, a load and a store are enough. */
static inline void counter_add(_Atomic uint64_t *counter, uint64_t n)
{
    atomic_store_explicit(counter, atomic_load_explicit(counter, memory_order_relaxed) + n, memory_order_relaxed);
}

static inline void histogram_count(struct histogram *h, uint64_t us)
{
    unsigned bucket = 0;

    while (bucket < HISTOGRAM_BOUNDS && us > histogram_bounds_us[bucket])
        bucket++;
    counter_add(&h->buckets[bucket], 1);
    counter_add(&h->sum_us, us);
}

static inline void histogram_add(struct histogram *sum, const struct histogram *one)
{
    for (unsigned bucket = 0; bucket <= HISTOGRAM_BOUNDS; bucket++)
        counter_add(&sum->buckets[bucket], one->buckets[bucket]);
    counter_add(&sum->sum_us, one->sum_us);
}

#endif

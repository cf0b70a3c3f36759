/* values.h -- the values that the benchmarks write, which compress no better than real ones.
 *
 * A value is a slice of a pool, so making one copies nothing. A JSON value therefore begins and
 * ends within an object, and cannot be parsed. */
#ifndef BENCH_VALUES_H
#define BENCH_VALUES_H

#include "base/bytes.h"

enum value_kind {
    VALUES_RANDOM, /* random bytes */
    VALUES_TEXT,   /* random ASCII characters that need no escape in a JSON string */
    VALUES_JSON    /* like Kubernetes' Pods; tests/bench/README has the compression ratios */
};

/* Builds the pool, which differs in each process. Call it once, before the measurement. */
void values_init(enum value_kind kind, size_t max_bytes);
/* Returns the next value, which stays valid until the process ends. No two of four million
 * successive values begin at the same place in the pool. */
struct view values_next(size_t size);

#endif

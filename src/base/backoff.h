/* backoff.h -- the delay before something is tried again, which doubles each time. */
#ifndef BASE_BACKOFF_H
#define BASE_BACKOFF_H

#include <stdint.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/limits.h"

struct backoff {
    uint64_t due_ms;   /* by clock_now_ms; 0: at once */
    uint64_t delay_ms; /* the last delay; 0: none yet */
};

static inline void backoff_extend(struct backoff *b, uint64_t max_ms)
{
    b->delay_ms = MIN(MAX(2 * b->delay_ms, BACKOFF_MIN_MS), max_ms);
    b->due_ms = clock_now_ms() + b->delay_ms;
}

#endif

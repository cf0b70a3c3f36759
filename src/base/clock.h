/* clock.h -- time and random seeds. The Raft core and server/state never call these functions, but
 * receive the time as an argument. */
#ifndef BASE_CLOCK_H
#define BASE_CLOCK_H

#include <stdint.h>
#include <time.h>

uint64_t clock_now_ms(void);  /* CLOCK_MONOTONIC, never 0 */
uint64_t clock_now_us(void);  /* CLOCK_MONOTONIC in microseconds */
uint64_t clock_wall_ns(void); /* nanoseconds since 1970 */
uint64_t clock_wall_ms(void); /* milliseconds since 1970 */
/* Returns 64 bits from getrandom(2), for IDs and seeds. */
uint64_t clock_random(void);
/* Returns a new member or cluster ID. It is never 0, and is below 2^53, so that JSON can hold
 * it. */
uint64_t clock_random_id(void);

static inline struct timespec clock_timespec(uint64_t us)
{
    return (struct timespec){.tv_sec = (time_t)(us / 1000000), .tv_nsec = (long)(us % 1000000) * 1000};
}

#endif

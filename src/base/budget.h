/* budget.h -- the limits of a long read: an amount of work, a deadline and a cancellation flag. */
#ifndef BASE_BUDGET_H
#define BASE_BUDGET_H

#include <stdatomic.h>
#include <stdint.h>

#define BUDGET_NO_LIMIT UINT64_MAX

struct budget {
    /* The maximum amount of work. One unit of work is the time that it takes to read one byte. */
    uint64_t work_max;
    /* The request's arrival time and its deadline, as values of clock_now_ms. */
    uint64_t arrived_ms, until_ms;
    const atomic_bool *is_cancelled; /* any thread may set it; NULL: the read cannot be cancelled */

    uint64_t work; /* the work done so far */
    /* The value of `work` at which the clock and the flag are next checked. */
    uint64_t next_check_work;
};

/* Returns a budget without limits, for a request that arrives now. */
struct budget budget_unlimited(void);
/* Adds `work` to the work done. Returns false if the read must end, because it has exceeded
 * work_max, has reached its deadline or has been cancelled. */
bool budget_spend(struct budget *b, uint64_t work);
/* Returns whether the work done exceeds work_max. */
bool budget_is_exceeded(const struct budget *b);
/* Returns whether the deadline has passed or the read has been cancelled. */
bool budget_has_ended(const struct budget *b);

#endif

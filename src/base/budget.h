/* budget.h -- the limits of a long read: an amount of work, a time, and a flag that cancels it. */
#ifndef BASE_BUDGET_H
#define BASE_BUDGET_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#define BUDGET_NO_LIMIT UINT64_MAX

struct budget {
    uint64_t work_max;               /* in the time that it takes to read one byte */
    uint64_t asked_ms, until_ms;     /* by clock_now_ms: when the request came, and its deadline */
    const atomic_bool *is_cancelled; /* any thread may set it; NULL: none can */

    uint64_t work;           /* that has been done */
    uint64_t next_look_work; /* when the clock and the flag are looked at again */
};

struct budget budget_unlimited(void); /* for a request that comes at this moment */
/* Counts work. False: the read has to end, for one of the three reasons. */
bool budget_spend(struct budget *b, uint64_t work);
bool budget_is_exceeded(const struct budget *b); /* the work is more than work_max */
bool budget_has_ended(const struct budget *b);   /* its time is over, or it is cancelled */

#endif

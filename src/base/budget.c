#include "base/budget.h"

#include <stddef.h>

#include "base/clock.h"
#include "base/limits.h"

struct budget budget_unlimited(void)
{
    return (struct budget){.work_max = BUDGET_NO_LIMIT, .arrived_ms = clock_now_ms(), .until_ms = BUDGET_NO_LIMIT};
}

bool budget_is_exceeded(const struct budget *b)
{
    return b->work > b->work_max;
}

bool budget_has_ended(const struct budget *b)
{
    if (b->is_cancelled != NULL && atomic_load(b->is_cancelled))
        return true;
    return clock_now_ms() >= b->until_ms;
}

bool budget_spend(struct budget *b, uint64_t work)
{
    b->work += work;
    if (budget_is_exceeded(b))
        return false;
    if (b->work < b->next_check_work)
        return true;
    b->next_check_work = b->work + BUDGET_WORK_PER_CHECK;
    return !budget_has_ended(b);
}

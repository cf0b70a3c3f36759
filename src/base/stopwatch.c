#include "base/stopwatch.h"

#include <stddef.h>
#include <sys/param.h>

#include "base/clock.h"

const char *const time_use_names[TIME_USES] = {
    [TIME_RECEIVING] = "receiving", [TIME_QUEUE] = "queue", [TIME_FORWARDING] = "forwarding", [TIME_DISK] = "disk",
    [TIME_MAJORITY] = "majority",   [TIME_STORE] = "store", [TIME_SENDING] = "sending",
};

static thread_local struct stopwatch *of_this_thread;

void stopwatch_split(struct stopwatch *w, enum time_use whole, const struct time_spent *parts)
{
    uint64_t left_us = w->spent.us[whole];

    w->spent.us[whole] = 0;
    for (unsigned use = 0; use < TIME_USES; use++) {
        const uint64_t part_us = MIN(parts->us[use], left_us);

        w->spent.us[use] += part_us;
        left_us -= part_us;
    }
    w->spent.us[whole] += left_us;
}

uint64_t time_spent_total_us(const struct time_spent *spent)
{
    uint64_t total_us = 0;

    for (unsigned use = 0; use < TIME_USES; use++)
        total_us += spent->us[use];
    return total_us;
}

void stopwatch_set_for_thread(struct stopwatch *w)
{
    of_this_thread = w;
}

struct stopwatch *stopwatch_of_thread(void)
{
    return of_this_thread;
}

enum time_use stopwatch_switch_thread(enum time_use use)
{
    enum time_use before;

    if (of_this_thread == NULL)
        return use;
    before = of_this_thread->use;
    stopwatch_switch(of_this_thread, use, clock_now_us());
    return before;
}

/* stopwatch.h -- divides the time of a request among the things that it waits for.
 *
 * A stopwatch always runs for exactly one use, so the parts add up to the whole. It has no lock:
 * it belongs to the thread that has the request. */
#ifndef BASE_STOPWATCH_H
#define BASE_STOPWATCH_H

#include <stdint.h>

enum time_use {
    TIME_RECEIVING,  /* the client sends a long body */
    TIME_QUEUE,      /* for a thread, for the event loop, or for the rest of a batch */
    TIME_FORWARDING, /* the way to the leader and back; all of it if the leader does not answer */
    TIME_DISK,       /* this member's log is written and flushed */
    TIME_MAJORITY,   /* other members have to answer, or to elect a leader */
    TIME_STORE,      /* the store is changed or read, and the answer is made */
    TIME_SENDING     /* the client takes the answer */
};
#define TIME_USES (TIME_SENDING + 1)
extern const char *const time_use_names[TIME_USES];

struct time_spent {
    uint64_t us[TIME_USES];
};

struct stopwatch {
    enum time_use use;
    uint64_t since_us; /* the time before this is in `spent` */
    struct time_spent spent;
};

static inline void stopwatch_start(struct stopwatch *w, enum time_use use, uint64_t now_us)
{
    *w = (struct stopwatch){.use = use, .since_us = now_us};
}

/* The time from `at_us` on is for this use. A moment before the last switch counts as that of the
 * last switch, so a wait that began earlier can be noted afterwards. */
static inline void stopwatch_switch(struct stopwatch *w, enum time_use use, uint64_t at_us)
{
    if (at_us > w->since_us) {
        w->spent.us[w->use] += at_us - w->since_us;
        w->since_us = at_us;
    }
    w->use = use;
}

/* Switches without a look at the clock, for a step so short that it may count as the next wait. */
static inline void stopwatch_switch_from_last(struct stopwatch *w, enum time_use use)
{
    w->use = use;
}

/* Another stopwatch has measured `parts` of the time that this one has spent on `whole`. They take
 * its place, as far as it reaches. */
void stopwatch_split(struct stopwatch *w, enum time_use whole, const struct time_spent *parts);

uint64_t time_spent_total_us(const struct time_spent *spent);

/* ---- a thread that serves one request at a time, and blocks for it ---- */

void stopwatch_set_for_thread(struct stopwatch *w); /* NULL: the thread serves none */
struct stopwatch *stopwatch_of_thread(void);
/* Switches that stopwatch now, if there is one. Returns the use to switch back to. */
enum time_use stopwatch_switch_thread(enum time_use use);

#endif

/* stopwatch.h -- divides the time of a request among the things that it waits for.
 *
 * A stopwatch always charges time to exactly one category (enum time_use), so the parts add up to
 * the total. It has no lock, and belongs to the thread that currently handles the request. */
#ifndef BASE_STOPWATCH_H
#define BASE_STOPWATCH_H

#include <stdint.h>

enum time_use {
    TIME_RECEIVING, /* the client sends a long body */
    TIME_QUEUE,     /* waiting for a thread, the event loop, or the rest of a batch */
    /* Waiting for the response to a request that was forwarded to the leader. It counts only the
     * network round trip, unless the leader does not respond, in which case it counts the whole
     * wait. */
    TIME_FORWARDING,
    TIME_DISK,     /* this member's log is written and flushed */
    TIME_MAJORITY, /* waiting for other members to respond, or to elect a leader */
    TIME_STORE,    /* the store is changed or read, and the response is built */
    TIME_SENDING   /* the client receives the response */
};
#define TIME_USES (TIME_SENDING + 1)
extern const char *const time_use_names[TIME_USES];

struct time_spent {
    uint64_t us[TIME_USES];
};

struct stopwatch {
    enum time_use use;
    uint64_t since_us; /* the time up to which `spent` is complete */
    struct time_spent spent;
};

static inline void stopwatch_start(struct stopwatch *w, enum time_use use, uint64_t now_us)
{
    *w = (struct stopwatch){.use = use, .since_us = now_us};
}

/* Switches the stopwatch to the category `use` at the time `at_us`, which may be in the past. The
 * time before `at_us` is charged to the previous category. If `at_us` precedes the previous switch,
 * the time of that switch is used instead. */
static inline void stopwatch_switch(struct stopwatch *w, enum time_use use, uint64_t at_us)
{
    if (at_us > w->since_us) {
        w->spent.us[w->use] += at_us - w->since_us;
        w->since_us = at_us;
    }
    w->use = use;
}

/* Switches the stopwatch to `use` without reading the clock. The time since the previous switch is
 * charged to `use` as well, and not to the previous category. Call it only if that time is too
 * short to matter. */
static inline void stopwatch_switch_from_last(struct stopwatch *w, enum time_use use)
{
    w->use = use;
}

/* Redistributes the time charged to the category `whole` among the categories of `parts`, which
 * another stopwatch has measured. For example, if `whole` has 10 ms, and `parts` has 6 ms of
 * TIME_DISK, then TIME_DISK gains 6 ms and `whole` keeps 4 ms. It never moves more time than
 * `whole` has. */
void stopwatch_split(struct stopwatch *w, enum time_use whole, const struct time_spent *parts);

uint64_t time_spent_total_us(const struct time_spent *spent);

/* ---- for a thread that serves one request at a time, with blocking calls ---- */

/* Sets the calling thread's stopwatch, which is NULL while the thread serves no request. */
void stopwatch_set_for_thread(struct stopwatch *w);
struct stopwatch *stopwatch_of_thread(void);
/* Switches the calling thread's stopwatch, if it has one, to `use` now. Returns the previous
 * category, for switching back. */
enum time_use stopwatch_switch_thread(enum time_use use);

#endif

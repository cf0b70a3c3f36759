#include "server/state/elapsed.h"

#include <sys/param.h>

#include "base/mutants.h"
#include "server/state/shared.h"

/* Until the expirer has dropped the countdowns of an earlier term, they have its counter. */
static bool runs(const struct shared *s)
{
    if (s->countdowns.term != countdowns_term(s) && !BROKEN(ELAPSED_ACROSS_TERMS))
        return false;
    return s->countdowns.elapsed.runs;
}

/* A part of the present millisecond has passed already, and must not count. */
static void count_from(struct elapsed *counter, raft_time now)
{
    counter->since = now + 1;
}

void elapsed_start(struct shared *s, raft_time now)
{
    struct elapsed *counter = &s->countdowns.elapsed;

    if (counter->runs)
        return;
    counter->runs = true;
    if (counter->since == 0 || !BROKEN(ELAPSED_COUNTS_PAUSE))
        count_from(counter, now);
}

void elapsed_stop(struct shared *s)
{
    s->countdowns.elapsed.runs = false;
}

uint64_t elapsed_now_ms(const struct shared *s, raft_time now)
{
    const struct elapsed *counter = &s->countdowns.elapsed;
    const uint64_t stored_ms = s->store.metadata.elapsed_ms;

    if (!runs(s))
        return stored_ms;
    return MAX(counter->logged_ms, stored_ms) + (now > counter->since ? now - counter->since : 0);
}

uint64_t elapsed_log(struct shared *s, raft_time now, const struct entry *e)
{
    struct elapsed *counter = &s->countdowns.elapsed;

    if (!runs(s) || entry_type(e) != RAFT_COMMAND)
        return 0;
    counter->logged_ms = elapsed_now_ms(s, now);
    counter->since = MAX(counter->since, now);
    if (BROKEN(ELAPSED_DRIFTS))
        count_from(counter, now);
    return counter->logged_ms;
}

raft_time elapsed_due(const struct shared *s)
{
    const struct elapsed *counter = &s->countdowns.elapsed;

    if (!runs(s) || BROKEN(ELAPSED_NEVER_DUE))
        return RAFT_NEVER;
    return MAX(counter->since + s->elapsed_period_ms, counter->retry_at);
}

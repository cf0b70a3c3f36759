#include "server/state/stall.h"

#include "base/logger.h"
#include "base/mutants.h"
#include "server/state/limits.h"
#include "server/state/shared.h"

#define LOOKS_MAX (STALL_MS / STALL_POLL_MS)

static const char *const reasons[STALL_THREADS] = {
    [STALL_WRITER] = "a write to the log makes no progress",
    [STALL_APPLIER] = "a write to the store makes no progress",
    [STALL_DECIDER] = "a read of the store makes no progress",
    [STALL_EVENT_LOOP] = "the thread that serves clients makes no progress",
};

void stall_job_begins(struct shared *s, enum stall_thread thread)
{
    s->stall.threads[thread] = (struct stall_watch){.works = true, .has_moved = true};
}

void stall_job_ends(struct shared *s, enum stall_thread thread)
{
    s->stall.threads[thread] = (struct stall_watch){};
}

bool stall_is_noticed(const struct shared *s)
{
    return s->stall.reason != NULL;
}

static bool has_something_to_watch(const struct stall *stall)
{
    for (unsigned i = 0; i < STALL_THREADS; i++)
        if (stall->threads[i].works)
            return true;
    return stall->reason != NULL || atomic_load(&stall->loop_has_run);
}

raft_time stall_poll_due(const struct shared *s)
{
    /* The event loop ends before the tasks do. */
    if (s->lifecycle.phase == PHASE_DRAINING || shared_is_ending(s))
        return RAFT_NEVER;
    return has_something_to_watch(&s->stall) ? s->stall.poll_at : RAFT_NEVER;
}

/* Once started, the event loop always has a job: to run an iteration when it is woken. */
static void inspect_loop(struct shared *s)
{
    if (atomic_exchange(&s->stall.loop_has_run, false))
        stall_job_begins(s, STALL_EVENT_LOOP);
    if (s->stall.threads[STALL_EVENT_LOOP].works)
        requests_wake_loop(s);
}

static void count_poll(struct stall_watch *w)
{
    if (w->has_moved)
        w->polls = 0;
    else if (w->works && w->polls < LOOKS_MAX)
        w->polls++;
    w->has_moved = false;
}

static const char *find_reason(const struct stall *stall)
{
    for (unsigned i = 0; i < STALL_THREADS; i++)
        if (stall->threads[i].polls == LOOKS_MAX)
            return reasons[i];
    return NULL;
}

void stall_poll(struct shared *s, raft_time now, uint64_t store_progress)
{
    struct stall *stall = &s->stall;
    const char *reason = NULL;

    stall->poll_at = now + STALL_POLL_MS;
    inspect_loop(s);
    if (store_progress != stall->store_progress)
        stall->threads[STALL_APPLIER].has_moved = true;
    stall->store_progress = store_progress;
    for (unsigned i = 0; i < STALL_THREADS; i++)
        count_poll(&stall->threads[i]);

    reason = BROKEN(STALL_UNNOTICED) ? NULL : find_reason(stall);
    if (reason == stall->reason)
        return;
    stall->reason = reason;
    if (reason != NULL)
        log_error("stalled, so another member should lead: reason=\"%s\" seconds=%u to-do=\"check the disk\"", reason,
                  STALL_MS / 1000);
    else
        log_info("the stall is over: member=%s", s->self.name);
}

/* task.c -- the loop of every task, and all wake-ups. No other file makes a task wait.
 *
 * Waking a thread costs more than sending a message. So the thread that releases the lock runs the
 * non-blocking part of a due task itself, if that task's thread is asleep. */
#include <errno.h>
#include <stdio.h>
#include <unistd.h>
#ifdef __SANITIZE_THREAD__
#include <sanitizer/tsan_interface.h>
#define NOTE_POST(s) __tsan_acquire(s)
#else
#define NOTE_POST(s) (void)(s)
#endif

#include "base/clock.h"
#include "server/event.h"
#include "server/node.h"

#define EVENTS_AT_ONCE 16u

/* The work that an unlock defers until the lock is released. */
struct deferred {
    uint32_t tasks;       /* tasks to wake: a bit for each of node.tasks */
    uint32_t eventcounts; /* eventcounts to advance, and the notifier */
    uint32_t jobs;        /* tasks whose non-blocking part this thread runs */
    uint32_t done;        /* of these: the ones that had nothing else to do */
    unsigned event_count;
    struct {
        enum log_level level;
        char line[EVENT_LINE_MAX];
    } events[EVENTS_AT_ONCE];
};

_Static_assert(NODE_TASKS_MAX <= 32 && REQUEST_NOTIFIER < 32, "struct deferred has a bit for each");

static uint32_t find_tasks_due(struct node *n)
{
    uint32_t found = 0;

    for (unsigned i = 0; i < n->task_count; i++) {
        struct task *r = &n->tasks[i];

        if (r->state != TASK_ASLEEP) /* another thread has its job */
            continue;
        if (n->shared.lifecycle.stopping || r->ops->due(&n->shared, r->which) < r->until) {
            r->state = TASK_AWAKE;
            found |= (uint32_t)1 << i;
        }
    }
    return found;
}

static void tell_main(struct node *n)
{
    const struct shared *s = &n->shared;

    if (n->main_told || (s->lifecycle.failure == 0 && !s->lifecycle.removed && n->invitation.cluster == 0))
        return;
    n->main_told = true;
    pthread_kill(n->main_thread, NODE_SIGNAL);
}

/* The log lines of an event; the votes of an election have lines of their own. */
static void note_event(const struct node *n, struct deferred *o, const struct raft_event *e)
{
    const struct shared *s = &n->shared;
    struct event_names names = {.members = &s->membership.latest, .self = s->self.peer};
    unsigned at = o->event_count++;

    names.last = raft_status(s->raft).last;
    if (e->type == RAFT_EVENT_LEADER) {
        o->events[at].level = LOG_LEVEL_INFO;
        snprintf(o->events[at].line, EVENT_LINE_MAX, "election won: tally=%u term=%llu",
                 member_voters(names.members) / 2 + 1, (unsigned long long)e->term);
        at = o->event_count++;
    }
    o->events[at].level = event_format(e, &names, o->events[at].line, EVENT_LINE_MAX);
    if (e->type == RAFT_EVENT_CANDIDATE) {
        at = o->event_count++;
        o->events[at].level = LOG_LEVEL_DEBUG;
        snprintf(o->events[at].line, EVENT_LINE_MAX, "votes: needed=%llu term=%llu", (unsigned long long)e->index,
                 (unsigned long long)e->term);
    }
}

static void collect_events(struct node *n, struct deferred *o)
{
    struct counters *c = &n->shared.counters;
    struct raft_event e;

    o->event_count = 0;
    while (o->event_count + 1 < EVENTS_AT_ONCE && raft_next_event(n->shared.raft, &e)) {
        c->elections += e.type == RAFT_EVENT_CANDIDATE;
        c->leader_changes += e.type == RAFT_EVENT_LEADER || (e.type == RAFT_EVENT_FOLLOWER && e.peer != 0);
        note_event(n, o, &e);
    }
}

static void collect_deferred(struct node *n, struct deferred *o)
{
    struct requests *q = &n->shared.requests;

#ifdef RAFTD_INVARIANTS
    raft_check(n->shared.raft);
#endif
    requests_advance(&n->shared, clock_now_us());
    o->eventcounts = q->finished;
    q->finished = 0;
    o->tasks = find_tasks_due(n);
    o->jobs = 0;
    collect_events(n, o);
    tell_main(n);
}

/* Runs those jobs. */
static void work_now(const struct node *n, struct deferred *o)
{
    o->done = 0;
    for (unsigned i = 0; i < NODE_TASKS_MAX; i++) /* task_count is guarded by the lock */
        if ((o->jobs >> i & 1) != 0 && n->tasks[i].ops->work_now(n->tasks[i].job))
            o->done |= (uint32_t)1 << i;
}

static void run_deferred(struct node *n, struct deferred *o)
{
    /* Senders, which are the last tasks, first: their messages have the longest way. */
    for (unsigned i = NODE_TASKS_MAX; i-- > 0;)
        if (o->tasks >> i & 1)
            sem_post(&n->tasks[i].wake);
    work_now(n, o); /* before the woken clients compete for this processor */
    for (unsigned i = 0; i < REQUEST_EVENTCOUNTS && o->eventcounts != 0; i++)
        if (o->eventcounts >> i & 1)
            eventcount_advance(&n->eventcounts[i]);
    if (o->eventcounts >> REQUEST_NOTIFIER & 1)
        notifier_notify(&n->notifier);
    for (unsigned i = 0; i < o->event_count; i++)
        log_at(o->events[i].level, "%s", o->events[i].line);
}

struct shared *node_lock(struct node *n)
{
    pthread_mutex_lock(&n->mutex);
    return &n->shared;
}

/* Takes the jobs of due tasks that have a non-blocking part: their threads stay asleep. */
static void borrow_jobs(struct node *n, struct deferred *o)
{
    raft_time now = clock_now_ms();

    for (unsigned i = 0; i < n->task_count; i++) {
        struct task *r = &n->tasks[i];

        if ((o->tasks >> i & 1) == 0 || r->ops->work_now == NULL || r->ops->due(&n->shared, r->which) > now)
            continue;
        r->ops->take(&n->shared, now, r->job);
        r->state = TASK_LENT;
        o->jobs |= (uint32_t)1 << i;
    }
    o->tasks &= ~o->jobs;
}

/* Returns the tasks whose own threads have to continue. */
static uint32_t return_jobs(struct node *n, const struct deferred *o)
{
    for (unsigned i = 0; i < n->task_count; i++) {
        struct task *r = &n->tasks[i];

        if ((o->jobs >> i & 1) == 0)
            continue;
        if (o->done >> i & 1)
            r->ops->done(&n->shared, clock_now_ms(), r->job);
        r->state = o->done >> i & 1 ? TASK_ASLEEP : TASK_LEFT;
    }
    return o->jobs & ~o->done;
}

void node_unlock(struct node *n, struct shared **s)
{
    uint32_t left;
    struct deferred o;

    *s = NULL;
    collect_deferred(n, &o);
    borrow_jobs(n, &o);
    pthread_mutex_unlock(&n->mutex);
    run_deferred(n, &o);
    if (o.jobs == 0)
        return;
    pthread_mutex_lock(&n->mutex);
    left = return_jobs(n, &o);
    collect_deferred(n, &o); /* borrows no more jobs: this thread has work of its own */
    o.tasks |= left;
    pthread_mutex_unlock(&n->mutex);
    run_deferred(n, &o);
}

static struct timespec time_of_us(uint64_t us)
{
    return (struct timespec){.tv_sec = (time_t)(us / 1000000), .tv_nsec = (long)(us % 1000000) * 1000};
}

static struct timespec time_of(raft_time ms)
{
    /* RAFT_NEVER: far enough, and fits into a time_t. */
    return time_of_us(ms == RAFT_NEVER ? ms / 1000 : ms * 1000);
}

/* The thread sanitizer of gcc 12 knows sem_post but not sem_clockwait, so it is told that one
 * happens before the other. */
static void await_post(sem_t *wake, raft_time until)
{
    struct timespec at = time_of(until);

    if (TEMP_FAILURE_RETRY(sem_clockwait(wake, CLOCK_MONOTONIC, &at)) == 0)
        NOTE_POST(wake);
}

/* Whether it was finished before `until`. */
static bool await_end(struct node *n, const struct request *r, struct timespec until)
{
    struct eventcount *g = &n->eventcounts[r->eventcount];

    for (;;) {
        unsigned seen = eventcount_read(g);

        if (r->state != REQUEST_WAITING)
            return true;
        if (!eventcount_wait(g, seen, &until))
            return false;
    }
}

void node_await(struct node *n, struct request *r, raft_time until)
{
    struct shared *s = NULL;

    for (uint64_t looked_at = 0; r->look_at > looked_at;) {
        looked_at = r->look_at;
        if (await_end(n, r, time_of_us(looked_at)))
            return;
        s = node_lock(n);
        node_unlock(n, &s); /* advances the requests */
    }
    if (await_end(n, r, time_of(until)))
        return;
    s = node_lock(n);
    request_abandon(s, r);
    node_unlock(n, &s);
}

void node_pause(struct node *n, struct shared *s, raft_time until)
{
    struct timespec at = time_of(until);

    node_unlock(n, &s);
    while (clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &at, NULL) == EINTR)
        ;
    (void)node_lock(n);
}

/* A semaphore keeps a wake-up that comes before the wait. A thread that wakes from it holds no
 * lock yet, while a condition variable takes the mutex as contended, which costs its release a
 * system call. */
static struct shared *task_sleep(struct task *r, struct shared *s, raft_time until)
{
    /* Set first, so that every thread that makes this task due from now on, this one too, wakes
     * it. */
    r->state = TASK_ASLEEP;
    r->until = until;
    do {
        node_unlock(r->node, &s);
        await_post(&r->wake, until);
        s = node_lock(r->node);
        /* The thread that has the job wakes this one after returning it. */
        r->until = until = RAFT_NEVER;
    } while (r->state == TASK_LENT);
    if (r->state == TASK_ASLEEP)
        r->state = TASK_AWAKE;
    return s;
}

void *task_run(void *arg)
{
    struct task *r = arg;
    struct node *n = r->node;
    struct shared *s = node_lock(n);

    for (;;) {
        bool taken = r->state == TASK_LEFT; /* by another thread */
        raft_time due = taken ? 0 : r->ops->due(s, r->which);

        if (due > clock_now_ms()) {
            if (s->lifecycle.stopping)
                break; /* idle: the only exit, so all work is finished */
            s = task_sleep(r, s, due);
            continue;
        }
        if (!taken)
            r->ops->take(s, clock_now_ms(), r->job);
        r->state = TASK_AWAKE;
        node_unlock(n, &s); /* also runs the deferred work of the last round */
        r->ops->work(r->job);
        s = node_lock(n);
        r->ops->done(s, clock_now_ms(), r->job);
    }
    node_unlock(n, &s);
    return NULL;
}

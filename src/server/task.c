/* task.c -- the loop of every task, and all wake-ups. No other file makes a task wait.
 *
 * Waking a thread costs more than sending a message. So the thread that releases the lock runs the
 * non-blocking part of a due task itself, if that task's thread is asleep. */
#include <errno.h>
#include <unistd.h>
#ifdef __SANITIZE_THREAD__
#include <sanitizer/tsan_interface.h>
#define NOTE_POST(s) __tsan_acquire(s)
#else
#define NOTE_POST(s) (void)(s)
#endif

#include "base/clock.h"
#include "base/logger.h"
#include "base/thread.h"
#include "server/event.h"
#include "server/limits.h"
#include "server/node.h"

/* The work that an unlock defers until the lock is released. */
struct deferred {
    uint32_t tasks;       /* tasks to wake: a bit for each of node.tasks */
    uint32_t eventcounts; /* eventcounts to advance, and the notifier */
    uint32_t jobs;        /* tasks whose non-blocking part this thread runs */
    bool has_published;   /* readers may wait for that */
};

static_assert(NODE_TASKS_MAX <= 32 && REQUEST_NOTIFIER < 32, "struct deferred has a bit for each");

static bool is_new_leader(const struct raft_event *e)
{
    return e->type == RAFT_EVENT_LEADER || (e->type == RAFT_EVENT_FOLLOWER && e->peer != 0);
}

/* Counts and logs an event of the core; the votes of an election have lines of their own. */
static void note_event(struct shared *s, const struct raft_event *e)
{
    struct event_names names = {
        .members = &s->membership.latest, .self = s->self.peer, .last = raft_last_index(s->raft)};
    char line[EVENT_LINE_MAX];
    enum log_level level = event_format(e, &names, line, sizeof line);

    timeline_record_core(s, clock_now_ms(), e);
    if (e->type == RAFT_EVENT_CANDIDATE)
        s->counters.elections++;
    if (is_new_leader(e))
        s->counters.leader_changes++;
    if (e->type == RAFT_EVENT_LEADER)
        log_info("election won: tally=%u term=%llu", member_voters(names.members) / 2 + 1, (unsigned long long)e->term);
    log_at(level, "%s", line);
    if (e->type == RAFT_EVENT_CANDIDATE)
        log_debug("votes: needed=%llu term=%llu", (unsigned long long)e->votes, (unsigned long long)e->term);
}

static bool has_news_for_main(const struct node *n, const struct shared *s)
{
    return s->lifecycle.failure != 0 || s->lifecycle.removed || n->invitation.cluster != 0;
}

/* Takes the jobs of due tasks that have a non-blocking part and a bit in `may_borrow`: their
 * threads stay asleep. Other tasks are to be woken if they would sleep too long. */
static struct deferred collect_deferred(struct node *n, uint32_t may_borrow)
{
    struct shared *s = &n->shared;
    struct deferred o = {};
    struct raft_event e;

#ifdef RAFTD_INVARIANTS
    raft_check(s->raft);
#endif
    requests_advance(s, clock_now_us());
    o.eventcounts = s->requests.finished;
    s->requests.finished = 0;
    o.has_published = s->store.wanted > n->last_published && s->store.published != n->last_published;
    n->last_published = s->store.published;
    kv_store_set_urgent(n->kv, shared_scan_waits(s) || shared_expects_scan(s));
    if (!s->lifecycle.stopping)
        (void)receivers_keep_one_idle(n);
    for (unsigned i = 0; i < n->task_count; i++) {
        struct task *r = &n->tasks[i];
        bool sleeps_too_long, may_lend;
        raft_time due;

        /* A task gets its thread as soon as it has a time for work, which a thread must await. */
        if (r->state == TASK_NEW && !s->lifecycle.stopping && r->ops->due(s, r->which) != RAFT_NEVER)
            (void)task_start(r);
        if (r->state != TASK_ASLEEP) /* it has no thread, or one has its job */
            continue;
        due = r->ops->due(s, r->which);
        sleeps_too_long = due < r->until;
        may_lend = r->ops->work_now != NULL && (may_borrow >> i & 1) != 0;
        if (sleeps_too_long && may_lend && due <= clock_now_ms()) {
            r->ops->take(s, clock_now_ms(), r->job);
            r->state = TASK_LENT;
            o.jobs |= (uint32_t)1 << i;
        } else if (sleeps_too_long || s->lifecycle.stopping) {
            r->state = TASK_AWAKE;
            o.tasks |= (uint32_t)1 << i;
        }
    }
    while (raft_next_event(s->raft, &e))
        note_event(s, &e);
    if (!n->main_signalled && has_news_for_main(n, s)) {
        n->main_signalled = true;
        pthread_kill(n->main_thread, NODE_SIGNAL);
    }
    return o;
}

static unsigned take_lowest_bit(uint32_t *set)
{
    const unsigned bit = (unsigned)__builtin_ctz(*set);

    *set ^= (uint32_t)1 << bit;
    return bit;
}

static unsigned take_highest_bit(uint32_t *set)
{
    const unsigned bit = 31 - (unsigned)__builtin_clz(*set);

    *set ^= (uint32_t)1 << bit;
    return bit;
}

/* Releases the lock first. Returns the jobs that their own threads have to continue. */
static uint32_t run_deferred(struct node *n, struct deferred o)
{
    uint32_t left = 0;

    pthread_mutex_unlock(&n->mutex);
    /* Senders, which are the last tasks, first: their messages have the longest way. */
    while (o.tasks != 0)
        sem_post(&n->tasks[take_highest_bit(&o.tasks)].wake);
    /* Before the woken clients compete for this processor. */
    while (o.jobs != 0) {
        const unsigned i = take_lowest_bit(&o.jobs);

        if (!n->tasks[i].ops->work_now(n->tasks[i].job))
            left |= (uint32_t)1 << i;
    }
    for (uint32_t rest = o.eventcounts & ~((uint32_t)1 << REQUEST_NOTIFIER); rest != 0;)
        eventcount_advance(&n->eventcounts[take_lowest_bit(&rest)]);
    if (o.has_published)
        eventcount_advance(&n->publications);
    if (o.eventcounts >> REQUEST_NOTIFIER & 1)
        notifier_notify(&n->notifier);
    return left;
}

static void report_done(struct shared *s, const struct task *t)
{
    const uint64_t now_us = clock_now_us();

    request_times_record_now(s, now_us);
    t->ops->done(s, now_us / 1000, t->job);
}

struct shared *node_lock(struct node *n)
{
    pthread_mutex_lock(&n->mutex);
    return &n->shared;
}

void node_unlock(struct node *n, struct shared **s)
{
    struct deferred o = collect_deferred(n, UINT32_MAX);
    uint32_t left = run_deferred(n, o);

    *s = NULL;
    if (o.jobs == 0)
        return;
    pthread_mutex_lock(&n->mutex);
    for (unsigned i = 0; i < n->task_count; i++) {
        if (left >> i & 1) {
            n->tasks[i].state = TASK_LEFT;
        } else if (o.jobs >> i & 1) {
            report_done(&n->shared, &n->tasks[i]);
            n->tasks[i].state = TASK_ASLEEP;
        }
    }
    o = collect_deferred(n, 0); /* no more jobs: this thread has work of its own */
    o.tasks |= left;
    run_deferred(n, o);
}

void node_unlock_unchanged(struct node *n, struct shared **s)
{
    *s = NULL;
    pthread_mutex_unlock(&n->mutex);
}

static struct timespec time_of(raft_time ms)
{
    /* RAFT_NEVER: far enough, and fits into a time_t. */
    return clock_timespec(ms == RAFT_NEVER ? ms / 1000 : ms * 1000);
}

/* GCC's thread sanitizer knows sem_post but not sem_clockwait, so it is told that one happens
 * before the other. */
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
    const raft_time latest = until + NODE_APPLIER_WAIT_MAX_MS;
    struct shared *s = NULL;
    uint64_t looked_at = 0;

    /* The first request of a batch sees to it that the batch is sent when its window ends. */
    while (r->poll_at > looked_at) {
        looked_at = r->poll_at;
        if (await_end(n, r, clock_timespec(looked_at)))
            return;
        s = node_lock(n);
        node_unlock(n, &s); /* advances the requests */
    }
    while (!await_end(n, r, time_of(until))) {
        s = node_lock(n);
        if (clock_now_ms() >= latest || !(request_awaits_applier(s, r) || request_is_in_transit(s, r, clock_now_ms())))
            request_abandon(s, r);
        node_unlock(n, &s);
        until = clock_now_ms() + STALL_POLL_MS;
    }
}

bool node_await_published(struct node *n, raft_index index, raft_time until)
{
    const struct timespec at = time_of(until);

    for (;;) {
        const unsigned seen = eventcount_read(&n->publications);
        struct shared *s = node_lock(n);
        const bool is_published = s->store.published >= index;

        if (index > s->store.wanted)
            s->store.wanted = index;
        node_unlock(n, &s);
        if (is_published)
            return true;
        if (!eventcount_wait(&n->publications, seen, &at))
            return false;
    }
}

void node_pause(struct node *n, struct shared *s, raft_time until)
{
    struct timespec at = time_of(until);
    int err = 0;

    node_unlock(n, &s);
    do
        err = clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &at, NULL);
    while (err == EINTR);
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
        until = RAFT_NEVER;
        r->until = until;
    } while (r->state == TASK_LENT);
    if (r->state == TASK_ASLEEP)
        r->state = TASK_AWAKE;
    return s;
}

static void *task_run(void *arg)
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
        report_done(s, r);
    }
    node_unlock(n, &s);
    return NULL;
}

enum err task_start(struct task *r)
{
    enum err err = 0;

    CHECK(r->state == TASK_NEW);
    err = thread_start(&r->thread, r->ops->name, NODE_STACK_BYTES, task_run, r);
    if (err == 0)
        r->state = TASK_AWAKE;
    return err;
}

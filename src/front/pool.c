#include "front/pool.h"

#include <errno.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/notifier.h"
#include "base/thread.h"
#include "front/limits.h"

void pool_init(struct pool *p, const char *name, unsigned threads, struct notifier *notifier)
{
    pthread_condattr_t monotonic;

    *p = (struct pool){
        .notifier = notifier, .name = name, .threads_max = MIN(threads, POOL_THREADS_MAX), .idle_ms = POOL_IDLE_MS};
    pthread_mutex_init(&p->lock, NULL);
    pthread_condattr_init(&monotonic);
    pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
    pthread_cond_init(&p->wake, &monotonic);
    pthread_condattr_destroy(&monotonic);
    STAILQ_INIT(&p->jobs);
    STAILQ_INIT(&p->worked);
}

/* ---- the queue, with the lock ---- */

static struct job *first_of_tenant(const struct pool *p, uint64_t tenant)
{
    struct job *job = STAILQ_FIRST(&p->jobs);

    while (job != NULL && job->tenant != tenant)
        job = STAILQ_NEXT(job, link);
    return job;
}

static void enqueue(struct pool *p, struct job *job)
{
    struct job *first = first_of_tenant(p, job->tenant);

    STAILQ_INIT(&job->later);
    if (first == NULL)
        STAILQ_INSERT_TAIL(&p->jobs, job, link);
    else
        STAILQ_INSERT_TAIL(&first->later, job, link);
}

/* The tenant's next job waits for all other tenants. */
static void dequeue_first(struct pool *p, struct job *first)
{
    struct job *next = STAILQ_FIRST(&first->later);

    STAILQ_REMOVE(&p->jobs, first, job, link);
    if (next == NULL)
        return;
    STAILQ_REMOVE_HEAD(&first->later, link);
    STAILQ_CONCAT(&next->later, &first->later);
    STAILQ_INSERT_TAIL(&p->jobs, next, link);
}

/* Returns false if the job is not in the queue. */
static bool dequeue(struct pool *p, struct job *job)
{
    struct job *first = first_of_tenant(p, job->tenant);

    if (first == NULL)
        return false;
    if (first == job) {
        dequeue_first(p, job);
        return true;
    }
    for (const struct job *later = STAILQ_FIRST(&first->later); later != NULL; later = STAILQ_NEXT(later, link)) {
        if (later == job) {
            STAILQ_REMOVE(&first->later, job, job, link);
            return true;
        }
    }
    return false;
}

/* ---- a thread ---- */

/* With the lock. NULL: the thread is to end. */
static struct job *await_job(struct pool *p)
{
    const struct timespec until = clock_timespec(clock_now_us() + 1000 * p->idle_ms);
    int error = 0;

    while (STAILQ_EMPTY(&p->jobs) && !p->stopping && error != ETIMEDOUT)
        error = pthread_cond_timedwait(&p->wake, &p->lock, &until);
    return p->stopping ? NULL : STAILQ_FIRST(&p->jobs);
}

static void *run(void *thread)
{
    struct pool_thread *t = thread;
    struct pool *p = t->pool;

    pthread_mutex_lock(&p->lock);
    for (struct job *job = await_job(p); job != NULL; job = await_job(p)) {
        dequeue_first(p, job);
        pthread_mutex_unlock(&p->lock);
        job->work(job->owner);
        pthread_mutex_lock(&p->lock);
        STAILQ_INSERT_TAIL(&p->worked, job, link);
        pthread_mutex_unlock(&p->lock);
        notifier_notify(p->notifier); /* the event loop may take this processor at once */
        pthread_mutex_lock(&p->lock);
    }
    t->state = POOL_THREAD_ENDED;
    pthread_mutex_unlock(&p->lock);
    return NULL;
}

/* With the lock. If a job waits, starts threads until each pending job has one. */
static void start_threads(struct pool *p)
{
    if (STAILQ_EMPTY(&p->jobs))
        return;
    for (struct pool_thread *t = p->threads; t < p->threads + MIN(p->pending, p->threads_max); t++) {
        if (t->state == POOL_THREAD_RUNS)
            continue;
        if (t->state == POOL_THREAD_ENDED)
            pthread_join(t->id, NULL); /* it needs the lock no more */
        *t = (struct pool_thread){.pool = p, .state = POOL_THREAD_NONE};
        if (thread_start(&t->id, p->name, 0, run, t) == 0)
            t->state = POOL_THREAD_RUNS;
    }
}

/* ---- for the event loop ---- */

void pool_add(struct pool *p, struct job *job)
{
    p->pending++;
    pthread_mutex_lock(&p->lock);
    enqueue(p, job);
    start_threads(p);
    pthread_mutex_unlock(&p->lock);
    pthread_cond_signal(&p->wake);
}

void pool_serve(struct pool *p)
{
    struct job *job = NULL;

    if (p->pending == 0)
        return;
    pthread_mutex_lock(&p->lock);
    start_threads(p);
    job = STAILQ_FIRST(&p->worked);
    STAILQ_INIT(&p->worked);
    pthread_mutex_unlock(&p->lock);
    for (struct job *next = NULL; job != NULL; job = next) {
        next = STAILQ_NEXT(job, link);
        p->pending--;
        job->done(job->owner);
    }
}

bool pool_withdraw(struct pool *p, struct job *job)
{
    pthread_mutex_lock(&p->lock);
    const bool was_waiting = dequeue(p, job);
    pthread_mutex_unlock(&p->lock);
    if (was_waiting)
        p->pending--;
    return was_waiting;
}

void pool_stop(struct pool *p)
{
    pthread_mutex_lock(&p->lock);
    p->stopping = true;
    pthread_cond_broadcast(&p->wake);
    for (struct pool_thread *t = p->threads; t < p->threads + p->threads_max; t++) {
        if (t->state == POOL_THREAD_NONE)
            continue;
        pthread_mutex_unlock(&p->lock);
        pthread_join(t->id, NULL);
        pthread_mutex_lock(&p->lock);
        t->state = POOL_THREAD_NONE;
    }
    pthread_mutex_unlock(&p->lock);
    for (struct job *job = STAILQ_FIRST(&p->jobs); job != NULL; job = STAILQ_FIRST(&p->jobs)) {
        dequeue_first(p, job);
        STAILQ_INSERT_TAIL(&p->worked, job, link);
    }
    pool_serve(p);
}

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
        STAILQ_REMOVE_HEAD(&p->jobs, link);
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
    STAILQ_INSERT_TAIL(&p->jobs, job, link);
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
    struct job *waiting = NULL;

    pthread_mutex_lock(&p->lock);
    waiting = STAILQ_FIRST(&p->jobs);
    while (waiting != NULL && waiting != job)
        waiting = STAILQ_NEXT(waiting, link);
    if (waiting != NULL) {
        STAILQ_REMOVE(&p->jobs, waiting, job, link);
        p->pending--;
    }
    pthread_mutex_unlock(&p->lock);
    return waiting != NULL;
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
    STAILQ_CONCAT(&p->worked, &p->jobs);
    pool_serve(p);
}

#include "front/pool.h"

#include <sys/param.h>

#include "base/notifier.h"
#include "base/thread.h"

void pool_init(struct pool *p, const char *name, unsigned threads, struct notifier *notifier)
{
    *p = (struct pool){.notifier = notifier, .name = name, .threads_max = MIN(threads, POOL_THREADS_MAX)};
    pthread_mutex_init(&p->lock, NULL);
    pthread_cond_init(&p->wake, NULL);
    STAILQ_INIT(&p->jobs);
    STAILQ_INIT(&p->worked);
}

static void *run(void *pool)
{
    struct pool *p = pool;

    pthread_mutex_lock(&p->lock);
    while (!p->stopping) {
        struct job *job = STAILQ_FIRST(&p->jobs);

        if (job == NULL) {
            pthread_cond_wait(&p->wake, &p->lock);
            continue;
        }
        STAILQ_REMOVE_HEAD(&p->jobs, link);
        pthread_mutex_unlock(&p->lock);
        job->work(job->owner);
        pthread_mutex_lock(&p->lock);
        STAILQ_INSERT_TAIL(&p->worked, job, link);
        pthread_mutex_unlock(&p->lock);
        notifier_notify(p->notifier); /* the event loop may take this processor at once */
        pthread_mutex_lock(&p->lock);
    }
    pthread_mutex_unlock(&p->lock);
    return NULL;
}

bool pool_add(struct pool *p, struct job *job)
{
    while (p->thread_count < p->threads_max && thread_start(&p->threads[p->thread_count], p->name, 0, run, p) == 0)
        p->thread_count++;
    if (p->thread_count == 0)
        return false;
    p->pending++;
    pthread_mutex_lock(&p->lock);
    STAILQ_INSERT_TAIL(&p->jobs, job, link);
    pthread_mutex_unlock(&p->lock);
    pthread_cond_signal(&p->wake);
    return true;
}

void pool_serve(struct pool *p)
{
    struct job *job = NULL;

    if (p->pending == 0)
        return;
    pthread_mutex_lock(&p->lock);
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
    pthread_mutex_unlock(&p->lock);
    while (p->thread_count > 0)
        pthread_join(p->threads[--p->thread_count], NULL);
    STAILQ_CONCAT(&p->worked, &p->jobs);
    pool_serve(p);
}

/* pool.h -- threads that do jobs for the event loop. They start with the first job.
 *
 * Only the event loop's thread calls these functions. */
#ifndef FRONT_POOL_H
#define FRONT_POOL_H

#include <pthread.h>
#include <stdbool.h>
#include <sys/queue.h>

#include "front/limits.h"

struct notifier;

struct job {
    STAILQ_ENTRY(job) link;
    void *owner;
    void (*work)(void *owner); /* in a thread of the pool */
    void (*done)(void *owner); /* then in the event loop */
};

struct pool {
    struct notifier *notifier;
    const char *name;
    unsigned threads_max, thread_count;
    pthread_t threads[POOL_THREADS_MAX];
    unsigned pending;     /* jobs that were added and are not done */
    pthread_mutex_t lock; /* guards what follows */
    bool stopping;
    pthread_cond_t wake;
    STAILQ_HEAD(job_queue, job) jobs, worked;
};

void pool_init(struct pool *p, const char *name, unsigned threads, struct notifier *notifier);
bool pool_add(struct pool *p, struct job *job); /* false: no thread can be started */
void pool_serve(struct pool *p);                /* calls `done` of the jobs that have had `work` */
/* Takes back a job that has been added, without a call of `done`. False: its work has begun. */
bool pool_withdraw(struct pool *p, struct job *job);
/* Waits for the work under way, and calls `done` of all jobs, also of those without `work`. */
void pool_stop(struct pool *p);

#endif

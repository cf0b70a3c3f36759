/* pool.h -- a thread pool that runs jobs for the event loop.
 *
 * A thread is started when a job finds no free thread, and exits after it has been idle for a
 * while. If no thread can be started, the job waits, and pool_serve tries again.
 *
 * Jobs with the same `tenant` run in order, and different tenants take turns.
 *
 * Only the event loop's thread calls these functions. */
#ifndef FRONT_POOL_H
#define FRONT_POOL_H

#include <pthread.h>
#include <stdint.h>
#include <sys/queue.h>

#include "front/limits.h"

struct notifier;

STAILQ_HEAD(job_queue, job);

struct job {
    STAILQ_ENTRY(job) link;
    struct job_queue later; /* the tenant's other jobs, while this one is in pool.jobs */
    uint64_t tenant;        /* any number that stands for the job's user */
    void *owner;
    void (*work)(void *owner); /* runs in a pool thread */
    void (*done)(void *owner); /* runs afterwards in the event loop */
};

struct pool_thread {
    struct pool *pool;
    enum { POOL_THREAD_NONE, POOL_THREAD_RUNS, POOL_THREAD_ENDED /* but not yet joined */ } state;
    pthread_t id;
};

struct pool {
    struct notifier *notifier;
    const char *name;
    unsigned threads_max;
    uint64_t idle_ms;     /* the idle time after which a thread exits */
    unsigned pending;     /* jobs that were added and whose `done` has not run yet */
    pthread_mutex_t lock; /* guards the fields below */
    struct pool_thread threads[POOL_THREADS_MAX];
    bool stopping;
    pthread_cond_t wake;
    struct job_queue jobs; /* the first waiting job of each tenant */
    struct job_queue worked;
};

void pool_init(struct pool *p, const char *name, unsigned threads, struct notifier *notifier);
void pool_add(struct pool *p, struct job *job);
/* Calls `done` for the jobs whose `work` has finished. Call it in each iteration of the event
 * loop. */
void pool_serve(struct pool *p);
/* Removes a job from the queue without calling `done`. Returns false if its `work` has begun. */
bool pool_withdraw(struct pool *p, struct job *job);
/* Waits for the running jobs, and calls `done` for all jobs, including those whose `work` never
 * ran. */
void pool_stop(struct pool *p);

#endif

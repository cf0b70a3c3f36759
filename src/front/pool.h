/* pool.h -- threads that do jobs for the event loop.
 *
 * A thread starts when a job finds none free, and ends when it has had no job for a while. If none
 * can be started, the job waits, and pool_serve tries again.
 *
 * Only the event loop's thread calls these functions. */
#ifndef FRONT_POOL_H
#define FRONT_POOL_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

#include "front/limits.h"

struct notifier;

struct job {
    STAILQ_ENTRY(job) link;
    void *owner;
    void (*work)(void *owner); /* in a thread of the pool */
    void (*done)(void *owner); /* then in the event loop */
};

struct pool_thread {
    struct pool *pool;
    enum { POOL_THREAD_NONE, POOL_THREAD_RUNS, POOL_THREAD_ENDED /* and is not joined */ } state;
    pthread_t id;
};

struct pool {
    struct notifier *notifier;
    const char *name;
    unsigned threads_max;
    uint64_t idle_ms;     /* without a job, after which a thread ends */
    unsigned pending;     /* jobs that were added and are not done */
    pthread_mutex_t lock; /* guards what follows */
    struct pool_thread threads[POOL_THREADS_MAX];
    bool stopping;
    pthread_cond_t wake;
    STAILQ_HEAD(job_queue, job) jobs, worked;
};

void pool_init(struct pool *p, const char *name, unsigned threads, struct notifier *notifier);
void pool_add(struct pool *p, struct job *job);
/* In each turn: calls `done` of the jobs that have had `work`. */
void pool_serve(struct pool *p);
/* Takes back a job that has been added, without a call of `done`. False: its work has begun. */
bool pool_withdraw(struct pool *p, struct job *job);
/* Waits for the work under way, and calls `done` of all jobs, also of those without `work`. */
void pool_stop(struct pool *p);

#endif

/* yield.h -- random thread switches before and after each lock, and before each wake-up, to find
 * race conditions.
 *
 * Only a build with --enable-yields (and so that with the thread sanitizer) includes it, before
 * each source file. YIELD_SEED is the seed; it is 1 in make check, and scripts/soak/soak.sh draws
 * others. The same seed gives each thread the same yields, but not the same run: scheduling is
 * still random. */
#ifndef BASE_YIELD_H
#define BASE_YIELD_H

#include <pthread.h>
#include <semaphore.h>

void yield_perhaps(void); /* keeps errno */

static inline int yield_lock(pthread_mutex_t *m)
{
    int err;

    yield_perhaps();
    err = pthread_mutex_lock(m);
    yield_perhaps();
    return err;
}

static inline int yield_unlock(pthread_mutex_t *m)
{
    int err = pthread_mutex_unlock(m);

    yield_perhaps();
    return err;
}

static inline int yield_signal(pthread_cond_t *c)
{
    yield_perhaps();
    return pthread_cond_signal(c);
}

static inline int yield_broadcast(pthread_cond_t *c)
{
    yield_perhaps();
    return pthread_cond_broadcast(c);
}

static inline int yield_post(sem_t *s)
{
    yield_perhaps();
    return sem_post(s);
}

#define pthread_mutex_lock(m)     yield_lock(m)
#define pthread_mutex_unlock(m)   yield_unlock(m)
#define pthread_cond_signal(c)    yield_signal(c)
#define pthread_cond_broadcast(c) yield_broadcast(c)
#define sem_post(s)               yield_post(s)

#endif

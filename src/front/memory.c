#include "front/memory.h"

#include <stddef.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/clock.h"
#include "front/limits.h"

void memory_init(struct memory *m, uint64_t limit_bytes)
{
    pthread_condattr_t monotonic;

    *m = (struct memory){.limit_bytes = limit_bytes};
    pthread_mutex_init(&m->lock, NULL);
    pthread_condattr_init(&monotonic);
    pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
    pthread_cond_init(&m->changed, &monotonic);
    pthread_condattr_destroy(&monotonic);
    TAILQ_INIT(&m->queue);
}

void memory_clear(struct memory *m)
{
    CHECK(TAILQ_EMPTY(&m->queue));
    CHECK(atomic_load(&m->used_bytes) == 0);
    pthread_cond_destroy(&m->changed);
    pthread_mutex_destroy(&m->lock);
}

static uint64_t overtaking_max(const struct memory *m)
{
    return m->limit_bytes / 4;
}

static uint64_t capped(const struct memory *m, uint64_t bytes)
{
    return MIN(bytes, m->limit_bytes - overtaking_max(m));
}

/* ---- with the lock ---- */

static void note_arrival(struct memory *m, struct memory_claim *c)
{
    if (c->arrival == 0)
        c->arrival = ++m->last_arrival;
}

static bool overtakes(const struct memory *m, const struct memory_claim *c)
{
    return !TAILQ_EMPTY(&m->queue) && TAILQ_FIRST(&m->queue)->arrival < c->arrival;
}

static bool grow(struct memory *m, struct memory_claim *c, uint64_t bytes)
{
    const uint64_t more = capped(m, bytes) - c->bytes;
    const uint64_t overtaking = overtakes(m, c) ? more : 0;

    if (atomic_load(&m->used_bytes) + more > m->limit_bytes)
        return false;
    if (m->overtaking_bytes + overtaking > overtaking_max(m))
        return false;
    c->bytes += more;
    c->overtaking_bytes += overtaking;
    atomic_fetch_add(&m->used_bytes, more);
    m->overtaking_bytes += overtaking;
    return true;
}

static void enqueue(struct memory *m, struct memory_claim *c)
{
    struct memory_claim *later = c->arrival == m->last_arrival ? NULL : TAILQ_FIRST(&m->queue);

    while (later != NULL && later->arrival < c->arrival)
        later = TAILQ_NEXT(later, link);
    if (later != NULL)
        TAILQ_INSERT_BEFORE(later, c, link);
    else
        TAILQ_INSERT_TAIL(&m->queue, c, link);
    c->is_waiting = true;
    atomic_fetch_add(&m->waiting, 1);
}

static void dequeue(struct memory *m, struct memory_claim *c)
{
    TAILQ_REMOVE(&m->queue, c, link);
    c->is_waiting = false;
    atomic_fetch_sub(&m->waiting, 1);
    m->due_ms = 0;
    pthread_cond_broadcast(&m->changed);
}

static bool has_waiting_holder(const struct memory *m)
{
    for (const struct memory_claim *c = TAILQ_FIRST(&m->queue); c != NULL; c = TAILQ_NEXT(c, link))
        if (c->bytes > 0)
            return true;
    return false;
}

static bool block_until_grown(struct memory *m, struct memory_claim *c)
{
    const struct timespec until = clock_timespec(c->wait.until_ms * 1000);
    bool is_granted = grow(m, c, c->wait.bytes);

    enqueue(m, c);
    while (!is_granted && pthread_cond_timedwait(&m->changed, &m->lock, &until) == 0)
        is_granted = grow(m, c, c->wait.bytes);
    dequeue(m, c);
    return is_granted;
}

/* ---- claims ---- */

bool memory_try(struct memory *m, struct memory_claim *c, uint64_t bytes)
{
    bool is_granted;

    CHECK(!c->is_waiting);
    if (capped(m, bytes) <= c->bytes)
        return true;
    pthread_mutex_lock(&m->lock);
    note_arrival(m, c);
    is_granted = grow(m, c, bytes);
    pthread_mutex_unlock(&m->lock);
    return is_granted;
}

bool memory_try_spare(struct memory *m, struct memory_claim *c, uint64_t bytes)
{
    if (bytes > c->bytes && atomic_load(&m->used_bytes) + bytes - c->bytes > m->limit_bytes / 2)
        return false;
    return memory_try(m, c, bytes);
}

bool memory_raise(struct memory *m, struct memory_claim *c, struct memory_wait wait)
{
    bool is_granted = false;

    CHECK(wait.ended == NULL);
    if (memory_try(m, c, wait.bytes))
        return true;
    c->wait = wait;
    pthread_mutex_lock(&m->lock);
    if (c->bytes == 0 || !has_waiting_holder(m))
        is_granted = block_until_grown(m, c);
    pthread_mutex_unlock(&m->lock);
    if (!is_granted)
        memory_record_refusal(m, clock_now_ms());
    return is_granted;
}

void memory_await(struct memory *m, struct memory_claim *c, struct memory_wait wait)
{
    memory_release(m, c);
    c->wait = wait;
    m->due_ms = 0;
    pthread_mutex_lock(&m->lock);
    note_arrival(m, c);
    enqueue(m, c);
    pthread_mutex_unlock(&m->lock);
}

void memory_set(struct memory *m, struct memory_claim *c, uint64_t bytes)
{
    const uint64_t counted = capped(m, bytes);
    const uint64_t overtaking = MIN(c->overtaking_bytes, counted);

    CHECK(!c->is_waiting);
    if (counted == c->bytes)
        return;
    m->due_ms = 0;
    pthread_mutex_lock(&m->lock);
    atomic_store(&m->used_bytes, atomic_load(&m->used_bytes) - c->bytes + counted);
    m->overtaking_bytes -= c->overtaking_bytes - overtaking;
    pthread_cond_broadcast(&m->changed);
    pthread_mutex_unlock(&m->lock);
    c->bytes = counted;
    c->overtaking_bytes = overtaking;
}

void memory_release(struct memory *m, struct memory_claim *c)
{
    if (c->is_waiting) {
        pthread_mutex_lock(&m->lock);
        dequeue(m, c);
        pthread_mutex_unlock(&m->lock);
    }
    memory_set(m, c, 0);
    c->since_ms = 0;
}

/* One at a time, because its owner may release other claims. */
static void end_one_wait(struct memory *m, uint64_t now_ms)
{
    struct memory_claim *c;
    bool is_granted = false;

    m->due_ms = UINT64_MAX;
    pthread_mutex_lock(&m->lock);
    for (c = TAILQ_FIRST(&m->queue); c != NULL; c = TAILQ_NEXT(c, link)) {
        if (c->wait.ended == NULL)
            continue;
        is_granted = grow(m, c, c->wait.bytes);
        if (is_granted || now_ms >= c->wait.until_ms) {
            dequeue(m, c);
            break;
        }
        m->due_ms = MIN(m->due_ms, c->wait.until_ms);
    }
    pthread_mutex_unlock(&m->lock);
    if (c == NULL)
        return;
    if (!is_granted)
        memory_record_refusal(m, now_ms);
    c->wait.ended(c->wait.owner, is_granted ? MEMORY_GRANTED : MEMORY_REFUSED);
}

void memory_serve(struct memory *m, uint64_t now_ms)
{
    while (now_ms >= m->due_ms)
        end_one_wait(m, now_ms);
}

/* ---- slow clients ---- */

bool memory_is_contended(const struct memory *m, const struct memory_claim *c)
{
    return c->bytes > 0 && atomic_load(&m->waiting) > 0;
}

bool memory_is_overdue(const struct memory *m, struct memory_claim *c, uint64_t allowed_ms, uint64_t now_ms)
{
    if (c->bytes > 0 && c->since_ms == 0)
        c->since_ms = now_ms;
    return memory_is_contended(m, c) && now_ms >= c->since_ms + allowed_ms;
}

/* ---- refusals ---- */

static bool has_recent_refusal(const struct memory *m, uint64_t now_ms)
{
    return atomic_load(&m->refused) > 0 && now_ms < m->last_refusal_ms + MEMORY_REFUSALS_GAP_MS;
}

void memory_record_refusal(struct memory *m, uint64_t now_ms)
{
    pthread_mutex_lock(&m->lock);
    if (!has_recent_refusal(m, now_ms))
        m->first_refusal_ms = now_ms;
    m->last_refusal_ms = now_ms;
    atomic_fetch_add(&m->refused, 1);
    pthread_mutex_unlock(&m->lock);
}

bool memory_refusals_persist(struct memory *m, uint64_t now_ms)
{
    bool persist;

    pthread_mutex_lock(&m->lock);
    persist = has_recent_refusal(m, now_ms) && m->last_refusal_ms >= m->first_refusal_ms + MEMORY_REFUSALS_PERSIST_MS;
    pthread_mutex_unlock(&m->lock);
    return persist;
}

/* memory.h -- the memory budget that all large requests and responses share (-max-request-memory).
 *
 * A request claims all the memory that it needs before it allocates. It holds nothing while it
 * waits, so requests cannot deadlock. A claim counts as at most three quarters of the budget, so
 * the largest request fits in any budget. Claims are granted in order of arrival, except that later
 * claims may overtake by using the last quarter, which the first claim in the queue never needs.
 *
 * The exception is a worker that learns a request's size as it reads. Such a worker keeps its claim
 * while it waits for more, but only one may do so at a time, so no two wait for each other.
 *
 * Only the event loop may call these functions, except where noted. */
#ifndef FRONT_MEMORY_H
#define FRONT_MEMORY_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

enum memory_verdict { MEMORY_GRANTED, MEMORY_REFUSED };

struct memory_wait {
    uint64_t bytes;
    uint64_t until_ms;
    void (*ended)(void *owner, enum memory_verdict verdict); /* NULL if a worker is waiting */
    void *owner;
};

/* One request's reservation in the budget. An all-zero struct holds nothing. */
struct memory_claim {
    _Atomic uint64_t bytes;    /* atomic: the event loop reads it while a worker raises it */
    uint64_t overtaking_bytes; /* the part that was granted while an earlier claim was waiting */
    uint64_t arrival;          /* a sequence number, which is kept if the claim waits again */
    uint64_t since_ms;         /* when memory_is_overdue first saw the claim, or 0 */
    bool is_waiting;
    struct memory_wait wait;
    TAILQ_ENTRY(memory_claim) link;
};

struct memory {
    uint64_t limit_bytes; /* 0 means no limit */

    /* Any thread may read these fields. */
    _Atomic uint64_t used_bytes;
    _Atomic unsigned waiting;
    _Atomic uint64_t refused;

    pthread_mutex_t lock; /* guards changes to the three fields above, and the fields below */
    TAILQ_HEAD(memory_queue, memory_claim) queue;
    uint64_t overtaking_bytes;
    uint64_t last_arrival;
    uint64_t first_refusal_ms, last_refusal_ms; /* the latest series of rejections */
    pthread_cond_t changed;                     /* wakes the workers in the queue */

    _Atomic uint64_t due_ms; /* when memory_serve next has work to do */
};

void memory_init(struct memory *m, uint64_t limit_bytes);
void memory_clear(struct memory *m);

/* Raises the claim to at least `bytes` if that is possible without waiting, and returns whether it
 * was. Any thread that owns the claim may call this function. */
bool memory_try(struct memory *m, struct memory_claim *c, uint64_t bytes);
/* Like memory_try, but succeeds only if half of the budget stays free. Use it to claim an upper
 * bound when that is cheaper than measuring the true size. */
bool memory_try_spare(struct memory *m, struct memory_claim *c, uint64_t bytes);
/* Like memory_try, for a worker, but blocks until wait.until_ms at the latest. Returns false if the
 * claim is rejected. */
bool memory_raise(struct memory *m, struct memory_claim *c, struct memory_wait wait);
/* Releases the claim, and queues it for wait.bytes. memory_serve later calls wait.ended. */
void memory_await(struct memory *m, struct memory_claim *c, struct memory_wait wait);
/* Sets the claim to the amount that is already allocated, even if that exceeds the budget. */
void memory_set(struct memory *m, struct memory_claim *c, uint64_t bytes);
/* Releases the claim. Also cancels a wait, without calling `ended`. */
void memory_release(struct memory *m, struct memory_claim *c);
/* Ends the waits that can be granted, or have timed out. */
void memory_serve(struct memory *m, uint64_t now_ms);

/* Returns whether the claim holds memory while other claims are waiting. */
bool memory_is_contended(const struct memory *m, const struct memory_claim *c);
/* Returns whether the claim is contended and has been held too long. Call it at each tick in which
 * the request is waiting for its client. Too long means `allowed_ms` since the first such tick. */
bool memory_is_overdue(const struct memory *m, struct memory_claim *c, uint64_t allowed_ms, uint64_t now_ms);

/* Any thread may call these. memory_record_refusal counts a request that was rejected without
 * waiting. memory_refusals_persist returns whether the current series of rejections has lasted for
 * MEMORY_REFUSALS_PERSIST_MS. */
void memory_record_refusal(struct memory *m, uint64_t now_ms);
bool memory_refusals_persist(struct memory *m, uint64_t now_ms);

#endif

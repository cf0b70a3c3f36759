/* memory.h -- the memory budget that all large requests and replies share (-max-request-memory).
 *
 * A request claims all that it needs before it allocates. It holds nothing while it waits, so
 * requests cannot deadlock. A claim counts as at most three quarters of the budget, so the largest
 * request fits into any budget. Claims are granted in order of arrival, except that later ones may
 * overtake within the last quarter, which the first in the queue never needs.
 *
 * The exception is a worker that learns the size as it reads. It keeps its claim while it waits for
 * more, but only one may do so at a time, so no two wait for each other.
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
    void (*ended)(void *owner, enum memory_verdict verdict); /* NULL: a worker waits */
    void *owner;
};

/* The share of one request. All zeros: it has none. */
struct memory_claim {
    _Atomic uint64_t bytes;    /* the event loop reads it while a worker raises it */
    uint64_t overtaking_bytes; /* the part that it took while an earlier claim waited */
    uint64_t arrival;          /* a sequence number, which it keeps if it has to wait again */
    uint64_t since_ms;         /* when memory_is_overdue first saw it; 0: not yet */
    bool is_waiting;
    struct memory_wait wait;
    TAILQ_ENTRY(memory_claim) link;
};

struct memory {
    uint64_t limit_bytes; /* 0: no limit */

    /* Any thread may read these. */
    _Atomic uint64_t used_bytes;
    _Atomic unsigned waiting;
    _Atomic uint64_t refused;

    pthread_mutex_t lock; /* guards changes of those, and the fields below */
    TAILQ_HEAD(memory_queue, memory_claim) queue;
    uint64_t overtaking_bytes;
    uint64_t last_arrival;
    uint64_t first_refusal_ms, last_refusal_ms; /* of the latest series */
    pthread_cond_t changed;                     /* wakes the workers in the queue */

    _Atomic uint64_t due_ms; /* of memory_serve */
};

void memory_init(struct memory *m, uint64_t limit_bytes);
void memory_clear(struct memory *m);

/* Raises the claim to at least `bytes`, if that needs no wait. Any thread that owns the claim. */
bool memory_try(struct memory *m, struct memory_claim *c, uint64_t bytes);
/* The same, but only while half of the budget stays free. It is for an upper bound that is cheaper
 * to claim than the true size is to measure. */
bool memory_try_spare(struct memory *m, struct memory_claim *c, uint64_t bytes);
/* As memory_try, for a worker, which blocks until `until_ms` at most. False: it is refused. */
bool memory_raise(struct memory *m, struct memory_claim *c, struct memory_wait wait);
/* Releases the claim, and queues it. memory_serve calls wait.ended. */
void memory_await(struct memory *m, struct memory_claim *c, struct memory_wait wait);
/* Sets the claim to what is already allocated, even if that exceeds the budget. */
void memory_set(struct memory *m, struct memory_claim *c, uint64_t bytes);
/* Also cancels a wait, without a call of `ended`. */
void memory_release(struct memory *m, struct memory_claim *c);
/* Ends the waits that can be granted, or have timed out. */
void memory_serve(struct memory *m, uint64_t now_ms);

/* Whether the claim holds memory while others wait for it. */
bool memory_is_contended(const struct memory *m, const struct memory_claim *c);
/* Call it at each tick at which the request waits for its client. True: the claim is contended, and
 * the first such tick was at least `allowed_ms` ago. */
bool memory_is_overdue(const struct memory *m, struct memory_claim *c, uint64_t allowed_ms, uint64_t now_ms);

/* Any thread. The first is for a request that is refused without a wait. */
void memory_note_refusal(struct memory *m, uint64_t now_ms);
bool memory_refusals_persist(struct memory *m, uint64_t now_ms);

#endif

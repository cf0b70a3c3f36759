/* memory.h -- the memory budget that all large requests and responses share (-max-request-memory).
 *
 * A "claim" is a request's reservation in the budget. A request claims all the memory that it needs
 * before it allocates any. If the memory is not available, the claim waits in a queue. It holds no
 * memory while it waits, so requests cannot deadlock.
 *
 * A claim for more than three quarters of the budget is counted as three quarters, so even the
 * largest request can be granted. Claims are granted in order of arrival, with one exception: later
 * claims may "overtake" a waiting claim, as long as they use at most a quarter of the budget
 * together. The first claim in the queue always fits in the other three quarters, so it cannot
 * starve.
 *
 * A worker thread may learn a request's size only as it reads the body. Such a worker keeps the
 * memory that it has while it waits for more. Only one worker at a time may wait in this way, so no
 * two workers wait for each other.
 *
 * Only the event loop may call these functions, except where noted. */
#ifndef FRONT_MEMORY_H
#define FRONT_MEMORY_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdint.h>
#include <sys/queue.h>

enum memory_verdict { MEMORY_GRANTED, MEMORY_REFUSED };

struct memory_wait {
    uint64_t bytes;
    uint64_t until_ms;
    /* Called when the claim is granted or rejected. NULL if the caller blocks instead
     * (memory_raise). */
    void (*ended)(void *owner, enum memory_verdict verdict);
    void *owner;
};

/* One request's reservation in the budget. An all-zero struct holds nothing. */
struct memory_claim {
    /* Bytes reserved. Atomic, because the event loop reads it while a worker raises it. */
    _Atomic uint64_t bytes;
    uint64_t overtaking_bytes; /* the part of `bytes` that was granted by overtaking */
    /* The claim's number in the order of arrival. A claim that waits a second time keeps its
     * number. */
    uint64_t arrival;
    /* When memory_is_overdue first found that the claim holds memory, or 0. */
    uint64_t since_ms;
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
    /* Start and end of the latest series of rejections. */
    uint64_t first_refusal_ms, last_refusal_ms;
    /* Wakes the workers whose claims are in the queue. */
    pthread_cond_t changed;

    _Atomic uint64_t due_ms; /* when the queue must next be checked, by memory_serve */
};

void memory_init(struct memory *m, uint64_t limit_bytes);
void memory_clear(struct memory *m);

/* Raises the claim to at least `bytes` without waiting. Returns false if the memory is not
 * available. Any thread that owns the claim may call this function. */
bool memory_try(struct memory *m, struct memory_claim *c, uint64_t bytes);
/* Like memory_try, but succeeds only if half of the budget stays free. Use it to claim an upper
 * bound of a size that is expensive to measure, and measure the size only if this call fails. */
bool memory_try_spare(struct memory *m, struct memory_claim *c, uint64_t bytes);
/* Raises the claim to wait.bytes, blocking until wait.until_ms at the latest. Only a worker may
 * call this function. Returns false if the claim is rejected. */
bool memory_raise(struct memory *m, struct memory_claim *c, struct memory_wait wait);
/* Releases the memory that the claim holds, and queues the claim for wait.bytes. memory_serve later
 * calls wait.ended, when the claim is granted or wait.until_ms has passed. */
void memory_await(struct memory *m, struct memory_claim *c, struct memory_wait wait);
/* Sets the claim to `bytes` without waiting, even if that exceeds the budget. Use it for memory
 * that is already allocated. */
void memory_set(struct memory *m, struct memory_claim *c, uint64_t bytes);
/* Releases the claim. Also cancels a wait, without calling `ended`. */
void memory_release(struct memory *m, struct memory_claim *c);
/* Grants the waiting claims that now fit in the budget, and rejects those that have timed out. */
void memory_serve(struct memory *m, uint64_t now_ms);

/* Returns whether the claim holds memory while other claims are waiting. */
bool memory_is_contended(const struct memory *m, const struct memory_claim *c);
/* Returns whether the claim has held memory for `allowed_ms` or longer, and other claims are
 * waiting. The time counts from the first call that finds the claim holding memory. Call it
 * periodically while the request is waiting for its client. */
bool memory_is_overdue(const struct memory *m, struct memory_claim *c, uint64_t allowed_ms, uint64_t now_ms);

/* Any thread may call these. memory_record_refusal counts a request that was rejected without
 * waiting. memory_refusals_persist returns whether rejections have recurred for
 * MEMORY_REFUSALS_PERSIST_MS, with no gap of MEMORY_REFUSALS_GAP_MS. */
void memory_record_refusal(struct memory *m, uint64_t now_ms);
bool memory_refusals_persist(struct memory *m, uint64_t now_ms);

#endif

/* worker_queue.h -- private to src/front: decides which request gets the next worker.
 *
 * A free worker goes to the tenant (tenants.h) that has the fewest, and equal tenants take turns. A
 * request is never interrupted, and a slow client can keep its worker for minutes. So nearly a
 * tenth of the workers is a reserve. The more workers a tenant has, the less of that it may use:
 *
 *     workers of the tenant       0      1      2      more
 *     an ordinary tenant          2/3    1/3    none   none
 *     an administrator            all    2/3    1/3    none
 *
 * Requests that only administrators may make have a tenant of their own, so that they do not wait
 * behind the listings of the same user or address. */
#ifndef FRONT_WORKER_QUEUE_H
#define FRONT_WORKER_QUEUE_H

#include <sys/queue.h>

#include "front/request.h"
#include "front/tenants.h"

struct worker_queue {
    unsigned workers, busy;
    struct tenant administration;
    TAILQ_HEAD(tenant_turns, tenant) turns; /* those that wait, least recently served first */
};

void worker_queue_init(struct worker_queue *q, unsigned workers);
/* Queues the client's request, and sets c->queued_for to the tenant that waits for it. */
void worker_queue_add(struct worker_queue *q, struct client *c, enum request_standing standing);
void worker_queue_remove(struct worker_queue *q, struct client *c);
/* Removes the request that gets a worker now, and counts that worker for c->queued_for. Returns
 * NULL if all requests must wait. */
struct client *worker_queue_take(struct worker_queue *q);
/* Takes back a worker of the tenant. */
void worker_queue_done(struct worker_queue *q, struct tenant *t);

/* Returns the fewest workers that a waiting tenant has, or UINT_MAX if none is waiting. */
unsigned worker_queue_least_share(const struct worker_queue *q);

#endif

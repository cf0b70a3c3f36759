#include "front/worker_queue.h"

#include <limits.h>
#include <stddef.h>
#include <sys/param.h>

#include "base/check.h"
#include "front/client.h"
#include "front/limits.h"

void worker_queue_init(struct worker_queue *q, unsigned workers)
{
    *q = (struct worker_queue){.workers = workers, .administration.kind = TENANT_ADMINISTRATION};
    TAILQ_INIT(&q->administration.queue);
    TAILQ_INIT(&q->turns);
}

void worker_queue_add(struct worker_queue *q, struct client *c, enum request_standing standing)
{
    struct tenant *t = standing == STANDING_ADMINISTRATION ? &q->administration : c->tenant;

    t->is_administrator = standing != STANDING_ORDINARY;
    if (TAILQ_EMPTY(&t->queue))
        TAILQ_INSERT_TAIL(&q->turns, t, turn);
    TAILQ_INSERT_TAIL(&t->queue, c, queued);
    c->queued_for = t;
}

void worker_queue_remove(struct worker_queue *q, struct client *c)
{
    struct tenant *t = c->queued_for;

    TAILQ_REMOVE(&t->queue, c, queued);
    if (TAILQ_EMPTY(&t->queue))
        TAILQ_REMOVE(&q->turns, t, turn);
}

static bool may_take_worker(const struct worker_queue *q, const struct tenant *t)
{
    const unsigned reserve = (q->workers - 1) / WORKER_RESERVE_DIVISOR;
    const unsigned closed_parts = t->is_administrator ? t->workers : t->workers + 1;
    const unsigned untouchable = reserve * MIN(closed_parts, WORKER_RESERVE_PARTS) / WORKER_RESERVE_PARTS;

    return q->workers - q->busy > untouchable;
}

static struct tenant *find_next(const struct worker_queue *q)
{
    struct tenant *next = NULL;

    for (struct tenant *t = TAILQ_FIRST(&q->turns); t != NULL; t = TAILQ_NEXT(t, turn)) {
        if (!may_take_worker(q, t))
            continue;
        if (t->workers == 0)
            return t;
        if (next == NULL || t->workers < next->workers)
            next = t;
    }
    return next;
}

struct client *worker_queue_take(struct worker_queue *q)
{
    struct tenant *t = find_next(q);

    if (t == NULL)
        return NULL;
    TAILQ_REMOVE(&q->turns, t, turn);
    TAILQ_INSERT_TAIL(&q->turns, t, turn);

    struct client *c = TAILQ_FIRST(&t->queue);
    worker_queue_remove(q, c);
    t->workers++;
    q->busy++;
    return c;
}

void worker_queue_done(struct worker_queue *q, struct tenant *t)
{
    CHECK(t->workers > 0);
    t->workers--;
    q->busy--;
}

unsigned worker_queue_least_share(const struct worker_queue *q)
{
    unsigned least = UINT_MAX;

    for (const struct tenant *t = TAILQ_FIRST(&q->turns); t != NULL && least > 0; t = TAILQ_NEXT(t, turn))
        least = MIN(least, t->workers);
    return least;
}

/* Threads for the work of calls that would stop the event loop: ranges, large answers, snapshots.
 * They start with the first such call. */
#include <sys/random.h>

#include "base/check.h"
#include "base/notifier.h"
#include "http/etcd/rpc.h"

static void *work(void *loop)
{
    struct loop *l = loop;
    struct rpcs *all = l->rpcs;
    struct service_result result = {.code = SERVICE_OK};

    pthread_mutex_lock(&all->lock);
    while (!all->stopping) {
        struct rpc *r = STAILQ_FIRST(&all->jobs);
        rpc_step *step = r != NULL ? r->then : NULL;

        if (r == NULL) {
            pthread_cond_wait(&all->wake, &all->lock);
            continue;
        }
        STAILQ_REMOVE_HEAD(&all->jobs, queued);
        pthread_mutex_unlock(&all->lock);
        r->then = NULL;
        r->result = &result;
        if (!r->closed)
            step(r);
        r->result = l->self->result;
        bytes_clear(&r->report);
        rpc_send(r);
        pthread_mutex_lock(&all->lock);
        STAILQ_INSERT_TAIL(&all->done, r, queued);
        notifier_notify(l->notifier);
    }
    pthread_mutex_unlock(&all->lock);
    return NULL;
}

void rpc_offload(struct rpc *r, rpc_step *step)
{
    struct rpcs *all = r->loop->rpcs;

    while (all->thread_count < RPC_THREADS &&
           pthread_create(&all->threads[all->thread_count], NULL, work, r->loop) == 0)
        pthread_setname_np(all->threads[all->thread_count++], "etcd-worker");
    if (all->thread_count == 0) {
        rpc_fail(r, GRPC_INTERNAL, "raftd cannot start a thread for the answer: see ulimit -u");
        return;
    }
    rpc_count_bytes(r);
    r->state = RPC_WORKING;
    r->then = step;
    pthread_mutex_lock(&all->lock);
    STAILQ_INSERT_TAIL(&all->jobs, r, queued);
    pthread_cond_signal(&all->wake);
    pthread_mutex_unlock(&all->lock);
}

static void take_done(struct rpcs *all)
{
    struct rpc *r = NULL;

    pthread_mutex_lock(&all->lock);
    r = STAILQ_FIRST(&all->done);
    STAILQ_INIT(&all->done);
    pthread_mutex_unlock(&all->lock);
    for (struct rpc *next = NULL; r != NULL; r = next) {
        next = STAILQ_NEXT(r, queued);
        r->state = RPC_IDLE;
        r->progress_ms = r->loop->now;
        (r->closed ? rpc_close : rpc_advance)(r);
    }
}

void rpcs_serve(struct loop *l)
{
    take_done(l->rpcs);
    forward_receive(l);
}

struct rpcs *rpcs_new(void)
{
    struct rpcs *all = xmalloc(sizeof *all);

    *all = (struct rpcs){.lock = PTHREAD_MUTEX_INITIALIZER, .wake = PTHREAD_COND_INITIALIZER};
    STAILQ_INIT(&all->jobs);
    STAILQ_INIT(&all->done);
    /* Answers to the last process of this member may still come. */
    CHECK(getrandom(&all->last_id, sizeof all->last_id, 0) == sizeof all->last_id);
    return all;
}

void rpcs_free(struct rpcs *all)
{
    pthread_mutex_lock(&all->lock);
    all->stopping = true;
    pthread_cond_broadcast(&all->wake);
    pthread_mutex_unlock(&all->lock);
    while (all->thread_count > 0)
        pthread_join(all->threads[--all->thread_count], NULL);
    STAILQ_CONCAT(&all->done, &all->jobs);
    take_done(all);
    free(all);
}

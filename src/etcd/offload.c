/* The work of calls that would stop the event loop: ranges, large answers, snapshots. */
#include "etcd/rpc.h"

static void work(void *rpc)
{
    struct service_result result = {.code = SERVICE_OK};
    struct rpc *r = rpc;
    rpc_step *step = r->then;

    r->then = NULL;
    r->result = &result;
    if (!r->closed)
        step(r);
    r->result = r->loop->self->result;
    bytes_clear(&r->report);
    rpc_send(r);
}

static void done(void *rpc)
{
    struct rpc *r = rpc;

    r->state = RPC_IDLE;
    r->progress_ms = r->loop->now;
    (r->closed ? rpc_close : rpc_advance)(r);
}

void rpc_offload(struct rpc *r, rpc_step *step)
{
    rpc_count_bytes(r);
    r->state = RPC_WORKING;
    r->then = step;
    r->job = (struct job){.owner = r, .work = work, .done = done};
    if (pool_add(&r->loop->offloaders, &r->job))
        return;
    r->state = RPC_IDLE;
    r->then = NULL;
    rpc_fail(r, GRPC_INTERNAL, "raftd cannot start a thread for the answer: see ulimit -u");
}

void rpc_offload_when_sent(struct rpc *r, rpc_step *step)
{
    r->then = step;
}

bool rpc_is_offloaded(const struct rpc *r)
{
    return r->state == RPC_WORKING;
}

/* The reads and writes for which an rpc waits in the event loop (api_common/calls.h). */
#include "api_common/calls.h"
#include "base/check.h"
#include "etcd/rpc/forward.h"
#include "etcd/rpc/rpc.h"
#include "etcd/rpc/rpc_private.h"

static void await_call(struct rpc *r, rpc_step *next)
{
    CHECK(r->course.state == RPC_IDLE);
    r->course.state = RPC_CALLING;
    r->course.next = next;
    service_call_limit(r->course.call->service, forward_time_left(r));
    call_begin(r->course.call);
}

void rpc_get(struct rpc *r, struct view key, enum service_consistency consistency, rpc_step *next)
{
    calls_note_read(&r->api->calls);
    service_call_get(r->course.call->service, key, consistency);
    await_call(r, next);
}

void rpc_get_lease(struct rpc *r, uint64_t id, enum service_consistency consistency, rpc_step *next)
{
    calls_note_read(&r->api->calls);
    service_call_get_lease(r->course.call->service, id, consistency);
    await_call(r, next);
}

void rpc_barrier(struct rpc *r, enum service_consistency consistency, rpc_step *next)
{
    service_call_barrier(r->course.call->service, consistency);
    await_call(r, next);
}

void rpc_write(struct rpc *r, const struct service_write *w, rpc_step *next)
{
    struct service_write write = *w;

    write.origin = (struct origin){.user = view_of_text(r->caller.user.name), .client = view_of_text(r->caller.ip)};
    r->course.writes = w->op != SERVICE_RENEW; /* a renewal may be repeated without harm */
    service_call_write(r->api->node, r->course.call->service, &write);
    await_call(r, next);
}

void rpc_write_steps(struct rpc *r, rpc_step *next)
{
    rpc_write(r, &(struct service_write){.op = SERVICE_TXN, .steps = bytes_view(&r->txn_steps)}, next);
}

void rpc_suspend(struct rpc *r)
{
    CHECK(r->course.state == RPC_IDLE);
    CHECK(r->hooks != NULL);
    r->course.state = RPC_SUSPENDED;
    stopwatch_switch_from_last(&r->report.stopwatch, TIME_QUEUE);
}

void rpc_resume(struct rpc *r)
{
    CHECK(r->course.state == RPC_SUSPENDED);
    r->course.state = RPC_IDLE;
    rpc_advance(r);
}

bool rpc_reads_are_cold(const struct rpc *r)
{
    return calls_store_is_cold(&r->api->calls);
}

/* The client of a forwarded request is to see the member that it has asked. */
static void fill_header(struct rpc *r)
{
    const struct service_stamp *stamp = &r->result->stamp;

    r->header = (struct etcd_header){
        .cluster_id = (int64_t)stamp->cluster,
        .member_id = (int64_t)(r->caller.member != 0 ? r->caller.member : stamp->id),
        .revision = (int64_t)r->result->store_revision,
        .raft_term = (int64_t)stamp->term,
    };
}

void rpc_call_ended(void *rpc)
{
    struct rpc *r = rpc;
    rpc_step *next = r->course.next;

    CHECK(r->course.state == RPC_CALLING);
    r->read_index = r->result->stamp.index;
    fill_header(r);
    r->course.state = RPC_IDLE;
    r->course.next = NULL;
    next(r);
    rpc_advance(r);
}

/* The steps of an rpc that would hold the event loop up: ranges, large answers, backups. They run
 * in a pool of threads. */
#include "base/check.h"
#include "etcd/rpc.h"
#include "etcd/rpc_private.h"
#include "etcd/transport.h"
#include "front/pool.h"

bool rpc_is_offloaded(const struct rpc *r)
{
    return r->course.state == RPC_OFFLOADED;
}

/* ---- the way to the pool and back ---- */

/* In a thread of the pool, which also encodes the answer. */
static void run_step(void *rpc)
{
    struct service_result result = {.code = SERVICE_OK}; /* the event loop goes on using its own */
    struct rpc *r = rpc;
    rpc_step *step = r->course.next;

    r->course.next = NULL;
    r->result = &result;
    if (!atomic_load(&r->course.is_closed))
        step(r);
    r->result = &r->api->scratch->result;
    bytes_clear(&r->fetched);
    rpc_send(r);
}

static void run_next_in_loop(struct rpc *r)
{
    rpc_step *step = r->course.next_in_loop;

    r->course.next_in_loop = NULL;
    if (step != NULL && r->status == GRPC_OK)
        step(r);
}

/* In the event loop. */
static void take_back(void *rpc)
{
    struct rpc *r = rpc;

    CHECK(rpc_is_offloaded(r));
    r->course.state = RPC_IDLE;
    r->output.progress_ms = r->api->loop->now_ms;
    if (atomic_load(&r->course.is_closed)) {
        rpc_close(r);
        return;
    }
    run_next_in_loop(r);
    rpc_advance(r);
}

void rpc_offload(struct rpc *r, rpc_step *step)
{
    CHECK(r->course.state == RPC_IDLE);
    rpc_count_bytes(r);
    r->course.state = RPC_OFFLOADED;
    r->course.next = step;
    r->course.job = (struct job){.owner = r, .work = run_step, .done = take_back};
    if (pool_add(&r->etcd->pool, &r->course.job))
        return;
    r->course.state = RPC_IDLE;
    r->course.next = NULL;
    rpc_fail(r, GRPC_INTERNAL, "raftd cannot start a thread for the answer: see ulimit -u");
}

void rpc_offload_when_sent(struct rpc *r, rpc_step *step)
{
    CHECK(rpc_is_offloaded(r));
    r->course.next = step;
}

void rpc_continue_in_loop(struct rpc *r, rpc_step *step)
{
    CHECK(rpc_is_offloaded(r));
    r->course.next_in_loop = step;
}

/* ---- reads of the store ---- */

static void begin_read(struct rpc *r)
{
    CHECK(rpc_is_offloaded(r));
    bytes_reset(&r->fetched);
}

static bool end_read(struct rpc *r)
{
    r->header.revision = (int64_t)r->result->store_revision;
    if (r->result->code == SERVICE_OK && r->result->applied.output_too_long) {
        rpc_fail(r, GRPC_EXHAUSTED, "raftd reads at most 256 MiB at once: read the range in parts, with a limit");
        return false;
    }
    if (!rpc_check_result(r))
        return false;
    return rpc_has_room(r, r->fetched.size);
}

bool rpc_read_steps(struct rpc *r)
{
    begin_read(r);
    service_read_steps(r->api->node, r->read_index, bytes_view(&r->txn_steps), &r->fetched, r->result);
    return end_read(r);
}

bool rpc_read_leased(struct rpc *r, uint64_t lease)
{
    begin_read(r);
    service_read_leased(r->api->node, r->read_index, lease, &r->fetched, r->result);
    return end_read(r);
}

bool rpc_read_hash(struct rpc *r, uint64_t *hash)
{
    begin_read(r);
    service_read_hash(r->api->node, r->read_index, hash, r->result);
    return end_read(r);
}

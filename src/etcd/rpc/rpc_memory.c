#include "etcd/rpc/rpc_memory.h"

#include <sys/param.h>

#include "etcd/limits.h"
#include "etcd/rpc/rpc_fail.h"
#include "etcd/rpc/transport.h"
#include "front/memory.h"

size_t rpc_claim_bytes(const struct rpc *r, size_t response_size)
{
    return MEMORY_REQUEST_COPIES * r->request_bytes.size + RPC_RESPONSE_COPIES * response_size;
}

bool rpc_claim_response(struct rpc *r, size_t size)
{
    const size_t bytes = rpc_claim_bytes(r, size);

    if (size <= MEMORY_SMALL_BYTES || rpc_is_internal(r))
        return true;
    if (memory_try(&r->api->http->memory, &r->execution.claim, bytes))
        return true;
    if (rpc_is_offloaded(r))
        r->execution.wanted_bytes = bytes;
    return false;
}

static bool has_one_result(const struct rpc_method *method)
{
    return method->shape == RPC_UNARY || method->is_chunked;
}

/* The output of a write may exceed its estimate, so a claim can also grow here. */
static uint64_t claim_needed(const struct rpc *r, size_t response_bytes)
{
    const bool is_large = MAX(r->request_bytes.size, response_bytes) > MEMORY_SMALL_BYTES;
    const size_t held = r->input.announced + r->request_bytes.size + r->txn_steps.size + response_bytes;

    if (!r->execution.has_request)
        return r->execution.claim.bytes;
    if (!has_one_result(r->method) || r->method->may_wait_for_ever || rpc_is_internal(r))
        return 0;
    if (rpc_has_ended(r) || r->parts.size > 0 || r->parts.sent > 0) /* it allocates little more */
        return is_large ? held : 0;
    return MAX(r->execution.claim.bytes, is_large ? held : 0);
}

size_t rpc_response_bytes(const struct rpc *r)
{
    const size_t writer_bytes = r->parts.writer != NULL ? r->parts.size : 0;

    return r->fetched.size + r->response.size + writer_bytes + r->output.queued.size + r->output.sending.size;
}

void rpc_count_bytes(struct rpc *r)
{
    const size_t before = r->execution.held_bytes;
    const size_t response_bytes = rpc_response_bytes(r);

    r->execution.held_bytes = sizeof *r + r->input.frames.capacity + r->request_bytes.size + response_bytes;
    /* If it holds less than before, the difference wraps round, and so does the sum. */
    atomic_fetch_add(&r->etcd->held_bytes, r->execution.held_bytes - before);
    if (!r->execution.claim.is_waiting)
        memory_set(&r->api->http->memory, &r->execution.claim, claim_needed(r, response_bytes));
}

static bool exceeds_budget_by(const struct rpc *r, size_t bytes)
{
    return atomic_load(&r->etcd->held_bytes) >= r->api->http->memory.limit_bytes + bytes;
}

bool rpc_memory_is_exhausted(const struct rpc *r)
{
    return exceeds_budget_by(r, RPC_OVER_BUDGET_MAX_BYTES);
}

static bool has_room_for_response(const struct rpc *r, size_t size)
{
    if (size <= RPC_UNSENT_MAX_BYTES || size <= r->execution.claim.bytes)
        return true;
    return !exceeds_budget_by(r, size > MEMORY_SMALL_BYTES ? RPC_OVER_BUDGET_INPUT_BYTES : RPC_OVER_BUDGET_MAX_BYTES);
}

bool rpc_may_keep_write_response(struct rpc *r, size_t size)
{
    if (has_room_for_response(r, size))
        return true;
    rpc_fail(r, GRPC_INTERNAL, RPC_RESPONSE_DROPPED);
    return false;
}

bool rpc_may_keep_input(struct rpc *r)
{
    const bool lacks_claim = r->input.frames.size > MEMORY_SMALL_BYTES && r->execution.claim.bytes == 0;

    if (!exceeds_budget_by(r, lacks_claim ? RPC_OVER_BUDGET_INPUT_BYTES : RPC_OVER_BUDGET_MAX_BYTES))
        return true;
    memory_record_refusal(&r->api->http->memory, r->api->loop->now_ms);
    rpc_fail(r, GRPC_EXHAUSTED, "too many requests");
    return false;
}

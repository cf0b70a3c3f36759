#include "etcd/rpc/rpc_reads.h"

#include <sys/param.h>

#include "base/check.h"
#include "etcd/limits.h"
#include "etcd/rpc/rpc_errors.h"
#include "etcd/rpc/rpc_fail.h"
#include "etcd/rpc/rpc_memory.h"

static void begin_read(struct rpc *r)
{
    CHECK(rpc_is_offloaded(r));
    bytes_reset(&r->fetched);
}

struct budget *rpc_budget(struct rpc *r)
{
    CHECK(rpc_is_offloaded(r));
    return &r->execution.budget;
}

bool rpc_check_read(struct rpc *r)
{
    if (!rpc_check_deadline(r))
        return false;
    if (budget_is_exceeded(&r->execution.budget)) {
        r->execution.outgrows_pool = true;
        return false;
    }
    /* A read of the past may have used a store that is older than the barrier. */
    r->header.revision = MAX(r->header.revision, (int64_t)r->result->store_revision);
    if (r->result->code == SERVICE_OK && r->result->applied.output_too_long) {
        rpc_fail(r, GRPC_EXHAUSTED, "raftd reads at most 256 MiB per request: read the range in parts, with a limit");
        return false;
    }
    return rpc_check_result(r);
}

/* False: the output needs a greater limit, which is now in r->execution.read_bytes. */
static bool read_within_claim(struct rpc *r)
{
    const size_t limit = MAX(r->execution.read_bytes, RPC_READ_FIRST_BYTES);
    const struct budget before = r->execution.budget;

    bytes_clear(&r->fetched);
    r->fetched.limit = limit;
    service_read_txn(r->api->node, r->read_index, bytes_view(&r->txn_steps), &r->execution.budget, &r->fetched,
                     r->result);
    r->fetched.limit = TXN_OUTPUT_MAX;
    if (r->result->code != SERVICE_OK || !r->result->applied.output_too_long || limit == TXN_OUTPUT_MAX)
        return true;
    r->execution.read_bytes = MIN(RPC_READ_GROWTH * limit, TXN_OUTPUT_MAX);
    r->execution.budget = before;
    *r->result = (struct service_result){.code = SERVICE_OK};
    return false;
}

bool rpc_read_txn(struct rpc *r)
{
    begin_read(r);
    while (rpc_claim_response(r, r->execution.read_bytes))
        if (read_within_claim(r))
            return rpc_check_read(r) && rpc_claim_response(r, r->fetched.size);
    return false;
}

bool rpc_read_leased(struct rpc *r, uint64_t lease)
{
    begin_read(r);
    service_read_leased(r->api->node, r->read_index, lease, &r->execution.budget, &r->fetched, r->result);
    return rpc_check_read(r);
}

bool rpc_read_hash(struct rpc *r, uint64_t *hash)
{
    begin_read(r);
    service_read_hash(r->api->node, r->read_index, &r->execution.budget, hash, r->result);
    return rpc_check_read(r);
}

bool rpc_read_keys_hash(struct rpc *r, struct service_keys_hash *keys)
{
    begin_read(r);
    service_read_keys_hash(r->api->node, r->read_index, &r->execution.budget, keys, r->result);
    return rpc_check_read(r);
}

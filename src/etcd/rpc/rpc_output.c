#include "etcd/rpc/rpc_output.h"

#include "base/check.h"
#include "etcd/limits.h"
#include "etcd/message/grpc_frame.h"
#include "etcd/rpc/rpc_fail.h"
#include "etcd/rpc/rpc_memory.h"
#include "etcd/rpc/rpc_stats.h"
#include "etcd/rpc/transport.h"
#include "wire/protobuf.h"

void rpc_respond(struct rpc *r, const void *response)
{
    /* The header is the first field of every response, also of the one that has no other. */
    pb_nest(&r->response, etcd_empty, &r->header);
    if (response != NULL)
        pb_encode(&r->response, r->method->response, response);
}

bool rpc_can_send_parts(const struct rpc *r)
{
    return rpc_has_client(r) && r->method->shape == RPC_UNARY;
}

void rpc_begin_parts(struct rpc *r, uint64_t size)
{
    CHECK(rpc_can_send_parts(r));
    r->parts = (struct rpc_parts){.size = size};
}

void rpc_end_parts(struct rpc *r)
{
    r->parts.is_last = true;
}

/* Records that were measured and then read may differ if the store is corrupt, or was replaced. */
static void check_part(struct rpc *r)
{
    const uint64_t end = r->parts.sent + r->response.size;

    if (end > r->parts.size || (r->parts.is_last && end < r->parts.size))
        rpc_fail(r, GRPC_UNAVAILABLE, RPC_STORE_CHANGED);
}

void rpc_send(struct rpc *r)
{
    const size_t size = r->response.size;

    if (r->parts.size > 0)
        check_part(r);
    if (!rpc_has_client(r) || r->response.size == 0 || r->status != GRPC_OK)
        return;
    rpc_stats_record_response(r, size);
    r->caller.transport->encode(r, &r->output.queued);
    if (r->parts.size > 0 || r->method->is_chunked)
        r->parts.sent += size;
    bytes_clear(&r->response);
}

void rpc_begin_encoded(struct rpc *r, uint64_t size)
{
    CHECK(rpc_has_client(r));
    CHECK(size <= INT32_MAX);
    rpc_stats_record_response(r, size);
    grpc_frame_begin(&r->output.queued, size);
}

struct bytes *rpc_encoded_output(struct rpc *r)
{
    return &r->output.queued;
}

bool rpc_output_has_space(const struct rpc *r)
{
    return r->output.queued.size < RPC_UNSENT_MAX_BYTES;
}

bool rpc_may_send(const struct rpc *r)
{
    return rpc_output_has_space(r) && !rpc_memory_is_exhausted(r);
}

#include "etcd/kv/kv_check.h"

#include "base/check.h"
#include "etcd/message/key_range.h"
#include "etcd/rpc/rpc_fail.h"
#include "etcd/rpc/rpc_permissions.h"

static_assert(COMMAND_KEY_MAX == 4096, "the error of kv_check_sizes names the limit");

/* An enum of protobuf can have any number. */
static bool is_known(int64_t value, int64_t last_known)
{
    return value >= 0 && value <= last_known;
}

bool kv_check_range(struct rpc *r, const struct etcd_range_request *q)
{
    if (!is_known(q->sort_order, ETCD_SORT_DESCEND) || !is_known(q->sort_target, ETCD_BY_VALUE)) {
        rpc_fail(r, GRPC_INVALID, "invalid sort option");
        return false;
    }
    return true;
}

bool kv_check_put(struct rpc *r, const struct etcd_put_request *q)
{
    if (q->ignore_value && q->value.size > 0) {
        rpc_fail(r, GRPC_INVALID, "value is provided");
        return false;
    }
    if (q->ignore_lease && q->lease != 0) {
        rpc_fail(r, GRPC_INVALID, "lease is provided");
        return false;
    }
    return true;
}

bool kv_check_compare(struct rpc *r, const struct etcd_compare *q)
{
    if (!is_known(q->target, ETCD_TARGET_LEASE) || !is_known(q->result, ETCD_NOT_EQUAL)) {
        rpc_fail(r, GRPC_INVALID, "unknown target or result of a comparison");
        return false;
    }
    return true;
}

bool kv_check_sizes(struct rpc *r, const struct txn_step *step)
{
    CHECK(step->kind != TXN_SKIP);
    if (step->key.size == 0) {
        rpc_fail(r, GRPC_INVALID, "key is not provided");
        return false;
    }
    /* The bounds of a range need not be keys, so they may be longer. */
    if (key_range_is_single(step) && step->key.size > COMMAND_KEY_MAX) {
        rpc_fail(r, GRPC_INVALID, "raftd supports keys of at most 4096 bytes");
        return false;
    }
    if (step->value.size > r->api->options.max_value_size) {
        rpc_fail(r, GRPC_INVALID, KV_TOO_LARGE);
        return false;
    }
    return true;
}

bool kv_check_permission(struct rpc *r, const struct txn_step *step)
{
    const bool writes = step->kind == TXN_PUT || step->kind == TXN_DELETE;

    CHECK(step->kind != TXN_SKIP);
    return rpc_may(r, writes ? PERMISSION_WRITE : PERMISSION_READ, step->key, step->end);
}

#include "etcd/rpc/rpc_rate_limits.h"

#include "auth/throttle.h"
#include "etcd/rpc/rpc_fail.h"
#include "etcd/rpc/transport.h"
#include "front/limits.h"

static bool is_exempt(const struct rpc *r)
{
    if (!rpc_has_client(r)) /* it belongs to a request that has counted */
        return true;
    return r->method->needs_no_token || r->method->is_renewal;
}

bool rpc_rate_limits_admit(struct rpc *r)
{
    struct throttle *t = r->api->throttle;
    const uint64_t now_ms = r->api->loop->now_ms;

    if (is_exempt(r))
        return true;
    const struct throttled_user user = throttled_user_of(r->api->users, &r->caller.user);
    if (r->method->kind != REQUEST_KIND_WRITE)
        return throttle_take_request(t, user, now_ms, &r->stats.exceeded_limit);
    if (throttle_take_write(t, user, r->request_bytes.size, now_ms, &r->stats.exceeded_limit))
        return true;
    return r->method->handle_beyond_limit != NULL && r->request_bytes.size <= MEMORY_SMALL_BYTES;
}

static void refuse(struct rpc *r)
{
    rpc_fail(r, GRPC_EXHAUSTED, exceeded_limit_explain(&r->stats.exceeded_limit).text);
}

const struct rpc_wait rpc_rate_limits_wait = {.tick = refuse};

bool rpc_rate_limits_admit_next(struct rpc *r)
{
    struct exceeded_limit excess;

    if (is_exempt(r))
        return true;
    return throttle_take_request(r->api->throttle, throttled_user_of(r->api->users, &r->caller.user),
                                 r->api->loop->now_ms, &excess);
}

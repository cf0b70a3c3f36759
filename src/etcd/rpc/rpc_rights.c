#include "etcd/rpc/rpc_rights.h"

#include "base/check.h"
#include "base/log_limit.h"
#include "etcd/rpc/rpc_fail.h"

void rpc_log_refusal(const struct rpc *r)
{
    CHECK(!rpc_is_offloaded(r)); /* the client, which has the address, may be gone by then */
    log_limited(LOG_LEVEL_INFO, "refused requests", "request refused: user=%s address=%s path=%s",
                users_log_name(&r->caller.user).text, r->caller.address, r->method->grpc_path);
}

void rpc_deny(struct rpc *r)
{
    rpc_log_refusal(r);
    rpc_fail(r, GRPC_DENIED, "permission denied");
}

static void refuse_certificate(struct rpc *r, const struct why *why)
{
    CHECK(!rpc_is_offloaded(r));
    log_limited(LOG_LEVEL_INFO, "refused requests", "request refused: user=%s address=%s reason=\"%s\" path=%s",
                users_log_name(&r->caller.user).text, r->caller.address, why->text, r->method->grpc_path);
    rpc_fail(r, GRPC_UNAUTHENTICATED, why->text);
}

bool rpc_needs_new_connection(const struct rpc *r)
{
    return r->status == GRPC_UNAUTHENTICATED && r->caller.user.fault != NULL;
}

/* etcd's clients log in again after the two texts about tokens. */
void rpc_refuse_stranger(struct rpc *r)
{
    struct why why;

    if (users_explain_certificate(&r->caller.user, &why)) {
        refuse_certificate(r, &why);
        return;
    }
    rpc_log_refusal(r);
    if (r->caller.user.has_token)
        rpc_fail(r, GRPC_UNAUTHENTICATED, "invalid auth token");
    else
        rpc_fail(r, GRPC_INVALID, "user name is empty");
}

void rpc_refuse(struct rpc *r)
{
    if (users_may(&r->caller.user, RIGHT_STATUS, NO_KEY)) /* every known user has this right */
        rpc_deny(r);
    else
        rpc_refuse_stranger(r);
}

#include "etcd/rpc/rpc_fail.h"

#include <stdio.h>

#include "base/check.h"
#include "base/clock.h"
#include "wire/protobuf.h"

void rpc_fail_without_prefix(struct rpc *r, enum grpc_status status, const char *text)
{
    CHECK(status != GRPC_OK);
    if (r->status != GRPC_OK)
        return;
    r->status = status;
    snprintf(r->error, sizeof r->error, "%s", text);
}

void rpc_fail(struct rpc *r, enum grpc_status status, const char *text)
{
    char error[RPC_ERROR_SIZE];

    snprintf(error, sizeof error, "etcdserver: %.240s", text);
    rpc_fail_without_prefix(r, status, error);
}

int rpc_http_status(const struct rpc *r)
{
    switch (r->status) {
    case GRPC_OK:
        return 200;
    case GRPC_INVALID:
    case GRPC_PRECONDITION:
    case GRPC_OUT_OF_RANGE:
        return 400;
    case GRPC_UNAUTHENTICATED:
        return 401;
    case GRPC_DENIED:
        return 403;
    case GRPC_NOT_FOUND:
        return 404;
    case GRPC_EXHAUSTED:
        return 429;
    case GRPC_UNIMPLEMENTED:
        return 501;
    case GRPC_UNAVAILABLE:
        return 503;
    case GRPC_DEADLINE:
        return 504;
    case GRPC_CANCELLED:
    case GRPC_UNKNOWN:
    case GRPC_INTERNAL:
    case GRPC_DATA_LOSS:
    case GRPC_NOT_LEADER:
        break;
    }
    return 500; /* also for a status that a newer leader has sent */
}

/* ---- the request ---- */

bool rpc_decode(struct rpc *r, const struct pb_field *fields, struct view in, void *message)
{
    if (pb_decode(fields, in, message))
        return true;
    rpc_fail(r, GRPC_INTERNAL, "the request is not valid protobuf");
    return false;
}

/* ---- time ---- */

bool rpc_is_overdue(const struct rpc *r)
{
    return r->caller.deadline_us != 0 && clock_now_us() >= r->caller.deadline_us;
}

void rpc_fail_as_overdue(struct rpc *r)
{
    rpc_fail(r, GRPC_DEADLINE, "context deadline exceeded");
}

bool rpc_check_deadline(struct rpc *r)
{
    if (!rpc_is_overdue(r))
        return true;
    rpc_fail_as_overdue(r);
    return false;
}

/* The ways in which an rpc fails: the errors of the service, of rights and of memory, with the
 * status and the text that etcd has for each. Clients compare the whole text. */
#include <stdio.h>

#include "base/check.h"
#include "base/log_limit.h"
#include "etcd/rpc/forward.h"
#include "etcd/rpc/rpc.h"
#include "etcd/rpc/transport.h"
#include "wire/protobuf.h"

/* Bytes that all rpcs hold together. Beyond the first limit only small ones go on. */
#define HELD_LARGE_BYTES (256u << 20)
#define HELD_MAX_BYTES   (1024u << 20)
#define SMALL_RPC_BYTES  16384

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
    case GRPC_NOT_LEADER:
        break;
    }
    return 500; /* also for a status that a newer leader has sent */
}

/* ---- errors of the service ---- */

/* Clients repeat reads after GRPC_UNAVAILABLE, but no writes. A code without a row is
 * GRPC_INTERNAL, with the text of the service. */
static const struct {
    enum grpc_status status;
    const char *text;
} errors[SERVICE_FAILED + 1] = {
    [SERVICE_NO_LEADER] = {GRPC_UNAVAILABLE, "no leader"},
    [SERVICE_NO_QUORUM] = {GRPC_UNAVAILABLE, "no leader"},
    [SERVICE_LOST] = {GRPC_UNAVAILABLE, "leader changed"},
    [SERVICE_UNKNOWN] = {GRPC_UNAVAILABLE, "request timed out"},
    [SERVICE_BUSY] = {GRPC_EXHAUSTED, "too many requests"},
    [SERVICE_NO_SPACE] = {GRPC_EXHAUSTED, "mvcc: database space exceeded"},
    [SERVICE_STOPPING] = {GRPC_UNAVAILABLE, "server stopped"},
    /* Not etcd's "corrupt cluster": the client for Go takes that text for DataLoss, whatever the
     * status is, and asks no other member. */
    [SERVICE_QUARANTINED] = {GRPC_UNAVAILABLE, "the store of this member is quarantined: ask another member"},
    [SERVICE_RESTORED_APART] = {GRPC_UNAVAILABLE,
                                "this member was restored beside another cluster: see raftctl status"},
};

bool rpc_check_result(struct rpc *r)
{
    const enum service_code code = r->result->code;
    const bool came_from_member = r->caller.member != 0;

    if (code == SERVICE_OK || code == SERVICE_NOT_FOUND || code == SERVICE_CONDITION_FAILED)
        return true;
    /* A request is never forwarded on, so it cannot go round in a circle. The member that has
     * forwarded it looks for the leader again. */
    if (came_from_member && (code == SERVICE_NOT_LEADER || code == SERVICE_STOPPING))
        rpc_fail(r, GRPC_NOT_LEADER, "not leader");
    else if (code == SERVICE_NOT_LEADER)
        forward_request(r, r->result->stamp.leader_id);
    else if (code == SERVICE_NOT_READY)
        rpc_fail(r, GRPC_UNAVAILABLE, r->result->text);
    else if (errors[code].text != NULL)
        rpc_fail(r, errors[code].status, errors[code].text);
    else
        rpc_fail(r, GRPC_INTERNAL, r->result->text);
    return false;
}

bool rpc_check_lead(struct rpc *r)
{
    struct service_stamp *stamp = &r->result->stamp;

    service_stamp(r->api->node, stamp);
    if (stamp->leader_id == stamp->id)
        return true;
    r->course.writes = true;
    r->result->code = SERVICE_NOT_LEADER;
    return rpc_check_result(r);
}

/* ---- the request ---- */

bool rpc_decode(struct rpc *r, const struct pb_field *fields, struct view in, void *message)
{
    if (pb_decode(fields, in, message))
        return true;
    rpc_fail(r, GRPC_INTERNAL, "the request is not valid protobuf");
    return false;
}

/* ---- memory ---- */

bool rpc_memory_is_spent(const struct rpc *r)
{
    return atomic_load(&r->etcd->held_bytes) >= HELD_MAX_BYTES;
}

bool rpc_has_room(struct rpc *r, size_t bytes)
{
    const size_t limit = bytes > SMALL_RPC_BYTES ? HELD_LARGE_BYTES : HELD_MAX_BYTES;

    if (atomic_load(&r->etcd->held_bytes) < limit)
        return true;
    rpc_fail(r, GRPC_EXHAUSTED, "too many requests");
    return false;
}

/* ---- rights ---- */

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

static bool has_right(const struct user *user, enum right right, struct view key, struct view range_end)
{
    if (range_end.size > 0)
        return users_may_range(user, right, key, range_end);
    return users_may(user, right, key);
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

/* For a client without any right. etcd's clients log in again after the two texts about tokens. */
static void refuse_stranger(struct rpc *r)
{
    struct why why;

    if (users_explain_certificate(&r->caller.user, &why)) {
        refuse_certificate(r, &why);
        return;
    }
    rpc_log_refusal(r);
    if (r->caller.has_token)
        rpc_fail(r, GRPC_UNAUTHENTICATED, "invalid auth token");
    else
        rpc_fail(r, GRPC_INVALID, "user name is empty");
}

bool rpc_may(struct rpc *r, enum right right, struct view key, struct view range_end)
{
    if (has_right(&r->caller.user, right, key, range_end))
        return true;
    if (users_may(&r->caller.user, RIGHT_STATUS, NO_KEY)) /* every known user has this right */
        rpc_deny(r);
    else
        refuse_stranger(r);
    return false;
}

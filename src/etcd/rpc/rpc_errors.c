#include "etcd/rpc/rpc_errors.h"

#include "etcd/rpc/forward.h"
#include "etcd/rpc/rpc_fail.h"

/* Clients compare the whole text. They repeat reads after GRPC_UNAVAILABLE, but no writes. A code
 * without a row is GRPC_INTERNAL, with the text of the service. */
static const struct {
    enum grpc_status status;
    const char *text;
} errors[SERVICE_FAILED + 1] = {
    [SERVICE_NO_LEADER] = {GRPC_UNAVAILABLE, "no leader"},
    [SERVICE_NO_QUORUM] = {GRPC_UNAVAILABLE, "no leader"},
    [SERVICE_LOST] = {GRPC_UNAVAILABLE, "leader changed"},
    [SERVICE_UNKNOWN] = {GRPC_UNAVAILABLE, "request timed out"},
    [SERVICE_TOO_LONG] = {GRPC_UNAVAILABLE, "request timed out"},
    [SERVICE_COMPACTED] = {GRPC_OUT_OF_RANGE, ETCD_COMPACTED},
    [SERVICE_BUSY] = {GRPC_EXHAUSTED, "too many requests"},
    [SERVICE_NO_SPACE] = {GRPC_EXHAUSTED, "mvcc: database space exceeded"},
    [SERVICE_STOPPING] = {GRPC_UNAVAILABLE, "server stopped"},
    /* Not etcd's "corrupt cluster": the client for Go takes that text for DataLoss, whatever the
     * status is, and asks no other member. */
    [SERVICE_QUARANTINED] = {GRPC_UNAVAILABLE, "the store of this member is quarantined: try another member"},
    /* No other member would answer, so this has the status of etcd's "corrupt cluster". */
    [SERVICE_STORES_DIFFER] = {GRPC_DATA_LOSS, "corrupt cluster: the members' stores differ, and no majority agrees; "
                                               "see raftd-recovery(7), DATA CORRUPTION, or use a serializable read"},
    [SERVICE_FENCED] = {GRPC_UNAVAILABLE,
                        "this server started without data in place of another cluster's member: see raftctl status"},
    [SERVICE_RESTORED_APART] = {GRPC_UNAVAILABLE,
                                "this member was restored while another cluster is running: see raftctl status"},
};

bool rpc_check_result(struct rpc *r)
{
    const enum service_code code = r->result->code;
    const bool came_from_member = r->caller.member != 0;
    struct why why;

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
    else if (code == SERVICE_PREFIX_FULL)
        rpc_fail(r, GRPC_EXHAUSTED, r->result->text);
    else if (code == SERVICE_QUARANTINED && service_needs_salvage(r->api->node, &why))
        rpc_fail(r, GRPC_UNAVAILABLE, why.text);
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
    r->execution.writes = true;
    r->result->code = SERVICE_NOT_LEADER;
    return rpc_check_result(r);
}

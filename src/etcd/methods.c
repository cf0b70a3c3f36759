#include "etcd/methods.h"

#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/text.h"
#include "etcd/admin/auth.h"
#include "etcd/admin/cluster.h"
#include "etcd/admin/health.h"
#include "etcd/admin/maintenance.h"
#include "etcd/kv/kv.h"
#include "etcd/lease/lease.h"
#include "etcd/lock/election.h"
#include "etcd/lock/lock.h"
#include "etcd/message/messages.h"
#include "etcd/watch/watch.h"

#define METHOD_COUNT    (sizeof methods / sizeof methods[0])
#define PATH_SHOWN_SIZE 100 /* of a client's path in an error, with the NUL */
#define ADD_ADVICE      "start the new server with -join, or invite it with raftctl members add"
#define UPDATE_ADVICE   "restart the member with its new -host or port: see MOVING MEMBERS in raftd-operations(7)"

/* A method without a `shape` has one request and one response. */
static const struct rpc_method methods[] = {
    {.grpc_path = "/etcdserverpb.KV/Range",
     .gateway_path = "kv/range",
     .request = etcd_range_request,
     .response = etcd_range_response,
     .handle = kv_handle_range,
     .kind = CALL_KIND_READ},
    {.grpc_path = "/etcdserverpb.KV/Put",
     .gateway_path = "kv/put",
     .request = etcd_put_request,
     .response = etcd_put_response,
     .handle = kv_handle_put,
     .kind = CALL_KIND_WRITE},
    {.grpc_path = "/etcdserverpb.KV/DeleteRange",
     .gateway_path = "kv/deleterange",
     .request = etcd_delete_request,
     .response = etcd_delete_response,
     .handle = kv_handle_delete_range,
     .kind = CALL_KIND_WRITE},
    {.grpc_path = "/etcdserverpb.KV/Txn",
     .gateway_path = "kv/txn",
     .request = etcd_txn_request,
     .response = etcd_txn_response,
     .handle = kv_handle_txn,
     .kind = CALL_KIND_WRITE},
    {.grpc_path = "/etcdserverpb.KV/Compact",
     .gateway_path = "kv/compaction",
     .request = etcd_revision_request,
     .response = etcd_empty,
     .handle = kv_handle_compact,
     .kind = CALL_KIND_WRITE},

    {.grpc_path = "/etcdserverpb.Watch/Watch",
     .gateway_path = "watch",
     .request = etcd_watch_request,
     .response = etcd_watch_response,
     .handle = watch_handle_request,
     .shape = RPC_BOTH_WAYS,
     .is_local = true,
     .may_wait_for_ever = true},

    {.grpc_path = "/etcdserverpb.Lease/LeaseGrant",
     .gateway_path = "lease/grant",
     .request = etcd_grant_request,
     .response = etcd_lease_response,
     .handle = lease_handle_grant,
     .kind = CALL_KIND_WRITE},
    {.grpc_path = "/etcdserverpb.Lease/LeaseRevoke",
     .gateway_path = "lease/revoke",
     .request = etcd_lease_request,
     .response = etcd_empty,
     .handle = lease_handle_revoke,
     .kind = CALL_KIND_WRITE},
    {.grpc_path = "/etcdserverpb.Lease/LeaseKeepAlive",
     .gateway_path = "lease/keepalive",
     .request = etcd_lease_request,
     .response = etcd_lease_response,
     .handle = lease_handle_keep_alive,
     .shape = RPC_BOTH_WAYS,
     .is_pipelined = true},
    {.grpc_path = "/etcdserverpb.Lease/LeaseTimeToLive",
     .gateway_path = "lease/timetolive",
     .request = etcd_lease_request,
     .response = etcd_lease_response,
     .handle = lease_handle_time_to_live},
    {.grpc_path = "/etcdserverpb.Lease/LeaseLeases",
     .gateway_path = "lease/leases",
     .request = etcd_empty,
     .response = etcd_leases_response,
     .handle = lease_handle_leases},

    {.grpc_path = "/v3lockpb.Lock/Lock",
     .gateway_path = "lock/lock",
     .request = etcd_lock_request,
     .response = etcd_lock_response,
     .handle = lock_handle_lock,
     .is_local = true,
     .may_wait_for_ever = true},
    {.grpc_path = "/v3lockpb.Lock/Unlock",
     .gateway_path = "lock/unlock",
     .request = etcd_unlock_request,
     .response = etcd_empty,
     .handle = lock_handle_unlock,
     .kind = CALL_KIND_WRITE,
     .is_local = true},

    {.grpc_path = "/v3electionpb.Election/Campaign",
     .gateway_path = "election/campaign",
     .request = etcd_campaign_request,
     .response = etcd_campaign_response,
     .handle = election_handle_campaign,
     .is_local = true,
     .may_wait_for_ever = true},
    {.grpc_path = "/v3electionpb.Election/Proclaim",
     .gateway_path = "election/proclaim",
     .request = etcd_proclaim_request,
     .response = etcd_empty,
     .handle = election_handle_proclaim,
     .kind = CALL_KIND_WRITE,
     .is_local = true},
    {.grpc_path = "/v3electionpb.Election/Resign",
     .gateway_path = "election/resign",
     .request = etcd_proclaim_request,
     .response = etcd_empty,
     .handle = election_handle_resign,
     .kind = CALL_KIND_WRITE,
     .is_local = true},
    {.grpc_path = "/v3electionpb.Election/Leader",
     .gateway_path = "election/leader",
     .request = etcd_leader_request,
     .response = etcd_leader_response,
     .handle = election_handle_leader,
     .kind = CALL_KIND_READ,
     .is_local = true},
    {.grpc_path = "/v3electionpb.Election/Observe",
     .gateway_path = "election/observe",
     .request = etcd_leader_request,
     .response = etcd_leader_response,
     .handle = election_handle_observe,
     .shape = RPC_SERVER_STREAM,
     .is_local = true,
     .may_wait_for_ever = true},

    /* Patroni lists the members before it authenticates. */
    {.grpc_path = "/etcdserverpb.Cluster/MemberList",
     .gateway_path = "cluster/member/list",
     .request = etcd_members_request,
     .response = etcd_members_response,
     .handle = cluster_handle_member_list,
     .needs_no_token = true},
    {.grpc_path = "/etcdserverpb.Cluster/MemberRemove",
     .gateway_path = "cluster/member/remove",
     .request = etcd_member_request,
     .response = etcd_members_response,
     .handle = cluster_handle_member_remove,
     .is_local = true},
    {.grpc_path = "/etcdserverpb.Cluster/MemberPromote",
     .gateway_path = "cluster/member/promote",
     .request = etcd_member_request,
     .response = etcd_members_response,
     .handle = cluster_handle_member_promote},

    {.grpc_path = "/etcdserverpb.Maintenance/Status",
     .gateway_path = "maintenance/status",
     .request = etcd_empty,
     .response = etcd_status_response,
     .handle = maintenance_handle_status},
    {.grpc_path = "/etcdserverpb.Maintenance/Alarm",
     .gateway_path = "maintenance/alarm",
     .request = etcd_alarm_request,
     .response = etcd_alarm_response,
     .handle = maintenance_handle_alarm},
    {.grpc_path = "/etcdserverpb.Maintenance/Defragment",
     .gateway_path = "maintenance/defragment",
     .request = etcd_empty,
     .response = etcd_empty,
     .handle = maintenance_handle_defragment},
    {.grpc_path = "/etcdserverpb.Maintenance/MoveLeader",
     .gateway_path = "maintenance/transfer-leadership",
     .request = etcd_move_leader_request,
     .response = etcd_empty,
     .handle = cluster_handle_move_leader,
     .is_local = true},
    {.grpc_path = "/etcdserverpb.Maintenance/Hash",
     .gateway_path = "maintenance/hash",
     .request = etcd_revision_request,
     .response = etcd_hash_response,
     .handle = maintenance_handle_hash},
    {.grpc_path = "/etcdserverpb.Maintenance/HashKV",
     .gateway_path = "maintenance/hashkv",
     .request = etcd_revision_request,
     .response = etcd_hash_kv_response,
     .handle = maintenance_handle_hash_kv},
    {.grpc_path = "/etcdserverpb.Maintenance/Snapshot",
     .gateway_path = "maintenance/snapshot",
     .request = etcd_empty,
     .response = etcd_snapshot_response,
     .handle = maintenance_handle_snapshot,
     .shape = RPC_SERVER_STREAM,
     .is_local = true},

    {.grpc_path = "/etcdserverpb.Auth/Authenticate",
     .gateway_path = "auth/authenticate",
     .request = etcd_authenticate_request,
     .response = etcd_authenticate_response,
     .handle = auth_handle_authenticate,
     .needs_no_token = true},

    {.grpc_path = "/grpc.health.v1.Health/Check",
     .gateway_path = "health",
     .request = etcd_empty,
     .response = etcd_health_response,
     .handle = health_handle_check,
     .needs_no_token = true},
};

const struct rpc_method *method_of_grpc_path(struct view path)
{
    for (size_t i = 0; i < METHOD_COUNT; i++)
        if (view_equal(path, view_of_text(methods[i].grpc_path)))
            return &methods[i];
    return NULL;
}

/* etcd 3.2 had the methods for leases below kv/, and some clients still ask there. */
static struct view without_old_prefix(struct view path)
{
    if (view_starts_with(path, view_of_text("kv/lease/")))
        text_skip(&path, "kv/");
    return path;
}

const struct rpc_method *method_of_gateway_path(struct view path)
{
    path = without_old_prefix(path);
    for (size_t i = 0; i < METHOD_COUNT; i++)
        if (view_equal(path, view_of_text(methods[i].gateway_path)))
            return &methods[i];
    return NULL;
}

size_t method_count(void)
{
    return METHOD_COUNT;
}

size_t method_number(const struct rpc_method *method)
{
    return (size_t)(method - methods);
}

const struct rpc_method *method_of_number(size_t number)
{
    CHECK(number < METHOD_COUNT);
    return &methods[number];
}

/* The first row whose word is in the path counts. Case is ignored, so that a word finds the path of
 * gRPC as well as that of the gateway. */
static const char *advice_for(const char *path)
{
    static const struct {
        const char *word, *advice;
    } rows[] = {
        {"memberadd", ADD_ADVICE},
        {"member/add", ADD_ADVICE},
        {"memberupdate", UPDATE_ADVICE},
        {"member/update", UPDATE_ADVICE},
        {"member", "change members with raftctl members"},
        {"auth/", "users and their rights are in the file of -users"},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        if (strcasestr(path, rows[i].word) != NULL)
            return rows[i].advice;
    return "raftd-etcd(7) lists what it serves";
}

void method_explain_missing(struct view path, char *text, size_t size)
{
    char shown[PATH_SHOWN_SIZE] = "";

    path = without_old_prefix(path);
    if (path.size > 0)
        snprintf(shown, sizeof shown, "%.*s", (int)path.size, (const char *)path.data);
    snprintf(text, size, "raftd does not implement %s: %s", shown, advice_for(shown));
}

/* The methods of etcd's API that raftd serves, and raftd's way for the others. */
#include <string.h>

#include "etcd/rpc.h"

#define PB "/etcdserverpb."

static const struct rpc_method methods[] = {
    {PB "KV/Range", "kv/range", etcd_range_request, etcd_range_response, handle_kv, RPC_UNARY},
    {PB "KV/Put", "kv/put", etcd_put_request, etcd_put_response, handle_kv, RPC_UNARY},
    {PB "KV/DeleteRange", "kv/deleterange", etcd_delete_request, etcd_delete_response, handle_kv, RPC_UNARY},
    {PB "KV/Txn", "kv/txn", etcd_txn_request, etcd_txn_response, handle_kv, RPC_UNARY},
    {PB "KV/Compact", "kv/compaction", etcd_revision_request, etcd_empty, handle_compact, RPC_UNARY},
    {PB "Watch/Watch", "watch", etcd_watch_request, etcd_watch_response, handle_watch, RPC_BOTH_WAYS},
    {PB "Lease/LeaseGrant", "lease/grant", etcd_grant_request, etcd_lease_response, handle_grant, RPC_UNARY},
    {PB "Lease/LeaseRevoke", "lease/revoke", etcd_lease_request, etcd_empty, handle_revoke, RPC_UNARY},
    {PB "Lease/LeaseKeepAlive", "lease/keepalive", etcd_lease_request, etcd_lease_response, handle_keep_alive,
     RPC_BOTH_WAYS},
    {PB "Lease/LeaseTimeToLive", "lease/timetolive", etcd_lease_request, etcd_lease_response, handle_time_to_live,
     RPC_UNARY},
    {PB "Lease/LeaseLeases", "lease/leases", etcd_empty, etcd_leases_response, handle_leases, RPC_UNARY},
    {PB "Cluster/MemberList", "cluster/member/list", etcd_members_request, etcd_members_response, handle_members,
     RPC_OPEN}, /* Patroni asks before it authenticates */
    {PB "Maintenance/Status", "maintenance/status", etcd_empty, etcd_status_response, handle_status, RPC_UNARY},
    {PB "Maintenance/Alarm", "maintenance/alarm", etcd_alarm_request, etcd_alarm_response, handle_alarm, RPC_UNARY},
    {PB "Maintenance/Hash", "maintenance/hash", etcd_revision_request, etcd_hash_response, handle_hash, RPC_UNARY},
    {PB "Maintenance/HashKV", "maintenance/hashkv", etcd_revision_request, etcd_hash_response, handle_hash, RPC_UNARY},
    {PB "Maintenance/Snapshot", "maintenance/snapshot", etcd_empty, etcd_snapshot_response, handle_snapshot,
     RPC_ANSWERS},
    {PB "Auth/Authenticate", "auth/authenticate", etcd_authenticate_request, etcd_authenticate_response,
     handle_authenticate, RPC_OPEN},
    {"/grpc.health.v1.Health/Check", "health", etcd_empty, etcd_health_response, handle_health, RPC_OPEN},
};

/* By a part of the path, in any case; the last one is in each. */
static const char *const ways[][2] = {
    {"member", "change members with raftctl members"},
    {"auth/", "users and their rights are in the file of -users"},
    {"lock/", "lock with a transaction and a lease, as etcdctl lock does, or with raftctl lock"},
    {"election/", "elect with a transaction and a lease, as etcdctl elect does"},
    {"leader", "move the leadership with raftctl members lead"},
    {"defragment", "its store returns free space by itself"},
    {"", "raftd-etcd(7) lists what it serves"},
};

void rpc_route(struct rpc *r, struct view path)
{
    char name[100], text[sizeof r->error];
    size_t way = 0;

    if (view_starts_with(path, view_of_text("kv/lease/"))) /* the paths of etcd 3.2 */
        text_skip(&path, "kv/");
    for (size_t i = 0; i < sizeof methods / sizeof methods[0] && r->method == NULL; i++)
        if (view_equal(path, view_of_text(r->json ? methods[i].gateway : methods[i].grpc)))
            r->method = &methods[i];
    if (r->method != NULL)
        return;
    snprintf(name, sizeof name, "%.*s", (int)path.size, path.size > 0 ? (const char *)path.data : "");
    while (strcasestr(name, ways[way][0]) == NULL)
        way++;
    snprintf(text, sizeof text, "raftd does not implement %s: %s", name, ways[way][1]);
    rpc_fail(r, GRPC_UNIMPLEMENTED, text);
}

/* The service Lease. A lease is a record with a time to live (wire/record.h), whose value names the
 * user who may revoke it. */
#include <sys/param.h>

#include "etcd/rpc.h"
#include "wire/txn_output.h"

#define TTL_MIN_S 2 /* as in etcd */

static void after_grant(struct rpc *r)
{
    if (rpc_succeeded(r) && (r->result->code == SERVICE_OK || rpc_fail(r, GRPC_PRECONDITION, "lease already exists")))
        rpc_answer(r, &(struct etcd_lease_response){.ID = r->q.grant.ID, .TTL = r->q.grant.TTL});
}

void handle_grant(struct rpc *r)
{
    struct etcd_grant_request *q = &r->q.grant;
    struct txn_step put = {.kind = TXN_PUT, .value = view_of_text(r->user.name)};
    uint8_t buffer[RECORD_KEY_MAX];

    if (q->TTL > (int64_t)(RECORD_TTL_MAX_MS / 1000)) {
        rpc_fail(r, GRPC_OUT_OF_RANGE, "too large lease TTL");
        return;
    }
    q->TTL = (uint64_t)q->ID == RECORD_LEASE_REVISION ? TTL_MIN_S : MAX(q->TTL, TTL_MIN_S);
    if (q->ID == 0) /* positive, and above all revisions */
        q->ID = (int64_t)(++r->loop->rpcs->last_id % ENTRY_POSITION_LIMIT + ENTRY_POSITION_LIMIT);
    put.key = record_lease_key((uint64_t)q->ID, buffer);
    put.ttl_ms = 1000 * (uint64_t)q->TTL;
    txn_append(&r->steps, &(struct txn_step){.kind = TXN_COMPARE, .key = put.key, .skip = 1});
    txn_append(&r->steps, &put);
    rpc_write(r, &(struct service_write){.op = SERVICE_TXN, .steps = bytes_view(&r->steps)}, after_grant);
}

void lease_raise_revision(const struct rpc *cause)
{
    struct rpc *r = rpc_new(cause->loop, NULL);
    struct bytes request = {.limit = SMALL_MAX};

    r->user = cause->user;
    r->has_token = cause->has_token;
    pb_encode(&request, etcd_grant_request, &(struct etcd_grant_request){.ID = (int64_t)RECORD_LEASE_REVISION});
    rpc_route(r, view_of_text("/etcdserverpb.Lease/LeaseGrant"));
    rpc_submit(r, bytes_view(&request));
    bytes_clear(&request);
}

static void after_revoke(struct rpc *r)
{
    const struct command_failures *failed = &r->result->applied.failed;

    if (rpc_succeeded(r) &&
        (!command_failures_has(failed, 0) || rpc_fail(r, GRPC_NOT_FOUND, "requested lease not found")) &&
        (!command_failures_any(failed) || rpc_fail(r, GRPC_DENIED, "permission denied")))
        rpc_answer(r, NULL);
}

void handle_revoke(struct rpc *r)
{
    uint8_t buffer[RECORD_KEY_MAX];
    struct view key = record_lease_key((uint64_t)r->q.lease.ID, buffer), user = view_of_text(r->user.name);

    if (r->q.lease.ID == 0) {
        rpc_fail(r, GRPC_NOT_FOUND, "requested lease not found");
        return;
    }
    txn_append(&r->steps, &(struct txn_step){.kind = TXN_COMPARE, .relation = TXN_GREATER, .key = key, .skip = 2});
    if (!users_may(&r->user, RIGHT_WRITE, NO_KEY))
        txn_append(&r->steps,
                   &(struct txn_step){.kind = TXN_COMPARE, .target = TXN_VALUE, .key = key, .value = user, .skip = 1});
    txn_append(&r->steps, &(struct txn_step){.kind = TXN_DELETE, .key = key});
    rpc_write(r, &(struct service_write){.op = SERVICE_TXN, .steps = bytes_view(&r->steps)}, after_revoke);
}

static int64_t granted_s(const struct rpc *r)
{
    return r->result->code == SERVICE_OK ? (int64_t)r->result->found.ttl_ms / 1000 : 0;
}

static void after_keep_alive(struct rpc *r)
{
    if (rpc_succeeded(r))
        rpc_answer(r, &(struct etcd_lease_response){.ID = r->q.lease.ID, .TTL = granted_s(r)});
}

void handle_keep_alive(struct rpc *r)
{
    uint8_t buffer[RECORD_KEY_MAX];
    struct view key = record_lease_key((uint64_t)r->q.lease.ID, buffer);

    rpc_write(r, &(struct service_write){.op = SERVICE_RENEW, .key = key}, after_keep_alive);
}

/* The records from that key on; empty if the call has failed. */
static struct view read_from(struct rpc *r, struct view key, uint64_t lease)
{
    txn_append(&r->steps,
               &(struct txn_step){.kind = TXN_READ, .key = key, .end = view_of("", 1), .limit = TXN_NO_LIMIT});
    return rpc_read(r, lease) ? bytes_view(&r->report) : NO_KEY;
}

static void list_keys(struct rpc *r)
{
    struct txn_item next;

    for (struct view rest = read_from(r, NO_KEY, (uint64_t)r->q.lease.ID);
         txn_output_take(&rest, &next) && rest.size > 0;)
        if (users_may(&r->user, RIGHT_READ, next.record.key) || rpc_fail(r, GRPC_DENIED, "permission denied"))
            pb_encode(&r->answer, etcd_lease_response, &(struct etcd_lease_response){.keys = next.record.key});
}

static void after_time_to_live(struct rpc *r)
{
    struct etcd_lease_response a = {.ID = r->q.lease.ID, .grantedTTL = granted_s(r)};
    uint64_t ms = 0;

    if (a.grantedTTL != 0)
        r->result->code = service_time_left(r->loop->http->node, &r->result->found, &ms);
    if (!rpc_succeeded(r))
        return;
    a.TTL = a.grantedTTL != 0 ? (int64_t)ms / 1000 : -1;
    rpc_answer(r, &a);
    if (a.grantedTTL != 0 && r->q.lease.keys)
        rpc_offload(r, list_keys);
}

void handle_time_to_live(struct rpc *r)
{
    uint8_t buffer[RECORD_KEY_MAX];

    rpc_get(r, record_lease_key((uint64_t)r->q.lease.ID, buffer), SERVICE_LINEARIZABLE, after_time_to_live);
}

static void list_leases(struct rpc *r)
{
    uint8_t buffer[RECORD_KEY_MAX];
    struct txn_item next;

    for (struct view rest = read_from(r, record_lease_key(0, buffer), 0); txn_output_take(&rest, &next);)
        if (!record_raises_revision(next.record.key))
            pb_nest(&r->answer, pb_field(etcd_leases_response, "leases"),
                    &(struct etcd_lease_request){.ID = (int64_t)record_lease_id(next.record.key)});
    rpc_answer(r, NULL);
}

static void after_barrier(struct rpc *r)
{
    if (rpc_succeeded(r))
        rpc_offload(r, list_leases);
}

void handle_leases(struct rpc *r)
{
    rpc_get(r, NO_KEY, SERVICE_LINEARIZABLE, after_barrier);
}

#include "etcd/rpc/rpc_waits.h"

#include "api_common/calls.h"
#include "base/check.h"
#include "etcd/rpc/rpc_private.h"
#include "server/service/service_auth.h"

/* ---- the call ---- */

static void abandon_call(struct rpc *r)
{
    call_abandon(r->execution.call);
}

static const struct rpc_wait for_call = {.cancel = abandon_call};

/* The client of a forwarded request is to see the member that it has asked. */
static void fill_header(struct rpc *r)
{
    const struct service_stamp *stamp = &r->result->stamp;

    r->header = (struct etcd_header){
        .cluster_id = (int64_t)stamp->cluster,
        .member_id = (int64_t)(r->caller.member != 0 ? r->caller.member : stamp->id),
        .revision = (int64_t)r->result->store_revision,
        .raft_term = (int64_t)stamp->term,
    };
}

/* Whether the permissions have to be checked again, since the call has brought a change of
 * users. */
static bool has_outdated_permissions(const struct rpc *r)
{
    const enum service_code code = r->result->code;

    if (r->execution.has_current_users)
        return false;
    if (r->execution.users_version == users_version(r->api->users) &&
        !users_has_expired(r->api->users, &r->caller.user))
        return false;
    if (r->execution.call_is_read)
        return code == SERVICE_OK || code == SERVICE_NOT_FOUND;
    return code == SERVICE_LOST || code == SERVICE_NO_QUORUM; /* the latter of a renewal */
}

static void on_call_ended(void *rpc)
{
    struct rpc *r = rpc;
    rpc_callback *next = r->execution.next;

    rpc_end_wait(r, &for_call);
    r->read_index = r->result->stamp.index;
    fill_header(r);
    r->execution.next = NULL;
    if (r->result->code == SERVICE_LOST && !r->execution.call_is_read)
        r->execution.writes = false; /* it has not been applied */
    if (has_outdated_permissions(r) && rpc_can_handle_again(r)) {
        r->execution.has_current_users = r->execution.call_is_linearizable;
        next = rpc_handle_again;
    }
    next(r);
    rpc_advance(r);
}

static struct service_call *call_of(struct rpc *r)
{
    if (r->execution.call == NULL)
        r->execution.call = call_new(&r->api->calls, on_call_ended, r, &r->fetched, &r->stats.stopwatch);
    return r->execution.call->service;
}

static void await_call(struct rpc *r, rpc_callback *next)
{
    rpc_begin_wait(r, &for_call);
    r->execution.next = next;
    service_call_limit(call_of(r), rpc_forwarded_time_left(r));
    call_begin(r->execution.call);
}

static void await_read(struct rpc *r, enum service_consistency consistency, rpc_callback *next)
{
    r->execution.call_is_read = true;
    r->execution.call_is_linearizable = service_is_linearizable(consistency);
    await_call(r, next);
}

/* ---- for handlers ---- */

void rpc_get(struct rpc *r, struct view key, enum service_consistency consistency, rpc_callback *next)
{
    calls_record_read(&r->api->calls);
    service_call_get(call_of(r), key, consistency);
    await_read(r, consistency, next);
}

void rpc_get_lease(struct rpc *r, uint64_t id, enum service_consistency consistency, rpc_callback *next)
{
    calls_record_read(&r->api->calls);
    service_call_get_lease(call_of(r), id, consistency);
    await_read(r, consistency, next);
}

void rpc_barrier(struct rpc *r, enum service_consistency consistency, rpc_callback *next)
{
    service_call_barrier(call_of(r), consistency);
    await_read(r, consistency, next);
}

void rpc_barrier_within(struct rpc *r, unsigned ms, rpc_callback *next)
{
    service_call_barrier(call_of(r), SERVICE_CAUGHT_UP);
    service_call_limit(call_of(r), ms);
    await_read(r, SERVICE_CAUGHT_UP, next);
}

void rpc_write(struct rpc *r, const struct service_write *w, rpc_callback *next)
{
    struct service_write write = *w;

    write.origin = (struct origin){.user = view_of_text(r->caller.user.name), .client = view_of_text(r->caller.ip)};
    r->execution.writes = w->op != SERVICE_RENEW; /* a renewal may be repeated without harm */
    r->execution.call_is_read = false;
    r->execution.call_is_linearizable = false;
    service_auth_vouch_for_call(call_of(r), r->execution.users_version);
    service_call_write(r->api->node, call_of(r), &write);
    await_call(r, next);
}

void rpc_write_txn(struct rpc *r, rpc_callback *next)
{
    rpc_write(r, &(struct service_write){.op = SERVICE_TXN, .steps = bytes_view(&r->txn_steps)}, next);
}

/* The handler has its hooks for the ticks and the end. */
static const struct rpc_wait for_handler = {};

void rpc_suspend(struct rpc *r)
{
    CHECK(r->hooks != NULL);
    rpc_begin_wait(r, &for_handler);
    stopwatch_switch_from_last(&r->stats.stopwatch, TIME_QUEUE);
}

void rpc_resume(struct rpc *r)
{
    rpc_end_wait(r, &for_handler);
    rpc_advance(r);
}

bool rpc_reads_are_cold(const struct rpc *r)
{
    return calls_store_is_cold(&r->api->calls);
}

/* The beginning of an rpc: its transport says what the head of the request has, and request_begin
 * (api_common/request_begin.h) admits it. */
#include <string.h>
#include <sys/param.h>

#include "api_common/request_begin.h"
#include "base/check.h"
#include "etcd/rpc/method_table.h"
#include "etcd/rpc/rpc_fail.h"
#include "etcd/rpc/rpc_memory.h"
#include "etcd/rpc/rpc_passwords.h"
#include "etcd/rpc/rpc_permissions.h"
#include "etcd/rpc/rpc_private.h"
#include "etcd/rpc/rpc_stats.h"
#include "etcd/rpc/transport.h"

static void refuse_unknown_method(struct rpc *r, struct view path)
{
    char text[RPC_ERROR_SIZE];

    bytes_append(&r->stats.unknown_path, path.data, MIN(path.size, RPC_ERROR_SIZE));
    method_explain_missing(path, text, sizeof text);
    rpc_fail(r, GRPC_UNIMPLEMENTED, text);
}

void rpc_set_method(struct rpc *r, const struct rpc_method *method, struct view path)
{
    CHECK(r->method == NULL);
    if (method == NULL) {
        refuse_unknown_method(r, path);
        return;
    }
    r->method = method;
    r->input.frames.limit += method->request_max;
    if (rpc_has_client(r))
        rpc_stats_record_start(r);
}

void rpc_set_client(struct rpc *r, const char *address, const char *ip)
{
    const size_t size = strlen(ip) + 1;

    CHECK(size <= sizeof r->caller.ip);
    memcpy(r->caller.ip, ip, size);
    r->caller.address = address;
}

/* The clients of a leader that has died come here during the election, and "no leader" would end
 * their watches for good. So a new stream has the time that an open one has. */
static bool needs_leader_at_once(const struct rpc *r)
{
    if (!r->caller.needs_leader)
        return false;
    if (r->method == NULL)
        return false;
    if (rpc_takes_many_requests(r) || r->method->precedes_streams)
        return rpc_is_cut_off(r);
    return true;
}

static void admit(struct rpc *r)
{
    r->execution.is_admitted = rpc_may_keep_input(r);
}

/* The applier may have added the user, or disabled authentication, since request_begin. */
static void admit_or_refuse(struct rpc *r)
{
    if (users_record_use(r->api->users, &r->caller.user) || rpc_admits_unauthenticated(r))
        admit(r);
    else
        rpc_refuse_unauthenticated(r);
}

static rpc_callback begin_again;

static void take_verdict(struct rpc *r, const struct new_request *request, enum admission admission)
{
    switch (admission) {
    case ADMITTED:
        admit(r);
        break;
    case REFUSED_OVERDUE:
        rpc_fail_as_overdue(r);
        break;
    case REFUSED_STOPPING:
        rpc_fail(r, GRPC_UNAVAILABLE, r->method->precedes_streams ? "server stopped; log in again" : "server stopped");
        break;
    case REFUSED_NO_LEADER:
        rpc_fail(r, GRPC_UNAVAILABLE, "no leader");
        break;
    case REFUSED_NO_ADMIN: /* not requested by `begin`: handlers check this permission */
        rpc_refuse(r);
        break;
    case REFUSED_UNAUTHENTICATED:
        if (!rpc_inquire(r, request, begin_again))
            admit_or_refuse(r);
        break;
    case REFUSED_UNKNOWN_USERS:
        if (!rpc_inquire(r, request, begin_again))
            rpc_refuse_for_now(r);
        break;
    }
}

/* `request` has the sender. An rpc that has failed already keeps its error, but gets its user. */
static void begin(struct rpc *r, struct new_request request)
{
    enum admission admission;

    CHECK(!r->execution.is_admitted);
    request.access = r->method != NULL && r->method->needs_no_token ? FOR_ANYBODY : FOR_USER;
    request.deadline_us = r->caller.deadline_us;
    request.needs_leader = needs_leader_at_once(r);
    /* etcd renews a lease for any client, so some clients do not log in again when a renewal is
     * rejected. Patroni would demote its primary whenever its login expires. */
    request.accepts_expired_login = r->method != NULL && r->method->is_renewal;
    admission = request_begin(r->api, &request, &r->caller.user);
    if (r->caller.transport->set_user != NULL)
        r->caller.transport->set_user(r, users_proven_name(&r->caller.user));
    if (r->status == GRPC_OK)
        take_verdict(r, &request, admission);
}

static void begin_again(struct rpc *r)
{
    bytes_reset(&r->fetched);
    begin(r, (struct new_request){.on_behalf_of = &r->caller.user});
}

void rpc_begin(struct rpc *r, struct new_request client)
{
    CHECK(rpc_has_client(r));
    client.ip = r->caller.ip;
    begin(r, client);
}

void rpc_submit(struct rpc *r, const struct user *user, struct view request)
{
    CHECK(!rpc_has_client(r));
    rpc_add_request(r, request);
    r->input.has_ended = true;
    begin(r, (struct new_request){.on_behalf_of = user});
    rpc_advance(r);
}

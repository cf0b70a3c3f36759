/* A client of etcd trades a name and a password for a token, and sends that with each call. In
 * raftd the password is the user's token already, so the client gets it back. Every member knows
 * it, and none has to keep a session. */
#include "etcd/admin/auth.h"

#include "api_common/users.h"
#include "etcd/rpc/rpc_fail.h"
#include "etcd/rpc/rpc_output.h"
#include "etcd/rpc/rpc_rights.h"
#include "etcd/rpc/rpc_waits.h"

static void answer_token(struct rpc *r)
{
    rpc_answer(r, &(struct etcd_authenticate_response){.token = r->request.login.password});
}

/* Sets r->caller.user to the owner of the password, whom the log line of a refusal names. */
static bool log_in(struct rpc *r, const struct etcd_authenticate_request *q)
{
    if (q->password.size == 0)
        return false;
    if (!users_find(q->password, &r->caller.user))
        return false;
    return view_equal(q->name, view_of_text(r->caller.user.name));
}

void auth_handle_authenticate(struct rpc *r)
{
    if (!users_in_use()) {
        rpc_fail(r, GRPC_PRECONDITION, "authentication is not enabled");
        return;
    }
    if (!log_in(r, &r->request.login)) {
        rpc_log_refusal(r);
        rpc_fail(r, GRPC_INVALID, "authentication failed, invalid user ID or password");
        return;
    }
    /* The barrier only fills in the header of the response, so its failure does not matter. */
    rpc_barrier(r, SERVICE_STALE, answer_token);
}

/* A client of etcd trades a name and a password for a token, and sends that with each call. Every
 * member knows each token, and none keeps a session (auth/users.h). */
#include "etcd/admin/auth.h"

#include "auth/limits.h"
#include "auth/users.h"
#include "base/advice.h"
#include "etcd/admin/auth_write.h"
#include "etcd/rpc/rpc_errors.h"
#include "etcd/rpc/rpc_fail.h"
#include "etcd/rpc/rpc_output.h"
#include "etcd/rpc/rpc_passwords.h"
#include "etcd/rpc/rpc_permissions.h"
#include "etcd/rpc/rpc_waits.h"
#include "server/service/service_auth.h"

/* ---- Authenticate ---- */

static void fail_login(struct rpc *r)
{
    rpc_note_failed_login(r, r->request.login.name);
    rpc_fail(r, GRPC_INVALID, "authentication failed, invalid user ID or password");
}

static bool may_refuse_login(const struct rpc *r)
{
    if (users_auth_enabled(r->api->users))
        return request_may_reject_credentials(r->api);
    return service_auth_is_known(r->api->node);
}

static struct token_ttl lifetime_of_login(const struct api_options *o)
{
    if (o->etcd.token_ttl.ms != 0)
        return o->etcd.token_ttl;
    return (struct token_ttl){.ms = LOGIN_LIFETIME_MS, .is_fixed = true};
}

/* A client that has sent a token as its password gets the same token back. */
static void respond_with_token(struct rpc *r)
{
    const struct token_ttl ttl = lifetime_of_login(&r->api->options);
    struct view token = bytes_view(&r->fetched);
    char timed[TIMED_TOKEN_SIZE];

    if (users_issue_timed_token(r->api->users, token, ttl, timed))
        token = view_of_text(timed);
    rpc_respond(r, &(struct etcd_authenticate_response){.token = token});
}

/* Clients go on without a token after "not enabled", and give up after "failed". */
static void after_login(struct rpc *r)
{
    struct user by_token;

    if (r->fetched.size == 0 && !users_find(r->api->users, r->request.login.password, &by_token) &&
        users_has_expired(r->api->users, &by_token)) {
        rpc_refuse_expired(r, &by_token);
        return;
    }
    if (r->fetched.size == 0 && !may_refuse_login(r)) {
        rpc_refuse_for_now(r);
        return;
    }
    if (!users_auth_enabled(r->api->users)) {
        rpc_fail(r, GRPC_PRECONDITION, "authentication is not enabled");
        return;
    }
    if (r->fetched.size == 0) {
        fail_login(r);
        return;
    }
    respond_with_token(r);
}

/* A login may wait for long, and must not hold a part of the memory budget meanwhile. */
static void log_in(struct rpc *r)
{
    if (r->request_bytes.size > LOGIN_REQUEST_MAX_BYTES)
        fail_login(r);
    else
        rpc_log_in(r, r->request.login.name, r->request.login.password, after_login);
}

/* The barrier only fills in the header of the response, so its failure does not matter. */
void auth_handle_authenticate(struct rpc *r)
{
    rpc_barrier(r, SERVICE_STALE, log_in);
}

/* ---- AuthEnable and AuthDisable ---- */

/* The store looks for root among its own users, and does not know those of the file. */
void auth_handle_enable(struct rpc *r)
{
    const struct view root = view_of_text(AUTH_ROOT);

    if (!rpc_may(r, PERMISSION_ADMIN, NO_KEY, NO_KEY))
        return;
    if (users_source_of(r->api->users, root) != USER_OF_FILE)
        auth_write(r, (struct auth_change){.kind = AUTH_ENABLE});
    else if (auth_user_has_role(r, root, root))
        auth_write(r, (struct auth_change){.kind = AUTH_ENABLE_ANY_ADMIN});
    else
        auth_fail(r, AUTH_ROOT_LACKS_ROLE);
}

void auth_handle_disable(struct rpc *r)
{
    if (!rpc_may(r, PERMISSION_ADMIN, NO_KEY, NO_KEY))
        return;
    if (users_have_file(r->api->users))
        rpc_fail(r, GRPC_PRECONDITION,
                 advice("authentication cannot be disabled while a users file is in use: first restart all members "
                        "without -users"));
    else
        auth_write(r, (struct auth_change){.kind = AUTH_DISABLE});
}

/* ---- AuthStatus ---- */

static void respond_with_status(struct rpc *r)
{
    const uint64_t revision = service_auth_status(r->api->node).revision;

    if (rpc_check_result(r))
        rpc_respond(r, &(struct etcd_auth_status_response){.enabled = users_auth_enabled(r->api->users),
                                                           .authRevision = (int64_t)revision});
}

void auth_handle_status(struct rpc *r)
{
    if (rpc_may(r, PERMISSION_ADMIN, NO_KEY, NO_KEY))
        rpc_barrier(r, SERVICE_CAUGHT_UP, respond_with_status);
}

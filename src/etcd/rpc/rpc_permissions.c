#include "etcd/rpc/rpc_permissions.h"

#include "etcd/rpc/rpc_fail.h"
#include "server/service/service_auth.h"

/* etcd's clients compare the whole text, and log in again after the second. */
#define DENIED        "permission denied"
#define INVALID_TOKEN "invalid auth token"

void rpc_note_denial(struct rpc *r, enum permission_type permission, struct view key)
{
    bytes_auto_t reason = {.limit = BYTES_NO_LIMIT};

    if (!users_is_authenticated(r->api->users, &r->caller.user)) {
        request_notes_deny_unauthenticated(&r->stats.notes, &r->caller.user);
        return;
    }
    users_explain(r->api->users, &r->caller.user, permission, key, &reason);
    request_notes_deny(&r->stats.notes, bytes_view(&reason));
}

void rpc_note_failed_login(struct rpc *r, struct view name)
{
    request_notes_deny_login(&r->stats.notes, r->api->users, name);
}

static void deny(struct rpc *r)
{
    rpc_fail(r, GRPC_DENIED, DENIED);
}

/* etcd treats a valid certificate that names no user as a user without permissions. */
static bool is_monitor(const struct rpc *r)
{
    return r->api->options.etcd.admits_monitors && r->caller.user.is_certified;
}

bool rpc_admits_monitor(const struct rpc *r)
{
    return r->method->admits_monitors && is_monitor(r);
}

static void refuse_certificate(struct rpc *r, const struct why *why)
{
    request_notes_deny(&r->stats.notes, view_of_text(why->text));
    if (is_monitor(r)) /* "etcdctl endpoint health" accepts only this error */
        rpc_fail(r, GRPC_DENIED, DENIED);
    else
        rpc_fail(r, GRPC_UNAUTHENTICATED, why->text);
}

bool rpc_needs_new_connection(const struct rpc *r)
{
    return r->status == GRPC_UNAUTHENTICATED && r->caller.user.certificate_error != NULL;
}

/* The text differs from INVALID_TOKEN, because another login would not help. */
void rpc_refuse_expired(struct rpc *r, const struct user *user)
{
    const struct why why = users_explain_expiry(user);

    request_notes_deny(&r->stats.notes, view_of_text(why.text));
    rpc_fail(r, GRPC_UNAUTHENTICATED, why.text);
}

void rpc_refuse_unauthenticated(struct rpc *r)
{
    struct why why;

    if (users_has_expired(r->api->users, &r->caller.user)) {
        rpc_refuse_expired(r, &r->caller.user);
        return;
    }
    if (users_explain_certificate(r->api->users, &r->caller.user, &why)) {
        refuse_certificate(r, &why);
        return;
    }
    if (users_turn_away(r->api->users, &r->caller.user)) {
        request_notes_deny_untrusted(&r->stats.notes);
        rpc_fail(r, GRPC_DENIED, users_untrusted_message);
        return;
    }
    request_notes_deny_unauthenticated(&r->stats.notes, &r->caller.user);
    if (r->caller.user.has_token)
        rpc_fail(r, GRPC_UNAUTHENTICATED, INVALID_TOKEN);
    else
        rpc_fail(r, GRPC_INVALID, ETCD_NO_TOKEN);
}

void rpc_refuse(struct rpc *r)
{
    if (users_is_authenticated(r->api->users, &r->caller.user))
        deny(r);
    else
        rpc_refuse_unauthenticated(r);
}

void rpc_refuse_lease(struct rpc *r)
{
    request_notes_deny(&r->stats.notes, view_of_text("the lease or one of its keys belongs to another user"));
    rpc_refuse(r);
}

void rpc_refuse_for_now(struct rpc *r)
{
    rpc_fail(r, GRPC_UNAVAILABLE, "this member does not know its users yet: try another member");
}

/* ---- refusals within a stream ---- */

/* Until AuthEnable a file of users has streams refused as in release 0.3.0. */
static bool refuses_as_etcd(const struct rpc *r)
{
    return !users_have_file(r->api->users) || service_auth_status(r->api->node).is_on;
}

/* Only the status of a stream can say what is wrong with a certificate. */
bool rpc_admits_unauthenticated(const struct rpc *r)
{
    struct why why;

    if (rpc_admits_monitor(r))
        return true;
    if (users_turn_away(r->api->users, &r->caller.user))
        return false;
    if (!r->method->refuses_in_responses || !refuses_as_etcd(r))
        return false;
    return !users_explain_certificate(r->api->users, &r->caller.user, &why);
}

/* These are errors as Go prints them. */
const char *rpc_refusal_reason(const struct rpc *r)
{
    const struct user *user = &r->caller.user;

    if (users_has_expired(r->api->users, user))
        return "rpc error: code = Unauthenticated desc = etcdserver: the token has expired";
    if (!refuses_as_etcd(r))
        return "etcdserver: " DENIED;
    if (users_is_authenticated(r->api->users, user) || user->is_certified)
        return "rpc error: code = PermissionDenied desc = etcdserver: " DENIED;
    if (user->has_token)
        return "rpc error: code = Unauthenticated desc = etcdserver: " INVALID_TOKEN;
    return "rpc error: code = InvalidArgument desc = etcdserver: " ETCD_NO_TOKEN;
}

bool rpc_end_for_login(struct rpc *r)
{
    const struct user *user = &r->caller.user;

    if (!r->execution.is_resumable || users_is_authenticated(r->api->users, user))
        return false;
    if (users_has_expired(r->api->users, user)) /* the client would try again for ever */
        return false;
    if (!refuses_as_etcd(r) && users_source_of(r->api->users, view_of_text(user->name)) != USER_OF_STORE)
        return false;
    rpc_fail(r, GRPC_UNAVAILABLE, "the credentials of this stream are no longer valid: log in and watch again");
    return true;
}

/* The calls of Auth about users. Those of the file of -users show here, but cannot be changed. */
#include "auth/limits.h"
#include "auth/passwords.h"
#include "auth/users.h"
#include "base/check.h"
#include "base/log_limit.h"
#include "base/text.h"
#include "etcd/admin/auth.h"
#include "etcd/admin/auth_write.h"
#include "etcd/rpc/offload.h"
#include "etcd/rpc/rpc_errors.h"
#include "etcd/rpc/rpc_fail.h"
#include "etcd/rpc/rpc_output.h"
#include "etcd/rpc/rpc_passwords.h"
#include "etcd/rpc/rpc_permissions.h"
#include "etcd/rpc/rpc_waits.h"

static_assert(PASSWORD_MAX_BYTES == 72, "etcd's error names the limit");

/* False: the rpc has failed, or waits. */
static bool may_change(struct rpc *r, struct view name)
{
    if (!rpc_may(r, PERMISSION_ADMIN, NO_KEY, NO_KEY))
        return false;
    if (users_source_of(r->api->users, name) != USER_OF_FILE)
        return true;
    rpc_fail(r, GRPC_PRECONDITION, "this user is defined in the users file: edit that file on every member");
    return false;
}

/* ---- UserAdd and UserChangePassword ----
 *
 * A password must not leave the member that is asked, since links without -secret are not
 * encrypted. So the handler runs twice. The first run replaces the request by one with only the
 * hash, in hashedPassword. The second makes the change, or forwards that request. */

static bool has_hash(const struct rpc *r)
{
    return r->is_rewritten || r->caller.member != 0;
}

/* etcd's UserAdd ignores a client's hash, and so makes a user whose password is empty. */
static void hash_password(struct rpc *r, struct view password, struct view hash_of_client, rpc_callback *next)
{
    if (password.size == 0 && hash_of_client.size > 0)
        rpc_fail(r, GRPC_INVALID, "raftd does not support hashedPassword: send the password");
    else if (password.size > PASSWORD_MAX_BYTES)
        rpc_fail_without_prefix(r, GRPC_UNKNOWN, "bcrypt: password length exceeds 72 bytes");
    else if (!password_is_valid(password))
        rpc_fail(r, GRPC_INVALID, "a password must not contain a NUL byte");
    else
        rpc_hash_password(r, password, next);
}

/* etcd accepts such a user, so programs may rely on it. */
static void warn_of_empty_password(struct view name)
{
    char text[AUTH_NAME_MAX + 1];

    if (text_copy(text, sizeof text, name) == 0)
        log_limited(LOG_LEVEL_WARN, "empty passwords",
                    "UserAdd with an empty password lets anybody log in: user=%s "
                    "to-do=\"set a password with etcdctl user passwd\"",
                    users_format_name(text).text);
}

/* r->fetched has the hash, or is empty for a user without a password. */
static void add_with_hash(struct rpc *r)
{
    const struct etcd_user_add_request *q = &r->request.user_add;

    if (r->fetched.size > 0 && q->password.size == 0)
        warn_of_empty_password(q->name);
    rpc_rewrite(r, &(struct etcd_user_add_request){
                       .name = q->name, .options = q->options, .hashedPassword = bytes_view(&r->fetched)});
}

void auth_handle_user_add(struct rpc *r)
{
    const struct etcd_user_add_request *q = &r->request.user_add;
    struct etcd_user_options options;

    if (!may_change(r, q->name))
        return;
    if (!rpc_decode(r, etcd_user_options, q->options, &options))
        return;
    if (has_hash(r))
        auth_write(r, (struct auth_change){.kind = AUTH_USER_ADD,
                                           .name = q->name,
                                           .password = q->hashedPassword,
                                           .no_password = options.no_password});
    else if (options.no_password)
        add_with_hash(r);
    else
        hash_password(r, q->password, q->hashedPassword, add_with_hash);
}

static void change_with_hash(struct rpc *r)
{
    rpc_rewrite(r, &(struct etcd_password_request){.name = r->request.password.name,
                                                   .hashedPassword = bytes_view(&r->fetched)});
}

/* An empty password, as from an unset variable, removes the old one. etcd 3.5 does the same. */
void auth_handle_user_change_password(struct rpc *r)
{
    const struct etcd_password_request *q = &r->request.password;

    if (!may_change(r, q->name))
        return;
    if (has_hash(r))
        auth_write(
            r, (struct auth_change){.kind = AUTH_USER_SET_PASSWORD, .name = q->name, .password = q->hashedPassword});
    else if (q->password.size == 0 && q->hashedPassword.size == 0)
        auth_write(r, (struct auth_change){.kind = AUTH_USER_SET_PASSWORD, .name = q->name});
    else
        hash_password(r, q->password, q->hashedPassword, change_with_hash);
}

/* ---- UserDelete, UserGrantRole and UserRevokeRole ---- */

void auth_handle_user_delete(struct rpc *r)
{
    const struct view name = r->request.named.name;

    if (may_change(r, name))
        auth_write(r, (struct auth_change){.kind = AUTH_USER_REMOVE, .name = name});
}

static void change_role(struct rpc *r, struct auth_change change, struct view role)
{
    bytes_auto_t roles = {.limit = BYTES_NO_LIMIT};

    if (!may_change(r, change.name))
        return;
    auth_names_append(&roles, role);
    change.roles = bytes_view(&roles);
    auth_write(r, change);
}

void auth_handle_user_grant_role(struct rpc *r)
{
    const struct etcd_grant_role_request *q = &r->request.grant_role;

    change_role(r, (struct auth_change){.kind = AUTH_USER_GRANT, .name = q->user}, q->role);
}

void auth_handle_user_revoke_role(struct rpc *r)
{
    const struct etcd_revoke_role_request *q = &r->request.revoke_role;

    change_role(r, (struct auth_change){.kind = AUTH_USER_REVOKE, .name = q->name}, q->role);
}

/* ---- UserGet ---- */

struct user_roles {
    bool is_user; /* and not only a name with limits */
    struct bytes list;
};

static void copy_roles(void *user_roles, const struct user_info *facts)
{
    struct user_roles *out = user_roles;

    out->is_user = facts->source != USER_OF_NOWHERE;
    bytes_append(&out->list, facts->roles.data, facts->roles.size);
}

/* The caller clears the list. */
static struct user_roles roles_of(const struct rpc *r, struct view name)
{
    struct user_roles roles = {.list.limit = BYTES_NO_LIMIT};

    (void)users_visit_one(r->api->users, name, copy_roles, &roles);
    return roles;
}

bool auth_user_has_role(const struct rpc *r, struct view name, struct view role)
{
    struct user_roles roles = roles_of(r, name);
    const bool has_role = auth_names_have(bytes_view(&roles.list), role);

    bytes_clear(&roles.list);
    return has_role;
}

static void respond_with_roles(struct rpc *r, struct view list)
{
    struct view role;

    rpc_respond(r, NULL);
    while (auth_names_take(&list, &role))
        pb_encode(&r->response, etcd_roles_response, &(struct etcd_roles_response){.roles = role});
}

static void after_get_barrier(struct rpc *r)
{
    struct user_roles roles;

    if (!rpc_check_result(r))
        return;
    roles = roles_of(r, r->request.named.name);
    if (roles.is_user)
        respond_with_roles(r, bytes_view(&roles.list));
    else
        auth_fail(r, AUTH_USER_NOT_FOUND);
    bytes_clear(&roles.list);
}

void auth_handle_user_get(struct rpc *r)
{
    const bool is_oneself = view_equal(r->request.named.name, view_of_text(users_proven_name(&r->caller.user)));

    if (rpc_may(r, is_oneself ? PERMISSION_STATUS : PERMISSION_ADMIN, NO_KEY, NO_KEY))
        rpc_barrier(r, SERVICE_LINEARIZABLE, after_get_barrier);
}

/* ---- UserList ---- */

static void append_user(void *response, const struct user_info *facts)
{
    if (facts->source != USER_OF_NOWHERE)
        pb_encode(response, etcd_users_response, &(struct etcd_users_response){.users = facts->name});
}

static void list_users(struct rpc *r)
{
    CHECK(rpc_is_offloaded(r));
    rpc_respond(r, NULL);
    users_visit(r->api->users, append_user, &r->response);
}

static void after_list_barrier(struct rpc *r)
{
    if (rpc_check_result(r))
        rpc_offload(r, list_users);
}

void auth_handle_user_list(struct rpc *r)
{
    if (rpc_may(r, PERMISSION_ADMIN, NO_KEY, NO_KEY))
        rpc_barrier(r, SERVICE_LINEARIZABLE, after_list_barrier);
}

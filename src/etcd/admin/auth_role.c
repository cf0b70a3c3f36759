/* The calls of Auth about roles. */
#include "auth/users.h"
#include "base/check.h"
#include "etcd/admin/auth.h"
#include "etcd/admin/auth_write.h"
#include "etcd/rpc/offload.h"
#include "etcd/rpc/rpc_errors.h"
#include "etcd/rpc/rpc_fail.h"
#include "etcd/rpc/rpc_output.h"
#include "etcd/rpc/rpc_permissions.h"
#include "etcd/rpc/rpc_waits.h"
#include "server/service/service_auth.h"

/* ---- RoleAdd and RoleDelete ---- */

void auth_handle_role_add(struct rpc *r)
{
    if (rpc_may(r, PERMISSION_ADMIN, NO_KEY, NO_KEY))
        auth_write(r, (struct auth_change){.kind = AUTH_ROLE_ADD, .name = r->request.named.name});
}

void auth_handle_role_delete(struct rpc *r)
{
    if (rpc_may(r, PERMISSION_ADMIN, NO_KEY, NO_KEY))
        auth_write(r, (struct auth_change){.kind = AUTH_ROLE_REMOVE, .name = r->request.role.role});
}

/* ---- RoleGrantPermission and RoleRevokePermission ---- */

static void change_permission(struct rpc *r, struct auth_change change, const struct auth_permission *permission)
{
    bytes_auto_t permissions = {.limit = BYTES_NO_LIMIT};

    auth_permissions_append(&permissions, permission);
    change.permissions = bytes_view(&permissions);
    auth_write(r, change);
}

void auth_handle_role_grant_permission(struct rpc *r)
{
    const struct etcd_grant_permission_request *q = &r->request.grant_permission;
    struct etcd_permission given;

    if (!rpc_may(r, PERMISSION_ADMIN, NO_KEY, NO_KEY))
        return;
    if (!rpc_decode(r, etcd_permission, q->perm, &given))
        return;
    if (q->perm.data == NULL)
        auth_fail(r, AUTH_PERMISSION_NOT_GIVEN);
    else if (given.permType < AUTH_READ || given.permType > AUTH_READWRITE)
        rpc_fail(r, GRPC_INVALID, "the permission type must be READ, WRITE or READWRITE");
    else
        change_permission(r, (struct auth_change){.kind = AUTH_ROLE_GRANT, .name = q->name},
                          &(struct auth_permission){
                              .access = (enum auth_access)given.permType, .key = given.key, .end = given.range_end});
}

void auth_handle_role_revoke_permission(struct rpc *r)
{
    const struct etcd_revoke_permission_request *q = &r->request.revoke_permission;

    if (rpc_may(r, PERMISSION_ADMIN, NO_KEY, NO_KEY))
        change_permission(r, (struct auth_change){.kind = AUTH_ROLE_REVOKE, .name = q->role},
                          &(struct auth_permission){.key = q->key, .end = q->range_end});
}

/* ---- RoleGet ---- */

static void read_role(struct rpc *r)
{
    const struct pb_field *list = pb_field(etcd_permissions_response, "perm");
    struct auth_permission p;
    struct auth_record role;

    CHECK(rpc_is_offloaded(r));
    if (!service_auth_get(r->api->node, AUTH_ROLE, r->request.role.role, &r->fetched, &role)) {
        auth_fail(r, AUTH_ROLE_NOT_FOUND);
        return;
    }
    rpc_respond(r, NULL);
    while (auth_permissions_take(&role.permissions, &p))
        pb_nest(&r->response, list, &(struct etcd_permission){.permType = p.access, .key = p.key, .range_end = p.end});
}

static void after_get_barrier(struct rpc *r)
{
    if (rpc_check_result(r))
        rpc_offload(r, read_role);
}

void auth_handle_role_get(struct rpc *r)
{
    const bool is_own = auth_user_has_role(r, view_of_text(users_proven_name(&r->caller.user)), r->request.role.role);

    if (rpc_may(r, is_own ? PERMISSION_STATUS : PERMISSION_ADMIN, NO_KEY, NO_KEY))
        rpc_barrier(r, SERVICE_LINEARIZABLE, after_get_barrier);
}

/* ---- RoleList ---- */

static void list_roles(struct rpc *r)
{
    bytes_auto_t records = {.limit = BYTES_NO_LIMIT};
    struct auth_item role;
    struct view rest;

    CHECK(rpc_is_offloaded(r));
    service_auth_list(r->api->node, AUTH_ROLE, &records);
    rest = bytes_view(&records);
    rpc_respond(r, NULL);
    while (auth_update_take(&rest, &role))
        pb_encode(&r->response, etcd_roles_response, &(struct etcd_roles_response){.roles = role.record.name});
}

static void after_list_barrier(struct rpc *r)
{
    if (rpc_check_result(r))
        rpc_offload(r, list_roles);
}

void auth_handle_role_list(struct rpc *r)
{
    if (rpc_may(r, PERMISSION_ADMIN, NO_KEY, NO_KEY))
        rpc_barrier(r, SERVICE_LINEARIZABLE, after_list_barrier);
}

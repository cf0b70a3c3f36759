/* The checks of rpc_permissions.h that may make an rpc wait, and so are above rpc.c. */
#include "etcd/rpc/rpc_passwords.h"
#include "etcd/rpc/rpc_permissions.h"
#include "etcd/rpc/rpc_private.h"

static bool has_permission(const struct rpc *r, enum permission_type permission, struct view key, struct view range_end)
{
    if (range_end.size > 0)
        return users_may_range(r->api->users, &r->caller.user, permission, key, range_end);
    return users_may_key(r->api->users, &r->caller.user, permission, key);
}

bool rpc_may(struct rpc *r, enum permission_type permission, struct view key, struct view range_end)
{
    const struct new_request again = {.on_behalf_of = &r->caller.user};

    if (has_permission(r, permission, key, range_end))
        return true;
    if (!rpc_can_handle_again(r) || !rpc_inquire(r, &again, rpc_handle_again))
        rpc_refuse(r);
    return false;
}

bool rpc_may_maintain(struct rpc *r)
{
    if (users_source_of(r->api->users, view_of_text(users_proven_name(&r->caller.user))) == USER_OF_FILE)
        return true;
    return rpc_may(r, PERMISSION_ADMIN, NO_KEY, NO_KEY);
}

/* auth.h -- handlers for etcd's Auth service: logins and enabling authentication (auth.c), users
 * (auth_user.c) and roles (auth_role.c). The handlers read users and roles from the member's table
 * in memory (auth/users.h), and change them through the log (auth_write.h). */
#ifndef ETCD_ADMIN_AUTH_H
#define ETCD_ADMIN_AUTH_H

#include "base/bytes.h"
#include "etcd/rpc/rpc.h"

void auth_handle_authenticate(struct rpc *r);
void auth_handle_enable(struct rpc *r);
void auth_handle_disable(struct rpc *r);
void auth_handle_status(struct rpc *r);

void auth_handle_user_add(struct rpc *r);
void auth_handle_user_change_password(struct rpc *r);
void auth_handle_user_delete(struct rpc *r);
void auth_handle_user_grant_role(struct rpc *r);
void auth_handle_user_revoke_role(struct rpc *r);
void auth_handle_user_get(struct rpc *r);
void auth_handle_user_list(struct rpc *r);
/* Returns whether the named user, from the users file or the store, has the role. */
bool auth_user_has_role(const struct rpc *r, struct view name, struct view role);

void auth_handle_role_add(struct rpc *r);
void auth_handle_role_delete(struct rpc *r);
void auth_handle_role_grant_permission(struct rpc *r);
void auth_handle_role_revoke_permission(struct rpc *r);
void auth_handle_role_get(struct rpc *r);
void auth_handle_role_list(struct rpc *r);

#endif

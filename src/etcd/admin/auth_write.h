/* auth_write.h -- makes a change of users, roles or the authentication setting for a handler of
 * Auth, and has etcd's errors for its outcomes. */
#ifndef ETCD_ADMIN_AUTH_WRITE_H
#define ETCD_ADMIN_AUTH_WRITE_H

#include "etcd/rpc/rpc.h"
#include "wire/auth_change.h"

/* The last step of a handler that has checked the right: this answers or fails the rpc, or forwards
 * it to the leader. It fills in change.outside. */
void auth_write(struct rpc *r, struct auth_change change);
/* For any outcome but AUTH_DONE. An offloaded step may call it, too. */
void auth_fail(struct rpc *r, enum auth_outcome outcome);

#endif

/* auth_write.h -- changes users, roles or the authentication setting on behalf of an Auth handler,
 * and maps the outcomes to etcd's errors. */
#ifndef ETCD_ADMIN_AUTH_WRITE_H
#define ETCD_ADMIN_AUTH_WRITE_H

#include "etcd/rpc/rpc.h"
#include "wire/auth/auth_change.h"

/* Submits the change as a log entry. Call it as the handler's last action, after checking the
 * user's permission. It first fills in change.outside from this member's options, such as whether
 * there is a users file. It then responds, fails the RPC, or forwards the RPC to the leader. */
void auth_write(struct rpc *r, struct auth_change change);
/* Fails the RPC with etcd's error for `outcome`, which must not be AUTH_DONE. A handler may also
 * call this function from a pool thread (rpc/offload.h). */
void auth_fail(struct rpc *r, enum auth_outcome outcome);

#endif

/* rpc_release.h -- lets the release of a lock pass a rate limit (auth/throttle.h). */
#ifndef ETCD_RPC_RPC_RELEASE_H
#define ETCD_RPC_RPC_RELEASE_H

#include "etcd/rpc/rpc.h"

/* As a method's handle_beyond_limit: runs its handler if a read shows that the request is a
 * release, and otherwise refuses it like any limited request. */
void rpc_release_admit(struct rpc *r);

#endif

/* rpc_release.h -- exempts the release of a lock from rate limits (auth/throttle.h). */
#ifndef ETCD_RPC_RPC_RELEASE_H
#define ETCD_RPC_RPC_RELEASE_H

#include "etcd/rpc/rpc.h"

/* Serves as a method's handle_beyond_limit. Runs the method's handler if a read shows that the
 * request releases a lock, and otherwise rejects it like any rate-limited request. */
void rpc_release_admit(struct rpc *r);

#endif

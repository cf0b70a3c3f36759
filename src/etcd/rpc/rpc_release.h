/* rpc_release.h -- exempts the release of a lock from rate limits (auth/throttle.h). */
#ifndef ETCD_RPC_RPC_RELEASE_H
#define ETCD_RPC_RPC_RELEASE_H

#include "etcd/rpc/rpc.h"

/* Called in place of a method's handler for a write that exceeds its user's rate limit. It reads
 * the key or lease to find out whether the write releases a lock. If so, it runs the method's
 * normal handler. Otherwise it rejects the write as rate-limited. */
void rpc_release_admit(struct rpc *r);

#endif

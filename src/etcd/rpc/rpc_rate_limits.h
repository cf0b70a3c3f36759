/* rpc_rate_limits.h -- holds the requests of etcd's API to their user's rate limits
 * (auth/throttle.h). They count at the member that the client has asked. Only the event loop's
 * thread may call these functions. */
#ifndef ETCD_RPC_RPC_RATE_LIMITS_H
#define ETCD_RPC_RPC_RATE_LIMITS_H

#include <stdbool.h>

#include "etcd/rpc/rpc.h"

/* For the one request of an rpc, in r->request_bytes. False: the rpc has to begin this wait, which
 * fails it at the next tick. */
bool rpc_rate_limits_admit(struct rpc *r);
extern const struct rpc_wait rpc_rate_limits_wait;

/* For the next request of a stream. False: it has to wait for a later tick. An error would end all
 * watches of the stream, and clients do not create those again. */
bool rpc_rate_limits_admit_next(struct rpc *r);

#endif

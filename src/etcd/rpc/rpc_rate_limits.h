/* rpc_rate_limits.h -- applies the user's rate limits (auth/throttle.h) to etcd API requests. A
 * request is counted on the member that received it from the client. Only the event loop's thread
 * may call these functions. */
#ifndef ETCD_RPC_RPC_RATE_LIMITS_H
#define ETCD_RPC_RPC_RATE_LIMITS_H

#include "etcd/rpc/rpc.h"

/* Returns whether the rate limits admit the request in r->request_bytes, for a call with a single
 * request. If not, the caller must call rpc_begin_wait(r, &rpc_rate_limits_wait). The RPC is then
 * rejected after a short delay, when the event loop next checks timeouts. */
bool rpc_rate_limits_admit(struct rpc *r);
extern const struct rpc_wait rpc_rate_limits_wait;

/* Returns whether a stream's next request is admitted. If not, the request stays queued, and is
 * tried again later. It is not rejected, because an error would end all watches of the stream, and
 * clients do not recreate them. */
bool rpc_rate_limits_admit_next(struct rpc *r);

#endif

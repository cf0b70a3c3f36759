/* pipeline.h -- runs the requests of a stream concurrently, and sends their responses in order.
 *
 * A lease renewal needs a round trip to a majority, and on a follower also a round trip to the
 * leader. If they ran one at a time, the renewals of a client with many leases would be too late.
 * Each request therefore becomes a "part": a separate RPC without a client connection. Concurrent
 * parts share a round trip, as the requests of different clients do. */
#ifndef ETCD_RPC_PIPELINE_H
#define ETCD_RPC_PIPELINE_H

#include "etcd/rpc/rpc.h"

/* Starts a part for the request in stream->request_bytes. The stream stays idle, and the pipeline
 * owns its `kept` and `hooks` fields. Called in the event loop, from rpc_advance. */
void pipeline_add(struct rpc *stream);

#endif

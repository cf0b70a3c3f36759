/* pipeline.h -- runs the requests of a stream side by side, and sends their answers in order.
 *
 * A renewal takes a round to the majority, and at a follower also the way to the leader and back.
 * One after the other, the renewals of a client with many leases would come too late. So each
 * request becomes a part: an rpc of its own, without a client. Parts that are under way together
 * share a round, as the requests of different clients do. */
#ifndef ETCD_RPC_PIPELINE_H
#define ETCD_RPC_PIPELINE_H

#include "etcd/rpc/rpc.h"

/* Begins a part for stream->request_bytes. The stream stays idle, and its `kept` and `hooks` are
 * the pipeline's. In the event loop, within rpc_advance. */
void pipeline_add(struct rpc *stream);

#endif

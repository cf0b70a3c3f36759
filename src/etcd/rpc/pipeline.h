/* pipeline.h -- runs the requests of a stream concurrently, and sends their responses in order.
 *
 * A lease renewal needs a round trip to a majority, and on a follower also a round trip to the
 * leader. A client may renew many leases on one stream. If those renewals ran one at a time, some
 * leases would expire first. Each request therefore runs in its own child RPC, which has no client
 * connection. Concurrent child RPCs share a round trip, as the requests of different clients do. */
#ifndef ETCD_RPC_PIPELINE_H
#define ETCD_RPC_PIPELINE_H

#include "etcd/rpc/rpc.h"

/* Starts a child RPC for the request in stream->request_bytes. The stream's own RPC does not wait
 * for the child, and so can take its next request immediately. The pipeline stores its state in
 * stream->kept and stream->hooks, so nothing else may use those fields. The event loop calls this
 * function for each request on the stream, in place of the method's handler. */
void pipeline_add(struct rpc *stream);

#endif

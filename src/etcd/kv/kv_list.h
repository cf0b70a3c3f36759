/* kv_list.h -- streams keys from the store, for RangeStream and for a Range in key order. */
#ifndef ETCD_KV_KV_LIST_H
#define ETCD_KV_KV_LIST_H

#include "etcd/rpc/rpc.h"

/* Returns whether the RPC's request can be served by streaming. The request must already have been
 * validated (kv_plan_range). */
bool kv_list_serves(const struct rpc *r);
/* Starts streaming the response. Call it in the event loop, after the request has been validated
 * (kv_plan_range) and the RPC has waited until the store is recent enough (rpc_barrier). */
void kv_list_begin(struct rpc *r);

#endif

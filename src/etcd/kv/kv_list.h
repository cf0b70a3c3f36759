/* kv_list.h -- streams keys from the store, for RangeStream and for a Range in key order. */
#ifndef ETCD_KV_KV_LIST_H
#define ETCD_KV_KV_LIST_H

#include <stdbool.h>

#include "etcd/rpc/rpc.h"

/* Returns whether kv_list_begin can serve the request. Both functions require a request that
 * kv_plan_range has validated. */
bool kv_list_serves(const struct rpc *r);
/* Starts streaming the response. Call it in the event loop, after a successful rpc_barrier. */
void kv_list_begin(struct rpc *r);

#endif

/* kv_list.h -- streams keys from the store, for RangeStream and for a Range in key order. */
#ifndef ETCD_KV_KV_LIST_H
#define ETCD_KV_KV_LIST_H

#include <stdbool.h>

#include "etcd/rpc/rpc.h"

/* Both are for a request that kv_plan.h has accepted. */
bool kv_list_serves(const struct rpc *r);
/* In the event loop, after a barrier that has succeeded. */
void kv_list_begin(struct rpc *r);

#endif

/* kv.h -- etcd's service KV: reads, writes and transactions on keys.
 *
 * A request is checked (kv_check.h) and becomes the steps of one transaction of the store
 * (kv_plan.h). kv.c has these run, and the response is made of their output (kv_response.h). */
#ifndef ETCD_KV_KV_H
#define ETCD_KV_KV_H

#include "etcd/rpc/rpc.h"

void kv_handle_range(struct rpc *r);
void kv_handle_range_stream(struct rpc *r);
void kv_handle_put(struct rpc *r);
void kv_handle_delete_range(struct rpc *r);
void kv_handle_txn(struct rpc *r);
void kv_handle_compact(struct rpc *r);

#endif

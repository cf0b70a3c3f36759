/* kv.h -- handlers for etcd's KV service: reads, writes and transactions on keys.
 *
 * A request is validated (kv_check.h) and translated into one store transaction (kv_plan.h), which
 * is a list of steps: comparisons, reads and writes. kv.c submits the steps, and the response is
 * built from their output (kv_response.h). */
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

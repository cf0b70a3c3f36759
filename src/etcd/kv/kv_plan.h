/* kv_plan.h -- translates a KV request into the steps of one store transaction (wire/txn.h). The
 * steps form a flat list of instructions: COMPARE, READ, PUT, DELETE, and SKIP, which is a forward
 * jump.
 *
 * Each function validates the whole request, checks the user's permissions, and appends the steps
 * to r->txn_steps. On error, it fails the RPC and returns false. kv_response.c walks the request in
 * the same order, and expects the output of exactly these steps:
 *
 *     Range          READ
 *     Put            READ (only if prev_kv is requested), PUT
 *     DeleteRange    READ, DELETE
 *     Txn            COMPARE ...                  a failed comparison skips to the failure branch
 *                    SKIP of 0 steps, which records that the success branch runs
 *                    the steps of the success operations
 *                    SKIP over the failure branch
 *                    SKIP of 0 steps, which records that the failure branch runs
 *                    the steps of the failure operations */
#ifndef ETCD_KV_KV_PLAN_H
#define ETCD_KV_KV_PLAN_H

#include "etcd/message/messages.h"
#include "etcd/rpc/rpc.h"

/* How a Txn must be executed. The flags cover both branches, because the branch that runs is not
 * known in advance. */
struct kv_needs {
    bool writes;       /* true if any step writes, so the Txn must go through the log */
    bool linearizable; /* for a read-only Txn: true if a stale read is not sufficient */
};

bool kv_plan_range(struct rpc *r, const struct etcd_range_request *q);
bool kv_plan_put(struct rpc *r, const struct etcd_put_request *q);
bool kv_plan_delete(struct rpc *r, const struct etcd_delete_request *q);
bool kv_plan_txn(struct rpc *r, const struct etcd_txn_request *q, struct kv_needs *needs);

#endif

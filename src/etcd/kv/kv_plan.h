/* kv_plan.h -- turns a request of the service KV into the steps of one transaction (wire/txn.h).
 *
 * Each function checks the whole request, with the user's rights, and appends the steps to
 * r->txn_steps. False: the rpc has failed. kv_response.c walks the request in the same order, and
 * expects the output of exactly these steps:
 *
 *     Range          READ
 *     Put            READ if it asks for prev_kv, PUT
 *     DeleteRange    READ, DELETE
 *     Txn            COMPARE ...                  each one that fails skips to the second branch
 *                    SKIP 0, which names the branch of success
 *                    the steps of its operations
 *                    SKIP over the second branch
 *                    SKIP 0, which names the branch of failure
 *                    the steps of its operations */
#ifndef ETCD_KV_KV_PLAN_H
#define ETCD_KV_KV_PLAN_H

#include <stdbool.h>

#include "etcd/message/messages.h"
#include "etcd/rpc/rpc.h"

/* How the steps of a Txn have to run, whichever branch they take. */
struct kv_needs {
    bool writes;       /* they go through the log */
    bool linearizable; /* if they only read: a stale read will not do */
};

bool kv_plan_range(struct rpc *r, const struct etcd_range_request *q);
bool kv_plan_put(struct rpc *r, const struct etcd_put_request *q);
bool kv_plan_delete(struct rpc *r, const struct etcd_delete_request *q);
bool kv_plan_txn(struct rpc *r, const struct etcd_txn_request *q, struct kv_needs *needs);

#endif

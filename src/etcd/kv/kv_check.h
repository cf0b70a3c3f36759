/* kv_check.h -- validates a single operation of the KV service, independently of other operations.
 *
 * A function that returns false has failed the RPC. Where etcd has the same rule, the error message
 * is etcd's, because clients compare the messages. */
#ifndef ETCD_KV_KV_CHECK_H
#define ETCD_KV_KV_CHECK_H

#include "etcd/message/messages.h"
#include "etcd/rpc/rpc.h"
#include "wire/txn.h"

#define KV_TOO_LARGE "request is too large"

/* These check that the operation's options are known and consistent with each other. */
bool kv_check_range(struct rpc *r, const struct etcd_range_request *q);
bool kv_check_put(struct rpc *r, const struct etcd_put_request *q);
bool kv_check_compare(struct rpc *r, const struct etcd_compare *q);

/* These check one step of a store transaction (wire/txn.h): the sizes of its key and value, and the
 * user's permission for it. A step is a comparison, a read or a write. It must not be a jump
 * (TXN_SKIP), which has no key. */
bool kv_check_sizes(struct rpc *r, const struct txn_step *step);
bool kv_check_permission(struct rpc *r, const struct txn_step *step);

#endif

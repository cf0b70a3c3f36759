/* kv_check.h -- the faults that one operation of the service KV can have by itself.
 *
 * If a function returns false, the rpc has failed. The texts are those of etcd where etcd has the
 * same rule, for clients compare them. */
#ifndef ETCD_KV_KV_CHECK_H
#define ETCD_KV_KV_CHECK_H

#include <stdbool.h>

#include "etcd/message/messages.h"
#include "etcd/rpc/rpc.h"
#include "wire/txn.h"

#define KV_TOO_LARGE "request is too large"

/* Whether the options are known, and agree with each other. */
bool kv_check_range(struct rpc *r, const struct etcd_range_request *q);
bool kv_check_put(struct rpc *r, const struct etcd_put_request *q);
bool kv_check_compare(struct rpc *r, const struct etcd_compare *q);

/* For a step with a key, which is any but a SKIP. */
bool kv_check_sizes(struct rpc *r, const struct txn_step *step);
bool kv_check_right(struct rpc *r, const struct txn_step *step);

#endif

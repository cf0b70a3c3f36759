/* kv_op.h -- one operation in a branch of a Txn: a request of the service KV, or a nested Txn. */
#ifndef ETCD_MESSAGE_KV_OP_H
#define ETCD_MESSAGE_KV_OP_H

#include "base/bytes.h"
#include "etcd/message/messages.h"

/* In the order of the fields of etcd_request_op and etcd_response_op. */
enum kv_op_kind { KV_OP_RANGE, KV_OP_PUT, KV_OP_DELETE, KV_OP_TXN };

struct kv_op {
    enum kv_op_kind kind;
    union {
        struct etcd_range_request range;
        struct etcd_put_request put;
        struct etcd_delete_request erase;
        struct etcd_txn_request txn;
    } request;
};

/* The `branch` of the step with which each branch of a Txn begins. It comes back in the output. */
enum kv_branch { KV_BRANCH_SUCCESS = 1, KV_BRANCH_FAILURE };

/* Decodes an etcd_request_op and the request in it; *out has views of `message`. ERR_NOT_FOUND: no
 * request can be taken out of it. ERR_MALFORMED: that request does not decode. */
int kv_op_decode(struct view message, struct kv_op *out);

#endif

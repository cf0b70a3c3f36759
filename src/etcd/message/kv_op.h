/* kv_op.h -- one operation in a branch of a Txn: a KV request or a nested Txn. */
#ifndef ETCD_MESSAGE_KV_OP_H
#define ETCD_MESSAGE_KV_OP_H

#include "base/bytes.h"
#include "base/err.h"
#include "etcd/message/messages.h"

/* The kinds of operation, in the order of the fields of etcd_request_op and etcd_response_op. */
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

/* A Txn is translated into a flat list of "steps": comparisons, reads, writes and jumps
 * (kv/kv_plan.h). The first step of each branch has one of these values in its `branch` field. The
 * store copies the value to the transaction's output, where it identifies the branch that ran. */
enum kv_branch { KV_BRANCH_SUCCESS = 1, KV_BRANCH_FAILURE };

/* Decodes an etcd_request_op and the request that it contains. The views in *out point into
 * `message`. Returns ERR_NOT_FOUND if the etcd_request_op itself is malformed or empty, or
 * ERR_MALFORMED if the request within it is malformed. */
enum err kv_op_decode(struct view message, struct kv_op *out);

#endif

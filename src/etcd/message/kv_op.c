#include "etcd/message/kv_op.h"

#include "base/err.h"
#include "wire/protobuf.h"

static enum err decode_request(enum kv_op_kind kind, struct view request, struct kv_op *out)
{
    out->kind = kind;
    if (!pb_decode(etcd_request_op[kind].fields, request, &out->request))
        return ERR_MALFORMED;
    return 0;
}

/* A request without fields has the size 0, so its `data` tells whether it was sent. */
enum err kv_op_decode(struct view message, struct kv_op *out)
{
    struct etcd_request_op op;

    if (!pb_decode(etcd_request_op, message, &op))
        return ERR_NOT_FOUND;
    if (op.request_range.data != NULL)
        return decode_request(KV_OP_RANGE, op.request_range, out);
    if (op.request_put.data != NULL)
        return decode_request(KV_OP_PUT, op.request_put, out);
    if (op.request_delete_range.data != NULL)
        return decode_request(KV_OP_DELETE, op.request_delete_range, out);
    if (op.request_txn.data != NULL)
        return decode_request(KV_OP_TXN, op.request_txn, out);
    return ERR_NOT_FOUND;
}

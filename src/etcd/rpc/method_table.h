/* method_table.h -- finds the method of etcd's API that a path names. */
#ifndef ETCD_RPC_METHOD_TABLE_H
#define ETCD_RPC_METHOD_TABLE_H

#include <stddef.h>

#include "base/bytes.h"
#include "etcd/rpc/rpc.h"

struct method_table {
    const struct rpc_method *rows;
    size_t count;
};

/* NULL: raftd does not serve it. The paths are like /etcdserverpb.KV/Put, and like kv/put. */
const struct rpc_method *method_of_grpc_path(const struct method_table *table, struct view path);
const struct rpc_method *method_of_gateway_path(const struct method_table *table, struct view path);

/* Writes the error for a path of either kind that names no method, with raftd's own way to do what
 * the client wants. */
void method_explain_missing(struct view path, char *text, size_t size);

#endif

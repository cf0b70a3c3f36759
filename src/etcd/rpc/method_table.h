/* method_table.h -- finds the etcd API method for a request path. */
#ifndef ETCD_RPC_METHOD_TABLE_H
#define ETCD_RPC_METHOD_TABLE_H

#include <stddef.h>

#include "base/bytes.h"
#include "etcd/rpc/rpc.h"

struct method_table {
    const struct rpc_method *rows;
    size_t count;
};

/* These return the method for a gRPC path such as /etcdserverpb.KV/Put, or for a gateway path such
 * as kv/put. They return NULL if raftd does not serve the path. */
const struct rpc_method *method_of_grpc_path(const struct method_table *table, struct view path);
const struct rpc_method *method_of_gateway_path(const struct method_table *table, struct view path);

/* Writes the error message for a gRPC or gateway path that has no method. The message names the
 * path, and refers to the list of supported methods in raftd-etcd(7). */
void method_explain_missing(struct view path, char *text, size_t size);

#endif

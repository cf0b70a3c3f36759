/* methods.h -- finds the method of etcd's API that a path names. */
#ifndef ETCD_METHODS_H
#define ETCD_METHODS_H

#include <stddef.h>

#include "base/bytes.h"
#include "etcd/rpc/rpc.h"

/* NULL: raftd does not serve it. */
const struct rpc_method *method_of_grpc_path(struct view path);    /* /etcdserverpb.KV/Put */
const struct rpc_method *method_of_gateway_path(struct view path); /* kv/put, without /v3/ */

/* The methods have the numbers from 0 to method_count() - 1. */
size_t method_count(void);
size_t method_number(const struct rpc_method *method);
const struct rpc_method *method_of_number(size_t number);

/* Writes the error for a path of either kind that names no method, with raftd's own way to do what
 * the client wants. */
void method_explain_missing(struct view path, char *text, size_t size);

#endif

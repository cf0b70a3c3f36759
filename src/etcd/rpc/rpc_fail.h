/* rpc_fail.h -- ends an rpc in error: for a reason that its handler has found, or at its
 * deadline. */
#ifndef ETCD_RPC_RPC_FAIL_H
#define ETCD_RPC_RPC_FAIL_H

#include <stdbool.h>
#include <stddef.h>

#include "base/bytes.h"
#include "etcd/rpc/rpc.h"

/* Ends the rpc with this text after "etcdserver: ". Only the first failure counts. */
void rpc_fail(struct rpc *r, enum grpc_status status, const char *text);
void rpc_fail_without_prefix(struct rpc *r, enum grpc_status status, const char *text);
/* The status of HTTP that stands for r->status at etcd's gateway. */
int rpc_http_status(const struct rpc *r);

/* Decodes a message that is nested in the request. */
bool rpc_decode(struct rpc *r, const struct pb_field *fields, struct view in, void *message);

/* Whether the client's deadline has passed. The second returns false then, and fails the rpc. */
bool rpc_is_overdue(const struct rpc *r);
bool rpc_check_deadline(struct rpc *r);
void rpc_fail_as_overdue(struct rpc *r);

#endif

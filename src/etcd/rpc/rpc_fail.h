/* rpc_fail.h -- ends an RPC with an error that its handler has detected, or at its deadline. */
#ifndef ETCD_RPC_RPC_FAIL_H
#define ETCD_RPC_RPC_FAIL_H

#include <stddef.h>

#include "base/bytes.h"
#include "etcd/rpc/rpc.h"

/* Ends the RPC with `text` as its error message, prefixed with "etcdserver: ". Only the first
 * failure of an RPC takes effect. */
void rpc_fail(struct rpc *r, enum grpc_status status, const char *text);
void rpc_fail_without_prefix(struct rpc *r, enum grpc_status status, const char *text);
/* Returns the HTTP status that etcd's gateway uses for r->status. */
int rpc_http_status(const struct rpc *r);

/* Decodes a message that is nested in the request. On error, fails the RPC and returns false. */
bool rpc_decode(struct rpc *r, const struct pb_field *fields, struct view in, void *message);

/* rpc_is_overdue returns whether the client's deadline has passed. If it has, rpc_check_deadline
 * fails the RPC and returns false. */
bool rpc_is_overdue(const struct rpc *r);
bool rpc_check_deadline(struct rpc *r);
void rpc_fail_as_overdue(struct rpc *r);

#endif

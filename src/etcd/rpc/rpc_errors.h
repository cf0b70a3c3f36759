/* rpc_errors.h -- maps the errors of the service layer to etcd's status codes and messages. */
#ifndef ETCD_RPC_RPC_ERRORS_H
#define ETCD_RPC_RPC_ERRORS_H

#include <stdbool.h>

#include "etcd/rpc/rpc.h"

/* Checks r->result, the outcome of the RPC's last read or write. Returns true if the handler should
 * continue, which is for SERVICE_OK, SERVICE_NOT_FOUND and SERVICE_CONDITION_FAILED. Otherwise the
 * handler must return. If only the leader can serve the request, the request has then been
 * forwarded to the leader. For any other code, the RPC has failed. */
bool rpc_check_result(struct rpc *r);
/* Returns whether this member is the leader. If it is not, the request is forwarded to the leader.
 * Like a write, it is not resent if it may have taken effect. Use it for a change that only the
 * leader can make, and call it after the RPC has waited for a read. */
bool rpc_check_lead(struct rpc *r);

#endif

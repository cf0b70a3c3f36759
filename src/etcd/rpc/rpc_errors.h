/* rpc_errors.h -- maps the errors of the service layer to etcd's status codes and messages. */
#ifndef ETCD_RPC_RPC_ERRORS_H
#define ETCD_RPC_RPC_ERRORS_H

#include <stdbool.h>

#include "etcd/rpc/rpc.h"

/* Handles the errors of the last wait. Returns true if the handler should continue, which is when
 * r->result->code is SERVICE_OK, SERVICE_NOT_FOUND or SERVICE_CONDITION_FAILED. If only the leader
 * can serve the request, it forwards the request, and the leader's handler responds. For any other
 * code, it fails the RPC. */
bool rpc_check_result(struct rpc *r);
/* Returns whether this member is the leader. If it is not, the request is forwarded like a write.
 * Call it after a wait, for a change that only the leader makes. */
bool rpc_check_lead(struct rpc *r);

#endif

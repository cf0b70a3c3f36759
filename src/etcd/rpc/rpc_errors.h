/* rpc_errors.h -- the errors of the service, with etcd's status and text for each. */
#ifndef ETCD_RPC_RPC_ERRORS_H
#define ETCD_RPC_RPC_ERRORS_H

#include <stdbool.h>

#include "etcd/rpc/rpc.h"

/* Deals with the errors of the last wait. True: the service has given its verdict, which is for the
 * handler to look at: r->result->code is SERVICE_OK, SERVICE_NOT_FOUND or SERVICE_CONDITION_FAILED.
 * If only the leader can give one, this forwards the request there, and the leader's handler
 * answers it. For any other code it fails the rpc. */
bool rpc_check_result(struct rpc *r);
/* After a wait, for a change that only the leader makes: whether this member leads. If not, this
 * forwards the request as it does a write. */
bool rpc_check_lead(struct rpc *r);

#endif

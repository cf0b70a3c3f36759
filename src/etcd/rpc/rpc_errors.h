/* rpc_errors.h -- maps the errors of the service layer to etcd's status codes and messages. */
#ifndef ETCD_RPC_RPC_ERRORS_H
#define ETCD_RPC_RPC_ERRORS_H

#include "etcd/rpc/rpc.h"

/* Checks r->result, the outcome of the RPC's last read or write. Returns true for SERVICE_OK,
 * SERVICE_NOT_FOUND and SERVICE_CONDITION_FAILED, and the handler should then continue. After
 * false, the handler must return. In that case the request has been forwarded if only the leader
 * can serve it, and otherwise the RPC has failed. */
bool rpc_check_result(struct rpc *r);
/* Returns true if this member is the leader. Otherwise forwards the request to the leader, and
 * returns false. The forwarded request is treated as a write: it is not resent if it may have taken
 * effect. Use this function for a change that only the leader can make, after the RPC has waited
 * for a read. */
bool rpc_check_lead(struct rpc *r);

#endif

/* rpc_private.h -- shared by the files that run an rpc: rpc.c, rpc_errors.c, rpc_waits.c and
 * offload.c, and by forward.c. */
#ifndef ETCD_RPC_PRIVATE_H
#define ETCD_RPC_PRIVATE_H

#include "etcd/rpc.h"

/* Calls the handler for the request that is decoded in r->request. */
void rpc_handle(struct rpc *r);
/* Brings the rpc's share of etcd.held_bytes up to date. */
void rpc_count_bytes(struct rpc *r);
/* The function `ended` of the rpc's call (calls.h). */
void rpc_call_ended(void *rpc);

#endif

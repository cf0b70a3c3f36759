/* rpc_private.h -- shared by the files that run an rpc: rpc.c, rpc_deadline.c, rpc_errors.c,
 * rpc_waits.c and offload.c, and by forward.c and etcd.c. */
#ifndef ETCD_RPC_RPC_PRIVATE_H
#define ETCD_RPC_RPC_PRIVATE_H

#include "etcd/rpc/rpc.h"

/* Calls the handler for the request that is decoded in r->request. */
void rpc_handle(struct rpc *r);
/* Brings the rpc's share of etcd.held_bytes up to date. */
void rpc_count_bytes(struct rpc *r);
/* The time from now on is for this use. */
void rpc_switch_time(struct rpc *r, enum time_use use);
/* The function `ended` of the rpc's call (calls.h). */
void rpc_call_ended(void *rpc);

/* Whether the client's deadline has passed. The second returns false then, and fails the rpc. */
bool rpc_is_overdue(const struct rpc *r);
bool rpc_check_deadline(struct rpc *r);

/* The pools, as a part of the event loop. */
void offload_init(struct etcd *e);
void offload_serve(struct etcd *e);
void offload_stop(struct etcd *e);
/* Ends an offloaded rpc that is overdue and still waits for a thread. That may close it. */
void offload_tick(struct rpc *r);

#endif

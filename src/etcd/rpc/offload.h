/* offload.h -- runs the steps of an rpc that would hold the event loop up, in pools of threads. */
#ifndef ETCD_RPC_OFFLOAD_H
#define ETCD_RPC_OFFLOAD_H

#include "etcd/rpc/rpc.h"

/* Runs `step` in a thread of the pool. It may answer and fail, but must not wait by
 * rpc_get, rpc_barrier or rpc_write. */
void rpc_offload(struct rpc *r, rpc_step *step);
/* The same in the pool for changes of members and of the leader, which wait for seconds. */
void rpc_offload_member_change(struct rpc *r, rpc_step *step);
/* The same in the pool for backups, where the later steps of the request run, too. */
void rpc_offload_backup(struct rpc *r, rpc_step *step);
/* Within such a step, or the `encode` of a transport: offloads `step` once the client has taken the
 * responses so far. */
void rpc_offload_when_sent(struct rpc *r, rpc_step *step);
/* Within such a step: the event loop runs `step` next. It finds r->fetched empty. */
void rpc_continue_in_loop(struct rpc *r, rpc_step *step);

/* ---- as a part of the event loop ---- */

void offload_init(struct etcd *e);
void offload_serve(struct etcd *e);
void offload_stop(struct etcd *e);

#endif

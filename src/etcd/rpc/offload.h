/* offload.h -- runs slow parts of an RPC's handler in thread pools, so that they do not delay the
 * event loop.
 *
 * A handler is a chain of callbacks (rpc.h). To "offload" a callback is to run it in a pool
 * thread. */
#ifndef ETCD_RPC_OFFLOAD_H
#define ETCD_RPC_OFFLOAD_H

#include "etcd/rpc/rpc.h"

/* Runs `callback` in a pool thread. The callback may respond or fail the RPC, but must not start a
 * read or write that completes in the event loop (rpc_get, rpc_barrier or rpc_write). */
void rpc_offload(struct rpc *r, rpc_callback *callback);
/* Like rpc_offload, but uses the pool for membership and leadership changes, which block for
 * seconds. */
void rpc_offload_member_change(struct rpc *r, rpc_callback *callback);
/* Like rpc_offload, but uses the pool for backups. The request's later callbacks also run in that
 * pool. */
void rpc_offload_backup(struct rpc *r, rpc_callback *callback);
/* Offloads `callback` once the client has received the responses so far. This lets a handler
 * produce a long response at the client's pace. Call it from an offloaded callback or from the
 * function that encodes a response for the client (`encode` in transport.h). */
void rpc_offload_when_sent(struct rpc *r, rpc_callback *callback);
/* Makes the handler continue with `callback` in the event loop, once the current offloaded callback
 * has returned. The data that was read into r->fetched is discarded. Call it from an offloaded
 * callback. */
void rpc_continue_in_loop(struct rpc *r, rpc_callback *callback);

/* ---- called by the event loop ---- */

void offload_init(struct etcd *e);
void offload_serve(struct etcd *e);
void offload_stop(struct etcd *e);

#endif

/* rpc_stats.h -- describes rpcs for api_common: counts.h as they run, request_end.h at the end.
 *
 * Each rpc of a client is counted, at the member that the client has asked. Of a pipelined stream
 * each request is counted in its place. */
#ifndef ETCD_RPC_RPC_STATS_H
#define ETCD_RPC_RPC_STATS_H

#include "etcd/rpc/rpc.h"

/* For an rpc that has a client and a method. */
void rpc_stats_note_start(const struct rpc *r);
void rpc_stats_note_request(const struct rpc *r);                 /* r->request_bytes */
void rpc_stats_note_response(const struct rpc *r, uint64_t size); /* also in an offloaded step */

/* For any rpc, when it ends: sets the status by which it will be counted. */
void rpc_stats_note_status(struct rpc *r);
/* For an rpc that is closed, and is not offloaded. */
void rpc_stats_note_end(struct rpc *r);
/* A watch of `key` is refused or limited, and its stream goes on. It counts as a request. */
void rpc_stats_note_refused_watch(const struct rpc *r, struct view key, enum outcome outcome);

#endif

/* rpc_stats.h -- reports RPCs to api_common: to counts.h while they run, and to request_end.h when
 * they end.
 *
 * Each RPC of a client is counted on the member that received it from the client. For a pipelined
 * stream, each request is counted instead of the stream. */
#ifndef ETCD_RPC_RPC_STATS_H
#define ETCD_RPC_RPC_STATS_H

#include "etcd/rpc/rpc.h"

/* These three require an RPC that has a client and a method. */
void rpc_stats_record_start(const struct rpc *r);
void rpc_stats_record_request(const struct rpc *r); /* counts r->request_bytes */
/* An offloaded step may also call this function. */
void rpc_stats_record_response(const struct rpc *r, uint64_t size);

/* Sets the status under which the RPC will be counted. Call it for every RPC when the RPC ends. */
void rpc_stats_record_status(struct rpc *r);
/* Reports an RPC that is closed and is not offloaded. */
void rpc_stats_record_end(struct rpc *r);
/* Counts, as a request, a watch of `key` that was denied or rate-limited while its stream stays
 * open. */
void rpc_stats_record_refused_watch(const struct rpc *r, struct view key, enum outcome outcome);

#endif

/* rpc_report.h -- reports rpcs to api_common: to counts.h as they run, and to request_end.h.
 *
 * Each rpc of a client is reported, at the member that the client has asked. Of a pipelined stream
 * each request is reported in its place. */
#ifndef ETCD_RPC_RPC_REPORT_H
#define ETCD_RPC_RPC_REPORT_H

#include "etcd/rpc/rpc.h"

/* For an rpc that has a client and a method. */
void rpc_report_start(const struct rpc *r);
void rpc_report_request(const struct rpc *r);  /* r->request_bytes */
void rpc_report_response(const struct rpc *r); /* r->answer; also in an offloaded step */

/* For any rpc, when it ends: sets the status by which it will be counted. */
void rpc_report_status(struct rpc *r);
/* For an rpc that is closed, and is not offloaded. */
void rpc_report_end(struct rpc *r);
/* For /activity alone: a watch of `key` is refused, and its stream goes on. */
void rpc_report_refused_watch(const struct rpc *r, struct view key);

#endif
